/**
 * Proposals whose callers wait: first gathered for the next flush, then in the log by index, until
 * they are applied here or leadership is lost.
 *
 * A proposal is its index and its term together: when leadership is lost, one message of the next
 * leader can put another entry in its place and commit that. Invariant: indexes in the log ascend.
 * A caller that gave up keeps its place. Cost: O(1) per proposal.
 */

import { offAbort, onAbort } from '@ds/internal';
import type { Proposal, Proposed } from '../../core/events.ts';
import { RaftError } from '../../errors.ts';
import type { LogEntry } from '../../log/entry.ts';
import type { ApplyResult } from '../../state-machine/state-machine.ts';

export interface PendingProposal extends Proposal {
  resolve(result: Uint8Array): void;
  reject(reason: unknown): void;
  /** Known once appended, as is the term. */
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

  /** The term that the last appended ones are of. */
  get term(): number {
    return this.#term;
  }

  /** Keeps a proposal for the next flush; `signal` only ends the waiting. */
  gather(pending: PendingProposal, signal: AbortSignal | undefined): void {
    this.#gathered.push(signal === undefined ? pending : abortable(pending, signal));
  }

  takeGathered(): PendingProposal[] {
    const gathered = this.#gathered;
    if (gathered.length > 0) this.#gathered = [];
    return gathered;
  }

  /** Keeps those that are in the log, and rejects the rest. */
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
    // Usually all earlier ones are answered: one copy is cheaper than growing the list.
    if (this.#appended.length === 0) this.#appended = [...proposals];
    else for (const pending of proposals) this.#appended.push(pending);
  }

  /** Answers those among `entries`. */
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

  /** A snapshot has brought the machine to `index`: what came of those before is not known. */
  restored(index: number): void {
    const text = 'a snapshot was installed over the command before its result was known';
    for (; this.#appended[this.#head] !== undefined; this.#head += 1) {
      const pending = this.#appended[this.#head]!;
      if (pending.index > index) break;
      pending.reject(new RaftError('RAFT_UNCERTAIN', text));
    }
    this.#dropDead();
  }

  /** Rejects those after `index`: whether they will be committed is up to the next leader. */
  abandonAfter(index: number, reason: () => RaftError): void {
    if (this.#head === this.#appended.length) return;
    while (this.#appended.length > this.#head && this.#appended.at(-1)!.index > index) {
      this.#appended.pop()!.reject(reason());
    }
    this.#dropDead();
  }

  /** This member takes no more part. What is in the log the others may still commit. */
  rejectAll(reason: RaftError): void {
    for (const pending of this.#gathered) pending.reject(reason);
    const text = `the command was appended, and may or may not be applied: ${reason.message}`;
    const uncertain = new RaftError('RAFT_UNCERTAIN', text, { cause: reason });
    for (let i = this.#head; i < this.#appended.length; i += 1)
      this.#appended[i]!.reject(uncertain);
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
    RAFT_SESSION_EXPIRED: 'the session is not known: it expired, or was never registered',
    RAFT_SESSION_STALE: 'the sequence was acknowledged already; its result is gone',
    RAFT_REFUSED: 'the machine refused the command, which changed nothing',
  }[result.code];
  const cause = 'cause' in result ? result.cause : undefined;
  const why = cause instanceof Error ? `: ${cause.message}` : '';
  pending.reject(new RaftError(result.code, `${text}${why}`, { cause }));
}

function replaced(): RaftError {
  const text = 'leadership was lost, and an entry of another leader took the place of the command';
  return new RaftError('RAFT_NOT_LEADER', text);
}

/** Ends the waiting when `signal` aborts; what is in the log stays there. */
export function abortable(pending: PendingProposal, signal: AbortSignal): PendingProposal {
  const { resolve, reject } = pending;
  const abort = (): void => reject(signal.reason);
  onAbort(signal, abort);
  pending.resolve = (result) => {
    offAbort(signal, abort);
    resolve(result);
  };
  pending.reject = (reason) => {
    offAbort(signal, abort);
    reject(reason);
  };
  return pending;
}
