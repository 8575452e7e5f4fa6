import { ManualClock } from '@ds/clock/memory';
import { type Batch, StorageError, type WriteOptions } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import {
  type CommonOptions,
  type Isolation,
  openTransactions,
  type Transaction,
} from '../../src/index.ts';

type Tx = Transaction<'json'>;

const LEVELS: Isolation[] = ['serializable', 'snapshot', 'read-committed', 'two-phase-locking'];
const bytes = (text: string) => new TextEncoder().encode(text);
const turn = () => new Promise((resolve) => setImmediate(resolve));
const never = new Promise<never>(() => {});
const failure = (promise: Promise<unknown>) =>
  promise.then(
    () => expect.unreachable('expected a rejection'),
    (error) => error,
  );

function latch() {
  let open!: () => void;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

/** Its writes wait for `gate`: before they become visible, as under backpressure. */
class GatedStore extends MemoryStore {
  gate: Promise<void> | undefined;
  batches = 0;

  override async write(batch: Batch, options?: WriteOptions): Promise<void> {
    this.batches += 1;
    await this.gate;
    await super.write(batch, options);
  }
}

async function open(options: CommonOptions<'json'> = {}) {
  const store = new GatedStore({ maxKeyBytes: 100, maxValueBytes: 1000 });
  const clock = new ManualClock();
  const db = await openTransactions({ store, clock, encoding: 'json', ...options });
  const read = (key: string) => db.serial((tx) => tx.get(key));
  const write = (key: string, value: unknown) => db.serial((tx) => tx.put(key, value));
  const expectIdle = () =>
    expect(db.status()).toMatchObject({
      active: 0,
      versionedKeys: 0,
      graphNodes: 0,
      lockOwners: 0,
    });
  const expectNothingLeft = () => {
    expectIdle();
    expect([...store.range()]).toEqual([]);
  };
  /** Advances the clock through retry delays until `promise` settles. */
  const drive = async <T>(promise: Promise<T>) => {
    const settled = Promise.allSettled([promise]).then(() => true);
    while ((await Promise.race([settled, turn()])) !== true) clock.advance(1);
    return promise;
  };
  return { db, store, clock, read, write, drive, expectIdle, expectNothingLeft };
}

const increment = async (tx: Tx) => tx.put('n', ((await tx.get('n')) ?? 0) + 1);

describe.each(LEVELS)('at %s', (isolation) => {
  it('reads and ranges see own writes in call order, awaited or not', async () => {
    const { db, write, expectIdle } = await open({ isolation });
    for (const key of ['a', 'b', 'd', 'é']) await write(key, 0);
    await db.run(async (tx) => {
      void tx.delete('a');
      const before = tx.get('b');
      void tx.put('b', 1);
      void tx.put('c', 2);
      const keys = async (options?: object) => (await tx.range(options)).map(({ key }) => key);
      expect([await before, await tx.get('a'), await tx.get('b')]).toEqual([0, undefined, 1]);
      expect(await keys()).toEqual(['b', 'c', 'd', 'é']);
      expect(await keys({ limit: 2 })).toEqual(['b', 'c']);
      expect(await keys({ gt: 'b', lte: 'd', reverse: true })).toEqual(['d', 'c']);
      expect(await keys({ prefix: 'é' })).toEqual(['é']);
      expect([await keys({ limit: 0 }), await keys({ gt: 'd', lt: 'b' })]).toEqual([[], []]);
    });
    expectIdle();
  });

  it('a function that throws leaves nothing', async () => {
    const { db, expectNothingLeft } = await open({ isolation });
    const error = new Error('declined');
    const run = db.run(async (tx) => {
      await increment(tx);
      throw error;
    });
    expect(await failure(run)).toBe(error);
    expectNothingLeft();
  });

  it('a function that never ends times out, and its late calls are refused', async () => {
    const { db, clock, expectNothingLeft } = await open({ isolation, timeoutMs: 50 });
    let leaked!: Tx;
    const run = failure(
      db.run(async (tx) => {
        leaked = tx;
        await increment(tx);
        await never;
      }),
    );
    await turn();
    clock.advance(50);
    expect(await run).toMatchObject({ code: 'TXN_TIMEOUT', attempts: 1 });
    expect(leaked.signal.reason).toBe(await run);
    expect(await failure(leaked.put('late', 1))).toMatchObject({ code: 'TXN_ENDED' });
    expectNothingLeft();
  });

  it('a timeout says whether the transaction was slow or held up', async () => {
    const { db, clock } = await open({ isolation, timeoutMs: 50 });
    const hold = (tx: Tx) => tx.get('k').then(() => never);
    const holder = failure(db.run(hold, { isolation: 'two-phase-locking', timeoutMs: 60 }));
    await turn();
    const waiters = [db.run((tx) => tx.put('k', 1)), db.serial(() => {})].map(failure);
    await turn();
    clock.advance(50);
    for (const waiter of waiters) expect((await waiter).message).toContain('waiting for another');
    clock.advance(10);
    expect((await holder).message).toContain('60 ms; shorten it');
  });

  it('a signal and close abort an open transaction', async () => {
    const { db, expectNothingLeft } = await open({ isolation });
    const controller = new AbortController();
    const { signal } = controller;
    const hang = (key: string) => (tx: Tx) => tx.put(key, 1).then(() => never);
    const [first, second] = [failure(db.run(hang('a'), { signal })), failure(db.run(hang('b')))];
    await turn();
    controller.abort('stop');
    await db.close();
    expect([await first, (await second).code]).toEqual(['stop', 'TXN_CLOSED']);
    expect(await failure(db.run(increment))).toMatchObject({ code: 'TXN_CLOSED' });
    expectNothingLeft();
  });

  it('a foreign write between a read and its overwrite fails the commit', async () => {
    const { db, store, read } = await open({ isolation });
    const run = db.run(async (tx) => {
      await increment(tx);
      await store.write([{ type: 'put', key: bytes('n'), value: bytes('7') }]);
    });
    expect(await failure(run)).toMatchObject({ code: 'TXN_FOREIGN_WRITE', keys: ['n'] });
    expect(await read('n')).toBe(7);
  });

  it('clients that do not wait share one sync and never conflict', async () => {
    const { db, store, read } = await open({ isolation });
    await Promise.all(Array.from({ length: 64 }, () => db.run(increment)));
    expect([await read('n'), store.batches, db.status().retries]).toEqual([64, 1, 0]);
  });
});

describe('bad input', () => {
  it('tx refuses every call after its end, without disturbing the commit', async () => {
    const { db, store, read } = await open();
    const { open: sync, opened } = latch();
    store.gate = opened;
    let leaked!: Tx;
    const run = db.run((tx) => {
      leaked = tx;
      return tx.put('a', 1);
    });
    await turn();
    for (const call of [leaked.get('a'), leaked.range(), leaked.put('a', 2), leaked.delete('a')]) {
      expect(await failure(call)).toMatchObject({ code: 'TXN_ENDED' });
    }
    sync();
    await run;
    expect(await read('a')).toBe(1);
    const serial = await db.serial((tx) => tx);
    expect(() => serial.put('a', 3)).toThrow(expect.objectContaining({ code: 'TXN_ENDED' }));
  });

  it('a nested transaction fails both, also after an await', async () => {
    const { db, write, expectNothingLeft } = await open();
    const runs = [
      db.run(async (tx) => {
        await increment(tx);
        await turn();
        await db.run(increment);
      }),
      db.run(() => write('a', 1)),
      db.serial(() => void failure(db.run(increment))),
    ];
    for (const error of await Promise.all(runs.map(failure))) expect(error.code).toBe('TXN_NESTED');
    expectNothingLeft();
  });

  it('without asyncContext, nesting is detected until the first await', async () => {
    const { db, write } = await open({ asyncContext: false });
    expect(await failure(db.run(() => write('a', 1)))).toMatchObject({ code: 'TXN_NESTED' });
    await db.run(() => turn().then(() => write('a', 1)));
  });

  it('work that a function schedules may start a transaction after its end', async () => {
    const { db, read } = await open();
    const { later } = await db.run(() => ({ later: turn().then(() => db.run(increment)) }));
    await later;
    expect(await read('n')).toBe(1);
  });

  it.each<[string, (tx: Tx) => Promise<unknown>, object]>([
    ['an empty key', (tx) => tx.get(''), { name: 'RangeError' }],
    ['a long key', (tx) => tx.put('k'.repeat(101), 1), { name: 'RangeError' }],
    ['a number as key', (tx) => tx.delete(1 as never), { name: 'TypeError' }],
    ['a lone surrogate', (tx) => tx.put('\ud800', 1), { name: 'TypeError' }],
    ['no value', (tx) => tx.put('a', undefined), { name: 'TypeError' }],
    ['a value that JSON loses', (tx) => tx.put('a', Number.NaN), { name: 'TypeError' }],
    ['an unknown bound', (tx) => tx.range({ from: 'a' } as never), { name: 'TypeError' }],
    ['two lower bounds', (tx) => tx.range({ gt: 'a', gte: 'a' }), { name: 'TypeError' }],
    ['a large value', (tx) => tx.put('a', 'v'.repeat(1000)), { code: 'TXN_TOO_LARGE' }],
    [
      'a large transaction',
      (tx) => Promise.all(['a', 'b', 'c'].map((key) => tx.put(key, 'v'.repeat(900)))),
      { code: 'TXN_TOO_LARGE' },
    ],
  ])('%s aborts the transaction, even if the error is caught', async (_, misuse, expected) => {
    const { db, expectNothingLeft } = await open({ maxBytes: 2000 });
    const run = db.run(async (tx) => {
      await increment(tx);
      expect(await failure(misuse(tx))).toMatchObject(expected);
    });
    expect(await failure(run)).toMatchObject(expected);
    expectNothingLeft();
  });

  it('an async function is not serial', async () => {
    const { db, expectNothingLeft } = await open();
    expect(await failure(db.serial(async (tx) => tx.put('a', 1)))).toBeInstanceOf(TypeError);
    expectNothingLeft();
  });

  it('a value in another encoding is reported with its key', async () => {
    const { store, read } = await open();
    await store.write([{ type: 'put', key: bytes('a'), value: bytes('{') }]);
    expect(await failure(read('a'))).toMatchObject({ code: 'TXN_INVALID_VALUE', keys: ['a'] });
  });

  it('a store has one set of open transactions', async () => {
    const { db, store } = await open();
    expect(await failure(openTransactions({ store }))).toMatchObject({ code: 'TXN_FOREIGN_WRITE' });
    await db.close();
    await (await openTransactions({ store })).close();
  });

  it('buffers are copied on input and output', async () => {
    const db = await openTransactions({ store: new MemoryStore() });
    const [key, value] = [Uint8Array.of(255), Uint8Array.of(1)];
    const entries = await db.serial((tx) => {
      tx.put(key, value);
      tx.get(key)!.fill(9);
      key.fill(9);
      value.fill(9);
      return tx.range();
    });
    expect(entries).toEqual([{ key: Uint8Array.of(255), value: Uint8Array.of(1) }]);
  });
});

describe('concurrency', () => {
  it.each([
    ['snapshot', [1, 1, ['a', 'b']]],
    ['read-committed', [1, 3, ['a', 'c']]],
  ] as const)('%s sees the right versions across syncs', async (isolation, expected) => {
    const { db, write, expectIdle } = await open({ isolation });
    await Promise.all([write('a', 1), write('b', 1)]);
    const { open: resume, opened } = latch();
    const reader = db.run(async (tx) => {
      const first = await tx.get('a');
      await opened;
      return [first, await tx.get('a'), (await tx.range()).map(({ key }) => key)];
    });
    for (const value of [2, 3]) await write('a', value);
    await Promise.all([write('c', 1), db.serial((tx) => tx.delete('b'))]);
    resume();
    expect(await reader).toEqual(expected);
    expectIdle();
  });

  it('the first committer wins, and the error names the key', async () => {
    const { db, write } = await open({ isolation: 'snapshot', maxAttempts: 1 });
    const loser = failure(db.run((tx) => tx.put('a', 1).then(turn)));
    await write('a', 2);
    expect(await loser).toMatchObject({ code: 'TXN_CONFLICT', keys: ['a'], attempts: 1 });
  });

  it('a slow transaction commits under a stream of conflicting ones', async () => {
    const { db, drive, read } = await open();
    let [fast, attempts] = [0, 0];
    const slow = db.run(async (tx) => {
      attempts = tx.attempt;
      await increment(tx);
      for (let i = 0; i < 3; i += 1) await turn();
    });
    const stream = async () => {
      for (; db.status().active > 0; fast += 1) {
        await db.serial((tx) => tx.put('n', (tx.get('n') ?? 0) + 1));
        await turn();
      }
    };
    await drive(Promise.all([slow, stream()]));
    expect([attempts, await read('n')]).toEqual([4, fast + 1]);
  });

  it('serial and optimistic commits wait for the locks of other transactions', async () => {
    const { db, drive, read, expectIdle } = await open();
    let runs = 0;
    const all = Promise.all([
      db.run((tx) => increment(tx).then(turn), { isolation: 'two-phase-locking' }),
      db.run(increment),
      db.serial((tx) => tx.put('n', tx.get('n') + ++runs)),
    ]);
    await drive(all);
    expect([await read('n'), runs]).toEqual([3, 1]);
    expectIdle();
  });
});

describe('durability', () => {
  it('no result or error derived from a commit is reported before its sync', async () => {
    const { db, store, read, write } = await open();
    const { open: sync, opened } = latch();
    store.gate = opened;
    const calls = Promise.allSettled([
      write('a', 1),
      read('a'),
      db.run(async (tx) => (await tx.range()).length),
      db.run(async (tx) => Promise.reject(await tx.get('a'))),
    ]);
    expect(await read('unrelated')).toBeUndefined();
    await turn();
    expect(db.status().active).toBe(4);
    sync();
    expect(await calls).toMatchObject([{}, { value: 1 }, { value: 1 }, { reason: 1 }]);
  });

  it('after the commit point a signal is ignored, and a timeout is uncertain', async () => {
    const { db, store, clock } = await open();
    const { open: sync, opened } = latch();
    store.gate = opened;
    const controller = new AbortController();
    const cancelled = db.run(increment, { signal: controller.signal });
    const late = failure(db.run(increment, { timeoutMs: 5 }));
    await turn();
    controller.abort();
    clock.advance(5);
    expect(await late).toMatchObject({ code: 'TXN_UNCERTAIN' });
    const closing = db.close();
    sync();
    await Promise.all([cancelled, closing]);
    expect(store.get(bytes('n'))).toEqual(bytes('2'));
  });

  it.each([
    ['STORAGE_FAILED', 'TXN_UNCERTAIN'],
    ['STORAGE_FULL', 'TXN_FAILED'],
  ] as const)('%s is %s, and later commits never reach the store', async (code, expected) => {
    const { db, store, read } = await open();
    const { open: sync, opened } = latch();
    const cause = new StorageError(code, 'injected');
    store.gate = opened.then(() => Promise.reject(cause));
    const first = failure(db.run(increment));
    await turn();
    const later = [failure(db.run(increment)), failure(read('n'))];
    await turn();
    sync();
    expect(await first).toMatchObject({ code: expected, cause });
    for (const error of later) expect((await error).code).toBe('TXN_FAILED');
    if (code === 'STORAGE_FULL') expect(await read('n')).toBeUndefined();
    else expect((await failure(read('n'))).code).toBe('TXN_FAILED');
    expect(db.status().state).toBe(code === 'STORAGE_FULL' ? 'open' : 'failed');
    expect(store.batches).toBe(1);
    await db.close();
  });

  it.each(LEVELS)('a full store accepts reads, deletes and then writes: %s', async (isolation) => {
    const store = new MemoryStore({ maxBytes: 100 });
    const db = await openTransactions({ store, isolation, encoding: 'text' });
    const value = 'x'.repeat(60);
    await db.run((tx) => tx.put('a', value));
    const { open: resume, opened } = latch();
    const full = failure(db.run((tx) => tx.put('b', value)));
    const dependent = failure(
      db.run(async (tx) => {
        const seen = await tx.get('b');
        await opened;
        await tx.put('c', `${seen?.length}`);
      }),
    );
    expect(await full).toMatchObject({ code: 'TXN_FAILED', cause: { code: 'STORAGE_FULL' } });
    expect(await db.run((tx) => tx.range())).toEqual([{ key: 'a', value }]);
    resume();
    expect((await dependent).code).toBe('TXN_FAILED');
    await db.run((tx) => tx.delete('a'));
    await db.run((tx) => tx.put('b', value));
    expect(await db.run((tx) => tx.range())).toEqual([{ key: 'b', value }]);
    expect(db.status()).toMatchObject({ state: 'open', syncs: 3 });
    await db.close();
  });

  it.each(['run', 'serial'] as const)('%s times out a loop that starves timers', async (method) => {
    let nowMs = 0;
    const clock = Object.assign(new ManualClock(), { monotonic: () => nowMs });
    const { db, expectNothingLeft } = await open({ clock, timeoutMs: 10 });
    const polling =
      method === 'run'
        ? db.run(async (tx) => {
            for (; nowMs < 10_000; nowMs += 1) await tx.put('a', await tx.range({ limit: 0 }));
          })
        : db.serial((tx) => {
            for (; nowMs < 10_000; nowMs += 1) tx.put('a', tx.range({ limit: 0 }));
          });
    expect((await failure(polling)).code).toBe('TXN_TIMEOUT');
    expectNothingLeft();
  });
});

it('commits after the function has transferred the buffer of a value that it read', async () => {
  const db = await openTransactions({ store: new MemoryStore() });
  const value = new Uint8Array(100).fill(7);
  await db.run(async (tx) => {
    await tx.put('a', value);
    const read = (await tx.get('a'))!;
    try {
      structuredClone(read, { transfer: [read.buffer as ArrayBuffer] });
    } catch (refusal) {
      expect(refusal).toMatchObject({ name: 'DataCloneError' });
    }
  });
  expect(await db.run((tx) => tx.get('a'))).toEqual(value);
  await db.close();
});
