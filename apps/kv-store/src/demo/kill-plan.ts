/**
 * The fault schedule during the import: kill the leader, add a node, kill a follower, remove a
 * follower, kill the leader again. Each killed node stays down briefly, restarts with its data and
 * catches up before the next step, so the plan alone never takes the majority away.
 *
 * The user may press the dashboard's buttons meanwhile. A step then waits for the nodes that it
 * needs, and a membership change is skipped if the user has left no room for it.
 */

import type { Cluster, Kill } from './cluster.ts';
import type { EventLog } from './event-log.ts';
import type { Importer } from './importer.ts';
import type { Meter } from './meter.ts';
import { MAX_NODES, MIN_NODES, type PlanMark } from './state.ts';
import { wait } from './wait.ts';

const STEPS = [
  { at: 0.15, step: killLeader },
  { at: 0.32, step: addNode },
  { at: 0.48, step: killFollower },
  { at: 0.64, step: removeFollower },
  { at: 0.8, step: killLeader },
] as const satisfies readonly { at: number; step: Step }[];
/** The fraction of the import that may run ahead of a pending step. */
const SLACK = 0.1;
const DEAD_FOR_MS = 1_500;
const WITHIN_MS = 60_000;

export interface KillPlanOptions {
  readonly cluster: Cluster;
  /** Adds a new node and resolves with its name, unless it is removed first. */
  readonly add: () => Promise<string | undefined>;
  readonly remove: (id: string) => Promise<void>;
  readonly importer: Importer;
  readonly meter: Meter;
  readonly events: EventLog;
  readonly total: number;
  readonly onMark: (mark: PlanMark) => void;
  readonly signal: AbortSignal;
}

/** Runs the plan during the import. Resolves when the last killed node has caught up. */
export async function runKillPlan(options: KillPlanOptions): Promise<void> {
  const { importer, total, signal } = options;
  for (const [index, { at, step }] of STEPS.entries()) {
    importer.limit(Math.floor(total * (at + SLACK)));
    await importer.waitFor(Math.floor(total * at));
    signal.throwIfAborted();
    // Each step sets its own limit; the last one lifts it.
    const isLast = index === STEPS.length - 1;
    await step(options, () => {
      if (isLast) importer.limit(Number.POSITIVE_INFINITY);
    });
  }
}

/** Injects a fault, calls `done` when the import may continue, and then recovers. */
type Step = (options: KillPlanOptions, done: () => void) => Promise<void>;

async function killLeader(options: KillPlanOptions, done: () => void): Promise<void> {
  const { cluster, meter, events, signal } = options;
  for (;;) {
    await cluster.waitUntil(
      () => cluster.leader() !== undefined,
      'no leader was elected',
      WITHIN_MS,
      signal,
    );
    const kill = await cluster.killLeader();
    if (kill?.led) {
      await reportGap(kill, meter, events);
      mark(options, kill.id, 'leader killed');
      done();
      return bringBack(kill, cluster, signal);
    }
    // Leadership had just moved, so a follower was killed. Restart it and retry.
    if (kill) await bringBack(kill, cluster, signal);
  }
}

async function killFollower(options: KillPlanOptions, done: () => void): Promise<void> {
  const { cluster, signal } = options;
  let kill: Kill | undefined;
  while (kill === undefined) kill = await cluster.kill(await aFollower(options));
  mark(options, kill.id, 'follower killed');
  done();
  await bringBack(kill, cluster, signal);
}

async function addNode(options: KillPlanOptions, done: () => void): Promise<void> {
  const { cluster } = options;
  while (cluster.isChanging) await untilNoChange(options);
  const id = cluster.ids.length < MAX_NODES ? await options.add() : undefined;
  if (id !== undefined) mark(options, id, 'joined');
  done();
}

async function removeFollower(options: KillPlanOptions, done: () => void): Promise<void> {
  const { cluster } = options;
  let id: string;
  do {
    await untilNoChange(options);
    id = await aFollower(options);
  } while (cluster.isChanging);
  if (cluster.ids.length > MIN_NODES) {
    await options.remove(id);
    mark(options, id, 'removed');
  }
  done();
}

function untilNoChange({ cluster, signal }: KillPlanOptions): Promise<void> {
  const otherwise = 'the membership change did not end';
  return cluster.waitUntil(() => !cluster.isChanging, otherwise, WITHIN_MS, signal);
}

/** The oldest running follower. */
async function aFollower({ cluster, signal }: KillPlanOptions): Promise<string> {
  const follower = (): string | undefined =>
    cluster.views().find((view) => view.state === 'running' && view.status?.role === 'follower')
      ?.id;
  await cluster.waitUntil(
    () => follower() !== undefined,
    'no follower was running',
    WITHIN_MS,
    signal,
  );
  return follower()!;
}

function mark({ importer, onMark }: KillPlanOptions, node: string, what: PlanMark['what']): void {
  onMark({ records: importer.acknowledged, node, what });
}

/** Reports the failover time once writes succeed again. */
export async function reportGap(kill: Kill, meter: Meter, events: EventLog): Promise<void> {
  const gapMs = await meter.leaderKilled(kill.killedAtMs, kill.goneAtMs);
  if (gapMs === undefined) return;
  events.add('resumed', `writes resumed ${Math.round(gapMs)} ms after the leader was killed`);
}

async function bringBack({ id }: Kill, cluster: Cluster, signal: AbortSignal): Promise<void> {
  await wait(DEAD_FOR_MS, signal);
  await cluster.restart(id);
  await cluster.untilApplied(id, cluster.commitIndex(), signal);
}
