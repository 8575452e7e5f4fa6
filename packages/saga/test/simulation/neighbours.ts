/**
 * Ordinary orders run beside generated *neighbours* (neighbour-programs.ts): sagas that are slow,
 * parked or flooded, or that meet values at each limit of size and depth. It checks:
 *  1. Each order has the outcome that it would have alone, also after all workers have restarted.
 *  2. No order is late by more than `MAX_DELAY_MS`. The exception is in docs/known-limits.md: a
 *     committed request waits behind a flood of committed requests in its lane.
 *  3. Nothing keeps retrying an append that the journal can never take.
 *  4. Each neighbour ends, waits or is parked, and can still be described.
 */
import { checkJson } from '@ds/internal';
import { type Journal, openJournal, type StreamWrite } from '@ds/journal';
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { openSagas, SagaError, type Sagas, saga } from '../../src/index.ts';
import { laneOf } from '../../src/store/request-receipts.ts';
import { SharedIndex } from '../shared-index.ts';
import { distant } from './distant-journal.ts';
import {
  type Caller,
  FLOOD_SIGNALS,
  MAX_APPEND_LENGTH,
  NEIGHBOURS,
  neighbourSagas,
  SLOW_MS,
} from './neighbour-programs.ts';
import { Outboxes } from './outboxes.ts';

/** Counts of what a run has reached, such as the neighbours of each kind. */
export type NeighboursRun = Record<string, number>;

const KINDS = Object.keys(NEIGHBOURS);
const TIMEOUT_MS = 1_000;
/** Two workers that compete for the requests rest for a second at a time. */
const MAX_DELAY_MS = 3_000;
/** The time for one request of a flood: about twenty round trips. */
const REQUEST_MS = 100;

const order = saga('order', async (ctx, item: string) => {
  const reserved = await ctx.step('reserve', { run: () => `reserved ${item}` });
  ctx.progress(reserved);
  return `${reserved}, ${(await ctx.receive('paid', { timeoutMs: TIMEOUT_MS })) ?? 'unpaid'}`;
});

export async function runNeighbours(seed: number): Promise<NeighboursRun> {
  const world = new World({ seed });
  const reached: NeighboursRun = {};
  const count = (what: string): void => void (reached[what] = (reached[what] ?? 0) + 1);
  const { warn } = console;
  console.warn = () => count('warnings');
  try {
    let outcome: { error?: unknown } | undefined;
    world.addNode('all', (environment) => {
      run(world, environment, count).then(
        () => (outcome = {}),
        (error) => (outcome = { error }),
      );
    });
    await world.runUntil(() => outcome !== undefined, { withinMs: 300_000 });
    if (outcome!.error !== undefined) throw outcome!.error;
    return reached;
  } finally {
    console.warn = warn;
    await world.close();
  }
}

/** A model of a cluster, or of a database, which also has transaction steps. */
async function deploy(environment: NodeEnvironment, count: (what: string) => void) {
  const { clock, random } = environment;
  const elapse = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));
  const isDatabase = random() < 0.6;
  const store = new MemoryStore();
  const embedded = await openJournal({ store, clock });
  const outboxes = new Outboxes(embedded, environment);
  outboxes.hasOutages = false;

  /** The streams of each append that has exceeded a limit. */
  const rejected: string[] = [];
  const checkLimits = (writes: readonly StreamWrite[]): void => {
    try {
      for (const { data = null } of writes.flatMap(({ records }) => records))
        checkJson('data', data);
      if (JSON.stringify(writes).length > MAX_APPEND_LENGTH) throw new RangeError('too large');
    } catch (error) {
      count('appends over a limit');
      rejected.push(
        writes
          .map(({ stream, records }) => `${records.map(({ type }) => type)} to ${stream}`)
          .join(' and '),
      );
      throw error;
    }
  };

  const open = (isWorker: boolean): Promise<Sagas> => {
    const remote = distant(embedded, environment);
    const append: Journal['append'] = async (writes, options) => {
      checkLimits(writes);
      const { step, kept } = Object(writes[0]!.records[0]?.data);
      if (kept && step === 'slow') {
        count('slow transactions');
        await elapse(SLOW_MS);
      }
      return remote.append(writes, options);
    };
    const request = async (tx: object, writes: readonly StreamWrite[]): Promise<unknown> => {
      checkLimits(writes);
      return isDatabase ? remote.append(writes) : outboxes.methods.appendOnceIn(tx, writes);
    };
    const outbox = isDatabase
      ? { appendIn: request }
      : { ...outboxes.methods, appendOnceIn: request };
    return openSagas({
      journal: { ...remote, ...outbox, append },
      index: isDatabase ? new SharedIndex(store) : undefined,
      sagas: isWorker ? [order, ...neighbourSagas(elapse)] : [],
      clock,
      random,
    });
  };

  const commit = <T>(
    call: (options: { transaction: object }) => Promise<T>,
    shard: string,
  ): Promise<T> =>
    isDatabase
      ? call({ transaction: {} })
      : outboxes.transaction(shard, (transaction) => call({ transaction }));
  return { isDatabase, rejected, elapse, open, commit };
}

async function run(
  world: World,
  environment: NodeEnvironment,
  count: (what: string) => void,
): Promise<void> {
  const random = world.fork('people');
  const { isDatabase, rejected, elapse, open, commit } = await deploy(environment, count);
  const workers = [await open(true), ...(random() < 0.4 ? [await open(true)] : [])];
  const web = await open(false);

  const neighbours = Array.from({ length: 4 }, (_, at) => ({
    id: `neighbour-${at}`,
    // The seeds take turns, so that any six reach every kind. Floods are costly, so there is at most one.
    kind:
      at === 0
        ? KINDS[world.seed % KINDS.length]!
        : drawOne(
            random,
            KINDS.filter((kind) => kind !== 'flooding'),
          ),
    route: drawOne(random, ['worker', 'client', 'transaction', 'transaction']),
    details: [] as unknown[],
  }));
  const check = (holds: boolean, invariant: string, detail: unknown): void => {
    if (holds) return;
    const scene = JSON.stringify({ isDatabase, workers: workers.length, neighbours });
    throw world.violated(invariant, `${detail}; ${scene}`, 'all');
  };

  const disturb = async ({ id, kind, route, details }: (typeof neighbours)[number]) => {
    const send: Caller['send'] = async (call) => {
      try {
        if (route === 'transaction') await commit((options) => call(web, options), 'b');
        else await call(route === 'worker' ? workers[0]! : web, {});
      } catch (error) {
        const isClear =
          error instanceof SagaError || /too large|nested|invalid/.test(String(error));
        check(isClear, 'a call is rejected with its cause', error);
      }
    };
    count(kind);
    await elapse(random() * 1_000);
    const note = (detail: unknown): void => void details.push(detail);
    await NEIGHBOURS[kind]!({
      id,
      random: world.fork(id),
      hasTransactionSteps: isDatabase,
      send,
      elapse,
      note,
    });
  };

  let serial = 0;
  const buy = async (afterMs: number): Promise<void> => {
    // Half of the orders share the lane of a neighbour's requests.
    const lane = random() < 0.5 ? laneOf(drawOne(random, neighbours).id) : undefined;
    let id = `order-${++serial}`;
    while (lane && laneOf(id) !== lane) id = `order-${++serial}`;
    const [isCommitted, isPaid] = [random() < 0.6, random() < 0.5];
    const isBehindFlood = neighbours.some(
      (each) =>
        each.kind === 'flooding' && each.route === 'transaction' && laneOf(each.id) === laneOf(id),
    );
    const floodMs = isCommitted && isBehindFlood ? 2 * FLOOD_SIGNALS * REQUEST_MS : 0;
    const limitMs = (isPaid ? 0 : TIMEOUT_MS) + MAX_DELAY_MS + floodMs;

    const place = async (options: object) => {
      const started = await web.startByName('order', id, id, options);
      if (isPaid) await web.signal(id, 'paid', 'paid', options);
      return started;
    };
    const asksById = random() < 0.3;
    await elapse(afterMs);
    const result = (isCommitted ? commit(place, 'a') : place({})).then((started) =>
      asksById ? web.result(id) : started.result(),
    );
    const outcome = await Promise.race([result.catch(String), elapse(limitMs)]);
    const title = JSON.stringify({ id, isCommitted, isPaid, asksById, sharesLane: !!lane });
    check(outcome !== undefined, 'no saga holds up another', `${title} took over ${limitMs} ms`);
    const expected = `reserved ${id}, ${isPaid ? 'paid' : 'unpaid'}`;
    check(outcome === expected, "no saga changes another's outcome", `${title}: ${outcome}`);
    count('orders');
  };
  const shop = (orders: number, withinMs: number) =>
    Array.from({ length: orders }, () => buy(random() * withinMs));

  await Promise.all([...neighbours.map(disturb), ...shop(6, 4_000)]);
  await elapse(2 * SLOW_MS);

  await Promise.all(workers.map((worker) => worker.close()));
  await open(true);
  await elapse(1_000);
  await Promise.all(shop(2, 1_000));
  // A new worker tries each parked saga once.
  await elapse(5_000);
  rejected.length = 0;
  await elapse(11_000);
  check(rejected.length === 0, 'no loop retries a final error', rejected.at(-1));

  for (const { id } of neighbours) {
    const state = await web.describe(id).then(
      (status) => status.state,
      (error) => error.code ?? String(error),
    );
    const isAtRest = ['ended', 'waiting', 'parked', 'SAGA_NOT_FOUND'].includes(state);
    check(isAtRest, 'a neighbour comes to rest', `${id} is ${state}`);
  }
}
