/**
 * Tracks whether the peers belong to the same installation (the same cluster's data) as this node.
 *
 * The installation id is the random nonce of the log's first epoch, so the stores of every release
 * have one. Nodes with different ids reject each other's requests and entries. This file decides
 * which side stops serving, and what the operator is told.
 *
 * Invariant: a node that has met another installation serves its own data only if both hold:
 * - Since it was opened, it has been the leader or followed one, so a quorum shares its data.
 * - The other installation does not have a majority of the nodes in `replicas`.
 */
import { KvError, type KvProblem } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import { foreignDisk, foreignPeer } from '../recovery/installation.ts';
import type { LocalNode } from './node.ts';

export class Installation {
  readonly #node: LocalNode;
  readonly #foreign = new Map<NodeId, { id: string; seenAt: number }>();
  #isConfirmed = false;
  /** Whether some peer is known to hold data, so that an empty node is not part of a bootstrap. */
  #hasSeenData = false;

  constructor(node: LocalNode) {
    this.#node = node;
  }

  /** Whether this node's data may be the foreign one. */
  get isInDoubt(): boolean {
    return this.#foreign.size > 0 && !this.#isConfirmed;
  }

  /** Records the installation id of `peer`, which is null if that node is empty. */
  observe(peer: NodeId, id: string | null): void {
    const { log, settings } = this.#node;
    if (id !== null) this.noteData();
    if (id === null || log.history === undefined || id === log.history) this.#foreign.delete(peer);
    else this.#foreign.set(peer, { id, seenAt: settings.clock.monotonic() });
  }

  isForeign(peer: NodeId): boolean {
    return this.#foreign.has(peer);
  }

  noteData(): void {
    this.#hasSeenData = true;
  }

  /** Called when this node leads or follows a leader, which a quorum of its installation elected. */
  confirm(): void {
    this.#isConfirmed = true;
  }

  /**
   * Forgets foreign peers that have not been heard from for a while. A node that has found no
   * leader of its own keeps them, because its own data may still be the foreign one.
   */
  expire(): void {
    const { clock, silenceMs } = this.#node.settings;
    for (const [peer, { seenAt }] of this.#foreign) {
      if (this.#isConfirmed && clock.monotonic() - seenAt > 4 * silenceMs)
        this.#foreign.delete(peer);
    }
  }

  /** @throws {KvError} `KV_REJECTED` if most of the configured replicas are of another installation */
  check(): void {
    const problem = this.#foreign.size > 0 && this.#outnumbered();
    if (problem) throw new KvError('KV_REJECTED', `${problem.message}; ${problem.remedy}`);
  }

  /** The problem of a voter that has lost its disk and does not count in elections yet. */
  staleData(): KvProblem | undefined {
    const { voting, configuration, settings, log } = this.#node;
    const isVoter = configuration.voters.includes(settings.self);
    if (voting || !isVoter || !(this.#hasSeenData || log.history !== undefined)) return undefined;
    return {
      kind: 'stale-data',
      message: `${settings.self} started on an empty store and has not caught up`,
      remedy:
        'start the other voters, or remove a lost one with setReplicas; without a leader, call promote() on a voter that has the data, with { force: true } if no quorum is left',
    };
  }

  problems(): KvProblem[] {
    const own = this.#node.log.history ?? '';
    const peers = [...this.#foreign].map(([peer, { id }]) => foreignPeer(peer, own, id));
    return [this.#outnumbered(), this.staleData(), ...peers].filter((each) => each !== undefined);
  }

  /** Counts among the `replicas` option, since a foreign disk brings its own list of voters. */
  #outnumbered(): KvProblem | undefined {
    const { settings, log } = this.#node;
    const ids = settings.replicas.flatMap((peer) => this.#foreign.get(peer)?.id ?? []);
    const isMajority = (id: string): boolean =>
      2 * ids.filter((each) => each === id).length > settings.replicas.length;
    const theirs = ids.find(isMajority);
    return theirs === undefined ? undefined : foreignDisk(settings.self, log.history ?? '', theirs);
  }
}
