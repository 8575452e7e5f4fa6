/**
 * Adding and removing nodes of a running cluster, as a client of the store sees it.
 *
 * Only the leader can: it waits until a new node holds the data before it gives it a vote, which
 * takes as long as the data takes. So a change has more time than other operations, and one whose
 * outcome is not known may simply be asked for again: what is so already is not changed.
 *
 * Invariants: a node that nobody hears of is not added, so that a slip of the pen adds nothing. The
 * latest request for a node counts: those before it that are still under way end, and what is left
 * of them to do is not done.
 */
import type { Clock } from '@ds/clock';
import { type Configuration, type MemberChange, RaftError, type RaftNode } from '@ds/raft';
import { checkNodeId, type NodeId, type Transport } from '@ds/transport';
import { translate } from './error-translation.ts';
import { KvError } from './errors.ts';

export interface MemberChangesOptions {
  readonly raft: Pick<RaftNode, 'changeMembers' | 'transferLeadership' | 'status'>;
  readonly transport: Pick<Transport, 'self' | 'peers' | 'onPeer' | 'problemWith'>;
  readonly clock: Clock;
  /** How long one request waits for the change to be complete. @default 30_000 */
  readonly timeoutMs?: number | undefined;
  /** How long it waits for a node that is not connected. @default 10_000 */
  readonly connectTimeoutMs?: number | undefined;
}

interface PendingChange {
  readonly changes: readonly MemberChange[];
  readonly ended: AbortController;
}

export class MemberChanges {
  readonly #options: MemberChangesOptions;
  readonly #pending = new Set<PendingChange>();

  constructor(options: MemberChangesOptions) {
    this.#options = options;
  }

  /**
   * Resolves with who takes part once the change is complete.
   * @throws {KvError} see `KvNode.changeMembers`, and `KV_BAD_REQUEST` for a name that is none.
   */
  async change(
    changes: readonly MemberChange[],
    signal: AbortSignal | undefined,
  ): Promise<Configuration> {
    const { raft, clock, timeoutMs = 30_000 } = this.#options;
    for (const { id } of changes) checkMemberId(id);
    this.#supersede(changes);
    const ended = new AbortController();
    const pending = { changes, ended };
    this.#pending.add(pending);
    const timer = clock.setTimer(timeoutMs, () => {
      const text = `the change was not complete within ${timeoutMs} ms; ask for it again`;
      ended.abort(new KvError('KV_UNCERTAIN', text));
    });
    const signals = AbortSignal.any([ended.signal, ...(signal ? [signal] : [])]);
    try {
      for (const { type, id } of changes) if (type !== 'remove') await this.#awaitConnection(id, signals);
      return await raft.changeMembers(changes, { signal: signals });
    } catch (error) {
      throw translateChange(error);
    } finally {
      timer.cancel();
      this.#pending.delete(pending);
    }
  }

  /** Hands leadership over, and resolves with who leads then, if that is known. */
  async transfer(to: NodeId | undefined): Promise<NodeId | undefined> {
    const { raft } = this.#options;
    try {
      const isThere = to === undefined || raft.status().configuration.voters.includes(to);
      if (raft.status().role === 'leader' && !isThere) {
        throw new KvError('KV_BAD_REQUEST', `'${to}' has no vote here, so it cannot lead`);
      }
      await raft.transferLeadership(to);
      return raft.status().leader;
    } catch (error) {
      throw translateChange(error);
    }
  }

  close(): void {
    const closed = new KvError('KV_CLOSED', 'this node is shutting down');
    for (const { ended } of this.#pending) ended.abort(closed);
  }

  /** Ends earlier requests that want something else of the same nodes. */
  #supersede(changes: readonly MemberChange[]): void {
    for (const { changes: earlier, ended } of this.#pending) {
      for (const { id, type } of changes) {
        if (!earlier.some((other) => other.id === id && other.type !== type)) continue;
        const wanted = type === 'remove' ? 'removed' : `made a ${type}`;
        const text = `'${id}' was to be ${wanted} meanwhile: this request is void`;
        ended.abort(new KvError('KV_UNSAFE_CHANGE', text));
      }
    }
  }

  /** Waits until a node that is no member is connected. */
  async #awaitConnection(id: NodeId, signal: AbortSignal): Promise<void> {
    const { raft, transport, clock, connectTimeoutMs: arrivalMs = 10_000 } = this.#options;
    const { role, members } = raft.status();
    const isThere = (): boolean => id === transport.self || [...transport.peers()].includes(id);
    if (role !== 'leader' || members.includes(id) || isThere()) return;
    await new Promise<void>((resolve, reject) => {
      const settle = (how: () => void): void => {
        timer.cancel();
        unsubscribe();
        signal.removeEventListener('abort', abort);
        how();
      };
      const abort = (): void => settle(() => reject(signal.reason));
      const timer = clock.setTimer(arrivalMs, () => settle(() => reject(this.#absent(id))));
      const unsubscribe = transport.onPeer(({ peer }) => {
        if (peer === id && isThere()) settle(resolve);
      });
      signal.addEventListener('abort', abort);
      if (signal.aborted) abort();
    });
  }

  #absent(id: NodeId): KvError {
    const why = this.#options.transport.problemWith?.(id)?.message ?? `'${id}' is not connected`;
    const text = `nothing was changed: ${why}. Is it running, with --join and --peer?`;
    return new KvError('KV_TIMED_OUT', text, { retryAfterMs: 1_000 });
  }
}

function checkMemberId(id: NodeId): void {
  try {
    checkNodeId(id);
  } catch (cause) {
    throw new KvError('KV_BAD_REQUEST', (cause as Error).message, { cause });
  }
}

function translateChange(error: unknown): unknown {
  if (!(error instanceof RaftError)) return error;
  switch (error.code) {
    case 'RAFT_NOT_LEADER': {
      const { leaderHint } = error;
      const text =
        leaderHint === undefined
          ? 'it knows no leader: start those that are down, or see --continue-alone in the README'
          : `ask the leader, '${leaderHint}'`;
      return new KvError('KV_NOT_LEADER', `this node does not lead: ${text}`, { cause: error });
    }
    case 'RAFT_TRANSFER_FAILED':
    case 'RAFT_UNSAFE_CHANGE':
      return new KvError('KV_UNSAFE_CHANGE', error.message, { cause: error, retryAfterMs: 1_000 });
    default:
      return translate(error);
  }
}
