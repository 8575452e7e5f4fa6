/** What follows when a step, or its compensation, has failed. */
import { show } from '@ds/internal';
import { exponentialMs, fullJitterMs } from '@ds/resilience';
import type { RetryPolicy } from '../definition/steps.ts';
import { NonRetryableError } from '../non-retryable-error.ts';
import type { Action, Effect } from './actions.ts';
import type { Consequence, RecordedError } from './history.ts';

/** Before the pivot there is a way back, so a saga does not insist. */
const ATTEMPTS = 5;
/** With these waits between them, about forty minutes. */
const PERSISTENT_ATTEMPTS = 20;
const INITIAL_MS = 100;
const MAX_MS = 600_000;
const MAX_MESSAGE = 1_000;

export interface Failure {
  readonly action: Extract<Action, { readonly do: 'run' | 'compensate' | 'settle' | 'begin' }>;
  readonly error: unknown;
  readonly isPastPivot: boolean;
  /** Whether transactions take place in a database that is elsewhere. @default false */
  readonly isRemote?: boolean | undefined;
  readonly nowMs: number;
  /** In [0, 1). */
  readonly draw: number;
}

export function decideOnFailure(failure: Failure): Consequence {
  const { action, error, isPastPivot, isRemote: isElsewhere, nowMs, draw } = failure;
  if (action.do === 'settle') return { verdict: 'compensate' };
  const canCompensate = action.do !== 'compensate' && !isPastPivot;
  // A choice is a function of what is recorded: it would fail again.
  if (action.do === 'begin' || error instanceof NonRetryableError) {
    return { verdict: canCompensate ? 'compensate' : 'park' };
  }
  const { node, attempts } = action;
  const policy: RetryPolicy = action.do === 'run' ? node.retry : {};
  if (attempts + 1 < maxAttempts(action, isPastPivot, isElsewhere) && isRetryable(policy, error)) {
    const { initialMs = INITIAL_MS, maxMs = MAX_MS } = policy;
    const boundMs = exponentialMs(initialMs, maxMs, 2, attempts);
    return { verdict: 'retry', atMs: Math.ceil(nowMs + fullJitterMs(boundMs, draw)) };
  }
  // Of a pivot that failed nobody knows whether the saga is decided: that takes a person.
  return { verdict: canCompensate && !node.isPivot ? 'compensate' : 'park' };
}

/** How often this is tried at most, those attempts included that a crash has cut off. */
export function maxAttempts(action: Effect, isPastPivot: boolean, isRemote = false): number {
  const { node } = action;
  if (action.do === 'compensate') return PERSISTENT_ATTEMPTS;
  const canCompensate = !isPastPivot && !node.isPivot;
  // What a transaction throws takes all of it back, and would come again. Only in a database that
  // is elsewhere there are deadlocks, and connections that are lost.
  if (node.kind === 'transaction' && canCompensate && !isRemote) return 1;
  return node.retry.attempts ?? (canCompensate ? ATTEMPTS : PERSISTENT_ATTEMPTS);
}

function isRetryable({ when }: RetryPolicy, error: unknown): boolean {
  if (error instanceof ResultError) return false;
  try {
    return when === undefined || when(error);
  } catch {
    return true;
  }
}

/** A step has had its effect, and returned what no history can hold. */
export class ResultError extends TypeError {
  override readonly name = 'ResultError';
}

/** An error as a history holds it, whatever was thrown. */
export function recorded(error: unknown): RecordedError {
  try {
    const { name } = error instanceof Error ? error : { name: 'Error' };
    return { name: String(name).slice(0, 100), message: messageOf(error).slice(0, MAX_MESSAGE) };
  } catch {
    return { name: 'Error', message: 'something was thrown that cannot be shown' };
  }
}

/** With what is behind it: "fetch failed" alone helps nobody. Some throw plain objects. */
function messageOf(error: unknown, depth = 0): string {
  if (typeof error === 'string') return error;
  if (error === null || typeof error !== 'object') return `${show(error)} was thrown`;
  const { message, code, cause, errors } = error as Readonly<Record<string, unknown>>;
  const behind = cause ?? (Array.isArray(errors) ? errors[0] : undefined);
  const reason = behind == null || depth > 3 ? '' : messageOf(behind, depth + 1);
  const own = String(message || reason || code || JSON.stringify(error));
  return own.includes(reason) ? own : `${own}: ${reason}`;
}
