/**
 * Detects that this node was removed from its cluster. The leader stops replicating to a removed
 * node, so its log may never show the removal, and it would campaign indefinitely.
 *
 * A node without a leader therefore requests the membership from its peers, which confirm it with
 * ReadIndex before responding. The node was removed if it is not listed. It can be re-added only
 * with an empty directory.
 *
 * Cost: one timer. Without a leader, one request and one ReadIndex per connected peer per second.
 */
import type { Clock, Timer } from '@ds/clock';
import type { RaftNode } from '@ds/raft';
import { type NodeId, Requests, type Transport } from '@ds/transport';

const EVERY_MS = 1_000;

/** The latest committed membership. */
type Members = readonly [configurationIndex: number, ...members: NodeId[]];

export interface RemovalDetectorOptions {
  readonly raft: Pick<RaftNode, 'self' | 'status' | 'readIndex'>;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random?: (() => number) | undefined;
}

export class RemovalDetector {
  readonly #options: RemovalDetectorOptions;
  readonly #requests: Requests<null, Members | null>;
  #timer: Timer | undefined;
  /** Whether this process has seen itself as a member; false for a node that is waiting to join. */
  #wasMember = false;
  #wasRemoved = false;

  constructor(options: RemovalDetectorOptions) {
    const { transport, clock, random } = options;
    this.#options = options;
    this.#requests = new Requests<null, Members | null>({
      transport,
      clock,
      name: 'members',
      decodeRequest: () => null,
      decodeResponse: decodeMembers,
      ...(random === undefined ? {} : { random }),
    });
    this.#requests.serve((_from, _request, { signal }) => this.#committedMembers(signal));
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
    this.#timer = this.#options.clock.setTimer(EVERY_MS, () => {
      this.#wait();
      const { leader, members } = this.#options.raft.status();
      this.#wasMember ||= members.includes(this.#options.raft.self);
      if (leader === undefined && this.#wasMember) this.#ask();
    });
  }

  #ask(): void {
    for (const peer of this.#options.transport.peers()) {
      this.#requests.request(peer, null, { timeoutMs: EVERY_MS }).then(
        (members) => this.#onMembers(members),
        // Retried after a second.
        () => {},
      );
    }
  }

  #onMembers(reported: Members | null): void {
    if (reported === null) return;
    const [index, ...members] = reported;
    const { self, configurationIndex } = this.#options.raft.status();
    if (index >= configurationIndex && !members.includes(self)) this.#wasRemoved = true;
  }

  /** Uses ReadIndex: a lagging node might not know that the requester was re-added. */
  async #committedMembers(signal: AbortSignal): Promise<Members | null> {
    const { raft } = this.#options;
    await raft.readIndex({ signal });
    const { configurationIndex, commitIndex, members } = raft.status();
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
