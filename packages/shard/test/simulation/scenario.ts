/**
 * One seeded run: clients work through three routers while an operator moves, splits and merges
 * ranges, adds and drains shards, and builds and drops indexes. Routers crash and pause, preferably
 * while they move data; links lose, delay and block calls.
 *
 * Invariants:
 * 1. The history, with final reads through every router, passes `checkKv`, which also checks
 *    sessions and that versions survive moves.
 * 2. After every write of an ownership key, the serving spans of different shards are disjoint.
 * 3. After healing, every key is readable without a call of `recover()`.
 * 4. Every operation settles, and one `recover()` leaves no plan in the map.
 * 5. A shard of the map holds only its identity, its counters, the mover's lock, and the ownership
 *    keys, records and index entries of its ranges. Removed shards, and placeholders in the store
 *    of a global index, are not checked.
 * 6. No shard is taken for a restored one.
 * 7. A paged index query returns exactly the final records, and `verify()` agrees. An index that is
 *    ready is not built again first.
 * 8. Each watcher ends with the final values and versions.
 */
import { drawOne, seededRandom, skewClocks, World } from '@ds/sim';
import { Cluster, type Configuration, TIMEOUT_MS } from './cluster.ts';
import { checkIndexes, checkNoGarbage, currentMap, watchOwners } from './invariants.ts';
import { Operator } from './operator.ts';
import { Clients } from './workload.ts';

const CHAOS_MS = 800;

export type Run = Readonly<Record<string, number> & { events: number }>;

function drawConfiguration(random: () => number): Configuration {
  return {
    ...(random() < 0.6 ? { splitAt: ['h'] } : { by: 'hash', slots: drawOne(random, [2, 4, 8]) }),
    ...(random() < 0.6 && { partitionKey: (key: Uint8Array) => key.subarray(0, 1) }),
    ...(random() < 0.2 && { maxMoveBytesPerSecond: 2_000 }),
    pieceBytes: drawOne(random, [1, 24, 100, 2 ** 20]),
    mapIn: drawOne(random, ['map', 'map', 's1']),
    hasIndexes: random() < 0.4,
  };
}

export async function runSharded(seed: number): Promise<Run> {
  const random = seededRandom(seed, 'configuration');
  const world = new World({ seed, maxEvents: 300_000 });
  const cluster = new Cluster(world, drawConfiguration(random));
  const { network, routers } = cluster;
  try {
    skewClocks(world, { maxOffsetMs: 1e11, maxDriftPpm: 100_000 });
    watchOwners(cluster);
    const clients = new Clients(cluster);
    const operator = new Operator(cluster);
    await cluster.started();
    await clients.load('r1');
    for (const name of cluster.configuration.hasIndexes ? ['local', 'global'] : []) {
      if (random() < 0.4) await cluster.run(cluster.router('r2').index(name).build());
    }
    network.loss = drawOne(random, [0, 0.005, 0.02]);
    network.late = drawOne(random, [0, 0.01, 0.03]);
    network.meanMs = drawOne(random, [0.5, 1, 3]);

    const endMs = world.now + CHAOS_MS;
    const every = (meanMs: number, act: (id: string) => void): void =>
      void world.after(2 * meanMs * random(), () => {
        if (world.now >= endMs) return;
        every(meanMs, act);
        // r3 is seldom called, so its map is usually stale.
        const id = random() < 0.12 ? 'r3' : drawOne(random, ['r1', 'r2']);
        if (cluster.isRunning(id)) act(id);
      });
    const counts = { crashes: 0, pauses: 0, partitions: 0, moverFaults: 0 };
    const injectFault = (fallback: string): void => {
      const id = operator.active.find((mover) => cluster.isRunning(mover)) ?? fallback;
      if (operator.active.includes(id)) counts.moverFaults += 1;
      const forMs = drawOne(random, [40, 250, 450]) * (0.5 + random());
      const kind = drawOne(random, ['crashes', 'pauses', 'partitions'] as const);
      counts[kind] += 1;
      if (kind === 'crashes') {
        world.crash(id);
        operator.crashed(id);
        world.after(forMs, () => world.restart(id));
      } else if (kind === 'pauses') {
        world.pause(id);
        world.after(forMs, () => world.resume(id));
      } else {
        const stores = [...cluster.stores.keys()];
        const one = drawOne(random, stores);
        const pairs = drawOne(random, [
          [`${id}/${one}`],
          stores.map((store) => `${id}/${store}`),
          routers.map((router) => `${router}/${one}`),
        ]);
        for (const pair of pairs) network.blocked.add(pair);
        world.after(forMs, () => {
          for (const pair of pairs) network.blocked.delete(pair);
        });
      }
    };
    const faultShare = drawOne(random, [0, 0.2, 0.5]);
    every(10, (id) => clients.step(id));
    every(300, (id) => clients.watch(id));
    every(50, (id) => {
      if (operator.active.length > 0 && random() < 0.75) return;
      operator.step(id);
      if (random() > faultShare) return;
      world.after(40 * network.meanMs * random(), () => cluster.isRunning(id) && injectFault(id));
    });
    every(1_000, injectFault);
    await world.runFor(CHAOS_MS + 150);

    network.heal();
    await cluster.started();
    await cluster.until(
      () => operator.active.length === 0,
      () => `an operation on ${operator.active} did not end`,
    );
    // Late requests arrive, and calls in progress finish.
    await world.runFor(Math.max(network.maxLateMs, TIMEOUT_MS));
    // No operator has repaired anything yet: the routers must make every key readable themselves.
    const entries = await clients.finish();
    const kv = cluster.router(drawOne(random, routers));
    await cluster.run(kv.recover());
    if (cluster.configuration.hasIndexes) await checkIndexes(cluster, kv, entries);
    checkNoGarbage(cluster);
    return {
      events: world.counts().events,
      epochs: currentMap(cluster).epoch,
      ...counts,
      ...network.counts,
      ...operator.counts,
      ...clients.counts,
    };
  } finally {
    await cluster.close();
  }
}
