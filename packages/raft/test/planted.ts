/**
 * Planted Raft bugs (mutants). The schedule search must catch each from outside and shrink it to a
 * short schedule; the fault sweep must catch those in the on-disk log. `npm run planted -- raft`
 * prints the results.
 */

import { byteStore, withByteStore } from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import type { Configuration } from '../src/configuration/configuration.ts';
import { raftRules } from '../src/core/safety-rules.ts';
import type { KvStateMachineOptions } from '../src/index.ts';
import { KeyValueMachine } from '../src/state-machine/kv-state-machine.ts';
import type { WriteSet } from '../src/state-machine/write-set.ts';
import { LogViolation } from './log/log-model.ts';
import { sweepLog, WORKLOAD_ACTIONS } from './log/log-sweep.ts';
import { type PlantedLogBug, plantedLogs } from './log/planted-logs.ts';
import { findSharedLogBug, plantedSharedLogs } from './log/planted-shared-logs.ts';
import { replay, runSchedule, type ScheduleRun, shrinkSchedule } from './schedules/run-schedule.ts';
import type { Planted } from './schedules/simulated-member.ts';
import { findHeartbeatsBug, plantedHeartbeats } from './simulation/planted-heartbeats.ts';

export interface PlantedBug extends Planted {
  readonly name: string;
}

/** Does not deduplicate retried commands. */
class NoDeduplicationMachine extends KeyValueMachine {
  protected override applyEntry(
    entry: Parameters<KeyValueMachine['apply']>[0][number],
    changes: WriteSet,
  ): ReturnType<KeyValueMachine['applyEntry']> {
    return super.applyEntry({ ...entry, tag: undefined }, changes);
  }
}

/** Omits cached session results from its snapshots. */
class LossySnapshotMachine extends KeyValueMachine {
  protected override *snapshotRecords(
    source: Parameters<KeyValueMachine['snapshotRecords']>[0],
  ): ReturnType<KeyValueMachine['snapshotRecords']> {
    for (const record of super.snapshotRecords(source)) if (record.key[0] !== 3) yield record;
  }
}

/** Loads its sessions in registration order instead of order of last use. */
class SessionOrderMachine extends KeyValueMachine {
  readonly #store: KeyValueStore;

  constructor(options: KvStateMachineOptions) {
    super(withByteStore(options));
    this.#store = byteStore(options.store);
  }

  override async recover(): Promise<void> {
    const sessions = [...this.#store.range({ gte: Uint8Array.of(2), lt: Uint8Array.of(3) })];
    const asRegistered = sessions.map(({ key, value }) => {
      return Uint8Array.of(...key.subarray(1), ...value.subarray(8));
    });
    await this.#store.write(
      sessions.map(({ key }, i) => ({ type: 'put', key, value: asRegistered[i]! })),
    );
    await super.recover();
  }
}

function withLearners(all: Configuration): Configuration {
  return { ...all, voters: [...all.voters, ...all.learners] };
}

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'a vote is not persisted',
    alterWrite: ({ hardState, ...write }) => {
      return { ...write, hardState: hardState && { ...hardState, votedFor: undefined } };
    },
  },
  {
    name: 'a term is not persisted',
    alterWrite: (write) => ({ ...write, hardState: undefined }),
  },
  {
    name: 'an older term is committed by counting',
    rules: { mayCommit: () => true },
  },
  {
    name: 'an append is acknowledged before it is on disk',
    syncsTooEarly: true,
  },
  {
    name: 'a deposed leader serves reads',
    rules: { stillLeads: () => true },
  },
  {
    name: 'a new leader serves reads before it has committed',
    rules: { knowsCommitIndex: () => true },
  },
  { name: 'a minority confirms the read of a follower', rules: { confirmsLeader: () => true } },
  { name: 'a retried write is applied twice', Machine: NoDeduplicationMachine },
  { name: 'session results are lost on snapshot', Machine: LossySnapshotMachine },
  {
    name: 'a stale append truncates the log',
    rules: {
      firstConflict: (firstIndex, terms, ownTerm) => {
        const conflict = raftRules.firstConflict(firstIndex, terms, ownTerm);
        const end = firstIndex + terms.length;
        return conflict ?? (ownTerm(end) === undefined ? undefined : end);
      },
    },
  },
  {
    name: 'an append is acknowledged by index (ABA)',
    rules: {
      durableIndex: (done, _pending, _unwrittenFrom, ownTerm) => {
        let last = done.lastIndex;
        while (ownTerm(last) === undefined && last > 0) last -= 1;
        return last;
      },
    },
  },
  {
    name: 'a snapshot replaces a newer log',
    rules: { installDecision: () => 'reset-log' },
  },
  { name: 'a member votes twice in a term', rules: { mayVote: () => true } },
  { name: 'a vote goes to an outdated log', rules: { isUpToDate: () => true } },
  {
    name: 'a joint quorum is one of the new members alone',
    rules: {
      agreed: (all, reached) => raftRules.agreed({ ...all, outgoing: [] }, reached),
      isElected: (all, vote) => raftRules.isElected({ ...all, outgoing: [] }, vote),
    },
  },
  {
    name: 'learners count',
    rules: {
      agreed: (all, reached) => raftRules.agreed(withLearners(all), reached),
      isElected: (all, vote) => raftRules.isElected(withLearners(all), vote),
    },
  },
  {
    name: 'members change before the leader has committed in its term',
    rules: { mayChangeMembers: (index, commitIndex) => index <= commitIndex },
  },
  {
    name: 'a configuration counts only once it is committed',
    rules: {
      configurationInForce: (history, commitIndex) =>
        history.findLast(({ index }) => index <= commitIndex) ?? history[0]!,
    },
  },
  { name: 'members change during another change', rules: { mayChangeMembers: () => true } },
  {
    name: 'a joint configuration is left before it is committed',
    rules: { mayLeaveJoint: () => true },
  },
  {
    name: 'a lease does not allow for clocks that drift',
    rules: { leaseHolds: (elapsed, timeout, _, over) => !over && elapsed < timeout },
  },
  {
    name: 'a lease outlives a leadership transfer',
    rules: {
      leaseHolds: (elapsed, timeout, drift) => raftRules.leaseHolds(elapsed, timeout, drift, false),
    },
  },
  {
    name: 'a lease counts from the response, not from the request',
    rules: { leaseStart: (_, answeredMs) => answeredMs },
  },
  { name: 'a lease outlives a host suspend', sleepsUnnoticed: true },
  {
    name: 'a vote of the same term is not held back',
    rules: { holdsBack: (voteTerm, ownTerm) => voteTerm > ownTerm },
  },
  {
    name: 'a restarted member expires sessions in another order',
    Machine: SessionOrderMachine,
  },
  {
    name: 'a restarted member forgets the lease it granted',
    rules: { mayHavePromised: () => false },
  },
];

export interface PlantedOptions {
  readonly firstSeed: number;
  readonly seeds: number;
  /** Stop shrinking at this many events. @default 0 */
  readonly enough?: number;
  readonly signal: AbortSignal;
  progress(text: string): void;
}

export interface Caught {
  readonly name: string;
  readonly caught: boolean;
  readonly seeds: number;
  /** In the shrunk schedule. */
  readonly events: number;
  readonly shrunk?: ScheduleRun | undefined;
}

/** Maximum length of a shrunk schedule, so that it stays readable. */
export const MAX_EVENTS = 50;

/** Maximum failing schedules to shrink, if the first ones stay too long. */
const MAX_SHRUNK = 5;

/**
 * Runs seeds until one catches the bug, then shrinks its schedule. If that stays too long,
 * continues with further seeds.
 */
export async function findBug(bug: PlantedBug, options: PlantedOptions): Promise<Caught> {
  const { name, ...planted } = bug;
  const found: { readonly seeds: number; readonly shrunk: ScheduleRun }[] = [];
  for (let seeds = 1; seeds <= options.seeds; seeds += 1) {
    options.signal.throwIfAborted();
    options.progress(`${name}: seed ${seeds}`);
    const run = await runSchedule(options.firstSeed + seeds - 1, planted);
    if (run.broken === undefined) continue;
    found.push({ seeds, shrunk: await shrinkSchedule(run, planted, options.enough) });
    const withoutBug = await replay(run.settings, found.at(-1)!.shrunk.actions, {});
    if (withoutBug !== undefined) throw withoutBug;
    const isDiskFull = found.at(-1)!.shrunk.actions.length <= MAX_EVENTS;
    if (isDiskFull || found.length === MAX_SHRUNK) break;
  }
  const [first] = found;
  if (first === undefined) return { name, caught: false, seeds: options.seeds, events: 0 };
  const [shrunk] = found
    .map((each) => each.shrunk)
    .sort((a, b) => a.actions.length - b.actions.length);
  return { name, caught: true, seeds: first.seeds, events: shrunk!.actions.length, shrunk };
}

/** Runs the log fault sweep, seed by seed, until it catches the bug. */
export async function findLogBug(bug: PlantedLogBug, options: PlantedOptions): Promise<Caught> {
  const { name, ...planted } = bug;
  for (let seeds = 1; seeds <= options.seeds; seeds += 1) {
    options.signal.throwIfAborted();
    options.progress(`${name}: seed ${seeds}`);
    const noticed = await sweepLog(options.firstSeed + seeds - 1, planted).then(
      () => false,
      (error) => error instanceof LogViolation,
    );
    if (noticed) return { name, caught: true, seeds, events: WORKLOAD_ACTIONS };
  }
  return { name, caught: false, seeds: options.seeds, events: 0 };
}

export async function run(options: PlantedOptions): Promise<{ bugs: Omit<Caught, 'shrunk'>[] }> {
  const bugs: Omit<Caught, 'shrunk'>[] = [];
  for (const bug of plantedBugs) {
    const { shrunk: _, ...caught } = await findBug(bug, options);
    bugs.push(caught);
  }
  for (const bug of plantedLogs) bugs.push(await findLogBug(bug, options));
  for (const bug of plantedSharedLogs) bugs.push(await findSharedLogBug(bug, options));
  for (const bug of plantedHeartbeats) bugs.push(await findHeartbeatsBug(bug, options));
  return { bugs };
}
