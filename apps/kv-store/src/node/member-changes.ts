/**
 * Client-facing membership changes: `MemberChanger` with this store's timeouts and error codes.
 *
 * Only the leader serves them. A new node must catch up before it votes, so changes have a longer
 * timeout than other operations. They are idempotent, so an unknown outcome can be retried.
 */

import type { Clock } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import { type Configuration, type MemberChange, RaftError, type RaftNode } from '@ds/raft';
import { MemberChanger } from '@ds/raft/server';
import { checkNodeId, type NodeId, type Transport, TransportError } from '@ds/transport';
import { KvError } from '../errors.ts';
import { translate } from './error-translation.ts';

export interface MemberChangesOptions {
  readonly raft: Pick<RaftNode, 'changeMembers' | 'transferLeadership' | 'status' | 'onChange'>;
  readonly transport: Transport;
  readonly clock: Clock;
  /** How long a request waits for the change to complete. @default 30_000 */
  readonly timeoutMs?: number | undefined;
  /** How long it waits for a new node to connect. @default 10_000 */
  readonly connectTimeoutMs?: number | undefined;
}

export class MemberChanges {
  readonly #options: MemberChangesOptions;
  readonly #changer: MemberChanger;
  readonly #closed = new AbortController();

  constructor(options: MemberChangesOptions) {
    const { raft: node, transport, clock, connectTimeoutMs = 10_000 } = options;
    const supersededError = (text: string): KvError => new KvError('KV_UNSAFE_CHANGE', text);
    this.#options = options;
    this.#changer = new MemberChanger({
      node,
      transport,
      clock,
      connectTimeoutMs,
      supersededError,
    });
  }

  /**
   * Resolves with the configuration once the change is complete.
   * @throws {KvError} see `KvNode.changeMembers`; `KV_BAD_REQUEST` for an invalid name.
   */
  async change(
    changes: readonly MemberChange[],
    signal: AbortSignal | undefined,
  ): Promise<Configuration> {
    const { clock, timeoutMs = 30_000 } = this.#options;
    for (const { id } of changes) checkMemberId(id);
    const ended = new AbortController();
    const timer = clock.setTimer(timeoutMs, () => {
      const text = `the membership change did not complete within ${timeoutMs} ms; retry it`;
      ended.abort(new KvError('KV_UNCERTAIN', text));
    });
    const signals = eitherSignal(signal, eitherSignal(this.#closed.signal, ended.signal));
    try {
      return await this.#changer.change(changes, { signal: signals });
    } catch (error) {
      throw translateChange(error);
    } finally {
      timer.cancel();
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
    this.#closed.abort(new KvError('KV_CLOSED', 'this node is shutting down'));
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
  if (error instanceof TransportError && error.code === 'REQUEST_UNREACHABLE') {
    const text = `${error.message}. Is it running, with --join and --peer?`;
    return new KvError('KV_TIMED_OUT', text, { retryAfterMs: 1_000 });
  }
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
