/**
 * One seeded run of the single-leader store: clients and a careless operator work under faults, the
 * faults end, and one promotion must restore the cluster.
 *
 * Invariants:
 * 1. Every observed state is a consistent prefix, batches are atomic, and a rejected write has no
 *    effect. Each write also puts a marker key, so one `range` shows which writes a replica has.
 * 2. The four session guarantees hold with a bookmark; violations without one are counted.
 * 3. After healing and one promotion, all nodes accept writes, and they and their watchers
 *    converge.
 * 4. Unless asynchronous: the history is linearizable by `checkKv`, no acknowledged write is lost,
 *    and reads and watchers never see a write that is later discarded. No state skips a write that
 *    was acknowledged before one that it holds, as it would if two leaders both acknowledged.
 * 5. If asynchronous: every acknowledged write that is lost appears in some node's `lostWrites()`.
 */
import { isDeepStrictEqual } from 'node:util';
import { chaos, checkKv, drawFaults, drawOne, seededRandom, skewClocks, World } from '@ds/sim';
import { Deployment, type DeploymentOptions, lostKeys } from './deployment.ts';
import type { Observation } from './ledger.ts';
import { Operator } from './operator.ts';
import { hasCode, MARKER, Workload } from './workload.ts';

const CHAOS_MS = 2_000;
const OPERATION_EVERY_MS = 12;
export const MODES = [
  'semi-synchronous',
  'asynchronous',
  'semi-synchronous',
  'synchronous',
] as const;
const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];

/** How often each fault, operation and anomaly occurred. */
export type SingleLeaderRun = Readonly<Record<string, number> & { events: number }>;

export async function runSingleLeader(seed: number): Promise<SingleLeaderRun> {
  const random = seededRandom(seed, 'pace');
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const loss = (faults.network.loss ?? 0) / 3;
  // Small messages split a snapshot into several chunks.
  const network = { ...faults.network, loss, maxMessageBytes: 32_768 };
  const detect = { minMs: 20, meanMs: 100, maxMs: 400 };
  const world = new World({ seed, network: { ...network, detect }, maxEvents: 500_000 });
  try {
    const deployment = new Deployment(world, drawDeployment(seed));
    skewClocks(world, faults.clocks);
    const workload = new Workload(deployment);
    const operator = new Operator(deployment, workload);
    await world.runFor(50);

    const nemesis = chaos(world, {
      ...faults.chaos,
      crashEveryMs: drawOne(random, [400, 1_500, 6_000]),
      downMs: 200,
      partitionEveryMs: drawOne(random, [700, 2_000, 6_000]),
      partitionMs: 400,
      maxDown: drawOne(random, [1, 1, deployment.ids.length]),
      durationMs: CHAOS_MS,
      crashInDiskCall: deployment.settings.engines ? 0.3 : 0,
    });
    const endMs = world.now + CHAOS_MS;
    const operate = (): void => {
      if (world.now >= endMs) return;
      const running = deployment.running();
      if (running.length > 0) workload.step(drawOne(random, running));
      operator.step();
      world.after(2 * OPERATION_EVERY_MS * random(), operate);
    };
    operate();
    await world.runFor(CHAOS_MS);
    nemesis.stop();
    // A call times out after `timeoutMs`, which the slowest networks exceed.
    world.configureNetwork({
      delay: { kind: 'constant', ms: 1 },
      bytesPerMs: Number.POSITIVE_INFINITY,
    });

    await operator.finish();
    const final = await checkRecovery(deployment, workload);
    if (workload.failure !== undefined) throw workload.failure;
    const isLossless = deployment.settings.mode !== 'asynchronous';
    workload.ledger.check(final, isLossless);
    const isDecided = checkHistory(deployment, workload, final, isLossless);
    const listed = await checkLostWrites(deployment, workload, final, operator.unlistedBefore);
    const { events, crashes, partitions } = world.counts();
    return {
      events,
      crashes,
      partitions,
      listedLostWrites: listed,
      undecidedHistories: Number(!isDecided),
      ...workload.counts,
      ...workload.ledger.unprotected,
      ...operator.counts,
    };
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}

export function drawDeployment(seed: number): DeploymentOptions {
  const random = seededRandom(seed, 'configuration');
  const mode = MODES[seed % MODES.length]!;
  const voters = drawOne(random, mode === 'synchronous' ? [2, 3] : [2, 3, 3, 3, 4]);
  const nodes = NODES.slice(0, voters + drawOne(random, [0, 1]));
  return {
    mode,
    nodes,
    replicas: nodes.slice(0, voters),
    timeoutMs: 400,
    ...(random() < 0.5 && { leader: 'n1' }),
    ...(mode === 'semi-synchronous' && voters === 4 && random() < 0.5 && { writeQuorum: 2 }),
    // A small log makes a follower that was away take a snapshot.
    ...(random() < 0.5 && { maxLogBytes: drawOne(random, [1_024, 8_192]) }),
    ...(random() < 0.08 && { engines: nodes.map((_, at) => (at % 2 ? 'btree' : 'lsm')) }),
    syncMs: drawOne(random, [1, 5, 20]),
  };
}

/** Every node accepts a write, and all nodes and their watchers arrive at the same state. */
async function checkRecovery(deployment: Deployment, workload: Workload): Promise<Observation> {
  const { ids, world } = deployment;
  await deployment.level();
  const writes = ids.map((id) =>
    workload.write(id).catch((error: unknown) => {
      if (!hasCode(error, 'KV_CONFLICT')) throw deployment.stalled(`${id} cannot write: ${error}`);
    }),
  );
  await deployment.run(Promise.all(writes));
  await deployment.level();
  const states = await deployment.run(
    Promise.all(ids.map((id) => workload.observe(id, { consistency: 'stale' }))),
  );
  const final = states[0]!;
  for (const { node, applied, values } of states) {
    if (!isDeepStrictEqual([applied, values], [final.applied, final.values]))
      throw world.violated('convergence', `${node} differs from ${final.node}`, node);
    const mirror = workload.mirrors.get(deployment.node(node)) ?? values;
    await deployment.until(() => isDeepStrictEqual(mirror, values), `${node}'s watcher is behind`);
  }
  return final;
}

/** Returns false if the linearizability search reached its limit without a verdict. */
function checkHistory(
  deployment: Deployment,
  workload: Workload,
  final: Observation,
  isLossless: boolean,
): boolean {
  const { world, ids } = deployment;
  const isDiscarded = (id: number): boolean => isLossless && !final.applied.has(id);
  const watched = [...workload.watched].find(isDiscarded);
  if (watched !== undefined)
    throw world.violated('watchers see only committed writes', `one saw ${watched}`);
  // The final state has revealed every write that took effect.
  if (isLossless) for (const call of workload.unresolved.values()) call.hadNoEffect();
  const { guarantees } = deployment.node(ids[0]!);
  const { verdict, violations } = checkKv(workload.history.operations, guarantees);
  if (violations[0]) throw world.violated('checkKv', violations[0].message);
  return verdict === 'kept';
}

/** Returns the number of acknowledged writes that were lost and are listed. */
async function checkLostWrites(
  deployment: Deployment,
  { ledger }: Workload,
  final: Observation,
  unlistedBefore: number,
): Promise<number> {
  const lists = deployment.ids.map((id) => lostKeys(deployment.node(id)));
  const listed = new Set((await deployment.run(Promise.all(lists))).flat());
  const lost = ledger.lost(final).filter(({ start }) => start > unlistedBefore);
  const unlisted = lost.filter(({ id }) => !listed.has(MARKER + id)).map(({ id }) => id);
  if (unlisted.length === 0) return lost.length;
  throw deployment.world.violated('every lost write is listed', `no node lists [${unlisted}]`);
}
