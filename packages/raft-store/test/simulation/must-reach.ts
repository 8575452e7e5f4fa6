import { expect } from 'vitest';

/** The `evidence` of a simulation: each counter, summed over its runs, must reach its minimum. */
export function mustReach(
  minimums: Readonly<Record<string, number>>,
): (runs: readonly object[]) => void {
  return (runs) => {
    const missed = Object.entries(minimums).flatMap(([counter, minimum]) => {
      const sum = runs.reduce((total, run) => total + Reflect.get(run, counter), 0);
      return sum >= minimum ? [] : `${counter}: ${sum} of ${minimum}`;
    });
    expect(missed).toEqual([]);
  };
}
