/**
 * One seeded run of the leaderless store: clients work under faults, the faults end, and the
 * cluster must recover unaided. Each seed picks its own conflict mode, quorums and faults.
 *
 *  1. Every quorum read reflects all quorum writes and deletes acknowledged before it, also during
 *     a membership change. The only exception follows the restore of a backup, which forgets
 *     acknowledged writes without the node knowing, and lasts until that node has been repaired.
 *  2. After healing, every node becomes ready, every membership change completes, all nodes return
 *     the same values, and calls succeed.
 *  3. No hint and no tombstone remains.
 *
 * At most one disk is lost or restored at a time, which quorums of two or more tolerate.
 */
import {
  chaos,
  checkKv,
  drawFaults,
  drawOne,
  type Random,
  seededRandom,
  skewClocks,
  World,
} from '@ds/sim';
import type { LeaderlessOptions } from '../../src/index.ts';
import { SimulatedCluster, UNION } from './cluster.ts';
import { Operator } from './operator.ts';
import { type Conflicts, KEYS, Workload } from './workload.ts';

const CHAOS_MS = 3_000;
const OPERATION_EVERY_MS = 30;
const MODES: readonly Conflicts[] = ['siblings', 'merge', 'siblings', 'last-wins'];

/** How often each fault, operation and repair occurred. */
export type LeaderlessRun = Readonly<Record<'events' | 'freshReads' | 'writes', number>>;

export async function runLeaderless(
  seed: number,
  overrides: Partial<LeaderlessOptions> = {},
): Promise<LeaderlessRun> {
  const random = seededRandom(seed, 'configuration');
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const conflicts = MODES[seed % MODES.length]!;
  const network = { ...faults.network, loss: (faults.network.loss ?? 0) / 3 };
  const detect = { minMs: 20, meanMs: 100, maxMs: 400 };
  const world = new World({ seed, network: { ...network, detect }, maxEvents: 500_000 });
  try {
    const options = { ...drawOptions(random, conflicts), ...overrides };
    const cluster = new SimulatedCluster(world, {
      nodes: ['n1', 'n2', 'n3', 'n4'].slice(0, drawOne(random, [3, 3, 4])),
      options: () => options,
      syncMs: drawOne(random, [1, 5, 30]),
    });
    skewClocks(world, faults.clocks);
    const workload = new Workload(cluster, conflicts);
    const operator = new Operator(cluster, workload);
    await world.runFor(50);

    const nemesis = chaos(world, {
      ...faults.chaos,
      crashEveryMs: drawOne(random, [400, 1_000, 4_000]),
      downMs: 300,
      partitionEveryMs: drawOne(random, [700, 1_500, 4_000]),
      partitionMs: 500,
      crashInDiskCall: 0,
      durationMs: CHAOS_MS,
    });
    const pace = world.fork('pace');
    const endMs = world.now + CHAOS_MS;
    const operate = (): void => {
      if (world.now >= endMs) return;
      const running = cluster.view.nodes.filter((id) => cluster.isRunning(id));
      if (running.length > 0) workload.step(drawOne(pace, running));
      operator.step();
      world.after(2 * OPERATION_EVERY_MS * pace(), operate);
    };
    operate();
    await world.runFor(CHAOS_MS);
    nemesis.stop();
    // A call times out after `timeoutMs`, which the slowest networks exceed.
    world.configureNetwork({
      delay: { kind: 'constant', ms: 1 },
      bytesPerMs: Number.POSITIVE_INFINITY,
    });
    if (workload.failure !== undefined) throw workload.failure;

    await operator.finish();
    const settledFrom = await checkRecovery(cluster, workload);
    // `checkKv` has no notion of the stale reads that follow a restore.
    if (operator.counts.restores === 0) {
      const { guarantees } = cluster.node(cluster.view.nodes[0]!);
      const [violation] = checkKv(workload.history.operations, guarantees, {
        ...UNION,
        settledFrom,
      }).violations;
      if (violation) throw world.violated(violation.kind, violation.message);
    }
    await checkProgress(cluster);
    if (workload.failure !== undefined) throw workload.failure;
    const { events, crashes, partitions } = world.counts();
    const counts = {
      events,
      crashes,
      partitions,
      ...workload.counts,
      ...operator.counts,
      ...countRepairs(cluster),
    };
    return counts;
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}

function drawOptions(random: Random, conflicts: Conflicts) {
  const [readQuorum, writeQuorum] = drawOne(random, [
    [2, 2],
    [2, 2],
    [2, 2],
    [1, 3],
  ] as const);
  return {
    replicas: 3,
    readQuorum,
    writeQuorum,
    timeoutMs: 400,
    conflicts: conflicts === 'merge' ? UNION : conflicts,
    antiEntropyIntervalMs: drawOne(random, [300, 1_000]),
    maxHintBytes: drawOne(random, [0, 100, 100_000, 100_000]),
  };
}

/** Waits for the background work alone to converge, and returns where the final reads start. */
async function checkRecovery(cluster: SimulatedCluster, workload: Workload): Promise<number> {
  const { world, view } = cluster;
  // Clients finish, and delayed messages arrive.
  await world.runFor(800);
  await untilClean(cluster);
  const exchanges = (id: string): number => cluster.node(id).status().antiEntropy.exchanges;
  const goals = view.nodes.map((id) => exchanges(id) + view.nodes.length);
  await cluster.until(
    () => view.nodes.every((id, at) => exchanges(id) >= goals[at]!),
    'anti-entropy has stopped',
  );
  const settledFrom = workload.history.operations.length;
  // Stale reads come first, because a quorum read would repair a replica that has diverged.
  for (const key of KEYS) {
    const reads = await cluster.run(
      Promise.all(view.nodes.map((id) => workload.read(id, key, 'stale'))),
    );
    reads.push(await cluster.run(workload.read(view.nodes[0]!, key)));
    const states = new Set(reads.map((read) => `[${read?.ids ?? ''}]`));
    if (states.size > 1)
      throw world.violated('convergence', `'${key}' is ${[...states].join(' and ')}`);
  }
  return settledFrom;
}

/** Every node accepts writes, and deleting all keys leaves nothing behind. */
async function checkProgress(cluster: SimulatedCluster): Promise<void> {
  const { nodes } = cluster.view;
  const deletions = KEYS.map((key, at) =>
    cluster.node(nodes[at % nodes.length]!).delete(key, { ack: 'all' }),
  );
  await cluster.run(Promise.all(deletions));
  await untilClean(cluster);
  const holder = nodes.find((id) => cluster.node(id).status().keys > 0);
  if (holder) throw cluster.world.violated('no deleted value returns', 'a key remains', holder);
}

function untilClean(cluster: SimulatedCluster): Promise<void> {
  const isClean = (id: string): boolean => {
    if (!cluster.isReady(id)) return false;
    const { hints, tombstones, epoch, problems } = cluster.node(id).status();
    if (problems.some(({ kind }) => kind === 'disk-full')) return false;
    return hints + tombstones === 0 && epoch === cluster.view.epoch;
  };
  return cluster.until(() => cluster.view.nodes.every(isClean), 'hints or tombstones remain');
}

/** Counts only the current incarnations. */
function countRepairs(cluster: SimulatedCluster) {
  const counts = { hintsDelivered: 0, readRepairs: 0, keysRepaired: 0, tombstonesCollected: 0 };
  for (const id of cluster.view.nodes) {
    const status = cluster.node(id).status();
    counts.hintsDelivered += status.hintsDelivered;
    counts.readRepairs += status.readRepairs;
    counts.keysRepaired += status.antiEntropy.keysRepaired;
    counts.tombstonesCollected += status.tombstonesCollected;
  }
  return counts;
}
