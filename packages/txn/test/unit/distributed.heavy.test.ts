import { readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { type Guarantees, type Kv, KvError, openKv, textKv, type Write } from '@ds/kv';
import { encodeStored } from '@ds/kv/internal';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import { decode } from '../../src/distributed/format.ts';
import {
  type DistributedOptions,
  openTransactions,
  type Transaction,
  type TxnError,
} from '../../src/index.ts';
import { keyOfBytes } from '../../src/keys.ts';

type Call = { readonly type: 'get' | 'range' | 'batch'; readonly key: string };
type Intercept = (call: Call, send: () => Promise<unknown>) => Promise<unknown>;
const shardOf = (key: Uint8Array): string => String(key[0]);
const failure = (promise: Promise<unknown>): Promise<TxnError | undefined> =>
  promise.then(
    () => undefined,
    (error) => error,
  );

/** One store, and clients that see a shard per first byte and whose calls can be intercepted. */
async function cluster(limits: Partial<Guarantees> = {}) {
  const kv = await openKv({ store: new MemoryStore() });
  const clock = new ManualClock({ wallMs: 1_000_000 });
  let isRunning = true;
  const ticking = (async () => {
    for (; isRunning; await setImmediate()) clock.advance(1);
  })();
  onTestFinished(async () => {
    isRunning = false;
    await ticking;
    await kv.close();
  });
  let seed = 1;
  const random = (): number => {
    seed = (seed * 48_271) % 0x7fffffff;
    return seed / 0x7fffffff;
  };
  const guarantees: Guarantees = { ...kv.guarantees, atomic: 'shard', ...limits };
  async function open(
    intercept?: Intercept,
    options: Partial<DistributedOptions<'text'>> = {},
    hint = true,
  ) {
    let via: Intercept | undefined;
    const pass = (call: Call, send: () => Promise<unknown>) => (via ? via(call, send) : send());
    const client = {
      guarantees,
      ...(hint && { shardOf }),
      get: (key: Uint8Array) => pass({ type: 'get', key: keyOfBytes(key) }, () => kv.get(key)),
      range: (bounds: object) => pass({ type: 'range', key: '' }, () => kv.range(bounds)),
      async batch(writes: Write[]) {
        const keys = writes.map(({ key }) => key as Uint8Array);
        expect(writes.length).toBeLessThanOrEqual(guarantees.maxBatchWrites);
        if (guarantees.atomic === 'shard' && new Set(keys.map(shardOf)).size > 1) {
          throw new KvError('KV_UNSUPPORTED', 'the batch spans shards');
        }
        return pass({ type: 'batch', key: keyOfBytes(keys[0]!) }, () => kv.batch(writes));
      },
    } as unknown as Kv;
    const settings = {
      asyncContext: false,
      encoding: 'text',
      clock,
      random,
      recoveryMs: 40,
      timeoutMs: 100_000,
    } as const;
    const db = await openTransactions({ kv: client, ...settings, ...options });
    via = intercept;
    return db;
  }
  /** The raw contents, without the two permanent keys. */
  async function contents() {
    const { entries } = await kv.range();
    const text = entries.map(({ key, value }) => [keyOfBytes(key), keyOfBytes(value)] as const);
    return Object.fromEntries(text.filter(([key]) => !/^.txn\/(horizon|deletions)/.test(key)));
  }
  return { kv, plain: textKv(kv), clock, open, contents };
}

/** Runs `action` before the nth call that matches. */
function before(actions: Record<string, () => Promise<unknown>>): Intercept {
  const counts = new Map<string, number>();
  return async ({ type, key }, send) => {
    const name = `${type} ${key}`.trim();
    counts.set(name, (counts.get(name) ?? 0) + 1);
    await actions[`${name} ${counts.get(name)}`]?.();
    return send();
  };
}

const OLD = { a: 'old', c: 'old' };
const NEW = { a: 'new', b: 'new' };
async function change(tx: Transaction<'text'>): Promise<void> {
  await tx.get('a');
  await tx.get('d');
  await tx.put('a', 'new');
  await tx.put('b', 'new');
  await tx.delete('c');
}
const readAll = async (tx: Transaction<'text'>) =>
  Object.fromEntries((await tx.range()).map(({ key, value }) => [key, value]));

describe('a coordinator that dies at any write', () => {
  const cases = (['shard', 'store', 'key'] as const).flatMap((atomic) =>
    (['lost', 'applied', 'late', 'after cleanup'] as const).map((fate) => ({ atomic, fate })),
  );
  it.each(cases)(
    'leaves all or nothing: $atomic batches, write $fate',
    async ({ atomic, fate }) => {
      const outcomes = new Set<boolean>();
      for (let step = 1, hasDied = true; hasDied; step += 1) {
        const { plain, open, contents } = await cluster({ atomic });
        for (const [key, value] of Object.entries(OLD)) await plain.put(key, value);
        let writes = 0;
        let delayed: (() => Promise<unknown>) | undefined;
        const dying = await open(async ({ type }, send) => {
          if (writes >= step) throw new KvError('KV_UNAVAILABLE', 'dead');
          if (type !== 'batch' || ++writes < step) return send();
          delayed = () => send().catch((error) => expect(error.code).toBe('KV_CONFLICT'));
          if (fate === 'applied') await delayed();
          throw new KvError('KV_UNCERTAIN', 'dead');
        });
        const error = await failure(dying.run(change));
        await dying.close();
        hasDied = delayed !== undefined;

        const db = await open();
        const outcome = async (): Promise<boolean> =>
          error?.code === 'TXN_UNCERTAIN' ? (await db.resolve(error.id!)) === 'committed' : !error;
        const isCommitted = await outcome();
        if (fate === 'late') await delayed?.();
        expect(await db.run(readAll)).toEqual(isCommitted ? NEW : OLD);
        await db.recover();
        if (fate === 'after cleanup') await delayed?.();
        expect(await outcome()).toBe(isCommitted);
        expect(await db.run(readAll)).toEqual(isCommitted ? NEW : OLD);
        await db.recover({ retentionMs: 0 });
        expect(await contents()).toEqual(isCommitted ? NEW : OLD);
        if (error?.id && isCommitted) {
          await expect(db.resolve(error.id)).rejects.toMatchObject({ code: 'TXN_UNCERTAIN' });
        }
        outcomes.add(isCommitted);
      }
      expect(outcomes.size).toBe(2);
    },
  );
});

describe('two-phase commit', () => {
  it('leaves only plain values, with or without a shard hint, beyond the batch limit', async () => {
    for (const hint of [true, false]) {
      const { open, contents } = await cluster({ maxBatchWrites: 4 });
      const db = await open(undefined, {}, hint);
      const all = Object.fromEntries(
        Array.from({ length: 30 }, (_, i) => [`${i % 3}-${i}`, `${i}`]),
      );
      await db.run((tx) =>
        Promise.all(Object.entries(all).map(([key, value]) => tx.put(key, value))),
      );
      await db.close();
      expect(await contents()).toEqual(all);
    }
  });

  it('commits with one write where the store is atomic, and reads without any', async () => {
    const { open } = await cluster({ atomic: 'store' });
    const written: string[] = [];
    const db = await open((call, send) => {
      if (call.type === 'batch') written.push(call.key.slice(0, 7));
      return send();
    });
    await db.run((tx) => Promise.all([tx.put('a', '1'), tx.put('b', '2')]));
    expect(await db.run(readAll)).toEqual({ a: '1', b: '2' });
    await db.close();
    expect(written).toEqual(['a', '\0txn/r/']);
  });

  it.each(['shard', 'store'] as const)('applies once when a reply is lost: %s', async (atomic) => {
    for (let step = 1; step <= 4; step += 1) {
      const { plain, open } = await cluster({ atomic });
      let writes = 0;
      const db = await open(async ({ type }, send) => {
        const result = await send();
        if (type === 'batch' && ++writes === step) throw new KvError('KV_UNCERTAIN', 'no reply');
        return result;
      });
      const error = await failure(
        db.run(async (tx) => tx.put('a', `${(await tx.get('a')) ?? ''}x`)),
      );
      expect(error?.code).toBe(atomic === 'shard' && step <= 2 ? 'TXN_UNAVAILABLE' : undefined);
      await db.close();
      expect((await plain.get('a'))?.value).toBe(error ? undefined : 'x');
    }
  });

  it('reports a commit that is cancelled in flight as uncertain', async () => {
    const { open } = await cluster({ atomic: 'store' });
    const controller = new AbortController();
    const db = await open(async ({ type }, send) => {
      if (type !== 'batch') return send();
      await send();
      controller.abort();
      return new Promise(() => {});
    });
    const error = await failure(db.run((tx) => tx.put('a', '1'), { signal: controller.signal }));
    expect(error?.code).toBe('TXN_UNCERTAIN');
    expect(await (await open()).resolve(error!.id!)).toBe('committed');
  });

  it('is not aborted while its heartbeats arrive, however long a commit takes', async () => {
    const { open, clock, contents } = await cluster();
    const other = await open();
    let reading: Promise<string | undefined> | undefined;
    const stall = async () => {
      reading = other.run((tx) => tx.get('a'));
      await sleep(clock, 400);
    };
    const slow = await open(before({ 'get d 2': stall }), { maxAttempts: 1 });
    await slow.run(change);
    expect(await reading).toBe('new');
    await slow.close();
    expect(await contents()).toEqual(NEW);
  });

  it('does not commit after a reader has missed its heartbeats and aborted it', async () => {
    const { open, clock, contents } = await cluster();
    const other = await open();
    let waitedMs = 0;
    let paused: Promise<void> | undefined;
    const read = async () => {
      const startMs = clock.monotonic();
      clock.setWall(9e12);
      expect(await other.run((tx) => tx.get('a'))).toBeUndefined();
      waitedMs = clock.monotonic() - startMs;
    };
    let reads = 0;
    const slow = await open(
      async ({ type, key }, send) => {
        if (type !== 'get') await paused;
        const result = await send();
        // The second read of the key is the validation of its intent.
        if (type === 'get' && key === 'a' && ++reads === 2) paused = read();
        return result;
      },
      { maxAttempts: 1 },
    );
    await expect(slow.run(change)).rejects.toMatchObject({ code: 'TXN_CONFLICT' });
    await slow.close();
    expect(waitedMs).toBeGreaterThanOrEqual(40);
    expect(await contents()).toEqual({});
  });
});

describe('validation', () => {
  it.each(['shard', 'store'] as const)('rejects write skew, naming the key: %s', async (atomic) => {
    const { open } = await cluster({ atomic });
    const [db, other] = [await open(), await open()];
    const skew = db.run(
      async (tx) => {
        await tx.get('a');
        await other.run(async (rival) => rival.put('a', (await rival.get('b')) ?? 'mine'));
        await tx.put('b', 'mine');
      },
      { maxAttempts: 1 },
    );
    await expect(skew).rejects.toMatchObject({ code: 'TXN_CONFLICT', keys: ['a'] });
  });

  it('retries a function that throws on an inconsistent state, and reports other errors', async () => {
    const { open } = await cluster();
    const other = await open();
    const write = (value: string) =>
      other.run((tx) => Promise.all([tx.put('a', value), tx.put('b', value)]));
    await write('1');
    const db = await open(before({ 'get b 1': () => write('2') }));
    const run = db.run(async (tx) => {
      throw new Error(`${await tx.get('a')} ${await tx.get('b')}`);
    });
    await expect(run).rejects.toThrow('2 2');
  });

  it('never sees a moving token absent from both keys', async () => {
    const { open, plain } = await cluster();
    await plain.put('b', 'token');
    // The reader's calls wait for the mover, which must therefore not yield to the reader's claim.
    const other = await open(async ({ key }, send) => (key === '\0txn/queue' ? undefined : send()));
    const db = await open(async ({ type, key }, send) => {
      if (type !== 'get' || key.length !== 1) return send();
      const turn = queue.then(async () => {
        await other.run((tx) =>
          Promise.all([tx.delete(key), tx.put(key === 'a' ? 'b' : 'a', 'token')]),
        );
        return send();
      });
      queue = turn;
      return turn;
    });
    let queue: Promise<unknown> = Promise.resolve();
    const run = db.run(async (tx) => [await tx.get('a'), await tx.get('b')], { maxAttempts: 1 });
    await expect(run).rejects.toMatchObject({ code: 'TXN_CONFLICT' });
  });

  it('rejects a phantom, also one that it overwrites, but not a key beyond the limit', async () => {
    for (const [inserted, code] of [
      ['a1', 'TXN_CONFLICT'],
      ['a0', 'TXN_CONFLICT'],
      ['a3', undefined],
    ] as const) {
      const { open, plain } = await cluster();
      await plain.put('a2', 'x');
      const run = (await open()).run(
        async (tx) => {
          await tx.range({ prefix: 'a', limit: 1 });
          await plain.put(inserted, 'x');
          await tx.put('a0', 'y');
        },
        { maxAttempts: 1 },
      );
      expect((await failure(run))?.code).toBe(code);
    }
  });

  it.each(['shard', 'store'] as const)(
    'runs a function once beside harmless writes: %s',
    async (atomic) => {
      const { open, plain, contents } = await cluster({ atomic });
      for (const key of 'abx') await plain.put(key, 'old');
      const other = await open();
      const write = (key: string, value: string) => () => other.run((tx) => tx.put(key, value));
      const rivals = before({
        // A blind write is overtaken, and a key that was read is rewritten with its value.
        'batch c 1': write('c', 'rival'),
        'get a 2': write('a', 'old'),
        // An unrelated key is deleted during the validation of a range.
        'range 2': () => other.run((tx) => tx.delete('x')),
      });
      const db = await open(rivals, { maxAttempts: 1 });
      await db.run(async (tx) => tx.put('c', `${await tx.get('a')} c`));
      await db.run(async (tx) => tx.put('d', `${(await tx.range({ prefix: 'b' })).length}`));
      await Promise.all([db.close(), other.close()]);
      expect(await contents()).toEqual({ a: 'old', b: 'old', c: 'old c', d: '1' });
    },
  );

  it('commits a reader whose last read is overwritten afterwards', async () => {
    const { open, plain } = await cluster();
    for (const key of 'ab') await plain.put(key, 'old');
    const read = async (tx: Transaction<'text'>) => {
      const values = [await tx.get('a'), await tx.get('b')];
      await plain.put('b', 'new');
      return values;
    };
    expect(await (await open()).run(read, { maxAttempts: 1 })).toEqual(['old', 'old']);
  });

  it('merges its own writes into ranges', async () => {
    const { open, plain } = await cluster();
    for (const key of 'abcd') await plain.put(key, 'old');
    const keys = await (await open()).run(async (tx) => {
      await Promise.all([tx.delete('d'), tx.delete('c'), tx.put('e', 'new')]);
      return (await tx.range({ reverse: true, limit: 2 })).map(({ key }) => key);
    });
    expect(keys).toEqual(['e', 'b']);
  });

  it('lets a range reader finish among continuous inserts', async () => {
    const { open } = await cluster({ atomic: 'store' });
    const writer = await open(undefined, { recoveryMs: 200 });
    const slow = await open((_, send) => setImmediate().then(send), {
      recoveryMs: 200,
      timeoutMs: 2000,
    });
    let isDone = false;
    const writing = (async () => {
      for (let i = 1000; !isDone; i += 1) {
        await writer.run((tx) => tx.put(`log/${i}`, 'x'));
        await setImmediate();
      }
    })();
    await setImmediate();
    const attempt = await slow
      .run((tx) => tx.range({ prefix: 'log/', reverse: true, limit: 1 }).then(() => tx.attempt))
      .finally(() => {
        isDone = true;
      });
    await writing;
    expect(attempt).toBeGreaterThan(1);
  });

  it('lets a slow reader finish among faster writers', async () => {
    const { open, plain, contents } = await cluster();
    const keys = [...'abc'];
    for (const key of keys) await plain.put(key, '0');
    const [db, slow] = [
      await open(),
      await open(async (_, send) => setImmediate().then(send), { recoveryMs: 200 }),
    ];
    let isDone = false;
    const writers = keys.map(async (from, i) => {
      const writer = await open(undefined, { recoveryMs: 200 });
      const to = keys[(i + 1) % keys.length]!;
      for (; !isDone; await setImmediate()) {
        await writer.run(async (tx) => {
          await tx.put(from, `${Number(await tx.get(from)) - 1}`);
          await tx.put(to, `${Number(await tx.get(to)) + 1}`);
        });
      }
      await writer.close();
    });
    const [total, attempt] = await slow.run(async (tx) => {
      let sum = 0;
      for (const key of keys) sum += Number(await tx.get(key));
      return [sum, tx.attempt];
    });
    isDone = true;
    await Promise.all([...writers, slow.close(), db.close()]);
    expect(total).toBe(0);
    expect(attempt).toBeGreaterThan(1);
    expect(Object.keys(await contents())).toEqual(keys);
  });
});

describe('bad input', () => {
  it.each<Partial<Guarantees>>([
    { reads: ['quorum'] },
    { conditions: false },
    { conflicts: 'last-wins' },
  ])('a store with %j is rejected', async (weak) => {
    await expect((await cluster(weak)).open()).rejects.toMatchObject({ code: 'TXN_UNSUPPORTED' });
  });

  it('is rejected and leaves nothing behind', async () => {
    const { open, contents } = await cluster({ maxBatchBytes: 4096 });
    const db = await open();
    await expect(open(undefined, { recoveryMs: 0 })).rejects.toThrow(RangeError);
    await expect(db.run(change, { isolation: 'snapshot' })).rejects.toMatchObject({
      code: 'TXN_UNSUPPORTED',
    });
    await expect(db.run((tx) => tx.put('\0txn/horizon', ''))).rejects.toThrow(/reserved/);
    await expect(db.run((tx) => tx.put('a', 'x'.repeat(2048)))).rejects.toMatchObject({
      code: 'TXN_TOO_LARGE',
    });
    await expect(db.resolve('nonsense')).rejects.toThrow(/the id/);
    await expect(db.recover({ retentionMs: -1 })).rejects.toThrow(RangeError);
    await db.close();
    await expect(db.recover()).rejects.toMatchObject({ code: 'TXN_CLOSED' });
    expect(await contents()).toEqual({});
  });
});

it('rejects a view of a Kv, and does not call the outcome uncertain', async () => {
  const { plain, contents } = await cluster();
  await plain.put('a', 'old');
  const db = await openTransactions({ kv: plain as unknown as Kv, encoding: 'text' });
  await expect(db.run((tx) => tx.put('b', 'new'))).rejects.toThrow(TypeError);
  await expect(db.run((tx) => tx.get('a'))).rejects.toThrow(/not a view/);
  await db.close();
  expect(await contents()).toEqual({ a: 'old' });
});

it('accepts range bounds that are longer than any key', async () => {
  const { kv, open } = await cluster();
  const db = await open();
  const key = 'k'.repeat(kv.guarantees.maxKeyBytes);
  await db.run((tx) => tx.put(key, ''));
  const ranges = [{ lt: `${key}\0\0` }, { gte: `${key}\0\0` }, { prefix: `${key}kk` }];
  const found = await db.run((tx) => Promise.all(ranges.map((range) => tx.range(range))));
  expect(found).toEqual([[{ key, value: '' }], [], []]);
  await db.close();
});

it.each(['coordinator', 'reader'])('a %s installs a value that an index rejects', async (who) => {
  const { kv } = await cluster();
  let refusals = who === 'reader' ? 1 : 0;
  const batch = async (writes: Write[]) => {
    const values = writes.map((write) => write.type === 'put' && (write.value as Uint8Array));
    if (!values.some((value) => value && keyOfBytes(value) === 'bad')) return kv.batch(writes);
    throw new KvError(refusals-- > 0 ? 'KV_UNAVAILABLE' : 'KV_INVALID_VALUE', 'injected');
  };
  const indexed = {
    guarantees: { ...kv.guarantees, atomic: 'key' },
    get: (key: Uint8Array) => kv.get(key),
    range: (bounds: object) => kv.range(bounds),
    batch,
  } as unknown as Kv;
  const db = await openTransactions({ kv: indexed, encoding: 'text' });
  await db.run((tx) => tx.put('a', 'bad'));
  const { key, value } = (await kv.get('a'))!;
  expect(decode(key, value).type).toBe(who === 'reader' ? 'intent' : 'value');
  expect(await db.run((tx) => tx.get('a'))).toBe('bad');
  await db.run((tx) => tx.put('a', 'good'));
  expect(await db.run((tx) => tx.get('a'))).toBe('good');
  await db.close();
});

it.each([1, 2, 3])(
  'a retry cancelled %i ticks after it gets its locks leaves no claim',
  async (ticks) => {
    const { kv, open, clock, contents } = await cluster();
    const db = await open(undefined, { recoveryMs: 400, random: () => 0.5 });
    const [stop, finish] = [new AbortController(), new AbortController()];
    const finished = new Promise((resolve) => finish.signal.addEventListener('abort', resolve));
    // Each loses its first attempt. The retry of the first then holds the locks that the second needs.
    const loser = (signal?: AbortSignal) =>
      db.run(
        async (tx) => {
          await tx.get('a');
          if (tx.attempt > 1) return finished;
          await sleep(clock, 1);
          await kv.put('a', `${clock.now()}`);
          return tx.put('a', 'lost');
        },
        { signal },
      );
    const first = loser().then(async () => {
      for (let i = 0; i < ticks; i += 1) await undefined;
      stop.abort();
    });
    const second = failure(loser(stop.signal));
    await sleep(clock, 100);
    const claim = { id: 'other', beat: 1, keys: [], spans: [{ lower: 'a', upper: 'b' }] };
    await kv.put('\0txn/queue', JSON.stringify({ format: 1, claims: [claim] }));
    await db.run((tx) => tx.put('z', 'reads the queue'));
    await sleep(clock, 10);
    finish.abort();
    await first;
    expect(await second).toBe(stop.signal.reason);
    await sleep(clock, 100);
    expect(JSON.parse((await contents())['\0txn/queue']!).claims).toEqual([claim]);
    await db.close();
  },
);

it('removes a tombstone although timeoutMs is shorter than the pause before that', async () => {
  const { kv, open, clock, contents } = await cluster();
  await kv.put('a', encodeStored({ type: 'tombstone' }));
  const db = await open(undefined, { recoveryMs: 400, timeoutMs: 50 });
  expect(await db.run((tx) => tx.get('a'))).toBeUndefined();
  await sleep(clock, 300);
  expect(await contents()).toEqual({});
  await db.close();
});

it('opens the golden store of format 1', async () => {
  const { kv, open } = await cluster();
  const golden = JSON.parse(
    readFileSync(new URL('../golden/txn-v1.json', import.meta.url), 'utf8'),
  );
  for (const [key, hex] of Object.entries<string>(golden))
    await kv.put(key, Buffer.from(hex, 'hex'));
  const db = await open();
  const id = (digit: number): string => `000000001000-${`${digit}`.repeat(24)}`;
  expect(await db.run((tx) => tx.range({ gte: 'f' }))).toEqual([
    { key: 'of-committed', value: 'new' },
    { key: 'of-pending', value: 'old' },
    { key: 'plain', value: 'text' },
  ]);
  expect([await db.resolve(id(1)), await db.resolve(id(2))]).toEqual(['committed', 'aborted']);
  await expect(db.resolve(id(3).replace('1000', '0001'))).rejects.toMatchObject({
    code: 'TXN_UNCERTAIN',
  });
  const escaped = (await kv.get('escaped'))!;
  expect(decode(escaped.key, escaped.value)).toEqual({
    type: 'value',
    value: Uint8Array.of(0xf5, 0x74, 0x78, 0x6e),
  });
});

it('opens the golden store of format 2, and cleans it up', async () => {
  const { kv, open, contents } = await cluster();
  const golden = JSON.parse(
    readFileSync(new URL('../golden/txn-v2.json', import.meta.url), 'utf8'),
  );
  for (const [key, hex] of Object.entries<string>(golden))
    await kv.put(key, Buffer.from(hex, 'hex'));
  const db = await open();
  const expected = { anchor: 'new', 'of-aborted': 'old' };
  const { entries } = await textKv(db.kv).range();
  expect(Object.fromEntries(entries.map(({ key, value }) => [key, value]))).toEqual(expected);
  expect(await db.run(readAll)).toEqual(expected);
  // The first write notices the dead process's claim, and the second waits for it to expire.
  for (const value of '12') await db.run((tx) => tx.put('claimed', value));
  await db.recover({ retentionMs: 0 });
  await db.close();
  expect(await contents()).toEqual({ ...expected, claimed: '2' });
});
