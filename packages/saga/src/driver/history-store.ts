/**
 * The histories of sagas, each a stream of the journal. Every append expects the version that the
 * saga is known to have, so of two programs that work on one saga only one goes on.
 */

import type { Clock } from '@ds/clock';
import { freshFrozenCopy } from '@ds/internal';
import { type Journal, JournalError, type JournalRecord, type StreamWrite } from '@ds/journal';
import { isShortage, StorageError } from '@ds/storage';
import type { SagaEvent } from '../core/history.ts';
import { RunCore } from '../core/run-core.ts';
import type { SagaRules } from '../core/safety-rules.ts';
import type { Definition } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import { RETRY_MS } from './constants.ts';
import type { Definitions } from './definitions.ts';
import { GroupCommit, type Together } from './group-commit.ts';
import type { RunIndex } from './run-index.ts';

export interface HistoryStoreOptions<Tx> {
  readonly journal: Journal<Tx>;
  readonly index: RunIndex<Tx>;
  readonly definitions: Definitions;
  readonly clock: Clock;
  readonly rules: SagaRules;
  /** The services of all choreographies: those have their events beside the histories. */
  readonly services: ReadonlySet<string>;
}

/** What goes into the same commit as some events. */
export interface TogetherWith<Tx> {
  /** What it throws, the append rejects with. */
  readonly with?: Together<Tx> | undefined;
  /** What others are told by it. */
  readonly notifications?: readonly StreamWrite[] | undefined;
  /** Whether `with` must not be called a second time, should the journal be away. */
  readonly once?: boolean | undefined;
}

const IDLE = 'saga-idle';

/** One event, and where it lies. */
export interface RecordedEvent {
  readonly event: SagaEvent;
  readonly record: JournalRecord;
}

export class HistoryStore<Tx> {
  /** What the journal said last, if it does not take what has happened. */
  lastError: unknown;
  /** Nobody waits any more: what the journal does not take now is given up. */
  #isClosed = false;
  readonly #options: HistoryStoreOptions<Tx>;
  /** An embedded journal has them itself. */
  readonly #commits: GroupCommit<Tx> | undefined;

  constructor(options: HistoryStoreOptions<Tx>) {
    this.#options = options;
    const { journal, index } = options;
    this.#commits = index.isAsynchronous ? new GroupCommit(journal) : undefined;
  }

  /** Keeps a background failure for `Sagas.status`. */
  readonly recordError = (error: unknown): void => {
    this.lastError = error;
  };

  /** From now on, a failed append is not retried. */
  close(): void {
    this.#isClosed = true;
  }

  /** A saga to which nothing has happened yet. */
  blank(definition: Definition, id: string): RunCore {
    const { rules, definitions } = this.#options;
    return new RunCore(definition, id, rules, definitions.newest(definition));
  }

  /** The last record of all, or of one stream. */
  async last(stream?: string): Promise<JournalRecord | undefined> {
    const last = this.#options.journal.read({ stream, reverse: true, limit: 1 });
    for await (const [record] of last) return record;
    return undefined;
  }

  /** The program that has closed its sagas last, and let all of their steps end. */
  async lastIdle(): Promise<string | undefined> {
    return ((await this.last(IDLE))?.data as { readonly by: string } | undefined)?.by;
  }

  /** Has the next program know that no step of this one was cut off. */
  async leaveIdle(by: string): Promise<void> {
    const { journal } = this.#options;
    await journal.append([{ stream: IDLE, records: [{ type: 'idle', data: { by } }] }]);
    await journal.retain(IDLE, { maxRecords: 1 });
  }

  version(id: string): Promise<number> {
    return this.#options.journal.head(streamOf(id));
  }

  /**
   * Adds events; resolves with the new version when they are durable. While the journal is out of
   * reach or out of room, it tries again.
   */
  async append(
    id: string,
    version: number,
    events: readonly SagaEvent[],
    { with: together, notifications = [], once = false }: TogetherWith<Tx> = {},
  ): Promise<number> {
    const records = events.map(({ type, ...data }) => ({ type, data }));
    const write = { stream: streamOf(id), expectedVersion: version, records };
    let isRefused = false;
    const withIt = (tx: Tx): void | Promise<void> => {
      isRefused = true;
      const done = together!(tx);
      if (done) return done.then(() => void (isRefused = false));
      isRefused = false;
    };
    const change = together && withIt;
    for (;;) {
      try {
        const commits = notifications.length > 0 || once ? undefined : this.#commits;
        const newVersion = commits
          ? await commits.append(write, change)
          : await this.#appendAlone([write, ...notifications], change);
        this.lastError = undefined;
        const start = events.findIndex(({ type }) => type === 'started');
        if (start >= 0 && version + start > 0) this.#clearBefore(id, version + start + 1);
        return newVersion;
      } catch (error) {
        if (isRefused || once || this.#isClosed || !isTransient(error)) throw error;
        await this.pause(error);
      }
    }
  }

  async #appendAlone(writes: readonly StreamWrite[], change?: Together<Tx>): Promise<number> {
    const options = change ? { with: change } : {};
    const { versions } = await this.#options.journal.append(writes, options);
    return versions[0]!;
  }

  /** What led to a saga's present round is not needed any more. */
  #clearBefore(id: string, fromVersion: number): void {
    // Where this fails, it is done after the next round.
    this.#options.journal.retain(streamOf(id), { fromVersion }).catch(() => {});
  }

  /** Waits before something is tried again that this has kept from happening. */
  pause(error: unknown): Promise<void> {
    this.lastError = error;
    return new Promise((resolve) => this.#options.clock.setTimer(RETRY_MS, resolve));
  }

  /** When the schedule `name` was heard of for the first time. */
  async scheduledSince(name: string): Promise<number> {
    const { journal } = this.#options;
    const stream = `saga-schedule/${name}`;
    const records = [{ type: 'begun', id: 'begun' }];
    // Of two programs that begin together one is the first.
    await journal.append([{ stream, records }]);
    for await (const [record] of journal.read({ stream, limit: 1 })) return record!.recordedAt;
    throw new Error(`the stream '${stream}' was deleted meanwhile`);
  }

  /**
   * Forgets a saga, and its id is free again. Not so a choreography of which a service still has
   * its part: that may have something to undo, however late, and learns from the events when it is
   * its turn. So whoever is given the id finds nothing of the former one.
   * @returns false when it has to stay
   */
  async remove(id: string): Promise<boolean> {
    const { journal, services } = this.#options;
    const events = `saga-event/${id}`;
    if (services.size > 0 && (await journal.head(events)) > 0) {
      for (const service of services) {
        if ((await this.version(`${id}:${service}`)) > 0) return false;
      }
      await journal.deleteStream(events);
    }
    await journal.deleteStream(streamOf(id));
    return true;
  }

  /**
   * All that has happened to a saga; where it has continued as new, since then.
   * @param after leaves out so many events; where there are fewer, it is another saga by now
   */
  async *read(id: string, after = 0): AsyncGenerator<RecordedEvent> {
    let seen = after;
    const options = { stream: streamOf(id), ...(after > 0 && { after }) };
    try {
      for await (const page of this.#options.journal.read(options)) {
        for (const record of page) {
          seen = record.version;
          yield await this.#decode(id, record);
        }
      }
    } catch (error) {
      if (!isRemoved(error)) throw error;
      const first = await this.#firstVersion(id);
      // A fresh history has begun meanwhile: the reader goes on with that.
      if (first > seen) return yield* this.read(id, first - 1);
      seen = 0;
    }
    if (seen === 0) throw notFound(id);
  }

  async #firstVersion(id: string): Promise<number> {
    const first = this.#options.journal.read({ stream: streamOf(id), limit: 1 });
    for await (const [record] of first) return record!.version;
    return 0;
  }

  async replay(id: string): Promise<{ readonly core: RunCore; readonly version: number }> {
    let core: RunCore | undefined;
    let version = 0;
    for await (const { event, record } of this.read(id)) {
      core = this.#apply(core, event, id);
      version = record.version;
    }
    return { core: core!, version };
  }

  /** A saga as it stands, and again each time that something has happened to it. */
  async *follow(id: string, signal: AbortSignal): AsyncGenerator<RunCore> {
    let core: RunCore | undefined;
    const options = { stream: streamOf(id), follow: true, signal };
    while (core?.ending === undefined) {
      if ((await this.version(id)) === 0) throw notFound(id);
      try {
        for await (const page of this.#options.journal.read(options)) {
          for (const record of page) {
            const { event } = await this.#decode(id, record);
            core = this.#apply(core, event, id);
          }
          yield core!;
          if (core!.ending !== undefined) return;
        }
      } catch (error) {
        // A fresh history has begun before this one was read.
        if (!isRemoved(error)) throw error;
      }
    }
  }

  #apply(core: RunCore | undefined, event: SagaEvent, id: string): RunCore {
    const { definitions } = this.#options;
    const isFirst = event.type === 'started';
    const next = isFirst ? this.blank(definitions.get(event.saga, event.version, id), id) : core!;
    next.apply(event);
    return next;
  }

  async #decode(id: string, record: JournalRecord): Promise<RecordedEvent> {
    const event = { type: record.type, ...(record.data as object) } as SagaEvent;
    const isKept = event.type === 'ended' && event.kept;
    const result = isKept ? { result: await this.#options.index.result(id, event.step) } : {};
    return { event: freshFrozenCopy('a record', { ...event, ...result }) as SagaEvent, record };
  }
}

/**
 * Without a category, unless the id has one: the journal keeps a list of each category, and that
 * of all sagas would cost a tenth of the speed. Sagas named `order/17` are in `saga:order`.
 */
function streamOf(id: string): string {
  return `saga:${id}`;
}

function notFound(id: string): SagaError {
  return new SagaError('SAGA_NOT_FOUND', `there is no saga '${id}'`, { id });
}

/** Somebody else has written to the history. */
export function isConflict(error: unknown): boolean {
  return error instanceof JournalError && error.code === 'JOURNAL_CONFLICT';
}

function isRemoved(error: unknown): boolean {
  return error instanceof JournalError && error.code === 'JOURNAL_REMOVED';
}

/** Worth trying again: a full disk, or whatever comes between a program and its database. */
export function isTransient(error: unknown): boolean {
  if (error instanceof JournalError) {
    // An engine that has failed stays so until it is opened again; a database comes back.
    const isAway = error.code === 'JOURNAL_FAILED' && !(error.cause instanceof StorageError);
    return isAway || isShortage(error.cause);
  }
  const isOurs = error instanceof SagaError;
  return !(isOurs || error instanceof TypeError || error instanceof RangeError);
}
