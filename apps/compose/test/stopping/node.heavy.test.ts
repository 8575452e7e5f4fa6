/** A node of many parts closes them one after another, whatever has become of the other nodes. */
import { ClusterCache } from '@ds/cache/cluster';
import { sleep } from '@ds/clock';
import { counter } from '@ds/crdt/document';
import { Rooms } from '@ds/crdt/rooms';
import { applyJournal, openReplicatedJournal } from '@ds/journal/machine';
import { openRaftMember } from '@ds/raft';
import { openRing } from '@ds/raft/ring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { openSagas, type SagaContext, saga } from '@ds/saga';
import type { NodeEnvironment } from '@ds/sim';
import { openBtreeStore } from '@ds/storage-btree';
import { describe, expect, it } from 'vitest';
import { type Closable, createWorld, DEADLINE, settle, timeout, watchedClock } from './harness.ts';

const members = ['a', 'b', 'c'];
const schema = { count: counter() };
const keys = Array.from({ length: 10 }, (_, at) => `key-${at}`);
const seeds = Array.from({ length: process.env.DS_EXTENDED ? 12 : 1 }, (_, at) => at + 1);

async function openNode({ transport, fileSystem, random, ...host }: NodeEnvironment) {
  const clock = watchedClock(host.clock);
  const ports = { clock, random, onProblem() {} };
  const group = { ...ports, transport, fileSystem, members, segmentBytes: 2 ** 16 };
  const ring = await openRing({ bootstrap: true, ...group, directory: 'ring' });
  const log = await openRaftMember({
    bootstrap: true,
    ...group,
    directory: 'log',
    openStore: openBtreeStore,
    apply: applyJournal,
    applyVersion: '1',
    encoding: 'raw',
  });

  const { machine, propose, readIndex } = log;
  const journal = openReplicatedJournal({ ...ports, machine, propose, readIndex });
  const onRing = { ...ports, transport, view: ring.view };
  const cache = new ClusterCache<number>({ ...onRing, maxEntries: 100 });
  const limiter = new DistributedLimiter({ name: 'requests', ...onRing, limit: 20, per: 'hour' });
  const rooms = new Rooms({ ...ports, transport, journal, access: () => 'read' });
  const job = saga('job', async (ctx: SagaContext) => {
    await ctx.step('work', { run: ({ signal }) => sleep(clock, 300, signal) });
    await ctx.sleep(200);
  });
  const sagas = await openSagas({ ...ports, journal, sagas: [job], leaseMs: 3_000 });

  const seen = { edits: 0 };
  const write = {
    journal: (key: string) => journal.append([{ stream: key, records: [{ type: 'x', data: 1 }] }]),
    sagas: (key: string) => sagas.start(job, key, undefined),
    rooms: (key: string) =>
      rooms.change(key, schema, (draft) => {
        seen.edits += 1;
        draft.count.add(1);
      }),
  };
  const read = {
    journal: (key: string) => journal.head(key),
    sagas: (key: string) => sagas.result(key).then(() => 1),
    rooms: (key: string) => rooms.load(key).then(() => rooms.value(key, schema).count),
  };
  const use = (key: string) =>
    Promise.allSettled([
      ...Object.values(write).map((each) => each(key)),
      cache.fetch(key, () => 1),
      cache.delete(key),
      limiter.decide(key),
    ]);

  /** Returns the errors of the parts. */
  const close = async (options?: { signal: AbortSignal }): Promise<unknown[]> => {
    const parts: Closable[] = [sagas, rooms, journal, cache, limiter, log, ring];
    const errors: unknown[] = [];
    for (const part of parts)
      await Promise.resolve(part.close(options)).catch((error) => errors.push(error));
    return errors;
  };
  return { clock, ring, log, journal, rooms, sagas, seen, write, read, use, close };
}

async function start(seed: number) {
  const world = createWorld(seed);
  const nodes = members.map((id) => world.addNode(id, openNode));
  await world.runFor(4_000 + 137 * seed);
  const [a, b, c] = nodes.map(({ handle }) => handle);
  return { world, nodes: [a!, b!, c!] as const };
}

type Cluster = Awaited<ReturnType<typeof start>>;

/** What happens around node a before it stops. */
const SITUATIONS: Readonly<Record<string, (cluster: Cluster) => unknown>> = {
  'one of three': () => {},
  'the last one': async ({ world, nodes: [, ...others] }) => {
    for (const other of others) await settle(world, other.close({ signal: timeout(world, 5_000) }));
    await world.runFor(1_500);
  },
  'stopped with all others': ({ world, nodes: [, ...others] }) => {
    for (const other of others) void other.close({ signal: timeout(world, 5_000) });
  },
  'beside frozen nodes': async ({ world }) => {
    for (const id of ['b', 'c']) world.pause(id);
    await world.runFor(1_500);
  },
  retired: async ({ world, nodes }) => {
    const { log } = nodes.find((each) => each.log.status().role === 'leader')!;
    const removals = [
      log.node.changeMembers([{ type: 'remove', id: 'a' }]),
      nodes[1].ring.remove('a'),
    ];
    expect((await settle(world, Promise.all(removals))).error).toBeUndefined();
    await world.runFor(3_000);
  },
};

describe.each(Object.entries(SITUATIONS))('a node that is %s', (_, arrange) => {
  it.each(seeds)('closes without a signal if it is idle (seed %i)', async (seed) => {
    const cluster = await start(seed);
    const {
      world,
      nodes: [node],
    } = cluster;
    await settle(world, node.use('first'));
    await world.runFor(1_000);
    await arrange(cluster);

    const { value: errors, tookMs } = await settle(world, node.close());
    expect(errors).toEqual([]);
    expect(tookMs).toBeLessThan(8_000);
    await world.runFor(100);
    expect(node.clock.pending()).toEqual([]);
  });

  it.each(seeds)(
    'closes at the abort of one shared signal if it is busy (seed %i)',
    async (seed) => {
      const cluster = await start(seed);
      const {
        world,
        nodes: [node],
      } = cluster;
      const calls: Promise<unknown>[] = [];
      const call = (): void => {
        calls.push(node.use(`key-${calls.length}`));
        next = world.after(150, call);
      };
      let next = world.after(0, call);
      await world.runFor(600 + 3 * seed);
      await arrange(cluster);
      next.cancel();

      const { value: errors, tookMs } = await settle(
        world,
        node.close({ signal: timeout(world, 5_000) }),
      );
      for (const error of errors!) expect(error).toMatchObject({ cause: DEADLINE });
      expect(tookMs).toBeLessThan(5_500);
      expect((await settle(world, Promise.all(calls))).tookMs).toBeLessThan(100);
      await world.runFor(100);
      expect(node.clock.pending()).toEqual([]);
    },
  );
});

it('a node closes without a signal if a follower of its rooms cannot move its checkpoint', async () => {
  const {
    world,
    nodes: [node],
  } = await start(1);
  await settle(world, node.write.rooms('first'));
  const handle = (): void => void world.partition([['a'], ['b', 'c']]);
  const following = node.rooms.follow({ name: 'search', handle }).catch(({ code }) => code);
  await world.runFor(1_000);

  const { value, tookMs } = await settle(world, Promise.all([node.close(), following]));
  expect(value).toEqual([[], 'CRDT_CLOSED']);
  expect(tookMs).toBeLessThan(8_000);
});

describe.each(['journal', 'rooms', 'sagas'] as const)(
  'with writes to the %s in an outage',
  (part) => {
    async function writeAndCutOff(): Promise<Cluster> {
      const cluster = await start(1);
      const {
        world,
        nodes: [node],
      } = cluster;
      void Promise.allSettled(keys.map((key): Promise<unknown> => node.write[part](key)));
      if (part === 'rooms')
        await world.runUntil(() => node.seen.edits === keys.length, { withinMs: 1_000 });
      world.partition([['a'], ['b', 'c']]);
      await world.runFor(10);
      return cluster;
    }

    it('a plain close flushes them all after 20 s', async () => {
      const {
        world,
        nodes: [node, other],
      } = await writeAndCutOff();
      world.after(20_000, () => world.heal());
      // After their `graceMs`, the sagas leave the appends in flight to the journal.
      const closed = part === 'sagas' ? node.close() : node[part].close();
      const { error, tookMs } = await settle<Promise<unknown>>(world, closed);
      world.crash('a');

      expect(error).toBeUndefined();
      expect(tookMs).toBeGreaterThan(20_000);
      const { value } = await settle(world, Promise.all(keys.map(other.read[part])));
      expect(value).toEqual(keys.map(() => 1));
    });

    it('an abort reports their number', async () => {
      const {
        world,
        nodes: [node],
      } = await writeAndCutOff();
      const closable: Closable = node[part];
      const { error, tookMs } = await settle(
        world,
        closable.close({ signal: timeout(world, 100) }),
      );
      expect(error).toMatchObject({ unconfirmed: keys.length, cause: DEADLINE });
      expect(tookMs).toBeCloseTo(100);
    });
  },
);
