/** Events, the aggregates that decide on them, and the read models that follow from them. */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  frozenCopy,
  integer,
  number,
  orAborted,
  signal,
  text,
  type Validator,
  validator,
  word,
} from '@ds/internal';
import type { Journal } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';
import { type Aggregate, aggregateKind } from './aggregate.ts';
import type { AggregateLoader, AsOf } from './aggregate-loader.ts';
import { copyOfCommand } from './command-copy.ts';
import { CommandExecutor, type Executed, type ExecuteOptions } from './command-executor.ts';
import { closed } from './errors.ts';
import { type Projection, projectionKind } from './projection.ts';
import type { Projector, RebuildOptions } from './projector.ts';
import { clearProjection, type ReadModel } from './read-model.ts';
import { consumerNameOf } from './retention-checkpoint.ts';
import type { VersionedState } from './safety-rules.ts';
import { clearSnapshot } from './snapshot.ts';
import type { DomainEvent } from './stored-event.ts';
import { SHAPE } from './stored-event.ts';

export interface ModelOptions {
  /**
   * Waits until the read model has seen this position: that which `execute` has returned, so that
   * somebody reads what he has just written.
   */
  readonly after?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface ProjectionStatus {
  readonly name: string;
  /** The last event in the read model. */
  readonly position: number;
  /** Why it does not go on, if it does not. */
  readonly problem: unknown;
}

const anyId = word(128);
const facts: Validator<Readonly<Record<string, unknown>>> = validator(
  "a plain object, without names that begin with '$'",
  (value) =>
    Object.prototype.toString.call(value) === '[object Object]' && !(SHAPE in Object(value)),
);

const EXECUTE: Fields<ExecuteOptions> = { id: anyId, metadata: facts, signal };
const PAST: Fields<AsOf> = { version: integer(0), atMs: number(0) };
const MODEL: Fields<ModelOptions> = { after: integer(0), signal };
const REBUILD: Fields<RebuildOptions> = { onProgress: callable, signal };

/** What an event store is made of. */
export interface Parts {
  readonly journal: Journal;
  readonly store: KeyValueStore;
  readonly loader: AggregateLoader;
  readonly projectors: readonly Projector<unknown>[];
  /** Called at the very end. */
  readonly onClose: () => Promise<void>;
}

/** Made by `openEventStore`. */
export class EventStore implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #commands: CommandExecutor;
  readonly #aggregates = new Map<string, unknown>();
  #closing: Promise<void> | undefined;

  constructor(parts: Parts) {
    const { journal, loader: histories, projectors } = parts;
    const inline = projectors.filter(({ projection }) => projection.isInline);
    this.#parts = parts;
    this.#commands = new CommandExecutor(journal, histories, inline);
  }

  /**
   * Has an aggregate decide on a command, and appends the events. Resolves when they are durable.
   * What `decide` throws, it rejects with, and nothing has happened.
   */
  async execute<State, Command, Event extends DomainEvent>(
    aggregate: Aggregate<State, Command, Event>,
    id: string,
    command: Command,
    options?: ExecuteOptions,
  ): Promise<Executed<State, Event>> {
    const given = checkOptions('execute', options, EXECUTE);
    const stream = this.#streamOf('execute', aggregate, id);
    const metadata = given.metadata && frozenCopy('execute: metadata', given.metadata);
    given.signal?.throwIfAborted();
    const copy = copyOfCommand(command);
    const executed = this.#commands.execute(aggregate, stream, copy, { ...given, metadata });
    return orAborted(executed, given.signal);
  }

  /** The state of an aggregate: now, or as it was at a version or a time. */
  async load<State, Event extends DomainEvent>(
    aggregate: Aggregate<State, never, Event>,
    id: string,
    past?: AsOf,
  ): Promise<VersionedState<State>> {
    const given = checkOptions('load', past, PAST);
    const stream = this.#streamOf('load', aggregate, id);
    const { loader: histories } = this.#parts;
    const isPast = given.version !== undefined || given.atMs !== undefined;
    const { state, version, position } = isPast
      ? await histories.past(aggregate, stream, given)
      : await histories.current(aggregate, stream);
    return { state, version, position };
  }

  /** Keeps the state now, so that the next program need not read older events. */
  async snapshot<State, Event extends DomainEvent>(
    aggregate: Aggregate<State, never, Event>,
    id: string,
  ): Promise<void> {
    const stream = this.#streamOf('snapshot', aggregate, id);
    await this.#parts.loader.snapshot(aggregate, stream);
  }

  /** Removes an aggregate for good, with all its events; projections are told by `forget`. */
  async delete<State, Event extends DomainEvent>(
    aggregate: Aggregate<State, never, Event>,
    id: string,
  ): Promise<void> {
    const stream = this.#streamOf('delete', aggregate, id);
    const { journal, store, projectors } = this.#parts;
    const inline = projectors.filter(({ projection }) => projection.isInline);
    await this.#commands.exclusively(async () => {
      for (const projector of inline) await projector.fallBehind();
      // Before, in case a crash comes after it, and behind, in case somebody has just loaded it.
      await clearSnapshot(store, stream);
      await journal.deleteStream(stream);
      await clearSnapshot(store, stream);
      for (const projector of inline) await projector.catchUp();
    });
  }

  /** The read model of a projection, always as it is when it is asked. */
  async model<Value>(
    projection: Projection<Value>,
    options?: ModelOptions,
  ): Promise<ReadModel<Value>> {
    const { after = 0, signal } = checkOptions('model', options, MODEL);
    const projector = this.#projectorOf('model', projection);
    signal?.throwIfAborted();
    await this.#commands.catchUp([projector as Projector<unknown>]);
    await projector.seen(after, signal);
    return {
      get: (key) => projector.generation.get(key),
      entries: (which) => projector.generation.entries(which),
    };
  }

  /**
   * Makes a read model anew from all events, as `project` is now. The old one stays in use until
   * then, and when this rejects.
   */
  async rebuild<Value>(projection: Projection<Value>, options?: RebuildOptions): Promise<void> {
    const given = checkOptions('rebuild', options, REBUILD);
    const projector = this.#projectorOf('rebuild', projection);
    given.signal?.throwIfAborted();
    await projector.rebuild((run) => this.#commands.exclusively(run), given);
  }

  /**
   * Removes the read model of a projection that the program no longer has. Until then the journal
   * keeps for it whatever it has not seen.
   */
  async drop(name: string): Promise<void> {
    argument('drop: the name', name, text);
    if (this.#closing) throw closed();
    const { journal, store, projectors } = this.#parts;
    if (projectors.some(({ projection }) => projection.name === name)) {
      throw new TypeError(`drop: '${name}' is in use; open the event store without it first`);
    }
    await this.#commands.exclusively(async () => {
      await clearProjection(store, name);
      const follower = consumerNameOf(name);
      const from = await journal.checkpoint(follower);
      if (from > 0) await journal.moveCheckpoint(follower, { from, to: 0 });
    });
  }

  status(): { readonly projections: readonly ProjectionStatus[] } {
    const projections = this.#parts.projectors.map(
      ({ projection, generation: edition, problem }) => {
        return { name: projection.name, position: edition.position, problem };
      },
    );
    return { projections };
  }

  /** Lets commands that are under way end. The store is the caller's to close. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    await this.#commands.idle();
    for (const projector of this.#parts.projectors) await projector.close();
    await this.#parts.onClose();
  }

  #streamOf(who: string, aggregate: unknown, id: string): string {
    const { name } = argument(`${who}: the aggregate`, aggregate, aggregateKind);
    argument(`${who}: the id`, id, anyId);
    if (this.#closing) throw closed();
    const known = this.#aggregates.get(name);
    if (known === undefined) this.#aggregates.set(name, aggregate);
    else if (known !== aggregate) {
      throw new TypeError(`${who}: two aggregates are named '${name}'; they would share events`);
    }
    return `${name}/${id}`;
  }

  #projectorOf<Value>(who: string, projection: Projection<Value>): Projector<Value> {
    const { name } = argument(`${who}: the projection`, projection, projectionKind);
    if (this.#closing) throw closed();
    const found = this.#parts.projectors.find((each) => each.projection === projection);
    if (found !== undefined) return found as unknown as Projector<Value>;
    throw new TypeError(`${who}: hand '${name}' to openEventStore, in its list of projections`);
  }
}
