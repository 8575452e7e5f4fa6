/**
 * Runs a seeded schedule, and shrinks a failing one by removing actions while the same property
 * still fails (delta debugging; Zeller and Hildebrandt, 2002).
 */
import { seededRandom } from '@ds/sim';
import type { Action } from './action.ts';
import { generateSettings, ScheduleGenerator } from './generate-schedule.ts';
import { ScheduleWorld, type WorldSettings } from './schedule-world.ts';
import type { Planted } from './simulated-member.ts';

const MAX_ACTIONS = 500;

/** Random removal attempts before shrinking stops. */
const RANDOM_SHRINK_ATTEMPTS = 1_500;

/** A schedule and its failure, if any. */
export interface ScheduleRun {
  readonly seed: number;
  readonly settings: WorldSettings;
  readonly actions: readonly Action[];
  readonly broken: Error | undefined;
  readonly coverage: Coverage;
}

/** Counts of the situations that a run reached, for coverage checks. */
export interface Coverage {
  readonly leaders: number;
  readonly committed: number;
  readonly configurations: number;
}

export async function runSchedule(seed: number, planted: Planted = {}): Promise<ScheduleRun> {
  const random = seededRandom(seed, 'settings');
  const leaseReads = random() < 0.3;
  const settings = generateSettings(random, leaseReads);
  const world = new ScheduleWorld(settings, planted);
  await world.open();
  const draw = new ScheduleGenerator(seed, world);
  const actions: Action[] = [];
  let broken: Error | undefined;
  while (actions.length < MAX_ACTIONS && broken === undefined) {
    const action = draw.next();
    actions.push(action);
    broken = await attempt(() => world.take(action));
  }
  return { seed, settings, actions, broken, coverage: world.coverage };
}

/**
 * Shrinks a schedule to the fewest actions that violate the same property. Stops at `enough`,
 * because the last reductions take most of the time.
 */
export async function shrinkSchedule(
  run: ScheduleRun,
  planted: Planted,
  enough = 0,
): Promise<ScheduleRun> {
  const isSame = async (actions: readonly Action[]): Promise<Error | undefined> => {
    const broken = await replay(run.settings, actions, planted);
    return broken !== undefined && nameOf(broken) === nameOf(run.broken) ? broken : undefined;
  };
  let { actions, broken } = run;
  for (let size = actions.length >> 1; size >= 1 && actions.length > enough;) {
    const before = actions.length;
    for (let end = actions.length; end > 0 && actions.length > enough; end -= size) {
      const fewer = [...actions.slice(0, Math.max(0, end - size)), ...actions.slice(end)];
      const same = await isSame(fewer);
      if (same === undefined) continue;
      actions = fewer;
      broken = same;
    }
    // Removing one action may make others removable.
    if (size > 1 || actions.length === before) size >>= 1;
  }
  // Single removals miss actions that can only be removed together, like a send and its drop.
  const random = seededRandom(run.seed, 'shrink');
  for (let left = RANDOM_SHRINK_ATTEMPTS; left > 0 && actions.length > enough; left -= 1) {
    const fewer = withoutSome(actions, random);
    const same = fewer.length < actions.length ? await isSame(fewer) : undefined;
    if (same === undefined) continue;
    actions = fewer;
    broken = same;
    left = RANDOM_SHRINK_ATTEMPTS;
  }
  return { ...run, actions, broken };
}

/** Removes a few nearby actions. */
function withoutSome(actions: readonly Action[], random: () => number): Action[] {
  const from = Math.floor(random() * actions.length);
  const width = 2 + Math.floor(random() * random() * actions.length);
  const share = random();
  return actions.filter((_, i) => i < from || i >= from + width || random() > share);
}

/** Runs a list of actions and reports its failure, if any. */
export async function replay(
  settings: WorldSettings,
  actions: readonly Action[],
  planted: Planted,
): Promise<Error | undefined> {
  const world = new ScheduleWorld(settings, planted);
  await world.open();
  for (const action of actions) {
    const broken = await attempt(() => world.take(action));
    if (broken !== undefined) return broken;
  }
  return undefined;
}

async function attempt(take: () => Promise<void>): Promise<Error | undefined> {
  try {
    await take();
    return undefined;
  } catch (error) {
    return error as Error;
  }
}

/** The violated property, or else the error's name. */
function nameOf(error: Error | undefined): string {
  return error === undefined ? '' : error.message.split(/[:\d]/, 1)[0]!;
}
