/** Two shards, a spare and a map in memory, for the tests of moves. */
import type { Clock } from '@ds/clock';
import { type Kv, openKv, scan } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { expect } from 'vitest';
import { toText } from '../../src/format/keys.ts';
import { DATA_START, systemKey } from '../../src/format/layout.ts';
import { openSharded, type ShardedKv, type ShardedOptions } from '../../src/index.ts';

export const node = (): Promise<Kv> => openKv({ store: new MemoryStore() });
export const keyOf = (i: number): string => `k${String(i).padStart(4, '0')}`;

/** Passes every write of a store through `around`. */
export function intercept(kv: Kv, around: (write: () => Promise<string>) => Promise<string>): Kv {
  return {
    ...kv,
    put: (key, value, options) =>
      around(() => kv.put(key, value, { ...options, signal: undefined })),
    batch: (writes, options) => around(() => kv.batch(writes, { ...options, signal: undefined })),
  };
}

export interface Cluster {
  readonly stores: Record<'map' | 'a' | 'b' | 'c', Kv>;
  readonly kv: ShardedKv;
  /** Opens another router, whose stores pass through `wrap`. */
  open(wrap?: (kv: Kv, id: string) => Kv, more?: Partial<ShardedOptions>): Promise<ShardedKv>;
  /** The records stored in a, b and c. */
  counts(): Promise<number[]>;
  expectSettled(expected: string[]): Promise<void>;
}

export async function cluster(
  records: number,
  options: Partial<ShardedOptions> = {},
): Promise<Cluster> {
  const stores = { map: await node(), a: await node(), b: await node(), c: await node() };
  const open = (wrap = (kv: Kv, _id: string) => kv, more: Partial<ShardedOptions> = {}) =>
    openSharded({
      name: 'test',
      map: wrap(stores.map, 'map'),
      shards: { a: wrap(stores.a, 'a'), b: wrap(stores.b, 'b') },
      connect: async () => ({ ...wrap(stores.c, 'c'), close: async () => {} }),
      ...(options.by !== 'hash' && { splitAt: ['m'] }),
      ...options,
      ...more,
    });
  const kv = await open();
  await Promise.all(
    Array.from({ length: records }, (_, i) => kv.put(keyOf(i), `value ${keyOf(i)}`)),
  );
  const counts = async () =>
    Promise.all(
      [stores.a, stores.b, stores.c].map(async (s) => (await dump(s, DATA_START)).length),
    );
  /** Each shard holds exactly the records and ownership keys of its ranges. */
  const expectSettled = async (expected: string[]) => {
    expect(await dump(kv)).toEqual(expected);
    const { ranges, plan } = await kv.map();
    expect(plan).toBeUndefined();
    for (const id of ['a', 'b', 'c'] as const) {
      const held = await dump(stores[id], DATA_START);
      expect(held).toHaveLength(expected.filter((e) => kv.shardOf(e.split('=')[0]!) === id).length);
      const owners = await stores[id].range({ prefix: systemKey('ownership') });
      expect(owners.entries).toHaveLength(ranges.filter(({ shard }) => shard === id).length);
    }
  };
  return { stores, open, kv, counts, expectSettled };
}

export async function dump(kv: Kv, gte?: Uint8Array): Promise<string[]> {
  const all: string[] = [];
  for await (const e of scan(kv, { gte }))
    all.push(`${toText(e.key)}=${toText(e.value)}@${e.version}`);
  return all;
}

export async function layoutOf(kv: ShardedKv): Promise<string> {
  return (await kv.map()).ranges.map(({ start, shard }) => `${toText(start)}:${shard}`).join(' ');
}

/** Sleeps end immediately and advance the time. Timeouts, which are longer, never fire. */
export function fastClock(): Clock {
  let now = 0;
  return {
    now: () => now,
    monotonic: () => now,
    setTimer(delayMs, fire) {
      const advance = () => {
        now += delayMs;
        fire();
      };
      const handle = delayMs < 1000 ? setImmediate(advance) : undefined;
      return { cancel: () => clearImmediate(handle) };
    },
  };
}
