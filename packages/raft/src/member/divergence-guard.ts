/**
 * Keeps a member from answering with a state that its group has not acknowledged. Raft makes the logs
 * equal, but under `apply` the states are equal only if the code was.
 *
 * The acknowledged outcomes are those of the leader, because it answers the callers. So:
 *
 * 1. A follower compares its checksum with the leader's: before it answers from commands that it has not
 *    compared yet, twice a second while there are any, and when the leader asks. That does so when it
 *    closes, and before each answer while the follower's `apply` has another source text.
 *    It then *vouches* for its state up to there. A follower that lags or is under repair cannot compare
 *    yet, so the request carries the leader's checksum. Members store the latest one, and pass it on.
 * 2. A new leader compares its checksum with the others before it answers anybody. Of two members that
 *    differ, the one that vouches for more is right. On a tie the majority is, and then the leader.
 *    The leader may have no first run of an acknowledged command, because it lagged or its disk was full.
 *    So a member that has not replayed its own first runs, or cannot, reports the checksum that they
 *    had. That *recorded* checksum is right unless the leader's is vouched for up to the same entry.
 *    So is the stored checksum of a former leader.
 * 3. A member that is wrong, or whose replay differs from its own first run, has *diverged*. It raises an
 *    alert, hands over leadership, passes its queries on, and takes another member's snapshot. It goes
 *    on voting and storing the log.
 * 4. If `apply` turns out not to be deterministic (determinism.ts), there is no right state. The member
 *    raises an alert, and otherwise behaves as if there were no checksums.
 *
 * A member of 0.7.0 has no checksum, so nothing is compared with it. The differences that it leaves, and
 * those of step 4, show once the checksums have restarted from a digest (lineage.ts). The leader then
 * repeats step 2, as a tie, so that its own state does not replace that of a majority.
 */
import { sleep } from '@ds/clock';
import { Waiters } from '@ds/internal';
import { isResourceExhausted } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import type { OperatorAlerts } from '../driver/monitoring/alerts.ts';
import { RaftError } from '../errors.ts';
import type { CommittedEntry } from '../log/entry.ts';
import { isEffect } from '../state-machine/effect.ts';
import { type Checksum, sumWith } from '../state-machine/lineage.ts';
import type { Pause } from '../state-machine/member-machine.ts';
import { RESTARTED_HASH } from '../state-machine/outcome-hash.ts';
import { DeterminismProbe } from './determinism.ts';
import type { Checked, Report } from './peer-protocol.ts';
import type { Peers } from './peers.ts';
import { repairFrom, type TransferParts } from './state-transfer.ts';

export interface GuardParts extends TransferParts {
  readonly peers: Peers;
  readonly alerts: OperatorAlerts;
  readonly apply: unknown;
  readonly acceptsNewOutcomes: boolean;
  readonly heartbeatIntervalMs: number;
  /** Aborted when the member closes. */
  readonly signal: AbortSignal;
  /** Called when the standing has changed. */
  readonly onChange: () => void;
  /** Stops the node. */
  readonly fail: (cause: unknown) => void;
}

type Standing =
  | { readonly is: 'sound' }
  /** A difference has been found, and may be due to an `apply` that is not deterministic. */
  | { readonly is: 'unsure' }
  | { readonly is: 'diverged'; readonly why: string };

/** `incomparable`: this member has replayed the whole log, and the peer's checksum began later. */
type Comparison = 'same' | 'different' | 'incomparable' | 'unknown';

const SOUND: Standing = { is: 'sound' };
const ALERT = ' divergence';
const UNREACHABLE_ALERT = ' unreachable state';
const VARIABLE_ALERT = ' nondeterminism';
/** A member whose code keeps differing is repaired at most this often in this time. */
const MAX_REPAIRS = 3;
const REPAIR_WINDOW_MS = 600_000;
const MAX_SUSPECTS = 64;
/** How long a leader waits for the digests that could outvote its own. */
const DIGEST_WAIT_MS = 10_000;

export class DivergenceGuard {
  readonly #parts: GuardParts;
  readonly #probe: DeterminismProbe;
  readonly #code: number;
  #standing: Standing = SOUND;
  /** In this process, the checksum has been confirmed up to this index. */
  #confirmed = -1;
  #confirming: Promise<void> | undefined;
  #repairing: Promise<void> | undefined;
  #repairedAtMs: number[] = [];
  /** Whether the last comparison could not be made, and none failed. The member then copies without an alert. */
  #isCopying = false;
  #digestsDueMs = Number.NEGATIVE_INFINITY;

  constructor(parts: GuardParts) {
    const { machine, clock, alerts, acceptsNewOutcomes, node } = parts;
    const { firstRuns, lineage } = machine;
    this.#parts = parts;
    this.#probe = new DeterminismProbe(machine, clock);
    this.#code = firstRuns.code;
    // A state of 0.7.0 is taken on trust.
    firstRuns.vouched ??= lineage.origin;
    if (firstRuns.isVariable) this.#reportVariable();
    machine.acceptsNewOutcomes ||= acceptsNewOutcomes;
    machine.onNewOutcome = (index) => {
      if (this.isVariable) return;
      alerts.raise(
        ALERT,
        `member '${node.self}' has accepted new outcomes from entry ${index} on, which differ from those that were acknowledged; remove the option acceptNewOutcomes`,
      );
    };
    machine.onPause = () => this.#paused();
    machine.onDigest = () => {
      this.#digestsDueMs = clock.monotonic() + DIGEST_WAIT_MS;
    };
    machine.onRestored = () => {
      // The commands that follow do not run on the state that it has kept.
      this.#probe.stop();
      this.#reset();
    };
    if (firstRuns.isWrong && machine.acceptsNewOutcomes) {
      firstRuns.isWrong = false;
      this.#syncFirstRuns();
    }
    if (machine.pause) this.#paused();
    // Members that are wrong in the same way would otherwise confirm each other.
    else if (firstRuns.isWrong) this.#diverge('it had diverged before its restart');
  }

  /** False after the move to `execute`, which makes the states equal. */
  get isVariable(): boolean {
    const { firstRuns, lineage } = this.#parts.machine;
    return firstRuns.isVariable && !lineage.isExecuting;
  }

  get isSound(): boolean {
    return this.#standing.is === 'sound' && this.#parts.machine.pause === undefined;
  }

  get hasDiverged(): boolean {
    return this.#standing.is === 'diverged';
  }

  get report(): Report {
    const { machine } = this.#parts;
    const { acknowledged } = machine.firstRuns;
    const whenSound = machine.isAnswering ? 'leading' : 'following';
    const standing = this.isSound ? whenSound : this.hasDiverged ? 'diverged' : 'unsure';
    return {
      standing,
      vouched: machine.firstRuns.vouched ?? 0,
      code: this.#code,
      isVariable: this.isVariable,
      isOnTrust: machine.lineage.origin > 0,
      ...(acknowledged && { acknowledged }),
    };
  }

  /** Whether a peer has an `apply` of another source text, as during a rolling deploy. */
  hasOtherCode(peer: NodeId): boolean {
    const report = this.#parts.peers.reportOf(peer);
    return report !== undefined && report.code !== this.#code;
  }

  /** Whether the state after the command at `index` may be used for an answer. */
  isConfirmed(index: number = this.#parts.machine.lineage.lastCommand): boolean {
    const { isAnswering, lineage } = this.#parts.machine;
    // With `execute` alone, the first effect will replace `initial`, which may differ between members.
    const awaitsEffects = this.#parts.apply === undefined && lineage.lastCommand === 0;
    return (
      this.isSound &&
      (isAnswering ||
        lineage.hasOnlyEffects ||
        awaitsEffects ||
        this.isVariable ||
        this.#confirmed >= index)
    );
  }

  /** Answers another member's check. */
  checked(asked: number): Checked {
    const { appliedIndex, lineage, isRestoring, firstRuns, pause } = this.#parts.machine;
    let index = Math.min(asked, appliedIndex);
    let sum = isRestoring ? null : (lineage.sumAt(index) ?? null);
    // A paused member has stopped before its state went wrong.
    if (sum !== null && (!this.hasDiverged || pause !== undefined)) {
      for (const [command, hash] of firstRuns.between(appliedIndex, asked)) {
        if (hash === RESTARTED_HASH) break;
        sum = sumWith(sum, command, hash);
        index = command;
      }
    }
    const isRecorded = index > appliedIndex;
    return { kind: 'checked', report: this.report, index, origin: lineage.origin, sum, isRecorded };
  }

  /** Stores a leader's checksum for step 2, unless this member has a later one. */
  noteAcknowledged(checksum: Checksum): void {
    const { firstRuns } = this.#parts.machine;
    if (checksum.index <= (firstRuns.acknowledged?.index ?? 0)) return;
    firstRuns.acknowledged = checksum;
    this.#flushFirstRuns(true);
  }

  receiveReport({ code, isVariable, acknowledged }: Report): void {
    const { firstRuns, lineage } = this.#parts.machine;
    if (acknowledged) this.noteAcknowledged(acknowledged);
    // The other member has found that the same code is not deterministic.
    if (isVariable && code === this.#code && !firstRuns.isVariable && !lineage.isExecuting)
      this.#becomeVariable();
  }

  /** Asks a peer for its checksum, which also exchanges the reports. */
  async check(peer: NodeId): Promise<Checked | undefined> {
    const { peers, machine } = this.#parts;
    const response = await peers.ask(peer, {
      kind: 'check',
      report: this.report,
      index: machine.appliedIndex,
    });
    return response?.kind === 'checked' ? response : undefined;
  }

  #compare({ index, origin, sum }: Checked | Checksum): Comparison {
    const { lineage, appliedIndex } = this.#parts.machine;
    const own = index <= appliedIndex ? lineage.sumAt(index) : undefined;
    if (sum === null || own === undefined) return 'unknown';
    if (origin === lineage.origin) return sum === own ? 'same' : 'different';
    return lineage.origin === 0 ? 'incomparable' : 'unknown';
  }

  /** Step 1. Concurrent callers share one comparison, so call it again while `isConfirmed` is false. */
  confirm(): Promise<void> {
    this.#confirming ??= this.#confirm().finally(() => {
      this.#confirming = undefined;
    });
    return this.#confirming;
  }

  async #confirm(): Promise<void> {
    const { node, machine, peers, clock, heartbeatIntervalMs } = this.#parts;
    const { leader } = node.core;
    const { lineage, appliedIndex } = machine;
    const isAsked = this.isSound && leader !== undefined && leader !== node.self;
    const response = isAsked && !peers.isOlder(leader) ? await this.check(leader) : undefined;
    const before = this.#confirmed;
    if (machine.lineage !== lineage) return;
    if (isAsked && peers.isOlder(leader)) this.#confirmed = Math.max(before, appliedIndex);
    else if (response?.report.standing === 'leading' && this.isSound)
      this.#follow(leader!, response);
    // The leader may be behind this member, or not ready yet.
    if (this.#confirmed === before && !this.isVariable)
      await sleep(clock, heartbeatIntervalMs / 10);
  }

  #follow(leader: NodeId, response: Checked): void {
    const { lineage } = this.#parts.machine;
    const { index, origin, sum } = response;
    const own = lineage.sumAt(index);
    // Both checksums began at an upgrade. What came before cannot be compared.
    if (lineage.origin !== 0 && origin !== lineage.origin && sum !== null && own !== undefined) {
      lineage.adopt(origin, sum - own);
    }
    const comparison = this.#compare(response);
    if (comparison === 'same') {
      this.#confirmed = Math.max(this.#confirmed, index);
      this.#vouch(index);
    } else if (comparison !== 'unknown') this.#differFrom(`'${leader}'`, index, comparison);
  }

  #vouch(index: number): void {
    const { firstRuns } = this.#parts.machine;
    const { acknowledged, vouched = 0 } = firstRuns;
    if (index <= vouched) return;
    firstRuns.vouched = index;
    // Otherwise a checksum that new outcomes have replaced would count again after a crash.
    const isPassed = acknowledged && acknowledged.index > vouched && acknowledged.index <= index;
    if (isPassed && this.#compare(acknowledged) !== 'same') this.#syncFirstRuns();
  }

  /** Step 2, once the term's first entry has been applied. Resolves with whether this member may answer. */
  async verifyAsLeader(): Promise<boolean> {
    const { node, machine, peers, clock, heartbeatIntervalMs } = this.#parts;
    if (this.isConfirmed() || !this.isSound) return this.isSound;
    const { members, configuration } = node.status();
    const others = members.filter((id) => id !== node.self && !peers.isOlder(id));
    const responses = new Map<NodeId, Checked>();
    let unsettled = others.length;
    const settled = new Waiters();
    for (const peer of others) {
      void this.check(peer).then((response) => {
        if (response) responses.set(peer, response);
        unsettled -= 1;
        settled.check();
      });
    }
    // The member that answered the last callers may be in the minority, so all get a moment.
    const all = settled.until(() => unsettled === 0);
    await Promise.race([all, sleep(clock, 2 * heartbeatIntervalMs)]);
    const majority = configuration.voters.length >> 1;
    await settled.until(() => unsettled === 0 || responses.size >= majority);
    if (!this.isSound || this.isVariable) return this.isSound;
    const vouched = machine.firstRuns.vouched ?? 0;
    const compared = [...responses].flatMap(([peer, response]) =>
      this.#isEvidence(response)
        ? { peer, response, result: this.#compare(response), vouched: response.report.vouched }
        : [],
    );
    const allies = compared.filter(({ result }) => result === 'same');
    const rivals = compared.filter(
      ({ result }) => result === 'different' || result === 'incomparable',
    );
    const best = Math.max(
      vouched,
      ...allies.map((each) => Math.min(each.vouched, each.response.index)),
    );
    const isOutvoted = (rival: (typeof rivals)[number]): boolean =>
      rivals.filter(({ response }) => response.sum === rival.response.sum).length >
      allies.length + 1;
    const right = rivals.find(
      (rival) =>
        rival.vouched > best ||
        (rival.vouched === best && isOutvoted(rival)) ||
        // A follower vouches for a command only after it has recorded it. One that vouches for
        // nothing may have been found wrong, below.
        (rival.response.isRecorded && rival.response.index > best && rival.vouched > 0),
    );
    const { acknowledged } = machine.firstRuns;
    // A state that is vouched for beyond that entry has been acknowledged later.
    const contradicts =
      acknowledged && acknowledged.index > best && this.#compare(acknowledged) === 'different';
    if (contradicts && !machine.acceptsNewOutcomes) {
      this.#concede('the former leader', acknowledged.index, 'different');
      return false;
    }
    if (right === undefined) {
      const isOpen = allies.length + rivals.length < others.length;
      const isUndecided = best === 0 && isOpen && 2 * (allies.length + 1) <= members.length;
      if (isUndecided && clock.monotonic() < this.#digestsDueMs) {
        await sleep(clock, heartbeatIntervalMs / 10);
        return false;
      }
      this.#confirmed = machine.appliedIndex;
      if (contradicts) this.#vouch(machine.appliedIndex);
      return this.isSound;
    }
    this.#concede(`'${right.peer}'`, right.response.index, right.result);
    return this.isSound;
  }

  /** This leader's state is not the acknowledged one. */
  #concede(other: string, index: number, comparison: Comparison): void {
    if (comparison === 'different') {
      // There may be no member to repair from. After a restart, the wrong outcomes must not count.
      this.#parts.machine.firstRuns.vouched = 0;
      this.#flushFirstRuns(true);
    }
    this.#differFrom(other, index, comparison);
  }

  /** Whether a peer's checksum says anything about the acknowledged outcomes. */
  #isEvidence({ report, origin, isRecorded }: Checked): boolean {
    const { acceptsNewOutcomes, lineage } = this.#parts.machine;
    if (isRecorded && acceptsNewOutcomes) return false;
    return report.standing !== 'diverged' || (isRecorded && origin === lineage.origin);
  }

  /** @param other names the member that is right, for the alert */
  #differFrom(other: string, index: number, comparison: Comparison): void {
    const { node, log, machine, apply } = this.#parts;
    this.#isCopying = comparison === 'incomparable';
    if (this.#isCopying) {
      this.#diverge(`its checksum cannot be compared with that of ${other}`);
      return;
    }
    const why = `its state after entry ${index} differs from that of ${other}. Its apply or initial is or was different, or apply is or was not deterministic`;
    if (apply === undefined || machine.lineage.isExecuting) {
      this.#diverge(why);
      return;
    }
    const first = Math.max(
      node.status().firstIndex,
      this.#confirmed + 1,
      machine.lineage.lastCommand - MAX_SUSPECTS + 1,
    );
    const last = machine.lineage.lastCommand;
    const entries = first <= last ? log.read(first, last, 2 ** 20) : [];
    // The others serve its callers, so the repair need not wait for the probe.
    this.#examine(
      entries.filter(({ kind, command }) => kind === 'command' && !isEffect(command)),
      () => {},
    );
    this.#diverge(why);
  }

  #paused(): void {
    const { pause } = this.#parts.machine;
    if (pause === undefined || pause.reason === 'repair') return;
    this.#isCopying = false;
    if (pause.reason !== 'replay') {
      this.#diverge(reasonOf(pause));
      return;
    }
    const { machine } = this.#parts;
    this.#set({ is: 'unsure' });
    this.#examine([pause.entry], () => machine.pause === pause && this.#diverge(reasonOf(pause)));
  }

  #examine(suspects: readonly CommittedEntry[], ifDeterministic: () => void): void {
    this.#probe.varies(suspects, this.#parts.signal).then(
      (varies) => (varies ? this.#becomeVariable() : ifDeterministic()),
      (error: unknown) => this.#failUnlessClosed(error),
    );
  }

  /** Step 4. */
  #becomeVariable(): void {
    const { machine, log, signal } = this.#parts;
    if (signal.aborted) return;
    machine.firstRuns.isVariable = true;
    machine.firstRuns.isWrong = false;
    machine.firstRuns.flush(true);
    this.#reportVariable();
    this.#probe.stop();
    // Any other pause needs a repair, and one that is in progress ends by itself.
    if (machine.pause !== undefined && machine.pause.reason !== 'replay') return;
    if (machine.pause === undefined) {
      this.#reset();
      return;
    }
    machine.resume(log).then(
      () => this.#reset(),
      (error: unknown) => this.#failUnlessClosed(error),
    );
  }

  #reportVariable(): void {
    const { machine, alerts } = this.#parts;
    machine.acceptsNewOutcomes = true;
    const problem =
      'apply is not deterministic, so the members have different states, and a restart changes them; put times and random numbers into the command, or move to execute';
    alerts.raise(VARIABLE_ALERT, problem);
  }

  /** Step 3. */
  #diverge(why: string): void {
    const { alerts, node } = this.#parts;
    const { firstRuns, pause } = this.#parts.machine;
    // A machine that has paused has kept the right state.
    if (pause === undefined && !this.#isCopying) {
      firstRuns.isWrong = true;
      firstRuns.flush(true);
    }
    this.#set({ is: 'diverged', why });
    const problem = `member '${node.self}' has diverged: ${why}. It passes its queries to the other members, and repairs itself from one that has the acknowledged state`;
    if (!this.#isCopying) alerts.raise(ALERT, problem, { kind: 'diverged' });
    this.tick();
  }

  /** The state has been replaced, or is no longer in doubt. */
  #reset(): void {
    if (this.#parts.machine.pause) {
      this.#paused();
      return;
    }
    this.#confirmed = -1;
    this.#parts.alerts.clear(ALERT);
    this.#parts.alerts.clear(UNREACHABLE_ALERT);
    this.#set(SOUND);
  }

  #set(standing: Standing): void {
    this.#standing = standing;
    if (standing.is !== 'sound') this.#parts.machine.isAnswering = false;
    this.#parts.onChange();
  }

  /** The members that may have the acknowledged state, the leader first. */
  get soundPeers(): NodeId[] {
    const { node, peers } = this.#parts;
    const rank = (peer: NodeId): number => {
      const { standing, vouched = 0 } = peers.reportOf(peer) ?? {};
      return standing === 'leading'
        ? Number.POSITIVE_INFINITY
        : standing === 'following'
          ? vouched
          : -1;
    };
    return node
      .status()
      .members.filter((id) => id !== node.self && rank(id) >= 0)
      .sort((a, b) => rank(b) - rank(a));
  }

  /** The error for every call, if all members have diverged. */
  get hopeless(): RaftError | undefined {
    const { node, peers } = this.#parts;
    if (this.#standing.is !== 'diverged') return undefined;
    const isLost = (id: NodeId): boolean =>
      id === node.self || peers.reportOf(id)?.standing === 'diverged';
    if (!node.status().members.every(isLost)) return undefined;
    const text = `no member has the acknowledged state. For '${node.self}', ${this.#standing.why}. To recover that state, start the members with the code that they ran before, close them cleanly, and then deploy. To accept the outcomes of the new code instead, start them once with acceptNewOutcomes: true`;
    return new RaftError('RAFT_DIVERGED', text);
  }

  /** The background work. Call it twice a second. */
  tick(): void {
    const { node, machine, alerts } = this.#parts;
    this.#probe.expire();
    if (machine.lineage.isExecuting) alerts.clear(VARIABLE_ALERT);
    // A full disk may have refused the last outcomes, and no further command may come.
    this.#flushFirstRuns(false);
    if (this.hasDiverged) {
      this.#repairing ??= this.#recover()
        .catch((error: unknown) => this.#failUnlessClosed(error))
        .finally(() => {
          this.#repairing = undefined;
        });
    } else if (node.core.role !== 'leader' && machine.appliedIndex > 0 && !this.isConfirmed()) {
      this.confirm().catch((error: unknown) => this.#failUnlessClosed(error));
    }
  }

  async #recover(): Promise<void> {
    const { node, machine, peers, clock, signal, alerts, apply } = this.#parts;
    await Promise.all(
      node.status().members.flatMap((id) => (id === node.self ? [] : this.check(id))),
    );
    const [peer] = this.soundPeers;
    const { hopeless } = this;
    if (hopeless) alerts.raise(ALERT, hopeless.message, { kind: 'diverged' });
    this.#reportUnreachable();
    this.#parts.onChange();
    if (peer === undefined || !this.hasDiverged || signal.aborted) return;
    if (node.core.role === 'leader') {
      const { voters } = node.status().configuration;
      const successor = this.soundPeers.find((id) => voters.includes(id));
      // The next tick tries again. Without another voter, this member must repair itself as the leader.
      if (successor !== undefined)
        return void (await Promise.allSettled([node.transferLeadership(successor, { signal })]));
    } else if (
      peers.reportOf(peer)?.standing !== 'leading' &&
      node.status().configuration.voters.includes(peer)
    )
      return;
    const nowMs = clock.monotonic();
    this.#repairedAtMs = this.#repairedAtMs.filter((atMs) => atMs > nowMs - REPAIR_WINDOW_MS);
    if (this.#repairedAtMs.length >= MAX_REPAIRS && !machine.isRestoring) return;
    if (!(await repairFrom(peer, peers, this.#parts, signal))) return;
    this.#repairedAtMs.push(nowMs);
    if (machine.pause) return;
    if (apply !== undefined && !this.isVariable && !machine.lineage.isExecuting)
      this.#probe.watch();
    this.#reset();
  }

  /** If the leader and all members that it reaches have diverged, calls wait although a majority is up. */
  #reportUnreachable(): void {
    const { node, peers, alerts, signal } = this.#parts;
    const rest = node
      .status()
      .members.filter((id) => id !== node.self && peers.reportOf(id)?.standing !== 'diverged');
    const areUnreachable =
      rest.length > 0 && rest.every((id) => !peers.reportOf(id) && !peers.isOlder(id));
    if (!areUnreachable || !this.hasDiverged || node.core.role !== 'leader' || signal.aborted) {
      alerts.clear(UNREACHABLE_ALERT);
      return;
    }
    const names = rest.map((id) => `'${id}'`).join(' or ');
    alerts.raise(
      UNREACHABLE_ALERT,
      `calls wait because all reachable members have diverged. Start ${names}, which may have the acknowledged state. If that state is lost, start the other members once with acceptNewOutcomes: true`,
    );
  }

  /** Stores an acceptance of new outcomes. Nothing waits for it, because the operator can repeat a lost one. */
  #syncFirstRuns(): void {
    this.#flushFirstRuns(true);
    this.#parts.machine.firstRuns.sync().catch((error: unknown) => this.#failUnlessClosed(error));
  }

  #flushFirstRuns(isForced: boolean): void {
    const { machine, signal } = this.#parts;
    try {
      if (!signal.aborted) machine.firstRuns.flush(isForced);
    } catch (error) {
      this.#failUnlessClosed(error);
    }
  }

  /** A full disk only delays a repair. */
  #failUnlessClosed(error: unknown): void {
    const { signal, fail, node } = this.#parts;
    if (!signal.aborted && node.status().state === 'open' && !isResourceExhausted(error))
      fail(error);
  }

  async close(): Promise<void> {
    this.#probe.stop();
    await this.#repairing;
  }
}

function reasonOf(pause: Pause): string {
  switch (pause.reason) {
    case 'replay':
      return `its apply now gives entry ${pause.entry.index} another outcome than before the restart`;
    case 'no-apply':
      return `entry ${pause.entry.index} is a command of apply, and this member has only execute; pass both until the log has been compacted`;
    case 'misfit':
      return `the effect in entry ${pause.entry.index} does not fit its state`;
    default:
      return 'a release before 0.8.0 has written its state, and has skipped the effects of execute';
  }
}
