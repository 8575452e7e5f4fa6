import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import {
  codecKv,
  createKv,
  DELETE,
  expectGuarantees,
  type Guarantees,
  jsonKv,
  type Kv,
  type KvBackend,
  KvError,
  openKv,
  scan,
  textKv,
  update,
  WatchHub,
} from '../../src/index.ts';

const open = () => openKv({ store: new MemoryStore() });
const bytes = (text: string) => new TextEncoder().encode(text);
const code = (name: string) => expect.objectContaining({ code: name });

async function stub(guarantees: Partial<Guarantees>, methods: Partial<KvBackend> = {}) {
  const unexpected = () => Promise.reject(new Error('the backend was called'));
  return createKv({
    guarantees: { ...(await open()).guarantees, watch: false, ...guarantees },
    get: unexpected,
    range: unexpected,
    write: unexpected,
    close: async () => {},
    ...methods,
  });
}

describe('createKv', () => {
  it('rejects undeclared features without calling the backend', async () => {
    const kv = await stub({ reads: ['stale'], acks: ['one'], atomic: 'key', conditions: false });
    const results = await Promise.allSettled([
      kv.get('a', { consistency: 'quorum' }),
      kv.put('a', '', { ack: 'all' }),
      kv.put('a', '', { if: 'absent' }),
      kv.put('a', '', { replaces: '1' }),
      kv.get('a', { fence: [{ key: 'a', version: '1' }] }),
      kv.batch([
        { type: 'delete', key: 'a' },
        { type: 'delete', key: 'b' },
      ]),
      kv.watch('')[Symbol.asyncIterator]().next(),
    ]);
    for (const result of results) expect(result).toMatchObject({ reason: code('KV_UNSUPPORTED') });
  });

  it('rejects mistakes that would otherwise write the wrong data', async () => {
    const kv = await stub({});
    await expect(kv.put('a', '', { if: { version: undefined as never } })).rejects.toThrow(
      TypeError,
    );
    await expect(kv.put('\ud800', '')).rejects.toThrow(/lone surrogate/);
    await expect(
      kv.batch([
        { type: 'delete', key: 'a' },
        { type: 'put', key: bytes('a'), value: '' },
      ]),
    ).rejects.toThrow(/at most once/);
  });

  it('checks the fence of an empty range', async () => {
    const fence = [{ key: 'owner', version: 'none' }];
    await expect((await open()).range({ gt: 'b', lt: 'a' }, { fence })).rejects.toEqual(
      code('KV_FENCED'),
    );
  });
});

describe('update', () => {
  const increment = (count = 0) => count + 1;

  it('applies each concurrent change once, and deletes on undefined', async () => {
    const kv = jsonKv<number>(await open());
    const results = await Promise.all(
      Array.from({ length: 10 }, () => update(kv, 'n', increment, { random: () => 0 })),
    );
    expect(results.sort((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    await expect(update(kv, 'n', () => undefined)).rejects.toThrow(
      /return the new value, or DELETE/,
    );
    expect(await kv.get('n')).toBeDefined();
    expect(await update(kv, 'n', () => DELETE)).toBeUndefined();
    expect(await update(kv, 'n', () => undefined)).toBeUndefined();
    expect(await kv.get('n')).toBeUndefined();
  });

  it.each([
    { start: 1, isApplied: true, outcome: 'KV_UNCERTAIN', end: 2 },
    { start: 1, isApplied: false, outcome: 2, end: 2 },
    { start: undefined, isApplied: true, outcome: 'KV_UNCERTAIN', end: 1 },
    { start: undefined, isApplied: false, outcome: 'KV_UNCERTAIN', end: undefined },
  ])('never applies an uncertain change twice: %o', async ({ start, isApplied, outcome, end }) => {
    const kv = jsonKv<number>(await open());
    if (start) await kv.put('n', start);
    let calls = 0;
    const flaky: Kv<number, string> = {
      ...kv,
      async put(...args) {
        if (calls++ > 0) return kv.put(...args);
        if (isApplied) await kv.put(...args);
        throw new KvError('KV_UNCERTAIN', 'the response was lost');
      },
    };
    expect(await update(flaky, 'n', increment).catch((error) => error.code)).toBe(outcome);
    expect((await kv.get('n'))?.value).toBe(end);
  });

  it('gives up after timeoutMs', async () => {
    const kv = await open();
    await expect(update(kv, 'n', () => kv.put('n', 'rival'), { timeoutMs: 0 })).rejects.toEqual(
      code('KV_CONFLICT'),
    );
  });

  it('reads again if the key is full of siblings, but not if the value is too large', async () => {
    let reads = 0;
    const kv = await stub(
      { conflicts: 'siblings', conditions: false, maxBatchBytes: 2000 },
      {
        get: async (key) => ({ key, value: bytes('x'), version: `v${++reads}` }),
        async write([write]) {
          if (reads === 2) return 'written';
          throw new KvError('KV_TOO_LARGE', 'too many siblings', { key: write!.key });
        },
      },
    );
    expect(await update(kv, 'a', () => 'y')).toBe('y');
    expect(reads).toBe(2);
    await expect(update(kv, 'a', () => 'y'.repeat(2000))).rejects.toEqual(code('KV_TOO_LARGE'));
    expect(reads).toBe(3);
    await expect(update(kv, 'a', () => 'y', { timeoutMs: 0 })).rejects.toEqual(
      code('KV_TOO_LARGE'),
    );
  });

  it('replaces only siblings that the callback read, and rejects last-wins', async () => {
    const written: unknown[] = [];
    const siblings = [bytes('x'), bytes('y')];
    const kv = await stub(
      { conflicts: 'siblings', conditions: false },
      {
        get: async (key) => ({ key, value: siblings[1]!, siblings, version: 'v' }),
        write: async (writes) => String(written.push(...writes)),
      },
    );
    await update(textKv(kv), 'a', (_, all) => all.join('+'));
    await expect(update(textKv(kv), 'a', (newest = '') => `${newest}+z`)).rejects.toEqual(
      code('KV_CONFLICT'),
    );
    expect(written).toMatchObject([{ value: bytes('x+y'), replaces: 'v' }]);
    await expect(update(await stub({ conflicts: 'last-wins' }), 'a', () => '')).rejects.toEqual(
      code('KV_UNSUPPORTED'),
    );
  });
});

describe('views', () => {
  it('reject values that would not read back unchanged', async () => {
    const kv = await open();
    for (const value of [undefined, Number.NaN, new Date(0)])
      await expect(jsonKv(kv).put('a', value)).rejects.toThrow(TypeError);
    const codec = { encode: (text: string) => String(BigInt(text)), decode: String };
    await expect(codecKv(kv, codec).put('a', 'x')).rejects.toEqual(code('KV_INVALID_VALUE'));
    expect(await kv.get('a')).toBeUndefined();
  });

  it('keep a byte order mark, and report undecodable values', async () => {
    const kv = await open();
    await kv.put('\ufeffa', '\ufeff{');
    expect(await textKv(kv).get('\ufeffa')).toMatchObject({ key: '\ufeffa', value: '\ufeff{' });
    await expect(jsonKv(kv).range()).rejects.toEqual(code('KV_INVALID_VALUE'));
  });

  it('end a waiting watch on return', async () => {
    const changes = jsonKv(await open())
      .watch('')
      [Symbol.asyncIterator]();
    expect((await changes.next()).value).toEqual({ type: 'current' });
    const waiting = changes.next();
    await changes.return?.();
    expect((await waiting).done).toBe(true);
  });
});

it('scan crosses pages in both directions, up to its limit', async () => {
  const kv = textKv(await open());
  const keys = Array.from({ length: 1200 }, (_, i) => `k${1000 + i}`);
  await Promise.all([...keys, 'z'].map((key) => kv.put(key, '')));
  const seen: string[] = [];
  for await (const { key } of scan(kv, { prefix: 'k' })) seen.push(key);
  for await (const { key } of scan(kv, { lte: 'l', reverse: true, limit: 1100 })) seen.push(key);
  expect(seen).toEqual([...keys, ...keys.slice(100).reverse()]);
});

it('expectGuarantees names every unmet need', async () => {
  const kv = await stub({ atomic: 'shard' });
  expectGuarantees(kv, {
    reads: ['stale'],
    atomic: 'key',
    conflicts: ['none', 'merge'],
    watch: false,
  });
  expect(() => expectGuarantees(kv, { reads: ['quorum'], atomic: 'store', watch: true })).toThrow(
    /reads is .*; atomic is .*; watch is false/,
  );
});

it('a slow watcher gets the latest value per key, and a reset after an overflow', async () => {
  const hub = new WatchHub({ list: () => ({ entries: [], more: false }), maxBufferedBytes: 2000 });
  const changes = hub.watch(bytes('a'), new AbortController().signal);
  const next = async () => (await changes.next()).value;
  const put = (key: string, version: string) =>
    hub.publish({ type: 'put', key: bytes(key), value: bytes(''), version });
  expect(await next()).toEqual({ type: 'current' });
  for (let i = 0; i < 100; i += 1) put(i % 2 ? 'b' : 'a', `${i}`);
  expect(await next()).toMatchObject({ key: bytes('a'), version: '98' });
  for (let i = 0; i < 100; i += 1) put(`a${i}`, '1');
  expect([await next(), await next()]).toEqual([{ type: 'reset' }, { type: 'current' }]);
  await changes.return(undefined);
  expect(hub.isIdle).toBe(true);
});
