/**
 * Passes a leader's last state to its followers before it gives up leadership.
 *
 * During a deploy of `apply`, the followers with the new code compute other outcomes than the leader
 * has acknowledged, so the leader may be the only member with the right state (divergence-guard.ts).
 *
 * 1. The leader asks the voters that have not said which code they run, as one that has just joined.
 * 2. It holds back new commands, and applies those in flight, so that its state is final.
 * 3. It asks each follower to compare, and those that differ copy the state.
 *
 * A leader that closes or transfers leadership can lead again, so it tries once. One that is removed
 * or demoted repeats step 3 until a remaining voter has the state.
 *
 * A leader that is deposed hands nothing over, and its successor gives way to it instead. So a new
 * leader removes no member until it has compared its state with theirs.
 */
import { type Clock, sleep } from '@ds/clock';
import { orAborted, type Waiters } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { Resignation } from '../driver/requests/member-change.ts';
import { RaftError } from '../errors.ts';
import type { RaftNodeHandle } from '../node/open-node.ts';
import { type Peers, within } from '../peers/peers.ts';
import type { DivergenceGuard } from './divergence-guard.ts';
import type { GuardedMachine } from './guarded-machine.ts';

export interface HandoverParts {
  readonly node: RaftNodeHandle;
  readonly machine: GuardedMachine;
  readonly clock: Clock;
  readonly peers: Peers;
  readonly guard: DivergenceGuard;
  /** Checked whenever the state has changed. */
  readonly changed: Waiters;
  /** Called when `holdsCommands` may have changed. */
  readonly onChange: () => void;
}

/** A removal holds back commands for at most this long. */
const MAX_WAIT_MS = 30_000;

export class Handover {
  readonly #parts: HandoverParts;
  /** The handovers in progress. That of a closing member never ends. */
  #holds = 0;

  constructor(parts: HandoverParts) {
    this.#parts = parts;
  }

  /** Whether the leader must not propose commands of `apply`. */
  get holdsCommands(): boolean {
    const { node } = this.#parts;
    // A removal that is in the log completes, even if its caller has aborted.
    return this.#holds > 0 || !node.status().configuration.voters.includes(node.self);
  }

  async beforeClose(): Promise<void> {
    const unknown = this.#withoutReport(this.#responsiveVoters);
    if (unknown.length > 0) await this.#askForReports(unknown);

    if (!this.#isNeeded) return;
    this.#addHolds(1);
    await this.#offerState();
  }

  /** Hands the state over, and holds commands until `resign` has settled. */
  async around({ remainingVoters, signal, resign }: Resignation): Promise<void> {
    const unknown = this.#withoutReport(remainingVoters ?? this.#responsiveVoters);
    if (unknown.length > 0) await orAborted(this.#askForReports(unknown), signal);

    // Outside a deploy, a transfer of leadership must begin immediately.
    const isDeploying = this.#followers.some((id) => this.#parts.guard.mustAgreeWith(id));
    if (!this.#isNeeded || (remainingVoters === undefined && !isDeploying)) return resign();

    this.#addHolds(1);
    try {
      await this.#offerUntilCopied(remainingVoters ?? [], signal);
      await resign();
    } finally {
      this.#addHolds(-1);
    }
  }

  /** Resolves when this member may remove another. Returns undefined if it may now. */
  beforeRemoval(signal: AbortSignal | undefined): Promise<unknown> | undefined {
    const { guard, changed } = this.#parts;
    if (!guard.isUnverifiedLeader) return undefined;
    return changed.until(() => !guard.isUnverifiedLeader, { signal });
  }

  get #isNeeded(): boolean {
    const { guard, machine } = this.#parts;
    return guard.isAnswering && machine.lineage.lastCommand > 0 && this.#followers.length > 0;
  }

  /** The followers that are connected, and have reported on their state. */
  get #followers(): NodeId[] {
    const { node, peers } = this.#parts;
    return node.status().members.filter((id) => id !== node.self && peers.reportOf(id));
  }

  /** The voters that acknowledge this leader's entries. One that is down must not delay a transfer. */
  get #responsiveVoters(): NodeId[] {
    const { configuration, peers } = this.#parts.node.status();
    return configuration.voters.filter((id) => peers[id]?.active && peers[id].matchIndex > 0);
  }

  #withoutReport(voters: readonly NodeId[]): NodeId[] {
    const { guard, machine, peers } = this.#parts;
    const { lastCommand, hasOnlyEffects } = machine.lineage;
    if (!guard.isAnswering || lastCommand === 0 || hasOnlyEffects) return [];
    return voters.filter((id) => !peers.reportOf(id));
  }

  /** Step 1. */
  async #askForReports(voters: readonly NodeId[]): Promise<void> {
    const { node, clock, guard } = this.#parts;
    const asking = Promise.all(voters.map((id) => guard.check(id)));
    await within(clock, 2 * node.options.heartbeatIntervalMs, asking);
  }

  #addHolds(count: number): void {
    this.#holds += count;
    this.#parts.onChange();
  }

  async #offerUntilCopied(
    voters: readonly NodeId[],
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { node, machine, clock, guard } = this.#parts;
    const { lastIndex } = node.status();
    const deadlineMs = clock.monotonic() + MAX_WAIT_MS;
    for (;;) {
      await orAborted(this.#offerState(), signal);

      // A voter with this leader's code never refuses to serve, so the group cannot stop.
      const successors = this.#followers.filter((id) => voters.includes(id));
      const isAtRisk = successors.length > 0 && successors.every((id) => guard.mustAgreeWith(id));
      if (!isAtRisk || !guard.isAnswering) return;

      const isFinal = machine.appliedIndex >= lastIndex;
      if (isFinal && (await orAborted(this.#isCopiedByAny(successors), signal))) return;
      if (clock.monotonic() >= deadlineMs) throw notCopiedError(node.self, successors);
      await sleep(clock, node.options.heartbeatIntervalMs, signal);
    }
  }

  /** Steps 2 and 3. Followers that are down do not delay it for long. */
  async #offerState(): Promise<void> {
    const { node, machine, clock, peers, changed } = this.#parts;
    const followers = this.#followers;
    const timeoutMs = 2 * node.options.heartbeatIntervalMs;

    const { lastIndex } = node.status();
    const applied = changed.until(() => machine.appliedIndex >= lastIndex);
    await within(clock, timeoutMs, Promise.allSettled([applied]));

    const acknowledged = machine.lineage.checksum;
    const request = { kind: 'compare', isLast: true, acknowledged } as const;
    const asking = followers.map((peer) => peers.ask(peer, request));
    await within(clock, timeoutMs, Promise.all(asking));

    const isCopying = (at: number): boolean =>
      peers.reportOf(followers[at]!)?.standing === 'diverged';
    await Promise.all(asking.filter((_, at) => isCopying(at)));
  }

  async #isCopiedByAny(successors: readonly NodeId[]): Promise<boolean> {
    const { guard, machine } = this.#parts;
    const answers = await Promise.all(successors.map((id) => guard.check(id)));
    const { lastCommand } = machine.lineage;
    return answers.some(
      (answer) => answer?.report.standing === 'following' && answer.report.vouched >= lastCommand,
    );
  }
}

function notCopiedError(self: NodeId, successors: readonly NodeId[]): RaftError {
  return new RaftError(
    'RAFT_TRANSFER_FAILED',
    `'${self}' stays a voter, because ${successors.join(', ')} run another apply, and have not copied its state within ${MAX_WAIT_MS} ms; check their alerts, or pause the commands, and repeat the change`,
  );
}
