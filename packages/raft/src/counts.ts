/** The range of terms, indexes and other counters. */

/** Upper bound on terms, indexes and tag fields, low enough that sums stay exact. */
export const MAX_COUNT: number = 2 ** 49;

/** The range check for entry numbers, shared by argument validation and all decoders. */
export function isCount(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) <= MAX_COUNT;
}
