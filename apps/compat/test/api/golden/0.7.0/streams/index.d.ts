import { n as StreamsError, r as StreamsErrorCode, t as RecordOrigin } from "./errors-CyWjFGkQ.js";
import { Clock } from "@ds/clock";
import { KeyValueStore } from "@ds/storage";
import { Journal, StreamWrite } from "@ds/journal";
type StateChange = [
    map: string,
    key: string,
    value: unknown
];
type Load = (key: string) => unknown;
declare class StateMap<V> {
    #private;
    constructor(tracked: boolean);
    get size(): number;
    get(key: string): V | undefined;
    set(key: string, value: V): void;
    touch(key: string): void;
    delete(key: string): void;
    entries(): IterableIterator<[
        string,
        V | undefined
    ]>;
    restore(key: string, value: V | undefined): void;
    drain(name: string, changes: StateChange[]): void;
    evict(load: Load): void;
}
type Emit = (key: string, value: unknown, timestamp: number) => void;
type Reject = (key: string, value: unknown, timestamp: number, cause: unknown) => void;
interface Operator {
    readonly inputs: readonly Emit[];
    advance?(watermark: number, inputs: readonly number[]): number;
    settle?(): void;
    evict?(): void;
    restored?(watermark: number): void;
}
interface BasicContext {
    readonly emit: Emit;
    sink(name: string): Emit;
    late(name: string | undefined): Emit;
    state<V>(name: string, reindex?: (key: string, value: V) => void): StateMap<V>;
    readonly reject?: Reject | undefined;
}
interface SourceSettings {
    readonly name: string;
    readonly table: boolean;
    readonly versioned: boolean;
    readonly timestamp: ((value: unknown) => unknown) | undefined;
    readonly maxOutOfOrderMs: number;
    readonly maxFutureMs: number;
    readonly idleMs: number | undefined;
    readonly invalid: string | undefined;
}
interface NodeSpec {
    readonly kind: string;
    readonly label: string;
    readonly inputs: readonly GraphNode[];
    readonly repartitions?: boolean;
    readonly sinks?: readonly string[];
    readonly source?: SourceSettings;
    readonly name?: string | undefined;
    create(context: BasicContext): Operator;
}
interface GraphNode extends NodeSpec {
    readonly id: number;
}
interface Aggregator<V, A> {
    readonly initial: A | (() => A);
    readonly add: (accumulator: A, value: V) => A;
    readonly merge?: ((earlier: A, later: A) => A) | undefined;
}
interface Window {
    readonly kind: "tumbling" | "hopping" | "sliding" | "session";
    readonly sizeMs: number;
    readonly stepMs: number;
}
interface WindowOptions {
    readonly allowedLatenessMs?: number | undefined;
    readonly late?: string | undefined;
    readonly emit?: "close" | "update" | undefined;
}
interface Windowed<A> {
    readonly start: number;
    readonly end: number;
    readonly value: A;
}
declare function tumbling(sizeMs: number): Window;
declare function hopping(sizeMs: number, stepMs: number): Window;
declare function sliding(sizeMs: number): Window;
declare function session(gapMs: number): Window;
type JoinType = "inner" | "left" | "outer";
type Joiner<L, R, T extends JoinType, O> = (left: T extends "outer" ? L | null : L, right: T extends "inner" ? R : R | null, key: string) => O;
interface StreamJoinOptions<T extends JoinType = JoinType> {
    readonly type?: T | undefined;
    readonly withinMs?: number | undefined;
    readonly beforeMs?: number | undefined;
    readonly afterMs?: number | undefined;
    readonly window?: Window | undefined;
    readonly allowedLatenessMs?: number | undefined;
    readonly late?: string | undefined;
}
interface TableJoinOptions<T extends JoinType = JoinType> {
    readonly type?: T | undefined;
    readonly historyMs?: number | undefined;
    readonly late?: string | undefined;
}
interface SourceOptions<V> {
    readonly timestamp?: ((value: V) => number) | undefined;
    readonly maxOutOfOrderMs?: number | undefined;
    readonly maxFutureMs?: number | undefined;
    readonly idleMs?: number | undefined;
    readonly invalid?: string | undefined;
}
interface TableOptions<V> extends SourceOptions<V> {
    readonly versioned?: boolean | undefined;
}
interface AggregateOptions {
    readonly name?: string | undefined;
}
type Untyped = any;
declare class Pipeline {
    readonly nodes: GraphNode[];
    stream<V = Untyped>(name: string, options?: SourceOptions<V>): Stream<V>;
    table<V = Untyped>(name: string, options?: TableOptions<V>): Table<V>;
    toMermaid(): string;
    fingerprint(): string;
}
declare abstract class Flow {
    readonly pipeline: Pipeline;
    readonly node: GraphNode;
    constructor(pipeline: Pipeline, node: GraphNode);
    to(sink: string): void;
}
declare class Stream<V> extends Flow {
    map<R>(fn: (value: V, key: string) => R): Stream<R>;
    filter(fn: (value: V, key: string) => unknown): Stream<V>;
    flatMap<R>(fn: (value: V, key: string) => Iterable<R>): Stream<R>;
    merge<R = V>(...others: Stream<R>[]): Stream<V | R>;
    keyBy(fn: (value: V, key: string) => string | number): Stream<V>;
    join<R, O, T extends JoinType = "inner">(other: Stream<R>, options: StreamJoinOptions<T>, fn: Joiner<NonNullable<V>, NonNullable<R>, T, O>): Stream<O>;
    join<R, O, T extends "inner" | "left" = "inner">(other: Table<R>, options: TableJoinOptions<T>, fn: Joiner<NonNullable<V>, R, T, O>): Stream<O>;
    window(window: Window, options?: WindowOptions): WindowedStream<V>;
    aggregate<A>(aggregator: Aggregator<V, A>, options?: AggregateOptions): Table<A>;
    count(options?: AggregateOptions): Table<number>;
}
declare class Table<V> extends Flow {
    map<R>(fn: (value: V, key: string) => R): Table<R>;
    filter(fn: (value: V, key: string) => unknown): Table<V>;
    join<R, O, T extends JoinType = "inner">(other: Table<R>, options: TableJoinOptions<T>, fn: Joiner<V, R, T, O>): Table<O>;
    toStream(): Stream<V | null>;
}
declare class WindowedStream<V> {
    #private;
    constructor(stream: Stream<V>, window: Window, options: WindowOptions);
    aggregate<A>(aggregator: Aggregator<V, A>): Stream<Windowed<A>>;
    count(): Stream<Windowed<number>>;
}
interface Input<V = unknown> {
    readonly key?: string | null | undefined;
    readonly value: V;
    readonly timestamp?: number | undefined;
}
interface Output<V = Untyped> {
    readonly key: string;
    readonly value: V;
    readonly timestamp: number;
}
interface RunOptions {
    readonly clock?: Pick<Clock, "now"> | undefined;
}
declare class TestDriver {
    #private;
    constructor(pipeline: Pipeline, options?: RunOptions);
    feed(source: string, record: Input): void;
    advanceTo(watermarkMs: number): void;
    end(): void;
    output<V = Untyped>(sink: string): Output<V>[];
}
interface SourceMessage extends Input {
    readonly offset: number;
    readonly appendedAt?: number | undefined;
}
interface Source {
    readonly name?: string | undefined;
    readonly partitions: number;
    readonly bounded?: boolean | undefined;
    read(partition: number, options: {
        after?: number | undefined;
        follow?: boolean;
        signal?: AbortSignal;
    }): AsyncIterable<readonly SourceMessage[]>;
}
interface SinkMessage {
    readonly key?: string;
    readonly value: Untyped;
    readonly timestamp: number;
}
interface Sink {
    readonly journal?: object | undefined;
    writes(messages: readonly SinkMessage[]): readonly StreamWrite[];
}
interface Groups {
    assign(options: {
        group: string;
        partitions: number;
        signal: AbortSignal;
    }, run: (partition: number, signal: AbortSignal) => Promise<void>): Promise<void>;
}
interface DeadLetter {
    readonly job: string;
    readonly operator: string;
    readonly error: string;
    readonly key: string;
    readonly value?: Untyped;
    readonly timestamp: number;
    readonly origin?: RecordOrigin;
}
interface Dropped {
    readonly job: string;
    readonly task: string;
    readonly reason: "late" | "key";
    readonly count: number;
}
interface DeleteOptions {
    readonly journal: Journal<Untyped>;
    readonly name: string;
    readonly signal?: AbortSignal | undefined;
}
declare function deleteJob(options: DeleteOptions & {
    readonly store?: KeyValueStore | undefined;
}): Promise<boolean>;
declare function deleteSavepoint(options: DeleteOptions): Promise<boolean>;
interface SavepointOptions {
    readonly stop?: boolean | undefined;
    readonly timeoutMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface TaskStatus {
    task: string;
    state: "restoring" | "running" | "retrying" | "ended" | "failed";
    source: string | undefined;
    offsets: number[];
    watermark: number | undefined;
    idle: boolean;
    commits: number;
    retries: number;
    lateRecords: number;
    dropped?: number;
    deadLetters?: number;
    lastError: string | undefined;
}
interface JobStatus {
    readonly state: "running" | "ended" | "failed" | "closed";
    readonly error: unknown;
    readonly tasks: readonly Readonly<TaskStatus>[];
}
interface Job extends AsyncDisposable {
    readonly done: Promise<void>;
    query<V = Untyped>(table: string, key: string, options?: WaitOptions): Promise<V | undefined>;
    caughtUp(options?: WaitOptions): Promise<void>;
    savepoint(name: string, options?: SavepointOptions): Promise<void>;
    deadLetters(options?: WaitOptions): AsyncIterable<DeadLetter>;
    status(): JobStatus;
    close(): Promise<void>;
}
interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
}
interface JobOptions {
    readonly name: string;
    readonly pipeline: Pipeline;
    readonly journal: Journal<Untyped>;
    readonly sources: Readonly<Record<string, Source | readonly Input[]>>;
    readonly sinks?: Readonly<Record<string, Sink>> | undefined;
    readonly deadLetters?: Sink | undefined;
    readonly savepoint?: string | undefined;
    readonly allowDroppedState?: boolean | undefined;
    readonly groups?: Groups | undefined;
    readonly store?: KeyValueStore | undefined;
    readonly memoryBytes?: number | undefined;
    readonly partitions?: number | undefined;
    readonly batchSize?: number | undefined;
    readonly maxAppendBytes?: number | undefined;
    readonly compactAfterBytes?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly onError?: ((error: unknown) => unknown) | undefined;
    readonly onDropped?: ((dropped: Dropped) => unknown) | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
declare function openJob(options: JobOptions): Promise<Job>;
type BatchInput = Iterable<Input> | AsyncIterable<Input>;
declare function runBatch(pipeline: Pipeline, inputs: Readonly<Record<string, BatchInput>>, options?: RunOptions): Promise<Record<string, Output[]>>;
export { type AggregateOptions, type Aggregator, type BatchInput, type DeadLetter, type DeleteOptions, type Dropped, type Groups, type Input, type Job, type JobOptions, type JobStatus, type JoinType, type Joiner, type Output, Pipeline, type RecordOrigin, type RunOptions, type SavepointOptions, type Sink, type SinkMessage, type Source, type SourceMessage, type SourceOptions, type Stream, type StreamJoinOptions, StreamsError, type StreamsErrorCode, type Table, type TableJoinOptions, type TableOptions, type TaskStatus, TestDriver, type Window, type WindowOptions, type Windowed, type WindowedStream, deleteJob, deleteSavepoint, hopping, openJob, runBatch, session, sliding, tumbling };
