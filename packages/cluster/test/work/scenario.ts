/**
 * One seeded run of a shop whose transactions add jobs and publish messages, while the store is
 * resharded and backed up, and members crash, pause and are cut off. It checks:
 *  1. Each committed order has one job and one message in the journal, and no other order has any.
 *  2. Messages with one key are in the order of their commits.
 *  3. A job that completes in a transaction has its result exactly once, however often it is delivered.
 *  4. A snapshot has the total of the bank, and the same data when it is read again later.
 *  5. A backup is one instant: its orders are exactly those with a message in its journal, and
 *     counters that advance in lockstep in two stores and the journal differ by at most one.
 *  6. A job is found as soon as its transaction has committed, also by another process.
 *  7. Dropping a store loses none of its jobs or saga starts, and a signal from another store follows
 *     its start.
 */
import { ManualClock } from '@ds/clock/memory';
import type { JournalRecord } from '@ds/journal';
import { openReplicatedJournal } from '@ds/journal/machine';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { saga } from '@ds/saga';
import { chaos, drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { backupStores, extractClusterState } from '../../src/admin.ts';
import type { ClusterHandle, StoreChanges } from '../../src/index.ts';
import { readBackup, verifyBackup } from '../../src/member/state-backup/state-format.ts';
import { openQueue, openSagas, openTopic } from '../../src/services.ts';
import { collect, contentsOf } from '../backup/contents.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const CHAOS_MS = 2_500;
/** A backup yields its magic number and its manifest, and then takes its cut. */
const CHUNKS_BEFORE_CUT = 2;
const EXPECTED = /^(KV_(UNAVAILABLE|UNCERTAIN|CLOSED)|TXN_(UNAVAILABLE|TIMEOUT)|JOURNAL_FAILED)$/;
const ALTERATIONS: readonly StoreChanges[] = [
  { shards: 3 },
  { shards: 1 },
  { splitAt: ['order/'] },
];
const JSON_VALUES = { encoding: 'json' } as const;

export interface WorkRun {
  readonly orders: number;
  readonly redeliveries: number;
  readonly snapshots: number;
  readonly backups: number;
  readonly approvals: number;
  /** Of the counters that advance in lockstep. */
  readonly steps: number;
  readonly crashes: number;
  readonly events: number;
}

export async function runWork(seed: number): Promise<WorkRun> {
  const random = seededRandom(seed, 'work');
  await using cluster = new SimulatedCluster({ world: { seed } });
  const { world } = cluster;
  const elapse = (ms: number) => new Promise<void>((resolve) => world.after(ms, resolve));
  const check = (holds: boolean, invariant: string, detail: unknown): void => {
    if (!holds) throw world.violated(invariant, JSON.stringify(detail), 'x');
  };
  const open = async (via: ClusterHandle) => ({
    via,
    shop: await via.store('shop', { topology: 'raft', shards: 2 }, JSON_VALUES),
    mails: await openQueue<string>(via, 'mails', {
      leaseMs: 400,
      maxLeaseMs: 400,
      maxAttempts: 3,
      backoff: { initialMs: 1 },
    }),
    events: await openTopic<[string, number]>(via, 'events', { partitions: 1 }),
  });
  const client = await cluster.run(open(await cluster.connect('x')));
  // It is never crashed, so that its calls settle.
  const operator = await cluster.add('d', await cluster.member('a'), false);
  const local = await cluster.run(open(operator));
  const other = await cluster.run(operator.store('other', { topology: 'single' }, JSON_VALUES));

  let isWriting = true;
  const repeat = async (
    name: string,
    maxRestMs: number,
    work: (id: string) => Promise<unknown>,
    goesOn = () => isWriting,
  ) => {
    for (let serial = 0; goesOn(); serial += 1) {
      await work(`${name}${serial}`).catch((error) => {
        if (!EXPECTED.test(error?.code)) throw error;
      });
      await elapse(drawInteger(random, 5, maxRestMs));
    }
  };

  const acknowledged: string[] = [];
  const order =
    ({ shop, mails, events }: typeof client) =>
    async (id: string) => {
      const isAbandoned = random() < 0.15;
      const placing = shop.transaction(
        async (tx) => {
          const sold = ((await tx.get('sold')) ?? 0) + 1;
          await tx.put(`order/${id}`, sold);
          await tx.put('sold', sold);
          await tx.put('a-stock', -sold);
          await mails.add(id, { transaction: tx });
          await events.publish({ key: 'all', value: [id, sold] }, { transaction: tx });
          if (isAbandoned) throw Object.assign(new Error('abandoned'), { code: 'TXN_TIMEOUT' });
        },
        // A short timeout ends some transactions in the middle of their commit.
        { timeoutMs: random() < 0.2 ? drawInteger(random, 5, 60) : undefined },
      );
      await placing.catch((error) => {
        throw error.code === 'TXN_UNCERTAIN'
          ? Object.assign(error, { code: 'TXN_TIMEOUT' })
          : error;
      });
      acknowledged.push(id);
    };

  const approval = saga('approval').signal<'approved', string>('approved');
  const sagas = await cluster.run(openSagas(operator, [approval]));
  const [imports, importsElsewhere] = await cluster.run(
    Promise.all([operator, client.via].map((via) => openQueue<string>(via, 'imports'))),
  );
  const scratch = await cluster.run(operator.store('scratch', { topology: 'single' }, JSON_VALUES));
  const imported: string[] = [];
  let approvals = 0;
  const importOne = async (id: string): Promise<void> => {
    const store = drawOne(random, [scratch, other]);
    const [job, run] = await store.transaction((transaction) =>
      Promise.all([
        imports!.add(id, { transaction }),
        sagas.start(approval, 'approval', undefined, { transaction, reuseId: true }),
      ]),
    );
    imported.push(job);
    // The client may be cut off, and then says so.
    const found = importsElsewhere!.get(job).catch((error) => ({ data: error.code && id }));
    await (store === other ? scratch : other).transaction((transaction) =>
      sagas.signal('approval', 'approved', id, { transaction }),
    );
    const { approved } = await run.result();
    check(approved === id, 'a signal follows its start from another store', [id, approved]);
    check((await found)?.data === id, 'a committed job is found', job);
    approvals += 1;
  };
  const dropScratch = async (): Promise<void> => {
    const jobs = Array.from({ length: 20 }, () => ({ data: 'last' }));
    imported.push(
      ...(await scratch.transaction((transaction) => imports!.addMany(jobs, { transaction }))),
    );
    await operator.stores.drop('scratch');
    const { waiting } = await imports!.counts();
    check(waiting === imported.length, 'a drop delivers the work of its store', [
      waiting,
      imported,
    ]);
  };

  let deliveries = 0;
  const workers = [client, local].map(({ shop, mails }) =>
    mails.work(
      async ({ data: id }, { complete }) => {
        deliveries += 1;
        await shop.transaction(async (tx) => {
          await complete({ transaction: tx });
          await tx.put(`sent/${id}`, ((await tx.get(`sent/${id}`)) ?? 0) + 1);
          // The lease may end before the commit, or after it.
          if (isWriting && random() < 0.15) await elapse(500);
        });
        if (isWriting && random() < 0.3) throw new Error('the handler fails after its commit');
      },
      { concurrency: 4, onError: () => {} },
    ),
  );

  let step = 0;
  const lockstep = async (): Promise<void> => {
    await other.put('step', step + 1);
    await local.shop.put('step', step + 1);
    await operator.journal.append([
      { stream: 'steps', records: [{ type: 'step', id: String(step) }] },
    ]);
    step += 1;
  };
  /** Only a backup can tell the counters apart, so they advance only while it takes its cut. */
  async function* inLockstep(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let isCutting = isWriting;
    let advancing: Promise<void> | undefined;
    let count = 0;
    try {
      for await (const chunk of chunks) {
        count += 1;
        if (count === CHUNKS_BEFORE_CUT) {
          advancing = repeat('', 8, lockstep, () => isCutting);
          // It is awaited below, and must not count as unhandled until then.
          void Promise.allSettled([advancing]);
        } else if (count > CHUNKS_BEFORE_CUT) isCutting = false;
        yield chunk;
      }
    } finally {
      isCutting = false;
      await advancing;
    }
  }

  let snapshots = 0;
  const exportAll = async (): Promise<void> => {
    const expected = [...acknowledged];
    await using snapshot = await drawOne(random, [client, local]).shop.snapshot();
    const read = async () =>
      new Map((await snapshot.range()).entries.map(({ key, value }) => [key, value]));
    const first = await read();
    const orders = [...first.keys()].filter((key) => key.startsWith('order/')).length;
    check(
      orders === (first.get('sold') ?? 0) && orders + (first.get('a-stock') ?? 0) === 0,
      'a snapshot is one instant',
      [...first],
    );
    check(
      expected.every((id) => first.has(`order/${id}`)),
      'a snapshot has acknowledged writes',
      expected,
    );
    await elapse(200);
    check(String([...(await read())]) === String([...first]), 'a snapshot does not change', [
      ...first,
    ]);
    snapshots += 1;
  };

  let backups = 0;
  const backUp = async (): Promise<void> => {
    const bytes = await collect(inLockstep(backupStores(operator)));
    const { shop = {}, other: second = {} } = await contentsOf(bytes);
    const records = await journalOf(await collect(extractClusterState(bytes)));
    const orders = Object.keys(shop).flatMap((key) =>
      key.startsWith('order/') ? key.slice(6) : [],
    );
    checkJournal(records, orders, 'a backup has the work of its orders');
    const steps = [
      Number(second.step ?? 0),
      Number(shop.step ?? 0),
      records.filter(({ stream }) => stream === 'steps').length,
    ];
    check(
      steps[0]! >= steps[1]! && steps[1]! >= steps[2]! && steps[0]! <= steps[2]! + 1,
      'a backup is one instant',
      steps,
    );
    backups += 1;
  };

  function checkJournal(
    records: readonly JournalRecord[],
    orders: readonly string[],
    invariant: string,
  ): void {
    const messages = records.flatMap(({ type, data }) =>
      type === 'message' ? [data as [string, number]] : [],
    );
    const sorted = (ids: readonly string[]) => String(ids.toSorted());
    check(sorted(messages.map(([id]) => id)) === sorted(orders), invariant, [messages, orders]);
    check(
      messages.every(([, sold], at) => sold === at + 1),
      'messages keep the order of their commits',
      messages,
    );
  }

  const pace = {
    crashEveryMs: 1_500,
    partitionEveryMs: 2_500,
    pauseEveryMs: 2_500,
    downMs: 600,
    partitionMs: 900,
  };
  const nemesis = chaos(world, { ...pace, nodes: [...'abc'], durationMs: CHAOS_MS });
  const loops = [
    repeat('c', 250, order(client)),
    repeat('m', 250, order(local)),
    repeat('', 900, exportAll),
    repeat('', 900, backUp),
    repeat('i', 900, importOne),
  ];
  const altering = elapse(drawInteger(random, 0, 1_200)).then(() =>
    operator.stores.alter('shop', drawOne(random, ALTERATIONS)),
  );
  // It is awaited below, unless the run fails before that.
  void Promise.allSettled([altering]);
  await cluster.run(Promise.race([...loops, elapse(CHAOS_MS)]));
  nemesis.stop();
  await cluster.run(Promise.race([...loops, altering]));
  isWriting = false;
  await cluster.run(Promise.all(loops));

  const finish = async (): Promise<number> => {
    await backUp();
    const { mails, shop } = local;
    for (;;) {
      const { waiting, delayed, leased } = await mails.counts();
      if (waiting + delayed + leased === 0) break;
      await elapse(100);
    }
    // Attempts that failed before their commit may have used up a job's three.
    for (const { id, data } of await mails.deadLetters()) {
      if ((await shop.get(`sent/${data}`)) === undefined && (await mails.retry(id)))
        return finish();
    }
    const rows = await shop.transaction((tx) => tx.range());
    const under = (prefix: string) => rows.filter(({ key }) => key.startsWith(prefix));
    const orders = under('order/').map(({ key }) => key.slice(6));
    check(
      acknowledged.every((id) => orders.includes(id)),
      'a commit stays',
      acknowledged,
    );
    const sent = under('sent/').map(({ key, value }) => `${key.slice(5)}:${value}`);
    check(String(sent) === String(orders.map((id) => `${id}:1`)), 'each job has its result once', [
      sent,
      orders,
    ]);
    await backUp();
    const { completed, dead } = await mails.counts();
    check(completed === orders.length && dead === 0, 'jobs equal committed transactions', [
      completed,
      dead,
      orders,
    ]);
    await Promise.all(workers.map((worker) => worker.close()));
    return orders.length;
  };
  const orders = await cluster.run(finish());
  await cluster.run(dropScratch());
  const failure = cluster.alerts.find((alert) => alert.includes('background task failed'));
  check(failure === undefined, 'no background task fails', failure);
  const { events, crashes } = world.counts();
  const redeliveries = deliveries - orders;
  return { orders, redeliveries, snapshots, backups, approvals, steps: step, crashes, events };
}

/** All records of the journal in a backup of a cluster's own state. */
async function journalOf(chunks: readonly Uint8Array[]): Promise<JournalRecord[]> {
  const machine = await openCoordinationMachine({ store: new MemoryStore() });
  await machine.restore(await verifyBackup(chunks, 'state'), readBackup(chunks, 'state'));
  const propose = () => Promise.reject(new Error('a backup is only read'));
  await using journal = openReplicatedJournal({
    machine,
    clock: new ManualClock(),
    propose,
    readIndex: async () => {},
  });
  const records: JournalRecord[] = [];
  for await (const page of journal.read()) records.push(...page);
  return records;
}
