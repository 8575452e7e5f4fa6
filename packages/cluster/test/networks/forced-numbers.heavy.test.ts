/** A forced promotion loses writes, whose versions and positions programs still hold. */
import { ShardWork } from '@ds/raft-store/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the test observes a replica of a Raft store
import { ShardMachine } from '../../../raft-store/src/replica/machine.ts';
// @boundaries-ignore and reads its change log
import { changeKey } from '../../../raft-store/src/replica/shard-state.ts';
import type { StoreChanges } from '../../src/index.ts';
import { FIVE, Network } from './network.ts';

const OPTIONS = { encoding: 'json' } as const;
const EXPIRED = { code: 'CLUSTER_POSITION_EXPIRED' };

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

  const loseMajority = async (): Promise<void> => {
    for (const id of lost) world.crash(id);
    world.restart(survivor);
    await world.runFor(5_000);
    for (const id of lost) await network.run(operator.remove(id));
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
    survivor,
    operator,
    loseMajority,
    async force(options: { readonly shard?: number } = {}): Promise<void> {
      await loseMajority();
      await network.run(operator.stores.promote('s', survivor, { force: true, ...options }));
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
    // The survivor misses this alteration too.
    await site.alter({ indexes: { byN: { fields: ['n'], scope: 'local' } } });
    await site.putAll(1);
    const lost = await network.run(current());
    await site.force();
    await network.world.runFor(2_000);
    expect((await network.run(store.query('byN', {}))).entries).toHaveLength(keys.length);

    await site.putAll(2);
    await site.putAll(3);
    // A shard that has kept its quorum may yield its changes first.
    const resumed = Array.fromAsync(store.changes({ after: lost }));
    await expect(network.run(resumed)).rejects.toMatchObject(EXPIRED);

    const fresh = await network.run(current());
    await network.run(store.put('new', { n: 4 }));
    await site.failOver();
    expect(await network.run(keyAfter(fresh))).toMatchObject({ key: 'new' });
  });

  it('the positions expire although the survivor is killed before the catalog knows', async () => {
    await using site = await storeWithLaggingReplica(1);
    const { network, store, operator, survivor } = site;
    await site.putAll(1);
    const { position } = await network.run(firstOf(store.changes({ from: 'now' })));
    await site.loseMajority();

    const stop = new AbortController();
    const options = { force: true, signal: stop.signal };
    const promotion = Promise.allSettled([operator.stores.promote('s', survivor, options)]);
    await network.world.runFor(15);
    network.world.crash(survivor);
    stop.abort();
    expect(await network.run(promotion)).toMatchObject([{ status: 'rejected' }]);
    expect((await network.run(operator.stores.list()))[0]!.shards[0]!.members).toHaveLength(3);
    network.world.restart(survivor);
    await network.world.runFor(8_000);

    await site.putAll(2);
    await site.putAll(3);
    const resumed = firstOf(store.changes({ after: position }));
    await expect(network.run(resumed)).rejects.toMatchObject(EXPIRED);
  });

  it('the positions expire while another shard still lacks its quorum', async () => {
    await using site = await storeWithLaggingReplica(4);
    const { network, store } = site;
    await site.putAll(1);
    const { position } = await network.run(firstOf(store.changes({ from: 'now' })));
    await site.force({ shard: 0 });

    const writes = Array.from({ length: 40 }, (_, at) => store.put(`new/${at}`, {}));
    const outcomes = await network.run(Promise.allSettled(writes));
    expect(new Set(outcomes.map(({ status }) => status)).size).toBe(2);
    const resumed = Array.fromAsync(store.changes({ after: position }));
    await expect(network.run(resumed)).rejects.toMatchObject(EXPIRED);
  });

  it.each([
    ['before its commit is cancelled', false],
    ['after its commit completes', true],
  ])('a move %s, and the survivor keeps all its writes', async (_, isCommitted) => {
    await using site = await storeWithLaggingReplica(1);
    const { network, store, operator, survivor, keys } = site;
    const { world } = network;
    world.restart(survivor);
    await network.run(operator.stores.settle());
    onTestFinished(() => void vi.restoreAllMocks());
    const skips = vi.spyOn(ShardMachine.prototype, 'skipLostNumbers');

    // The writes come after the first replay, and the move then waits for the promotion.
    const { replay } = ShardWork.prototype;
    const [written, promoted] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let isFirst = true;
    vi.spyOn(ShardWork.prototype, 'replay').mockImplementation(async function (
      this: ShardWork,
      ...args
    ) {
      if (!isFirst || !isCommitted) {
        if (!isCommitted) await writeOnce();
        await promoted.promise;
      }
      const offset = await replay.apply(this, args);
      await writeOnce();
      return offset;
    });
    async function writeOnce(): Promise<void> {
      if (!isFirst) return;
      isFirst = false;
      await Promise.all(keys.map((key) => store.put(key, { n: 1 })));
      written.resolve();
    }
    const altering = Promise.allSettled([operator.stores.alter('s', { shards: 2 })]);
    await network.run(written.promise);
    await world.runFor(1_000);
    world.crash(survivor);
    await site.force();
    promoted.resolve();

    const [outcome] = await network.run(altering);
    expect(outcome.status).toBe(isCommitted ? 'fulfilled' : 'rejected');
    for (const key of keys) expect((await network.run(store.get(key)))!.value).toEqual({ n: 1 });

    await world.runFor(3_000);
    const forced = (skips.mock.contexts as ShardMachine[]).find(({ state }) => state.shard === 0)!;
    const abandoned = { gte: changeKey(0), lt: changeKey(forced.state.counters.logStart) };
    expect([...forced.reader.range(abandoned)]).toEqual([]);
  });

  it.each([
    ['the copy', 'copy'],
    ['the last replay', 'replay'],
  ] as const)('a move is cancelled if its new shard is forced after %s', async (_, step) => {
    const ids = [...'abcdefg'];
    await using network = new Network(ids);
    await network.started();
    const { world } = network;
    await network.run(network.at('a').store('s', { topology: 'raft', shards: 1 }, OPTIONS));
    const shards = async () => (await network.run(network.at('a').stores.list()))[0]!.shards;
    const keys = Array.from({ length: 12 }, (_, at) => `key/${at}`);
    const store = await network.run(network.at('a').store('s', undefined, OPTIONS));
    await network.run(Promise.all(keys.map((key) => store.put(key, { n: 1 }))));

    // The move waits twice: for the survivor to stop before the copy, and for the promotion after `step`.
    const [began, stopped] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const [reached, promoted] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const holdAfter = async (finished: typeof step): Promise<void> => {
      if (finished !== step) return;
      reached.resolve();
      await promoted.promise;
    };
    onTestFinished(() => void vi.restoreAllMocks());
    const { copy, replay } = ShardWork.prototype;
    vi.spyOn(ShardWork.prototype, 'copy').mockImplementation(async function (
      this: ShardWork,
      ...args
    ) {
      began.resolve();
      await stopped.promise;
      await copy.apply(this, args);
      await holdAfter('copy');
    });
    vi.spyOn(ShardWork.prototype, 'replay').mockImplementation(async function (
      this: ShardWork,
      ...args
    ) {
      const offset = await replay.apply(this, args);
      await holdAfter('replay');
      return offset;
    });
    const altering = Promise.allSettled([network.at('a').stores.alter('s', { shards: 2 })]);
    await network.run(began.promise);

    // Only the new shard loses its quorum, so the source keeps every key.
    const [source, target] = (await shards()).map(({ members }) => members);
    const needed = ['a', network.leaders().cluster, ...source!];
    const lost = target!.filter((id) => !needed.includes(id)).slice(0, 2);
    expect(lost).toHaveLength(2);
    const survivor = target!.find((id) => !lost.includes(id))!;
    await world.runFor(1_000);
    world.crash(survivor);
    await world.runFor(4_000);
    stopped.resolve();
    await network.run(reached.promise);
    await world.runFor(1_000);
    for (const id of lost) world.crash(id);
    world.restart(survivor);
    await world.runFor(6_000);
    for (const id of lost) await network.run(network.at('a').remove(id));
    await network.run(network.at('a').stores.promote('s', survivor, { force: true, shard: 1 }));
    promoted.resolve();

    const [outcome] = await network.run(altering);
    const items = await network.run(Promise.all(keys.map((key) => store.get(key))));
    expect(items.map((item) => item?.value)).toEqual(keys.map(() => ({ n: 1 })));
    expect(outcome).toMatchObject({
      reason: { message: expect.stringContaining('shard 1 has lost') },
    });
    expect(await shards()).toHaveLength(1);

    await network.run(network.at('a').stores.alter('s', { shards: 2 }));
    expect(await network.run(Promise.all(keys.map((key) => store.get(key))))).toEqual(items);
  });
});
