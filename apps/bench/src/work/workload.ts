/** The load that both contenders get: 64 callers, each of which stores one new order after another. */
import type { RoundReport } from '../bench.ts';
import { COST, PLAIN, WITH_JOB } from './names.ts';

export const CALLERS = 64;
export const ORDER: { readonly item: string } = { item: 'x'.repeat(100) };
const WARM_UP_MS = 3_000;
const MEASURE_MS = 1_500;

export function setting(name: string): number {
  return Number(process.argv.find((each) => each.startsWith(`--${name}=`))?.split('=')[1]);
}

/** Calls per second until `isDone`. The time includes `settle`. */
export async function rateOf(
  call: () => Promise<unknown>,
  isDone: (elapsedMs: number) => boolean,
  settle?: () => Promise<void>,
): Promise<number> {
  const startMs = performance.now();
  let calls = 0;
  const caller = async (): Promise<void> => {
    for (; !isDone(performance.now() - startMs); calls += 1) await call();
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
  await settle?.();
  return (1_000 * calls) / (performance.now() - startMs);
}

interface Hooks {
  /** Waits until the queue has all jobs. Its time counts. */
  awaitJobs?(): Promise<void>;
  /** Stops the background work for those jobs, which would slow the measurement without them. */
  reset?(): Promise<void>;
}

/** Alternates the two kinds, so that both see the same state of the machine. */
export async function report(
  about: Omit<RoundReport, 'figures'>,
  place: (id: number, hasJob: boolean) => Promise<unknown>,
  { awaitJobs, reset }: Hooks = {},
): Promise<void> {
  let id = 0;
  const rate = async (hasJob: boolean, ms: number): Promise<number> => {
    const perSecond = await rateOf(
      () => place(++id, hasJob),
      (elapsedMs) => elapsedMs >= ms,
      hasJob ? awaitJobs : undefined,
    );
    if (hasJob) await reset?.();
    return perSecond;
  };
  for (const hasJob of [false, true]) await rate(hasJob, WARM_UP_MS);
  let [plain, withJob] = [0, 0];
  for (let turn = 0; turn < 2; turn += 1) {
    plain += (await rate(false, MEASURE_MS)) / 2;
    withJob += (await rate(true, MEASURE_MS)) / 2;
  }
  const figures = { [PLAIN]: plain, [WITH_JOB]: withJob, [COST]: plain / withJob };
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}
