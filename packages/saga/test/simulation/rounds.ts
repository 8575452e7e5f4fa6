/**
 * An endless saga whose worker crashes at a chosen point, while clients send signals and record the
 * accepted ones. Each of those must be consumed once, in order.
 */
import { World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { openSagas, type SagaError, type Sagas, saga } from '../../src/index.ts';
import { type Crash, CrashInjector, CrashingStore, type CrashOutcome } from './crashes.ts';

const SIGNALS = 12;
const LAST = -1;

export async function runRounds({ seed, crashAt }: Crash): Promise<CrashOutcome> {
  const world = new World({ seed });
  const random = world.fork('people');
  const medium = new MemoryStore();
  const doom = new CrashInjector(world, 'program', crashAt);
  /** The signal of each round, which a crash may make the round read again. */
  const read = new Map<string, unknown>();
  const faults: string[] = [];
  const counter = saga<number>('counter')
    .signal('count', { timeoutMs: 40 })
    .step('note', {
      run: ({ results, idempotencyKey }) => {
        const before = read.get(idempotencyKey);
        if (read.has(idempotencyKey) && before !== results.count) {
          faults.push(`${idempotencyKey} read ${before}, and then ${results.count}`);
        }
        read.set(idempotencyKey, results.count);
      },
      compensate: null,
    })
    .choice('more', ({ results }) => (results.count === LAST ? 'no' : 'yes'), {
      yes: (branch) => branch.continueAsNew(({ input }) => input + 1),
      no: (branch) => branch,
    });
  const program = world.addNode('program', async (environment): Promise<Sagas> => {
    const life = doom.lifeOf(environment);
    const { clock } = life;
    const store = new CrashingStore(medium, life);
    const sagas = await openSagas({ store, clock, random: life.random, sagas: [counter] });
    await sagas.start(counter, 'counter', 1);
    return sagas;
  });

  const accepted: number[] = [];
  const unanswered = new Set<number>();
  let isOver = false;
  const send = async (signal: number): Promise<void> => {
    if (program.state !== 'running') return;
    unanswered.add(signal);
    await program.handle.signal('counter', 'count', signal);
    unanswered.delete(signal);
    accepted.push(signal);
  };
  for (let i = 0; i < SIGNALS; i += 1) world.after(5 + random() * 300, () => void send(i));
  const finish = async (): Promise<void> => {
    if (program.state === 'running') {
      const late = (error: SagaError): void => {
        if (error.code !== 'SAGA_NOT_POSSIBLE') throw error;
        isOver = true;
      };
      await program.handle.signal('counter', 'count', LAST).catch(late);
    }
  };
  for (let time = 1; time <= 40; time += 1) world.after(400 + 100 * time, () => void finish());
  try {
    await world.reaches(() => isOver, { withinMs: 5_000 });
    if (!isOver) faults.push('the saga has not ended');
    const counted = [...read.values()].filter((each) => each !== undefined && each !== LAST);
    const certain = counted.filter((each) => !unanswered.has(each as number));
    if (certain.join() !== accepted.join()) faults.push(`accepted ${accepted}, counted ${counted}`);
    if (new Set(counted).size < counted.length) faults.push(`counted twice: ${counted}`);
    const kept = Array.from(medium.range()).length;
    if (kept > 60) faults.push(`it keeps ${kept} entries`);
    return { faults, completed: 1, compensated: 0, moments: doom.moments, crashes: doom.crashes };
  } finally {
    await world.close();
  }
}
