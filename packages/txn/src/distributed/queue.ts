/**
 * Orders the conflicting transactions of different processes, first come, first served.
 *
 * The store holds one list of claims. A claim belongs to one process, and names the keys that its
 * member transactions have read. A transaction joins its process's claim when it keeps conflicting
 * with other processes. Every other process then holds back its writes of those keys, and queues
 * them in a claim of its own, unless they already belong to an earlier claim.
 *
 * Every claim gets its turn: the first claim in the list never waits, and a claim accepts no new
 * members once its turn has begun, so each turn ends. Claims are ordered by their position in the
 * list and not by time, because the clocks of different processes cannot be compared.
 *
 * Writers poll the list in the background, so they neither pay a round trip for it nor depend on
 * its shard. A claim without a heartbeat for `recoveryMs` is removed. Safety relies on none of
 * this.
 */
import { deadline, sleep } from '@ds/clock';
import { eitherSignal, orAborted } from '@ds/internal';
import { type Claim, Claims } from '@ds/kv/internal';
import { publish } from '../diagnostics.ts';
import { bytesOfKey } from '../keys.ts';
import { summarize } from './claims.ts';
import type { Context } from './context.ts';
import { corrupt, QUEUE } from './format.ts';
import type { LockRequest } from './locks.ts';
import { plainStep } from './store.ts';

interface OwnClaim {
  readonly id: string;
  readonly members: Set<LockRequest>;
  isOpen: boolean;
  decided: number;
  /** Counts the changes of the members' reads, and those that the store has. */
  revision: number;
  storedRevision: number;
  /** The number of members when it was last stored. */
  storedSize: number;
  /** On the monotonic clock: its last heartbeat, and the last write that changed it. */
  beatMs: number;
  changedMs: number;
}

const KEY = /* @__PURE__ */ bytesOfKey(QUEUE);

export class Queue {
  /**
   * When this process last saw that a transaction of some claim had finished, which shows that the
   * queue is advancing. On the monotonic clock.
   */
  advancedMs: number = Number.NEGATIVE_INFINITY;
  readonly #context: Context;
  /** The list as it was last read or written. */
  #claims: readonly Claim[] = [];
  /**
   * By claim id: the claim's latest heartbeat count, and when this process first saw that count.
   */
  #heartbeats = new Map<string, { beat: number; sinceMs: number }>();
  readonly #own = new Map<string, OwnClaim>();
  readonly #claimOf = new Map<LockRequest, OwnClaim>();
  #waiters: (() => void)[] = [];
  #nextPollMs = Number.NEGATIVE_INFINITY;
  /** Whether the last synchronization failed. Nobody then waits for the next. */
  #hasFailed = false;
  #running: Promise<void> | undefined;
  /** Aborted to synchronize without delay. */
  #urgency = new AbortController();

  constructor(context: Context) {
    this.#context = context;
  }

  has(request: LockRequest): boolean {
    return this.#claimOf.has(request);
  }

  isFirst(request: LockRequest): boolean {
    return this.#claims.length > 0 && this.#claims[0]!.id === this.#claimOf.get(request)?.id;
  }

  /** Whether another process has an earlier claim on a key that the transaction writes. */
  blocks(request: LockRequest): boolean {
    const own = this.#claimOf.get(request);
    for (const claim of this.#claims) {
      if (claim.id === own?.id) return false;
      if (!this.#own.has(claim.id) && Claims.covers(claim, request.writes)) return true;
    }
    return false;
  }

  /** Reads the list in the background, unless that was done recently. */
  poll(): void {
    if (this.#context.settings.clock.monotonic() >= this.#nextPollMs) this.#running ??= this.#run();
  }

  /** Adds a transaction to a claim, or notes that its reads have changed. */
  join(request: LockRequest): void {
    let claim = this.#claimOf.get(request) ?? [...this.#own.values()].find(({ isOpen }) => isOpen);
    if (claim === undefined) {
      const id = this.#context.newId();
      const times = { beatMs: Number.NEGATIVE_INFINITY, changedMs: Number.NEGATIVE_INFINITY };
      claim = {
        id,
        members: new Set(),
        isOpen: true,
        decided: 0,
        revision: 0,
        storedRevision: 0,
        storedSize: 0,
        ...times,
      };
      this.#own.set(id, claim);
      this.#urgency.abort();
    }
    claim.members.add(request);
    claim.revision += 1;
    this.#claimOf.set(request, claim);
    if (!this.blocks(request)) this.#urgency.abort();
    this.#running ??= this.#run();
  }

  noteDecision(request: LockRequest): void {
    const claim = this.#claimOf.get(request);
    if (claim) claim.decided += 1;
  }

  leave(request: LockRequest): void {
    const claim = this.#claimOf.get(request);
    if (claim === undefined) return;
    this.#claimOf.delete(request);
    claim.members.delete(request);
    if (claim.members.size === 0) claim.isOpen = false;
    if (claim.members.size === 0 || this.#hasShrunk(claim)) this.#urgency.abort();
  }

  /** Storing the smaller claim lets the next turn overlap with the end of this one. */
  #hasShrunk({ members, storedSize }: OwnClaim): boolean {
    return this.#claims.length > 1 && 2 * members.size <= storedSize;
  }

  /** Waits until no earlier claim blocks the transaction, and the store has its own. */
  async waitForTurn(request: LockRequest, signal: AbortSignal): Promise<void> {
    for (;;) {
      // A transaction that has ended would never leave the claim that it joins.
      signal.throwIfAborted();
      const isBlocked = this.blocks(request);
      if (isBlocked && !this.has(request)) this.join(request);
      if (!isBlocked && this.#isStored(request)) return;
      await this.#nextSynchronization(signal);
    }
  }

  /**
   * Waits until the transaction's claim is written to the store. Unlike `waitForTurn`, this never
   * waits for another claim, so the caller may hold locks.
   */
  async waitUntilStored(request: LockRequest, signal: AbortSignal): Promise<void> {
    while (!this.#isStored(request)) await this.#nextSynchronization(signal);
  }

  #isStored(request: LockRequest): boolean {
    const claim = this.#claimOf.get(request);
    return !claim || this.#hasFailed || claim.storedRevision === claim.revision;
  }

  #nextSynchronization(signal: AbortSignal): Promise<void> {
    return orAborted(new Promise<void>((wake) => this.#waiters.push(wake)), signal);
  }

  /** Waits until the other writers have had time to notice the transaction's claim. */
  async waitUntilNoticed(request: LockRequest, signal: AbortSignal): Promise<void> {
    const { settings, recoveryMs } = this.#context;
    const changedMs = this.#claimOf.get(request)?.changedMs ?? Number.NEGATIVE_INFINITY;
    const leftMs = changedMs + recoveryMs / 10 - settings.clock.monotonic();
    if (leftMs > 0) await sleep(settings.clock, leftMs, signal);
  }

  /** Resolves when this process has withdrawn its claims. Its transactions must have ended. */
  async close(): Promise<void> {
    await this.#running;
  }

  /** Synchronizes once, and then for as long as this process has claims. Never rejects. */
  async #run(): Promise<void> {
    const { settings, recoveryMs } = this.#context;
    const { clock, random } = settings;
    const startMs = clock.monotonic();
    do {
      this.#urgency = new AbortController();
      const isDone = await this.#synchronizeOrGiveUp();
      const isAwaited = this.#waiters.length > 0;
      for (const wake of this.#waiters.splice(0)) wake();
      this.#nextPollMs = clock.monotonic() + recoveryMs / 20;
      if (this.#own.size === 0) break;
      // A short wait is worth frequent polls, and a long one is not.
      const waitingMs = Math.min(2 + (clock.monotonic() - startMs) / 8, recoveryMs / 80);
      const delayMs = isDone ? (isAwaited ? waitingMs : recoveryMs / 20) : 2;
      await sleep(clock, delayMs * (0.5 + random()), this.#urgency.signal).catch(() => {});
    } while (this.#own.size > 0);
    this.#running = undefined;
  }

  /** Without the list, transactions compete as if nobody had a claim. */
  async #synchronizeOrGiveUp(): Promise<boolean> {
    const { settings, recoveryMs, closing } = this.#context;
    const limit = deadline(settings.clock, recoveryMs);
    try {
      // Claims are withdrawn even after `close`.
      return await this.#synchronize(
        this.#own.size > 0 ? limit.signal : eitherSignal(limit.signal, closing),
      );
    } catch (error) {
      if (!closing.aborted) publish('error', { error });
      this.#claims = [];
      this.#hasFailed = true;
      this.#dropFinished([...this.#own.values()]);
      return true;
    } finally {
      limit[Symbol.dispose]();
    }
  }

  /** Reads the list, and writes this process's changes. Returns false if another wrote first. */
  async #synchronize(signal: AbortSignal): Promise<boolean> {
    const { store, settings, recoveryMs } = this.#context;
    const entry = await store.get(KEY, signal);
    const stored = entry ? Claims.decode(entry.value) : [];
    if (!stored) throw corrupt(KEY, 'it is not a list of claims');
    const nowMs = settings.clock.monotonic();
    const finished = [...this.#own.values()].filter(({ members }) => members.size === 0);
    const next = this.living(stored, nowMs).filter(({ id }) => !finished.some((c) => c.id === id));
    if (this.#hasAdvanced(stored)) this.advancedMs = nowMs;
    this.#claims = [...next];
    this.#hasFailed = false;

    const written = new Map<OwnClaim, number>();
    for (const claim of this.#own.values()) {
      if (claim.members.size === 0) continue;
      const index = next.findIndex(({ id }) => id === claim.id);
      const isChanged = claim.storedRevision !== claim.revision || this.#hasShrunk(claim);
      // To save writes, a claim that is still waiting is not rewritten for each new member. The new
      // members are stored with its next heartbeat, or when its turn comes.
      const hasTurn = [...claim.members].some((member) => !this.blocks(member));
      if (index >= 0 && hasTurn) claim.isOpen = false;
      if (index >= 0 && nowMs - claim.beatMs < recoveryMs / 4 && !(isChanged && hasTurn)) continue;
      const beat = (next[index]?.beat ?? 0) + 1;
      const { id, decided, members } = claim;
      next[index < 0 ? next.length : index] = { id, beat, decided, ...summarize(members) };
      written.set(claim, claim.revision);
    }
    if (written.size > 0 || next.length !== stored.length) {
      const value = next.length > 0 ? Claims.encode(next) : undefined;
      if (!(await store.swap(plainStep(KEY, value, entry?.version), signal))) return false;
      this.#claims = next;
    }
    for (const [claim, revision] of written) {
      if (claim.storedRevision !== revision) claim.changedMs = settings.clock.monotonic();
      claim.storedRevision = revision;
      claim.storedSize = claim.members.size;
      claim.beatMs = nowMs;
      if ([...claim.members].some((member) => !this.blocks(member))) claim.isOpen = false;
    }
    this.#dropFinished(finished);
    return true;
  }

  #hasAdvanced(stored: readonly Claim[]): boolean {
    const known = new Map(this.#claims.map(({ id, decided }) => [id, decided]));
    return stored.some(({ id, decided = 0 }) => decided > (known.get(id) ?? 0));
  }

  #dropFinished(claims: readonly OwnClaim[]): void {
    for (const { id, members } of claims) if (members.size === 0) this.#own.delete(id);
  }

  /** The claims of this process, and those whose last heartbeat is younger than `recoveryMs`. */
  living(claims: readonly Claim[], nowMs: number): Claim[] {
    const known = this.#heartbeats;
    this.#heartbeats = new Map(
      claims.map(({ id, beat }) => {
        const last = known.get(id);
        return [id, last?.beat === beat ? last : { beat, sinceMs: nowMs }];
      }),
    );
    const silentMs = (id: string): number => nowMs - this.#heartbeats.get(id)!.sinceMs;
    return claims.filter(({ id }) => this.#own.has(id) || silentMs(id) < this.#context.recoveryMs);
  }
}
