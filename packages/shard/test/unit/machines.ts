/** Stores whose disks an operator can back up, restore, wipe and disconnect under open routers. */
import type { Clock } from '@ds/clock';
import { type Kv, KvError, openKv, textKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { toText } from '../../src/format/keys.ts';
import { openSharded, type ShardedKv, type ShardedOptions } from '../../src/index.ts';
import { fastClock } from './move-cluster.ts';

export type Backup = readonly { key: Uint8Array; value: Uint8Array }[];

export interface Machine {
  /** Stays valid across restores, as a remote client does. */
  readonly kv: Kv;
  isDown: boolean;
  /** The keys and values that its store has put. */
  bytesWritten(): number;
  backUp(): Backup;
  /** Versions are restored too. Without a backup, wipes the disk. */
  restore(backup?: Backup): Promise<void>;
}

export async function machine(maxBytes: number = 2 ** 30): Promise<Machine> {
  let bytesWritten = 0;
  const newEngine = (): MemoryStore => {
    const store = new MemoryStore({ maxBytes });
    const write = store.write.bind(store);
    store.write = (batch, options) => {
      for (const each of batch) {
        if (each.type === 'put') bytesWritten += each.key.length + each.value.length;
      }
      return write(batch, options);
    };
    return store;
  };
  let engine = newEngine();
  let inner: Kv = await openKv({ store: engine });
  const methods = ['get', 'range', 'put', 'delete', 'batch', 'health'] as const;
  const forward =
    (method: (typeof methods)[number]) =>
    async (...args: unknown[]) => {
      if (self.isDown) throw new KvError('KV_UNAVAILABLE', 'the machine is down');
      return (inner[method] as (...given: unknown[]) => unknown)(...args);
    };
  const self: Machine = {
    kv: {
      ...inner,
      ...Object.fromEntries(methods.map((method) => [method, forward(method)])),
      watch: (prefix, options) => inner.watch(prefix, options),
      close: async () => {},
    },
    isDown: false,
    bytesWritten: () => bytesWritten,
    backUp: () => [...engine.range()],
    async restore(backup = []) {
      await inner.close();
      engine = newEngine();
      await engine.write(backup.map((entry) => ({ type: 'put', ...entry })));
      inner = await openKv({ store: engine });
    },
  };
  return self;
}

export const FRUIT: readonly string[] = ['apple', 'fig', 'melon', 'pear', 'quince'];

export interface Shop {
  readonly m: Machine;
  readonly a: Machine;
  readonly b: Machine;
  readonly c: Machine;
  readonly kv: ShardedKv;
  readonly options: ShardedOptions;
  open(more?: Partial<ShardedOptions>): Promise<ShardedKv>;
  /** Lets background work finish, and then advances the time. */
  pass(ms: number): Promise<void>;
}

/** Shard a has the keys below "m", and b the others. c is a spare. */
export async function shop(
  mapIn: 'm' | 'a' = 'm',
  more: Partial<ShardedOptions> = {},
): Promise<Shop> {
  const machines = {
    m: await machine(),
    a: await machine(),
    b: await machine(),
    c: await machine(),
  };
  const base = fastClock();
  let skippedMs = 0;
  const clock: Clock = { ...base, monotonic: () => base.monotonic() + skippedMs };
  const options: ShardedOptions = {
    name: 'shop',
    clock,
    map: machines[mapIn].kv,
    splitAt: ['m'],
    shards: { a: machines.a.kv, b: machines.b.kv },
    connect: async (id, address) => machines[(address ?? id) as 'a'].kv,
    ...more,
  };
  const open = (other?: Partial<ShardedOptions>) => openSharded({ ...options, ...other });
  const pass = async (ms: number) => {
    await new Promise((resolve) => setImmediate(resolve));
    skippedMs += ms;
  };
  const kv = await open();
  for (const key of FRUIT) await kv.put(key, 'old');
  await pass(0);
  return { ...machines, kv, options, open, pass };
}

export async function keysOf(kv: Kv): Promise<string[]> {
  return (await textKv(kv).range()).entries.map(({ key }) => key);
}

/** `lostWrites()` as text, such as `recent m..` for a range and `b pear=old` for a record. */
export async function lossesOf(kv: ShardedKv): Promise<string[]> {
  const losses: string[] = [];
  for await (const lost of kv.lostWrites()) {
    if (lost.type === 'record')
      losses.push(`${lost.shard} ${toText(lost.key)}=${toText(lost.value)}`);
    else losses.push(`${lost.extent} ${toText(lost.start)}..${lost.end ? toText(lost.end) : ''}`);
  }
  return losses;
}

export const problemsOf = (kv: ShardedKv): string[] =>
  kv.status().problems.map(({ kind, node }) => (node ? `${kind} ${node}` : kind));
