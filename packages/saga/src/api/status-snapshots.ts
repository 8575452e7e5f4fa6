/**
 * The statuses that a watcher gets of one saga.
 *
 * A status lists every step so far, so building one after each of n steps would take quadratic time. For a
 * long saga, those lists are therefore built only if the watcher reads them. The saga has moved on by then,
 * so they come from a second core, which is given the events up to that status.
 */
import type { SagaEvent } from '../core/history.ts';
import { RunCore } from '../core/run-core.ts';
import {
  briefStatusOf,
  type RunStatus,
  type StepsStatus,
  statusOf,
  stepsStatusOf,
} from './run-status.ts';

/** Up to this many steps, a status is plain data. */
const MAX_COPIED_STEPS = 100;

interface Round {
  readonly events: SagaEvent[];
  /** The second core, as of the last status whose lists were read. */
  behind?: RunCore;
}

export class StatusSnapshots {
  #round: Round = { events: [] };

  /** Call it with each event of the saga. */
  add(event: SagaEvent): void {
    if (event.type === 'started') this.#round = { events: [] };
    this.#round.events.push(event);
  }

  /** Returns a function that builds the present status with further fields, also once `core` has changed. */
  take(core: RunCore): (more: Partial<RunStatus>) => RunStatus {
    if (core.steps.size <= MAX_COPIED_STEPS || core.ending) {
      const status = statusOf(core);
      return (more) => ({ ...status, ...more });
    }

    const [brief, round, count] = [briefStatusOf(core), this.#round, core.eventCount];
    let lists: StepsStatus | undefined;
    const read = (): StepsStatus => (lists ??= stepsStatusOf(coreAfter(count, round, core)));
    return (more) =>
      ({
        ...brief,
        ...more,
        get results() {
          return read().results;
        },
        get steps() {
          return read().steps;
        },
        get children() {
          return read().children;
        },
      }) as RunStatus;
  }
}

function coreAfter(count: number, round: Round, { definition, id }: RunCore): RunCore {
  const { events, behind } = round;
  const core = behind && behind.eventCount <= count ? behind : new RunCore(definition, id);
  for (const event of events.slice(core.eventCount, count)) core.apply(event);
  round.behind = core;
  return core;
}
