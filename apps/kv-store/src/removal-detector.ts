/**
 * Notices that this node was removed from its cluster. The leader sends a removed node nothing any
 * more, so its log may never tell it: it would ask for votes, in vain, for as long as it runs.
 *
 * So a node that finds no leader asks the others who the members are, and each of them first makes
 * sure with the leader that it knows the latest. It has left when it has no place there. Whoever
 * adds a node again does so with an empty directory.
 *
 * Cost: one timer; a message to each node that is connected, every second without a leader, and a
 * read index there.
 */
import type { Clock, Timer } from '@ds/clock';
import type { RaftNode } from '@ds/raft';
import { type NodeId, Requests, type Transport } from '@ds/transport';

const EVERY_MS = 1_000;

/** Who takes part, by the latest change that is committed. */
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
  /** As far as this process has seen: a node that is to join has not. */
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

  /** Whether this node was a member, and is none any more. */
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
        // Asked again a second later.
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

  /** What a node that lags knows is not enough: the other one may have been taken in again since. */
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
  if (!Number.isSafeInteger(index) || !areNames) throw new TypeError('not a list of members');
  return [index, ...members];
}
