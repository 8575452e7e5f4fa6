/**
 * What its caller's function says of an error, as `isFailure` and `retryable` do.
 *
 * Such functions often look for a part that only some errors have, as in
 * `error.response.status >= 500`, and throw for the others. That must not hide the error itself,
 * nor keep a breaker from counting it: then the answer is yes, as without such a function.
 *
 * A promise would be yes as well, whatever comes of it. An `async` function was refused when it was
 * handed over. A function that returns the promise of another one is only noticed here.
 */
import { rejectPromise } from '@ds/internal';

export function judge(name: string, says: (error: unknown) => boolean, error: unknown): boolean {
  try {
    const verdict = says(error);
    rejectPromise(verdict, `${name} has to return true or false at once, got a promise`);
    return verdict;
  } catch (thrown) {
    console.warn(`@ds/resilience: ${name} threw, which counts as true:`, thrown);
    return true;
  }
}
