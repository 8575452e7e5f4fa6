/**
 * Protects the outcomes that callers have received in a group that uses `apply`.
 *
 * Every member runs `apply` itself, so equal logs give equal states only if that code is the same
 * everywhere and deterministic. The leader's state counts, because the leader has answered the callers.
 * This file is the interface through which a member's service uses three parts:
 *
 * - divergence-guard.ts compares checksums of the states, and says whether this member may use its own.
 * - handover.ts passes a leader's state on before it gives up leadership.
 * - upgrade-from-0-7.ts has the members compare an object that their checksums do not cover.
 *
 * A leader that has `execute` never logs a command. As soon as its state counts, it moves the group to
 * `execute` with one entry, the first effect (member/commands/executor.ts).
 *
 * Members describe their code and state to each other in *reports* (peers/peer-protocol.ts).
 *
 * This file proposes the commands of the other leaders. During a rolling deploy, some followers run other code than the
 * leader. Before it answers a command, the leader *announces* its checksum to them, so that none can
 * later lead with other outcomes unnoticed (the guard's rule 5). A silent follower delays the answer,
 * but does not prevent it.
 */
import { orAborted, type Waiters } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { Resignation } from '../driver/requests/member-change.ts';
import type { RaftError } from '../errors.ts';
import type { ProposeOptions, ReadOptions } from '../interfaces/node.ts';
import { RaftNodeHandle } from '../node/open-node.ts';
import type { Checked, PeerRequest, Report } from '../peers/peer-protocol.ts';
import { within } from '../peers/peers.ts';
import { DivergenceGuard, type GuardParts } from './divergence-guard.ts';
import { Handover } from './handover.ts';
import { DigestAfterUpgrade, type UpgradeParts } from './upgrade-from-0-7.ts';

/** How a leader takes commands. `preparing`: it is not ready yet, so they wait. */
export type LeaderRole = 'preparing' | 'applying' | 'executing';

export interface ApplyProtocolParts extends GuardParts, UpgradeParts {
  readonly hasExecute: boolean;
  /** Calls that wait for a change of the role, of the state, or of whether the state is usable. */
  readonly changed: Waiters;
  /** Throws if this member has been removed, so that no leader will confirm its state. */
  readonly checkCurrent: () => void;
}

type Request<Kind> = Extract<PeerRequest, { readonly kind: Kind }>;

export class ApplyProtocol {
  readonly #parts: ApplyProtocolParts;
  readonly #guard: DivergenceGuard;
  readonly #handover: Handover;
  readonly #digest: DigestAfterUpgrade;

  /** Undefined unless this member leads. */
  #role: LeaderRole | undefined;
  /** The followers with other code, which must learn of each outcome before its caller does. */
  #otherCode: readonly NodeId[] = [];
  /** The announcement that the outcomes of one batch share, until it has begun. */
  #nextAnnouncement: Promise<void> | undefined;

  constructor(parts: ApplyProtocolParts) {
    this.#parts = parts;
    // The guard reports a change from its constructor, before `update` can use it.
    let isBuilt = false;
    this.#guard = new DivergenceGuard({ ...parts, onChange: () => isBuilt && parts.onChange() });
    this.#handover = new Handover({ ...parts, guard: this.#guard });
    this.#digest = new DigestAfterUpgrade(parts);
    isBuilt = true;
  }

  // Commands.

  /** Call it whenever the node or the state has changed. Returns the role if this member leads. */
  update(isOpenLeader: boolean): LeaderRole | undefined {
    this.#guard.update(isOpenLeader);
    if (!this.#guard.isAnswering) {
      this.#role = isOpenLeader ? 'preparing' : undefined;
      return this.#role;
    }

    this.#role = this.#roleWhileAnswering();
    if (this.#role !== 'executing' && this.#digest.isNeeded) this.#digest.propose();
    return this.#role;
  }

  #roleWhileAnswering(): LeaderRole {
    const { machine, hasExecute } = this.#parts;
    if (machine.lineage.isExecuting) return 'executing';
    if (this.#handover.holdsCommands) return 'preparing';
    if (!hasExecute) return 'applying';
    // The first effect copies this leader's object, which a majority may not have, so the digest comes
    // first. But once that effect has been proposed, it is too late for one.
    return this.#digest.isNeeded && this.#role !== 'executing' ? 'preparing' : 'executing';
  }

  /** Whether this member leads, and its outcomes are the ones that callers get. */
  get isAnswering(): boolean {
    return this.#guard.isAnswering;
  }

  /** Logs a command as it is. Call it in the role `applying`. */
  propose(command: Uint8Array, options: ProposeOptions): Promise<Uint8Array> {
    return this.#otherCode.length > 0
      ? this.#proposeAndAnnounce(command, options)
      : RaftNodeHandle.append(this.#parts.node, command, options);
  }

  /** During a deploy, a command's outcome is announced before its caller gets it. */
  async #proposeAndAnnounce(command: Uint8Array, { tag }: ProposeOptions): Promise<Uint8Array> {
    try {
      // Without the signal, because an abort does not withdraw the command.
      return await RaftNodeHandle.append(this.#parts.node, command, { tag });
    } finally {
      if (this.#otherCode.length > 0) await this.#announce();
    }
  }

  /**
   * Sends the current checksum to the followers with other code, and waits for them for at most two
   * heartbeats. If this leader then dies, its successor can detect that it computes other outcomes.
   */
  #announce(): Promise<void> {
    const { machine, peers, clock, heartbeatIntervalMs } = this.#parts;
    this.#nextAnnouncement ??= Promise.resolve().then(() => {
      this.#nextAnnouncement = undefined;
      if (!this.#guard.isAnswering) return;
      const acknowledged = machine.lineage.checksum;
      const asking = this.#otherCode
        .filter((peer) => this.#guard.mustAgreeWith(peer))
        .map((peer) => peers.ask(peer, { kind: 'compare', isLast: false, acknowledged }));
      return within(clock, 2 * heartbeatIntervalMs, Promise.all(asking));
    });
    return this.#nextAnnouncement;
  }

  // Reads.

  /** Whether this member may use its own state: it has one, and knows of no better. */
  get isUsable(): boolean {
    return this.#guard.isUsable;
  }

  /** Whether the current state may be used for an answer, without asking the leader. */
  get isConfirmed(): boolean {
    return this.#guard.isConfirmed();
  }

  /**
   * Waits until the state as of this call is confirmed or found unusable, and resolves with whether it
   * may be used. It may not if it was replaced meanwhile, which a new `lineage` object shows.
   */
  async confirm(options: ReadOptions | undefined): Promise<boolean> {
    const { machine, node, checkCurrent } = this.#parts;
    const guard = this.#guard;
    const { lineage } = machine;
    // A read that may be stale must not need the leader.
    const index = options?.maxStalenessMs ? 0 : lineage.lastCommand;
    while (guard.isUsable && machine.lineage === lineage && !guard.isConfirmed(index)) {
      RaftNodeHandle.driverOf(node).checkOpen();
      checkCurrent();
      await orAborted(guard.confirm(), options?.signal);
    }
    return machine.lineage === lineage && guard.isConfirmed(index);
  }

  /** Whether an unusable state will soon be replaced, so that it is worth waiting for. */
  get awaitsCopy(): boolean {
    return this.#guard.awaitsCopy;
  }

  /** The members that can answer a query, the leader first. */
  get usablePeers(): NodeId[] {
    return this.#guard.usablePeers;
  }

  /** The error for every call, if no member may serve. */
  get refusal(): RaftError | undefined {
    return this.#guard.refusal;
  }

  // The other members.

  /** Exchanges reports with the members that have sent none since they connected. */
  exchangeReports(): void {
    for (const peer of this.#others) {
      if (!this.#parts.peers.reportOf(peer)) void this.#guard.check(peer);
    }
  }

  receiveReport(report: Report): void {
    this.#guard.receiveReport(report);
    this.#otherCode = this.#others.filter((peer) => this.#guard.mustAgreeWith(peer));
  }

  get #others(): NodeId[] {
    const { node } = this.#parts;
    return node.status().members.filter((id) => id !== node.self);
  }

  serveCheck({ index, report }: Request<'check'>): Checked {
    const checked = this.#guard.checked(index);
    this.#digest.noteCheck(report, checked);
    return checked;
  }

  /**
   * Compares this state with the leader's, at the leader's request. With `isLast` the leader is about to
   * close, so a member that differs copies its state immediately.
   */
  async serveCompare(
    from: NodeId,
    request: Request<'compare'>,
    signal: AbortSignal,
  ): Promise<void> {
    // Even a member without a usable state must learn what the leader has acknowledged.
    if (this.#guard.mustAgreeWith(from)) this.#guard.noteAnnounced(request.acknowledged);

    await RaftNodeHandle.read(this.#parts.node, { signal });
    // A copy that is already in progress may be of an earlier state, so a second may be needed.
    for (let copies = 0; copies < 2; copies += 1) {
      if ((await this.confirm({ signal })) || !request.isLast) break;
      await this.#guard.repair(true);
    }
  }

  // The end of leadership, and of the member.

  /** Calls `resign` once this leader's state is safe with its followers. */
  handOver(resignation: Resignation): Promise<void> {
    return this.#handover.around(resignation);
  }

  /** Resolves when this member may remove another. Returns undefined if it may now. */
  beforeRemoval(signal: AbortSignal | undefined): Promise<unknown> | undefined {
    return this.#handover.beforeRemoval(signal);
  }

  /** Lets the followers copy a closing leader's state. */
  beforeClose(): Promise<void> {
    return this.#handover.beforeClose();
  }

  /** The background work. Call it twice a second. */
  tick(): void {
    this.#guard.tick();
  }

  /** Resolves when no repair uses the log any more. Abort `signal` first. */
  close(): Promise<void> {
    return this.#guard.close();
  }
}
