/**
 * Detects that this node was removed from its cluster. The leader stops replicating to a removed
 * node, so its log may never show the removal, and it would campaign indefinitely.
 *
 * A node without a leader therefore requests the membership from its peers, which confirm it with
 * ReadIndex before responding. The node was removed if it is not listed. It can be re-added only
 * with an empty directory.
 *
 * Only the node's own cluster can have removed it, so the request names that cluster's id. The
 * successor after `forceNewCluster` does not list the node either, but Raft decides whether it stops.
 *
 * Cost: one timer. Without a leader, one request and one ReadIndex per connected peer per second.
 */
import type { Timer } from '@ds/clock';
import { type NodeId, Requests } from '@ds/transport';
import type { CoreParts } from './open-core.ts';

const EVERY_MS = 1_000;

/** The requester's `installationId`. Null if it has none. */
type Installation = string | null;
/** The latest committed membership. */
type Members = readonly [configurationIndex: number, ...members: NodeId[]];

export class RemovalDetector {
  readonly #parts: CoreParts;
  readonly #requests: Requests<Installation, Members | null>;
  #timer: Timer | undefined;
  /** Whether this process has seen itself as a member; false for a node that is waiting to join. */
  #wasMember = false;
  #wasRemoved = false;

  constructor(parts: CoreParts, channel: string) {
    const { transport, clock, random } = parts;
    this.#parts = parts;
    this.#requests = new Requests<Installation, Members | null>({
      transport,
      clock,
      random,
      name: channel,
      decodeRequest: (plain) => (typeof plain === 'string' ? plain : null),
      decodeResponse: decodeMembers,
    });
    this.#requests.serve((_from, theirs, { signal }) => this.#committedMembers(theirs, signal));
    this.#wait();
  }

  /** Whether this node was a member and has been removed. */
  get wasRemoved(): boolean {
    return this.#wasRemoved;
  }

  close(): void {
    this.#timer?.cancel();
    this.#requests.close();
  }

  #wait(): void {
    this.#timer = this.#parts.clock.setTimer(EVERY_MS, () => {
      this.#wait();
      const { leader, members } = this.#parts.node.status();
      this.#wasMember ||= members.includes(this.#parts.node.self);
      if (leader === undefined && this.#wasMember) this.#ask();
    });
  }

  #ask(): void {
    const { installationId = null } = this.#parts.node.status();
    for (const peer of this.#parts.transport.peers()) {
      this.#requests.request(peer, installationId, { timeoutMs: EVERY_MS }).then(
        (members) => this.#onMembers(members),
        // Retried after a second.
        () => {},
      );
    }
  }

  #onMembers(reported: Members | null): void {
    if (reported === null) return;
    const [index, ...members] = reported;
    const { self, configurationIndex } = this.#parts.node.status();
    if (index >= configurationIndex && !members.includes(self)) this.#wasRemoved = true;
  }

  /** Uses ReadIndex: a lagging node might not know that the requester was re-added. */
  async #committedMembers(theirs: Installation, signal: AbortSignal): Promise<Members | null> {
    const { node } = this.#parts;
    await node.readIndex({ signal });
    const { configurationIndex, commitIndex, members, installationId } = node.status();
    if (theirs !== null && theirs !== installationId) return null;
    return configurationIndex <= commitIndex ? [configurationIndex, ...members] : null;
  }
}

function decodeMembers(plain: unknown): Members | null {
  if (plain === null) return null;
  const [index, ...members] = Array.isArray(plain) ? plain : [];
  const areNames = members.every((member) => typeof member === 'string');
  if (!Number.isSafeInteger(index) || !areNames) throw new TypeError('malformed member list');
  return [index, ...members];
}
