/**
 * The journal of a group, in a process that is a member of it or not. It asks the group for
 * whatever changes something. A member reads from its own machine when that has all that was
 * answered before; any other process asks a member to do so. So all have the same journal, and
 * whoever reads on at another member has missed nothing.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  arrayOf,
  callable,
  checkConditions,
  checkOptions,
  type Fields,
  name,
  object,
  required,
  signal,
  validator,
} from '@ds/internal';
import { Pace } from '@ds/storage/engine';
import { closed } from '../errors.ts';
import type {
  Appended,
  AppendOptions,
  CheckpointUpdate,
  Journal,
  ReadOptions,
  Retention,
  StreamWrite,
} from '../journal.ts';
import { type Page, Pages } from '../pages.ts';
import {
  checkCheckpointUpdate,
  checkReadOptions,
  checkRetention,
  shortWord,
  streamName,
} from '../validate.ts';
import { LocalReads, type Reads, RemoteReads } from './cluster-reads.ts';
import { decodeNumbers, encodeAppend, encodeOperation, type Operation } from './commands.ts';
import type { JournalMachine } from './machine-reads.ts';

interface Waiting {
  readonly signal?: AbortSignal | undefined;
}

/** `Conditions` are further options of `append` and `moveCheckpoint`, which `propose` gets. */
export interface GroupOptions<Conditions = unknown> {
  /**
   * Has a command applied by the group, once, and resolves with what `applyJournal` has returned.
   * Whoever appends gets what it rejects with.
   */
  readonly propose: (command: Uint8Array, options: Waiting & Conditions) => Promise<Uint8Array>;
  /** The names of further options; `propose` checks what they are. @default none */
  readonly conditions?: readonly (keyof Conditions & string)[] | undefined;
  /** Says when records were appended. @default systemClock */
  readonly clock?: Clock | undefined;
}

export interface ReplicatedJournalOptions<Conditions = unknown> extends GroupOptions<Conditions> {
  /** That of this member. */
  readonly machine: JournalMachine;
  /** Resolves when the machine has all that was answered before. */
  readonly readIndex: (options: Waiting) => Promise<unknown>;
}

export interface ConnectReplicatedJournalOptions<Conditions = unknown>
  extends GroupOptions<Conditions> {
  /**
   * Has a member answer by its `serveReplicatedJournal`, when that one has all that was answered
   * before: `query` of a `RaftClient`. Each call may go to another member.
   */
  readonly query: (question: Uint8Array, options: Waiting) => Promise<Uint8Array>;
}

/** All works as in a journal of one process, but for `with`: its function cannot travel. */
export interface ReplicatedJournal<Conditions = unknown> extends Journal<never> {
  readonly isClosed: boolean;
  append(
    writes: readonly StreamWrite[],
    options?: AppendOptions<never> & Conditions,
  ): Promise<Appended>;
  moveCheckpoint(
    follower: string,
    progress: CheckpointUpdate,
    options?: AppendOptions<never> & Conditions,
  ): Promise<void>;
}

const anything = validator('anything', () => true);

const GROUP: Fields<GroupOptions> = {
  propose: required(callable),
  conditions: arrayOf(name),
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};

const MEMBER: Fields<ReplicatedJournalOptions> = {
  ...GROUP,
  machine: required(object<JournalMachine>('a StoreMachine', 'get', 'range', 'onApplied')),
  readIndex: required(callable),
};

const CLIENT: Fields<ConnectReplicatedJournalOptions> = { ...GROUP, query: required(callable) };

/** That of a member. Closing it ends its readers; the machine and the group go on. */
export function openReplicatedJournal<Conditions = unknown>(
  options: ReplicatedJournalOptions<Conditions>,
): ReplicatedJournal<Conditions> {
  const given = checkOptions('openReplicatedJournal', options as ReplicatedJournalOptions, MEMBER);
  return new ClusterJournal(given, new LocalReads(given)) as ReplicatedJournal<Conditions>;
}

/** The same journal in a process that is no member. Closing it ends its readers. */
export function connectReplicatedJournal<Conditions = unknown>(
  options: ConnectReplicatedJournalOptions<Conditions>,
): ReplicatedJournal<Conditions> {
  const given = options as ConnectReplicatedJournalOptions;
  const { query, ...rest } = checkOptions('connectReplicatedJournal', given, CLIENT);
  return new ClusterJournal(rest, new RemoteReads(query)) as ReplicatedJournal<Conditions>;
}

class ClusterJournal implements ReplicatedJournal {
  readonly store = null;
  readonly #options: GroupOptions;
  readonly #reads: Reads;
  readonly #fields: Fields<AppendOptions<never>>;
  readonly #clock: Clock;
  readonly #pace: Pace;
  readonly #readers = new Set<Pages>();
  readonly #inFlight = new Set<Promise<unknown>>();
  /** Where the next deletion looks for others of long ago. */
  #tombstoneCursor = 0;
  #closed = false;

  constructor(options: GroupOptions, reads: Reads) {
    const { clock = systemClock } = options;
    this.#options = options;
    this.#reads = reads;
    const further = (options.conditions ?? []).map((name) => [name, anything]);
    this.#fields = { with: callable, signal, ...Object.fromEntries(further) };
    this.#clock = clock;
    // A clock that is moved by hand would never let a deletion go on.
    this.#pace = new Pace(clock === systemClock ? clock : undefined);
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  async append(writes: readonly StreamWrite[], options?: AppendOptions<never>): Promise<Appended> {
    const conditions = this.#conditions('append', options);
    const command = encodeAppend(writes, this.#now());
    const [position = 0, added = 0, ...versions] = await this.#propose(command, conditions);
    return { position, versions, added };
  }

  read(options?: ReadOptions): AsyncIterable<Page> {
    const { signal, ...rest } = checkReadOptions(options);
    this.#checkOpen();
    return { [Symbol.asyncIterator]: () => this.#open(rest, signal) };
  }

  async head(stream: string): Promise<number> {
    argument('head: the stream', stream, streamName);
    this.#checkOpen();
    return this.#track(this.#reads.head(stream));
  }

  async deleteStream(stream: string): Promise<void> {
    argument('deleteStream: the stream', stream, streamName);
    await this.#operate(['delete', stream]);
    for (let count = 1; count > 0 && !this.#closed; ) {
      [count = 0, this.#tombstoneCursor = 0] = await this.#operate([
        'clear',
        this.#tombstoneCursor,
      ]);
      await this.#pace.due(64);
    }
  }

  async retain(stream: string, retention: Retention): Promise<number> {
    argument('retain: the stream', stream, streamName);
    const limits = checkRetention(retention);
    let removed = 0;
    for (let count = 1; count > 0 && !this.#closed; removed += count) {
      [count = 0] = await this.#operate(['retain', stream, limits]);
    }
    return removed;
  }

  async checkpoint(follower: string): Promise<number> {
    argument('checkpoint: the follower', follower, shortWord);
    this.#checkOpen();
    return this.#track(this.#reads.checkpoint(follower));
  }

  async moveCheckpoint(
    follower: string,
    progress: CheckpointUpdate,
    options?: AppendOptions<never>,
  ): Promise<void> {
    argument('moveCheckpoint: the follower', follower, shortWord);
    const checked = checkCheckpointUpdate(progress);
    const conditions = this.#conditions('moveCheckpoint', options);
    const [behind = 0] = await this.#operate(['move', follower, checked], conditions);
    if (behind === 0) return;
    throw new RangeError(`the journal ends at ${behind - 1}, got ${checked.to}`);
  }

  async close(): Promise<void> {
    if (!this.#closed) {
      this.#closed = true;
      for (const reader of this.#readers) reader.end(closed());
      this.#reads.close();
    }
    await Promise.allSettled(this.#inFlight);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #open(options: ReadOptions, signal: AbortSignal | undefined): Pages {
    const reading = this.#reads.open(options);
    const pages: Pages = new Pages(reading.next, signal, () => {
      this.#readers.delete(pages);
      reading.end();
    });
    this.#readers.add(pages);
    if (this.#closed) pages.end(closed());
    return pages;
  }

  #conditions(who: string, options: AppendOptions<never> | undefined): Waiting {
    const { with: run, ...conditions } = checkOptions(who, options, this.#fields);
    checkConditions(who, options, this.#options.conditions ?? []);
    if (run === undefined) return conditions;
    throw new TypeError(`${who}: with works only in a journal of one process: it cannot travel`);
  }

  #now(): number {
    return Math.max(0, Math.floor(this.#clock.now()));
  }

  #operate(operation: Operation, conditions: Waiting = {}): Promise<readonly number[]> {
    return this.#propose(encodeOperation(operation, this.#now()), conditions);
  }

  async #propose(command: Uint8Array, conditions: Waiting): Promise<readonly number[]> {
    this.#checkOpen();
    return decodeNumbers(await this.#track(this.#options.propose(command, conditions)));
  }

  /** Closing waits for it. */
  #track<T>(promise: Promise<T>): Promise<T> {
    this.#inFlight.add(promise);
    const ended = (): void => void this.#inFlight.delete(promise);
    promise.then(ended, ended);
    return promise;
  }

  #checkOpen(): void {
    if (this.#closed) throw closed();
  }
}
