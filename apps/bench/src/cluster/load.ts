/**
 * Contenders take one lock in a closed loop and release it immediately. Each has its own connection
 * and lease, and they are spread evenly over the members.
 */
import type { RoundReport } from '../bench.ts';
import { runContender } from '../contender.ts';

export const CONTENDERS = 64;
export const HAND_OVERS: string = `lock hand-overs, ${CONTENDERS} contenders`;
export const LOCK = 'bench';

/** Acquires the lock, calls `onHeld`, and releases it. */
export type Turn = (onHeld: () => void) => Promise<void>;

export function runLockRound(
  about: Omit<RoundReport, 'figures'>,
  turns: readonly Turn[],
): Promise<void> {
  const measure = async (durationMs: number): Promise<number> => {
    const endMs = performance.now() + durationMs;
    let grants = 0;
    const onHeld = (): void => {
      if (performance.now() < endMs) grants += 1;
    };
    await Promise.all(
      turns.map(async (turn) => {
        while (performance.now() < endMs) await turn(onHeld);
      }),
    );
    return grants / (durationMs / 1_000);
  };
  return runContender(about, { [HAND_OVERS]: measure }, { warmUpMs: 3_000, durationMs: 2_000 });
}
