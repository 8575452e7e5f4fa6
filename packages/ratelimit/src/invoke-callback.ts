/**
 * Asks a function of the caller's, such as `key` of a middleware, in the middle of a decision.
 *
 * One rule for all of them: what is asked answers at once, and what fails admits nobody. An `async`
 * function is refused when it is handed over, and the promise of any other one here. What takes
 * time, such as finding a user, belongs into a step before the limit, or behind it.
 */
import { argument, rejectPromise, show, type Validator } from '@ds/internal';

/**
 * @param who whom the function was given to
 * @param name of the option
 * @throws an object in any case, see {@link errorOf}
 */
export function ask<Subject, Answer>(
  who: string,
  name: string,
  question: (subject: Subject) => unknown,
  subject: Subject,
  kind: Validator<Answer>,
): Answer {
  let answer: unknown;
  try {
    answer = question(subject);
  } catch (thrown) {
    throw errorOf(`${who}: ${name}()`, thrown);
  }
  if (kind.accepts(answer)) return answer as Answer;
  const late = 'has to answer at once, and returned a promise: do what takes time before';
  rejectPromise(answer, `${who}: ${name}() ${late}`);
  return argument(`${who}: what ${name}() returns`, answer, kind);
}

/**
 * What was thrown, as something that no server takes for permission: after `next(undefined)`, and
 * in Express also after `next('route')`, it goes on to serve the request.
 */
export function errorOf(what: string, thrown: unknown): object {
  if (typeof thrown === 'object' && thrown !== null) return thrown;
  return new TypeError(`${what} threw ${show(thrown)}, which is no error`, { cause: thrown });
}
