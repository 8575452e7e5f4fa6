/** Errors for a promise passed where awaiting it is not the remedy. */
import { isPromise } from '../copies.ts';
import { argument } from './check.ts';
import { callable } from './validators.ts';

/**
 * Throws a `TypeError` if `value` is a promise. The promise is marked as handled, because its
 * unhandled rejection would terminate the process.
 */
export function rejectPromise(value: unknown, message: string): void {
  if (!isPromise(value)) return;
  value.catch(() => {});
  throw new TypeError(message);
}

/** Validates a deferred operation, and catches the common mistake `run(call())`. */
export function checkOperation(what: string, value: unknown): void {
  if (typeof value === 'function') return;
  rejectPromise(value, `${what} must be a function, got a promise: write () => in front of it`);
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
  throw new TypeError(`${subject} must be synchronous, got a promise; ${advice}`);
}

export function isThenable<T>(value: T | PromiseLike<T>): value is PromiseLike<T> {
  return typeof (value as PromiseLike<T> | undefined)?.then === 'function';
}
