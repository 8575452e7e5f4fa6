/**
 * One seeded run of a store whose members are added, drained and removed under crashes, pauses and
 * partitions, while a member and a client write. The seed chooses the definition. It checks:
 *  1. Every acknowledged write is readable at the end, through every remaining member.
 *  2. Transactions and plain writes of the same keys lose no update, and are ordered.
 *  3. After the faults, the moves finish, and the removed member holds no replica.
 */
import { type Kv, scan } from '@ds/kv';
import { chaos, drawInteger, drawOne, seededRandom } from '@ds/sim';
import type { ClusterHandle, MemberHandle, StoreDefinition, StoreHandle } from '../../src/index.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const DEFINITIONS: readonly StoreDefinition[] = [
  { topology: 'raft', shards: 2 },
  { topology: 'leaderless' },
  { topology: 'multi-leader', replicas: 1 },
  { topology: 'chain' },
  { topology: 'single-leader' },
  { topology: 'single' },
  { topology: 'multi-leader' },
  { topology: 'leaderless', replicas: 1, engine: 'btree' },
];
const CHAOS_MS = 8_000;
const COUNTERS = ['m', 'n', 'o'];
/** The errors that faults explain. */
const EXPECTED = /^(KV_(UNAVAILABLE|UNCERTAIN|CONFLICT)|TXN_(UNAVAILABLE|UNCERTAIN|TIMEOUT))$/;

export interface StoresRun {
  readonly acknowledged: number;
  readonly transactions: number;
  readonly crashes: number;
  readonly events: number;
}

export async function runStores(seed: number): Promise<StoresRun> {
  const random = seededRandom(seed, 'stores');
  const definition = DEFINITIONS[seed % DEFINITIONS.length]!;
  await using cluster = new SimulatedCluster({ world: { seed } });
  const { world } = cluster;
  const elapse = (ms: number) => new Promise<void>((resolve) => world.after(ms, resolve));
  const open = (via: ClusterHandle) => via.store('s', definition, { encoding: 'json' });
  const client = await cluster.run(open(await cluster.connect('x', [...'abcd'])));
  const hasCounters = client.guarantees.conditions;
  for (const key of hasCounters ? COUNTERS : []) await cluster.run(client.put(key, []));
  // It is never crashed, so that its calls settle.
  const operator = await cluster.add('d', await cluster.member('a'), false);
  const local = await cluster.run(open(operator));

  const acknowledged: string[] = [];
  /** The ids that each counter must list. */
  const counted = new Map(COUNTERS.map((key) => [key, [] as string[]]));
  let transactions = 0;
  let isWriting = true;
  const repeat = async (name: string, write: (id: string) => Promise<unknown>): Promise<void> => {
    for (let serial = 0; isWriting; serial += 1) {
      await write(`${name}${serial}`).catch((error) => {
        if (!EXPECTED.test(error?.code)) throw error;
      });
      await elapse(drawInteger(random, 20, 200));
    }
  };
  const putNew = (store: StoreHandle<unknown>) => async (id: string) => {
    await store.put(`key/${id}`, id);
    acknowledged.push(id);
  };
  const transact = async (id: string): Promise<void> => {
    await local.transaction(async (tx) => {
      for (const { key, value } of await tx.range({ gte: 'm' })) await tx.put(key, [...value, id]);
      const source = (await tx.get('a')) ?? null;
      await Promise.all([tx.put('a', source), tx.put('b', [source, id])]);
    });
    for (const ids of counted.values()) ids.push(id);
    transactions += 1;
  };
  const appendPlainly = async (id: string): Promise<void> => {
    const key = drawOne(random, COUNTERS);
    const { value, version } = (await client.get(key))!;
    await client.put(key, [...value, id], { if: { version } });
    counted.get(key)!.push(id);
  };
  /** A transaction that commits after a put has copied that value of 'a' to 'b', or a later one. */
  const overwritten = new Set<string>();
  const putBlindly = async (id: string): Promise<void> => {
    await client.put('a', id);
    const before = (await client.get('b'))?.value;
    await elapse(30);
    const after = (await client.get('b'))?.value;
    if (before?.[1] !== after?.[1] && overwritten.has(after[0])) {
      throw world.violated('transactions follow puts', `${after} committed after ${id}`, 'x');
    }
    overwritten.add(id);
  };
  const writers = Promise.all([
    repeat('client', putNew(client)),
    repeat('member', putNew(local)),
    ...(hasCounters ? [repeat('t', transact), repeat('p', appendPlainly)] : []),
    ...(hasCounters ? [repeat('b', putBlindly)] : []),
  ]);

  const [info] = await cluster.run(operator.stores.list());
  const holders = info!.shards[0]!.members.filter((id) => id !== 'd');
  const leaver = drawOne(random, holders.length > 0 ? holders : ['a']);
  const pace = { crashEveryMs: 2_500, partitionEveryMs: 4_000, pauseEveryMs: 5_000 };
  const nemesis = chaos(world, { ...pace, nodes: [...'abc'], durationMs: CHAOS_MS });
  const drain = async (): Promise<void> => {
    await elapse(drawInteger(random, 0, CHAOS_MS / 2));
    // A drain is refused while the only member that could take over is down.
    const isRefused = (error: { code?: string }): boolean => {
      if (error.code !== 'CLUSTER_UNSAFE_CHANGE') throw error;
      return true;
    };
    while (await operator.stores.drain(leaver).then(() => false, isRefused)) await elapse(200);
  };
  const draining = drain();
  await cluster.run(
    Promise.race([writers, draining.then(() => elapse(CHAOS_MS)), elapse(CHAOS_MS)]),
  );
  nemesis.stop();
  await cluster.run(draining);
  await world.runFor(2_000);
  await cluster.run(operator.remove(leaver));
  world.crash(leaver, { disk: 'lost' });
  await cluster.run(operator.stores.settle());
  isWriting = false;
  await cluster.run(writers);

  const remaining = [...'abcd'].filter((id) => id !== leaver);
  const [final] = await cluster.run(operator.stores.list());
  if (final!.shards.some(({ members }) => members.includes(leaver))) {
    throw world.violated('a removed member holds no replica', JSON.stringify(final), leaver);
  }
  await world.runFor(3_000);
  for (const id of remaining) {
    const stored = await cluster.run(readAll(await cluster.member(id), elapse));
    const lost = acknowledged.filter((one) => stored.get(`key/${one}`) !== one);
    for (const [key, ids] of hasCounters ? counted : []) {
      lost.push(...ids.filter((one) => !(stored.get(key) as string[]).includes(one)));
    }
    if (lost.length > 0) throw world.violated('acknowledged writes stay', `lost ${lost}`, id);
  }
  const { events, crashes } = world.counts();
  return { acknowledged: acknowledged.length, transactions, crashes, events };
}

async function readAll(member: MemberHandle, elapse: (ms: number) => Promise<void>) {
  const store: Kv<unknown, string> = await member.store('s', undefined, { encoding: 'json' });
  for (;;) {
    const stored = new Map<string, unknown>();
    try {
      for await (const { key, value } of scan(store)) stored.set(key, value);
      return stored;
    } catch (error) {
      if (!EXPECTED.test((error as { code: string }).code)) throw error;
      await elapse(500);
    }
  }
}
