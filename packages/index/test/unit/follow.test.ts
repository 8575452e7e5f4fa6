import { openJournal } from '@ds/journal';
import { type Change, jsonKv, openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { commit, dropIndex, followJournal, followKv } from '../../src/index.ts';
import { openPlaceIndex } from '../../src/places.ts';
import { openTextIndex } from '../../src/text.ts';
import { codeOf } from '../failure.ts';

async function setUp(store = new MemoryStore()) {
  const into = await openTextIndex({ store, name: 't', fields: { body: 1 } });
  const kv = jsonKv<object>(await openKv({ store: new MemoryStore() }));
  const found = (query: string) =>
    into
      .search(query)
      .hits.map(({ id }) => id)
      .sort();
  return { store, into, kv, found };
}

it("an update rolls back with the caller's batch", async () => {
  const { store, into, found } = await setUp();
  const failing = commit(store, (tx) => {
    into.update(tx, [{ type: 'put', id: 'a', value: { body: 'lost' } }]);
    throw new Error('no');
  });
  await expect(failing).rejects.toThrow('no');
  await Promise.all(['a', 'b', 'c'].map((id) => into.put(id, { body: 'kept' })));
  expect([found('lost'), found('kept')]).toEqual([[], ['a', 'b', 'c']]);
  await expect(commit(new MemoryStore(), (tx) => into.update(tx, []))).rejects.toThrow(
    'not on the store',
  );
});

it('an update commits with a journal append', async () => {
  const { store, into, found } = await setUp();
  await using journal = await openJournal({ store });
  const append = (id: string) =>
    journal.append([{ stream: id, records: [{ type: 'x' }] }], {
      with: (tx) => into.update(tx, [{ type: 'put', id, value: { body: 'word' } }]),
    });
  await Promise.all([append('a'), append('b'), append('c')]);
  expect(found('word')).toEqual(['a', 'b', 'c']);
});

it('a rebuild commits in batches that are neither single entries nor whole pages', async () => {
  const { store, into, kv } = await setUp();
  const ids = Array.from({ length: 600 }, (_, n) => `${n}`);
  const value = { body: 'word' };
  await kv.batch(ids.map((key) => ({ type: 'put', key, value })));
  await using journal = await openJournal({ store: new MemoryStore() });
  await journal.append([{ stream: 's', records: ids.map((id) => ({ type: 'x', data: id })) }]);
  const sizes: number[] = [];
  const write = store.write.bind(store);
  store.write = (...args) => write(...args).then(() => void sizes.push(into.status().documents));

  await followKv(kv, { into, prefix: '', once: true });
  expect(sizes.splice(0)).toEqual([250, 500, 600]);
  await followJournal(journal, {
    into,
    once: true,
    map: ({ data }) => [{ type: 'put', id: `event ${data}`, value }],
  });
  // The first write records the mapping.
  expect(sizes).toEqual([600, 850, 1_100, 1_200]);
});

it('a dropped index is gone, with its handles, and its neighbours stay', async () => {
  const { store, into } = await setUp();
  const places = await openPlaceIndex({ store, name: 't2' });
  await Promise.all([into.put('a', { body: 'x' }), places.put('a', { lat: 1, lon: 2 })]);
  expect(await codeOf(() => openPlaceIndex({ store, name: 't' }))).toBe('INDEX_MISMATCH');
  await dropIndex({ store, name: 't' });
  expect((await openPlaceIndex({ store, name: 't' })).near({ lat: 0, lon: 0 })).toEqual([]);
  expect(await codeOf(() => into.put('b', {}))).toBe('INDEX_DROPPED');
  expect(await codeOf(() => into.search('x'))).toBe('INDEX_DROPPED');
  expect(places.get('a')).toEqual({ lat: 1, lon: 2 });
});

it('a follower applies live changes until it is stopped, and is the only one', async () => {
  const { store, into, kv, found } = await setUp();
  await kv.put('doc/a', { body: 'old' });
  await kv.put('other', { body: 'old' });
  const stop = new AbortController();
  const onCurrent = vi.fn();
  const following = followKv(kv, { prefix: 'doc/', into, onCurrent, signal: stop.signal });
  await vi.waitUntil(() => onCurrent.mock.calls.length > 0, 60_000);
  expect(found('old')).toEqual(['doc/a']);
  await kv.batch([
    { type: 'delete', key: 'doc/a' },
    { type: 'put', key: 'doc/b', value: { body: 'new' } },
  ]);
  await vi.waitUntil(() => found('old OR new').join() === 'doc/b', 60_000);
  expect(await codeOf(() => followKv(kv, { prefix: '', into }))).toBe('INDEX_BUSY');
  expect(await codeOf(() => dropIndex({ store, name: 't' }))).toBe('INDEX_BUSY');
  // Another copy of the package knows of the follower too.
  const copy = await import(new URL('../../src/stored-index.ts?copy', import.meta.url).href);
  expect(await codeOf(() => copy.dropIndex({ store, name: 't' }))).toBe('INDEX_BUSY');
  stop.abort(new Error('stopped'));
  await expect(following).rejects.toThrow('stopped');
});

it('a restart writes nothing for unchanged keys, and reindexes after a changed mapping', async () => {
  const { store, into, kv, found } = await setUp();
  await kv.put('a', { body: 'one' });
  await followKv(kv, { prefix: '', into, once: true });
  const write = vi.spyOn(store, 'write');
  await followKv(kv, { prefix: '', into, once: true });
  expect(write).not.toHaveBeenCalled();
  await followKv(kv, { prefix: '', into, once: true, map: () => ({ body: 'two' }) });
  expect([found('one'), found('two')]).toEqual([[], ['a']]);
});

it('keys that a listing after a reset lacks are removed', async () => {
  const { into, found } = await setUp();
  const put = (key: string) => ({ type: 'put', key, value: { body: 'x' }, version: '1' }) as const;
  async function* watch(): AsyncGenerator<Change<object, string>> {
    yield* [
      put('a'),
      put('b'),
      { type: 'reset' },
      put('b'),
      put('c'),
      { type: 'current' },
    ] as const;
    yield* [put('d'), { type: 'reset' }, put('c'), put('e'), { type: 'current' }] as const;
  }
  await followKv({ watch }, { prefix: '', into });
  expect(found('x')).toEqual(['c', 'e']);
});

it('an invalid entry stops the follower, unless onInvalid takes it', async () => {
  const { into, kv, found } = await setUp();
  await Promise.all([kv.put('a', { body: 'x' }), kv.put('b', { body: 'x' })]);
  await followKv(kv, { prefix: '', into, once: true });
  await kv.put('a', { body: 7 });
  expect(await codeOf(() => followKv(kv, { prefix: '', into, once: true }))).toBe(
    'INDEX_INVALID_VALUE',
  );
  const invalid: unknown[] = [];
  await followKv(kv, {
    prefix: '',
    into,
    once: true,
    onInvalid: (_, { key }) => invalid.push(key),
  });
  expect([invalid, found('x')]).toEqual([['a'], ['b']]);
});

it('a failed commit ends a waiting follower with its cause', async () => {
  const { store, into, kv } = await setUp();
  const onCurrent = () => void kv.put('a', { body: 'x' });
  vi.spyOn(store, 'write').mockRejectedValue(new Error('disk full'));
  await expect(followKv(kv, { prefix: '', into, onCurrent })).rejects.toThrow('disk full');
});

it('a journal follower resumes, follows live, and rejects another journal', async () => {
  const { into, found } = await setUp();
  await using journal = await openJournal({ store: new MemoryStore() });
  const seen: string[] = [];
  const map = ({ stream }: { stream: string }) => {
    seen.push(stream);
    return [{ type: 'put', id: stream, value: { body: 'x' } }] as const;
  };
  const append = (to: typeof journal, stream: string) =>
    to.append([{ stream, records: [{ type: 'x' }] }]);
  await append(journal, 'a');
  await followJournal(journal, { into, map, once: true });
  const stop = new AbortController();
  const following = followJournal(journal, {
    into,
    map,
    signal: stop.signal,
    onCurrent: () => void append(journal, 'b'),
  });
  await vi.waitUntil(() => found('x').length === 2, 60_000);
  stop.abort(new Error('stopped'));
  await expect(following).rejects.toThrow('stopped');
  expect(seen).toEqual(['a', 'b']);
  await using other = await openJournal({ store: new MemoryStore() });
  for (const stream of ['x', 'y', 'z']) await append(other, stream);
  expect(await codeOf(() => followJournal(other, { into, map }))).toBe('INDEX_SOURCE_CHANGED');
  expect(await codeOf(() => followJournal(journal, { into, map, category: 'c' }))).toBe(
    'INDEX_SOURCE_CHANGED',
  );
});

it("a journal's index is refused to another map, unless a revision keeps it", async () => {
  const { into, found } = await setUp();
  await using journal = await openJournal({ store: new MemoryStore() });
  const follow = (more: object) =>
    codeOf(() => followJournal(journal, { into, once: true, map: () => [], ...more }));
  // An index without records has no mapping yet.
  expect(await follow({})).toBe('no error');
  await journal.append([{ stream: 'a', records: [{ type: 'x' }] }]);
  const map = () => [{ type: 'put', id: 'a', value: { body: 'x' } }];
  expect(await follow({ map })).toBe('no error');
  expect(await follow({})).toBe('INDEX_SOURCE_CHANGED');
  expect(await follow({ revision: 0 })).toBe('no error');
  expect(await follow({ revision: 1 })).toBe('INDEX_SOURCE_CHANGED');
  expect(found('x')).toEqual(['a']);
});

it('retention keeps the records that a consumer has not indexed, and may remove the others', async () => {
  const { into, found } = await setUp();
  await using journal = await openJournal({ store: new MemoryStore() });
  const map = ({ type }: { type: string }) =>
    [{ type: 'put', id: type, value: { body: 'x' } }] as const;
  for (const types of [['a'], ['b', 'c']]) {
    await journal.append([{ stream: 's', records: types.map((type) => ({ type })) }]);
    expect(await journal.retain('s', { maxRecords: 1 })).toBe(types.length - 1);
    await followJournal(journal, { into, map, once: true, consumer: 'index' });
  }
  expect(found('x')).toEqual(['a', 'b', 'c']);
});

it('an entry that a view cannot decode goes to onInvalid, and leaves the index', async () => {
  const { into, found } = await setUp();
  const raw = await openKv({ store: new MemoryStore() });
  const kv = jsonKv<object>(raw);
  const options = { prefix: '', into, once: true };
  await kv.put('a', { body: 'x' });
  await followKv(kv, options);
  const version = await raw.put('a', '{');
  await raw.put(Uint8Array.of(255), '{}');
  await kv.put('b', { body: 'x' });
  const error = { code: 'KV_INVALID_VALUE' };
  await expect(followKv(kv, options)).rejects.toMatchObject(error);
  const onInvalid = vi.fn();
  await followKv(kv, { ...options, onInvalid });
  expect(onInvalid.mock.calls).toMatchObject([
    [error, { key: 'a', value: undefined, version }],
    [error, { key: '\ufffd' }],
  ]);
  expect(found('x')).toEqual(['b']);
});

it('a Kv that shares the store must be created first, and then opens in any order', async () => {
  await expect(openKv({ store: (await setUp()).store })).rejects.toThrow('call openKv before');
  const store = new MemoryStore();
  await openKv({ store });
  await setUp(store);
  const restarted = new MemoryStore();
  await restarted.write(Array.from(store.range(), (entry) => ({ type: 'put', ...entry })));
  await setUp(restarted);
  expect((await (await openKv({ store: restarted })).range()).entries).toEqual([]);
});
