/**
 * Executes commands: one aggregate's in turn, those of different aggregates side by side.
 *
 * Commands that wait for the same aggregate are decided together, each on the state that the one
 * before it has led to, and their events are one append. So a busy aggregate takes as many commands
 * as come during a sync, and not one.
 *
 * Invariants:
 *  - An append expects the version on which its decisions rest. When somebody else was faster, the
 *    state is read again and all of them are decided again.
 *  - Whoever waits is answered after the append, also with a refusal: it may rest on the events of
 *    those before.
 *  - A command with an id happens once. Its id is that of its first event.
 */
import type { Appended, Journal, JournalError, NewRecord } from '@ds/journal';
import type { Transaction } from '@ds/storage';
import { type Aggregate, decideOn } from './aggregate.ts';
import type { AggregateLoader } from './aggregate-loader.ts';
import { EventStoreError } from './errors.ts';
import type { EventContext } from './projection.ts';
import type { Projector } from './projector.ts';
import type { VersionedState } from './safety-rules.ts';
import type { DomainEvent } from './stored-event.ts';
import { recordOf } from './stored-event.ts';

export interface ExecuteOptions {
  /**
   * Names the command, so that it happens once, however often it is sent: the id of a request or a
   * message. 1 to 128 bytes.
   */
  readonly id?: string | undefined;
  /** Stored with each event, such as `correlationId`. */
  readonly metadata?: Readonly<Record<string, unknown>> | undefined;
  /** Gives up waiting. The command may take effect all the same. */
  readonly signal?: AbortSignal | undefined;
}

/** What a command has led to. */
export interface Executed<State, Event> extends VersionedState<State> {
  /** None when the command had been executed before. */
  readonly events: readonly Event[];
}

interface Request<State, Command, Event> extends ExecuteOptions {
  readonly command: Command;
  readonly resolve: (executed: Executed<State, Event>) => void;
  readonly reject: (error: unknown) => void;
}

/** What requests lead to, once it is appended. */
interface Group<State> {
  readonly state: State;
  readonly version: number;
  readonly records: readonly NewRecord[];
  readonly events: readonly DomainEvent[];
  readonly origins: readonly EventContext[];
  readonly answers: readonly ((position: number) => void)[];
}

/** More would hold the event loop for too long. */
const MAX_GROUP = 1_000;
/** Somebody always gets through: who loses so often is not unlucky, but something is wrong. */
const MAX_ATTEMPTS = 100;
/** No stream has this version. */
const NEVER = Number.MAX_SAFE_INTEGER;

export class CommandExecutor {
  readonly #journal: Journal;
  readonly #loader: AggregateLoader;
  readonly #inline: readonly Projector<unknown>[];
  /** The requests that wait, by stream. Their types are known to those who made them. */
  readonly #queues = new Map<string, Request<never, never, never>[]>();
  readonly #serving = new Set<Promise<void>>();
  readonly #appending = new Set<Promise<Appended>>();
  /** While nobody may append. */
  #pause: Promise<void> | undefined;

  constructor(journal: Journal, loader: AggregateLoader, inline: readonly Projector<unknown>[]) {
    this.#journal = journal;
    this.#loader = loader;
    this.#inline = inline;
  }

  execute<State, Command, Event extends DomainEvent>(
    aggregate: Aggregate<State, Command, Event>,
    stream: string,
    command: Command,
    options: ExecuteOptions,
  ): Promise<Executed<State, Event>> {
    return new Promise((resolve, reject) => {
      const request = { ...options, command, resolve, reject };
      const queue = this.#queues.get(stream) as Request<State, Command, Event>[] | undefined;
      if (queue !== undefined) {
        queue.push(request);
        return;
      }
      const serving = this.#serve(aggregate, stream, [request]);
      this.#serving.add(serving);
      void serving.then(() => this.#serving.delete(serving));
    });
  }

  /** Calls `run` while nothing is being appended. */
  async exclusively<T>(run: () => Promise<T>): Promise<T> {
    while (this.#pause !== undefined) await this.#pause;
    let resume = (): void => {};
    this.#pause = new Promise((resolve) => {
      resume = resolve;
    });
    try {
      await Promise.allSettled(this.#appending);
      return await run();
    } finally {
      this.#pause = undefined;
      resume();
    }
  }

  /** Resolves when none of these has missed an event, and appending is allowed. */
  async catchUp(inline: readonly Projector<unknown>[]): Promise<void> {
    while (!this.#isReady(inline)) {
      await this.#pause;
      const behind = inline.find(({ isBehind }) => isBehind);
      if (behind !== undefined) await this.exclusively(() => behind.catchUp());
    }
  }

  #isReady(inline: readonly Projector<unknown>[]): boolean {
    return this.#pause === undefined && !inline.some(({ isBehind }) => isBehind);
  }

  /** Resolves when all that was asked for is answered, and nobody is {@link exclusively}. */
  async idle(): Promise<void> {
    await Promise.all(this.#serving);
    while (this.#pause !== undefined) await this.#pause;
  }

  async #serve<State, Command, Event extends DomainEvent>(
    aggregate: Aggregate<State, Command, Event>,
    stream: string,
    queue: Request<State, Command, Event>[],
  ): Promise<void> {
    this.#queues.set(stream, queue as unknown as Request<never, never, never>[]);
    // So that those join who ask in the same turn.
    await undefined;
    while (queue.length > 0) await this.#settle(aggregate, stream, queue.splice(0, MAX_GROUP));
    this.#queues.delete(stream);
  }

  /** Answers all requests; never rejects. */
  async #settle<State, Command, Event extends DomainEvent>(
    aggregate: Aggregate<State, Command, Event>,
    stream: string,
    requests: readonly Request<State, Command, Event>[],
  ): Promise<void> {
    try {
      await this.#execute(aggregate, stream, requests);
    } catch (error) {
      if (requests.length > 1 && isRejection(error)) {
        // One of them is to blame, and nothing was appended.
        for (const request of requests) await this.#settle(aggregate, stream, [request]);
      } else for (const { reject } of requests) reject(error);
    }
  }

  async #execute<State, Command, Event extends DomainEvent>(
    aggregate: Aggregate<State, Command, Event>,
    stream: string,
    requests: readonly Request<State, Command, Event>[],
  ): Promise<void> {
    let mayBeRepeated = requests.length > 1;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
      const before = await this.#loader.current(aggregate, stream);
      let group = decideAll(aggregate, stream, before, requests, NONE);
      // Of a single event the journal itself says whether it was there before.
      if (mayBeRepeated || group.records.length !== 1) {
        const repeated = await this.#repeated(stream, requests);
        if (repeated.size > 0) group = decideAll(aggregate, stream, before, requests, repeated);
      }
      const { records, state, version, answers } = group;
      let { position } = before;
      if (records.length > 0) {
        const appended = await this.#append(aggregate, stream, before.version, group);
        if (appended === undefined) continue;
        if (appended.added < records.length) {
          mayBeRepeated = true;
          continue;
        }
        position = appended.position;
        this.#loader.keep(aggregate, stream, { ...before, state, version, position });
      }
      for (const answer of answers) answer(position);
      return;
    }
    const message = `others were faster ${MAX_ATTEMPTS} times in a row, with '${stream}'`;
    throw new EventStoreError('EVENTSTORE_CONFLICT', message, { stream });
  }

  /** Undefined when the stream has another version by now. */
  async #append(
    { name }: { readonly name: string },
    stream: string,
    expectedVersion: number,
    { records, events, origins }: Group<unknown>,
  ): Promise<Appended | undefined> {
    const inline = this.#inline.filter(({ projection }) => projection.sources.has(name));
    // Asked once more behind each waiting: nothing may come between the answer and the append.
    while (!this.#isReady(inline)) await this.catchUp(inline);
    const update = (own: Transaction): void => {
      for (const { generation: edition } of inline)
        edition.applyInline(own, { stream, origins, events });
    };
    const appending = this.#journal.append([{ stream, records, expectedVersion }], {
      with: inline.length > 0 ? update : undefined,
    });
    this.#appending.add(appending);
    try {
      const appended = await appending;
      for (const projector of inline) projector.committed(appended.position);
      return appended;
    } catch (error) {
      if ((error as JournalError).code === 'JOURNAL_CONFLICT') return undefined;
      throw error;
    } finally {
      this.#appending.delete(appending);
    }
  }

  /**
   * The ids of those whose first event the stream has already. An append that expects a version
   * which no stream has is refused, unless there is nothing left to add.
   */
  async #repeated(
    stream: string,
    requests: readonly ExecuteOptions[],
  ): Promise<ReadonlySet<unknown>> {
    const repeated = new Set<unknown>();
    const ask = async ({ id }: ExecuteOptions): Promise<void> => {
      const records = [{ type: 'repeated', id }];
      try {
        await this.#journal.append([{ stream, records, expectedVersion: NEVER }]);
        repeated.add(id);
      } catch (error) {
        if ((error as JournalError).code !== 'JOURNAL_CONFLICT') throw error;
      }
    };
    await Promise.all(requests.filter(({ id }) => id !== undefined).map(ask));
    return repeated;
  }
}

const NONE: ReadonlySet<unknown> = new Set();

/**
 * One after the other, each on the state that the one before it has led to.
 * @param repeated ids of commands that have happened already
 */
function decideAll<State, Command, Event extends DomainEvent>(
  aggregate: Aggregate<State, Command, Event>,
  stream: string,
  before: VersionedState<State>,
  requests: readonly Request<State, Command, Event>[],
  repeated: ReadonlySet<unknown>,
): Group<State> {
  const { name, upcasters } = aggregate;
  const id = stream.slice(name.length + 1);
  const records: NewRecord[] = [];
  const events: Event[] = [];
  const origins: EventContext[] = [];
  const answers: ((position: number) => void)[] = [];
  // One command may also have been sent twice within these requests.
  const done = new Set(repeated);
  let { state, version } = before;
  for (const request of requests) {
    const { command, metadata, signal, resolve, reject } = request;
    let news: readonly Event[] = [];
    try {
      signal?.throwIfAborted();
      if (!done.has(request.id)) ({ state, events: news } = decideOn(aggregate, command, state));
    } catch (error) {
      answers.push(() => reject(error));
      continue;
    }
    if (request.id !== undefined && news.length > 0) done.add(request.id);
    for (const [at, event] of news.entries()) {
      version += 1;
      records.push(recordOf(event, upcasters, metadata, at === 0 ? request.id : undefined));
      events.push(event);
      origins.push({ aggregate: name, id, version, metadata });
    }
    const versioned = { state, version };
    answers.push((position) => resolve({ ...versioned, position, events: news }));
  }
  return { state, version, records, events, origins, answers };
}

/** Whether nothing was appended because of what was to be appended. */
function isRejection(error: unknown): boolean {
  return (
    error instanceof EventStoreError ||
    error instanceof TypeError ||
    error instanceof RangeError ||
    (error as JournalError).code === 'JOURNAL_REFUSED'
  );
}
