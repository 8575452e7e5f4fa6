/**
 * Ranks members as leaders, for the cluster's own Raft group and for the shards of stores alike.
 * Pure: what is known of the members in, a successor out.
 */
import { backoffMs } from '@ds/internal';

/** What makes a member a better or worse leader. */
export interface Fitness {
  readonly hasWrongClock: boolean;
  /** Whether its event loop keeps being blocked, or its disk has recently made it give up leadership. */
  readonly isStalling: boolean;
  /** Whether its links lose messages. Set only for this member; another one counts as stalling. */
  readonly isLossy: boolean;
  readonly isInLeaderZone: boolean;
}

/** Lower is better. A wrong clock outweighs stalls and losses, and those outweigh the zone. */
function rankOf({ hasWrongClock, isStalling, isLossy, isInLeaderZone }: Fitness): number {
  return 4 * Number(hasWrongClock) + 2 * Number(isStalling || isLossy) + Number(!isInLeaderZone);
}

/** The first of the best `candidates`. */
export function fittest(
  candidates: readonly string[],
  fitnessOf: (member: string) => Fitness,
): string | undefined {
  return [...candidates].sort((a, b) => rankOf(fitnessOf(a)) - rankOf(fitnessOf(b)))[0];
}

/**
 * The candidate to which `leader` should hand over now, if any: a better one, or else `preferred` if
 * it is no worse. Leadership never moves to a worse member, and only in one direction between
 * equal ones, so it settles.
 *
 * Its own stalls do not make a leader hand over: a stall that matters causes an election anyway.
 * Its lossy links do, because they cause none.
 */
export function betterLeader(
  leader: string,
  candidates: readonly string[],
  preferred: string | undefined,
  fitnessOf: (member: string) => Fitness,
): string | undefined {
  const best = fittest(candidates, fitnessOf);
  if (best === undefined) return undefined;
  const own = fitnessOf(leader);
  const rank = rankOf(fitnessOf(best));
  if (rank < rankOf({ ...own, isStalling: false })) return best;
  return best === preferred && rank <= rankOf(own) ? best : undefined;
}

/**
 * How long a leader waits between two transfers to the same member. A transfer to one that cannot
 * catch up pauses writes for an election timeout, so the wait grows with the consecutive `failures`.
 */
export function transferIntervalMs(failures: number): number {
  return backoffMs(failures, 5_000, 60_000);
}
