/**
 * Generated orders by a careless author, with default options and no operator. Steps run in helpers that
 * nobody awaits, lose their replies and then refuse, return what cannot be stored, or meet a bad deploy.
 * The worker crashes, and each id is used again after retention. A ledger outside the worker checks:
 *
 *  1. No order ships after one of its steps has failed, unless the function catches that failure.
 *  2. An order that is reported as undone has no effect left, and was not undone by a bug.
 *  3. An order that completes has had all its effects, although services ignore a key that they know.
 */
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import {
  type Definition,
  NonRetryableError,
  openSagas,
  type SagaContext,
  type Sagas,
  type StepCall,
  saga,
} from '../../src/index.ts';
import { CrashingStore } from './crashes.ts';

const BEHAVIOURS = [
  ...(['works', 'works', 'works', 'works', 'works'] as const),
  ...(['refuses', 'loses its reply and refuses', 'returns a date', 'has a bug'] as const),
];
const STYLES = ['awaited', 'awaited', 'caught', 'caught', 'helper', 'then', 'all'] as const;

interface Step {
  readonly name: string;
  readonly behaviour: (typeof BEHAVIOURS)[number];
  readonly style: (typeof STYLES)[number];
}

interface Order {
  /** Unique in the simulation, unlike the id. */
  readonly label: string;
  readonly steps: readonly Step[];
  readonly pivot: Step;
}

const IDS = ['o1', 'o2', 'o3', 'o4'];
const DAY_MS = 86_400_000;

/** The services, which survive crashes. */
class Ledger {
  /** The effects that exist, as `LABEL STEP`. */
  readonly effects: Set<string> = new Set();
  readonly failed: Set<string> = new Set();
  readonly #keys = new Set<string>();

  run({ label }: Order, { name, behaviour }: Step, { idempotencyKey }: StepCall): unknown {
    const effect = `${label} ${name}`;
    if (behaviour !== 'works') this.failed.add(effect);
    if (behaviour === 'refuses') throw new NonRetryableError('sold out');
    if (behaviour === 'has a bug') throw new ReferenceError('total is not defined');

    const isRepeated = this.#keys.has(idempotencyKey);
    this.#keys.add(idempotencyKey);
    if (!isRepeated) this.effects.add(effect);
    if (behaviour === 'loses its reply and refuses') {
      throw isRepeated ? new NonRetryableError('409') : new Error('socket hang up');
    }
    return behaviour === 'returns a date' ? new Date(0) : effect;
  }

  /** A step that returns a row is undone by the id in that row, so it needs its result. */
  undo({ label }: Order, { name, behaviour }: Step, result: unknown): void {
    if (behaviour !== 'returns a date' || result) this.effects.delete(`${label} ${name}`);
  }
}

export async function runOrders(seed: number): Promise<Record<string, number>> {
  const world = new World({ seed });
  try {
    return await run(world);
  } finally {
    await world.close();
  }
}

async function run(world: World): Promise<Record<string, number>> {
  const random = world.fork('orders');
  const [ledger, medium] = [new Ledger(), new MemoryStore()];
  let boots = 0;
  const worker = world.addNode('worker', (host) => {
    const { clock, random } = host;
    const boot = ++boots;
    const isAlive = (): boolean => boot === boots;
    const store = new CrashingStore(medium, { clock, random, boot, isAlive, survives: isAlive });
    return openSagas({ store, clock, random, sagas: definitionsOf(ledger, host) });
  });
  const settle = async <T>(call: (sagas: Sagas) => Promise<T>): Promise<T> => {
    await world.runUntil(() => worker.state === 'running', { withinMs: 5_000 });
    let isSettled = false;
    const promise = call(worker.handle);
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    await world.runUntil(() => isSettled, { withinMs: 5_000 });
    return promise;
  };

  const counts: Record<string, number> = { completed: 0, compensated: 0, parked: 0, reused: 0 };
  let ids = IDS;
  for (const month of [1, 2]) {
    const orders = ids.map((id) => [id, drawOrder(random, `${id}.${month}`)] as const);
    for (const [id, order] of orders) {
      // An id keeps its kind of saga, so that a builder's keys could recur.
      await settle((sagas) => sagas.startByName(id === 'o1' ? 'built' : 'written', id, order));
    }
    await world.runFor(random() * 100);
    if (random() < 0.5) world.restart('worker');
    await world.runFor(60_000);

    ids = [];
    for (const [id, order] of orders) {
      const { ending, state } = await settle((sagas) => sagas.describe(id));
      const fault = faultOf(ledger, id === 'o1' ? asBuilt(order) : order, ending ?? state);
      if (fault) throw world.violated(fault, JSON.stringify(order), 'worker');
      counts[ending ?? 'parked']! += 1;
      if (ending) ids.push(id);
    }

    if (month === 1) counts.reused = ids.length;
    await world.runFor(40 * DAY_MS);
    world.restart('worker');
  }
  return counts;
}

function drawOrder(random: () => number, label: string): Order {
  const draw = (name: string): Step => {
    return { name, behaviour: drawOne(random, BEHAVIOURS), style: drawOne(random, STYLES) };
  };
  const steps = Array.from({ length: 1 + Math.floor(random() * 3) }, (_, at) => draw(`s${at}`));
  // A declined pivot makes the saga undo steps of every kind.
  const pivot = draw('ship');
  return { label, steps, pivot: random() < 0.3 ? { ...pivot, behaviour: 'refuses' } : pivot };
}

/** The builder's saga has only the first step, and always waits for it. */
function asBuilt(order: Order): Order {
  return { ...order, steps: [{ ...order.steps[0]!, style: 'awaited' }] };
}

function definitionsOf(ledger: Ledger, { clock, random }: NodeEnvironment): Definition[] {
  const call = async (order: Order, step: Step, context: StepCall): Promise<unknown> => {
    await new Promise<void>((resolve) => clock.setTimer(random() * 40, resolve));
    return ledger.run(order, step, context);
  };

  const written = saga('written', async (ctx: SagaContext, order: Order) => {
    for (const step of order.steps) {
      const begin = () =>
        ctx.step(step.name, {
          run: (context) => call(order, step, context),
          compensate: ({ result }) => ledger.undo(order, step, result),
        });
      if (step.style === 'awaited') await begin();
      else if (step.style === 'caught') await begin().catch(() => {});
      else if (step.style === 'helper') void (async () => await begin())();
      else if (step.style === 'then') void begin().then(String);
      else void Promise.all([begin()]);
    }
    await ctx.pivot('ship', { run: (context) => call(order, order.pivot, context) });
  });

  const built = saga<Order>('built')
    .step('s0', {
      run: (context) => call(context.input, context.input.steps[0]!, context),
      compensate: ({ input, result }) => ledger.undo(input, input.steps[0]!, result),
    })
    .pivot('ship', { run: (context) => call(context.input, context.input.pivot, context) });
  return [written, built];
}

function faultOf({ effects, failed }: Ledger, order: Order, outcome: string): string | undefined {
  const { label, steps, pivot } = order;
  const hasEffect = ({ name }: Step): boolean => effects.has(`${label} ${name}`);
  const failures = steps.filter(({ name }) => failed.has(`${label} ${name}`));

  if (hasEffect(pivot) && failures.some(({ style }) => style !== 'caught')) {
    return 'no order ships beside a failure that nothing has caught';
  }
  if (outcome === 'compensated') {
    if ([...steps, pivot].some(hasEffect)) return 'an undone order has no effect left';
    const isBug = ({ behaviour }: Step): boolean => behaviour === 'has a bug';
    const causes = failed.has(`${label} ship`) ? [...failures, pivot] : failures;
    return causes.every(isBug) ? 'a bug undoes no order' : undefined;
  }
  if (outcome === 'completed') {
    const working = [...steps, pivot].filter(({ behaviour }) => behaviour === 'works');
    return working.every(hasEffect) ? undefined : 'a completed order has had its effects';
  }

  const isFlawless = [...steps, pivot].every(({ behaviour }) => behaviour === 'works');
  // A pivot that has a bug is retried for forty minutes before it parks.
  const isStopped = outcome === 'parked' || pivot.behaviour === 'has a bug';
  return isStopped && !isFlawless ? undefined : 'an order ends, or is parked for a reason';
}
