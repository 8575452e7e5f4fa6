/** Two programs and one journal, which lies elsewhere. */
import { type Journal, openJournal } from '@ds/journal';
import type { NodeEnvironment } from '@ds/sim';
import { SharedIndex } from '../shared-index.ts';
import { type Outcome, type Planted, Stage } from './harness.ts';
import type { Life } from './services.ts';

const LEASE_MS = 1_500;
/** Programs that share a journal never rest, so there is an end to their simulation. */
const WITHIN_MS = 3_600_000;

/**
 * The first program stands still for a while, which may be longer than its lease; the second takes
 * over its sagas. Then the first is dead, or goes on where it stood, and must not get far.
 */
export async function runHandOver(seed: number, planted: Planted = {}): Promise<Outcome> {
  const stage = new Stage(seed, planted);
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
 * Both programs live, and are asked for the same sagas; or everybody turns to the one that does not
 * work on them. Each saga has one that works on it.
 */
export async function runTogether(seed: number, planted: Planted = {}): Promise<Outcome> {
  const stage = new Stage(seed, planted);
  const { world, random } = stage;
  const join = await database(stage);
  // To the judge they are one: what both do at the same time is a mistake.
  join('first', 1, random() < 0.5);
  await world.runFor(random() * 500);
  join('second', 1);
  try {
    return await stage.end({ withinMs: WITHIN_MS });
  } finally {
    await world.close();
  }
}

/** Opens the journal; returns what adds a program that uses it. */
async function database(
  stage: Stage,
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

/** The journal as a program sees it that is not on the same machine. */
function distant(journal: Journal, { clock, random }: NodeEnvironment): Journal {
  const travel = (): Promise<void> => {
    return new Promise((resolve) => clock.setTimer(random() * 5, resolve));
  };
  const ask = async <T>(question: () => Promise<T>): Promise<T> => {
    await travel();
    try {
      return await question();
    } finally {
      await travel();
    }
  };
  return {
    append: (...args) => ask(() => journal.append(...args)),
    head: (stream) => ask(() => journal.head(stream)),
    read: async function* (options) {
      await travel();
      for await (const page of journal.read(options)) {
        await travel();
        yield page;
      }
    },
    deleteStream: (stream) => ask(() => journal.deleteStream(stream)),
    retain: (...args) => ask(() => journal.retain(...args)),
    checkpoint: (follower) => ask(() => journal.checkpoint(follower)),
    moveCheckpoint: (...args) => ask(() => journal.moveCheckpoint(...args)),
    close: async () => {},
    [Symbol.asyncDispose]: async () => {},
  };
}
