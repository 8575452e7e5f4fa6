/**
 * Calls a user's error predicate, such as `isFailure` or `retryable`.
 *
 * Predicates such as `error.response.status >= 500` throw for errors of another shape. That must
 * not hide the original error or stop a breaker from counting it, so an exception counts as true,
 * the default without a predicate.
 *
 * A promise would always be truthy. Option validation rejects `async` functions, and this function
 * detects others that return a promise.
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
