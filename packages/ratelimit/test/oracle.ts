/** Reference models that check a key's full history against each algorithm's definition. */

export interface Taken {
  readonly at: number;
  readonly cost: number;
}

export interface Rule {
  readonly limit: number;
  readonly windowMs: number;
  readonly burst: number;
}

/** No period holds more than `limit`. */
export function fitsLog(taken: readonly Taken[], next: Taken, { limit, windowMs }: Rule): boolean {
  const sum = taken
    .filter(({ at }) => next.at - at < windowMs)
    .reduce((total, { cost }) => total + cost, 0);
  return sum + next.cost <= limit;
}

/** No interval contains more than the burst plus the refill during that interval. */
export function fitsBucket(taken: readonly Taken[], next: Taken, rule: Rule): boolean {
  let sum = next.cost;
  if (sum > rule.burst) return false;
  for (let i = taken.length - 1; i >= 0; i -= 1) {
    const { at, cost } = taken[i]!;
    sum += cost;
    // Cross-multiplied, to compare integers.
    const most = rule.burst * rule.windowMs + rule.limit * (next.at - at);
    if (sum * rule.windowMs > most) return false;
  }
  return true;
}
