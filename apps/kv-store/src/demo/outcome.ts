/** The result of one run, which `--json` prints and which determines the exit code. */
import type { Elections, PlanMark } from './state.ts';
import type { Supervisor } from './supervisor.ts';
import type { Syncs } from './sync-count.ts';

export interface Outcome {
  readonly records: number;
  /** Missing records, summed over the nodes. */
  readonly lost: number;
  /** Records with a wrong value, summed over the nodes. */
  readonly wrong: number;
  readonly leaderKills: number;
  readonly followerKills: number;
  /** The numbers of nodes added and removed during the import. */
  readonly joined: number;
  readonly removed: number;
  /** Failover time: from killing a leader to the first acknowledged write sent afterwards. */
  readonly elections: Elections;
  /** Import throughput in records per second, including outages. */
  readonly writesPerSecond: number;
  /** Requests that the clients retried. */
  readonly retries: number;
  readonly seconds: number;
  /** The number and median latency of single puts acknowledged during the import. */
  readonly livePuts: number;
  readonly putP50Ms: number;
  /** Linearizable reads that missed the reader's own last write. */
  readonly staleReads: number;
  /** Sync calls by node, counted by strace; only with `--count-syncs`. */
  readonly syncs?: Record<string, Syncs>;
}

export function outcomeOf(
  supervisor: Supervisor,
  records: number,
  verdict: { readonly lost: number; readonly wrong: number },
): Outcome {
  const count = (what: PlanMark['what']): number =>
    supervisor.marks.filter((mark) => mark.what === what).length;
  return {
    records,
    ...verdict,
    leaderKills: count('leader killed'),
    followerKills: count('follower killed'),
    joined: count('joined'),
    removed: count('removed'),
    elections: supervisor.meter.elections(),
    writesPerSecond: supervisor.importedPerSecond,
    retries: supervisor.retries,
    seconds: Math.round(supervisor.meter.now() / 100) / 10,
    livePuts: supervisor.meter.acknowledgedPuts,
    putP50Ms: supervisor.meter.medianPutMs(),
    staleReads: supervisor.live.staleReads,
  };
}

/** Whether every record was found as it was written. */
export function lostNothing({ records, lost, wrong, staleReads }: Outcome): boolean {
  return records > 0 && lost === 0 && wrong === 0 && staleReads === 0;
}

/** Whether all planned faults occurred and no data was lost. */
export function succeeded(outcome: Outcome): boolean {
  const { leaderKills, followerKills, elections } = outcome;
  return (
    lostNothing(outcome) &&
    leaderKills >= 2 &&
    elections.count >= 2 &&
    followerKills >= 1 &&
    outcome.joined >= 1 &&
    outcome.removed >= 1
  );
}
