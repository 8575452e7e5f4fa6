/** A forced promotion loses writes, whose versions and positions programs still hold. */
import { describe, expect, it } from 'vitest';
import type { StoreChanges } from '../../src/index.ts';
import { FIVE, Network } from './network.ts';

const OPTIONS = { encoding: 'json' } as const;

/** A store whose replica on `survivor` has missed everything since the first put. */
async function storeWithLaggingReplica(shards: number) {
  const network = new Network(FIVE);
  await network.started();
  const { world } = network;
  const definition = { topology: 'raft', shards, changes: true } as const;
  await network.run(network.at('a').store('s', definition, OPTIONS));
  const replicas = (await network.run(network.at('a').stores.list()))[0]!.shards[0]!.members;
  const [survivor, ...lost] = replicas as [string, ...string[]];
  const operator = network.at(FIVE.find((id) => !replicas.includes(id))!);
  const store = await network.run(operator.store('s', undefined, OPTIONS));
  const keys = Array.from({ length: 12 }, (_, at) => `key/${at}`);
  const putAll = async (n: number): Promise<string[]> => {
    const versions = [];
    for (const key of keys) versions.push(await network.run(store.put(key, { n })));
    return versions;
  };

  await putAll(0);
  await world.runFor(500);
  world.crash(survivor);
  await world.runFor(4_000);
  return {
    network,
    store,
    keys,
    putAll,
    alter: (changes: StoreChanges) => network.run(operator.stores.alter('s', changes)),
    async force(): Promise<void> {
      for (const id of lost) world.crash(id);
      world.restart(survivor);
      await world.runFor(5_000);
      for (const id of lost) await network.run(operator.remove(id));
      await network.run(operator.stores.promote('s', survivor, { force: true }));
    },
    /** Waits for a new replica, and then stops the survivor. */
    async failOver(): Promise<void> {
      await network.run(operator.stores.settle());
      world.crash(survivor);
      await world.runFor(5_000);
    },
    [Symbol.asyncDispose]: () => network[Symbol.asyncDispose](),
  };
}

async function firstOf<Item>(items: AsyncIterable<Item>): Promise<Item> {
  for await (const item of items) return item;
  throw new Error('the feed has ended');
}

describe('after a forced promotion', () => {
  it('no replica gives a write the version of a lost one', async () => {
    await using site = await storeWithLaggingReplica(1);
    const versions = await site.putAll(1);
    await site.force();

    versions.push(...(await site.putAll(2)));
    const stale = site.store.put(site.keys[0]!, { n: 3 }, { if: { version: versions[0]! } });
    await expect(site.network.run(stale)).rejects.toMatchObject({ code: 'KV_CONFLICT' });

    await site.failOver();
    const { version } = (await site.network.run(site.store.get(site.keys.at(-1)!)))!;
    expect(version).toBe(versions.at(-1));
    versions.push(...(await site.putAll(3)));
    expect(new Set(versions).size).toBe(versions.length);
  });

  it.each([1, 2])('the earlier positions in a feed of %i shards expire', async (shards) => {
    await using site = await storeWithLaggingReplica(shards);
    const { network, store, keys } = site;
    const current = async () => (await firstOf(store.changes({ from: 'now' }))).position!;
    const keyAfter = (after: string) => firstOf(store.changes({ after }));
    // The survivor must still build this index, although the feed gets a later configuration.
    await site.alter({ indexes: { byN: { fields: ['n'], scope: 'local' } } });
    await site.putAll(1);
    const lost = await network.run(current());
    await site.force();
    await network.world.runFor(2_000);
    expect((await network.run(store.query('byN', {}))).entries).toHaveLength(keys.length);

    await site.putAll(2);
    await site.putAll(3);
    const expired = { code: 'CLUSTER_POSITION_EXPIRED' };
    await expect(network.run(keyAfter(lost))).rejects.toMatchObject(expired);

    const fresh = await network.run(current());
    await network.run(store.put('new', { n: 4 }));
    await site.failOver();
    expect(await network.run(keyAfter(fresh))).toMatchObject({ key: 'new' });
  });
});
