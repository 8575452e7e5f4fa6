/**
 * The scripted scenario: good callers alone, then with abusive ones, while a backend crashes and
 * restarts. Every caller should get the throughput of its plan throughout.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Measurement } from './measurement.ts';
import type { DemoProcesses } from './processes.ts';
import { PLANS, TENANTS } from './tenants.ts';

export interface CallerResult {
  readonly name: string;
  /** It is below the caller's demand if the machine is too busy to generate the load. */
  readonly sentPerSecond: number;
  readonly servedPerSecond: number;
  /**
   * The request rate, capped at the limit. Undefined for a low-priority caller, which gets spare
   * capacity.
   */
  readonly duePerSecond: number | undefined;
}

export interface Result {
  /** Each caller's throughput under abuse, including the backend crash. */
  readonly callers: readonly CallerResult[];
  /** Whether every caller's throughput was within 5% of the expected value. */
  readonly isFair: boolean;
  /** The 99th percentile latency of good callers. */
  readonly aloneP99Ms: number;
  readonly underAbuseP99Ms: number;
}

const TOLERANCE = 0.05;
const VICTIM = 'search-2';

export async function runScenario(
  demo: DemoProcesses,
  tell: (line: string) => void,
  signal: AbortSignal,
): Promise<Result> {
  const act = async (caption: string, ms: number): Promise<void> => {
    tell(caption);
    await sleep(ms, undefined, { signal });
  };
  await demo.call('good');
  await act('Ada, Ben and Cleo go shopping', 2_000);
  const alone = await measure(demo, () => act('Measuring latency without abusive callers', 6_000));
  await demo.call('abusive');
  // Warm-up, so that a new caller's initial burst is not measured.
  await act('A scraper and a crawler start flooding the gateways', 2_000);
  const together = await measure(demo, async () => {
    await act('Each caller is limited to its plan', 4_000);
    await demo.kill(VICTIM);
    await act(`${VICTIM} is killed: search loses half its capacity`, 5_000);
    await demo.start(VICTIM);
    await act(`${VICTIM} is back, at another address`, 5_000);
  });
  const good = Object.keys(TENANTS).filter((name) => TENANTS[name]!.isGood);
  const callers = Object.entries(TENANTS).map(([name, { plan, perSecond }]): CallerResult => {
    const { limit, priority } = PLANS[plan]!;
    const duePerSecond = priority === 'low' ? undefined : Math.min(perSecond, limit);
    const sentPerSecond = together.sentPerSecond(name);
    return { name, sentPerSecond, servedPerSecond: together.servedPerSecond(name), duePerSecond };
  });
  return {
    callers,
    isFair: callers.every(isFair),
    aloneP99Ms: alone.p99Ms(good),
    underAbuseP99Ms: together.p99Ms(good),
  };
}

/** Collects the callers' reports while `play` runs. */
async function measure(demo: DemoProcesses, play: () => Promise<void>): Promise<Measurement> {
  const measurement = new Measurement();
  const stop = demo.onReports((reports) => measurement.add(reports));
  await play();
  stop();
  return measurement;
}

/** Blames a plan only for a caller that has sent its load, or was served too much. */
export function verdictOf(callers: readonly CallerResult[]): string {
  const unfair = callers.filter((caller) => !isFair(caller));
  if (unfair.length === 0) return 'Every caller got the throughput of its plan.';

  const demandOf = (name: string): number => TENANTS[name]!.perSecond;
  const hasSentTooFew = ({ name, sentPerSecond, servedPerSecond, duePerSecond }: CallerResult) =>
    servedPerSecond < duePerSecond! && sentPerSecond < (1 - TOLERANCE) * demandOf(name);
  if (!unfair.every(hasSentTooFew)) return 'A caller did not get the throughput of its plan.';

  const loads = unfair.map(
    ({ name, sentPerSecond }) => `${name} sent ${sentPerSecond.toFixed(1)} of ${demandOf(name)}`,
  );
  return `The demo's own load fell short (${loads.join(', ')} requests/s), so this run cannot judge the plans. Run it again on an idle machine.`;
}

function isFair({ servedPerSecond, duePerSecond }: CallerResult): boolean {
  if (duePerSecond === undefined) return true;
  return Math.abs(servedPerSecond / duePerSecond - 1) <= TOLERANCE;
}
