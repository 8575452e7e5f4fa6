/**
 * One attempt of a distributed transaction. It reads optimistically (read-set.ts), buffers its
 * writes, and tries to commit (two-phase-commit.ts). Its contender decides when it may run
 * (contender.ts).
 *
 * If a try at the commit finds that a key has a new version, the try is rolled back. The attempt
 * waits until any intent on that key is resolved, and reads the key again. It tries the commit
 * again unless a value that the function saw has changed. So the function does not run again if the
 * key was only written and not read, if the rival aborted, or if the same value was rewritten.
 */
import { sleep } from '@ds/clock';
import { eitherSignal, orAborted, SortedKeys } from '@ds/internal';
import { LockNames } from '@ds/kv/internal';
import {
  type Attempt,
  type AttemptContext,
  type IndexRequest,
  type IndexRow,
  type Row,
  type Scan,
  type Value,
  writesWithin,
} from '../attempt.ts';
import { TxnError } from '../errors.ts';
import { ALL_KEYS, bytesOfKey, type Key } from '../keys.ts';
import { Contender, type Contention } from './contender.ts';
import type { Protocol } from './context.ts';
import { isReserved } from './format.ts';
import { add, remove } from './locks.ts';
import { Changed, conflict, Disturbed, isSameValue, ReadSet } from './read-set.ts';
import { inParallel, translate } from './store.ts';
import { Commit } from './two-phase-commit.ts';

/** What the attempts of one process share. */
export interface Shared extends Protocol {
  readonly contention: Contention;
  /** The running attempts that have read each key. */
  readonly readers: Map<Key, Set<Coordinator>>;
}

const MAX_TRIES = 4;
/**
 * When concurrent deletes keep a validation from succeeding, each repetition pauses more writers:
 * 1. the deletes of this process, which stop immediately;
 * 2. the deletes of other processes too, by waiting until they have noticed the claim;
 * 3. the writers of all keys, because a process that reaches the indexes through a server cannot
 *    tell which entries its writes change, and so ignores a claim on them.
 */
const PAUSES = [
  { isForAll: false, awaitsNotice: false },
  { isForAll: false, awaitsNotice: true },
  { isForAll: true, awaitsNotice: true },
];
const NO_WRITES: ReadonlyMap<Key, Value> = new Map();
const ENDED = /* @__PURE__ */ new Error('the attempt has ended');

export class Coordinator implements Attempt {
  readonly #shared: Shared;
  readonly #contender: Contender;
  readonly #controller = new AbortController();
  readonly #signal = this.#controller.signal;
  /** Aborts when a commit of this process has overwritten a value that this attempt has read. */
  readonly #overwritten = new AbortController();
  readonly #reads: ReadSet;
  readonly #writes = new Map<Key, Value>();
  /** Defined for a retry, whose reads wait for its locks. */
  readonly #admission: Promise<void> | undefined;
  #writeOrder: SortedKeys | undefined;
  #startMs: number;
  #commit: Commit | undefined;
  #disturbances = 0;

  constructor(shared: Shared, { age, previous }: AttemptContext) {
    const { clock } = shared.settings;
    const isRetry = previous instanceof Coordinator;
    this.#shared = shared;
    this.#contender = isRetry ? previous.#contender : new Contender(shared.contention, age);
    this.#startMs = clock.monotonic();
    this.#reads = new ReadSet(shared, this.#signal, (key) => {
      if (this.#signal.aborted) return;
      add(shared.readers, key, this);
      this.#contender.addRead(key);
    });
    if (!isRetry) return;
    this.#admission = this.#contender.admitRetry(this.#signal).then(() => {
      this.#startMs = clock.monotonic();
    });
    // The first read or the commit reports the error.
    this.#admission.catch(() => {});
  }

  get queuedMs(): number {
    return this.#contender.queuedMs;
  }

  async get(key: Key): Promise<Value> {
    checkKey(key);
    if (this.#writes.has(key)) return this.#writes.get(key);
    const { value } = await this.#whenAdmitted(() => this.#reads.load(key));
    this.#reads.observe(key);
    return value;
  }

  range(scan: Scan): Promise<Row[]> {
    this.#writeOrder ??= new SortedKeys(this.#writes.keys());
    const writes = writesWithin(scan, this.#writes, this.#writeOrder);
    return this.#whenAdmitted(() => this.#reads.range(scan, writes));
  }

  query({ index, bounds, ...page }: IndexRequest): Promise<IndexRow[]> {
    const { hooks } = this.#shared.store;
    if (!hooks?.scanIndex) {
      const message = `the Kv has no indexes, so '${index}' cannot be queried; open it with openSharded or openIndexed of @ds/shard`;
      throw new TxnError('TXN_UNSUPPORTED', message);
    }
    const writes = new Map(this.#writes);
    return this.#whenAdmitted(async () => {
      const scan = await orAborted(hooks.scanIndex!(index, bounds, this.#signal), this.#signal);
      return page.limit === 0 ? [] : orAborted(this.#reads.query(scan, page, writes), this.#signal);
    });
  }

  write(key: Key, value: Value): void {
    checkKey(key);
    this.#writes.set(key, value);
    this.#writeOrder?.add(key);
  }

  commit(): Promise<void> {
    return this.conclude(this.#writes);
  }

  /** Ends the attempt without writes. Its result counts only if its reads were consistent. */
  rollback(): Promise<void> {
    return this.conclude(NO_WRITES);
  }

  abort(reason: unknown): void {
    if (this.#signal.aborted) return;
    this.#controller.abort(reason);
    for (const key of this.#reads.observed) remove(this.#shared.readers, key, this);
    void this.#commit?.rollBack();
    this.#contender.endAttempt();
  }

  end(reason: unknown = ENDED): void {
    this.abort(reason);
    this.#contender.end();
  }

  #whenAdmitted<T>(read: () => Promise<T>): Promise<T> {
    return (this.#admission?.then(read) ?? read()).catch(rethrow);
  }

  async conclude(writes: ReadonlyMap<Key, Value>): Promise<void> {
    const reads = this.#reads;
    if (writes.size === 0 && reads.observed.size <= 1 && !reads.hasGaps) {
      this.#contender.noteDecision();
      return;
    }
    const durationMs = this.#shared.settings.clock.monotonic() - this.#startMs;
    let isItsTurn = true;
    try {
      await this.#admission;
      if (writes.size > 0) {
        this.#contender.addFootprint(writes.keys(), reads.spans());
        this.addLockNames(writes);
        const signal = eitherSignal(this.#signal, this.#overwritten.signal);
        isItsTurn = !(await this.#contender.acquire(signal));
        signal.throwIfAborted();
        // Another process has just had its turn, so the values read are probably stale. Check them
        // first, rather than write intents for a commit that would fail.
        if (!isItsTurn) await reads.refresh([...reads.observed]);
        isItsTurn = true;
        await inParallel([...writes.keys()], (key) => reads.load(key));
      }
      await this.#tryUntilDecided(writes);
      this.#contender.noteDecision();
      this.#notifyReaders(writes);
    } catch (error) {
      if (error instanceof TxnError && error.code === 'TXN_DUPLICATE')
        this.#contender.noteDecision();
      // Check whether the index permanently lacks the phantom's entry. A first attempt skips this
      // costly check, because its phantom is almost always just a concurrent write.
      if (reads.phantom !== undefined && this.#admission)
        await orAborted(reads.rejectMissingEntry(reads.phantom), this.#signal).catch(rethrow);
      if (error instanceof TxnError && error.code === 'TXN_CONFLICT' && !this.#signal.aborted) {
        this.#contender.endAttempt();
        const isBeyondPauses = this.#disturbances > PAUSES.length;
        const spans = isBeyondPauses ? [ALL_KEYS] : reads.spans(this.#contender.hasLostAtHead);
        this.#contender.addFootprint([], spans);
        if (isItsTurn && !this.#overwritten.signal.aborted) this.#contender.noteLoss(durationMs);
      }
      rethrow(error);
    }
  }

  addLockNames(writes: ReadonlyMap<Key, Value>): void {
    const { hooks } = this.#shared.store;
    const names: Key[] = [];
    for (const [key, value] of writes) {
      if (value === undefined) names.push(LockNames.ofDelete(key));
      for (const entry of (value && hooks?.indexKeys?.(bytesOfKey(key), value)) ?? []) {
        const name = LockNames.ofEntry(key, entry);
        names.push(name);
        // The check for a duplicate reads the unique key, so a claim must cover it.
        if (entry.isUnique) this.#contender.addRead(name);
      }
    }
    this.#contender.addFootprint(names, []);
  }

  /** @throws {TxnError} `TXN_CONFLICT` if no pause has helped */
  async pauseDisturbers({ message }: Disturbed): Promise<void> {
    const pause = PAUSES[this.#disturbances++];
    if (pause === undefined) throw conflict([], message);
    const spans = pause.isForAll ? [ALL_KEYS] : this.#reads.guardSpans();
    // The wait must not let other writers change what was read.
    this.#contender.addFootprint([], this.#reads.spans());
    await this.#contender.pauseWriters(spans, pause.awaitsNotice, this.#signal);
  }

  async #tryUntilDecided(writes: ReadonlyMap<Key, Value>): Promise<void> {
    const { clock, random } = this.#shared.settings;
    const reads = this.#reads;
    for (let tries = 1; ;) {
      reads.rejectPhantoms();
      this.#signal.throwIfAborted();
      const commit = new Commit(this.#shared, reads, writes, this.#signal);
      const startMs = clock.monotonic();
      this.#commit = commit;
      try {
        if (tries > 1 || this.#contender.hasFollowed) await commit.rejectDuplicate();
        return await commit.run();
      } catch (error) {
        // An abort during the commit has left the intents in place.
        const rollback = commit.rollBack();
        if (error instanceof Disturbed) {
          await orAborted(rollback, this.#signal);
          await this.pauseDisturbers(error);
          await reads.refresh(commit.disturbedKeys);
          continue;
        }
        if (!(error instanceof Changed)) throw error;
        // A claim must cover a written key that others keep changing.
        this.#contender.addRead(error.key);
        if (tries === MAX_TRIES) throw conflict([error.key], 'other transactions kept writing');
        const tookMs = clock.monotonic() - startMs;
        await orAborted(rollback, this.#signal);
        await reads.refresh([error.key]);
        if (!writes.has(error.key)) reads.observe(error.key);
        reads.rejectPhantoms();
        // Two tries that have obstructed each other must not repeat in step.
        if (commit.disturbedKeys.length > 0)
          await sleep(clock, tries * tookMs * random(), this.#signal);
        await reads.refresh(commit.disturbedKeys);
        tries += 1;
      }
    }
  }

  /**
   * Aborts the other attempts of this process that read a value which this commit has overwritten.
   * They would fail validation anyway, so this saves them the wait for locks and a try at the
   * commit.
   */
  #notifyReaders(writes: ReadonlyMap<Key, Value>): void {
    for (const [key, value] of writes) {
      const { version } = this.#reads.cells.get(key)!;
      for (const reader of this.#shared.readers.get(key) ?? []) {
        const seen = reader.#reads.cells.get(key)!;
        if (reader === this || reader.#overwritten.signal.aborted) continue;
        if (seen.version === version && !isSameValue(seen.value, value))
          reader.#overwritten.abort(conflict([key]));
      }
    }
  }
}

function rethrow(error: unknown): never {
  throw translate(error);
}

function checkKey(key: Key): void {
  if (key === '') throw new RangeError('the key must not be empty');
  if (!isReserved(key)) return;
  throw new RangeError(
    `the key must not start with the reserved "\\u0000txn/" or end like a record's, got ${JSON.stringify(key)}`,
  );
}
