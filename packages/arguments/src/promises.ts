/** Promises where none is of use, and the advice that fits better than to await them. */
import { argument } from './check.ts';
import { callable } from './kinds.ts';

/**
 * Refuses a promise by `sentence`. Nobody else will hear of its failure, which would end the
 * process, so that is dealt with here.
 */
export function refusePromise(value: unknown, sentence: string): void {
  if (!(value instanceof Promise)) return;
  value.catch(() => {});
  throw new TypeError(sentence);
}

/** Checks a function that does something later, for which many write `run(call())`. */
export function checkOperation(what: string, value: unknown): void {
  if (typeof value === 'function') return;
  refusePromise(value, `${what} has to be a function, got a promise: write () => in front of it`);
  argument(what, value, callable);
}

/**
 * Returns the result of a callback that must be synchronous, because work after an `await` would
 * come too late and be silently lost.
 * @throws {TypeError} if the result is a promise or another thenable
 */
export function requireSync<T>(subject: string, result: T, advice: string): T {
  if (typeof (result as PromiseLike<unknown> | undefined)?.then !== 'function') return result;
  // The TypeError reports the mistake; an unhandled rejection would also end the process.
  (result as PromiseLike<unknown>).then(undefined, () => {});
  throw new TypeError(`${subject} has to be synchronous, got a promise; ${advice}`);
}
