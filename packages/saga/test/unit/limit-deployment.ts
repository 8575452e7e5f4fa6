/** Processes with the default lease on one embedded store, or on a model of a cluster's journal. */
import { type Journal, openJournal } from '@ds/journal';
import { type Definition, openSagas, type Sagas, type SagasOptions } from '../../src/index.ts';
import { distant } from '../simulation/distant-journal.ts';
import { Outboxes } from '../simulation/outboxes.ts';
import { Fixture } from './fixture.ts';

export const KINDS = ['embedded', 'shared'] as const;

export interface Deployment extends Pick<Fixture, 'clock' | 'store' | 'until'> {
  readonly journal: Journal;
  readonly outboxes: Outboxes;
  readonly counts: { reads: number; recordsRead: number };
  open(sagas: Definition[], options?: Partial<SagasOptions>): Promise<Sagas>;
  crash(sagas: Sagas): Promise<void>;
  sleep(ms: number): Promise<void>;
}

export async function deployment(kind: (typeof KINDS)[number]): Promise<Deployment> {
  const place = new Fixture({ sagas: [] });
  const { clock, store } = place;
  const environment = { clock, random: () => 0.5 };
  const journal = await openJournal({ store, clock });
  const outboxes = new Outboxes(journal, environment as never);
  const until = <T>(promise: Promise<T>) => place.until(promise);
  const counts = { reads: 0, recordsRead: 0 };
  let opened = 0;

  const open = (sagas: Definition[], options: Partial<SagasOptions> = {}): Promise<Sagas> => {
    const remote = distant(journal, environment);
    const read: typeof remote.read = async function* (options) {
      counts.reads += 1;
      for await (const page of remote.read(options)) {
        counts.recordsRead += page.length;
        yield page;
      }
    };
    const where =
      kind === 'shared'
        ? { journal: { ...remote, ...outboxes.methods, read } }
        : { journal: { ...remote, read }, store };
    const random = ++opened / 100;
    return until(openSagas({ ...where, clock, sagas, random: () => random, ...options }));
  };

  /** Stops a process without a word to the others. */
  const crash = (sagas: Sagas) =>
    until(sagas.close({ signal: AbortSignal.abort() })).catch((error) => {
      if (error.name !== 'AbortError' && error.code !== 'SAGA_CLOSED') throw error;
    });
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));
  return { clock, store, journal, outboxes, counts, open, crash, until, sleep };
}
