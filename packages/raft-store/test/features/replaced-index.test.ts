/** Indexes beside 0.5.0, and their replacement under readers, on a simulated member. */
import { describe, expect, it, vi } from 'vitest';
import { startStore } from './start-store.ts';

async function start(scope: 'local' | 'global', fields = ['slot']) {
  const indexes = { bySlot: { fields, scope } };
  const test = await startStore({ indexes }, { node: 'a', isBesideOldMembers: true });
  const replace = () => test.alter({ indexes: { bySlot: { fields: ['slot', 'n'], scope } } });
  return { ...test, replace };
}

describe.each(['local', 'global'] as const)('beside 0.5.0, a replaced %s index', (scope) => {
  it.each(['function', 'commit'])('lets no phantom in during the %s', async (moment) => {
    await using test = await start(scope);
    const { store, inner } = test;
    const interfere = async (): Promise<void> => {
      await test.replace();
      await store.put('bob', { slot: 9 });
    };
    const { protocol } = inner.committer;
    if (moment === 'commit') {
      vi.spyOn(protocol, 'run').mockImplementationOnce(async (...given) => {
        vi.mocked(protocol.run).mockRestore();
        await interfere();
        return protocol.run(...given);
      });
    }
    await test.run(async () => {
      await store.transaction(
        async (tx) => {
          const taken = await tx.query('bySlot', { prefix: [9] });
          if (moment === 'function' && tx.attempt === 1) await interfere();
          // It has no entries, so the commit does not depend on the indexes by itself.
          if (taken.length === 0) await tx.put('ada', 'the slot is free');
        },
        { timeoutMs: 60_000 },
      );
      expect((await store.range()).entries.map(({ key }) => key)).toEqual(['bob']);
    });
  });
});

it('beside 0.5.0, an element that lacks a field does not match the value of another', async () => {
  await using test = await start('global', ['items.slot', 'items.n']);
  const { store } = test;
  const order = { items: [{ slot: 1, n: 1 }, { slot: 2, n: 2 }, { slot: 3 }] };
  const expectKeys = async (query: { eq?: number[]; prefix?: number[] }, keys: string[]) => {
    const shown = (rows: readonly { key: string; indexKey: unknown }[]) =>
      rows.map(({ key, indexKey }) => `${key} ${JSON.stringify(indexKey)}`);
    expect(shown(await store.transaction((tx) => tx.query('bySlot', query)))).toEqual(keys);
    const first = await store.query('bySlot', { ...query, limit: 1 });
    const rest = first.cursor && (await store.query('bySlot', { ...query, cursor: first.cursor }));
    expect(shown([...first.entries, ...(rest ? rest.entries : [])])).toEqual(keys);
  };
  await test.run(async () => {
    await store.put('ada', order);
    await store.put('bob', order);
    await store.put('eve', { items: [{ slot: 4 }, { n: 5 }] });
    await expectKeys({ eq: [3, 1] }, []);
    await expectKeys({ eq: [4, 5] }, []);
    await expectKeys({ eq: [2, 2] }, ['ada [2,2]', 'bob [2,2]']);
    await expectKeys({ prefix: [3] }, ['ada [3,null]', 'bob [3,null]']);
    await expectKeys({ prefix: [4] }, ['eve [4,null]']);
  });
});

it('beside 0.5.0, a read-only transaction runs again if its index is replaced', async () => {
  await using test = await start('local');
  const { store } = test;
  const seen = await test.run(() =>
    store.transaction(
      async (tx) => {
        const taken = await tx.query('bySlot');
        if (tx.attempt === 1) await test.replace().then(() => store.put('bob', { slot: 9 }));
        return [taken.length, await tx.get('bob')];
      },
      { timeoutMs: 60_000 },
    ),
  );
  expect(seen).toEqual([1, { slot: 9 }]);
});

it("a process that has not heard of a replacement accepts the new index's cursor", async () => {
  await using test = await start('local');
  const { store, inner } = test;
  await test.run(async () => {
    for (const key of ['ada', 'bob']) await store.put(key, { slot: 9 });
    const former = inner.router.config;
    await test.replace();
    const { cursor } = await store.query('bySlot', { limit: 1 });
    inner.router.config = former;
    expect((await store.query('bySlot', { cursor })).entries).toMatchObject([{ key: 'bob' }]);
  });
});
