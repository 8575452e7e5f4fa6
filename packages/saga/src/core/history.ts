/**
 * What can happen to a saga. These are the records of its history: the one thing that is stored.
 *
 * Every decision that depends on time, chance or the caller's code is recorded with what came of it
 * (`verdict`, `atMs`, `branch`). So a replay asks none of them, and a changed retry policy never
 * changes the past.
 */
import { freshFrozenCopy } from '@ds/internal';

/** An error as a history holds it. */
export interface RecordedError {
  readonly name: string;
  readonly message: string;
}

export type Ending = 'completed' | 'compensated' | 'abandoned';

/** What follows from a failed attempt. */
export type Consequence =
  | { readonly verdict: 'retry'; readonly atMs: number }
  | { readonly verdict: 'compensate' }
  | { readonly verdict: 'park' };

export type SagaEvent =
  | {
      readonly type: 'started';
      readonly saga: string;
      readonly version: number;
      readonly input: unknown;
      readonly atMs: number;
      /** The program that works on it. */
      readonly by: string;
      /**
       * Where a saga has continued as new: which round this is, from 2, and the input of the first.
       * What it had to say before is cleared away.
       */
      readonly round?: number;
      readonly firstInput?: unknown;
    }
  /**
   * A step has had its effect. `kept`: its result came to be in the commit itself, and so lies
   * beside the history.
   */
  | {
      readonly type: 'ended';
      readonly step: string;
      readonly result?: unknown;
      readonly kept?: true;
    }
  /** An attempt failed. `refused`: it is known that nothing has happened. */
  | ({
      readonly type: 'failed';
      readonly step: string;
      readonly error: RecordedError;
      readonly refused?: true;
    } & Consequence)
  | { readonly type: 'compensated'; readonly step: string }
  | ({
      readonly type: 'compensation-failed';
      readonly step: string;
      readonly error: RecordedError;
    } & Consequence)
  | { readonly type: 'chosen'; readonly step: string; readonly branch: string }
  /** A saga within the saga begins, and ends. */
  | { readonly type: 'entered'; readonly step: string; readonly input: unknown }
  | { readonly type: 'left'; readonly step: string }
  /** A sleep began, or a wait for a signal that has a timeout. */
  | { readonly type: 'waiting'; readonly step: string; readonly untilMs: number }
  | { readonly type: 'woke'; readonly step: string }
  /** A signal came from outside, for the step `name`; the step took it. */
  | { readonly type: 'signalled'; readonly name: string; readonly payload?: unknown }
  | { readonly type: 'received'; readonly step: string }
  /** Somebody wants the saga undone. */
  | { readonly type: 'cancelled'; readonly reason: string }
  /**
   * Another program goes on with it. What ran in the former one, at the latest at `atMs`, may have
   * had its effect; -1 where that one has let all of its steps end.
   */
  | { readonly type: 'resumed'; readonly atMs: number; readonly by: string }
  /** Nobody can go on with it here: its definition is missing, or does not fit the history. */
  | { readonly type: 'stranded'; readonly reason: string }
  /** An operator's answers to steps that are parked. */
  | { readonly type: 'retried' }
  | { readonly type: 'skipped'; readonly step: string; readonly result?: unknown }
  | { readonly type: 'abandoned'; readonly reason: string; readonly atMs: number }
  | { readonly type: 'finished'; readonly ending: Ending; readonly atMs: number };

/** In characters of JSON. Each takes at most 3 bytes, so the value fits a record of any store. */
const MAX_LENGTH = 16 * 1024 * 1024;

/**
 * Returns a frozen copy of an input, result or payload for the history, so that a step sees the
 * same value before and after a restart.
 * @throws {TypeError} if the value is neither JSON data nor `undefined`
 * @throws {RangeError} if it is too long
 */
export function recordable(subject: string, value: unknown): unknown {
  if (value === undefined) return undefined;
  const copy = freshFrozenCopy(subject, value);
  const isShort = typeof copy === 'number' || typeof copy === 'boolean';
  if (isShort || JSON.stringify(copy).length <= MAX_LENGTH) return copy;
  throw new RangeError(`${subject} has more than ${MAX_LENGTH} characters; keep it elsewhere`);
}
