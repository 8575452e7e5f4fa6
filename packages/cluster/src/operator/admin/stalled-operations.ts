/**
 * Bounds the administrative operations that wait. Their duration depends on the amount of data, so
 * they have no timeout. Instead each is ended when the cluster cannot make progress on it:
 *
 * - immediately, if a shard that it needs has lost its quorum to removed members;
 * - after the stall timeout, if a member or a quorum that it needs stays unavailable, or if a
 *   replica or the planner has stopped making progress.
 *
 * Meanwhile the caller is told what the operation waits for.
 */
import { sleep } from '@ds/clock';
import { eitherSignal, orAborted } from '@ds/internal';
import { ClusterError } from '../../errors.ts';
import { within } from '../../member/polling.ts';
import { type Diagnosis, describeDiagnoses } from '../../stores/control-plane/shard-diagnosis.ts';
import { plannerProblem, surveyOf } from '../../stores/control-plane/store-status.ts';
import type { StoreHost } from '../../stores/host/host.ts';
import { storeHostOf } from '../../stores/lazy-stores.ts';
import type { Call, Progress } from './admin-protocol.ts';

/** What an operation depends on. */
export interface Needs {
  /** Whether it waits for the shard. @default every shard that is moving */
  readonly shard?: (diagnosis: Diagnosis, host: StoreHost) => boolean;
  /** Anything else that it is waiting for now. */
  readonly obstacle?: (host: StoreHost) => string | undefined;
  /** Whether it works without a majority of the voters. */
  readonly isLocal?: boolean;
  /** What remains in effect if it is ended, and how to cancel that. */
  readonly aftermath: string;
}

interface WorkOptions {
  readonly signal: AbortSignal;
  readonly onProgress: (change: Partial<Progress>) => void;
}

const CHECK_INTERVAL_MS = 1_000;
const QUORUM_MS = 3_000;

export async function supervised(
  call: Call,
  needs: Needs,
  work: (options: WorkOptions) => Promise<void>,
): Promise<void> {
  const { clock, stallTimeoutMs } = call;
  const host = await storeHostOf(call.cluster);
  const ended = new AbortController();
  const signal = eitherSignal(call.signal, ended.signal);
  let progress: Progress = { remaining: 0 };

  function report(change: Partial<Progress>): void {
    progress = { ...progress, ...change };
    // A closed connection aborts the operation through `signal`.
    void Promise.allSettled([call.emit(progress)]);
  }

  async function watch(): Promise<never> {
    let unblockedMs = clock.monotonic();
    for (;;) {
      await sleep(clock, CHECK_INTERVAL_MS, signal);
      const { waitingFor, isHopeless } = await obstacleOf(host, needs, signal);
      if (waitingFor !== progress.waitingFor) report({ waitingFor });
      if (waitingFor === undefined) unblockedMs = clock.monotonic();
      if (isHopeless) {
        throw new ClusterError(
          'CLUSTER_STALLED',
          `cannot finish: ${waitingFor}. ${needs.aftermath}`,
        );
      }
      if (clock.monotonic() - unblockedMs < stallTimeoutMs) continue;
      const message = `stalled for ${stallTimeoutMs} ms: ${waitingFor}. ${needs.aftermath}`;
      throw new ClusterError('CLUSTER_STALLED', message);
    }
  }

  try {
    await Promise.race([orAborted(work({ signal, onProgress: report }), signal), watch()]);
  } finally {
    ended.abort();
  }
}

async function obstacleOf(
  host: StoreHost,
  { shard: isNeeded = ({ blocksMove }) => blocksMove, obstacle, isLocal }: Needs,
  signal: AbortSignal,
): Promise<{ waitingFor?: string | undefined; isHopeless?: boolean }> {
  const { node, clock, health } = host.parts;
  const confirm = (limit: AbortSignal) => node.readIndex({ signal: limit });
  if (!isLocal && !(await within(clock, QUORUM_MS, signal, confirm))) {
    // A member that cannot write also cannot apply the entries that a read waits for.
    const noQuorum = 'a majority of the voters does not answer; start them, or free their disks';
    return { waitingFor: health.whyCallsWait() ?? noQuorum };
  }
  const survey = await surveyOf(host, signal);
  const diagnoses = survey.diagnoses.filter((diagnosis) => isNeeded(diagnosis, host));
  const first = diagnoses.find(({ cause }) => cause === 'loss') ?? diagnoses[0];
  if (first === undefined) {
    return { waitingFor: obstacle?.(host) ?? (isLocal ? undefined : whyNotPlanned(host)) };
  }
  const alike = diagnoses.filter(({ store, text }) => store === first.store && text === first.text);
  const waitingFor = `${first.store}: ${describeDiagnoses(alike)[0]}`;
  return { waitingFor, isHopeless: first.cause === 'loss' };
}

function whyNotPlanned(host: StoreHost): string | undefined {
  const [store] = host.moves.unplanned();
  return store === undefined ? undefined : `${store}: ${plannerProblem(host)}`;
}
