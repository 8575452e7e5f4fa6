/**
 * Client-facing membership changes.
 *
 * Only the leader serves them. A new node must catch up before it votes, so changes have a longer
 * timeout than other operations. They are idempotent, so an unknown outcome can be retried.
 *
 * Invariants: a node that is not connected is never added, so a mistyped name has no effect. The
 * latest request for a node wins: earlier conflicting requests are cancelled, with their remaining
 * steps.
 */

import type { Clock } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import { type Configuration, type MemberChange, RaftError, type RaftNode } from '@ds/raft';
import { checkNodeId, type NodeId, type Transport } from '@ds/transport';
import { translate } from './error-translation.ts';
import { KvError } from './errors.ts';

export interface MemberChangesOptions {
  readonly raft: Pick<RaftNode, 'changeMembers' | 'transferLeadership' | 'status'>;
  readonly transport: Pick<Transport, 'self' | 'peers' | 'onPeer' | 'problemWith'>;
  readonly clock: Clock;
  /** How long a request waits for the change to complete. @default 30_000 */
  readonly timeoutMs?: number | undefined;
  /** How long it waits for a new node to connect. @default 10_000 */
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
   * Resolves with the configuration once the change is complete.
   * @throws {KvError} see `KvNode.changeMembers`; `KV_BAD_REQUEST` for an invalid name.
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
      const text = `the membership change did not complete within ${timeoutMs} ms; retry it`;
      ended.abort(new KvError('KV_UNCERTAIN', text));
    });
    const signals = eitherSignal(signal, ended.signal);
    try {
      for (const { type, id } of changes)
        if (type !== 'remove') await this.#awaitConnection(id, signals);
      return await raft.changeMembers(changes, { signal: signals });
    } catch (error) {
      throw translateChange(error);
    } finally {
      timer.cancel();
      this.#pending.delete(pending);
    }
  }

  /** Transfers leadership and resolves with the new leader, if known. */
  async transfer(to: NodeId | undefined): Promise<NodeId | undefined> {
    const { raft } = this.#options;
    try {
      const isThere = to === undefined || raft.status().configuration.voters.includes(to);
      if (raft.status().role === 'leader' && !isThere) {
        throw new KvError(
          'KV_BAD_REQUEST',
          `'${to}' is not a voter, so it cannot become the leader`,
        );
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

  /** Cancels earlier requests that conflict with `changes`. */
  #supersede(changes: readonly MemberChange[]): void {
    for (const { changes: earlier, ended } of this.#pending) {
      for (const { id, type } of changes) {
        if (!earlier.some((other) => other.id === id && other.type !== type)) continue;
        const wanted = type === 'remove' ? 'removed' : `made a ${type}`;
        const text = `superseded by a later request for '${id}' to be ${wanted}`;
        ended.abort(new KvError('KV_UNSAFE_CHANGE', text));
      }
    }
  }

  /** Waits until a prospective member is connected. */
  async #awaitConnection(id: NodeId, signal: AbortSignal): Promise<void> {
    const { raft, transport, clock, connectTimeoutMs = 10_000 } = this.#options;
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
      const timer = clock.setTimer(connectTimeoutMs, () => settle(() => reject(this.#absent(id))));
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
          ? 'no leader is known: restart the members that are down, or see --force-new-cluster'
          : `send the request to the leader, '${leaderHint}'`;
      return new KvError('KV_NOT_LEADER', `this node is not the leader: ${text}`, { cause: error });
    }
    case 'RAFT_TRANSFER_FAILED':
    case 'RAFT_UNSAFE_CHANGE':
      return new KvError('KV_UNSAFE_CHANGE', error.message, { cause: error, retryAfterMs: 1_000 });
    default:
      return translate(error);
  }
}
