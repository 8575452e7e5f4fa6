import { ManualClock } from '@ds/clock/memory';
import { type Batch, StorageError, type WriteOptions } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { Bookmark, DELETE, openKv, textKv, update } from '../../src/index.ts';

/** An engine whose syncs the test completes. A batch is visible before its sync, as on disk. */
class GatedStore extends MemoryStore {
  #gate: Promise<void> | undefined;
  #entered = () => {};

  hold() {
    const control = { finish: () => {}, fail: (_: unknown) => {} };
    this.#gate = new Promise((finish, fail) => Object.assign(control, { finish, fail }));
    const entered = new Promise<void>((resolve) => {
      this.#entered = resolve;
    });
    return { ...control, entered };
  }

  override async write(batch: Batch, options?: WriteOptions): Promise<void> {
    await super.write(batch, options);
    this.#entered();
    await this.#gate;
  }
}

async function gated() {
  const store = new GatedStore();
  const clock = new ManualClock();
  const raw = await openKv({ store, clock, timeoutMs: 100 });
  const kv = textKv(raw);
  await kv.put('a', 'old');
  const sync = store.hold();
  const controller = new AbortController();
  const writing = kv.put('a', 'new', { signal: controller.signal });
  await sync.entered;
  return { store, clock, raw, kv, sync, writing, controller };
}

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const dump = (store: MemoryStore) =>
  [...store.range()].map(({ key, value }) => [hex(key), hex(value)]);

async function load(entries: string[][]): Promise<MemoryStore> {
  const store = new MemoryStore();
  await store.write(
    entries.map(([key, value]) => ({
      type: 'put',
      key: Buffer.from(key!, 'hex'),
      value: Buffer.from(value!, 'hex'),
    })),
  );
  return store;
}

describe('group commit', () => {
  it('shows a write only after its sync', async () => {
    const { kv, sync, writing, store } = await gated();
    expect((await kv.get('a'))?.value).toBe('old');
    expect((await kv.range()).entries).toMatchObject([{ value: 'old' }]);
    sync.finish();
    expect(await kv.get('a').then(() => writing)).toBe((await kv.get('a'))?.version);
    expect(store.status().snapshots).toBe(0);
  });

  it('syncs concurrent writes once, and evaluates each on its predecessors', async () => {
    const kv = await openKv({ store: new MemoryStore() });
    const results = await Promise.allSettled([
      kv.put('a', '1', { if: 'absent' }),
      kv.put('a', '2', { if: 'absent' }),
      kv.delete('a', { if: 'exists' }),
      kv.put('a', '3', { if: 'absent' }),
    ]);
    expect(results.map(({ status }) => status === 'fulfilled')).toEqual([true, false, true, true]);
    expect(kv.status()).toMatchObject({ state: 'open', sequence: 3, commits: 1, queued: 0 });
  });

  it('after a failed sync, keeps reading the durable state and rejects writes', async () => {
    const { kv, raw, sync, writing } = await gated();
    const queued = kv.put('b', 'x');
    sync.fail(new StorageError('STORAGE_FAILED', 'sync failed'));
    await expect(writing).rejects.toMatchObject({ code: 'KV_UNCERTAIN' });
    await expect(queued).rejects.toMatchObject({ code: 'KV_FAILED' });
    expect((await kv.get('a'))?.value).toBe('old');
    expect(raw.status()).toMatchObject({ state: 'failed', problems: [{ kind: 'engine-failed' }] });
  });

  it('a stalled sync times out, and the queued writes have no effect', async () => {
    const { kv, clock, sync, writing } = await gated();
    const results = Promise.allSettled([writing, kv.put('b', 'x')]);
    await clock.advance(100);
    expect(await results).toMatchObject([
      { reason: { code: 'KV_UNCERTAIN' } },
      { reason: { code: 'KV_UNAVAILABLE' } },
    ]);
    sync.finish();
    await kv.put('c', 'x');
    expect(await kv.get('b')).toBeUndefined();
  });

  it('an abort is uncertain only for a write that has reached the engine', async () => {
    const { kv, sync, writing, controller } = await gated();
    const results = Promise.allSettled([writing, kv.put('b', 'x', { signal: controller.signal })]);
    controller.abort('stop');
    expect(await results).toMatchObject([
      { reason: { code: 'KV_UNCERTAIN', cause: 'stop' } },
      { reason: 'stop' },
    ]);
    sync.finish();
    await kv.put('c', 'x');
    expect(await kv.get('b')).toBeUndefined();
  });
});

it('update deletes a key that its stale read has missed', async () => {
  const kv = await openKv({ store: new MemoryStore() });
  await kv.put('a', 'old');
  let reads = 0;
  const lagging: typeof kv = { ...kv, get: async (key) => (reads++ ? kv.get(key) : undefined) };
  await update(lagging, 'a', () => DELETE, { consistency: 'stale' });
  expect(await kv.get('a')).toBeUndefined();
});

describe('the engine', () => {
  const FORMAT_1 = [
    ['006b76', '44534b560180000080000000000000000161f51404'],
    ['0161', '0000000000018000008000006f6e65'],
  ];

  it('format 1 is written and read unchanged', async () => {
    const store = new MemoryStore();
    const version = await (await openKv({ store, random: () => 0.5 })).put('a', 'one');
    expect(dump(store)).toEqual([['0065000000000001', '0000000000800001'], ...FORMAT_1]);
    const kv = textKv(await openKv({ store: await load(FORMAT_1) }));
    expect(await kv.get('a')).toEqual({ key: 'a', value: 'one', version });
  });

  it('is rejected unchanged if it holds other data', async () => {
    const store = await load([['61', '62']]);
    await expect(openKv({ store })).rejects.toMatchObject({ code: 'KV_REJECTED' });
    expect(dump(store)).toEqual([['61', '62']]);
  });

  it('serves one Kv at a time', async () => {
    const store = new MemoryStore();
    const first = await openKv({ store });
    await expect(openKv({ store })).rejects.toMatchObject({ code: 'KV_REJECTED' });
    await first.close();
    expect((await openKv({ store })).status().state).toBe('open');
  });

  it('restored from a backup, rejects newer bookmarks and repeats no version', async () => {
    const bookmark = new Bookmark();
    const before = await openKv({ store: await load(FORMAT_1), random: () => 0.1 });
    const lost = await before.put('a', 'lost', { bookmark });
    const after = await openKv({ store: await load(FORMAT_1), random: () => 0.2 });
    await expect(after.get('a', { bookmark })).rejects.toMatchObject({
      code: 'KV_INVALID_BOOKMARK',
    });
    expect(after.status().problems).toMatchObject([{ kind: 'lost-writes' }]);
    expect(await after.put('a', 'other')).not.toBe(lost);
  });

  it('rejects a bookmark of a lost history after the sequence has caught up', async () => {
    const store = new MemoryStore();
    const [kept, lost] = [new Bookmark(), new Bookmark()];
    const before = await openKv({ store, random: () => 0.1 });
    await before.put('a', 'kept', { bookmark: kept });
    const backup = dump(store);
    await before.put('a', 'lost', { bookmark: lost });
    const restored = await load(backup);
    for (const draw of [0.2, 0.3]) {
      await using kv = await openKv({ store: restored, random: () => draw });
      await kv.put('a', 'other');
      const invalid = { code: 'KV_INVALID_BOOKMARK' };
      await expect(kv.get('a', { bookmark: lost })).rejects.toMatchObject(invalid);
      await expect(kv.put('b', '', { bookmark: lost })).rejects.toMatchObject(invalid);
      expect(await kv.get('b', { bookmark: new Bookmark(`${kept}`) })).toBeUndefined();
    }
  });

  it('keeps a bounded table of the opens that wrote', async () => {
    const store = new MemoryStore();
    const [active, idle] = [new Bookmark(), new Bookmark()];
    for (let open = 0; open < 1_030; open += 1) {
      await using kv = await openKv({ store, random: () => 0.9 });
      if (open % 500 !== 1) await kv.put('a', '', { bookmark: active });
      if (open === 0) idle.merge(active);
      if (open === 2) expect(dump(store)).toHaveLength(4);
    }
    expect(dump(store)).toHaveLength(1_024 + 2);
    const kv = await openKv({ store });
    expect(await kv.get('a', { bookmark: active })).toBeDefined();
    await expect(kv.get('a', { bookmark: idle })).rejects.toMatchObject({
      code: 'KV_INVALID_BOOKMARK',
    });
    expect(kv.status().problems).toEqual([]);
  });
});
