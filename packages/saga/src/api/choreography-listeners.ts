/**
 * Consumes choreography events, for each local service and for the tracking saga. Events act
 * through sagas with deterministic ids, so redelivery after a crash or to a second worker is
 * harmless.
 */

import type { Clock, Timer } from '@ds/clock';
import { offAbort, onAbort, traceContextOf } from '@ds/internal';
import { follow, type Journal, type JournalRecord } from '@ds/journal';
import type { SagaEvent } from '../core/history.ts';
import { SagaError, type SagaErrorCode } from '../definition/errors.ts';
import type { Definition } from '../definition/steps.ts';
import { NO_LONGER_NEEDED, RETRY_MS } from '../store/constants.ts';
import { isConflict } from '../store/journal-errors.ts';
import type { ChoreographyDefinition, Service } from './choreography/choreography.ts';
import { COMPLETED, EVENTS, Events, heardBy, UNDONE } from './choreography/events.ts';
import { Sagas } from './sagas.ts';

export interface ListenersOptions<Tx> {
  readonly choreographies: readonly ChoreographyDefinition[];
  readonly journal: Journal<Tx>;
  readonly clock: Clock;
  readonly sagas: Sagas<Tx>;
  /** Submits an event directly to a service's saga. Only the choreography may cancel one. */
  readonly submit: (id: string, event: () => SagaEvent) => Promise<void>;
  /** The tenant of a choreography, which the sagas of its services inherit. */
  readonly tenantOf: (id: string) => Promise<string | undefined>;
  readonly onError: (error: unknown) => void;
}

const LATE = [
  'SAGA_NOT_POSSIBLE',
  'SAGA_HISTORY_MISMATCH',
  'SAGA_NOT_FOUND',
  'SAGA_UNKNOWN_DEFINITION',
] as const;

type EventHandler = (record: JournalRecord, id: string) => Promise<void>;

export class Listeners<Tx> {
  readonly #options: ListenersOptions<Tx>;
  readonly #closing = new AbortController();
  readonly #following: Promise<void>[] = [];

  constructor(options: ListenersOptions<Tx>) {
    this.#options = options;
    for (const choreography of options.choreographies) {
      const events = new Events(() => options.journal, choreography);
      this.#listen(choreography, '', (record, id) => this.#trackEvent(choreography, record, id));
      for (const service of choreography.services) {
        if (service.reaction === undefined) continue;
        const part = choreography.part(service, events);
        this.#listen(choreography, service.name, async (record, id) => {
          const own = `${id}:${service.name}`;
          if (record.type === service.on) {
            await this.#begin(part, own, record, await options.tenantOf(id)).catch(
              async (error: unknown) => {
                if (!isErrorOfCode(error, 'SAGA_ID_TAKEN')) throw error;
                await events.undo(id, service.name);
              },
            );
          } else if (record.type === COMPLETED) {
            await unlessLate(options.sagas.signal(own, 'completed'));
          } else if (record.type === UNDONE && (await isNext(choreography, service, events, id))) {
            const cancelled = { type: 'cancelled', reason: 'all is being undone' } as const;
            await unlessLate(options.submit(own, () => cancelled));
          }
        });
      }
    }
  }

  async #begin(
    part: Definition,
    id: string,
    { data, metadata }: JournalRecord,
    tenant: string | undefined,
  ): Promise<void> {
    await Sagas.startCausedBy(
      this.#options.sagas,
      traceContextOf(metadata?.trace),
      part,
      id,
      data,
      tenant,
    );
  }

  async close(): Promise<void> {
    this.#closing.abort(NO_LONGER_NEEDED);
    await Promise.all(this.#following);
  }

  async #trackEvent(
    { services }: ChoreographyDefinition,
    record: JournalRecord,
    id: string,
  ): Promise<void> {
    const { sagas } = this.#options;
    const { type, data } = record;
    if (services.some(({ emits }) => emits === type)) {
      await unlessLate(sagas.signal(id, type, data));
    } else if (type === UNDONE) {
      const { by } = data as { readonly by: string };
      const why = by === '' ? 'the whole has failed' : await this.#failureOf(id, by);
      await unlessLate(sagas.cancel(id, why));
    }
  }

  /**
   * Reads the failure message from the service's history, which needs no definition of its steps.
   */
  async #failureOf(id: string, service: string): Promise<string> {
    let why = `${service} has failed`;
    try {
      for await (const event of this.#options.sagas.history(`${id}:${service}`)) {
        if (event.type !== 'failed' || event.verdict !== 'compensate') continue;
        why = `${service} has failed: ${event.error.message}`;
      }
    } catch (error) {
      if (!isErrorOfCode(error, 'SAGA_NOT_FOUND')) throw error;
    }
    return why;
  }

  #listen(choreography: ChoreographyDefinition, service: string, onEvent: EventHandler): void {
    this.#following.push(this.#follow(choreography, service, onEvent));
  }

  async #follow(
    { name, version }: ChoreographyDefinition,
    service: string,
    onEvent: EventHandler,
  ): Promise<void> {
    const { journal, onError } = this.#options;
    const { signal } = this.#closing;
    const title = `${name}/${version}`;
    const handle = async (record: JournalRecord): Promise<void> => {
      if (record.metadata?.choreography !== title) return;
      await onEvent(record, record.stream.slice(EVENTS.length + 1));
    };
    while (!signal.aborted) {
      try {
        await follow(journal, {
          name: `${EVENTS}/${title}/${service}`,
          category: EVENTS,
          handle,
          signal,
        });
      } catch (error) {
        if (signal.aborted) return;
        // A conflict means that another worker runs the same service and has moved the checkpoint.
        if (!isConflict(error)) onError(error);
        await this.#pause();
      }
    }
  }

  #pause(): Promise<void> {
    const { signal } = this.#closing;
    return new Promise((resolve) => {
      const timer: Timer = this.#options.clock.setTimer(RETRY_MS, () => {
        offAbort(signal, leave);
        resolve();
      });
      const leave = (): void => {
        timer.cancel();
        resolve();
      };
      onAbort(signal, leave);
    });
  }
}

/**
 * Whether a service may compensate now: after all services that acted on its event. A service that
 * has not recorded its intent by now will never act.
 */
async function isNext<Tx>(
  { services }: ChoreographyDefinition,
  { name: own, emits }: Service,
  events: Events<Tx>,
  id: string,
): Promise<boolean> {
  const course = await events.course(id);
  const hasActed = ({ on, name }: Service): boolean => {
    return on === emits && course.events.has(heardBy(name)) && !course.undoneBy.has(name);
  };
  const isUndone = course.outcome === UNDONE && course.events.has(heardBy(own));
  return isUndone && !services.some(hasActed);
}

/**
 * Ignores errors of late events: the saga has ended, never started or is already compensating, or
 * its id was reused. None of these may block later events.
 */
async function unlessLate(call: Promise<void>): Promise<void> {
  try {
    await call;
  } catch (error) {
    if (!isErrorOfCode(error, ...LATE)) throw error;
  }
}

function isErrorOfCode(error: unknown, ...codes: readonly SagaErrorCode[]): boolean {
  return error instanceof SagaError && codes.includes(error.code);
}
