/**
 * Records which calls of a saga wait for a throttle. A call is one attempt of a step or of its compensation.
 *
 * As with `queued` (queued-calls.ts), the event `throttled` is the owner's promise that the named calls
 * have not started, so a crash costs them no attempt, and a cancellation compensates nothing. The event
 * `permitted` ends that promise for the calls that it names, and so each call is named twice, however many
 * others wait beside it.
 */
import type { SagaEvent } from '../core/history.ts';
import type { Effect } from '../core/steps-and-compensation.ts';

/** One event for each throttle. `throttleOf` returns undefined for a call that is to be left out. */
export function throttledEvents(
  calls: readonly Effect[],
  throttleOf: (call: Effect) => string | undefined,
): SagaEvent[] {
  return [...Map.groupBy(calls, throttleOf)].flatMap(([throttle, waiting]) => {
    const steps = waiting.map(({ step }) => step);
    return throttle === undefined ? [] : { type: 'throttled', steps, throttle };
  });
}
