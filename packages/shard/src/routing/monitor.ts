/**
 * Checks that a router's shards still have their data, and keeps the watermarks that reveal a
 * restore from a backup. A watermark is a counter in a shard that routers advance as they write.
 * Another store, called the shard's witness, keeps a copy.
 *
 * A shard is checked (loss-detection/evidence.ts) whenever the router loads one of its routes, and
 * in the background while it gets requests. A restore interrupts a shard, so the router sees either
 * an error or a long pause. After either it distrusts the shard's routes, and the next call waits
 * for a check.
 *
 * The witness is the store of the map or, for the shard that holds the map, another shard. A shard
 * serves while its witness is unreachable, but its watermark is not advanced. Otherwise a restored
 * shard could catch up with the copy, and the restore would go unnoticed.
 *
 * Every write is followed by an advance of the watermark: after a later write, by a timer or on
 * `close`. From then on, every backup that lacks the write is behind the witness.
 *
 * Cost: a few small calls per shard and `watermarkIntervalMs`, and none while a router is idle.
 */
import { deadline, sleep, type Timer } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { type Fence, type Kv, KvError, type KvHealth, type Version } from '@ds/kv';
import { budgetOf } from '../backpressure.ts';
import { checkFailed } from '../diagnostics.ts';
import { futureEpoch, hasCode, Refusal, ShardError } from '../errors.ts';
import type { ShardEntry, ShardMap } from '../format/map.ts';
import { IDENTITY_KEY } from '../format/ownership.ts';
import {
  agreesWithMap,
  counterOf,
  type Evidence,
  encodeCounter,
  evidenceFault,
  forgottenSpans,
  isSettled,
  readEvidence,
  readLock,
  readOwnership,
  staleShard,
  TRAILING_STEP,
  WATERMARK_KEY,
  WRITE_STEP,
  witnessKey,
} from '../loss-detection/evidence.ts';
import { isTimeout } from '../moves/attempt.ts';
import { putControl, type Shard } from '../shards.ts';
import { identityOf } from './map-store.ts';
import type { Router } from './router.ts';

const NEVER = Number.NEGATIVE_INFINITY;
/** More than one, so that a steady writer's next due write comes before the timer. */
const TRAILING_INTERVALS = 1.25;
/** How long an unreachable shard or witness may delay `close`. */
const MAX_CLOSE_MS = 500;

/** What a router knows about one shard. Times are monotonic. */
export class ShardState {
  /** Why the shard must not serve. */
  fault: Error | undefined;
  /** The failure of the shard's engine, until a write succeeds again. */
  engineFailure: KvError | undefined;
  /** Undefined until the first check. */
  isReachable: boolean | undefined;
  health: KvHealth = {};
  /** The highest watermark that the shard is known to have had. */
  watermark = 0;
  /** Routes of an earlier generation are loaded again. */
  generation = 0;
  trustedUntilMs: number = NEVER;
  checkDueMs: number = NEVER;
  advanceDueMs: number = NEVER;
  /** This router's writes, and those of them that precede a watermark which the witness has. */
  writes = 0;
  witnessedWrites = 0;
  writtenAtMs: number = NEVER;
  /** The watermark when this router last considered advancing it. */
  lastSeen: { readonly watermark: number; readonly atMs: number } | undefined;
  /** The bytes that may be written before free space is measured again. */
  budgetBytes: number = Number.POSITIVE_INFINITY;
  checking: Promise<void> | undefined;
  isAwaitingWitness = false;
  isMeasuring = false;
}

interface Witness {
  readonly kv: Kv;
  readonly value: number;
  readonly version: Version | undefined;
}

export class Monitor {
  /** Set while the stored map is lost, or older than a shard. */
  mapFault: Error | undefined;
  readonly #router: Router;
  readonly #checkIntervalMs: number;
  /** By shard number. */
  readonly #states = new Map<number, ShardState>();
  #hosts = new WeakMap<Kv, { readonly id: string | undefined }>();
  readonly #timers = new Map<Shard, Timer>();
  #refreshDueMs: number;

  constructor(router: Router) {
    this.#router = router;
    this.#checkIntervalMs = router.options.timeoutMs / 10;
    this.#refreshDueMs = router.clock.monotonic() + this.#checkIntervalMs;
  }

  stateOf({ number }: Pick<ShardEntry, 'number'>): ShardState {
    if (!this.#states.has(number)) this.#states.set(number, new ShardState());
    return this.#states.get(number)!;
  }

  /** Forgets the shards that have left `map`. */
  onMap(map: ShardMap): void {
    const numbers = new Set(map.shards.map(({ number }) => number));
    // The store of the map may have just become a shard.
    if ([...numbers].some((number) => !this.#states.has(number))) this.#hosts = new WeakMap();
    for (const entry of map.shards) this.stateOf(entry);
    for (const number of this.#states.keys()) if (!numbers.has(number)) this.#states.delete(number);
  }

  onRequest(shard: Shard, nowMs: number = this.#router.clock.monotonic()): void {
    const { state } = shard;
    if (state.checking || this.#router.map.fixed) return;
    if (nowMs < state.checkDueMs) return;
    this.#inBackground(shard, this.check(shard));
  }

  /**
   * Measures a shard's free space after it has refused a call. The shard may be full, and
   * `status()` should report that without waiting for a further call.
   */
  onUnavailable(shard: Shard): void {
    const { state } = shard;
    if (state.isMeasuring) return;
    state.isMeasuring = true;
    void this.measure(shard).then(() => (state.isMeasuring = false));
  }

  /** Records the outcome of a check, or the failure of a call. */
  record(state: ShardState, error: unknown): void {
    if (hasCode(error, 'SHARD_FUTURE_EPOCH')) return;
    const isFault = error instanceof Refusal || hasCode(error, 'SHARD_FOREIGN');
    const isDown = hasCode(error, 'KV_UNAVAILABLE', 'KV_UNCERTAIN', 'KV_CLOSED', 'KV_FAILED');
    if (isFault && error !== this.mapFault) state.fault = error as Error;
    if (isFault || isDown) state.trustedUntilMs = NEVER;
  }

  /** Rejects a shard that is empty, foreign or behind its evidence. Concurrent calls share one. */
  check(shard: Shard): Promise<void> {
    shard.state.checking ??= this.#check(shard).finally(() => {
      shard.state.checking = undefined;
    });
    return shard.state.checking;
  }

  /**
   * Checks that a shard still has its data, as `check` does, and also compares all its ownership
   * keys with the map.
   *
   * @param needsWitness whether to fail if the map's store, which has the copy of the shard's
   * watermark, does not answer
   */
  async audit(shard: Shard, signal: AbortSignal, needsWitness = false): Promise<void> {
    const router = this.#router;
    try {
      const reading = needsWitness && (await this.hostId(signal)) !== shard.id;
      await (reading ? this.#readWitness(shard, signal) : this.#tryWitness(shard));
      for (;;) {
        const { map } = router;
        const [held, evidence] = await Promise.all([
          readOwnership(shard.kv, signal),
          this.checkLock(shard.id, shard.kv, signal).then(() =>
            this.#verifyEvidence(shard, signal),
          ),
        ]);
        const epoch = [...held.values()].reduce((most, each) => Math.max(most, each.epoch), 0);
        await this.checkEpoch(shard.id, epoch, signal);
        const agrees = isSettled(map, shard.id)
          ? agreesWithMap(map, shard.id, held)
          : forgottenSpans(map, shard.id, evidence, held.values()).length === 0;
        if (agrees) break;
        if (await this.confirmMismatch(shard, map, signal)) break;
      }
      shard.state.fault = undefined;
      shard.state.isReachable = true;
    } catch (error) {
      this.record(shard.state, error);
      throw error;
    }
  }

  /**
   * Called when a shard's ownership keys differ from `map`. If `map` is still the current map, the
   * shard is an old copy, and this throws. Otherwise it resolves to whether the shard has left the
   * map.
   */
  async confirmMismatch(shard: Shard, map: ShardMap, signal: AbortSignal): Promise<boolean> {
    const now = await this.#router.refresh(signal);
    if (now.epoch !== map.epoch) return !now.shards.some(({ number }) => number === shard.number);
    if (!now.shards.some(({ number }) => number === shard.number)) return true;
    const fault = staleShard(shard.id, 'has had its ranges changed since');
    this.record(shard.state, fault);
    throw fault;
  }

  /**
   * Throws if a shard has recorded a later `epoch` than the stored map has. The map was then
   * restored from a backup, so the router stops using every shard.
   */
  async checkEpoch(id: string, epoch: number, signal: AbortSignal): Promise<void> {
    const router = this.#router;
    if (epoch <= router.map.epoch || epoch <= (await router.refresh(signal)).epoch) return;
    throw router.distrustMap(futureEpoch(`shard '${id}'`, epoch, router.map), epoch);
  }

  /** Like `checkEpoch`, for the last mover that has locked a store. */
  async checkLock(id: string, kv: Kv, signal: AbortSignal): Promise<void> {
    await this.checkEpoch(id, (await readLock(kv, this.#router.map, signal)).attempt, signal);
  }

  /**
   * Checks that a store which the map does not list has seen no newer map, as `checkLock` does. The
   * store may have been shut down long ago, so a failure is only published.
   */
  async checkUnlisted(id: string, kv: Kv): Promise<void> {
    await this.#briefly({ id }, (signal) => this.checkLock(id, kv, signal));
  }

  /**
   * Call after each write to a shard. It advances the shard's watermark now if an advance is due,
   * and otherwise schedules one.
   */
  onWritten(shard: Shard): void {
    const { clock, options, map } = this.#router;
    if (options.watermarkIntervalMs === 0 || map.fixed) return;
    const { state } = shard;
    const nowMs = clock.monotonic();
    state.writes += 1;
    state.writtenAtMs = nowMs;
    if (nowMs < state.advanceDueMs) {
      this.#advanceLater(shard);
      return;
    }
    this.#cancelAdvance(shard);
    const { lastSeen } = state;
    const isRecent = lastSeen && nowMs - lastSeen.atMs < 2 * options.watermarkIntervalMs;
    this.#startInterval(state);
    // If another router has just advanced the watermark, this router's advance can wait. That keeps
    // the cost from growing with the number of routers.
    if (isRecent && state.watermark > lastSeen.watermark) this.#advanceLater(shard);
    else this.#advanceNow(shard, WRITE_STEP);
  }

  /** Advances the watermarks that are still owed. The router's signal has aborted by now. */
  async close(shards: readonly Shard[]): Promise<void> {
    for (const shard of this.#timers.keys()) this.#cancelAdvance(shard);
    const owed = shards.filter(({ state }) => state.writes > state.witnessedWrites && !state.fault);
    if (owed.length === 0) return;
    const { clock, map } = this.#router;
    using limit = deadline(clock, Math.min(this.#checkIntervalMs, MAX_CLOSE_MS));
    const advance = (shard: Shard): Promise<void> =>
      orAborted(this.#advance(shard, TRAILING_STEP, limit.signal), limit.signal).catch((error) =>
        checkFailed.publish({ name: map.name, shard: shard.id, error }),
      );
    await Promise.all(owed.map(advance));
  }

  /**
   * Advances the watermark before a write is acknowledged, when `watermarkIntervalMs` is 0. A later
   * restore that loses this write is then detected.
   */
  async confirmWrite(shard: Shard): Promise<void> {
    try {
      await this.#advance(shard, WRITE_STEP);
    } catch (cause) {
      const message = `the write was applied, but the watermark of shard '${shard.id}' was not advanced (${(cause as Error).message}); read the key before retrying`;
      throw new KvError('KV_UNCERTAIN', message, { cause });
    }
  }

  /** The entries of `map` with the witnesses' watermarks, for a change that moves a witness. */
  async saveWatermarks(signal: AbortSignal): Promise<(map: ShardMap) => ShardEntry[]> {
    const { shards } = this.#router.map;
    await Promise.all(shards.map((entry) => this.#tryWitness(entry)));
    signal.throwIfAborted();
    return (map) =>
      map.shards.map((entry) => {
        const watermark = Math.max(entry.watermark ?? 0, this.stateOf(entry).watermark);
        return watermark > 0 ? { ...entry, watermark } : entry;
      });
  }

  /** The shard that holds the map, if any. */
  async hostId(signal: AbortSignal, isFresh = false): Promise<string | undefined> {
    const { mapKv, map } = this.#router;
    if (isFresh || !this.#hosts.has(mapKv)) {
      const identity = await identityOf(mapKv, signal);
      this.#hosts.set(mapKv, {
        id: identity?.storeId === map.storeId ? identity.shard : undefined,
      });
    }
    return this.#hosts.get(mapKv)!.id;
  }

  /** Reads a shard's size and free space. They are advisory, so a failure keeps the last values. */
  async measure(shard: Shard): Promise<KvHealth> {
    const { state } = shard;
    state.health =
      (await this.#briefly(shard, (signal) => shard.kv.health?.({ signal }))) ?? state.health;
    return state.health;
  }

  async #check(shard: Shard): Promise<void> {
    const router = this.#router;
    const { state } = shard;
    const startedMs = router.clock.monotonic();
    const isTrusted = startedMs < state.trustedUntilMs;
    const isDue = !isTrusted || startedMs >= state.checkDueMs;
    if (isDue) state.checkDueMs = startedMs + this.#checkIntervalMs;
    try {
      // A fault that ownership keys revealed ends only when they agree with the map again.
      if (state.fault) await this.audit(shard, router.signal);
      else {
        if (isDue)
          await Promise.all([
            this.#tryWitness(shard),
            this.#tryRefresh(shard),
            this.measure(shard),
          ]);
        await this.#verifyEvidence(shard, router.signal);
      }
    } catch (error) {
      this.record(state, error);
      state.isReachable = error === state.fault;
      throw error;
    }
    state.isReachable = true;
    if (!isTrusted) state.generation += 1;
    if (!isDue) return;
    state.trustedUntilMs = router.clock.monotonic() + router.options.timeoutMs;
    // Other routers use up space too.
    state.budgetBytes = Math.min(state.budgetBytes, budgetOf(state.health));
  }

  async #verifyEvidence(shard: Shard, signal: AbortSignal): Promise<Evidence> {
    const router = this.#router;
    const { state } = shard;
    for (;;) {
      const { map } = router;
      const witnessed = state.watermark;
      const entry = map.shards.find(({ number }) => number === shard.number);
      if (!entry) throw new ShardError('SHARD_UNKNOWN', `shard '${shard.id}' has left the map`);
      const evidence = await readEvidence(shard.kv, signal);
      const fault = evidenceFault(map, entry, evidence, witnessed);
      if (!fault) {
        state.watermark = Math.max(state.watermark, evidence.watermark);
        return evidence;
      }
      // The cached map may be what is outdated. Without the map, the verdict stands.
      await this.#briefly(shard, (limit) => router.refresh(limit));
      if (router.map.shards.some(({ number }) => number === shard.number)) throw fault;
    }
  }

  async #tryRefresh(shard: Shard): Promise<void> {
    const router = this.#router;
    const nowMs = router.clock.monotonic();
    if (nowMs < this.#refreshDueMs) return;
    this.#refreshDueMs = nowMs + this.#checkIntervalMs;
    await this.#briefly(shard, (signal) => router.refresh(signal));
  }

  /** If the witness does not answer, checks the shard again as soon as it does. */
  async #tryWitness(shard: ShardEntry | Shard): Promise<void> {
    const state = this.stateOf(shard);
    let isClosed = false;
    const read = (): Promise<boolean | undefined> =>
      this.#briefly(shard, async (signal) => {
        await this.#readWitness(shard, signal).catch((error) => {
          isClosed = hasCode(error, 'KV_CLOSED', 'SHARD_UNKNOWN');
          throw error;
        });
        return true;
      });
    if ((await read()) || isClosed || state.isAwaitingWitness || !('kv' in shard)) return;
    const { clock, signal } = this.#router;
    const wait = async (): Promise<void> => {
      try {
        do await sleep(clock, this.#checkIntervalMs, signal);
        while (!(await read()) && !isClosed);
      } finally {
        state.isAwaitingWitness = false;
      }
      state.trustedUntilMs = NEVER;
    };
    state.isAwaitingWitness = true;
    this.#inBackground(shard, wait());
  }

  /** Resolves to undefined for a store whose only shard holds the map. */
  async #readWitness(
    shard: Pick<ShardEntry, 'id' | 'number'>,
    signal: AbortSignal,
  ): Promise<Witness | undefined> {
    const router = this.#router;
    let kv = router.mapKv;
    if ((await this.hostId(signal)) === shard.id) {
      const other = router.map.shards.find(({ id }) => id !== shard.id);
      if (!other) return undefined;
      ({ kv } = await router.shard(other.id));
    }
    const key = witnessKey(router.map.storeId, shard.id);
    const stored = await kv.get(key, { consistency: 'linearizable', signal });
    const value = counterOf(stored, shard.number);
    const state = this.stateOf(shard);
    state.watermark = Math.max(state.watermark, value);
    return { kv, value, version: stored?.version };
  }

  #startInterval(state: ShardState): void {
    const atMs = this.#router.clock.monotonic();
    state.advanceDueMs = atMs + this.#router.options.watermarkIntervalMs;
    state.lastSeen = { watermark: state.watermark, atMs };
  }

  /** Covers the last writes of a burst. While writes continue, they cancel the timer. */
  #advanceLater(shard: Shard): void {
    const { clock, options, signal } = this.#router;
    if (this.#timers.has(shard) || signal.aborted) return;
    const timer = clock.setTimer(TRAILING_INTERVALS * options.watermarkIntervalMs, () => {
      this.#timers.delete(shard);
      this.#startInterval(shard.state);
      this.#advanceNow(shard, TRAILING_STEP);
    });
    this.#timers.set(shard, timer);
  }

  #cancelAdvance(shard: Shard): void {
    this.#timers.get(shard)?.cancel();
    this.#timers.delete(shard);
  }

  /** Retries during an outage, but not forever: the timer keeps the process alive. */
  #advanceNow(shard: Shard, step: number): void {
    const { clock, options } = this.#router;
    const advancing = this.#advance(shard, step).catch((error) => {
      const isDown = isTimeout(error) || hasCode(error, 'KV_UNAVAILABLE', 'KV_UNCERTAIN');
      const isRecent = clock.monotonic() < shard.state.writtenAtMs + options.timeoutMs;
      if (isDown && isRecent && !(error instanceof Refusal)) this.#advanceLater(shard);
      throw error;
    });
    this.#inBackground(shard, advancing);
  }

  /** Afterwards the witness has a watermark that the shard reached after this call began. */
  async #advance(shard: Shard, step: number, outer = this.#router.signal): Promise<void> {
    const router = this.#router;
    const { number, state } = shard;
    const { writes } = state;
    using limit = deadline(router.clock, router.options.timeoutMs, outer);
    const { signal } = limit;
    /** Resolves to false if another router was faster. */
    const put = (kv: Kv, key: Uint8Array, value: number, version?: Version, fence?: Fence[]) => {
      return putControl(
        kv,
        { key, value: encodeCounter({ number, value }), fence },
        version,
        signal,
      ).then(
        () => true,
        (error) => (hasCode(error, 'KV_CONFLICT', 'KV_FENCED') ? false : Promise.reject(error)),
      );
    };
    let witness = await this.#readWitness(shard, signal);
    if (!witness) return;
    const { watermark, watermarkVersion, identityVersion } = await this.#verifyEvidence(
      shard,
      signal,
    );
    // Make the write conditional on the shard's identity record too. The first watermark is written
    // only on the condition that it is absent, which would also hold in a store that was just
    // wiped.
    const fence = [{ key: IDENTITY_KEY, version: identityVersion! }];
    const isOwn = await put(shard.kv, WATERMARK_KEY, watermark + step, watermarkVersion, fence);
    // A conflict may also mean that the shard was restored or replaced just now.
    const next = isOwn ? watermark + step : (await this.#verifyEvidence(shard, signal)).watermark;
    if (next <= watermark) throw staleShard(shard.id, 'was written since');
    state.watermark = Math.max(state.watermark, next);
    if (state.lastSeen) state.lastSeen = { ...state.lastSeen, watermark: next };
    const key = witnessKey(router.map.storeId, shard.id);
    while (
      witness &&
      witness.value < next &&
      !(await put(witness.kv, key, next, witness.version))
    ) {
      witness = await this.#readWitness(shard, signal);
    }
    state.witnessedWrites = Math.max(state.witnessedWrites, writes);
  }

  /** Runs a read that serving must not depend on. Its failure is only published. */
  async #briefly<T>(
    shard: Pick<ShardEntry, 'id'>,
    read: (signal: AbortSignal) => Promise<T> | undefined,
  ): Promise<T | undefined> {
    using limit = deadline(this.#router.clock, this.#checkIntervalMs, this.#router.signal);
    try {
      return await orAborted(Promise.resolve(read(limit.signal)), limit.signal);
    } catch (error) {
      this.#publish(shard.id, error);
      return undefined;
    }
  }

  #inBackground(shard: Shard, task: Promise<void>): void {
    task.catch((error) => {
      // A refusal may also be that of the shard's witness.
      if (error instanceof Refusal && error.problem.node === shard.id)
        this.record(shard.state, error);
      this.#publish(shard.id, error);
    });
  }

  #publish(shard: string, error: unknown): void {
    const { signal, map } = this.#router;
    if (!signal.aborted) checkFailed.publish({ name: map.name, shard, error });
  }
}
