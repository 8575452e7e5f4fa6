import { saga } from '@ds/saga';
import { seededRandom } from '@ds/sim';
import { backupStores } from '../../src/admin.ts';
import type { ClusterHandle, MemberHandle } from '../../src/index.ts';
import { openCache, openQueue, openRateLimiter, openSagas, openTopic } from '../../src/services.ts';
import { collect } from '../backup/contents.ts';
import { CHANGES, type CommandContext, REQUESTS } from '../operations/commands.ts';
import { Operator } from '../stores/operator.ts';
import { OneMemberSite } from './site.ts';

type Step = () => Promise<unknown>;
/** By step: how long it took, or why it failed. */
type Outcomes = Map<string, number | string>;
type Methods<T> = {
  [K in keyof T]-?: T[K] extends (...given: never) => unknown ? K : never;
}[keyof T] &
  string;

const GRACE_MS = 60_000;
const TOPOLOGIES = ['raft', 'single-leader', 'chain', 'multi-leader', 'leaderless'] as const;
const IDS = ['1', '2', '3', '4', '5', '6'];
const order = saga('order').step('ship', { run: () => 'shipped', compensate: null });

export interface Comparison {
  readonly steps: number;
  /** The steps that fail beside a dead member, and so are not compared. */
  readonly impossible: readonly string[];
  /** The steps that fail, or take a minute longer, only beside a stuck member. */
  readonly harmed: readonly string[];
}

export async function compareStuckWithDead(
  seed: number,
  fault: 'files' | 'hang',
  leads: boolean,
): Promise<Comparison> {
  const outcomesOf = async (isOff: boolean): Promise<Outcomes> => {
    await using site = new OneMemberSite(seed, fault, leads);
    return await runSteps(site, seed, isOff);
  };
  const [dead, stuck] = [await outcomesOf(true), await outcomesOf(false)];
  const [impossible, harmed]: [string[], string[]] = [[], []];
  for (const [name, deadMs] of dead) {
    const outcome = stuck.get(name)!;
    if (typeof deadMs === 'string') impossible.push(name);
    else if (typeof outcome === 'string' || outcome > deadMs + GRACE_MS)
      harmed.push(`${name}: ${outcome}`);
  }
  return { steps: dead.size, impossible, harmed };
}

async function runSteps(site: OneMemberSite, seed: number, isOff: boolean): Promise<Outcomes> {
  const { network, victim } = site;
  const { world } = network;
  await site.start();
  const client = await network.client('x');
  const takeovers = await involveVictim(site);
  await site.inject();
  if (isOff) world.crash(victim);
  const calls = [
    ...Object.entries(takeovers),
    ...named('member', sharedCalls(site.other)),
    ...named('client', sharedCalls(client)),
    ...named('member', memberCalls(site.other)),
  ];
  const outcomes: Outcomes = new Map();
  const attempt = async (name: string, step: Step): Promise<void> => {
    const startMs = world.now;
    try {
      // A call may fail while the victim hands over.
      await step().catch(async (error) => {
        if (!/^KV_(UNAVAILABLE|UNCERTAIN)$/.test(error.code)) throw error;
        await world.runFor(10_000);
        await step();
      });
      outcomes.set(name, world.now - startMs);
    } catch (error) {
      outcomes.set(name, String(error).split('\n')[0]!);
    }
  };
  for (const [name, call] of calls) await attempt(name, () => network.run(call()));
  site.check(isOff || !network.at(victim).status().isHealthy, 'the victim is stuck', victim);
  for (const [name, command] of named('command', commands(site, seed)))
    await attempt(name, command);
  return outcomes;
}

function named(prefix: string, steps: Record<string, Step>): [string, Step][] {
  return Object.entries(steps).map(([name, step]) => [`${prefix} ${name}`, step]);
}

/** Gives the victim every role, and returns the steps that need another member to take one over. */
async function involveVictim(site: OneMemberSite): Promise<Record<string, Step>> {
  const { network, other } = site;
  const victim = network.at(site.victim);
  for (const topology of TOPOLOGIES) await network.run(other.store(topology, { topology }));
  for (const store of ['raft', 'single-leader'])
    await network.run(other.stores.promote(store, victim.self));
  await network.run(other.stores.alter('s', { indexes: { byN: { fields: 'n' } } }));
  await network.run(other.objects('o'));
  const done = new Set<string>();
  const serve = async (member: MemberHandle) => {
    // The victim's workers fail. What counts is that the work gets done.
    const options = { onError: () => {} };
    const queue = await openQueue<string>(member, 'jobs');
    queue.work(({ data }) => void done.add(`job ${data}`), options);
    const topic = await openTopic(member, 'events', { partitions: 2 });
    topic.consume(
      'all',
      (messages) => {
        for (const { key } of messages) done.add(`message ${key}`);
      },
      options,
    );
    return { queue, topic, sagas: await openSagas(member, [order]) };
  };
  await network.run(serve(victim));
  const { queue, topic, sagas } = await network.run(serve(other));
  let release = (): void => {};
  void Promise.allSettled([
    other.lock('report', () => new Promise<void>((end) => (release = end))),
  ]);
  await network.world.runFor(500);
  void Promise.allSettled([
    victim.lock('report', () => {}),
    victim.lead('billing', () => {}, { holdUntilAborted: true }),
  ]);
  await network.world.runFor(1_000);
  const untilDone = async (kind: string, send: (id: string) => Promise<unknown>): Promise<void> => {
    for (const id of IDS) await send(id);
    while (!IDS.every((id) => done.has(`${kind} ${id}`))) {
      await new Promise<void>((resolve) => network.world.after(100, resolve));
    }
  };
  return {
    'a lock behind the victim': async () => {
      await other.put('note', 1);
      release();
      await other.lock('report', () => {});
    },
    "the victim's job": () => other.lead('billing', () => {}, { holdUntilAborted: false }),
    queue: () => untilDone('job', (id) => queue.add(id)),
    topic: () => untilDone('message', (key) => topic.publish({ key, value: 1 })),
    sagas: () => Promise.all(IDS.map(async (id) => (await sagas.start(order, id)).result())),
  };
}

/** The type requires an entry for each method, so a new one cannot be forgotten. */
function sharedCalls(
  cluster: ClusterHandle,
): Record<Exclude<Methods<ClusterHandle>, 'close'>, Step> {
  const { self } = cluster;
  const use = (name: string) => async (): Promise<void> => {
    const store = await cluster.store(name);
    await store.put(self, '1');
    await store.get(self);
    await store.range();
    await store.delete(self);
  };
  const services: Record<string, Step> = {
    ...Object.fromEntries(TOPOLOGIES.map((name) => [name, use(name)])),
    transaction: async () =>
      (await cluster.store('raft')).transaction((tx) => tx.put('t', new Uint8Array(1))),
    snapshot: async () => (await (await cluster.store('raft')).snapshot()).close(),
    kv: () => cluster.kv.put('key', '1').then(() => cluster.kv.get('key')),
    journal: () => cluster.journal.append([{ stream: 'log', records: [{ type: 'note' }] }]),
    cache: async () => {
      const cache = await openCache(cluster, 'prices', { ttlMs: 60_000 });
      await cache.fetch('tea', async () => 4);
      await cache.delete('tea');
    },
    limiter: async () =>
      (await openRateLimiter(cluster, 'logins', { limit: 5, per: 'minute' })).decide('ada'),
  };
  return {
    put: () => cluster.put('key', 1, { ttlMs: 600_000 }),
    get: () => cluster.get('key'),
    entry: () => cluster.entry('key'),
    entries: () => cluster.entries('key'),
    watch: async () => {
      for await (const _ of cluster.watch('key')) break;
    },
    batch: () => cluster.batch([{ type: 'put', key: 'other', value: 1 }]),
    delete: () => cluster.delete('key'),
    lock: () => cluster.lock('free', () => {}),
    tryLock: () => cluster.tryLock('free', () => {}),
    lockHolder: () => cluster.lockHolder('free'),
    lead: () => cluster.lead('free', () => {}, { holdUntilAborted: false }),
    store: () => cluster.store(`of-${self}`, { topology: 'raft' }),
    ...services,
  };
}

/** The commands call the other methods of a member and of its `stores`. */
function memberCalls(member: MemberHandle): Record<string, Step> {
  return {
    backup: () => collect(member.backup()),
    objects: async () => {
      const objects = await member.objects('o');
      await objects.put('photo', new Uint8Array(100_000));
      await (await objects.get('photo'))!.text();
    },
    'backup of stores and objects': () => collect(backupStores(member)),
    settle: () => member.stores.settle(),
  };
}

function commands(site: OneMemberSite, seed: number): Record<string, Step> {
  const { network, other, victim } = site;
  const operator = new Operator(network, other.self, GRACE_MS);
  const run: CommandContext['run'] = async (name, given) => void (await operator.run(name, given));
  const context = {
    cluster: network,
    member: other,
    random: seededRandom(seed, 'commands'),
    replica: other.self,
    run,
  };
  const token = { name: 'create-token', grants: ['read:key:other'] };
  const { 'add-member': _, drain, rebuild, ...changes } = CHANGES;
  const bound = (all: Record<string, typeof drain>): Record<string, Step> =>
    Object.fromEntries(
      Object.entries(all).map(([name, command]) => [name, () => command({ ...context, name })]),
    );
  return {
    ...bound(REQUESTS),
    'repair of a leaderless store': () => run('repair', { store: 'leaderless' }),
    grant: () => run('grant', token),
    ungrant: () => run('ungrant', token),
    'revoke-token': () => run('revoke-token', { name: token.name }),
    ...bound(changes),
    drop: () => run('drop', { store: 'of-x' }),
    'add-member': () => {
      network.start('d');
      return run('add-member', { member: 'd' });
    },
    // One of the two moves the victim's replicas.
    ...(seed % 2 === 0 && { 'drain the victim': () => run('drain', { member: victim }) }),
    'remove-member': () => run('remove-member', { member: victim, wait: true }),
    ...bound({ rebuild }),
    undrain: () => run('undrain', { member: other.self }),
    handOver: () => network.run(other.stores.handOver()),
  };
}
