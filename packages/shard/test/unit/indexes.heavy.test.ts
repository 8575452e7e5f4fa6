import { setImmediate } from 'node:timers/promises';
import { type Kv, openKv, scan } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { type Index, type IndexQuery, openIndexed, openSharded } from '../../src/index.ts';

const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();
const memory = () => openKv({ store: new MemoryStore() });
const failure = (code: string) => ({ code });
/** Indexes each word of a value. */
const words = {
  keys(value: Uint8Array) {
    if (text(value) === 'poison') throw new Error('cannot parse');
    return text(value).split(' ').filter(Boolean);
  },
};
const indexes = { words };
const ENTRIES = { prefix: Uint8Array.of(0, 4) };

/** A store whose calls take a turn of the event loop, so that concurrent tasks interleave. */
async function remote(): Promise<Kv> {
  const kv = await memory();
  const delayed = (['get', 'range', 'put', 'delete', 'batch'] as const).map((method) => [
    method,
    (...args: unknown[]) => setImmediate().then(() => Reflect.apply(kv[method], kv, args)),
  ]);
  return { ...kv, ...Object.fromEntries(delayed) };
}

async function all(index: Index, query: IndexQuery = {}): Promise<string[]> {
  const found: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await index.query({ ...query, cursor });
    for (const { indexKey, key } of page.entries) found.push(`${indexKey}:${text(key)}`);
    cursor = page.cursor;
  } while (cursor);
  return found;
}

async function expected(kv: Kv): Promise<string[]> {
  const found = new Set<string>();
  for await (const { key, value } of scan(kv)) {
    for (const word of words.keys(value)) found.add(`${word}:${text(key)}`);
  }
  return [...found].sort();
}

async function indexed(records: Record<string, string> = {}) {
  const raw = await memory();
  for (const [key, value] of Object.entries(records)) await raw.put(key, value);
  const kv = await openIndexed(raw, { indexes });
  return { raw, kv, index: kv.index('words') };
}

describe('openIndexed', () => {
  it('builds over existing data without changing values or versions', async () => {
    const { kv, index } = await indexed({ a: 'x y y', b: 'y', c: '' });
    const before = await kv.range();
    await expect(index.query()).rejects.toMatchObject(failure('SHARD_INDEX_NOT_READY'));
    await index.build();
    expect(await kv.range()).toEqual(before);
    expect(await all(index, { limit: 1 })).toEqual(['x:a', 'y:a', 'y:b']);
    expect(await all(index, { eq: 'y', reverse: true, limit: 1 })).toEqual(['y:b', 'y:a']);
    expect(await index.query({ eq: 'x', limit: 1 })).toEqual({
      entries: [{ ...before.entries[0], indexKey: ['x'] }],
    });
    expect(await all(index, { gt: 'y', lt: 'x' })).toEqual([]);
    await kv.put('a', 'z', { if: { version: before.entries[0]!.version } });
    await kv.delete('b');
    expect(await all(index)).toEqual(['z:a']);
    expect(await index.verify()).toMatchObject({ ok: true, records: 2, entries: 1 });
  });

  it('a write that cannot be indexed has no effect', async () => {
    const { kv, index } = await indexed({ a: 'x' });
    await index.build();
    const batch = kv.batch([
      { type: 'delete', key: 'a' },
      { type: 'put', key: 'b', value: 'poison' },
    ]);
    await expect(batch).rejects.toMatchObject({
      code: 'KV_INVALID_VALUE',
      cause: { message: 'cannot parse' },
    });
    const long = 'w'.repeat(kv.guarantees.maxKeyBytes + 1);
    await expect(kv.put('a', long)).rejects.toMatchObject(failure('KV_TOO_LARGE'));
    expect(await all(index)).toEqual(['x:a']);
    expect(await expected(kv)).toEqual(['x:a']);
  });

  it('a build names the record that stops it, and another router resumes it', async () => {
    const records = Array.from({ length: 1100 }, (_, i) => [`k${i}`, i % 100 ? '' : 'x']);
    const { raw, kv, index } = await indexed({ ...Object.fromEntries(records), z: 'poison' });
    await expect(index.build()).rejects.toThrow(/index 'words' failed for key "z"/);
    expect(await index.state()).toBe('building');
    expect(text((await kv.get('z'))!.value)).toBe('poison');
    await kv.put('z', 'y');
    let scanned = 0;
    const other = await openIndexed(raw, { indexes });
    await other.index('words').build({ onProgress: ({ records }) => (scanned = records) });
    expect(scanned).toBeGreaterThan(0);
    expect(scanned).toBeLessThan(200);
    expect(await all(index)).toEqual(await expected(kv));
  });

  it('rejects writes of a router without the definition until the index is dropped', async () => {
    const { raw, kv, index } = await indexed({ a: 'x', b: 'y' });
    const old = await openIndexed(raw, { indexes: {} });
    await old.put('c', 'z');
    await index.build();
    await expect(old.put('d', 'x')).rejects.toMatchObject(failure('SHARD_INDEX_UNDEFINED'));
    await kv.delete('b');
    expect(await all(old.index('words'))).toEqual(['x:a', 'z:c']);
    const before = await kv.range();
    await old.index('words').drop();
    expect(await kv.range()).toEqual(before);
    expect((await raw.range(ENTRIES)).entries).toEqual([]);
    await expect(index.query()).rejects.toMatchObject(failure('SHARD_INDEX_NOT_READY'));
    await old.put('d', 'x');
    await expect(old.index('words').build()).rejects.toMatchObject(
      failure('SHARD_INDEX_UNDEFINED'),
    );
    await index.build();
    expect(await all(index)).toEqual(['x:a', 'x:d', 'z:c']);
  });

  it('verify reports lost and orphaned entries, and a rebuild repairs them', async () => {
    const { raw, index } = await indexed({ a: 'x', b: 'y', c: 'z' });
    await index.build();
    await raw.delete((await raw.range(ENTRIES)).entries[0]!.key);
    await raw.delete('b');
    const report = await index.verify();
    expect(report).toMatchObject({ ok: false, missing: 1, extra: 1 });
    expect(report.keys.map(text)).toEqual(['a', 'b']);
    expect(await all(index, { limit: 1 })).toEqual(['z:c']);
    await index.drop();
    expect((await raw.range(ENTRIES)).entries).toEqual([]);
    await index.build();
    expect(await all(index)).toEqual(['x:a', 'z:c']);
  });

  it('opening refuses a changed function, and verify reports one that changes later', async () => {
    const { raw, index } = await indexed({ a: 'x' });
    await index.build();
    const opening = openIndexed(raw, { indexes: { words: { keys: () => [1] } } });
    await expect(opening).rejects.toMatchObject({ code: 'SHARD_MISMATCH' });

    let keys: (string | number)[] = ['x'];
    const changed = await openIndexed(raw, { indexes: { words: { keys: () => keys } } });
    keys = [1];
    expect(await changed.index('words').verify()).toMatchObject({ missing: 1, extra: 1 });
  });

  it('rejects invalid definitions and queries', async () => {
    const { raw, index } = await indexed();
    for (const bad of [{}, { keys: async () => [] }, { ...words, scope: 'global' }]) {
      await expect(openIndexed(raw, { indexes: { bad } as never })).rejects.toThrow(TypeError);
    }
    await expect(index.query({ equals: 1 } as never)).rejects.toThrow(TypeError);
    await expect(index.query({ limit: 0 })).rejects.toThrow(RangeError);
    await expect(index.query({}, { consistency: 'quorum' })).rejects.toMatchObject(
      failure('KV_UNSUPPORTED'),
    );
  });
});

describe('a race with a single call', () => {
  /** Shard `a` has the key a, and shard `b` the key z. `before` delays the next call of `a`. */
  async function racing() {
    const [map, a, b] = [await memory(), await memory(), await memory()];
    const hooks = new Map<string, () => Promise<unknown>>();
    const hooked = (['range', 'batch'] as const).map((method) => [
      method,
      async (...args: unknown[]) => {
        const hook = hooks.get(method);
        hooks.delete(method);
        await hook?.();
        return Reflect.apply(a[method], a, args);
      },
    ]);
    const options = { name: 's', map, splitAt: ['m'], indexes };
    const other = await openSharded({ ...options, shards: { a, b } });
    const kv = await openSharded({
      ...options,
      shards: { a: { ...a, ...Object.fromEntries(hooked) }, b },
    });
    await kv.put('a', 'x');
    await kv.put('z', 'x');
    return { a, b, kv, other, index: kv.index('words'), before: hooks.set.bind(hooks) };
  }

  it('a query finds a record that moves to a shard that it has already read', async () => {
    const { other, index, before } = await racing();
    await index.build();
    before('range', () => other.move({ lt: 'm' }, 'b'));
    expect(await all(index)).toEqual(['x:a', 'x:z']);
    expect(other.shardOf('a')).toBe('b');
  });

  it('a query ignores the copies of entries that a shard does not own', async () => {
    const { a, b, index } = await racing();
    await index.build();
    await b.put((await a.range(ENTRIES)).entries[0]!.key, '');
    expect(await all(index)).toEqual(['x:a', 'x:z']);
  });

  it('a query rejects if the index is dropped under it', async () => {
    const { other, index, before } = await racing();
    await index.build();
    before('range', () => other.index('words').drop());
    await expect(index.query()).rejects.toMatchObject(failure('SHARD_INDEX_NOT_READY'));
  });

  it('a write that was routed before a build and arrives after it is indexed', async () => {
    const { kv, other, index, before } = await racing();
    before('batch', () => other.index('words').build());
    await kv.batch([{ type: 'put', key: 'b', value: 'y', if: 'absent' }]);
    expect(await all(index)).toEqual(['x:a', 'x:z', 'y:b']);
  });

  it('a build does not overwrite a concurrent write', async () => {
    const { a, kv, other, index, before } = await racing();
    const armAtScan = async (): Promise<unknown> =>
      (await other.index('words').state()) && (await other.map()).plan === undefined
        ? before('batch', () => other.put('a', 'y'))
        : before('range', armAtScan);
    before('range', armAtScan);
    await index.build();
    expect(await expected(kv)).toEqual(['x:z', 'y:a']);
    expect(await all(index)).toEqual(['x:z', 'y:a']);
    expect((await a.range(ENTRIES)).entries).toHaveLength(1);
  });
});

describe.each(['range', 'hash'] as const)('sharded by %s', (by) => {
  it('builds, pages and verifies during writes and moves', async () => {
    const shards = { a: await remote(), b: await remote() };
    const options = { name: 's', map: await remote(), shards, by, indexes, pieceBytes: 1024 };
    const layout = by === 'hash' ? { slots: 8 } : { splitAt: ['k5'] };
    const open = () => openSharded({ ...options, ...layout });
    const [kv, writer, mover] = [await open(), await open(), await open()];
    const stable = Array.from({ length: 40 }, (_, i) => `k${i % 10}${i}s`).sort();
    await Promise.all(stable.map((key) => kv.put(key, 'stable')));
    const span = by === 'hash' ? { slots: [2, 6] as [number, number] } : { gte: 'k2', lt: 'k8' };
    let moves = 0;
    let isDone = false;
    let moving: Promise<void> | undefined;
    const move = async () => {
      while (!isDone) await mover.move(span, moves++ % 2 ? 'a' : 'b');
    };
    const writing = (async () => {
      for (let i = 0; !isDone; i += 1) {
        const key = `k${(i * 7) % 23}`;
        await (i % 5 ? writer.put(key, `v${i % 3} w${i % 4}`) : writer.delete(key));
      }
    })();
    const index = kv.index('words');
    try {
      await index.build({ onProgress: () => (moving ??= move()) });
      for (const last = moves + 3; moves < last;) {
        expect(await all(index, { eq: 'stable', limit: 7 })).toEqual(
          stable.map((key) => `stable:${key}`),
        );
        expect(await index.verify()).toMatchObject({ ok: true });
      }
    } finally {
      isDone = true;
      await Promise.all([moving, writing]);
    }
    const entries = await expected(kv);
    expect(await all(index)).toEqual(entries);
    const stored = await Promise.all([shards.a.range(ENTRIES), shards.b.range(ENTRIES)]);
    expect(stored.flatMap((page) => page.entries)).toHaveLength(entries.length);
  });
});
