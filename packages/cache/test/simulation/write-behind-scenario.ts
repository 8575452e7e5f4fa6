/**
 * One seeded run of a write-behind queue under repeated crashes and power loss. The remote database
 * is slow, fails, and sometimes reports failure after writing. Values increase monotonically, which
 * makes ordering easy to check.
 */
import { type Clock, sleep } from '@ds/clock';
import { chaos, type NodeEnvironment, type Schedule, World } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import { Cache } from '../../src/index.ts';
import { type Change, openWriteBehind, type WriteBehind } from '../../src/write-behind.ts';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];
const CHAOS_MS = 3_000;

export interface WriteBehindRun {
  readonly acknowledged: number;
  readonly refused: number;
  readonly crashes: number;
}

/** State that survives the crashes of the simulated host. */
class Outside {
  readonly database = new Map<string, number>();
  /** The highest value of each key that was acknowledged. */
  readonly promised = new Map<string, number>();
  last = 0;
  acknowledged = 0;
  refused = 0;
}

export async function runWriteBehind(seed: number, schedule?: Schedule): Promise<WriteBehindRun> {
  const world = new World({ seed, schedule });
  const outside = new Outside();
  try {
    const node = world.addNode('app', (environment) => openApp(environment, world, outside));
    const pace = { crashEveryMs: 250, downMs: 20, crashInDiskCall: 0.3, crashProcess: 0.3 };
    chaos(world, { ...pace, maxDown: 1, durationMs: CHAOS_MS });
    await world.runFor(CHAOS_MS);
    await world.runUntil(() => node.state === 'running', { withinMs: 10_000 });
    await world.runUntil(() => node.handle.writes.status().unwritten === 0, { withinMs: 60_000 });
    for (const [key, value] of outside.promised) {
      const written = outside.database.get(key) ?? 0;
      if (written < value) {
        throw world.violated('nothing acknowledged is lost', `${key}: ${written} < ${value}`);
      }
    }
    const { acknowledged, refused } = outside;
    return { acknowledged, refused, crashes: world.counts().crashes };
  } finally {
    await world.close().catch(() => {});
  }
}

async function openApp(
  { clock, fileSystem, random }: NodeEnvironment,
  world: World,
  outside: Outside,
): Promise<{ readonly writes: WriteBehind<string, number> }> {
  const store = await openLsmStore({ fileSystem, directory: 'queue' });
  const cache = new Cache<string, number>({ maxEntries: 2, clock, random });
  const write = (changes: readonly Change<string, number>[]): Promise<void> =>
    writeToDatabase(changes, { clock, random, world, outside });
  const options = { cache, store, clock, random, write, delayMs: 5, maxBatch: 4 };
  const writes = await openWriteBehind<string, number>(options);
  for (let client = 0; client < 3; client += 1)
    void beClient(writes, { clock, random, world, outside });
  return { writes };
}

interface Place {
  readonly clock: Clock;
  readonly random: () => number;
  readonly world: World;
  readonly outside: Outside;
}

async function writeToDatabase(
  changes: readonly Change<string, number>[],
  { clock, random, world, outside }: Place,
): Promise<void> {
  await sleep(clock, 10 * random());
  for (const { key, value = 0 } of changes) {
    if (random() < 0.05) throw new Error('the database is away');
    const before = outside.database.get(key) ?? 0;
    if (value < before) {
      throw world.violated('values are written in order', `${key}: ${value} after ${before}`);
    }
    outside.database.set(key, value);
  }
  await sleep(clock, 10 * random());
  if (random() < 0.1) throw new Error('written, but the response was lost');
}

/** Writes and reads until fault injection ends. */
async function beClient(writes: WriteBehind<string, number>, place: Place): Promise<void> {
  const { clock, random, world, outside } = place;
  while (world.now < CHAOS_MS) {
    await sleep(clock, 10 * random());
    const key = KEYS[Math.floor(random() * KEYS.length)]!;
    const promised = outside.promised.get(key) ?? 0;
    if (random() < 0.5) {
      const read = await writes.fetch(key, async () => {
        await sleep(clock, 5 * random());
        return outside.database.get(key) ?? 0;
      });
      if (read! < promised) {
        throw world.violated('reads see acknowledged writes', `${key}: ${read} < ${promised}`);
      }
      continue;
    }
    outside.last += 1;
    const value = outside.last;
    try {
      await writes.set(key, value);
      outside.acknowledged += 1;
      outside.promised.set(key, Math.max(value, outside.promised.get(key) ?? 0));
    } catch {
      outside.refused += 1;
    }
  }
}
