/** Validates and stores the definitions of schedules. `Scheduler` fires them. */
import { jsonEqual } from '@ds/internal';
import type { ScheduleOptions } from './api.ts';
import type { Decision } from './job-transitions.ts';
import type { Recurrence, StoredJob, Submission } from './records.ts';
import { occurrences } from './scheduler.ts';

type Timing = Pick<ScheduleOptions, 'cron' | 'timeZone' | 'everyMs' | 'whenMissed'>;

export function recurrenceOf(name: string, timing: Timing, nowMs: number): Recurrence {
  const { cron, everyMs, timeZone = 'UTC', whenMissed = 'latest' } = timing;
  if ((cron === undefined) === (everyMs === undefined)) {
    throw new TypeError('schedule: pass either cron or everyMs, not both or neither');
  }
  if (cron === undefined) {
    if (timing.timeZone === undefined) return { name, everyMs, whenMissed };
    throw new TypeError('schedule: timeZone requires cron; an interval ignores the time of day');
  }
  try {
    new Intl.DateTimeFormat('en', { timeZone });
  } catch (cause) {
    const message = `schedule: timeZone must be an IANA name such as 'Europe/Berlin', got '${timeZone}'`;
    throw new RangeError(message, { cause });
  }
  const recurrence = { name, cron, timeZone, whenMissed };
  try {
    // The parser would read such a text as a single date.
    if (cron.includes(':')) throw new Error('it contains a colon');
    occurrences(recurrence, nowMs)(nowMs);
  } catch (cause) {
    const message = `schedule: cron must be an expression such as '30 2 * * MON-FRI', got '${cron}' (${(cause as Error).message})`;
    throw new RangeError(message, { cause });
  }
  return recurrence;
}

/**
 * Stores a schedule, and returns it unless it has no future occurrence. While its timing stays the
 * same it keeps its next occurrence, so a deployment neither skips nor repeats one.
 */
export function setSchedule(
  decision: Decision,
  template: Submission & { readonly schedule: Recurrence },
  nowMs: number,
): StoredJob | undefined {
  const { name } = template.schedule;
  const old = decision.schedule(name);
  const definitionOf = (job: Submission): unknown => JSON.parse(JSON.stringify({ ...job, id: '' }));
  if (old && jsonEqual(definitionOf(old.job), definitionOf(template))) return { ...old };
  const timingOf = ({ schedule }: Submission): string =>
    JSON.stringify([schedule?.cron, schedule?.timeZone, schedule?.everyMs]);
  const keepsTiming = old && timingOf(old.job) === timingOf(template);
  const dueAt = keepsTiming
    ? old.state.dueAt
    : occurrences(template.schedule, Math.floor(nowMs))(nowMs);
  if (dueAt === undefined) return undefined;
  decision.unschedule(name);
  decision.add(template, { attempts: 0, dueAt });
  return decision.schedule(name);
}
