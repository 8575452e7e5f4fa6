/**
 * A cache and a limiter on a ring that changes: a fourth node joins and a founder is removed, while
 * crashes, partitions and pauses last long enough for nodes to be found dead. It checks:
 *  1. No fetch returns a value older than a deletion that had resolved when it started.
 *  2. In every interval, a key is allowed at most its burst, its refill, and the tokens on lease.
 *  3. Two rings with the same epoch are equal.
 *  4. After the faults, the remaining nodes agree on the ring of exactly themselves.
 */
import { ClusterCache } from '@ds/cache/cluster';
import { openRing, type Ring, type RingView } from '@ds/raft/ring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { chaos, type NodeEnvironment, seededRandom, World } from '@ds/sim';

const FOUNDERS = ['a', 'b', 'c'];
const NODES = [...FOUNDERS, 'd'];
const CHAOS_MS = 14_000;
const CALL_EVERY_MS = 200;
const PER_SECOND = 5;
const BURST = 1;
/** A lease holds at most a burst, and a node asks for the next one when it has run out. */
const MAX_ON_LEASE = NODES.length * BURST;

export class RingViolation extends Error {}

export interface RingRun {
  readonly rings: number;
  /** Rings that left out a node because it was silent. */
  readonly ringsWithDown: number;
  readonly reads: number;
  readonly deletions: number;
  readonly allowed: number;
}

/** @param plant replaces each node's view with a faulty one */
export async function runRing(
  seed: number,
  plant: (view: RingView) => RingView = (view) => view,
): Promise<RingRun> {
  const world = new World({ seed });
  const draw = seededRandom(seed, 'plan');
  const keys = [0, 1, 2].map((i) => `key ${seed} ${i}`);
  const database = new Map(keys.map((key) => [key, 0]));
  const invalidated = new Map(database);
  const allowedAtMs: number[] = [];
  const rings = new Map<number, string>();
  const withDown = new Set<number>();
  const counts = { reads: 0, deletions: 0 };
  const violations: string[] = [];
  let isLoaded = true;

  const open = async ({ transport, fileSystem, clock, random }: NodeEnvironment): Promise<Ring> => {
    const ports = { transport, clock, random, onProblem() {} };
    const disk = { fileSystem, directory: 'ring', segmentBytes: 4_096 };
    const ring = await openRing({
      ...ports,
      ...disk,
      members: FOUNDERS,
      bootstrap: true,
      heartbeatIntervalMs: 200,
    });
    const view = plant(ring.view);
    const cache = new ClusterCache<number>({ ...ports, view, maxEntries: 10 });
    const policy = { limit: PER_SECOND, per: 'second', burst: BURST, newOwner: 'empty' } as const;
    const limiter = new DistributedLimiter({
      name: 'requests',
      ...ports,
      view,
      ...policy,
      whenUnavailable: 'deny',
    });

    const read = async (key: string): Promise<void> => {
      const oldest = invalidated.get(key)!;
      const value = await cache.fetch(key, () => database.get(key)!);
      counts.reads += 1;
      if (value < oldest) violations.push(`cache: read ${value} of '${key}' after ${oldest}`);
    };
    const write = async (key: string): Promise<void> => {
      const value = database.get(key)! + 1;
      database.set(key, value);
      await cache.delete(key);
      counts.deletions += 1;
      invalidated.set(key, Math.max(value, invalidated.get(key)!));
    };
    const decide = async (): Promise<void> => {
      if ((await limiter.decide(keys[0]!)).allowed) allowedAtMs.push(world.now);
    };
    const call = (): void => {
      if (!isLoaded) return;
      const key = keys[Math.floor(random() * keys.length)]!;
      for (const result of [random() < 0.1 ? write(key) : read(key), decide()]) {
        result.catch((error) => {
          const isOutage = /^(CACHE_NOT_INVALIDATED|RATELIMIT_UNAVAILABLE)$/.test(error.code);
          if (!isOutage) violations.push(`call: ${error}`);
        });
      }
      const shown = ring.view();
      if (shown !== undefined) {
        const nodes = shown.nodes.map(({ id }) => id).join();
        if ((rings.get(shown.epoch) ?? nodes) !== nodes)
          violations.push('ring: one epoch, two rings');
        rings.set(shown.epoch, nodes);
        if (!withDown.has(shown.epoch) && ring.status().down.length > 0) withDown.add(shown.epoch);
      }
      clock.setTimer(CALL_EVERY_MS, call);
    };
    call();
    return ring;
  };

  const ringOf = (id: string): Ring | undefined => {
    const node = world.node<Ring>(id);
    return node.state === 'running' ? node.handle : undefined;
  };
  const leaver = FOUNDERS[seed % FOUNDERS.length]!;
  const staying = NODES.filter((id) => id !== leaver);
  let hasLeft = false;
  /** The call is lost if its node crashes, so it is repeated, on any node. */
  const remove = (): void => {
    if (hasLeft) return;
    const failed = (error: unknown) => violations.push(`call: ${error}`);
    const caller = ringOf(FOUNDERS[Math.floor(draw() * FOUNDERS.length)]!);
    caller?.remove(leaver).then(() => (hasLeft = true), failed);
    world.after(3_000, remove);
  };

  try {
    for (const id of FOUNDERS) world.addNode(id, open);
    await world.runFor(2_000);
    world.after(draw() * CHAOS_MS, () => world.addNode('d', open));
    world.after(draw() * CHAOS_MS, remove);
    const pace = { crashEveryMs: 12_000, partitionEveryMs: 4_000, pauseEveryMs: 12_000 };
    const spells = { downMs: 5_000, partitionMs: 8_000, pauseMs: 5_000 };
    chaos(world, { ...pace, ...spells, durationMs: CHAOS_MS });
    await world.runFor(CHAOS_MS);
    isLoaded = false;
    const showsStaying = (id: string): boolean =>
      ringOf(id)
        ?.view()
        ?.nodes.map((node) => node.id)
        .join() === staying.join();
    const isSettled = () => hasLeft && staying.every(showsStaying);
    if (!(await world.reaches(isSettled, { withinMs: 60_000 }))) {
      violations.push(`ring: the ring of ${staying.join()} is not shown`);
    }
    const excess = largestExcess(allowedAtMs);
    if (excess > BURST + MAX_ON_LEASE) violations.push(`ratelimit: ${excess} beyond the refill`);
    if (violations.length > 0) throw new RingViolation(violations.join('\n'));
    const seen = { rings: rings.size, ringsWithDown: withDown.size };
    return { ...seen, ...counts, allowed: allowedAtMs.length };
  } finally {
    await world.close();
  }
}

/** The most by which the requests of any interval exceed its refill. */
function largestExcess(timesMs: readonly number[]): number {
  let [level, largest, lastMs] = [0, 0, 0];
  for (const atMs of timesMs) {
    level = Math.max(0, level - ((atMs - lastMs) * PER_SECOND) / 1_000) + 1;
    largest = Math.max(largest, level);
    lastMs = atMs;
  }
  return largest;
}
