/** The workloads. All clients run in the contender's process, each on connections of its own. */
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '../comparison.ts';
import { isSelected } from '../contender.ts';
import type { Servers } from '../kv-store/servers.ts';
import { perSecond } from '../timing.ts';

export const WATCHERS = 100;
export const IDLE_CLIENTS = 200;

export const ONE_READER = 'cached reads, 1 caller';
export const MANY_READERS = 'cached reads, 64 callers';
export const WATCH_DELAY = 'write to 100 watchers';
export const IDLE_RINGS = 'idle nodes with 200 ring clients';
export const IDLE_WEB = 'idle nodes with 200 rings, caches and watches';

/** Few enough for a web process to hold them all. */
export const KEYS: readonly string[] = Array.from({ length: 1_000 }, (_, i) => `user:${i}`);

const WARM_UP_WRITES = 200;
const MEASURED_WRITES = 50;

export type Figures = Record<string, number>;

export async function measureReads(
  read: (key: string) => Promise<{ key: string }>,
): Promise<Figures> {
  let next = 0;
  const readNext = async (): Promise<void> => {
    const key = KEYS[next++ % KEYS.length]!;
    if ((await read(key)).key !== key) throw new Error(`a wrong answer for ${key}`);
    // A server returns to its event loop, where a cache renews its leases.
    if (next % KEYS.length === 0) await new Promise(setImmediate);
  };

  const figures: Figures = {};
  for (const [name, callers] of [
    [ONE_READER, 1],
    [MANY_READERS, 64],
  ] as const) {
    if (!isSelected(name)) continue;
    await perSecond(callers, 300, readNext);
    figures[name] = await perSecond(callers, 700, readNext);
  }
  return figures;
}

/** Measures the time from the start of a write until the last watcher has its value. */
export class WatchDelay {
  #expected = 0;
  #missing = 0;
  #allHaveSeen = (): void => {};

  /** Each watcher calls it with each value. */
  readonly onValue = (value: number): void => {
    if (value === this.#expected && --this.#missing === 0) this.#allHaveSeen();
  };

  async medianMs(write: (value: number) => Promise<unknown>): Promise<number> {
    const delaysMs: number[] = [];
    for (let value = 1; value <= WARM_UP_WRITES + MEASURED_WRITES; value += 1) {
      const { promise: seen, resolve } = Promise.withResolvers<number>();
      this.#expected = value;
      this.#missing = WATCHERS;
      this.#allHaveSeen = () => resolve(performance.now());

      const startMs = performance.now();
      const [endMs] = await Promise.all([seen, write(value)]);
      if (value <= WARM_UP_WRITES) continue;
      delaysMs.push(endMs - startMs);
      // Each measured write meets a quiet system, as a changed setting does.
      await sleep(10);
    }
    return median(delaysMs);
  }
}

export interface IdleTimes {
  readonly warmUpMs: number;
  readonly measureMs: number;
}

/** The CPU time of all three servers, as a share of one core. */
export async function idleCores(servers: Servers, times: IdleTimes): Promise<number> {
  await sleep(times.warmUpMs);
  const [startUs, startMs] = [servers.cpuUs(), performance.now()];
  await sleep(times.measureMs);
  return (servers.cpuUs() - startUs) / 1_000 / (performance.now() - startMs);
}
