import { describe, expect, expectTypeOf, it, onTestFinished } from 'vitest';
import { type CommandContext, connectRaftGroup, type TypedTransaction } from '../../src/index.ts';
import { openMemoryGroup } from '../../src/memory.ts';

const members = ['a'];

async function counter() {
  const group = await openMemoryGroup({
    members,
    initial: { count: 0 },
    commands: {
      add: (state, by: number) => (state.count += by),
      reset: (state, to?: number) => void (state.count = to ?? 0),
      time: (_state, _: undefined, { now }) => now,
    },
    queries: { count: (state) => state.count, exceeds: (state, n: number) => state.count > n },
  });
  const member = group.member('a');
  const client = connectRaftGroup<typeof member>({ members, transport: group.network.join('web') });
  onTestFinished(() => client.close());
  onTestFinished(() => group.close());
  return { member, client };
}

describe.each(['member', 'client'] as const)('on a %s', (entrance) => {
  it('a name selects the function, and the types of its argument and result', async () => {
    const { propose, query, watch } = (await counter())[entrance];
    const startedMs = Date.now();
    expect((await propose(['add', 2])) satisfies number).toBe(2);
    expect((await query(['exceeds', 1])) satisfies boolean).toBe(true);
    expect(await propose(['time'])).toBeGreaterThanOrEqual(startedMs - 1_000);

    await propose(['reset']);
    await propose(['reset', 7]);
    for await (const count of watch(['count'])) {
      expectTypeOf(count).toEqualTypeOf<number>();
      expect(count).toBe(7);
      break;
    }
    // @ts-expect-error the argument has another type
    void (() => propose(['add', '1']));
    // @ts-expect-error the argument is missing
    void (() => propose(['add']));
    // @ts-expect-error a query is no command
    void (() => propose(['count']));
  });

  it('anything but a known name with at most one argument is refused', async () => {
    const { propose, query } = (await counter())[entrance];
    for (const call of [['ad', 1], ['toString'], ['__proto__'], ['add', 1, 2], 'add', [], null]) {
      await expect(propose(call as never)).rejects.toMatchObject({
        refusalCode: 'unknown-command',
      });
      await expect(query(call as never)).rejects.toMatchObject({ refusalCode: 'unknown-query' });
    }
    await expect(propose(['ad'] as never)).rejects.toThrow('no command "ad"; it has add, reset');
    expect(await query(['count'])).toBe(0);
  });
});

it('a group in memory without initial has a store', async () => {
  await using named = await openMemoryGroup({
    members,
    commands: {
      stamp: (store: TypedTransaction<number>, key: string, { now }: CommandContext) =>
        store.put(key, now),
    },
    queries: { keys: (store) => [...store.keys()] },
  });
  await named.member('a').propose(['stamp', 'k']);
  expect(await named.member('a').query(['keys'])).toEqual(['k']);

  await using unnamed = await openMemoryGroup({
    members,
    execute: (store, key: string) => store.put(key, 1),
  });
  await unnamed.member('a').propose('k');
  expect(await unnamed.member('a').query('k')).toBe(1);
});

it.each([
  { commands: {}, execute() {} },
  { commands: {}, query() {} },
  { queries: {}, execute() {} },
  { queries: {} },
])('named and unnamed functions cannot be mixed: %o', async (rules) => {
  await expect(openMemoryGroup({ initial: {}, ...rules } as never)).rejects.toThrow(
    'either commands and queries, or execute and query',
  );
});
