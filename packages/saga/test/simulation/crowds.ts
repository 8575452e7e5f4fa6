/**
 * A worker and a client under the traffic of a busy application. Each seed draws who calls, how fast,
 * and which reply is lost. It checks:
 *  1. A steady stream of signals delays no step, transaction or timeout until it ends.
 *  2. A steady stream of callers of `result` or `waitForProgress` leaves none of them waiting.
 *  3. When operators race, a child that has ended never leaves its parent waiting.
 *  4. An operator's action whose reply is lost succeeds, and takes effect once.
 *  5. No process gives out progress once a cancellation has been acknowledged.
 */
import { openJournal } from '@ds/journal';
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { NonRetryableError, openSagas, type Sagas, saga } from '../../src/index.ts';
import { SharedIndex } from '../shared-index.ts';
import { distant } from './distant-journal.ts';

/** Counts of what a run has reached. */
export type CrowdsRun = Record<string, number>;

interface Stage {
  readonly worker: Sagas;
  readonly client: Sagas;
  readonly random: () => number;
  readonly count: (what: string) => void;
  /** The ids of the sagas that have passed their step, transaction or timeout. */
  readonly billed: ReadonlySet<string>;
  elapse(ms: number): Promise<void>;
  /** Loses the reply to the next append that has a record of this type. */
  loseReplyTo(type: string): void;
}

/** A round trip takes 5 ms on average, so a stream is faster than any read, and outlasts many. */
const STREAM = { calls: 250, periodMs: 2 };

export async function runCrowds(seed: number): Promise<CrowdsRun> {
  const world = new World({ seed });
  const reached: CrowdsRun = {};
  const count = (what: string): void => void (reached[what] = (reached[what] ?? 0) + 1);
  try {
    let outcome: { error?: unknown } | undefined;
    world.addNode('all', (environment) => {
      run(environment, count).then(
        () => (outcome = {}),
        (error) => (outcome = { error }),
      );
    });
    await world.runUntil(() => outcome !== undefined, { withinMs: 60_000 });
    if (outcome!.error !== undefined) throw outcome!.error;
    return reached;
  } finally {
    await world.close();
  }
}

async function run(environment: NodeEnvironment, count: Stage['count']): Promise<void> {
  const { clock, random } = environment;
  const store = new MemoryStore();
  const embedded = await openJournal({ store, clock });
  const billed = new Set<string>();
  let lostType: string | undefined;

  const open = (isWorker: boolean): Promise<Sagas> => {
    // A client beside the database signals faster than the worker can read.
    const isNear = !isWorker && random() < 0.5;
    const remote = distant(embedded, isNear ? { clock, random: () => 0 } : environment);
    const append: typeof remote.append = async (writes, options) => {
      const appended = await remote.append(writes, options);
      if (!writes[0]!.records.some(({ type }) => type === lostType)) return appended;
      lostType = undefined;
      throw new Error('the reply is lost');
    };
    const sagas = isWorker ? definitions(billed) : [];
    const index = new SharedIndex(store);
    return openSagas({
      journal: { ...remote, append },
      index,
      sagas,
      clock,
      random,
      onProblem() {},
    });
  };

  const stage: Stage = {
    worker: await open(true),
    client: await open(false),
    random,
    count,
    billed,
    elapse: (ms) => new Promise((resolve) => clock.setTimer(ms, resolve)),
    loseReplyTo: (type) => void (lostType = type),
  };
  for (const event of [steadySignals, steadyWaiters, racingOperators, lostReply, lateProgress]) {
    await event(stage);
  }
}

function definitions(billed: Set<string>) {
  const meter = saga('meter', async (ctx, how: string) => {
    await ctx.receive('usage');
    const run = (): void => void billed.add(ctx.sagaId);
    if (how === 'timeout') await ctx.receive('never', { timeoutMs: 20 });
    await (how === 'transaction' ? ctx.transaction('bill', { run }) : ctx.step('bill', { run }));
    await ctx.receive('never');
  });
  const report = saga('report', async (ctx) => {
    ctx.progress('ready');
    await ctx.step('render', { run() {} });
  });
  const parcel = saga('parcel', async (ctx) => {
    await ctx.pivot('ship', { run() {} });
    throw new Error('no label');
  });
  const delivery = saga('delivery', (ctx) =>
    ctx.child('parcel', parcel, undefined).catch((error) => error.code),
  );
  const refund = saga('refund')
    .pivot('approve', { run() {} })
    .step('pay', {
      run() {
        throw new NonRetryableError('declined');
      },
    })
    .signal('never');
  const checkout = saga('checkout', async (ctx) => {
    ctx.progress('url');
    await ctx.step('notify', {
      run: ({ signal }) =>
        new Promise((resolve) => signal.addEventListener('abort', () => resolve(null))),
    });
  });
  return [meter, report, parcel, delivery, refund, checkout];
}

function anyProcess({ random, worker, client }: Stage): Sagas {
  return drawOne(random, [worker, client]);
}

/** Makes the calls of a stream without awaiting them. */
async function stream(
  { elapse }: Stage,
  call: () => Promise<unknown>,
): Promise<Promise<unknown>[]> {
  const calls: Promise<unknown>[] = [];
  while (calls.length < STREAM.calls) {
    calls.push(call());
    await elapse(STREAM.periodMs);
  }
  return calls;
}

async function untilParked({ client, elapse }: Stage, id: string): Promise<void> {
  while (!(await client.list({ state: 'parked' })).some((entry) => entry.id === id))
    await elapse(5);
}

async function steadySignals(stage: Stage): Promise<void> {
  const how = drawOne(stage.random, ['step', 'transaction', 'timeout']);
  const sender = anyProcess(stage);
  const title = `${how} under signals of the ${sender === stage.worker ? 'owner' : 'client'}`;
  await stage.worker.startByName('meter', 'meter', how);
  const calls = await stream(stage, () => sender.signal('meter', 'usage'));
  if (!stage.billed.has('meter')) throw new Error(`a ${title} has starved`);
  await Promise.all(calls);
  stage.count(title);
}

async function steadyWaiters(stage: Stage): Promise<void> {
  await (await stage.worker.startByName('report', 'report')).result();
  const caller = anyProcess(stage);
  const method = drawOne(stage.random, ['result', 'waitForProgress'] as const);
  let answered = 0;
  const calls = await stream(stage, () => caller[method]('report').then(() => (answered += 1)));
  if (answered < STREAM.calls * 0.8) throw new Error(`only ${answered} calls of ${method} ended`);
  await Promise.all(calls);
}

async function racingOperators(stage: Stage): Promise<void> {
  const { worker, random, elapse } = stage;
  const parent = await worker.startByName('delivery', 'delivery');
  await untilParked(stage, 'delivery/parcel');

  const retrying = anyProcess(stage).retry('delivery/parcel');
  if (random() < 0.5) await elapse(random() * 20);
  const [abandoning] = await Promise.allSettled([
    anyProcess(stage).abandon('delivery/parcel'),
    retrying,
  ]);
  stage.count(`abandon beside retry: ${abandoning.status}`);

  const { ending } = await worker.describe('delivery/parcel');
  if ((ending === 'abandoned') !== (abandoning.status === 'fulfilled')) {
    throw new Error(`abandon was ${abandoning.status}, and the child's ending is ${ending}`);
  }
  if (ending && (await Promise.race([parent.result(), elapse(10_000)])) !== 'SAGA_ABANDONED') {
    throw new Error('a child has ended, and its parent still waits');
  }
}

async function lostReply(stage: Stage): Promise<void> {
  const operator = anyProcess(stage);
  const actions = {
    cancelled: () => operator.cancel('lost'),
    retried: () => operator.retry('lost'),
    skipped: () => operator.skip('lost', 'pay'),
    abandoned: () => operator.abandon('lost'),
  };
  const type = drawOne(stage.random, Object.keys(actions) as (keyof typeof actions)[]);
  await stage.worker.startByName(type === 'cancelled' ? 'checkout' : 'refund', 'lost');
  if (type !== 'cancelled') await untilParked(stage, 'lost');

  stage.loseReplyTo(type);
  await actions[type]();
  let stored = 0;
  for await (const event of operator.history('lost')) stored += Number(event.type === type);
  if (stored !== 1) throw new Error(`one action was ${type} ${stored} times`);
  stage.count(`lost reply: ${type}`);
}

async function lateProgress({ worker, client }: Stage): Promise<void> {
  await worker.waitForProgress(await worker.startByName('checkout', 'checkout'));
  await client.cancel('checkout');
  const given = await worker.waitForProgress('checkout').catch((error) => error.code);
  if (given !== 'SAGA_COMPENSATED') throw new Error(`a cancelled saga has given out ${given}`);
}
