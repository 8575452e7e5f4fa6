/**
 * Membership changes, callable on any member and forwarded to the leader. A new node catches up
 * before it votes.
 *
 * Changes are idempotent, so one with an unknown outcome is retried.
 */
import { type Clock, sleep } from '@ds/clock';
import { type MemberChange, RaftError, type RaftNode } from '@ds/raft';
import { Backoff } from '@ds/resilience';
import { Requests, type Transport, TransportError } from '@ds/transport';

export interface MemberChangesOptions {
  readonly node: RaftNode;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
}

/** One attempt may include transferring the whole state to a new node. */
const ATTEMPT_MS = 60_000;

const TYPES = ['voter', 'remove'] as const;

export class MemberChanges {
  readonly #options: MemberChangesOptions;
  readonly #requests: Requests<MemberChange, null>;

  constructor(options: MemberChangesOptions) {
    const { node, transport, clock, random } = options;
    this.#options = options;
    this.#requests = new Requests<MemberChange, null>({
      transport,
      clock,
      random,
      name: 'cluster-members',
      decodeRequest,
      decodeResponse: () => null,
    });
    this.#requests.serve(async (_from, change, { signal }) => {
      await node.changeMembers([change], { signal });
      return null;
    });
  }

  async change(change: MemberChange, signal: AbortSignal): Promise<void> {
    const { node, clock, random } = this.#options;
    const backoff = new Backoff({ initialMs: 50, maxMs: 1_000, random });
    for (;;) {
      signal.throwIfAborted();
      const { leader } = node.status();
      try {
        if (leader === node.self) {
          await node.changeMembers([change], { signal });
          return;
        }
        if (leader !== undefined) {
          await this.#requests.request(leader, change, { timeoutMs: ATTEMPT_MS, signal });
          return;
        }
      } catch (error) {
        signal.throwIfAborted();
        if (!isTransient(error)) throw error;
      }
      await sleep(clock, backoff.nextMs(), signal);
    }
  }

  close(): void {
    this.#requests.close();
  }
}

/**
 * Whether a retry may succeed: the leader changed, another change is pending, or no response came.
 */
function isTransient(error: unknown): boolean {
  if (error instanceof RaftError) {
    const { code, refusal } = error;
    const busy =
      refusal === 'uncommitted' || refusal === 'already-joint' || refusal === 'new-leader';
    return code === 'RAFT_NOT_LEADER' || code === 'RAFT_UNCERTAIN' || busy;
  }
  if (!(error instanceof TransportError)) return false;
  const { remoteCode } = error;
  return (
    remoteCode === undefined || remoteCode === 'RAFT_NOT_LEADER' || remoteCode === 'RAFT_UNCERTAIN'
  );
}

function decodeRequest(plain: unknown): MemberChange {
  const { type, id } = (plain ?? {}) as Partial<MemberChange>;
  if (!TYPES.some((known) => known === type) || typeof id !== 'string') {
    throw new TypeError('malformed membership change');
  }
  return { type, id } as MemberChange;
}
