/**
 * The simulated node for this package and its dependents. It suffers power loss, disk errors and a
 * full disk, and runs either storage engine.
 */
import {
  chaos,
  drawFaults,
  drawOne,
  type NodeEnvironment,
  type Random,
  seededRandom,
  skewClocks,
  World,
} from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';

const CHAOS_MS = 2_000;

export type Faults = ReturnType<typeof drawFaults>;

/** A world, its faults, and the RNG for other random choices. */
export interface Draw {
  readonly world: World;
  readonly faults: Faults;
  readonly random: Random;
}

export function drawWorld(seed: number): Draw {
  const faults = drawFaults(seededRandom(seed, 'faults'), { staleTails: true, failingDisks: true });
  const random = seededRandom(seed, 'scenario');
  // With a slow disk, power loss is likely to hit an in-flight write.
  const sync = random() < 0.6 ? { minMs: 2, meanMs: 20, maxMs: 100 } : faults.disk.sync;
  const world = new World({ seed, disk: { ...faults.disk, ...(sync && { sync }) } });
  return { world, faults, random };
}

/** Injects faults into the world's only node, and then heals it. */
export async function injectFaults(world: World, faults: Faults, node: string): Promise<void> {
  skewClocks(world, faults.clocks);
  const storm = chaos(world, {
    ...faults.chaos,
    crashEveryMs: Math.min(faults.chaos.crashEveryMs / 3, 700),
    nodes: [node],
    maxDown: 1,
    durationMs: CHAOS_MS,
    downMs: 20,
  });
  await world.runFor(CHAOS_MS);
  storm.stop();
}

/** Runs the world until `promise` settles. */
export async function complete<T>(world: World, promise: Promise<T>, withinMs: number): Promise<T> {
  let isSettled = false;
  const settled = (): void => {
    isSettled = true;
  };
  promise.then(settled, settled);
  await world.runUntil(() => isSettled, { withinMs });
  return promise;
}

/** Picks a storage engine, with limits small enough for short runs to reach. */
export function drawStore(
  random: Random,
): (environment: NodeEnvironment) => Promise<KeyValueStore> {
  // Kept small, because each open scans the preallocated part of the WAL.
  const files = { directory: 'store', logPreallocateBytes: 32 * 1_024 };
  if (random() < 0.5) return ({ fileSystem }) => openBtreeStore({ fileSystem, ...files });
  const memtableBytes = drawOne(random, [4_096, 65_536, 2 ** 20]);
  const limits = { memtableBytes, tableBytes: 2 * memtableBytes, maxKeyBytes: 1_024 };
  return ({ fileSystem }) => openLsmStore({ fileSystem, ...files, ...limits });
}
