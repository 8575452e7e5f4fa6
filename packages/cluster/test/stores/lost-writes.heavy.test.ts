/** What a former leader reports of the writes that a failover has discarded. */
import { describe, expect, it } from 'vitest';
import type { MemberHandle, StoreDefinition, StoreLostWrite } from '../../src/index.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const TEXT = { encoding: 'text' } as const;
const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
/** Begins like an envelope of the transaction protocol, so an ordered store escapes it. */
const LOOKALIKE = '\xf5txn, but a value';

async function lostWrites(cluster: SimulatedCluster, member: MemberHandle) {
  const writes: StoreLostWrite[] = [];
  const collect = async (): Promise<void> => {
    for await (const write of member.stores.lostWrites('s')) writes.push(write);
  };
  await cluster.run(collect());
  return writes.map((write) => ({
    ...write,
    key: latin1(write.key),
    value: write.value && latin1(write.value),
  }));
}

/** Creates the store 's', and makes 'a' the leader of every shard. */
async function create(cluster: SimulatedCluster, definition: StoreDefinition) {
  const a = await cluster.member('a');
  const store = await cluster.run(a.store('s', definition));
  await cluster.run(Promise.all([store.put('kept', 'old'), store.put('deleted', 'old')]));
  await cluster.run(a.stores.promote('s', 'a'));
  await cluster.world.runFor(3_000);
  return store;
}

async function problems(cluster: SimulatedCluster, via: MemberHandle): Promise<string> {
  return (await cluster.run(via.stores.status())).stores[0]!.problems.join();
}

describe.each([{}, { shards: 2 }])('the lost writes of %j', (sharding) => {
  it('are listed after an asynchronous failover, until they are cleared', async () => {
    await using cluster = new SimulatedCluster();
    const definition = { topology: 'single-leader', mode: 'asynchronous', ...sharding } as const;
    const store = await create(cluster, definition);
    cluster.world.partition([['a'], ['b', 'c']]);
    const value = Buffer.from(LOOKALIKE, 'latin1');
    await cluster.run(Promise.all([store.put('kept', value), store.delete('deleted')]));
    await cluster.world.runFor(10_000);
    const b = await cluster.member('b');
    const current = await cluster.run(b.store('s', undefined, TEXT));
    await cluster.run(current.put('later', 'new'));
    cluster.world.heal();
    await cluster.world.runFor(10_000);
    cluster.world.crash('a');
    cluster.world.restart('a');
    await cluster.world.runFor(10_000);

    const a = await cluster.member('a');
    const listed = (await lostWrites(cluster, a)).map(({ key, value }) => [key, value]);
    expect(listed.sort()).toEqual([
      ['deleted', undefined],
      ['kept', LOOKALIKE],
    ]);
    expect(await lostWrites(cluster, b)).toEqual([]);
    expect(await problems(cluster, b)).toContain('set aside');
    const { entries } = await cluster.run(current.range({}));
    expect(entries.map(({ value }) => value)).toEqual(['old', 'old', 'new']);

    await cluster.run(a.stores.clearLostWrites('s'));
    expect(await lostWrites(cluster, a)).toEqual([]);
    expect(await problems(cluster, b)).toBe('');
  });

  it("of a store with transactions show the application's keys and values", async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcde'] });
    const operator = await cluster.member('d');
    // These two keep the control plane's majority, and hold no replica.
    await cluster.run(operator.store('first', { topology: 'single' }));
    for (const id of 'de') await cluster.run(operator.stores.drain(id));
    const store = await create(cluster, { topology: 'single-leader', ...sharding });
    cluster.world.crash('c');
    await cluster.run(store.put('escaped', Buffer.from(LOOKALIKE, 'latin1')));
    await cluster.run(
      store.transaction(async (tx) => {
        await tx.get('kept');
        for (const key of ['alpha', 'beta', 'kept']) await tx.put(key, Buffer.from('new'));
      }),
    );
    await cluster.world.runFor(1_000);
    await cluster.run(store.delete('deleted'));
    for (const id of 'ab') cluster.world.crash(id);
    cluster.world.restart('c');
    await cluster.world.runFor(10_000);
    await cluster.run(operator.stores.promote('s', 'c', { force: true }));
    cluster.world.restart('a');
    await cluster.world.runFor(20_000);

    const listed = await lostWrites(cluster, await cluster.member('a'));
    const expected = new Map([
      ['escaped', LOOKALIKE],
      ['alpha', 'new'],
      ['beta', 'new'],
      ['kept', 'new'],
      ['deleted', undefined],
    ]);
    expect(new Set(listed.map(({ key }) => key))).toEqual(new Set(expected.keys()));
    for (const { key, value } of listed) expect(value).toBe(expected.get(key));
    // Only a transaction across shards stages its writes.
    const staged = listed.filter(({ transaction }) => transaction !== undefined);
    const stagedKeys = 'shards' in sharding ? ['alpha', 'beta', 'kept'] : [];
    expect(staged.map(({ key }) => key).sort()).toEqual(stagedKeys);
  });
});
