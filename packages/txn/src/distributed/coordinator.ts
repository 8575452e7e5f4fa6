/**
 * One attempt of a distributed transaction: optimistic reads, then two-phase commit.
 *
 * 1. Create the pending record.
 * 2. Replace each written key with an intent, conditional on the version that was read.
 * 3. Validate the other reads. They all held at one instant of this step, while the intents were in
 *    place. That instant is the transaction's place in the serial order.
 * 4. Commit by compare-and-set on the record.
 * 5. Replace the intents with values, then delete the record.
 *
 * An absent key has no version, so it could be created and deleted unnoticed. Therefore a
 * transaction that deletes a key first changes the version of `DELETIONS`, while the key exists. A
 * key that is absent in two passes, with `DELETIONS` unchanged around them, was absent in between.
 *
 * After repeated conflicts, an attempt locks each key that it reads with an intent. Locks are
 * ordered by wound-wait (Rosenkrantz, Stearns and Lewis, 1978). An optimistic attempt never waits
 * while it has intents, so there is no deadlock.
 */
import { deadline, sleep } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { type Entry, KvError, type Version } from '@ds/kv';
import {
  type Attempt,
  type AttemptContext,
  type Change,
  mergeRows,
  type Row,
  type Scan,
  scannedSpan,
  type Value,
  writesWithin,
} from '../attempt.ts';
import { TxnError } from '../errors.ts';
import { bytesOfKey, type Key, keyError, keyOfBytes, type Span } from '../keys.ts';
import type { Settings } from '../options.ts';
import { SortedKeys } from '../sorted-keys.ts';
import { DELETIONS, encode, HORIZON_KEY, type Intent, isReserved, PRIORITY } from './format.ts';
import type { Cell, Intents, SentIntent } from './intents.ts';
import type { PriorityGate } from './priority.ts';
import type { Records } from './records.ts';
import { at, hasCode, inParallel, plainStep, type Step, type Store, translate } from './store.ts';

/** What the attempts of one process share. */
export interface Shared {
  readonly store: Store;
  readonly records: Records;
  readonly intents: Intents;
  readonly gate: PriorityGate;
  readonly settings: Settings;
  readonly recoveryMs: number;
  /** Runs a cleanup with its own timeout. Never rejects; `close` waits for it. */
  cleanUp(id: string, work: (signal: AbortSignal) => Promise<unknown>): Promise<void>;
}

/** A range that was read, and the keys in it that the attempt has a cell for. */
interface ScannedRange {
  readonly span: Span;
  readonly keys: ReadonlySet<Key>;
}

const OPTIMISTIC_ATTEMPTS = 3;
/** Sorts after every id. */
const NO_RANK = '~';

const conflict = (keys: Key[], cause = 'another transaction wrote first'): TxnError =>
  keyError(
    'TXN_CONFLICT',
    cause,
    keys.filter((key) => !isReserved(key)),
  );

export class Coordinator implements Attempt {
  readonly #shared: Shared;
  readonly #id: string;
  /** The id of the first attempt, so that older transactions rank lower. */
  readonly #firstId: string;
  /** Defined if this attempt locks its reads. */
  readonly #rank: string | undefined;
  /** When the transaction starts to count as starving, on the monotonic clock. */
  readonly #starvingMs: number;
  readonly #controller = new AbortController();
  readonly #signal = this.#controller.signal;
  readonly #loads = new Map<Key, Promise<Cell>>();
  readonly #cells = new Map<Key, Cell>();
  readonly #ranges: ScannedRange[] = [];
  readonly #writes = new Map<Key, Value>();
  readonly #sent = new Map<Key, SentIntent>();
  /** Whether this or an earlier attempt found a range changed. */
  #hasLostRange: boolean;
  #writeOrder: SortedKeys | undefined;
  #admission: Promise<void> | undefined;
  #priority: Promise<Cell> | undefined;
  #record: Promise<Version> | undefined;
  /** Whether a commit was sent that may have taken effect. Intents must then not be rolled back. */
  #mayBeCommitted = false;

  constructor(shared: Shared, id: string, { attempt, previous }: AttemptContext) {
    this.#shared = shared;
    this.#id = id;
    const isRetry = previous instanceof Coordinator;
    this.#hasLostRange = isRetry && previous.#hasLostRange;
    this.#firstId = isRetry ? previous.#firstId : id;
    this.#starvingMs = isRetry
      ? previous.#starvingMs
      : shared.settings.clock.monotonic() + shared.recoveryMs / 2;
    this.#rank = attempt > OPTIMISTIC_ATTEMPTS ? this.#firstId : undefined;
  }

  async get(key: Key): Promise<Value> {
    checkKey(key);
    if (this.#writes.has(key)) return this.#writes.get(key);
    return (await this.#load(key).catch(rethrow)).value;
  }

  range(scan: Scan): Promise<Row[]> {
    this.#writeOrder ??= new SortedKeys(this.#writes.keys());
    return this.#range(scan, writesWithin(scan, this.#writes, this.#writeOrder)).catch(rethrow);
  }

  write(key: Key, value: Value): void {
    checkKey(key);
    this.#writes.set(key, value);
    this.#writeOrder?.add(key);
  }

  commit(): Promise<void> {
    return this.#writes.size === 0 ? this.rollback() : this.#commit().catch(rethrow);
  }

  /** Ends the attempt without writes. Its result counts only if its reads were consistent. */
  async rollback(): Promise<void> {
    try {
      if (this.#cells.size > 1 || this.#ranges.length > 0) {
        const keys = [...this.#cells.keys()];
        await this.validate(keys, await this.#watchDeletions(keys));
      }
    } catch (error) {
      rethrow(error);
    }
    if (this.#record !== undefined) this.abort(undefined);
  }

  abort(reason: unknown): void {
    if (this.#signal.aborted) return;
    this.#controller.abort(reason);
    if (this.#record === undefined || this.#mayBeCommitted) return;
    const { records, intents } = this.#shared;
    intents.abandon(this.#id);
    // Only this attempt can commit its record, so the intents need not wait for the deletion.
    void this.#shared.cleanUp(this.#id, (signal) =>
      inParallel(
        [
          () => intents.release([...this.#sent.values()], 'aborted', signal),
          async () => {
            const created = await this.#record!.catch(() => undefined);
            const version = created ?? (await records.read(this.#id, signal))?.version;
            if (version !== undefined) await records.remove(this.#id, version, signal);
          },
        ],
        (work) => work(),
      ),
    );
  }

  #load(key: Key, found?: Entry): Promise<Cell> {
    let load = this.#loads.get(key);
    if (load === undefined) {
      load = this.#read(key, found).then((cell) => {
        this.#cells.set(key, cell);
        return cell;
      });
      this.#loads.set(key, load);
    }
    return load;
  }

  /** Reads the committed state of a key, and locks it if this attempt has a rank. */
  async #read(key: Key, found?: Entry): Promise<Cell> {
    if (this.#rank === undefined) return this.#settle(key, found);
    await this.#admit();
    await this.#createRecord();
    for (let entry = found; ; entry = undefined) {
      if (key !== PRIORITY && this.#isStarving()) await this.#takePriority();
      const cell = await this.#settle(key, entry);
      // `DELETIONS` must never return to an earlier state.
      const value = key === DELETIONS ? bytesOfKey(this.#id) : cell.value;
      const step = this.#intentStep(key, { ...cell, value }, value);
      const version = await this.#shared.store.swap(step, this.#signal);
      this.#sent.get(key)!.version = version;
      if (version !== undefined) return { value, version };
    }
  }

  #isStarving(): boolean {
    return this.#rank !== undefined && this.#shared.settings.clock.monotonic() >= this.#starvingMs;
  }

  #takePriority(): Promise<Cell> {
    this.#priority ??= this.#read(PRIORITY);
    return this.#priority;
  }

  /** Yields to a starving transaction, once and before the first intent. */
  #admit(): Promise<void> {
    const shared = this.#shared;
    this.#admission ??= this.#isStarving()
      ? Promise.resolve()
      : shared.gate.pass(shared, this.#id, this.#signal);
    return this.#admission;
  }

  async #settle(key: Key, found?: Entry): Promise<Cell> {
    const bytes = bytesOfKey(key);
    const entry = found ?? (await this.#shared.store.get(bytes, this.#signal));
    return this.#shared.intents.settle(bytes, entry, this.#signal, this.#rank);
  }

  async #range(scan: Scan, writes: readonly Change[]): Promise<Row[]> {
    if (this.#hasLostRange && this.#isStarving() && this.#ranges.length === 0) {
      // Gaps cannot be locked, so the scan waits until the writers have noticed the priority.
      await this.#takePriority();
      await sleep(this.#shared.settings.clock, this.#shared.recoveryMs / 10, this.#signal);
    }
    const keys = new Set<Key>();
    const stored: Row[] = [];
    // A pending delete hides a stored row.
    const enough = scan.limit + writes.filter(([, value]) => value === undefined).length;
    let skipped = 0;
    const wanted = (): number => Math.max(enough - stored.length, skipped);
    for await (const page of this.#shared.store.pages(
      scan.span,
      this.#signal,
      scan.reverse,
      wanted,
    )) {
      const all = page.map((entry) => ({ key: keyOfBytes(entry.key), entry }));
      const entries = all.filter(({ key }) => !isReserved(key));
      skipped += all.length - entries.length;
      await inParallel(entries, ({ key, entry }) => this.#load(key, entry));
      for (const { key } of entries) {
        const { value } = this.#cells.get(key)!;
        keys.add(key);
        if (value !== undefined) stored.push([key, value]);
      }
      if (stored.length >= enough) break;
    }
    const rows = mergeRows(stored, writes.values(), scan);
    this.#ranges.push({ span: scannedSpan(scan, rows), keys });
    return rows;
  }

  #createRecord(): Promise<Version> {
    this.#record ??= this.#shared.records
      .create(this.#id, this.#rank ?? NO_RANK, this.#signal)
      .then((version) => {
        if (version !== undefined) return version;
        // The record is another transaction's, and must not be cleaned up.
        this.#record = undefined;
        throw conflict([], 'another transaction has the same id');
      });
    return this.#record;
  }

  #intentStep(key: Key, { value: before, version }: Cell, after: Value): Step {
    const intent: Intent = { type: 'intent', id: this.#id, before, after };
    const bytes = bytesOfKey(key);
    this.#sent.set(key, { key: bytes, intent, version: undefined });
    return { type: 'put', key: bytes, value: encode(intent), if: at(version) };
  }

  async #commit(): Promise<void> {
    await this.#admit();
    const written = [...this.#writes.keys()];
    await inParallel(written, (key) => this.#load(key));
    const isDeleted = (key: Key): boolean =>
      this.#writes.get(key) === undefined && this.#cells.get(key)!.value !== undefined;
    if (written.some(isDeleted)) await this.announceDeletion();
    const others = [...this.#cells.keys()].filter((key) => !this.#writes.has(key));
    const isSimple = this.#rank === undefined && this.#ranges.length === 0;
    if (isSimple && (await this.#commitInOneBatch(others))) return;

    const deletions = await this.#watchDeletions(others);
    const pending = await this.#createRecord();
    const steps = written.map((key) =>
      this.#intentStep(key, this.#cells.get(key)!, this.#writes.get(key)),
    );
    await inParallel(this.#shared.store.group(steps), (batch) => this.#writeIntents(batch));
    await this.validate(others, deletions);
    const version = await this.#decide([this.commitStep(pending)]).catch((error) => {
      if (!hasCode(error, 'KV_CONFLICT')) throw error;
      throw conflict(written, 'another transaction aborted this one after waiting for it');
    });
    await this.#finish(version);
  }

  commitStep(pending: Version): Step {
    return this.#shared.records.commitStep(this.#id, pending);
  }

  /** A failed condition is as good as a success: either way, the version has changed. */
  async announceDeletion(): Promise<void> {
    const { version } = await this.#settle(DELETIONS);
    const step = plainStep(bytesOfKey(DELETIONS), bytesOfKey(this.#id), version);
    await this.#shared.store.swap(step, this.#signal);
  }

  /** Reads `DELETIONS` if the validation of `keys` and the ranges depends on it. */
  async #watchDeletions(keys: readonly Key[]): Promise<Cell | undefined> {
    const absent = keys.filter((key) => this.#cells.get(key)!.version === undefined);
    // A single absent key fixes the instant at which the other reads hold.
    return absent.length > 1 || this.#ranges.length > 0 ? this.#read(DELETIONS) : undefined;
  }

  async #writeIntents(batch: readonly Step[]): Promise<void> {
    try {
      const version = await this.#shared.store.write(batch, this.#signal);
      for (const { key } of batch) this.#sent.get(keyOfBytes(key))!.version = version;
    } catch (error) {
      if (hasCode(error, 'KV_CONFLICT')) throw conflict([keyOfBytes(error.key ?? batch[0]!.key)]);
      if (batch.length === 1 || !hasCode(error, 'KV_UNSUPPORTED', 'KV_TOO_LARGE')) throw error;
      await inParallel(batch, (step) => this.#writeIntents([step]));
    }
  }

  /** Throws `TXN_CONFLICT` unless `keys` and the ranges were as read at one instant of this call. */
  async validate(keys: readonly Key[], deletions: Cell | undefined): Promise<void> {
    const absent = keys.filter((key) => this.#cells.get(key)!.version === undefined);
    await this.checkRanges();
    await this.checkKeys(absent);
    // The instant is here.
    const unchecked = new Set(keys);
    if (deletions === undefined) for (const key of absent) unchecked.delete(key);
    for (const key of await this.checkRanges()) unchecked.delete(key);
    await this.checkKeys([...unchecked]);
    if (deletions !== undefined) await this.checkDeletions(deletions);
  }

  checkKeys(keys: readonly Key[]): Promise<void> {
    return inParallel(keys, async (key) => {
      const entry = await this.#shared.store.get(bytesOfKey(key), this.#signal);
      if (entry?.version !== this.#cells.get(key)!.version) throw conflict([key]);
    });
  }

  /** Rejects phantoms. Returns the keys that it found unchanged. */
  async checkRanges(): Promise<Key[]> {
    const unchanged: Key[] = [];
    await inParallel(this.#ranges, async ({ span, keys }) => {
      for await (const page of this.#shared.store.pages(span, this.#signal)) {
        for (const { key: bytes, version } of page) {
          const key = keyOfBytes(bytes);
          if (isReserved(key)) continue;
          const cell = this.#cells.get(key);
          const isCurrent = version === (this.#sent.get(key)?.version ?? cell?.version);
          if (!isCurrent || (!keys.has(key) && cell?.value !== undefined)) {
            this.#hasLostRange = true;
            throw conflict([key]);
          }
          unchanged.push(key);
        }
      }
    });
    return unchanged;
  }

  async checkDeletions({ version }: Cell): Promise<void> {
    const entry = await this.#shared.store.get(bytesOfKey(DELETIONS), this.#signal);
    if (entry?.version === version) return;
    throw conflict([], 'a key was deleted during the validation of ranges or absent keys');
  }

  /** Returns false, without any effect, if the store cannot apply the transaction atomically. */
  async #commitInOneBatch(others: readonly Key[]): Promise<boolean> {
    const { store, records } = this.#shared;
    const version = (key: Key): Version | undefined => this.#cells.get(key)!.version;
    const steps: Step[] = [
      ...[...this.#writes].map(([key, value]) => plainStep(bytesOfKey(key), value, version(key))),
      ...others.map((key): Step => ({ type: 'check', key: bytesOfKey(key), if: at(version(key)) })),
      records.commitStep(this.#id, undefined),
    ];
    for (;;) {
      const batches = store.group([
        ...steps,
        { type: 'check', key: HORIZON_KEY, if: records.fence },
      ]);
      if (batches.length > 1) return false;
      try {
        await this.#finish(await this.#decide(batches[0]!));
        return true;
      } catch (error) {
        if (hasCode(error, 'KV_UNSUPPORTED', 'KV_TOO_LARGE')) return false;
        if (!hasCode(error, 'KV_CONFLICT')) throw error;
        const key = keyOfBytes(error.key ?? steps[0]!.key);
        if (key !== keyOfBytes(HORIZON_KEY)) throw conflict([key]);
        await records.readHorizon(this.#signal);
      }
    }
  }

  /** Sends the commit. Returns the version of the committed record, if the store reported it. */
  async #decide(steps: readonly Step[]): Promise<Version | undefined> {
    this.#signal.throwIfAborted();
    this.#mayBeCommitted = true;
    try {
      return await this.#shared.store.write(steps, this.#signal);
    } catch (error) {
      const isRejected = this.hadNoEffect(error);
      if (!isRejected && (await this.#resolve(error)) === 'committed') return undefined;
      this.#mayBeCommitted = false;
      throw isRejected ? error : conflict([], 'the commit did not reach the store in time');
    }
  }

  hadNoEffect(error: unknown): boolean {
    const isAbort = this.#signal.aborted && error === this.#signal.reason;
    if (isAbort) return false;
    if (error instanceof KvError) return error.code !== 'KV_UNCERTAIN';
    // A `Kv` rejects invalid arguments before it sends anything.
    return error instanceof TypeError || error instanceof RangeError;
  }

  async #resolve(cause: unknown): Promise<'committed' | 'aborted'> {
    const id = this.#id;
    try {
      this.#signal.throwIfAborted();
      return await this.#shared.records.resolve(id, this.#signal);
    } catch (error) {
      this.#shared.intents.abandon(id);
      const message = `the commit of transaction ${id} was sent, but its outcome is unknown; call resolve(error.id) before running it again`;
      const errors = error === cause ? cause : new AggregateError([cause, error]);
      throw new TxnError('TXN_UNCERTAIN', message, { id, cause: errors });
    }
  }

  /** Never fails: the transaction is committed, and readers finish what is left. */
  async #finish(known: Version | undefined): Promise<void> {
    const { records, intents, settings, recoveryMs } = this.#shared;
    const wait = deadline(settings.clock, recoveryMs, this.#signal);
    await new Promise<void>((done) => {
      const cleanUp = this.#shared.cleanUp(this.#id, async (signal) => {
        await intents.release([...this.#sent.values()], 'committed', signal);
        done();
        const version = known ?? (await records.read(this.#id, signal))?.version;
        if (version !== undefined) await records.remove(this.#id, version, signal);
      });
      orAborted(cleanUp, wait.signal).then(done, () => done());
    });
    wait[Symbol.dispose]();
  }
}

function rethrow(error: unknown): never {
  throw translate(error);
}

function checkKey(key: Key): void {
  if (key === '') throw new RangeError('the key must not be empty');
  if (!isReserved(key)) return;
  throw new RangeError(
    `the key must not start with the reserved "\\u0000txn/", got ${JSON.stringify(key)}`,
  );
}
