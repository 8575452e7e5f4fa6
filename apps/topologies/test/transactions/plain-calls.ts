/**
 * Plain calls and transactions on the same keys of a sharded store, while a coordinator crashes and
 * ranges move. One of the three processes opens no transactions.
 *
 * 1. Transactions and plain writes are strictly serializable together.
 * 2. A plain read returns only values of writes that may have committed, and never a reserved key.
 * 3. A watcher ends with the final state.
 */

import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import type { Kv } from '@ds/kv';
import type { ShardedOptions } from '@ds/shard';
import { drawOne } from '@ds/sim';
import type { DistributedTransactions } from '@ds/txn';
import { type Process, Scene } from './scene.ts';

type State = Readonly<Record<string, string | undefined>>;

interface Operation {
  readonly startMs: number;
  /** Infinite while the outcome is unknown. Such an operation may have no effect. */
  endMs: number;
  reads: State;
  writes: State;
}

const KEYS = [...'agpx'];
const OPERATIONS = 36;
const text = (key: unknown): string => String.fromCharCode(...(key as Uint8Array));
const stateOf = (entries: readonly { key: string; value: string }[]): State =>
  Object.fromEntries(KEYS.map((key) => [key, entries.find((each) => each.key === key)?.value]));

/** Searches for a serial order that respects real time. */
function isStrictlySerializable(operations: readonly Operation[]): boolean {
  const deadEnds = new Set<string>();
  const search = (left: readonly Operation[], state: State): boolean => {
    const firstEndMs = Math.min(...left.map(({ endMs }) => endMs));
    if (firstEndMs === Number.POSITIVE_INFINITY) return true;
    const name = `${left.map((each) => operations.indexOf(each))} ${KEYS.map((key) => state[key])}`;
    if (deadEnds.has(name)) return false;
    deadEnds.add(name);
    return left.some((next) => {
      const fits = Object.entries(next.reads).every(([key, value]) => state[key] === value);
      if (!fits || next.startMs > firstEndMs) return false;
      const rest = left.filter((each) => each !== next);
      return search(rest, { ...state, ...next.writes });
    });
  };
  return search(operations, {});
}

export async function runPlainCalls(seed: number): Promise<{ events: number; crashes: number }> {
  const isHashed = seed % 2 === 0;
  const indexes = { first: { keys: (value: Uint8Array) => [value[0]!] } };
  await using scene = new Scene(seed, {
    ...(isHashed ? { by: 'hash', slots: 2 } : { splitAt: ['m'] }),
    ...(seed % 5 === 0 && { indexes }),
  });
  const { world } = scene;
  const [a, b, c] = [await scene.start('a'), await scene.start('b'), await scene.start('c')];
  const [first, second] = await scene.run(() => Promise.all([a.transactions(), b.transactions()]));
  const operations: Operation[] = [];
  const plainReads = new Set<string | undefined>();
  const working = new Set<string>();
  let serial = 0;
  let started = 0;

  async function record(call: (operation: Operation) => Promise<unknown>): Promise<void> {
    const operation = {
      startMs: world.now,
      endMs: Number.POSITIVE_INFINITY,
      reads: {},
      writes: {},
    };
    operations.push(operation);
    try {
      await call(operation);
      operation.endMs = world.now;
    } catch (error) {
      assert.equal(Object(error).code, 'KV_CONFLICT', error as Error);
      operations.splice(operations.indexOf(operation), 1);
    }
  }

  function transact(db: DistributedTransactions<'text'>, { random }: Process): Promise<void> {
    const [isRange, isReadOnly] = [random() < 0.25, random() < 0.35];
    const read = KEYS.filter(() => random() < 0.5);
    const written = KEYS.filter(() => !isReadOnly && random() < 0.6);
    return record((operation) =>
      db.run(async (tx) => {
        const gets = async () =>
          Object.fromEntries(await Promise.all(read.map(async (key) => [key, await tx.get(key)])));
        const reads = isRange ? stateOf(await tx.range()) : await gets();
        const writes = written.map((key) => [key, random() < 0.2 ? undefined : `${++serial}`]);
        for (const [key, value] of writes) await (value ? tx.put(key!, value) : tx.delete(key!));
        Object.assign(operation, { reads, writes: Object.fromEntries(writes) });
      }),
    );
  }

  async function plain({ kv, random }: Process): Promise<void> {
    const key = drawOne(random, KEYS);
    const value = `${++serial}`;
    const kind = drawOne(random, ['put', 'put', 'put', 'swap', 'delete', 'range']);
    if (kind === 'range') {
      const { entries } = await kv.range({ limit: 3, reverse: random() < 0.5 });
      for (const entry of entries)
        plainReads.add(KEYS.includes(entry.key) ? entry.value : entry.key);
      return;
    }
    const entry = kind === 'swap' ? await kv.get(key) : undefined;
    plainReads.add(entry?.value);
    await record((operation) => {
      const deletes = kind === 'delete';
      operation.writes = { [key]: deletes ? undefined : value };
      if (kind !== 'swap') return deletes ? kv.delete(key) : kv.put(key, value);
      operation.reads = { [key]: entry?.value };
      return kv.put(key, value, { if: entry ? { version: entry.version } : 'absent' });
    });
  }

  async function work(process: Process, db?: DistributedTransactions<'text'>): Promise<void> {
    const { random, router, self, clock } = process;
    while (started++ < OPERATIONS) {
      if (self === 'a' && !isHashed && random() < 0.05)
        await router.move({ gte: 'f', lt: 'm' }, drawOne(random, ['left', 'right']));
      await (db && random() < 0.8 ? transact(db, process) : plain(process));
      await sleep(clock, (db ? 10 : 60) * random());
    }
  }

  const watched: Record<string, string | undefined> = {};
  void (async () => {
    for await (const change of c.kv.watch('')) {
      if (change.type !== 'put' && change.type !== 'delete') continue;
      watched[change.key] = change.type === 'put' ? change.value : undefined;
      plainReads.add(watched[change.key]);
    }
  })();
  for (const [process, db] of [[a, first], [b, second], [c]] as const) {
    working.add(process.self);
    void Promise.all([work(process, db), work(process, db)]).then(() =>
      working.delete(process.self),
    );
  }
  const crashes = Number(c.random() < 0.5);
  if (crashes > 0) {
    world.after(150 * c.random(), () => {
      world.crash('b');
      working.delete('b');
    });
  }
  await world.runUntil(() => working.size === 0, { withinMs: 60_000 });
  await world.runFor(3000);
  const { entries } = await scene.run(() => c.kv.range());
  const seen = KEYS.map((key) => watched[key]);
  assert.deepEqual(seen, Object.values(stateOf(entries)), 'the watcher lacks the final state');
  await scene.run(() =>
    record(async (operation) => {
      operation.reads = stateOf(await first.run((tx) => tx.range()));
      assert.deepEqual(stateOf(entries), operation.reads, 'a plain range lacks the final state');
    }),
  );
  const written = new Set(operations.flatMap(({ writes }) => Object.values(writes))).add(undefined);
  for (const value of plainReads) assert(written.has(value), `a plain read returned ${value}`);
  assert(isStrictlySerializable(operations), `no serial order: ${JSON.stringify(operations)}`);
  return { events: world.counts().events, crashes };
}

/** A put overwrites one intent of a transaction, and a reader comes before its other intent. */
export async function overwrittenIntent(): Promise<{ events: number }> {
  await using scene = new Scene(1);
  let delay: Promise<unknown> | undefined;
  const slow = await scene.start('slow', (shard, method) =>
    shard === 'right' && method === 'batch' ? delay : undefined,
  );
  const { kv, clock, transactions } = await scene.start('other');
  await scene.run(async () => {
    const [writer, reader] = await Promise.all([slow.transactions(), transactions()]);
    await Promise.all([kv.put('a', 'old'), kv.put('x', 'old')]);
    delay = sleep(clock, 400);
    const copying = writer.run(async (tx) => {
      const value = `copy of ${await tx.get('a')}`;
      await Promise.all([tx.put('a', value), tx.put('x', value)]);
    });
    await sleep(clock, 150);
    await kv.put('a', 'new');
    const seen = await reader.run((tx) => Promise.all([tx.get('a'), tx.get('x')]));
    assert.deepEqual(seen, ['new', 'old']);
    await copying;
    assert.equal((await kv.get('x'))?.value, 'copy of new');
  });
  return { events: scene.world.counts().events };
}

export interface Evasion {
  readonly layout?: Partial<ShardedOptions>;
  /** Whether the process that deletes has opened transactions. */
  readonly isAware?: boolean;
  readonly remove?: (kv: Process['kv'], key: string) => Promise<unknown>;
}

/** Plain calls keep one of two keys present, but never the one that a transaction is about to read. */
export async function evasivePlainToken(evasion: Evasion = {}): Promise<{ events: number }> {
  const { layout, isAware, remove = (kv, key) => kv.delete(key) } = evasion;
  await using scene = new Scene(1, layout);
  const [reader, mover] = [await scene.start('reader'), await scene.start('mover')];
  let moves = 0;
  let previous: Promise<unknown> = Promise.resolve();
  const get: Kv['get'] = (key, options) => {
    const name = text(key);
    if (!KEYS.includes(name) || moves++ >= 6) return reader.router.get(key, options);
    const entry = previous
      .then(() => mover.kv.put(name === 'a' ? 'x' : 'a', 'token'))
      .then(() => remove(mover.kv, name))
      .then(() => reader.router.get(key, options));
    previous = entry;
    return entry;
  };
  await scene.run(async () => {
    if (isAware) await mover.transactions();
    const db = await reader.transactions({ ...reader.router, get });
    const found = await db.run(async (tx) => [await tx.get('a'), await tx.get('x')]);
    assert(found.includes('token'), 'the transaction found no token');
  });
  return { events: scene.world.counts().events };
}

/** Whether a router that has seen no transaction announces the delete of a key. */
export async function announcesDelete({ router }: Process, key: string): Promise<boolean> {
  await router.put(key, 'short-lived');
  await router.delete(key);
  return (await router.get('\0txn/deletions')) !== undefined;
}

/** A key that a transaction has read moves to a shard that no transaction has used. */
export async function deleteAfterMove(): Promise<{ events: number }> {
  await using scene = new Scene(1);
  const [reader, other] = [await scene.start('reader'), await scene.start('other')];
  await scene.run(async () => {
    const db = await reader.transactions();
    await db.run((tx) => tx.get('g'));
    await other.router.move({ gte: 'f', lt: 'm' }, 'right');
    assert(await announcesDelete(other, 'g'), 'the delete was not announced');
  });
  return { events: scene.world.counts().events };
}

/** The transaction changes 'a' and creates 'x'. Its process dies at the write `step`, of which 4 is the commit. */
export async function abandon(scene: Scene, step: number): Promise<Process> {
  let writes = Number.NEGATIVE_INFINITY;
  const never = new Promise(() => {});
  const dying = await scene.start('dying', (_, method) =>
    method === 'batch' && ++writes >= step ? never : undefined,
  );
  const survivor = await scene.start('survivor');
  await scene.run(async () => {
    const db = await dying.transactions();
    await dying.kv.put('a', 'old');
    await sleep(dying.clock, 2000);
    writes = 0;
    void db.run((tx) => Promise.all([tx.put('a', 'new'), tx.put('x', 'new')]));
    await sleep(dying.clock, 200);
  });
  scene.world.crash('dying');
  return survivor;
}

/** A plain write meets the intent of a committed transaction whose coordinator has died. */
export async function committedIntent(): Promise<{ events: number }> {
  await using scene = new Scene(1);
  const { kv } = await abandon(scene, 5);
  const creating = scene.run(() => kv.put('x', 'mine', { if: 'absent' }));
  await assert.rejects(creating, { code: 'KV_CONFLICT' });
  return { events: scene.world.counts().events };
}
