import { sweepValidation } from '@ds/internal/sweep';
import suite from '@keyv/test-suite';
import Keyv from 'keyv';
import * as vitest from 'vitest';
import { Cache } from '../../src/index.ts';
import * as entry from '../../src/keyv.ts';
import { SharedMap } from './shared-map.ts';

const cache = new Cache<string, unknown>({ maxEntries: 100 });

vitest.describe('a cache behind Keyv', () => {
  // The suite's types name exports of an earlier vitest, which it does not use.
  suite(vitest as never, Keyv, () => new entry.KeyvStore(cache));

  vitest.it('gives each caller an object of its own', async () => {
    const keyv = new Keyv({ store: new entry.KeyvStore(cache) });
    await keyv.set('a', { list: [1] });
    const mine = await keyv.get<{ list: number[] }>('a');
    mine!.list.push(2);
    vitest.expect(await keyv.get('a')).toEqual({ list: [1] });
  });

  vitest.it('clears no other namespace', async () => {
    const store = new entry.KeyvStore(cache);
    const tokens = new Keyv({ store, namespace: 'tokens' });
    vitest.expect(() => new Keyv({ store, namespace: 'nonces' })).toThrow('make one for each Keyv');
    const nonces = new Keyv({ store: new entry.KeyvStore(cache), namespace: 'nonces' });
    await Promise.all([tokens.set('a', 1), nonces.set('a', 2)]);
    await tokens.clear();
    vitest.expect([await tokens.get('a'), await nonces.get('a')]).toEqual([undefined, 2]);
  });

  const open = (namespace: string, useKeyPrefix = true): Keyv =>
    new Keyv({ store: new entry.KeyvStore(cache), namespace, useKeyPrefix });

  vitest.it('follows a namespace that is set later', async () => {
    const keyv = open('before');
    keyv.namespace = 'after';
    await keyv.set('a', 1);
    vitest.expect(await open('after').get('a')).toBe(1);
    await keyv.clear();
    vitest.expect(await keyv.get('a')).toBeUndefined();
  });

  vitest.it('leaves setMany to Keyv, of which some versions omit the prefix there', async () => {
    const keyv = open('many');
    vitest.expect('setMany' in keyv.store).toBe(false);
    await keyv.set('a', 'old');
    await keyv.setMany([{ key: 'a', value: 'new' }]);
    vitest.expect(await keyv.get('a')).toBe('new');
  });

  vitest.it('takes a TTL as text, and reports one that is no number', async () => {
    const warn = vitest.vi.spyOn(console, 'warn').mockImplementation(() => {});
    vitest.onTestFinished(() => warn.mockRestore());
    const keyv = open('text');
    for (const ttl of ['60000', '1m', '1m']) await keyv.set('a', 1, ttl as never);
    vitest.expect(cache.remainingMs('text:a')).toBeGreaterThan(0);
    vitest.expect(cache.remainingMs('text:a')).toBeLessThan(60_001);
    vitest.expect(warn.mock.calls).toEqual([[vitest.expect.stringContaining("got '1m'")]]);
  });

  vitest.it('drops the old value when the TTL is negative', async () => {
    const keyv = open('ttl');
    await keyv.set('a', 'old', Infinity);
    vitest.expect(await keyv.get('a')).toBe('old');
    await keyv.set('a', 'new', -5);
    vitest.expect(await keyv.has('a')).toBe(false);
  });

  vitest.it.each([true, false])('isolates namespaces with useKeyPrefix: %s', async (prefixes) => {
    const [outer, inner] = [open('app', prefixes), open('app:users', prefixes)];
    await outer.set('users:7', 'outer');
    await inner.set('7', 'inner');
    const seen: unknown[] = [];
    for await (const pair of outer.iterator!(undefined)) seen.push(pair);
    vitest.expect(seen).toEqual([['users:7', 'outer']]);
    await outer.clear();
    vitest.expect([await outer.get('users:7'), await inner.get('7')]).toEqual([undefined, 'inner']);
  });
});

const key = { args: () => ['a'] };
sweepValidation(entry, {
  KeyvStore: {
    args: () => [cache],
    methods: {
      get: key,
      has: key,
      delete: key,
      getMany: { args: () => [['a']] },
      hasMany: { args: () => [['a']] },
      deleteMany: { args: () => [['a']] },
      set: { args: () => ['a', 1, 5] },
      clear: { args: () => [] },
      on: { args: () => [] },
    },
  },
});

vitest.describe('on a shared cache', () => {
  const { expect, it } = vitest;
  const open = () => new entry.KeyvStore(new SharedMap().asTiered);

  // Keyv 6 subscribes to errors, but sets no namespace. scripts/test/release runs the real one.
  it('the calls of Keyv 6 delete one key, or clear one namespace', async () => {
    const store = open().on();
    const keys = ['users::a', 'users::b::c', 'teams::a'];
    for (const key of keys) await store.set(key, 1);
    expect(await store.deleteMany(['users::a', 'users::z'])).toEqual([true, false]);
    expect(await store.getMany(keys)).toEqual([undefined, 1, 1]);
    for await (const [key] of store.iterator('users')) expect(await store.delete(key)).toBe(true);
    expect(await store.getMany(keys)).toEqual([undefined, undefined, 1]);
    await expect(store.iterator('users::b').next()).rejects.toThrow('cannot list its keys');
  });

  it('the iterator of Keyv 6, which reads values, is refused', async () => {
    const { value: entry } = await open().on().iterator('users').next();
    expect(() => entry![1]).toThrow('cannot list its keys');
  });

  it('other callers cannot iterate, but can clear their namespace', async () => {
    const store = open();
    await expect(store.iterator('users').next()).rejects.toThrow('cannot list its keys');
    store.namespace = 'users';
    await store.set('a', 1);
    await store.clear();
    expect(await store.get('a')).toBeUndefined();
  });
});
