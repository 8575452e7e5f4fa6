/**
 * Proposals whose callers await a result. They are batched until the next flush, then tracked by
 * log index until they are applied or leadership is lost.
 *
 * A proposal is identified by index and term, because a single message from the next leader can
 * replace its entry and commit the replacement. Invariant: appended proposals ascend by index, and
 * an aborted one keeps its slot. Cost: O(1) per proposal.
 */

import { offAbort, onAbort } from '@ds/internal';
import type { Proposal, Proposed } from '../../core/events.ts';
import { RaftError } from '../../errors.ts';
import type { ApplyResult } from '../../interfaces/state-machine.ts';
import type { LogEntry } from '../../log/entry.ts';
import { refusalFields } from '../../refusal.ts';

export interface PendingProposal extends Proposal {
  resolve(result: Uint8Array): void;
  reject(reason: unknown): void;
  /** Set, together with `term`, when the proposal is appended. */
  index: number;
  term: number;
}

/** Makes the error for a proposal that was not appended. */
export interface ProposalErrors {
  notLeader(): RaftError;
  overloaded(): RaftError;
}

export class PendingProposals {
  #gathered: PendingProposal[] = [];
  #appended: PendingProposal[] = [];
  #head = 0;
  #term = 0;

  get size(): number {
    return this.#gathered.length + this.#appended.length - this.#head;
  }

  get gathered(): number {
    return this.#gathered.length;
  }

  /** Term of the most recently appended proposals. */
  get term(): number {
    return this.#term;
  }

  /** Queues a proposal for the next flush. `signal` aborts only the wait. */
  gather(pending: PendingProposal, signal: AbortSignal | undefined): void {
    this.#gathered.push(signal === undefined ? pending : abortable(pending, signal));
  }

  takeGathered(): PendingProposal[] {
    const gathered = this.#gathered;
    if (gathered.length > 0) this.#gathered = [];
    return gathered;
  }

  /** Tracks the proposals that were appended and rejects the rest. */
  proposed(
    { proposals, accepted, firstIndex, term, refusal }: Proposed,
    refusals: ProposalErrors,
  ): void {
    const pending = proposals as readonly PendingProposal[];
    const isWhole = accepted === pending.length;
    this.appended(isWhole ? pending : pending.slice(0, accepted), firstIndex, term);
    if (isWhole) return;
    let error = refusal instanceof RaftError ? refusal : refusals.notLeader();
    if (refusal === 'RAFT_OVERLOADED') error = refusals.overloaded();
    for (let i = accepted; i < pending.length; i += 1) pending[i]!.reject(error);
  }

  appended(proposals: readonly PendingProposal[], firstIndex: number, term: number): void {
    if (proposals.length === 0) return;
    this.#term = term;
    let index = firstIndex;
    for (const pending of proposals) {
      pending.index = index;
      pending.term = term;
      index += 1;
    }
    // Usually the list is empty, and one copy is cheaper than repeated pushes.
    if (this.#appended.length === 0) this.#appended = [...proposals];
    else for (const pending of proposals) this.#appended.push(pending);
  }

  /** Settles the proposals among the applied `entries`. */
  applied(entries: readonly LogEntry[], results: readonly ApplyResult[]): void {
    const offset = entries[0]!.index;
    const last = offset + entries.length - 1;
    while (this.#head < this.#appended.length) {
      const pending = this.#appended[this.#head]!;
      if (pending.index > last) break;
      this.#head += 1;
      const at = pending.index - offset;
      if (entries[at]!.term !== pending.term) pending.reject(replaced());
      else settle(pending, results[at]!);
    }
    this.#dropDead();
  }

  /** Rejects proposals up to `index` as uncertain: a snapshot has replaced their entries. */
  restored(index: number): void {
    const text = 'a snapshot was installed over the command before its result was known';
    for (; this.#appended[this.#head] !== undefined; this.#head += 1) {
      const pending = this.#appended[this.#head]!;
      if (pending.index > index) break;
      pending.reject(new RaftError('RAFT_UNCERTAIN', text));
    }
    this.#dropDead();
  }

  /** Rejects the proposals after `index`, whose fate the next leader decides. */
  abandonAfter(index: number, reason: () => RaftError): void {
    if (this.#head === this.#appended.length) return;
    while (this.#appended.length > this.#head && this.#appended.at(-1)!.index > index) {
      this.#appended.pop()!.reject(reason());
    }
    this.#dropDead();
  }

  /** The node has stopped. Appended proposals are uncertain, since others may still commit them. */
  rejectAll(reason: RaftError): void {
    for (const pending of this.#gathered) pending.reject(reason);
    const text = `the command was appended, and may or may not be applied: ${reason.message}`;
    const uncertain = new RaftError('RAFT_UNCERTAIN', text, { cause: reason });
    for (let i = this.#head; i < this.#appended.length; i += 1) {
      this.#appended[i]!.reject(uncertain);
    }
    this.#gathered = [];
    this.#appended = [];
    this.#head = 0;
  }

  #dropDead(): void {
    if (this.#head * 2 < this.#appended.length) return;
    this.#appended = this.#appended.slice(this.#head);
    this.#head = 0;
  }
}

function settle(pending: PendingProposal, result: ApplyResult): void {
  if (result.ok) {
    pending.resolve(result.result);
    return;
  }
  const text = {
    RAFT_SESSION_EXPIRED: 'unknown session: it expired or was never registered',
    RAFT_SESSION_STALE: 'the sequence was already acknowledged, and its result has been discarded',
    RAFT_REFUSED: 'the state machine refused the command, which changed nothing',
  }[result.code];
  const cause = 'cause' in result ? result.cause : undefined;
  const why = cause instanceof Error ? `: ${cause.message}` : '';
  pending.reject(new RaftError(result.code, `${text}${why}`, { cause, ...refusalFields(cause) }));
}

function replaced(): RaftError {
  const text = "leadership was lost, and another leader's entry replaced the command";
  return new RaftError('RAFT_NOT_LEADER', text);
}

/** Rejects the caller when `signal` aborts. An appended entry stays in the log. */
export function abortable(pending: PendingProposal, signal: AbortSignal): PendingProposal {
  const { resolve, reject } = pending;
  const abort = (): void => reject(signal.reason);
  onAbort(signal, abort);
  // V8 allocates a function literal that is assigned to a property in the old generation, where it
  // would keep the command alive until a full collection. So these are named first.
  const resolveAndRelease = (result: Uint8Array): void => {
    offAbort(signal, abort);
    resolve(result);
  };
  const rejectAndRelease = (reason: unknown): void => {
    offAbort(signal, abort);
    reject(reason);
  };
  pending.resolve = resolveAndRelease;
  pending.reject = rejectAndRelease;
  return pending;
}
