/** The delay of a watch: the time from the start of a write until the last watcher has its value. */
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '../comparison.ts';
import { isSelected } from '../contender.ts';
import type { Figures } from './load.ts';

const WARM_UP_WRITES = 200;
const MEASURED_WRITES = 50;

interface WatchRow {
  readonly name: string;
  readonly clients: number;
  readonly watchesPerClient: number;
  /** The least length of a value. */
  readonly bytes: number;
}

export const WATCH_ROWS: readonly WatchRow[] = [
  { name: 'write to 100 watchers', clients: 100, watchesPerClient: 1, bytes: 0 },
  { name: 'write to 1 watcher', clients: 1, watchesPerClient: 1, bytes: 0 },
  { name: 'write to 100 watches of one client', clients: 1, watchesPerClient: 100, bytes: 0 },
  { name: 'write of 16 KiB to 100 watchers', clients: 100, watchesPerClient: 1, bytes: 16_384 },
];

/** A client of one value, with connections of its own. */
export interface Watchable {
  write(value: string): Promise<unknown>;
  /** Resolves once the watch would see a write. */
  watch(onValue: (value: string) => void): Promise<void>;
}

/** The client and its watches end with the stack. */
type Connect = (stack: AsyncDisposableStack) => Watchable | Promise<Watchable>;

export async function measureWatches(connect: Connect): Promise<Figures> {
  const figures: Figures = {};
  for (const row of WATCH_ROWS) {
    if (isSelected(row.name)) figures[row.name] = await medianDelayMs(connect, row);
  }
  return figures;
}

async function medianDelayMs(connect: Connect, row: WatchRow): Promise<number> {
  let expected: { readonly value: string; missing: number; allHaveSeen(): void } | undefined;
  const onValue = (value: string): void => {
    if (value === expected?.value && --expected.missing === 0) expected.allHaveSeen();
  };

  await using stack = new AsyncDisposableStack();
  const writer = await connect(stack);
  await writer.write('0');
  for (let i = 0; i < row.clients; i += 1) {
    const client = await connect(stack);
    for (let j = 0; j < row.watchesPerClient; j += 1) await client.watch(onValue);
  }

  const delaysMs: number[] = [];
  for (let count = 1; count <= WARM_UP_WRITES + MEASURED_WRITES; count += 1) {
    const value = `${count}`.padEnd(row.bytes, 'x');
    const { promise: seen, resolve } = Promise.withResolvers<number>();
    const missing = row.clients * row.watchesPerClient;
    expected = { value, missing, allHaveSeen: () => resolve(performance.now()) };

    const startMs = performance.now();
    const [endMs] = await Promise.all([seen, writer.write(value)]);
    if (count <= WARM_UP_WRITES) continue;
    delaysMs.push(endMs - startMs);
    // Each measured write meets a quiet system, as a changed setting does.
    await sleep(10);
  }
  return median(delaysMs);
}
