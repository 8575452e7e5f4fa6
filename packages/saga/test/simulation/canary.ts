/**
 * A canary: two workers have a patch, and two lack it. One of the first two is never disturbed, while the
 * others crash, pause and close. All have few slots, so they take each other's sagas, and lose replies.
 *
 *  1. No saga is parked, so every caller that waits gets its result.
 *  2. A worker without the patch runs no step that follows a recorded patch.
 *  3. A step that allows one attempt runs at most once, and a compensated saga keeps no effect.
 *  4. No saga is passed to a worker that has passed it on, nor stolen by one.
 */
import { openJournal } from '@ds/journal';
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { type Definition, openSagas, type Sagas, saga, throttle } from '../../src/index.ts';
import { distant } from './distant-journal.ts';

export type CanaryRun = Record<'hand-overs' | 'faults' | 'undone', number>;

const WORKERS = ['steady', 'new', 'old-1', 'old-2'];
const ORDERS = 24;
const LEASE_MS = 1_500;
const carrier = throttle('carrier', { limit: 10, per: 'second' });

export async function runCanary(seed: number): Promise<CanaryRun> {
  const world = new World({ seed });
  try {
    return await canary(world);
  } finally {
    await world.close();
  }
}

async function canary(world: World): Promise<CanaryRun> {
  const random = world.fork('canary');
  const counts: CanaryRun = { 'hand-overs': 0, faults: 0, undone: 0 };
  const faults: string[] = [];
  /** The steps that have run, as `ID STEP`, and those of them that are not undone. */
  const [called, effects] = [new Set<string>(), new Set<string>()];

  const orderOf = ({ clock }: NodeEnvironment, hasPatch: boolean): Definition =>
    saga('order', async (ctx) => {
      const id = ctx.sagaId;
      const step = (name: string, options = {}) =>
        ctx.step(name, {
          async run() {
            const call = `${id} ${name}`;
            if (!hasPatch && called.has(`${id} screen`)) faults.push(`${call} ran on old code`);
            if (name === 'ship' && called.has(call)) faults.push(`${call} ran twice`);
            called.add(call);
            effects.add(call);
            await new Promise<void>((resolve) => clock.setTimer(random() * 400, resolve));
          },
          compensate: () => effects.delete(`${id} ${name}`),
          ...options,
        });
      await step('reserve');
      if (hasPatch && ctx.patched('screen')) await step('screen');
      await ctx.receive('address');
      await step('pack');
      await ctx.receive('paid');
      await step('invoice');
      await Promise.all([step('label', { throttle: carrier }), ctx.sleep(300)]);
      await step('ship', { retry: { attempts: 1 } });
    });

  const store = new MemoryStore();
  const database = world.addNode('database', ({ clock }) => openJournal({ store, clock }));
  await world.runFor(1);
  const open = (id: string) =>
    world.addNode(id, async (host) => {
      const { clock, random } = host;
      const isWorker = id !== 'web';
      let losesReplies = false;
      const journal = distant(database.handle, host, () => losesReplies && random() < 0.01);
      const sagas = await openSagas({
        ...{ journal: { ...journal, store: null }, clock, random, onProblem() {} },
        ...{ leaseMs: LEASE_MS, maxRunning: id.startsWith('old') ? 2 : 1 },
        sagas: isWorker ? [orderOf(host, !id.startsWith('old'))] : [],
      });
      losesReplies = isWorker;
      return sagas;
    });
  const nodes = [...WORKERS, 'web'].map(open);
  await world.runUntil(() => nodes.every(({ state }) => state === 'running'), { withinMs: 60_000 });
  const web: Sagas = nodes.at(-1)!.handle;

  // Signals come in bursts, which fill the new workers. So a saga can be stolen after each of them.
  const startMs = world.now;
  const burstAt = (atMs: number): Promise<void> =>
    new Promise((resolve) => {
      world.after(Math.max(0, startMs + atMs - world.now) + random() * 500, resolve);
    });

  async function serve(id: string): Promise<void> {
    const run = await web.startByName('order', id);
    const ending = run.result().catch((error) => error.code);
    await burstAt(5_000);
    await web.signal(id, 'address');
    await burstAt(10_000);
    await (random() < 0.2 ? web.cancel(id) : web.signal(id, 'paid'));

    const code = await ending;
    if (code !== undefined && code !== 'SAGA_COMPENSATED') faults.push(`${id} ended with ${code}`);
    const kept = [...effects].filter((call) => call.startsWith(`${id} `));
    if (code === 'SAGA_COMPENSATED' && kept.length > 0) faults.push(`${id} has kept ${kept}`);
    counts.undone += Number(code !== undefined);

    const passedOn = new Set<string>();
    let owner = '';
    for await (const event of web.history(id)) {
      if (event.type !== 'started' && event.type !== 'resumed') continue;
      if ('lacksPatch' in event) {
        if (passedOn.has(event.by)) faults.push(`${id} was passed back to ${event.by}`);
        passedOn.add(owner);
        counts['hand-overs'] += 1;
      } else if (passedOn.has(event.by) && counts.faults === 0) {
        faults.push(`${id} was taken back by ${event.by}`);
      }
      owner = event.by;
    }
  }

  function disturb(id: string): void {
    if (world.node(id).state !== 'running') return;
    counts.faults += 1;
    const kind = drawOne(random, ['crash', 'pause', 'close'] as const);
    if (kind === 'crash') world.crash(id);
    else if (kind === 'pause') world.pause(id);
    else void world.node<Sagas>(id).handle.close({ graceMs: 500 });
    world.after(1_000 + random() * LEASE_MS, () =>
      kind === 'pause' ? world.resume(id) : world.restart(id),
    );
  }

  // Some runs have no faults, because only there does every takeover show a theft.
  for (const atMs of random() < 0.3 ? [] : [2_000, 6_000, 11_000]) {
    world.after(atMs, () => disturb(drawOne(random, ['new', ...WORKERS.slice(1)])));
  }
  let unended = ORDERS;
  for (let n = 0; n < ORDERS; n += 1) {
    serve(`o${n}`).then(
      () => (unended -= 1),
      (error: Error) => faults.push(error.message),
    );
    await world.runFor(random() * 200);
  }

  await world.reaches(() => unended === 0 || faults.length > 0, { withinMs: 60_000 });
  if (faults.length > 0 || unended > 0) throw new Error(faults[0] ?? `${unended} never ended`);
  return counts;
}
