/**
 * Executes commands: sequentially per aggregate, and concurrently across aggregates.
 *
 * Commands queued for one aggregate are batched. Each is decided on the state left by the previous
 * one, and their events form one append. A busy aggregate is therefore not limited to one command
 * per sync.
 *
 * Invariants:
 *  - An append expects the version on which its decisions were based. After a conflict, the state
 *    is reloaded and the entire batch is decided again.
 *  - Callers get their outcome after the append, even a rejection, because it may depend on earlier
 *    events of the batch.
 *  - A command with an id takes effect once. The id is stored on its first event.
 */

import { type RunningOperation, startOperation } from '@ds/internal';
import type { Appended, Journal, JournalError, NewRecord } from '@ds/journal';
import type { Transaction } from '@ds/storage';
import type { VersionedState } from './aggregate.ts';
import { type Aggregate, decideOn } from './aggregate.ts';
import type { AggregateLoader } from './aggregate-loader.ts';
import { commands, conflicts } from './diagnostics.ts';
import { EventStoreError } from './errors.ts';
import { asOrdered } from './missed-events.ts';
import type { EventContext } from './projection.ts';
import type { Projector } from './projector.ts';
import type { DomainEvent } from './stored-event.ts';
import { recordOf } from './stored-event.ts';

/** The options of {@link EventStore.execute}. */
export interface ExecuteOptions {
  /**
   * Idempotency key, such as a request or message id: the command takes effect once, even if it is
   * resent. 1 to 128 bytes.
   */
  readonly id?: string;
  /**
   * A JSON object that is stored with each event, such as `{ correlationId }`. The key `$shape` is
   * reserved.
   */
  readonly metadata?: Readonly<Record<string, unknown>> | undefined;
  /** Aborts the wait. The command may still take effect. */
  readonly signal?: AbortSignal | undefined;
}

/** The result of a command. */
export interface Executed<State, Event> extends VersionedState<State> {
  /** The new events; empty if the command was a duplicate. */
  readonly events: readonly Event[];
}

interface Request<State, Command, Event> extends ExecuteOptions {
  readonly command: Command;
  readonly resolve: (executed: Executed<State, Event>) => void;
  readonly reject: (error: unknown) => void;
  /** Present only with a diagnostics subscriber. */
  readonly observed?: { readonly operation: RunningOperation; attempts: number };
}

/** A decided batch of commands, waiting to be appended. */
interface Group<State> {
  readonly state: State;
  readonly version: number;
  readonly records: readonly NewRecord[];
  readonly events: readonly DomainEvent[];
  readonly origins: readonly EventContext[];
  readonly answers: readonly ((position: number) => void)[];
}

/** A larger batch would block the event loop for too long. */
const MAX_GROUP = 1_000;
/**
 * Every conflict means that another writer made progress. This many in a row indicates a defect.
 */
const MAX_ATTEMPTS = 100;
/** The most missed events that a commit applies. A longer backlog is applied before it, in pages. */
const MAX_MISSED = 1_000;
/** Rolls back an append whose inline projections have a longer backlog. */
const BACKLOG = /* @__PURE__ */ new Error('an inline projection must catch up first');
/** No stream has this version. */
const NEVER = Number.MAX_SAFE_INTEGER;

export class CommandExecutor {
  readonly #journal: Journal;
  readonly #loader: AggregateLoader;
  readonly #inline: readonly Projector<unknown>[];
  /** Queued requests by stream. Their type parameters are erased. */
  readonly #queues = new Map<string, Request<never, never, never>[]>();
  readonly #serving = new Set<Promise<unknown>>();
  readonly #appending = new Set<Promise<Appended>>();
  /** Set while appends are paused. */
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
      let request: Request<State, Command, Event> = { ...options, command, resolve, reject };
      if (commands.hasSubscribers) request = observe(request, stream, aggregate.name);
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

  /** Pauses appends, waits for those in flight, and calls `run`. */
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

  /** Resolves when a projection, if it is inline, includes the existing events of all writers. */
  async refresh(projector: Projector<unknown>): Promise<void> {
    const refreshing = this.#applyMissed([projector]).then(() => this.#whenReady([projector]));
    const settled = Promise.allSettled([refreshing]);
    this.#serving.add(settled);
    await settled;
    this.#serving.delete(settled);
    return refreshing;
  }

  async #applyMissed(projectors: readonly Projector<unknown>[]): Promise<void> {
    for (const projector of projectors) {
      if (projector.projection.isInline && (await projector.hasMissed()))
        await this.exclusively(() => projector.catchUp());
    }
  }

  /** Resolves when none of these projections is marked as behind and appends are not paused. */
  async #whenReady(inline: readonly Projector<unknown>[]): Promise<void> {
    while (!this.#isReady(inline)) {
      await this.#pause;
      const behind = inline.find(({ isBehind }) => isBehind);
      if (behind !== undefined) await this.exclusively(() => behind.catchUp());
    }
  }

  #isReady(inline: readonly Projector<unknown>[]): boolean {
    return this.#pause === undefined && !inline.some(({ isBehind }) => isBehind);
  }

  /** Resolves when all commands have settled and no {@link exclusively} call is running. */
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
    // Lets commands from the same tick join the batch.
    await undefined;
    while (queue.length > 0) await this.#settle(aggregate, stream, queue.splice(0, MAX_GROUP));
    this.#queues.delete(stream);
  }

  /** Settles all requests. Never rejects. */
  async #settle<State, Command, Event extends DomainEvent>(
    aggregate: Aggregate<State, Command, Event>,
    stream: string,
    requests: readonly Request<State, Command, Event>[],
  ): Promise<void> {
    try {
      // For tracing, run the batch in the context of its first command. Otherwise it would inherit
      // the context of whichever earlier command started this queue.
      const operation = requests[0]!.observed?.operation;
      const execute = (): Promise<void> => this.#execute(aggregate, stream, requests);
      await (operation ? operation.run(execute) : execute());
    } catch (error) {
      if (requests.length > 1 && isRejection(error)) {
        // One command caused the error and nothing was appended, so each is retried separately.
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
      for (const { observed } of requests) if (observed) observed.attempts += 1;
      const before = await this.#loader.current(aggregate, stream);
      let group = decideAll(aggregate, stream, before, requests, NONE);
      // Look up which command ids were already executed. One command with one event skips this
      // lookup at first, because its append reports whether the event was a duplicate.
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
    const message = `a command on '${stream}' hit ${MAX_ATTEMPTS} version conflicts in a row; reduce contention on this aggregate`;
    throw new EventStoreError('EVENTSTORE_CONFLICT', message, { stream });
  }

  /** Returns `undefined` on a version conflict. */
  async #append(
    aggregate: { readonly name: string },
    stream: string,
    expectedVersion: number,
    group: Group<unknown>,
    maxMissed: number = MAX_MISSED,
  ): Promise<Appended | undefined> {
    const { name } = aggregate;
    const { records, events, origins } = group;
    const inline = this.#inline.filter(({ projection }) => projection.sources.has(name));
    // Such a journal cannot tell the commit what the projections have missed.
    if (inline.length > 0 && !asOrdered(this.#journal)) await this.#applyMissed(inline);
    // Rechecked after each await, so that the check and the append happen in the same tick.
    while (!this.#isReady(inline)) await this.#whenReady(inline);
    const update = (own: Transaction): void => {
      for (const projector of inline) {
        if (!projector.applyInline(own, { stream, origins, events }, maxMissed)) throw BACKLOG;
      }
    };
    const appending = this.#journal.append([{ stream, records, expectedVersion }], {
      with: inline.length > 0 ? update : undefined,
    });
    this.#appending.add(appending);
    try {
      const appended = await appending;
      // For a duplicate, `update` has not run, and the position may be that of a missed event.
      if (appended.added > 0)
        for (const projector of inline) projector.committed(appended.position);
      return appended;
    } catch (error) {
      if (error !== BACKLOG) {
        if ((error as JournalError).code !== 'JOURNAL_CONFLICT') throw error;
        if (conflicts.hasSubscribers) conflicts.publish({ stream, category: name });
        return undefined;
      }
    } finally {
      this.#appending.delete(appending);
    }
    await this.#applyMissed(inline);
    // Without a limit this time, so that a fast writer cannot starve the command.
    return this.#append(aggregate, stream, expectedVersion, group, Number.POSITIVE_INFINITY);
  }

  /**
   * Returns the ids of those commands that the stream already contains. The journal has no lookup
   * by id, so this tries to append a record with each id and an impossible expected version. The
   * append succeeds, without writing, if the id is a duplicate. Otherwise it fails with a conflict.
   */
  async #repeated(
    stream: string,
    requests: readonly ExecuteOptions[],
  ): Promise<ReadonlySet<unknown>> {
    const repeated = new Set<unknown>();
    const ask = async (id: string): Promise<void> => {
      const records = [{ type: 'repeated', id }];
      try {
        await this.#journal.append([{ stream, records, expectedVersion: NEVER }]);
        repeated.add(id);
      } catch (error) {
        if ((error as JournalError).code !== 'JOURNAL_CONFLICT') throw error;
      }
    };
    await Promise.all(requests.flatMap(({ id }) => id ?? []).map(ask));
    return repeated;
  }
}

/** Announces a command, and returns a request that also ends the operation when it settles. */
function observe<State, Command, Event>(
  request: Request<State, Command, Event>,
  stream: string,
  category: string,
): Request<State, Command, Event> {
  const operation = startOperation(commands, { stream, category });
  const observed = { operation, attempts: 0 };
  return {
    ...request,
    observed,
    resolve(executed) {
      operation.end({ attempts: observed.attempts, events: executed.events.length });
      request.resolve(executed);
    },
    reject(error) {
      operation.fail(error, { attempts: observed.attempts });
      request.reject(error);
    },
  };
}

const NONE: ReadonlySet<unknown> = new Set();

/**
 * Decides the commands in order, each on the state left by the previous one.
 * @param repeated the ids of commands that were already executed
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
  // Also catches duplicates within this batch.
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

/** Whether the append was rejected because of its content, and so had no effect. */
function isRejection(error: unknown): boolean {
  return (
    error instanceof EventStoreError ||
    error instanceof TypeError ||
    error instanceof RangeError ||
    (error as JournalError).code === 'JOURNAL_REFUSED'
  );
}
