/** Two workers that share a remote journal. */
import { openJournal } from '@ds/journal';
import { SharedIndex } from '../shared-index.ts';
import { distant } from './distant-journal.ts';
import { Harness, type Outcome, type Planted } from './harness.ts';
import type { Life } from './services.ts';

const LEASE_MS = 1_500;
/** Heartbeats never stop, so the simulation needs a time limit. */
const WITHIN_MS = 3_600_000;

/**
 * Pauses the first worker, possibly for longer than its lease, so that the second takes over. The
 * first then dies, or resumes and must be fenced off.
 */
export async function runFailover(seed: number, planted: Planted = {}): Promise<Outcome> {
  const stage = new Harness(seed, planted);
  const { world, random } = stage;
  const join = await database(stage);
  join('first', 1);
  await world.runFor(random() * 200);
  const isEarly = random() < 0.5;
  if (isEarly) join('second', 2);
  await world.runFor(random() * 200);
  world.pause('first');
  await world.runFor(100);
  if (!isEarly) join('second', 2);
  await world.runFor(random() * 10 * LEASE_MS);
  if (random() < 0.5) world.resume('first');
  else world.crash('first');
  try {
    return await stage.end({ forgives: 1, withinMs: WITHIN_MS });
  } finally {
    await world.close();
  }
}

/**
 * Both workers are alive. Requests go to both, or only to the one that does not own the sagas. Each
 * saga must have a single owner.
 */
export async function runTogether(seed: number, planted: Planted = {}): Promise<Outcome> {
  const stage = new Harness(seed, planted);
  const { world, random } = stage;
  const join = await database(stage);
  // The oracle treats them as one worker, so any concurrent execution is a violation.
  join('first', 1, random() < 0.5);
  await world.runFor(random() * 500);
  join('second', 1);
  try {
    return await stage.end({ withinMs: WITHIN_MS });
  } finally {
    await world.close();
  }
}

/** Opens the journal, and returns a function that adds a worker. */
async function database(
  stage: Harness,
): Promise<(id: string, boot: number, isRemote?: boolean) => void> {
  const { world, medium } = stage;
  const node = world.addNode('database', ({ clock }) => openJournal({ store: medium, clock }));
  await world.runFor(1);
  return (id, boot, isRemote = false) => {
    world.addNode(id, (environment) => {
      const { clock, random } = environment;
      const isAlive = (): boolean => world.node(id).state !== 'crashed';
      const life: Life = { clock, random, boot, isRemote, isAlive, survives: () => true };
      const index = new SharedIndex(medium);
      const journal = distant(node.handle, environment);
      return stage.open(life, { journal, index, leaseMs: LEASE_MS });
    });
  };
}
