/** The journal that is embedded in an ordered store. */

import { type Clock, systemClock } from '@ds/clock';
import { argument, checkOptions, object, orAborted, required } from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import { Pace } from '@ds/storage/engine';
import { checkpointConflict, closed } from '../errors.ts';
import type {
  Appended,
  AppendOptions,
  CheckpointUpdate,
  Journal,
  JournalRecord,
  ReadOptions,
  Retention,
  StreamWrite,
} from '../journal.ts';
import {
  checkAppendOptions,
  checkCheckpointUpdate,
  checkReadOptions,
  checkRetention,
  checkWrites,
  shortWord,
  streamName,
} from '../validate.ts';
import { AppendNotifier } from './append-notifier.ts';
import type { Changed, JournalEnd } from './appender.ts';
import { encodeCheckpoint, readCheckpoint } from './checkpoints.ts';
import { clearDeleted, expireTombstones } from './delete-stream.ts';
import { GroupCommit } from './group-commit.ts';
import { MAX_KEY_BYTES, nameKey, SPACE } from './keys.ts';
import { PageReader, type Source } from './page-reader.ts';
import { prepare } from './prepared-write.ts';
import { removeOldest } from './retention.ts';
import { lastPosition, readList, STREAM } from './stream-index.ts';
import { withUserTransaction } from './user-transaction.ts';

export interface JournalOptions {
  /**
   * Holds the journal, and beside it any data of yours: keys that begin with the bytes `00 6a` are
   * the journal's. It stays open when the journal closes.
   */
  readonly store: KeyValueStore;
  /**
   * Says when records were appended. Long readings give way to timers by the system's clock alone:
   * one for tests may stand still.
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
}

const store = object<KeyValueStore>('a KeyValueStore', 'get', 'range', 'write', 'sync');
const clock = object<Clock>('a Clock', 'now', 'monotonic', 'setTimer');

/** Stores that have a journal open. */
const inUse = new WeakSet<KeyValueStore>();

/**
 * Opens the journal that `store` holds, or a new one.
 * @throws {TypeError} when the store has a journal open already
 */
export async function openJournal(options: JournalOptions): Promise<Journal> {
  const given = checkOptions('openJournal', options, { store: required(store), clock });
  // What a former process has written may be in the store and not yet on the disk.
  await given.store.sync();
  const journal = new EmbeddedJournal(given);
  try {
    await journal.clearDeleted({ isThorough: true });
    return journal;
  } catch (error) {
    await journal.close();
    throw error;
  }
}

export class EmbeddedJournal implements Journal {
  readonly store: KeyValueStore;
  readonly #clock: Clock;
  readonly #notifier = new AppendNotifier();
  readonly #writer: GroupCommit;
  readonly #source: Source;
  /** Deleted streams whose records are being cleared away, with the position of the deletion. */
  readonly #deleted = new Map<string, number>();
  /** From which deletion on to look for those that need not be told of any more. */
  #tombstoneCursor = 0;
  #closed = false;

  constructor({ store, clock = systemClock }: JournalOptions) {
    if (store.maxKeyBytes < MAX_KEY_BYTES) {
      throw new RangeError(
        `openJournal: the store takes keys of up to ${store.maxKeyBytes} bytes, and a journal needs ` +
          `${MAX_KEY_BYTES}; raise its maxKeyBytes`,
      );
    }
    if (inUse.has(store)) {
      throw new TypeError(
        'openJournal: this store has a journal open, and holds one only; hand that one as journal to ' +
          'all that uses the store, or close it first',
      );
    }
    this.store = store;
    this.#clock = clock;
    const announce = (changed: Changed): void => {
      for (const { stream, position } of changed.deletions) this.#deleted.set(stream, position);
      this.#notifier.announce(changed);
    };
    this.#writer = new GroupCommit(store, announce, (failure) => this.#notifier.end(failure));
    this.#source = {
      store,
      notifier: this.#notifier,
      // A clock that is moved by hand would never let a reader go on.
      pace: new Pace(clock === systemClock ? clock : undefined),
      end: () => this.readableEnd(),
      deleted: this.#deleted,
      isClosed: () => this.#closed,
    };
    inUse.add(store);
  }

  /** Not an async function: its promise, and the turns that it takes, would cost a tenth. */
  append(writes: readonly StreamWrite[], options?: AppendOptions): Promise<Appended> {
    try {
      const { with: run, signal } = checkAppendOptions(options);
      checkWrites(writes);
      this.#checkOpen();
      signal?.throwIfAborted();
      const prepared = writes.map((write) => prepare(write, this.store.maxValueBytes));
      const appended = this.#writer.commit((group) => {
        const { appender: appending } = group;
        if (run === undefined) return appending.append(prepared, this.#clock.now());
        const { data } = group;
        return appending.append(prepared, this.#clock.now(), () => {
          data.step(() => withUserTransaction(data, this.store, run));
        });
      });
      return orAborted(appended, signal);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  read(options?: ReadOptions): AsyncIterable<readonly JournalRecord[]> {
    const checked = checkReadOptions(options);
    this.#checkOpen();
    return { [Symbol.asyncIterator]: () => new PageReader(this.#source, checked) };
  }

  async head(stream: string): Promise<number> {
    argument('head: the stream', stream, streamName);
    this.#checkOpen();
    const list = readList(this.store, STREAM, stream);
    // What is being written is in the store and not yet durable.
    if (list === undefined) return 0;
    if (lastPosition(list) <= this.#writer.end.position) return list.length;
    return this.#writer.commit(({ appender: appending }) => appending.versionOf(stream));
  }

  async deleteStream(stream: string): Promise<void> {
    argument('deleteStream: the stream', stream, streamName);
    this.#checkOpen();
    await this.#writer.commit(({ appender: appending }) => {
      appending.deleteStream(stream, this.#clock.now());
    });
    await this.clearDeleted();
  }

  /** Readers go no further: what is not durable may still be taken back. */
  protected readableEnd(): JournalEnd {
    return this.#writer.end;
  }

  /**
   * Clears away the records of deleted streams, step by step; what is left the next opening does.
   * @param options `isThorough` also looks at every deletion that somebody holds back
   */
  async clearDeleted({
    isThorough = false,
  }: {
    readonly isThorough?: boolean;
  } = {}): Promise<void> {
    const step = (): Promise<number> =>
      this.#writer.commit(({ appender: appending, operations }) => {
        const count = operations.push(...clearDeleted(this.store));
        if (count > 0) return count;
        this.#deleted.clear();
        const step = expireTombstones(this.store, this.#clock.now(), this.#tombstoneCursor);
        this.#tombstoneCursor = step.next;
        if (step.operations.length > 0) appending.remove(step);
        return operations.push(...step.operations);
      }, true);
    while (!this.#closed) {
      const count = await step();
      if (count === 0 && !(isThorough && this.#tombstoneCursor > 0)) return;
      await this.#source.pace.due(64);
    }
  }

  async retain(stream: string, retention: Retention): Promise<number> {
    argument('retain: the stream', stream, streamName);
    const limits = checkRetention(retention);
    this.#checkOpen();
    const step = (): Promise<number> =>
      this.#writer.commit(({ appender: appending, operations }) => {
        const removal = removeOldest(this.store, stream, limits, this.#clock.now());
        operations.push(...removal.operations);
        const { length } = removal.positions;
        if (length > 0) appending.remove({ removed: removal.positions[length - 1]! });
        return length;
      }, true);
    let removed = 0;
    for (let count = await step(); count > 0; count = this.#closed ? 0 : await step()) {
      removed += count;
      await this.#source.pace.due(64);
    }
    return removed;
  }

  async checkpoint(follower: string): Promise<number> {
    argument('checkpoint: the follower', follower, shortWord);
    this.#checkOpen();
    return this.#writer.commit(({ data }) => readCheckpoint(data, follower));
  }

  async moveCheckpoint(
    follower: string,
    progress: CheckpointUpdate,
    options?: AppendOptions,
  ): Promise<void> {
    argument('moveCheckpoint: the follower', follower, shortWord);
    const checked = checkCheckpointUpdate(progress);
    const { from, to } = checked;
    const { with: run, signal } = checkAppendOptions(options);
    this.#checkOpen();
    const { position } = this.#writer.end;
    if (to > position) throw new RangeError(`the journal ends at ${position}, got ${to}`);
    signal?.throwIfAborted();
    const moved = this.#writer.commit(({ data }) => {
      const checkpoint = readCheckpoint(data, follower);
      if (checkpoint !== from) throw checkpointConflict(follower, from, checkpoint);
      data.step(() => {
        if (run !== undefined) withUserTransaction(data, this.store, run);
        const key = nameKey(SPACE.follower, follower);
        if (to === 0) data.delete(key);
        else data.put(key, encodeCheckpoint(checked));
      });
    });
    return orAborted(moved, signal);
  }

  async close(): Promise<void> {
    if (!this.#closed) {
      this.#closed = true;
      this.#notifier.end(closed());
    }
    await this.#writer.idle();
    inUse.delete(this.store);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #checkOpen(): void {
    if (this.#closed) throw closed();
  }
}
