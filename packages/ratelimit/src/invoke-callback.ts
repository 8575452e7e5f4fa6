/**
 * Invokes a user callback, such as a middleware's `key`, in the middle of a decision.
 *
 * Such callbacks must be synchronous, and a failure never admits the request. Option validation
 * rejects `async` functions, and this file rejects other functions that return a promise.
 * Asynchronous work, such as a user lookup, belongs before or after the limiter.
 */
import { argument, rejectPromise, show, type Validator } from '@ds/internal';

/**
 * @param who the public function that received the callback
 * @param name the name of the option
 * @throws always an object, see {@link errorOf}
 */
export function invokeSync<Subject, Answer>(
  who: string,
  name: string,
  callback: (subject: Subject) => unknown,
  subject: Subject,
  kind: Validator<Answer>,
): Answer {
  let answer: unknown;
  try {
    answer = callback(subject);
  } catch (thrown) {
    throw errorOf(`${who}: ${name}()`, thrown);
  }
  if (kind.accepts(answer)) return answer as Answer;
  const late = 'must be synchronous, but returned a promise: do async work beforehand';
  rejectPromise(answer, `${who}: ${name}() ${late}`);
  return argument(`${who}: the result of ${name}()`, answer, kind);
}

/**
 * Wraps a thrown primitive in an error. A server would treat `next(undefined)`, and Express also
 * `next('route')`, as permission to serve the request.
 */
export function errorOf(what: string, thrown: unknown): object {
  if (typeof thrown === 'object' && thrown !== null) return thrown;
  return new TypeError(`${what} threw ${show(thrown)}, which is not an error object`, {
    cause: thrown,
  });
}
