import { sweepValidation } from '@ds/internal/sweep';
import suite from '@keyv/test-suite';
import Keyv from 'keyv';
import * as vitest from 'vitest';
import { Cache } from '../../src/index.ts';
import * as entry from '../../src/keyv.ts';

const cache = new Cache<string, unknown>({ maxEntries: 100 });

vitest.describe('a cache behind Keyv', () => {
  suite(vitest, Keyv, () => new entry.KeyvStore(cache));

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
      deleteMany: { args: () => [['a']] },
      set: { args: () => ['a', 1, 5] },
      clear: { args: () => [] },
      on: { args: () => [] },
    },
  },
});
