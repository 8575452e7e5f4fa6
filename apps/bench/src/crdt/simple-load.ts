/** The workload for counters and sets. */
import { meanCpuMs } from '../timing.ts';
export const REPLICAS = 16;
export const ELEMENTS: readonly string[] = Array.from({ length: 10_000 }, (_, n) => `element ${n}`);

const STEP = 100_000;

/** Runs `work` in steps for about `durationMs` of CPU; millions per CPU second. */
export async function millionPerSecond(
  durationMs: number,
  work: (count: number) => void,
): Promise<number> {
  const stepMs = await meanCpuMs(durationMs, () => work(STEP));
  return STEP / stepMs / 1000;
}
