/** Workers and clients on one journal without transactions, like that of a cluster. */
import { type Journal, openJournal } from '@ds/journal';
import { type Definition, openSagas, type Sagas, type SagasOptions } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

export const LEASE_MS = 300;

export interface Counts {
  bytesWritten: number;
  recordsRead: number;
  /** The appends to a history that did not find the version that they expected. */
  conflicts: number;
}

/**
 * `kill` stops it as a crash would. It loses the records whose type `drops` returns true for.
 * `cutOff` delays its appends and live reads until the returned function is called.
 */
type Process = Sagas & {
  process: { drops(type: string): boolean };
  kill(): void;
  cutOff(): () => void;
};

interface SharedJournal {
  readonly place: Fixture;
  readonly journal: Journal;
  readonly counts: Counts;
  join(sagas: Definition[], options?: Partial<SagasOptions>): Promise<Process>;
  pass(leases: number): Promise<void>;
  until<T>(promise: Promise<T>): Promise<T>;
}

export async function sharedJournal(): Promise<SharedJournal> {
  const place = new Fixture({ sagas: [] });
  const inner = await openJournal({ store: place.store, clock: place.clock });
  const counts = { bytesWritten: 0, recordsRead: 0, conflicts: 0 };
  let joined = 0;

  const join = async (sagas: Definition[], options: Partial<SagasOptions> = {}) => {
    const process = { isAlive: true, drops: (_type: string) => false };
    const alive = <T>(call: () => Promise<T>) =>
      process.isAlive ? call() : new Promise<T>(() => {});
    let outage: Promise<void> | undefined;
    const cutOff = () => {
      let reconnect = (): void => {};
      outage = new Promise((resolve) => (reconnect = resolve));
      return reconnect;
    };
    const journal = {
      store: null,
      append: (all) =>
        alive(async () => {
          if (outage) await outage;
          const writes = all.filter(({ records }) => !process.drops(records[0]!.type));
          const bytes = JSON.stringify(writes).length;
          if (bytes > 1_000_000) throw new RangeError('too large');
          counts.bytesWritten += bytes;
          return inner.append(writes).catch((error) => {
            counts.conflicts += Number(error.stream?.startsWith('saga:'));
            throw error;
          });
        }),
      read: async function* (options) {
        for await (const page of inner.read(options)) {
          if (outage && options?.follow) await outage;
          await alive(async () => (counts.recordsRead += page.length));
          yield page;
        }
      },
      head: (stream) => alive(() => inner.head(stream)),
      retain: (stream, limits) => alive(() => inner.retain(stream, limits)),
      deleteStream: (...args) => alive(() => inner.deleteStream(...args)),
    } satisfies Partial<Journal> as unknown as Journal;
    const seed = ++joined / 100;
    const all = { journal, sagas, clock: place.clock, leaseMs: LEASE_MS, random: () => seed };
    const opened = await place.until(openSagas({ ...all, ...options }));
    return Object.assign(opened, { process, cutOff, kill: () => void (process.isAlive = false) });
  };
  const pass = async (leases: number): Promise<void> => {
    for (let beat = 0; beat < 3 * leases; beat += 1) await place.clock.run(LEASE_MS / 3);
  };
  const until = <T>(promise: Promise<T>) => place.until(promise);
  return { place, journal: inner, counts, join, pass, until };
}
