/**
 * One try at committing an attempt: in one conditional batch if its keys share a shard, and
 * otherwise by two-phase commit.
 *
 * 1. Create the pending record, on a shard that the transaction touches. Heartbeats keep it alive.
 * 2. Replace each written key with an intent, conditional on the version that was read.
 * 3. Validate the other reads and the unique indexes. This proves that all reads were current at
 *    one instant at which the intents were in place, and that instant is the transaction's place in
 *    the serial order. The intents are validated too, because a put outside any transaction may
 *    overwrite one. A put that does so after the validation is ordered after this transaction.
 * 4. Commit by compare-and-set on the record.
 * 5. Replace the intents with values, then delete the record.
 *
 * No step waits for another transaction. If a key has changed, the try ends with `Changed`.
 */

import { deadline, type Timer } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { KvError, type Version } from '@ds/kv';
import type { IndexScan } from '@ds/kv/intents';
import { encodeStored, hasCode, type Intent } from '@ds/kv/internal';
import type { Value } from '../attempt.ts';
import { TxnError } from '../errors.ts';
import { bytesOfKey, type Key, keyError, keyOfBytes } from '../keys.ts';
import type { Protocol } from './context.ts';
import { DELETIONS_KEY } from './deletions.ts';
import { DEFAULT_HOME, isReserved, keyOfRecord, publicId, type RecordName } from './format.ts';
import type { SentIntent } from './intents.ts';
import { UNREACHABLE } from './reachability.ts';
import { Changed, conflict, type ReadSet } from './read-set.ts';
import type { Outcome } from './records.ts';
import { at, inParallel, plainStep, type Step } from './store.ts';

/** Bounds the search for an id whose record is on a given shard. */
const MAX_DRAWN_IDS = 1000;
/** If this many ids all have their records on one shard, the store does not spread them. */
const UNSPREAD_IDS = 16;

export class Commit {
  readonly #protocol: Protocol;
  readonly #reads: ReadSet;
  readonly #writes: Map<Key, Value>;
  readonly #signal: AbortSignal;
  readonly #touched: Set<string | undefined>;
  /** A transaction that only deletes commits on a full disk too. */
  readonly #addsData: boolean;
  readonly #sent = new Map<Key, SentIntent>();
  #name: RecordName | undefined;
  #anchor: Uint8Array | undefined;
  #leavesTombstones = false;
  /** The latest write of the pending record, and its version if the store reported one. */
  #pending: Promise<Version | undefined> | undefined;
  #heartbeat: Timer | undefined;
  #beats = 0;
  #isBeating = true;
  #wakeReaders = (): void => {};
  #rollback: Promise<void> | undefined;
  /** Whether a commit was sent that may have taken effect. Intents must then not be rolled back. */
  #mayBeCommitted = false;

  /** Every written key must have a cell in `reads`. */
  constructor(
    protocol: Protocol,
    reads: ReadSet,
    writes: ReadonlyMap<Key, Value>,
    signal: AbortSignal,
  ) {
    this.#protocol = protocol;
    this.#reads = reads;
    this.#writes = new Map(writes);
    this.#signal = signal;
    this.#addsData = [...writes.values()].some((value) => value !== undefined);
    const keys = [...writes.keys(), ...reads.observed];
    this.#touched = new Set(keys.map((key) => protocol.store.shardOf(bytesOfKey(key))));
  }

  /** The keys whose versions this try has changed, even if it was rolled back. */
  get disturbedKeys(): Key[] {
    return [...this.#sent.keys()];
  }

  /**
   * Throws `TXN_DUPLICATE` before anything is written if a unique key is already taken, which saves
   * writing intents for a commit that must fail. A rival can still add the key after this check, so
   * `run` checks again once the intents are in place.
   */
  async rejectDuplicate(): Promise<void> {
    const duplicate = await this.findDuplicate();
    if (duplicate === undefined) return;
    await this.#reads.validate([...this.#reads.observed], this.#sent);
    throw duplicate;
  }

  /** After an error, the caller must call `rollBack`. */
  async run(): Promise<void> {
    if (this.#writes.size === 0 && !(await this.#lockAbsentKeys())) {
      return this.#reads.validateReadOnly();
    }
    await this.announceDeletions();
    if (await this.#commitInOneBatch()) return;

    await this.#lockAbsentKeys();
    await this.#createRecord();
    const steps = [...this.#writes].map(([key, value]) => this.#intentStep(key, value));
    const { store } = this.#protocol;
    const leaveReserve = this.#addsData ? undefined : store.admitToReserve(steps);
    try {
      const withdraw = store.hooks?.admitUniqueKeys?.(this.#name!.id);
      const write = (batch: Step[]) => this.#writeIntents(batch, !leaveReserve);
      await inParallel(store.group(steps), write).finally(withdraw);
      const duplicate = await this.findDuplicate();
      await this.#reads.validate(this.#onlyRead(), this.#sent);
      if (duplicate) throw duplicate;
      await this.#commitRecord();
      await this.#finish();
    } finally {
      leaveReserve?.();
    }
  }

  /** Idempotent. Resolves when the intents are gone, or their removal has failed. */
  rollBack(): Promise<void> {
    this.#stopHeartbeats();
    const name = this.#name;
    if (name === undefined || this.#pending === undefined) return Promise.resolve();
    const { records, intents, cleanUp } = this.#protocol;
    if (this.#mayBeCommitted) {
      this.#wakeReaders();
      return Promise.resolve();
    }
    if (this.#rollback) return this.#rollback;
    intents.abandon(name.id);
    // Only this try could commit the record, and it no longer will. The intents can therefore be
    // rolled back immediately, while the record is deleted in the background.
    void cleanUp(name.id, async (signal) => {
      const known = await this.#pending!.catch(() => undefined);
      if (known !== undefined && (await records.remove(name, known, signal))) return;
      const record = await records.read(name, signal);
      if (record !== undefined) await records.remove(name, record.version, signal);
    });
    this.#rollback = this.#release('aborted');
    return this.#rollback;
  }

  #onlyRead(): Key[] {
    return [...this.#reads.observed].filter((key) => !this.#writes.has(key));
  }

  /** Rolling back a write over a tombstone deletes a key too. */
  async announceDeletions(): Promise<void> {
    const { reachability, deletions } = this.#protocol;
    const deletes = [...this.#writes].some(([key, after]) => {
      const { value, version } = this.#reads.cells.get(key)!;
      return version !== undefined && (after === undefined || value === undefined);
    });
    if (!deletes) return;
    const result = await reachability.optional(
      DELETIONS_KEY,
      this.#touched,
      this.#signal,
      (signal) => deletions.announce(signal),
    );
    this.#leavesTombstones = result === UNREACHABLE;
  }

  /**
   * Validating several absent keys needs the key `DELETIONS`. If its shard is down, this adds a
   * delete of each absent key to the writes, so that intents lock those keys. Returns true if it
   * did.
   */
  async #lockAbsentKeys(): Promise<boolean> {
    const { reachability, deletions } = this.#protocol;
    const keys = this.#onlyRead();
    if (this.#reads.hasGaps || !this.#reads.needsDeletions(keys)) return false;
    if (this.#touched.has(this.#protocol.store.shardOf(DELETIONS_KEY))) return false;
    const result = await reachability.optional(
      DELETIONS_KEY,
      this.#touched,
      this.#signal,
      (signal) => deletions.version(signal),
    );
    if (result !== UNREACHABLE) return false;
    for (const key of this.#reads.absent(keys)) this.#writes.set(key, undefined);
    return true;
  }

  #uniqueScans(key: Key, after: Value): IndexScan[] {
    const before = this.#reads.cells.get(key)!.value;
    return (
      (after && this.#protocol.store.hooks?.uniqueScans?.(bytesOfKey(key), before, after)) ?? []
    );
  }

  /** Returns false, without any effect, if the store cannot apply the transaction atomically. */
  async #commitInOneBatch(): Promise<boolean> {
    const { store, records, deletions, newId } = this.#protocol;
    if (this.#reads.hasGaps || this.#touched.size > 1) return false;
    if ([...this.#writes].some(([key, value]) => this.#uniqueScans(key, value).length > 0))
      return false;
    const [shard] = this.#touched;
    const home = (shard !== undefined && store.pinnedPrefixes().get(shard)) || DEFAULT_HOME;
    const name = { id: newId(), home };
    const version = (key: Key): Version | undefined => this.#reads.cells.get(key)!.version;
    const leavesTombstone = (key: Key) => this.#leavesTombstones && version(key) !== undefined;
    const steps: Step[] = [
      ...[...this.#writes].map(([key, value]) =>
        plainStep(bytesOfKey(key), value, version(key), leavesTombstone(key)),
      ),
      ...this.#onlyRead().map(
        (key): Step => ({ type: 'check', key: bytesOfKey(key), if: at(version(key)) }),
      ),
      records.commitStep(name, undefined),
    ];
    for (;;) {
      const batches = store.group([...steps, records.fenceStep(home)]);
      if (batches.length > 1) return false;
      try {
        const written = await this.#decide(name, batches[0]!, this.#addsData);
        records.forget(name);
        for (const [key, value] of this.#writes)
          if (written && !value && leavesTombstone(key))
            deletions.remember(bytesOfKey(key), written);
        return true;
      } catch (error) {
        if (hasCode(error, 'KV_UNSUPPORTED', 'KV_TOO_LARGE')) return false;
        if (!hasCode(error, 'KV_CONFLICT')) throw error;
        const key = keyOfBytes(error.key ?? steps[0]!.key);
        if (!isReserved(key)) throw new Changed(key);
        if (!key.endsWith('horizon')) throw conflict([], 'another transaction has the same id');
        await records.readHorizon(home, this.#signal);
      }
    }
  }

  /**
   * Generates random ids until the key of the record falls on a shard that the transaction uses
   * anyway. Gives up early if all ids fall on one shard, as they do when sharding by range.
   */
  #drawName(): RecordName {
    const { store, newId } = this.#protocol;
    const shards = new Set<string | undefined>();
    for (let drawn = 1; ; drawn += 1) {
      const name = { id: newId(), home: DEFAULT_HOME };
      const shard = store.shardOf(keyOfRecord(name));
      const isHopeless = shards.add(shard).size === 1 && drawn === UNSPREAD_IDS;
      if (this.#touched.has(shard) || isHopeless || drawn === MAX_DRAWN_IDS) return name;
    }
  }

  /**
   * Creates the pending record. Only if its usual shard is down is the record stored beside one of
   * the written keys (its anchor), where `recover` needs a second scan to remove it.
   */
  async #createRecord(): Promise<void> {
    const { store, intents, reachability, newId } = this.#protocol;
    const drawn = this.#drawName();
    const result = await reachability.optional(
      keyOfRecord(drawn),
      this.#touched,
      this.#signal,
      (signal) => this.#create(drawn, signal),
    );
    if (result === UNREACHABLE) {
      const anchor = [...this.#writes.keys()].reduce((a, b) => (b.length < a.length ? b : a));
      const name = { id: newId(), home: anchor + DEFAULT_HOME };
      if (keyOfRecord(name).length > store.kv.guarantees.maxKeyBytes) {
        throw new KvError('KV_UNAVAILABLE', 'the shard of the transaction records is unreachable');
      }
      this.#anchor = bytesOfKey(anchor);
      await this.#create(name, this.#signal);
    }
    this.#signal.throwIfAborted();
    const { id } = this.#name!;
    const gone = new Promise<void>((resolve) => {
      this.#wakeReaders = () => {
        intents.local.delete(id);
        resolve();
      };
    });
    intents.local.set(id, gone);
    this.scheduleHeartbeat();
  }

  async #create(name: RecordName, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    this.#name = name;
    this.#pending = this.#protocol.records.writePending(name, '~', undefined, signal);
    if ((await this.#pending) !== undefined) return;
    // The record is another transaction's, and must not be cleaned up.
    this.#name = undefined;
    throw conflict([], 'another transaction has the same id');
  }

  scheduleHeartbeat(): void {
    const { settings, recoveryMs, records, cleanUp } = this.#protocol;
    const name = this.#name!;
    this.#heartbeat = settings.clock.setTimer(recoveryMs / 4, () => {
      const previous = this.#pending!;
      void cleanUp(name.id, async (signal) => {
        this.#beats += 1;
        this.#pending = this.#pendingVersion(previous, signal).then((version) =>
          version === undefined
            ? undefined
            : records.writePending(name, `~${this.#beats}`, version, signal),
        );
        try {
          await this.#pending;
        } finally {
          if (this.#isBeating) this.scheduleHeartbeat();
        }
      });
    });
  }

  #stopHeartbeats(): void {
    this.#isBeating = false;
    this.#heartbeat?.cancel();
  }

  /**
   * The current version of the pending record, or undefined if it is no longer pending. Uses the
   * result of the record's latest `write`, and reads the record if that write failed.
   */
  async #pendingVersion(
    write: Promise<Version | undefined> | undefined,
    signal: AbortSignal,
  ): Promise<Version | undefined> {
    // `cleanUp` reports the error of a heartbeat.
    const version =
      write &&
      (await orAborted(
        write.catch(() => undefined),
        signal,
      ));
    if (version !== undefined) return version;
    const record = await this.#protocol.records.read(this.#name!, signal);
    return record?.type === 'pending' ? record.version : undefined;
  }

  #intentStep(key: Key, after: Value): Step {
    const { value: before, version } = this.#reads.cells.get(key)!;
    const intent: Intent = {
      type: 'intent',
      id: this.#name!.id,
      before,
      after,
      ...(this.#anchor && { anchor: this.#anchor }),
      ...(this.#leavesTombstones &&
        version !== undefined &&
        !(before && after) && { leavesTombstone: true }),
    };
    const bytes = bytesOfKey(key);
    this.#sent.set(key, { key: bytes, intent, version: undefined });
    return { type: 'put', key: bytes, value: encodeStored(intent), if: at(version) };
  }

  async #writeIntents(batch: readonly Step[], addsData: boolean): Promise<void> {
    try {
      const version = await this.#protocol.store.write(batch, this.#signal, addsData);
      for (const { key } of batch) this.#sent.get(keyOfBytes(key))!.version = version;
    } catch (error) {
      if (hasCode(error, 'KV_CONFLICT')) {
        for (const { key } of batch) this.#sent.delete(keyOfBytes(key));
        throw new Changed(keyOfBytes(error.key ?? batch[0]!.key));
      }
      if (batch.length === 1 || !hasCode(error, 'KV_UNSUPPORTED', 'KV_TOO_LARGE')) throw error;
      await inParallel(batch, (step) => this.#writeIntents([step], addsData));
    }
  }

  /**
   * Looks for other records that have a unique key which this transaction adds, and returns the
   * error to throw if there is one. When `run` calls this, the transaction's intents are already
   * indexed, so of two transactions that add the same key, at least one finds the other.
   */
  async findDuplicate(): Promise<TxnError | undefined> {
    const reads = this.#reads;
    const checks = [...this.#writes].flatMap(([key, value]) =>
      this.#uniqueScans(key, value).map((scan) => ({ key, scan })),
    );
    let duplicate: TxnError | undefined;
    let unread: Key | undefined;
    await inParallel(checks, async ({ key, scan }) => {
      for (const entry of await reads.entriesOf(scan)) {
        const other = keyOfBytes(entry.key);
        if (other === key) continue;
        const isOwn = this.#writes.has(other);
        if (!isOwn && !reads.observed.has(other)) {
          unread ??= other;
          continue;
        }
        // An observed value is validated next, so an entry that contradicts it fails the try.
        const value = isOwn ? this.#writes.get(other) : reads.cells.get(other)!.value;
        if (!value || scan.entriesOf(entry.key, value).length === 0) continue;
        const cause = `the unique index '${scan.index}' would have one key twice`;
        duplicate ??= keyError('TXN_DUPLICATE', cause, [key, other], 'change one of the values');
      }
    });
    // The index lists a record that the attempt has not read. `Changed` makes the next try read it.
    // Skip that if a duplicate is already known: the outcome is clear, and tries are limited.
    if (!duplicate && unread !== undefined) throw new Changed(unread);
    return duplicate;
  }

  commitStep(pending: Version): Step {
    return this.#protocol.records.commitStep(this.#name!, pending);
  }

  async #commitRecord(): Promise<void> {
    this.#stopHeartbeats();
    for (let write = this.#pending; ; write = undefined) {
      const version = await this.#pendingVersion(write, this.#signal);
      if (version === undefined) {
        const cause = 'another process missed the heartbeats of this transaction, and aborted it';
        throw conflict([...this.#writes.keys()], cause);
      }
      try {
        await this.#decide(this.#name!, [this.commitStep(version)]);
        return;
      } catch (error) {
        // The record was aborted, or a late heartbeat has changed its version.
        if (!hasCode(error, 'KV_CONFLICT')) throw error;
      }
    }
  }

  /** Sends the commit. Returns the version of its writes, if the store reported it. */
  async #decide(
    name: RecordName,
    steps: readonly Step[],
    addsData = false,
  ): Promise<Version | undefined> {
    this.#signal.throwIfAborted();
    this.#mayBeCommitted = true;
    try {
      return await this.#protocol.store.write(steps, this.#signal, addsData);
    } catch (error) {
      const isRejected = this.hadNoEffect(error);
      if (!isRejected && (await this.#resolve(name, error)) === 'committed') return undefined;
      this.#mayBeCommitted = false;
      throw isRejected ? error : conflict([], 'the commit did not reach the store in time');
    }
  }

  hadNoEffect(error: unknown): boolean {
    const isAbort = this.#signal.aborted && error === this.#signal.reason;
    if (isAbort) return false;
    if (error instanceof KvError) return error.code !== 'KV_UNCERTAIN';
    // These errors also prove that nothing was written: a `Kv` rejects invalid arguments before it
    // sends anything, and a router of `@ds/shard` throws its own errors only for calls without
    // effect.
    const isOfRouter = String(Object(error).code).startsWith('SHARD_');
    return isOfRouter || error instanceof TypeError || error instanceof RangeError;
  }

  async #resolve(name: RecordName, cause: unknown): Promise<Outcome> {
    try {
      this.#signal.throwIfAborted();
      return await this.#protocol.records.resolve(name, this.#signal);
    } catch (error) {
      this.#protocol.intents.abandon(name.id);
      const id = publicId(name);
      const message = `the commit of transaction ${id} was sent, but its outcome is unknown; call resolve(error.id) before running it again`;
      const errors = error === cause ? cause : new AggregateError([cause, error]);
      throw new TxnError('TXN_UNCERTAIN', message, { id, cause: errors });
    }
  }

  /** Never fails: the transaction is committed, and readers finish what is left. */
  async #finish(): Promise<void> {
    await orAborted(this.#release('committed'), this.#signal).catch(() => {});
  }

  /** Starts to replace the intents, and waits for up to `recoveryMs`. Never rejects. */
  async #release(outcome: Outcome): Promise<void> {
    const { records, intents, settings, recoveryMs, cleanUp } = this.#protocol;
    const name = this.#name!;
    const released = cleanUp(name.id, async (signal) => {
      await intents.release([...this.#sent.values()], outcome, signal);
      if (outcome === 'committed') records.forget(name);
    });
    const wait = deadline(settings.clock, recoveryMs);
    await orAborted(released, wait.signal).catch(() => {});
    wait[Symbol.dispose]();
    this.#wakeReaders();
  }
}
