/**
 * A cluster member that keeps executing commands and publishing orders, and works on a stream job.
 * It is bundled twice: against a release and against this checkout.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { openBroker, type Topic } from '@ds/broker';
import { type OpenClusterOptions, openCluster } from '@ds/cluster';
import { openEventStore } from '@ds/cluster/services';
import { aggregate, projection } from '@ds/eventstore';
import { openJob, Pipeline, session } from '@ds/streams';

/** `rest` ends the writes, `flush` closes all sessions, and `trim` applies retention to the account. */
export type Command = 'rest' | 'flush' | 'trim' | 'balance' | 'report' | 'exit';

export interface Report {
  /** The number of deposits, by the projection of one aggregate and by that of two. */
  readonly projected: readonly unknown[];
  readonly orders: readonly string[];
  readonly joined: readonly string[];
  /** The orders that are in a session's result, or were late for it. */
  readonly inSessions: number;
  readonly problems: readonly string[];
}

const DAY_MS = 86_400_000;
const [run, options] = JSON.parse(process.argv[2]!) as [string, OpenClusterOptions];
const cluster = await openCluster({ ...options, onProblem() {} });

const account = aggregate('account', {
  initialState: 0,
  snapshotEvery: 5,
  decide: () => ({ type: 'deposited' }),
  evolve: (count) => count + 1,
});
const projections = [[account], [account, { ...account, name: 'card' }]].map((of, at) =>
  projection(`deposits-${at}`, {
    of,
    initialValue: 0,
    project: (model) => model.update('all', (count) => count + 1),
  }),
);
const events = await openEventStore(cluster, { projections, onProblem() {} });

const broker = await openBroker({ journal: cluster.journal });
const orders = await broker.topic<string>('orders', { partitions: 2 });
const customers = await broker.topic<string>('customers', { partitions: 2 });
const joined = await broker.topic<string>('joined');
const sessions = await broker.topic<string | { value: number }>('sessions');
const pipeline = new Pipeline();
const placed = pipeline.stream<string>('orders');
const table = pipeline.table('customers', { versioned: true });
placed.join(table, { type: 'left', late: 'joined' }, (order) => order).to('joined');
placed.window(session(150), { late: 'sessions' }).count().to('sessions');
const ports = { sources: { orders, customers }, sinks: { joined, sessions }, groups: broker };
const job = await openJob({ name: 'shop', pipeline, journal: cluster.journal, ...ports });

/** A restart of the leader can fail a call. */
async function retried(call: () => Promise<unknown>): Promise<void> {
  try {
    await call();
  } catch (error) {
    if (!/^(JOURNAL|BROKER)_(FAILED|UNAVAILABLE)$/.test(Object(error).code)) throw error;
    await retried(call);
  }
}

let isWriting = true;
const writer = (async () => {
  for (let serial = 0; isWriting; serial += 1) {
    const [id, key] = [`${run}-${serial}`, `${run}-${serial % 7}`];
    await retried(() => events.execute(account, 'ada', undefined, { id }));
    process.send!({ deposited: id });
    const timestamp = Date.now() - DAY_MS;
    await retried(() => customers.publish({ key, value: 'row', timestamp }));
    await retried(() => orders.publish({ key, value: id, timestamp }));
    await wait(80);
  }
})();

async function valuesOf<V>(topic: Topic<V>): Promise<V[]> {
  const values: V[] = [];
  for (let partition = 0; partition < topic.partitions; partition += 1) {
    for await (const page of topic.read(partition)) values.push(...page.map(({ value }) => value));
  }
  return values;
}

async function report(): Promise<Report> {
  await job.caughtUp();
  const { position: after } = await events.load(account, 'ada');
  const models = projections.map(async (each) => (await events.model(each, { after })).get('all'));
  const counts = (await valuesOf(sessions)).map((it) => (typeof it === 'string' ? 1 : it.value));
  return {
    projected: await Promise.all(models.map((model) => model.catch(({ code }) => code))),
    orders: await valuesOf(orders),
    joined: (await valuesOf(joined)).filter((value) => value !== 'row'),
    inSessions: counts.reduce((sum, count) => sum + count, 0),
    problems: job
      .status()
      .tasks.flatMap(({ state, lastError }) => (state === 'failed' ? [`${lastError}`] : [])),
  };
}

const COMMANDS: Record<Command, () => Promise<unknown>> = {
  async rest() {
    isWriting = false;
    await writer;
  },
  flush: () =>
    orders.publish([0, 1].map((partition) => ({ key: 'flush', value: 'flush', partition }))),
  async trim() {
    await events.snapshot(account, 'ada');
    return cluster.journal.retain('account/ada', { maxRecords: 6 });
  },
  balance: async () => (await events.load(account, 'ada')).state,
  report,
  async exit() {
    await COMMANDS.rest();
    await job.close();
    await broker.close();
    await cluster.close();
    process.exit(0);
  },
};

process.on('disconnect', () => process.exit(1));
process.on('message', async (command: Command) =>
  process.send!({ answer: (await COMMANDS[command]()) ?? null }),
);
