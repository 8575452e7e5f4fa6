import {
  checkJson,
  checkOptions,
  jsonText,
  required,
  requireSync,
  syncFunction,
  validator,
} from '@ds/internal';
import type { OperatorContext } from './graph.ts';

/** Folds values into an accumulator, which must be JSON data. */
export interface Aggregator<V, A> {
  /**
   * The accumulator before any value has been added. Give either JSON data, which is copied for
   * each new accumulator, or a function that returns a new one.
   */
  readonly initial: A | (() => A);
  /** Returns the next accumulator. It may modify and return `accumulator`. */
  readonly add: (accumulator: A, value: V) => A;
  /**
   * Combines the accumulators of two adjacent time ranges. It must be associative, and merging with
   * `initial` must change nothing. Session windows require it. With it, overlapping hopping windows
   * add each record only once.
   *
   * It may modify `earlier`, but not `later`. It must also copy any part of `later` that it keeps
   * and might modify in another call.
   */
  readonly merge?: ((earlier: A, later: A) => A) | undefined;
}

/** A validated aggregator. */
export interface Fold {
  readonly initial: () => unknown;
  readonly add: (accumulator: unknown, value: unknown) => unknown;
  readonly merge: ((earlier: unknown, later: unknown) => unknown) | undefined;
}

export const COUNT: Aggregator<unknown, number> = {
  initial: () => 0,
  add: (count) => count + 1,
  merge: (earlier, later) => earlier + later,
};

export function foldOf<V, A>(aggregator: Aggregator<V, A>): Fold {
  const { initial, add, merge } = checkOptions(
    'aggregate',
    aggregator as Aggregator<unknown, unknown>,
    {
      initial: required(validator('JSON data or a function', (value) => value !== undefined)),
      add: required(syncFunction),
      merge: syncFunction,
    },
  );
  const isFunction = typeof initial === 'function';
  const json = jsonText('aggregate: initial', isFunction ? initial() : initial);
  const copy = typeof initial === 'object' ? () => JSON.parse(json) : () => initial;
  return {
    initial: isFunction ? (initial as () => unknown) : copy,
    add: (accumulator, value) => accumulated('add', add(accumulator, value)),
    merge: merge && ((earlier, later) => accumulated('merge', merge(earlier, later))),
  };
}

/**
 * Returns the fold to use for an aggregation. If the job sets failed records aside as dead letters
 * and continues, the returned fold works on copies and checks its results. A user's function that
 * fails halfway then leaves the stored accumulator as it was.
 */
export function atomicFold(fold: Fold, { reject }: Pick<OperatorContext, 'reject'>): Fold {
  if (reject === undefined) return fold;
  const atomic = (fn: Fold['add']) => (accumulator: unknown, other: unknown) => {
    const next = fn(snapshot(accumulator), other);
    checkJson('the accumulator', next);
    return next;
  };
  return { ...fold, add: atomic(fold.add), merge: fold.merge && atomic(fold.merge) };
}

/** Catches NaN early, which usually comes from a misspelled field. */
function accumulated(name: string, result: unknown): unknown {
  if (typeof result !== 'number') return returned(name, result);
  if (Number.isFinite(result)) return result;
  throw new TypeError(`${name} must return JSON data, got ${result}`);
}

/** Catches a forgotten `return`, which would otherwise be stored as a deletion. */
export function returned(name: string, result: unknown): unknown {
  if (result === undefined) throw new TypeError(`${name} must return a value, got undefined`);
  return synchronous(name, result);
}

/**
 * Throws if a user's function has returned a promise. The promise would otherwise be treated as the
 * result itself, or as `true` in a filter.
 */
export function synchronous(name: string, result: unknown): unknown {
  if (typeof result !== 'object') return result;
  return requireSync(name, result, 'do asynchronous work before or after the pipeline');
}

/** Copies an accumulator that is emitted while `add` may still modify it. */
export function snapshot(accumulator: unknown): unknown {
  return typeof accumulator === 'object' ? structuredClone(accumulator) : accumulator;
}
