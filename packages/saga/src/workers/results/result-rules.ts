/**
 * What a caller that waits for a saga is told, given what has been read of that saga. These functions
 * only decide. result-waiters.ts does the reads, and acts on the answers.
 *
 * An id can pass from one run to the next, and a caller must get the outcome of its own run. There is
 * one exception. A caller that has sent a signal waits for the run that reads this signal, so if its
 * run ends and passes the unread signal on, the caller moves on to the next run with it.
 */
import { failureOf } from '../../core/ending-error.ts';
import { isUndecided, type MessageAddress, type Undecided } from '../../core/inbox-cursor.ts';
import type { IndexState } from '../../core/index-entry.ts';
import type { ProgressSearch } from '../../core/progress-search.ts';
import type { RunCore } from '../../core/run-core.ts';
import { type RunId, UNKNOWN_RUN } from '../../core/run-identity.ts';
import { SagaError } from '../../definition/errors.ts';
import type { ReplacedRun } from '../../store/replaced-runs.ts';

/** What a caller waits for. */
export interface Question {
  readonly id: string;
  /** Undefined until a caller that gave only an id has seen the current run. */
  readonly run: RunId | undefined;
  /** The key of the caller's signal, if that signal is in the history. */
  readonly signalKey: string | undefined;
  /** The address of the caller's signal, if that signal is in the inbox. */
  readonly message: MessageAddress | undefined;
  /** Set if the caller waits for progress instead of the result. It runs the caller's test, which may throw. */
  readonly progress: ProgressSearch | undefined;
  /** While this is set, the state may be outdated, and only the end of the run is reported from it. */
  readonly needsTail: boolean;
}

export type Answer =
  | { readonly do: 'resolve'; readonly value: unknown }
  | { readonly do: 'reject'; readonly error: unknown }
  /** The caller waits for this run, which may be a later one than before. */
  | { readonly do: 'wait'; readonly run: RunId }
  /** The state that was read does not say what has become of the caller's run. */
  | { readonly do: 'look-up'; readonly run: RunId };

/** What a lookup has read from the journal. */
export interface StoredRuns {
  /** The run that has the id now. */
  readonly current: RunCore;
  /** The outcomes of earlier runs, as far as they are still stored. */
  readonly replaced: ReadonlyMap<RunId, ReplacedRun>;
  /** The messages of the inbox that may yet start a run. Undefined if no caller has sent one. */
  readonly undecided: Undecided | undefined;
}

/** Answers from the state of the run that has the id. */
export function answerFromState(question: Question, core: RunCore, { state }: IndexState): Answer {
  const { run = core.run } = question;
  if (run !== core.run) return { do: 'look-up', run };
  if (core.ending !== undefined) {
    return mayPassSignalOn(question, core) ? { do: 'look-up', run } : answerFromEnd(question, core);
  }

  // The search remembers what it finds, so it also runs if the caller cannot be told yet. A new round
  // may have discarded that progress by the time the caller can.
  const progress = question.progress?.find(core);
  if (question.needsTail) return { do: 'wait', run };
  if (progress !== undefined) return { do: 'resolve', value: progress };
  if (state === 'parked') return { do: 'reject', error: parkedError(core) };
  return { do: 'wait', run };
}

/** A read can see the end of a run before it sees the next run's start, which has the same append. */
function mayPassSignalOn({ signalKey, message }: Question, ended: RunCore): boolean {
  if (signalKey === undefined) return message !== undefined;
  return ended.signals
    .unread()
    .some(({ key, restart }) => key === signalKey && restart !== undefined);
}

/** Answers from the stored outcome of the caller's run, whose id a later run has taken. */
export function answerFromReplaced(question: Question, replaced: ReplacedRun): Answer {
  const { id, progress } = question;
  if (hasPassedSignalOn(question, replaced)) return { do: 'wait', run: replaced.next };
  if (replaced.ending !== 'completed') return { do: 'reject', error: failureOf(id, replaced) };

  if (progress?.found !== undefined) return { do: 'resolve', value: progress.found };
  if (progress) return { do: 'reject', error: progressLostError(id) };
  const hasResult = replaced.results !== undefined || replaced.isVoid;
  if (!hasResult) return { do: 'reject', error: replacedWithoutOutcome(id) };
  return { do: 'resolve', value: replaced.results };
}

function hasPassedSignalOn({ signalKey, message }: Question, replaced: ReplacedRun): boolean {
  if (signalKey !== undefined && replaced.passedOn.includes(signalKey)) return true;
  return isStillUndecided(message, replaced.undecided);
}

/** Answers from a lookup. `look-up` means that the journal does not have the answer yet. */
export function answerFromLookup(question: Question, stored: StoredRuns): Answer {
  const { current, replaced, undecided } = stored;

  // The caller's signal may have been passed on through several runs.
  let run = question.run!;
  while (run !== current.run && replaced.has(run)) {
    const answer = answerFromReplaced(question, replaced.get(run)!);
    if (answer.do !== 'wait') return answer;
    run = answer.run;
  }

  if (run !== current.run) {
    // A run that has not recorded its identity is taken for the caller's. See `UNKNOWN_RUN`.
    if (current.run === UNKNOWN_RUN) return { do: 'wait', run: UNKNOWN_RUN };
    return { do: 'reject', error: replacedWithoutOutcome(question.id) };
  }
  if (current.ending === undefined) return { do: 'wait', run };
  // No worker has decided yet whether the caller's signal starts another run.
  if (isStillUndecided(question.message, undecided)) return { do: 'look-up', run };
  return answerFromEnd(question, current);
}

function isStillUndecided(
  message: MessageAddress | undefined,
  undecided: Undecided | undefined,
): boolean {
  return message !== undefined && undecided !== undefined && isUndecided(undecided, message);
}

function answerFromEnd({ id, progress }: Question, ended: RunCore): Answer {
  const found = progress?.find(ended);
  if (found !== undefined) return { do: 'resolve', value: found };
  if (ended.ending !== 'completed') return { do: 'reject', error: failureOf(id, ended) };

  if (progress === undefined) return { do: 'resolve', value: ended.output };
  if (progress.found !== undefined) return { do: 'resolve', value: progress.found };
  const message = `saga '${id}' has completed without such progress; call result() for its outcome`;
  return { do: 'reject', error: new SagaError('SAGA_NOT_POSSIBLE', message, { id }) };
}

function parkedError(core: RunCore): SagaError {
  const { id } = core;
  const asked = core.next().find((action) => action.do === 'ask');
  // The name is empty if no single step has parked the saga.
  const step = asked?.step || undefined;
  const where = step === undefined ? '' : `, at step '${step}'`;
  const message = `saga '${id}' waits for an operator${where}: ${asked?.error.message}`;
  return new SagaError('SAGA_PARKED', message, { id, step });
}

function progressLostError(id: string): SagaError {
  const message = `a later saga has taken the id '${id}', and the progress of this one is no longer stored; call result() for its outcome`;
  return new SagaError('SAGA_NOT_FOUND', message, { id });
}

export function replacedWithoutOutcome(id: string): SagaError {
  const message = `a later saga has taken the id '${id}', and the result of this one is no longer stored; call result() sooner, or use a new id for each saga`;
  return new SagaError('SAGA_NOT_FOUND', message, { id });
}
