/**
 * Planted Raft bugs. The schedule search must catch each from outside and shrink it to a
 * short schedule; the fault sweep must catch those in the on-disk log. `npm run planted -- raft`
 * prints the results.
 */

import { importPatched } from '@ds/internal/planted';
import { findLogBug, plantedLogs } from './log/planted-logs.ts';
import { findSharedLogBug, plantedSharedLogs } from './log/planted-shared-logs.ts';
import { type PlantedBug, plantedBugs } from './schedules/planted-bugs.ts';
import { replay, type ScheduleRun } from './schedules/run-schedule.ts';
import { findBackupBug, plantedBackups } from './simulation/planted-backups.ts';
import { findHeartbeatsBug, plantedHeartbeats } from './simulation/planted-heartbeats.ts';
import { findTablesBug, plantedTables } from './simulation/planted-tables.ts';
import { findWatchBug, plantedWatches } from './simulation/planted-watches.ts';

type Schedules = typeof import('./schedules/run-schedule.ts');
const SCHEDULES = new URL('./schedules/run-schedule.ts', import.meta.url);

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
  const { name, patch, ...planted } = bug;
  const { runSchedule, shrinkSchedule } = await importPatched<Schedules>(SCHEDULES, patch);
  const found: { readonly seeds: number; readonly shrunk: ScheduleRun }[] = [];
  for (let seeds = 1; seeds <= options.seeds; seeds += 1) {
    options.signal.throwIfAborted();
    options.progress(`${name}: seed ${seeds}`);
    const run = await runSchedule(options.firstSeed + seeds - 1, planted);
    if (run.broken === undefined) continue;
    found.push({ seeds, shrunk: await shrinkSchedule(run, planted, options.enough) });
    const withoutBug = await replay(run.settings, found.at(-1)!.shrunk.actions, {});
    if (withoutBug !== undefined) throw withoutBug;
    const isShort = found.at(-1)!.shrunk.actions.length <= MAX_EVENTS;
    if (isShort || found.length === MAX_SHRUNK) break;
  }
  const [first] = found;
  if (first === undefined) return { name, caught: false, seeds: options.seeds, events: 0 };
  const [shrunk] = found
    .map((each) => each.shrunk)
    .sort((a, b) => a.actions.length - b.actions.length);
  return { name, caught: true, seeds: first.seeds, events: shrunk!.actions.length, shrunk };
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
  for (const bug of plantedBackups) bugs.push(await findBackupBug(bug, options));
  for (const bug of plantedTables) bugs.push(await findTablesBug(bug, options));
  for (const bug of plantedWatches) bugs.push(await findWatchBug(bug, options));
  return { bugs };
}
