/**
 * Tells installations (separately created clusters) apart, even if they have the same name and
 * nodes.
 *
 * An installation is identified by the random replica ids of its founders, the nodes that created
 * it. Several nodes may found it concurrently, each with a majority of the view. Any two majorities
 * share a founder, so the nodes recognize each other without needing consensus.
 *
 * Invariant: two nodes merge memberships, vouch for each other's disks or exchange keys only if
 * they share a founder. A node stops serving while a majority of its view belongs to one other
 * installation.
 */

import { xxh64 } from '@ds/hashring/internal';
import { KvError, type KvProblem } from '@ds/kv';
import { foreignDisk, foreignPeer } from '../recovery/installation.ts';
import { isInOldestForm, type Membership, parseMembership } from './membership.ts';
import type { LocalNode } from './node.ts';
import { explain } from './problems.ts';

/**
 * The id that operators see: a hash of the origin and the smallest founder's id. Undefined until
 * the node has founded or joined an installation.
 */
export function installationIdOf({ origin, founders }: Membership): string | undefined {
  if (origin === '') return undefined;
  const hex = (salt: number): string =>
    xxh64(`${salt} ${origin} ${founders[0]}`).toString(16).padStart(16, '0');
  return (hex(0) + hex(1)).slice(0, 24);
}

export class Installation {
  /** The installation of the majority, if that is not this node's. */
  foreignDisk: string | undefined;
  readonly #node: LocalNode;
  /** The installation of each peer that was rejected when it was last heard. */
  readonly #foreign = new Map<string, string>();

  constructor(node: LocalNode) {
    this.#node = node;
  }

  /** Whether two joined nodes belong to one installation. */
  isSame(ours: Membership, theirs: Membership): boolean {
    return (
      ours.origin === theirs.origin && theirs.founders.some((id) => ours.founders.includes(id))
    );
  }

  /**
   * Parses the membership that `peer` has sent.
   * @throws {KvError} `KV_REJECTED` if it belongs to another installation, or runs too old a release
   */
  check(peer: string, text: string): Membership {
    const { membership: ours, replica, settings } = this.#node;
    const theirs = parseMembership(text, settings.minReplicas);
    if (isInOldestForm(text)) {
      throw new KvError('KV_REJECTED', `${peer} runs too old a release; upgrade it`);
    }
    const { joining } = replica.metadata;
    const id = installationIdOf(theirs);
    const isAcceptable =
      id === undefined ||
      (ours.origin === '' ? joining === '' || joining === id : this.isSame(ours, theirs));
    if (isAcceptable) {
      this.forget(peer);
      return theirs;
    }
    this.#foreign.set(peer, id);
    this.#review();
    throw new KvError(
      'KV_REJECTED',
      `${peer} belongs to installation ${id}, but ${settings.self} to ${this.#ownId}; restart ` +
        'the wrong node on its own disk, or call rejoin() on it with the right installation id',
    );
  }

  isForeign(peer: string): boolean {
    return this.#foreign.has(peer);
  }

  /** The ids of the other installations that peers belong to. */
  others(): string[] {
    return [...new Set(this.#foreign.values())];
  }

  forget(peer: string): void {
    if (this.#foreign.delete(peer)) this.#review();
  }

  reset(): void {
    this.#foreign.clear();
    this.foreignDisk = undefined;
  }

  problems(): KvProblem[] {
    const ours = this.#ownId;
    const rejoin = (theirs: string): string =>
      `rejoin({ installationId }) replaces a restart on an empty disk, and sets the node's data aside: pass '${ours}' or '${theirs}', whichever is right`;
    const withRejoin = (problem: KvProblem, theirs: string): KvProblem => ({
      ...problem,
      remedy: `${problem.remedy}; ${rejoin(theirs)}`,
    });
    if (this.foreignDisk)
      return [
        withRejoin(foreignDisk(this.#node.settings.self, ours, this.foreignDisk), this.foreignDisk),
      ];
    return [...this.#foreign].map(([peer, id]) => withRejoin(foreignPeer(peer, ours, id), id));
  }

  /** The error of every call while `foreignDisk` is set. */
  refusal(): KvError {
    return new KvError('KV_REJECTED', explain(this.problems()[0]!));
  }

  get #ownId(): string {
    return installationIdOf(this.#node.membership) ?? this.#node.replica.metadata.joining;
  }

  #review(): void {
    const { membership, safety, replica } = this.#node;
    const before = this.foreignDisk;
    const hasMajority = (id: string): boolean =>
      safety.isMajority(membership.views[0]!.nodes, (node) => this.#foreign.get(node) === id);
    const hasData = membership.origin !== '' && replica.metadata.joining === '';
    this.foreignDisk = hasData ? this.others().find(hasMajority) : undefined;
    if (before !== this.foreignDisk) this.#node.changed();
  }
}
