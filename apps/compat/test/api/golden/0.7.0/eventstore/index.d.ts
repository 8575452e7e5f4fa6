import { a as aggregate, c as EventStoreError, i as Source, l as EventStoreErrorCode, n as AggregateOptions, o as DomainEvent, r as EventOf, s as Upcaster, t as Aggregate, u as EventStoreErrorOptions } from "./aggregate-D2j14JoI.js";
import { Journal, JournalRecord } from "@ds/journal";
import { KeyValueStore, Transaction } from "@ds/storage";
import { Clock } from "@ds/clock";
interface VersionedState<State> {
    readonly state: State;
    readonly version: number;
    readonly position: number;
}
declare const eventRules: {
    isMadeBy: (snapshot: {
        readonly by: string;
    }, functions: string) => boolean;
    isLastEventOf: (versioned: VersionedState<unknown>, found: JournalRecord) => boolean;
    mayTakeOver: (rebuilt: number, running: number) => boolean;
};
type EventRules = typeof eventRules;
interface AggregateLoaderOptions {
    readonly journal: Pick<Journal, "read">;
    readonly store: KeyValueStore;
    readonly rules: EventRules;
    readonly cachedStates: number;
    readonly onProblem: (problem: unknown) => void;
}
interface CachedState<State> extends VersionedState<State> {
    readonly snapshotVersion: number;
}
interface AsOf {
    readonly version?: number | undefined;
    readonly atMs?: number | undefined;
}
declare class AggregateLoader {
    #private;
    constructor(options: AggregateLoaderOptions);
    current<State, Event extends DomainEvent>(aggregate: Aggregate<State, never, Event>, stream: string): Promise<CachedState<State>>;
    past<State, Event extends DomainEvent>(aggregate: Aggregate<State, never, Event>, stream: string, { version, atMs }: AsOf): Promise<VersionedState<State>>;
    keep<State, Event extends DomainEvent>(aggregate: Aggregate<State, never, Event>, stream: string, kept: CachedState<State>): void;
    snapshot<State, Event extends DomainEvent>(aggregate: Aggregate<State, never, Event>, stream: string): Promise<void>;
}
interface Model<Value> {
    get(key: string): Value | undefined;
    put(key: string, value: Value): void;
    update(key: string, change: (value: Value) => Value): void;
    delete(key: string): void;
}
interface EventContext {
    readonly aggregate: string;
    readonly id: string;
    readonly version: number;
    readonly metadata: Readonly<Record<string, unknown>> | undefined;
}
type Sources = Source | readonly Source[];
interface ProjectionOptions<Value, Of extends Sources> {
    readonly of: Of;
    readonly initialValue: Value;
    readonly project: (model: Model<Value>, event: EventOf<Of>, origin: EventContext) => void;
    readonly forget?: ((model: Model<Value>, origin: Pick<EventContext, "aggregate" | "id">) => void) | undefined;
    readonly inline?: boolean | undefined;
}
interface Projection<Value> {
    readonly name: string;
    readonly sources: ReadonlyMap<string, Source>;
    readonly initialValue: Value;
    readonly isInline: boolean;
    project(model: Model<Value>, event: never, origin: EventContext): void;
    forget?(model: Model<Value>, origin: Pick<EventContext, "aggregate" | "id">): void;
}
declare function projection<Value, const Of extends Sources>(name: string, options: ProjectionOptions<Value, Of>): Projection<Value>;
interface Preceding {
    readonly end: number;
    readonly records: readonly JournalRecord[] | undefined;
}
interface EntryOptions {
    readonly gt?: string | undefined;
    readonly gte?: string | undefined;
    readonly lt?: string | undefined;
    readonly lte?: string | undefined;
    readonly prefix?: string | undefined;
    readonly reverse?: boolean | undefined;
    readonly limit?: number | undefined;
}
interface ReadModel<Value> {
    get(key: string): Value | undefined;
    entries(options?: EntryOptions): Iterable<{
        readonly key: string;
        readonly value: Value;
    }>;
}
interface NewEvents {
    readonly stream: string;
    readonly origins: readonly EventContext[];
    readonly events: readonly DomainEvent[];
}
declare class ReadModelGeneration<Value> implements ReadModel<Value> {
    #private;
    readonly number: number;
    position: number;
    constructor(store: KeyValueStore, projection: Projection<Value>, number: number, position?: number);
    applyPage(page: readonly JournalRecord[]): Promise<void>;
    applyInline(own: Transaction, added: NewEvents, preceding: Preceding | undefined): void;
    positionIn(own: Transaction): number;
    get(key: string): Value | undefined;
    entries(options?: EntryOptions): Iterable<{
        readonly key: string;
        readonly value: Value;
    }>;
    publish(): Promise<void>;
    saveCheckpoint(): Promise<void>;
}
interface ProjectorOptions {
    readonly journal: Journal;
    readonly store: KeyValueStore;
    readonly clock: Clock;
    readonly rules: EventRules;
    readonly consumerId: string | undefined;
    readonly holdsRetention?: boolean | undefined;
    readonly onProblem: (problem: unknown) => void;
}
interface RebuildProgress {
    readonly records: number;
    readonly position: number;
    readonly end: number;
}
interface RebuildOptions {
    readonly onProgress?: ((progress: RebuildProgress) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
declare class Projector<Value> {
    #private;
    readonly projection: Projection<Value>;
    constructor(projection: Projection<Value>, options: ProjectorOptions);
    get generation(): ReadModelGeneration<Value>;
    get served(): ReadModelGeneration<Value>;
    get problem(): unknown;
    open(): Promise<void>;
    get isBehind(): boolean;
    fallBehind(): Promise<void>;
    catchUp(): Promise<void>;
    hasMissed(): Promise<boolean>;
    applyInline(own: Transaction, events: NewEvents, limit: number): boolean;
    committed(position: number): void;
    seen(position: number, signal: AbortSignal | undefined): Promise<void>;
    rebuild(exclusively: <T>(run: () => Promise<T>) => Promise<T>, options: RebuildOptions): Promise<void>;
    close(): Promise<void>;
}
interface ExecuteOptions {
    readonly id?: string | undefined;
    readonly metadata?: Readonly<Record<string, unknown>> | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface Executed<State, Event> extends VersionedState<State> {
    readonly events: readonly Event[];
}
type Standing<State> = VersionedState<State>;
type Past = AsOf;
type Origin = EventContext;
interface ModelOptions {
    readonly after?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface ProjectionStatus {
    readonly name: string;
    readonly position: number;
    readonly problem: unknown;
}
interface Parts {
    readonly journal: Journal;
    readonly store: KeyValueStore;
    readonly loader: AggregateLoader;
    readonly projectors: readonly Projector<unknown>[];
    readonly consumerId: string | undefined;
    readonly onClose: () => Promise<void>;
}
declare class EventStore implements AsyncDisposable {
    #private;
    constructor(parts: Parts);
    execute<State, Command, Event extends DomainEvent>(aggregate: Aggregate<State, Command, Event>, id: string, command: Command, options?: ExecuteOptions): Promise<Executed<State, Event>>;
    load<State, Event extends DomainEvent>(aggregate: Aggregate<State, never, Event>, id: string, past?: AsOf): Promise<VersionedState<State>>;
    snapshot<State, Event extends DomainEvent>(aggregate: Aggregate<State, never, Event>, id: string): Promise<void>;
    delete<State, Event extends DomainEvent>(aggregate: Aggregate<State, never, Event>, id: string): Promise<void>;
    model<Value>(projection: Projection<Value>, options?: ModelOptions): Promise<ReadModel<Value>>;
    rebuild<Value>(projection: Projection<Value>, options?: RebuildOptions): Promise<void>;
    drop(name: string): Promise<void>;
    retire(consumerId: string): Promise<void>;
    status(): {
        readonly projections: readonly ProjectionStatus[];
        readonly consumerId?: string;
    };
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
interface EventStoreOptions {
    readonly store: KeyValueStore;
    readonly projections?: readonly Projection<unknown>[] | undefined;
    readonly journal?: Journal | undefined;
    readonly consumerId?: string | undefined;
    readonly holdsRetention?: boolean | undefined;
    readonly cachedStates?: number | undefined;
    readonly onProblem?: ((problem: unknown) => void) | undefined;
    readonly clock?: Clock | undefined;
}
declare function openEventStore(options: EventStoreOptions): Promise<EventStore>;
interface PostgresProjectionOptions<Client, Of extends Sources> {
    readonly journal: Journal<Client>;
    readonly of: Of;
    readonly project: (sql: Client, event: EventOf<Of>, context: EventContext) => unknown;
    readonly forget?: ((sql: Client, context: EventContext) => unknown) | undefined;
    readonly onProblem?: ((problem: unknown) => void) | undefined;
    readonly clock?: Clock | undefined;
}
declare class PostgresProjection<Client, const Of extends Sources> implements AsyncDisposable {
    #private;
    constructor(name: string, options: PostgresProjectionOptions<Client, Of>);
    seen(position: number, options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<void>;
    reset(clear: (sql: Client) => unknown): Promise<void>;
    status(): {
        readonly position: number;
        readonly problem: unknown;
    };
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
export { type Aggregate, type AggregateOptions, type AsOf, type DomainEvent, type EntryOptions, type EventContext, type EventOf, type EventStore, EventStoreError, type EventStoreErrorCode, type EventStoreErrorOptions, type EventStoreOptions, type ExecuteOptions, type Executed, type Model, type ModelOptions, Origin, Past, PostgresProjection, type PostgresProjectionOptions, type Projection, type ProjectionOptions, type ProjectionStatus, type ReadModel, type RebuildOptions, type RebuildProgress, type Source, type Sources, Standing, type Upcaster, type VersionedState, aggregate, openEventStore, projection };
