/**
 * Stops a member that was started on the disk of a smaller installation, such as a single node.
 *
 * Raft cannot notice this mistake: the disk's own configuration gives the member a majority without
 * its configured peers. The same happens legitimately when a single node grows into a cluster, and
 * the peers tell the two apart: empty ones join, and those of another installation reject it.
 *
 * So while the disk's voters are no majority of the configured ones, the member
 * 1. holds back its calls after the start, until enough peers have joined or `GRACE_MS` have passed;
 * 2. stops, keeping its data, as soon as a configured peer belongs to another installation.
 *    A peer that an operator has removed does not count, because its host may have been reused.
 *
 * After `forceNewCluster`, Raft itself stops the returning members of the former cluster.
 */
import type { Clock, Timer } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { RaftError, type RaftNode, type RaftStatus } from '@ds/raft';
import { SEE_TWO_CLUSTERS } from '../health/alert-messages.ts';
import { withOverrides } from '../locks/deferred-joins.ts';

export interface DiskGuardOptions {
  readonly node: RaftNode;
  /** The configured voters. */
  readonly voters: readonly string[];
  /** False for a removed member, and while that is not known yet. */
  readonly mayJoin: (member: string) => boolean;
  readonly clock: Clock;
  readonly onProblem: (problem: string) => void;
}

export interface GuardedNode {
  readonly node: RaftNode;
  /** Resolves at the end of step 1. */
  readonly diskChecked: Promise<void> | undefined;
}

/** Longer than running peers take to connect and send a heartbeat. */
const GRACE_MS = 3_000;
const CHECK_INTERVAL_MS = 100;

/** Returns `node` itself unless its disk disagrees with the configured voters. */
export function guardDisk({
  node,
  voters,
  mayJoin,
  clock,
  onProblem,
}: DiskGuardOptions): GuardedNode {
  const isInDoubt = ({ configuration: stored }: RaftStatus): boolean =>
    stored.former === undefined &&
    stored.voters.length > 0 &&
    stored.voters.length * 2 <= voters.length;
  if (!isInDoubt(node.status())) return { node, diskChecked: undefined };

  const graceEndMs = clock.monotonic() + GRACE_MS;
  let failure: string | undefined;
  let isChecked = false;
  let timer: Timer | undefined;
  let resolveChecked = (): void => {};
  const diskChecked = new Promise<void>((resolve) => (resolveChecked = resolve));

  function endGrace(): void {
    isChecked = true;
    resolveChecked();
  }

  function check(): void {
    const status = node.status();
    const isOver = status.state !== 'open' || !isInDoubt(status);
    failure = isOver ? undefined : conflictOf(status, voters.filter(mayJoin));
    if (failure !== undefined) {
      onProblem(failure);
      // It must not recruit empty members either.
      node.close().catch((error) => onProblem(`the member did not close: ${error}`));
    } else if (!isOver) timer = clock.setTimer(CHECK_INTERVAL_MS, check);
    if (isOver || failure !== undefined || clock.monotonic() >= graceEndMs) endGrace();
  }

  async function admitted<T>(signal: AbortSignal | undefined, call: () => Promise<T>): Promise<T> {
    if (!isChecked) await (signal ? orAborted(diskChecked, signal) : diskChecked);
    if (failure !== undefined) throw new RaftError('RAFT_FAILED', failure);
    return call();
  }

  function status(): RaftStatus {
    if (failure === undefined) return node.status();
    const problems = [
      { kind: 'foreign-disk', message: failure, remedy: SEE_TWO_CLUSTERS } as const,
    ];
    return { ...node.status(), state: 'failed', leader: undefined, failure, problems };
  }

  check();
  const guarded = withOverrides(node, {
    status,
    propose: (command, options) => admitted(options?.signal, () => node.propose(command, options)),
    readIndex: (options) => admitted(options?.signal, () => node.readIndex(options)),
    registerSession: (options) => admitted(options?.signal, () => node.registerSession(options)),
    close(options = {}) {
      timer?.cancel();
      endGrace();
      return node.close(options);
    },
  });
  return { node: guarded, diskChecked };
}

function conflictOf(status: RaftStatus, voters: readonly string[]): string | undefined {
  const { self, members, problems = [] } = status;
  const foreign = problems.find(
    ({ kind, node = '' }) =>
      kind === 'foreign-peer' && voters.includes(node) && !members.includes(node),
  );
  if (foreign === undefined) return undefined;
  const own = `the directory of '${self}' holds a cluster of [${members.join(', ')}]`;
  return `${own}, but the configured member '${foreign.node}' belongs to another installation, so this member has stopped. ${SEE_TWO_CLUSTERS}`;
}
