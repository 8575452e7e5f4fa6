/**
 * Serves the requests for one replica of a shard.
 *
 * The leader proposes a batch of operations to Raft without decoding it, under the coordinator's
 * session. It decodes the batch only if it may have to refuse operations: those that would overtake
 * a claim (claims.ts), new prepares while a change of the configuration is waiting, expiries by a
 * time that is not confirmed, and TTLs that would count from a time that may be behind.
 *
 * A read waits for the parts that were prepared on its keys when it arrived: their transaction may
 * have been acknowledged already. It need not wait for later ones, so it cannot starve.
 *
 * Every wait is bounded. A coordinator that still needs the answer asks again.
 */

import type { Clock } from '@ds/clock';
import { onAbort, Waiters } from '@ds/internal';
import { RaftError, type RaftNode } from '@ds/raft';
import { isFirstBarrier, leaseOf } from '../coordinator/barriers.ts';
import { Decoder, decode, encode, NOTHING, scratch, textOf, utf8 } from '../format/codec.ts';
import {
  type Denial,
  type Description,
  FRESHNESS,
  type Freshness,
  type Level,
  type Progress,
  type Reply,
  type RequestKind,
  readReadRequest,
  VERDICTS,
  type Verdict,
  writeProgress,
} from '../format/messages.ts';
import {
  BYPASS_CLAIMS,
  type Commit,
  type Mutation,
  type Operation,
  readCommit,
  readOperation,
  writeHeader,
} from '../format/operations.ts';
import { readOutcome } from '../format/outcomes.ts';
import { decodeSnapshotRequest, encodeJson, pinIdOf } from '../format/snapshots.ts';
import { UnindexableError } from '../indexes/entries.ts';
import { type Claim, Claims } from './claims.ts';
import type { Footprint } from './locks.ts';
import type { ShardMachine } from './machine.ts';
import { Pins } from './pins.ts';
import { isAnyPrepared, writeChangePage, writeFindings } from './reads.ts';
import { failedRead, isRoutedHere } from './validation.ts';

/** What the host knows about a clock that may be behind. */
export interface ClockLag {
  /** How far it is behind another member's clock, while no majority tells which is right. */
  behindMs(): number;
  /** Whether it may be behind by any amount, which will be known in a moment. */
  isInDoubt(): boolean;
}

export interface ShardServerParts {
  readonly node: RaftNode;
  readonly machine: ShardMachine;
  readonly clock: Clock;
  /** How far `clock` may be ahead. */
  readonly unconfirmedMs?: (() => number) | undefined;
  readonly lag?: ClockLag | undefined;
  /** The largest reply. */
  readonly maxBytes: number;
}

/** The longest wait for a lock, a claim or a change. */
export const POLL_MS = 1_000;
const CLAIM_LEASE_MS = 3_000;
/** The longest wait for a quorum. */
const QUORUM_MS = 3_000;
/**
 * The configuration can change only while no transaction is prepared. Before a change, the leader
 * refuses new prepares for up to this long, so that the existing ones can finish.
 */
const DRAIN_MS = 1_000;
const NO_POSITIONS: readonly number[] = [];
const NO_PROGRESS: Progress = { epoch: 0, position: 0 };

/** A failure that had no effect. */
class Refusal extends Error {
  readonly status: Reply['status'];

  constructor(status: Reply['status'], message: string) {
    super(message);
    this.status = status;
  }
}

export class ShardServer {
  readonly node: RaftNode;
  readonly machine: ShardMachine;
  /** Checked after every applied batch. */
  readonly waiters: Waiters;
  readonly pins: Pins = new Pins();
  leader: string | undefined;
  /** The batches and reads in progress. */
  busy = 0;
  isClosed = false;
  /** The journal has the entries of the outbox before this offset. Set by the relay. */
  relayedEnd = 0;
  /** The last tick at which this replica had nothing to relay, or its relay had advanced. */
  #relayProgress: { readonly end: number; readonly atMs: number };
  readonly #clock: Clock;
  readonly #unconfirmedMs: () => number;
  readonly #lag: ClockLag | undefined;
  readonly #maxBytes: number;
  readonly #claims = new Claims();
  /**
   * The timeouts of requests that wait for a quorum. All requests of one tick share an abort
   * signal, because creating a signal takes as much CPU time as a write.
   */
  readonly #limits: { readonly controller: AbortController; readonly endsAtMs: number }[] = [];
  #limit: AbortSignal | undefined;
  #lastProposal: Promise<unknown> = Promise.resolve();
  #draining = 0;

  constructor({ node, machine, clock, unconfirmedMs = () => 0, lag, maxBytes }: ShardServerParts) {
    this.#lag = lag;
    this.node = node;
    this.machine = machine;
    this.waiters = new Waiters(clock);
    this.leader = node.status().leader;
    this.#clock = clock;
    this.#unconfirmedMs = unconfirmedMs;
    this.#maxBytes = maxBytes;
    this.#relayProgress = { end: 0, atMs: clock.monotonic() };
    node.onChange(({ leader }) => {
      this.leader = leader;
      if (!this.isLeader) this.#claims.expire(Infinity, Infinity);
    });
  }

  /** The time by which data may be deleted for its age, which no correction of a clock can undo. */
  confirmedMs(): number {
    return this.#clock.now() - this.#unconfirmedMs();
  }

  get isLeader(): boolean {
    return this.leader === this.node.self;
  }

  /** The entries of the outbox that the journal lacks. Only the leader knows them. */
  get outbox(): { readonly entries: number; readonly stalledMs: number } | undefined {
    if (!this.isLeader) return undefined;
    const entries = Math.max(0, this.machine.state.outbox.end - this.#relayedEnd);
    const stalledMs = Math.floor(this.#clock.monotonic() - this.#relayProgress.atMs);
    return { entries, stalledMs: entries === 0 ? 0 : stalledMs };
  }

  get #relayedEnd(): number {
    return Math.max(this.machine.state.outbox.start, this.relayedEnd);
  }

  /** Never rejects. */
  async handle(kind: RequestKind, body: Uint8Array, isFromMember: boolean): Promise<Reply> {
    const weight = kind === 'changes' || kind === 'claim' ? 0 : 1;
    this.busy += weight;
    try {
      const result = await this.#answer(kind, body, isFromMember);
      return { status: 'ok', leader: this.leader ?? null, body: result };
    } catch (error) {
      const hint = error instanceof RaftError ? error.leaderHint : undefined;
      const leader = hint ?? this.leader ?? null;
      const message = error instanceof Error ? error.message : String(error);
      const cause = error instanceof RaftError && error.code === 'RAFT_REFUSED' ? error.cause : '';
      const text = cause ? `${message}: ${cause}` : message;
      return { status: statusOf(error, kind), leader, body: utf8(text.slice(0, 1_000)) };
    } finally {
      this.busy -= weight;
    }
  }

  tick(): void {
    const nowMs = this.#clock.monotonic();
    const end = this.#relayedEnd;
    const isIdle = !this.isLeader || end >= this.machine.state.outbox.end;
    if (isIdle || end !== this.#relayProgress.end) this.#relayProgress = { end, atMs: nowMs };
    this.#limit = undefined;
    while (this.#limits.length > 0 && this.#limits[0]!.endsAtMs <= nowMs) {
      const message = `no quorum responded within ${QUORUM_MS} ms`;
      this.#limits.shift()!.controller.abort(new DOMException(message, 'TimeoutError'));
    }
    this.pins.expire(nowMs);
    if (!this.#claims.isEmpty) this.#claims.expire(nowMs, nowMs + CLAIM_LEASE_MS - POLL_MS);
  }

  close(): void {
    const closed = new Error('the replica is closed');
    this.isClosed = true;
    this.pins.expire(Infinity);
    this.waiters.close(closed);
    this.#claims.expire(Infinity, Infinity);
    for (const { controller } of this.#limits.splice(0)) controller.abort(closed);
  }

  /** Resolves when the state has every write that was acknowledged before the call. */
  confirm(): Promise<unknown> {
    return this.node.readIndex({ signal: this.#signal() });
  }

  /** Resolves with whether `holds` became true within `ms`. */
  until(ms: number, holds: () => boolean): Promise<boolean> {
    return this.waiters.until(holds, { deadline: this.#clock.monotonic() + ms });
  }

  /**
   * Waits until the machine's memory and its engine agree (`isSettled` in machine.ts). The next batch
   * may begin before the caller resumes, so check again, and read in the same turn as that check.
   */
  async settled(): Promise<void> {
    if (await this.until(QUORUM_MS, () => this.machine.isSettled)) return;
    throw new Refusal('redirect', 'the replica is restoring a snapshot, or waiting for its disk');
  }

  #answer(kind: RequestKind, body: Uint8Array, isFromMember: boolean): Promise<Uint8Array> {
    switch (kind) {
      case 'apply':
        return this.#apply(body, isFromMember);
      case 'read':
        return this.#read(body);
      case 'validate':
        return this.#validate(decode(readCommit, body)).then(verdictBytes);
      case 'claim':
        return this.#claim(decode(readCommit, body)).then(verdictBytes);
      case 'release':
        this.#claims.release(new Decoder(body).integer());
        return Promise.resolve(NOTHING);
      case 'session':
        return this.#register();
      case 'describe':
        return this.#describe(FRESHNESS[body[0]!] ?? 'none');
      case 'changes':
        return this.#changes(new Decoder(body));
      case 'pin':
        return this.#pin(body);
      case 'read-pinned':
        return Promise.resolve(this.#readPinned(new Decoder(body)));
      case 'unpin':
        this.pins.release(textOf(body));
        return Promise.resolve(NOTHING);
      case 'snapshot':
        throw new RangeError('a snapshot is taken by a member, not by one replica');
    }
  }

  async #register(): Promise<Uint8Array> {
    this.#checkLeader();
    const session = await this.node.registerSession({ signal: this.#signal() });
    return encode((out) => out.integer(session), undefined);
  }

  async #apply(body: Uint8Array, mayAdminister: boolean): Promise<Uint8Array> {
    this.#checkLeader();
    const input = new Decoder(body);
    const tag = {
      session: input.integer(),
      sequence: input.integer(),
      acknowledged: input.integer(),
    };
    const changesConfig = input.byte() === 1 && mayAdminister;
    const batch = input.bytes(input.remaining);
    if (changesConfig) await this.#drain();
    this.#checkTtls(batch, mayAdminister);
    const isScheduled = !this.#claims.isEmpty || this.#draining > 0 || this.#unconfirmedMs() > 0;
    const operations = isScheduled ? readBatch(batch, mayAdminister) : undefined;
    const refused = operations ? this.#overtaking(operations) : NO_POSITIONS;
    const timeMs = Math.max(1, Math.floor(this.#clock.now()));
    // `propose` copies it before it returns.
    const command = scratch.encode((out) => {
      writeHeader(out, { timeMs, mayAdminister, refused });
      out.bytes(batch);
    }, undefined);
    if (this.node.isOutOfSpace && !this.machine.isDeletion(command)) {
      throw new Refusal('disk-full', 'the disks of too many members are full');
    }
    const proposal = this.node.propose(command, { tag, signal: this.#signal() });
    this.#lastProposal = proposal;
    const outcomes = await proposal;
    if (operations) this.#releaseUsedClaims(operations, outcomes);
    return encode((out) => {
      writeProgress(out, this.#progress());
      out.bytes(outcomes);
    }, undefined);
  }

  /** A TTL that counts from a clock that is behind ends early, once that clock is corrected. */
  #checkTtls(batch: Uint8Array, mayAdminister: boolean): void {
    const isInDoubt = this.#lag?.isInDoubt() === true;
    const behindMs = isInDoubt ? Number.POSITIVE_INFINITY : (this.#lag?.behindMs() ?? 0);
    if (behindMs === 0) return;
    // A key that would keep most of its TTL is worth more than a refusal.
    const isAtRisk = ({ ttlMs }: Mutation): boolean => ttlMs > 0 && ttlMs <= 2 * behindMs;
    const position = readBatch(batch, mayAdminister).findIndex(
      (operation) => operation.type === 'commit' && operation.writes.some(isAtRisk),
    );
    if (position < 0) return;
    const whose = `the clock of '${this.node.self}'`;
    if (isInDoubt) throw new Refusal('redirect', `${whose} has jumped, and is being confirmed`);
    // Only this operation fails, because the clocks may disagree for long.
    const message = `a write with a TTL had no effect, because ${whose} is ${Math.round(behindMs / 1_000)} s behind another member's, and no majority tells which is right; synchronize the clocks, or start more members`;
    throw new Refusal('denied', JSON.stringify({ message, position } satisfies Denial));
  }

  async #drain(): Promise<void> {
    this.#draining += 1;
    try {
      await this.#barrier();
      await this.until(DRAIN_MS, () => this.machine.state.locks.isEmpty);
    } finally {
      this.#draining -= 1;
    }
  }

  #overtaking(operations: readonly Operation[]): number[] {
    return operations.flatMap((operation, position) => {
      if (operation.type !== 'commit') return [];
      if (this.#expiresEarly(operation)) return [position];
      const isPrepare = (operation.transaction?.participants.length ?? 1) > 1;
      // The configuration can change only while no part is prepared, so new prepares must wait.
      if (isPrepare && this.#draining > 0) return [position];
      if (this.#claims.isEmpty) return [];
      // Barriers do not conflict with each other, so overlapping ones could lock the shard for ever.
      if (isFirstBarrier(operation))
        return this.#claims.isAnyOwed(this.#clock.monotonic()) ? [position] : [];
      if (operation.claim === BYPASS_CLAIMS) return [];
      return this.#claims.refuses(this.#footprintOf(operation), operation.claim) ? [position] : [];
    });
  }

  /** Whether `commit` would delete a key that has not expired by the confirmed time. */
  #expiresEarly({ checks }: Commit): boolean {
    if (checks[0]?.type !== 'overdue' || this.#unconfirmedMs() === 0) return false;
    const { state, reader } = this.machine;
    const confirmedMs = this.confirmedMs();
    return checks.some(({ key }) => (state.item(reader, key)?.expiresAtMs ?? 0) > confirmedMs);
  }

  /**
   * Releases the claims of the operations that have committed, so that the next claim in the queue
   * need not wait for their coordinators to do so.
   */
  #releaseUsedClaims(operations: readonly Operation[], encoded: Uint8Array): void {
    const input = new Decoder(encoded);
    for (const operation of operations.slice(0, input.integer())) {
      const { status } = readOutcome(input, operation.type);
      if (operation.type === 'commit' && status === 'committed')
        this.#claims.release(operation.claim);
    }
  }

  /**
   * Adds or renews a claim, and waits for its turn. The verdict then says whether the commit's
   * reads are still valid, so that the coordinator need not send a commit that would fail.
   */
  async #claim(commit: Commit): Promise<Verdict> {
    this.#checkLeader();
    while (!this.machine.isSettled) await this.settled();
    const known = this.#claims.get(commit.claim);
    const claim = known ?? this.#claims.add(commit.claim, this.#footprintOf(commit));
    claim.expiresAtMs = this.#clock.monotonic() + CLAIM_LEASE_MS;
    const { prepared } = this.machine.state.locks;
    const isPaused = [...prepared.values()].some(({ transaction }) => leaseOf(transaction.id));
    if (isPaused && claim.footprint.writes.length > 0) claim.owedUntilMs = claim.expiresAtMs;
    if (!claim.isGranted) await nextWake(claim);
    // Earlier claims still block it, or it has lapsed during the wait. The coordinator asks again.
    if (!claim.isGranted || claim.isReleased) return 'waiting';
    await this.#barrier();
    // It is this claim's turn, but a transaction from before it may still hold locks on its keys.
    const isUnlocked = (): boolean => !this.machine.state.locks.conflictsWith(claim.footprint);
    if (!(await this.until(POLL_MS, isUnlocked))) return 'waiting';
    while (!this.machine.isSettled) await this.settled();
    return this.#verdictOn(commit);
  }

  async #validate(commit: Commit): Promise<Verdict> {
    const { machine } = this;
    await this.confirm();
    // The quorum has confirmed that this replica has every acknowledged write. A part that is
    // prepared on the keys may be acknowledged too, so its outcome must be awaited.
    const footprint = this.#footprintOf(commit);
    const targets = [...footprint.reads, ...footprint.spans];
    const writers = targets.flatMap((target) => machine.state.locks.writersOf(target));
    if (!(await this.until(POLL_MS, () => !isAnyPrepared(machine, writers)))) return 'waiting';
    while (!machine.isSettled) await this.settled();
    // A part that was prepared during that wait is not awaited, or the validation could starve. It
    // may be committed already, so the reads count as changed.
    if (machine.state.locks.conflictsWith(footprint)) return 'changed';
    const verdict = this.#verdictOn(commit);
    // The check of an absent key carries the sequence number of its read.
    const { lastDeletion } = machine.state;
    const followsDeletion =
      commit.checks.some(({ type, version }) => type === 'absent' && version < lastDeletion) ||
      commit.spans.some(({ sequence }) => sequence < lastDeletion);
    return verdict === 'valid' && followsDeletion ? 'deletions' : verdict;
  }

  #verdictOn(commit: Commit): Verdict {
    const { state, reader } = this.machine;
    if (!isRoutedHere(state, commit)) return 'stale';
    return failedRead(state, reader, commit, 0) ? 'changed' : 'valid';
  }

  async #read(body: Uint8Array): Promise<Uint8Array> {
    const { machine } = this;
    const { level, seen, waitMs, maxBytes, targets } = decode(readReadRequest, body);
    // A transaction's read needs no quorum. If this replica is a deposed leader, the commit's
    // validation finds that the value was stale.
    if (level === 'leader') this.#checkLeader();
    else await this.#catchUp(level, seen);
    let isBlocked: ((position: number) => boolean) | undefined;
    const { locks } = machine.state;
    if (level !== 'stale' && !locks.isEmpty) {
      const writers = targets.map((target) => locks.writersOf(target));
      const all = writers.flat();
      if (all.length > 0) {
        await this.until(Math.min(waitMs, POLL_MS), () => !isAnyPrepared(machine, all));
        isBlocked = (position) => isAnyPrepared(machine, writers[position]!);
      }
    }
    while (!machine.isSettled) await this.settled();
    return encode((out) => {
      writeProgress(out, this.#progress());
      out.integer(Math.max(0, Math.floor(this.#clock.now())));
      writeFindings(out, machine, targets, Math.min(maxBytes, this.#maxBytes), isBlocked);
    }, undefined);
  }

  /**
   * Waits until this replica may serve a read of `level`. A replica that has applied a later layout
   * than the bookmark's has every write that the session has seen.
   */
  async #catchUp(level: Level, seen: Progress): Promise<void> {
    const isBehind = (): boolean => {
      const { epoch, position } = this.#progress();
      return (epoch - seen.epoch || position - seen.position) < 0;
    };
    // A stale read accepts any state, and a session read any that includes its bookmark.
    if (level === 'stale' || (level === 'session' && !isBehind())) return;
    await this.confirm();
    if (!isBehind()) return;
    // This replica now has all committed entries, and is still behind. Either the shard has yet to
    // get a layout that others have, or the bookmark is from a history that was lost.
    if (this.#progress().epoch < seen.epoch)
      throw new Refusal('redirect', 'a cutover is under way');
    const problem = `the bookmark has seen log index ${seen.position}, which this shard has not committed`;
    throw new Refusal('invalid-bookmark', `${problem}; discard it`);
  }

  async #describe(freshness: Freshness): Promise<Uint8Array> {
    if (freshness === 'resolved') this.#checkLeader();
    await this.#catchUp(freshness === 'none' ? 'stale' : 'linearizable', NO_PROGRESS);
    if (freshness === 'resolved') await this.#resolutions();
    while (!this.machine.isSettled) await this.settled();
    const { config, counters, lastDeletion, outbox } = this.machine.state;
    const { sequence, logEnd } = counters;
    const outboxEnd = outbox.end;
    const relayedEnd = this.#relayedEnd;
    const description = { config, sequence, lastDeletion, logEnd, outboxEnd, relayedEnd };
    return utf8(JSON.stringify(description satisfies Description));
  }

  async #changes(input: Decoder): Promise<Uint8Array> {
    const { machine } = this;
    const offset = input.integer();
    const waitMs = Math.min(input.integer(), POLL_MS);
    const maxBytes = Math.min(input.integer(), this.#maxBytes);
    const awaitsResolutions = input.byte() === 1;
    await this.confirm();
    if (awaitsResolutions) await this.#resolutions();
    await this.until(waitMs, () => machine.state.counters.logEnd !== offset);
    while (!machine.isSettled) await this.settled();
    return encode((out) => writeChangePage(out, machine, offset, maxBytes), undefined);
  }

  /** The pin has every transaction that was acknowledged before the request. */
  async #pin(body: Uint8Array): Promise<Uint8Array> {
    const { machine, node } = this;
    const { id, lifetimeMs } = decodeSnapshotRequest(body);
    const request = { id: pinIdOf(id, node.self), lifetimeMs };
    await this.confirm();
    await this.#resolutions();
    while (machine.isApplying) await this.until(QUORUM_MS, () => !machine.isApplying);
    const timeMs = Math.max(0, Math.floor(this.#clock.now()));
    const pinned = this.pins.add(request, machine, timeMs, this.#clock.monotonic());
    const config = pinned.state.config!;
    return encodeJson({ id: request.id, member: node.self, config, timeMs: pinned.timeMs });
  }

  /**
   * Reads from a pin, and renews its lease. The request carries the time of the snapshot, so that
   * all shards use the same time to decide which keys have expired.
   */
  #readPinned(input: Decoder): Uint8Array {
    const pinned = this.pins.renew(input.key(), this.#clock.monotonic());
    if (pinned === undefined) throw new Refusal('rejected', 'the replica no longer has it');
    const timeMs = input.integer();
    if (input.remaining === 0) return NOTHING;
    const { maxBytes, targets } = decode(readReadRequest, input.bytes(input.remaining));
    return encode((out) => {
      // That of the live shard, which tells the reader whether it competes with writers.
      writeProgress(out, this.#progress());
      out.integer(timeMs);
      writeFindings(out, pinned, targets, Math.min(maxBytes, this.#maxBytes), undefined);
    }, undefined);
  }

  /**
   * Waits until the writes that are prepared now are resolved. Their transactions may already be
   * acknowledged to the caller, although the writes are not yet in the data or the change log.
   */
  async #resolutions(): Promise<void> {
    const { machine } = this;
    const prepared = [...machine.state.locks.prepared.values()];
    const writers = prepared.filter(({ commit }) => commit.writes.length > 0);
    if (await this.until(POLL_MS, () => !isAnyPrepared(machine, writers))) return;
    throw new Refusal('redirect', 'a transaction is waiting for another shard');
  }

  /** Resolves when the operations that this leader has admitted so far are applied, or have failed. */
  #barrier(): Promise<unknown> {
    return Promise.allSettled([this.#lastProposal]);
  }

  /**
   * The keys and ranges that a commit touches. If a value cannot be indexed, the written keys alone
   * are returned. They suffice for queuing, and the state machine reports the error later.
   */
  #footprintOf(commit: Commit): Footprint {
    const { state, reader } = this.machine;
    try {
      return state.footprintOf(reader, commit);
    } catch (error) {
      if (!(error instanceof UnindexableError)) throw error;
      return { reads: [], spans: [], writes: commit.writes.map(({ key }) => key) };
    }
  }

  #progress(): Progress {
    const { state, appliedIndex } = this.machine;
    return { epoch: state.config?.layout.epoch ?? 0, position: appliedIndex };
  }

  #checkLeader(): void {
    if (this.isLeader) return;
    const { leader } = this;
    throw new Refusal('redirect', leader ? `'${leader}' leads` : 'no leader is elected');
  }

  #signal(): AbortSignal {
    if (this.#limit !== undefined) return this.#limit;
    const controller = new AbortController();
    this.#limits.push({ controller, endsAtMs: this.#clock.monotonic() + QUORUM_MS });
    this.#limit = controller.signal;
    // Keeps the host's listener attached, which each request would otherwise add and remove.
    onAbort(this.#limit, () => {});
    return this.#limit;
  }
}

function readBatch(batch: Uint8Array, mayAdminister: boolean): Operation[] {
  return decode((input) => input.list((each) => readOperation(each, mayAdminister)), batch);
}

function verdictBytes(verdict: Verdict): Uint8Array {
  return Uint8Array.of(VERDICTS.indexOf(verdict));
}

/** A repeated request ends the wait of the one before. */
function nextWake(claim: Claim): Promise<void> {
  claim.wake?.();
  return new Promise((resolve) => {
    claim.wake = resolve;
  });
}

function statusOf(error: unknown, kind: RequestKind): Reply['status'] {
  if (error instanceof Refusal) return error.status;
  if (error instanceof RangeError || error instanceof TypeError) return 'rejected';
  const code = error instanceof RaftError ? error.code : undefined;
  if (code === 'RAFT_REFUSED') return 'rejected';
  if (code === 'RAFT_SESSION_EXPIRED' || code === 'RAFT_SESSION_STALE') return 'session-expired';
  const isNotAppended = code === 'RAFT_NOT_LEADER' || code === 'RAFT_OVERLOADED';
  // Only a proposal that reached the log can still take effect. All else is safe to send elsewhere.
  return kind !== 'apply' || isNotAppended ? 'redirect' : 'uncertain';
}
