/**
 * Invokes a user callback, such as a middleware's `key`, in the middle of a decision.
 *
 * A failure never admits the request. Where a callback must be synchronous, option validation
 * rejects `async` functions, and this file rejects other functions that return a promise.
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

/** Like {@link invokeSync}, but the callback may return a promise. */
export function invokeAsync<Subject, Answer>(
  who: string,
  name: string,
  callback: (subject: Subject) => unknown,
  subject: Subject,
  kind: Validator<Answer>,
): Answer | Promise<Answer> {
  const fail = (thrown: unknown): never => {
    throw errorOf(`${who}: ${name}()`, thrown);
  };
  const check = (answer: unknown): Answer =>
    kind.accepts(answer)
      ? (answer as Answer)
      : argument(`${who}: the result of ${name}()`, answer, kind);
  let answer: unknown;
  try {
    answer = callback(subject);
  } catch (thrown) {
    fail(thrown);
  }
  const isLater = typeof (answer as PromiseLike<unknown> | undefined)?.then === 'function';
  return isLater ? Promise.resolve(answer).then(check, fail) : check(answer);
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
