/**
 * What the demo shows by itself: good callers alone, then among abusive ones, while a process of a
 * service dies and returns. Everybody should get what the policy says, all the time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CAST, PLANS } from './tenants.ts';
import { Measurement } from './measurement.ts';
import type { Stage } from './processes.ts';

export interface CallerResult {
  readonly name: string;
  readonly servedPerSecond: number;
  /** What it asks for, up to its limit; undefined for who gets what others leave. */
  readonly duePerSecond: number | undefined;
}

export interface Result {
  /** What each got among the others, while a process died and returned. */
  readonly callers: readonly CallerResult[];
  /** Whether everybody got what is due, within 5%. */
  readonly isFair: boolean;
  /** Of what good callers wait, the 99th percentile. */
  readonly aloneP99Ms: number;
  readonly underAbuseP99Ms: number;
}

const TOLERANCE = 0.05;
const VICTIM = 'search-2';

export async function rehearse(
  stage: Stage,
  tell: (line: string) => void,
  signal: AbortSignal,
): Promise<Result> {
  const act = async (caption: string, ms: number): Promise<void> => {
    tell(caption);
    await sleep(ms, undefined, { signal });
  };
  await stage.call('good');
  await act('Ada, Ben and Cleo go shopping', 2_000);
  const alone = await measure(stage, () => act('They have the shop to themselves', 6_000));
  await stage.call('abusive');
  // What a new caller may take at once is no part of its share.
  await act('A scraper and a crawler come, and ask for all they can', 2_000);
  const together = await measure(stage, async () => {
    await act('Each gets what its plan says', 4_000);
    await stage.kill(VICTIM);
    await act(`${VICTIM} is killed: half of the search is gone`, 5_000);
    await stage.start(VICTIM);
    await act(`${VICTIM} is back, at another address`, 5_000);
  });
  const good = Object.keys(CAST).filter((name) => CAST[name]!.isGood);
  const callers = Object.entries(CAST).map(([name, { plan, perSecond }]): CallerResult => {
    const { limit, priority } = PLANS[plan]!;
    const duePerSecond = priority === 'low' ? undefined : Math.min(perSecond, limit);
    return { name, servedPerSecond: together.servedPerSecond(name), duePerSecond };
  });
  return {
    callers,
    isFair: callers.every(isFair),
    aloneP99Ms: alone.p99Ms(good),
    underAbuseP99Ms: together.p99Ms(good),
  };
}

/** What callers get while this is played. */
async function measure(stage: Stage, play: () => Promise<void>): Promise<Measurement> {
  const measurement = new Measurement();
  const stop = stage.onReports((reports) => measurement.add(reports));
  await play();
  stop();
  return measurement;
}

function isFair({ servedPerSecond, duePerSecond }: CallerResult): boolean {
  if (duePerSecond === undefined) return true;
  return Math.abs(servedPerSecond / duePerSecond - 1) <= TOLERANCE;
}
