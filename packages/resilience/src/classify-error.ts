/**
 * Calls a user's error predicate, such as `isFailure` or `retryable`.
 *
 * A predicate such as `error.response.status >= 500` throws for an error that has no `response`.
 * That exception must not hide the original error or stop a breaker from counting it. It is
 * therefore logged and counts as true, which is also the default when there is no predicate.
 *
 * A predicate must not return a promise, which would always be truthy. Option validation rejects
 * `async` functions, and this function detects any other function that returns a promise.
 */
import { rejectPromise } from '@ds/internal';

export function classifyError(
  name: string,
  classifier: (error: unknown) => boolean,
  error: unknown,
): boolean {
  try {
    const verdict = classifier(error);
    rejectPromise(verdict, `${name} must return true or false synchronously, got a promise`);
    return verdict;
  } catch (thrown) {
    console.warn(`@ds/resilience: ${name} threw, which counts as true:`, thrown);
    return true;
  }
}
