/**
 * Every number that is promised never to repeat, through every way of recovery: back up, go on, recover,
 * and compare. The same state is then recovered a second time, whose numbers must be new too.
 *
 * Three numbers count what is stored, and so do go back: a stream's version, a topic's offset, which is
 * one, and the `attempt` of a job or a saga's step.
 */
import { openBroker } from '@ds/broker';
import { aggregate, openEventStore, projection } from '@ds/eventstore';
import { openSagas, saga } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import { collect } from './contents.ts';
import { RECOVERIES, type Recovery, type Service } from './recoveries.ts';

interface Row {
  /** `rises`: each exceeds all before it. `differs`: none equals one before it. */
  readonly promise: 'rises' | 'differs' | 'never falls';
  /** @default every recovery */
  readonly holdsAfter?: (recovery: Recovery) => boolean;
  issue(service: Service, serial: number): Promise<number | string>;
}

const inClusters = ({ hasCluster }: Recovery): boolean => hasCluster;

const append = async ({ journal }: Service): Promise<number> =>
  (await journal.append([{ stream: 'orders/1', records: [{ type: 'placed' }] }])).position;

/** Runs one job. With `isWaiting`, it was added before, and so may be in the backup. */
async function runJob({ journal, clock, random }: Service, name: string, isWaiting = false) {
  await using broker = await openBroker({ journal, clock, random });
  const queue = await broker.queue(name);
  if (!isWaiting) await queue.add(0);
  const { promise, resolve } = Promise.withResolvers<{ id: string; token: number }>();
  await using _ = queue.work(resolve);
  return await promise;
}

const ROWS: Readonly<Record<string, Row>> = {
  // First, so that its lease is the first append after the recovery.
  'the token of a job that was waiting': {
    promise: 'rises',
    issue: async (service) => (await runJob(service, 'backlog', true)).token,
  },
  'the token of a new job': {
    promise: 'rises',
    issue: async (service) => (await runJob(service, 'tokens')).token,
  },
  "a job's id": { promise: 'differs', issue: async (service) => (await runJob(service, 'ids')).id },
  "a record's position": { promise: 'rises', issue: append },
  "a step's idempotency key, for a saga's id that is used again": {
    promise: 'differs',
    async issue({ journal, clock, random }, serial) {
      const { promise, resolve } = Promise.withResolvers<string>();
      const order = saga('order').step('charge', {
        run: ({ idempotencyKey }) => resolve(idempotencyKey),
        compensate: null,
      });
      await using sagas = await openSagas({ journal, clock, random, sagas: [order] });
      await (await sagas.start(order, `order-${serial}`)).result();
      return await promise;
    },
  },
  "a key's version": {
    promise: 'rises',
    holdsAfter: inClusters,
    issue: ({ cluster }, serial) => cluster!.put('key', serial),
  },
  "a lock's token": {
    promise: 'rises',
    holdsAfter: inClusters,
    issue: ({ cluster }) => cluster!.lock('lock', ({ token }) => token),
  },
  "the epoch of a cluster's ring": {
    promise: 'never falls',
    holdsAfter: inClusters,
    issue: async ({ cluster }) => cluster!.members().epoch,
  },
  ...Object.fromEntries(
    (['raft', 'single-leader', 'chain', 'multi-leader', 'leaderless'] as const).map((topology) => [
      `the version of a key in a ${topology} store`,
      {
        promise: 'differs',
        // `forceNewCluster` recovers no store.
        holdsAfter: ({ hasCluster, isFromDisk }) => hasCluster && !isFromDisk,
        async issue({ cluster }, serial) {
          const store = await cluster!.store(topology, { topology, replicas: 1 });
          return store.put('key', `${serial}`);
        },
      } satisfies Row,
    ]),
  ),
};

/** Calls `visit` before the backup, after it, and after each of two recoveries. */
async function liveThrough(
  recovery: Recovery,
  wallMs: number,
  visit: (service: Service, stage: number) => Promise<void>,
): Promise<void> {
  await using cluster = new SimulatedCluster({ members: [], world: { wallMs } });
  const { world } = cluster;
  const node = world.addNode('a', recovery.found);
  const running = async (): Promise<Service> => {
    await cluster.until(() => node.state === 'running');
    return node.handle;
  };

  await cluster.run(visit(await running(), 0));
  const backup = await cluster.run(collect(node.handle.backup()));
  const copy = node.disk.copy();
  await cluster.run(visit(node.handle, 1));

  for (const stage of [2, 3]) {
    world.crash('a', { disk: 'lost' });
    if (recovery.isFromDisk) node.disk.mount(copy);
    await world.runFor(1_000);
    world.restart('a', (environment) => recovery.recover(environment, backup));
    await cluster.run(visit(await running(), stage));
  }
}

const DATES = { right: Date.UTC(2027, 0, 10), 'years behind': Date.UTC(2001, 0, 1) };

describe.each(Object.entries(RECOVERIES))('after %s', (_, recovery) => {
  const rows = Object.entries(ROWS).filter(([, row]) => row.holdsAfter?.(recovery) ?? true);

  it.each(Object.entries(DATES))('no number repeats, if the date is %s', async (_, wallMs) => {
    const issued = new Map(rows.map(([name]) => [name, [] as (number | string)[]]));
    await liveThrough(recovery, wallMs, async (service, stage) => {
      if (stage === 0) {
        const { journal, clock, random } = service;
        await using broker = await openBroker({ journal, clock, random });
        await (await broker.queue('backlog')).addMany(Array(200).fill({ data: 0 }));
      }
      // The recovered copies use the serials of the lost one.
      const serials = stage === 0 ? [0] : [1, 2];
      for (const [name, { issue }] of rows) {
        for (const serial of serials) issued.get(name)!.push(await issue(service, serial));
      }
    });

    for (const [name, { promise }] of rows) {
      const numbers = issued.get(name)!;
      const expected = [...(promise === 'never falls' ? numbers : new Set(numbers))];
      if (promise !== 'differs') expected.sort((a, b) => Number(a) - Number(b));
      expect.soft(numbers, name).toEqual(expected);
    }
  });

  it('a reader of a lost record is refused, and any other misses nothing', async () => {
    const cursors: number[] = [];
    await liveThrough(recovery, DATES.right, async (service, stage) => {
      const positionsAfter = async (after: number) =>
        (await Array.fromAsync(service.journal.read({ after }))).flat().map((r) => r.position);
      const expectLost = async (): Promise<void> => {
        for (const cursor of cursors.slice(1, stage)) {
          await expect(positionsAfter(cursor)).rejects.toMatchObject({ isHistoryLost: true });
        }
      };

      await expectLost();
      cursors.push(await append(service));
      await expectLost();
      if (stage > 0) expect(await positionsAfter(cursors[0]!)).toEqual([cursors[stage]]);
      expect(await positionsAfter(cursors[stage]! - 1)).toEqual([cursors[stage]]);
    });
  });

  it('local snapshots and read models keep no lost event', async () => {
    const account = aggregate('account', {
      initialState: 0,
      snapshotEvery: 1,
      decide: (amount: number) => ({ type: 'deposited', amount }),
      evolve: (balance, { amount }) => balance + amount,
    });
    const totals = projection('totals', {
      of: account,
      initialValue: 0,
      project: (model, { amount }) => model.update('all', (sum) => sum + amount),
    });
    const store = new MemoryStore();
    await liveThrough(recovery, DATES.right, async ({ journal, clock }, stage) => {
      // Another process gives the lost event's version to a new one, before the reader returns.
      await using other = await openEventStore({ journal, clock, store: new MemoryStore() });
      const { position, state } = await other.execute(account, 'ada', 10 ** stage);
      const problems: unknown[] = [];
      const onProblem = (problem: unknown) => void problems.push(problem);
      await using events = await openEventStore({
        journal,
        clock,
        store,
        onProblem,
        projections: [totals],
      });
      expect((await events.load(account, 'ada')).state).toBe(state);
      expect((await events.model(totals, { after: position })).get('all')).toBe(state);
      expect(problems).toMatchObject(stage > 1 ? [{ isHistoryLost: true }] : []);
    });
  });
});
