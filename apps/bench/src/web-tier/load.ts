/** The workloads. All clients run in the contender's process, each on connections of its own. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isSelected } from '../contender.ts';
import type { Servers } from '../kv-store/servers.ts';
import { perSecond } from '../timing.ts';

export const IDLE_CLIENTS = 200;

export const ONE_READER = 'cached reads, 1 caller';
export const MANY_READERS = 'cached reads, 64 callers';
export const IDLE_RINGS = 'idle nodes with 200 ring clients';
export const IDLE_WEB = 'idle nodes with 200 rings, caches and watches';

/** Few enough for a web process to hold them all. */
export const KEYS: readonly string[] = Array.from({ length: 1_000 }, (_, i) => `user:${i}`);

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
