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
});
