/**
 * Tells `onProblem` of sagas that need a person, such as parked ones. One bad deploy can park thousands
 * of them, so a worker reports only the first saga of each name that has a given problem.
 */
import type { SagaEvent } from '../core/history.ts';

/** An error's message may differ in every saga, so only the latest problems are remembered. */
const MAX_REMEMBERED = 1_000;

export class SagaAlerts {
  readonly #onProblem: (problem: string) => void;
  readonly #reported = new Set<string>();

  constructor(onProblem: (problem: string) => void) {
    this.#onProblem = onProblem;
  }

  /** @param problem completes a sentence about the saga */
  report(name: string, id: string, problem: string): void {
    const key = `${name} ${problem.replaceAll(`'${id}'`, '')}`;
    if (this.#reported.has(key)) return;
    this.#reported.add(key);
    if (this.#reported.size > MAX_REMEMBERED) {
      this.#reported.delete(this.#reported.values().next().value!);
    }
    this.#onProblem(`saga '${id}' (${name}) ${problem}. Others like it are not reported`);
  }

  /** Reports those of a saga's durable events that park it. */
  reportParking(name: string, id: string, events: readonly SagaEvent[]): void {
    for (const event of events) {
      if (event.type === 'stranded') this.report(name, id, `is parked: ${event.reason}`);
      else if ('verdict' in event && event.verdict === 'park') {
        this.report(name, id, `is parked at the step '${event.step}': ${event.error.message}`);
      }
    }
  }
}
