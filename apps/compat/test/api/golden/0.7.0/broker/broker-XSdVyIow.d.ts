import { Clock } from "@ds/clock";
import { Appended, Journal, JournalRecord, ReadOptions, StreamWrite } from "@ds/journal";
import { KeyValueStore, Transaction } from "@ds/storage";
import { CodedError } from "@ds/internal";
declare class Session<Tx = unknown> {
    readonly journal: Journal<Tx>;
    readonly clock: Clock;
    readonly random: () => number;
    readonly timeoutMs: number;
    readonly tasks: Set<() => Promise<void>>;
    readonly closing: AbortController;
    constructor(journal: Journal<Tx>, clock: Clock, random: () => number, timeoutMs: number);
    assertOpen(): void;
    call<T>(work: (signal: AbortSignal) => Promise<T>, timeoutMs?: number): Promise<T>;
    append(writes: readonly StreamWrite[], timeoutMs?: number): Promise<Appended>;
    head(stream: string): Promise<number>;
    records(options: ReadOptions, timeoutMs?: number): Promise<JournalRecord[]>;
    last(stream: string, timeoutMs?: number): Promise<JournalRecord | undefined>;
    compact(stream: string, version: number): void;
    backoff(failures: number, maxMs: number, signal?: AbortSignal): Promise<void>;
}
type PartitionHandler = (partition: number, signal: AbortSignal) => unknown;
interface QueueOptions {
    readonly leaseMs?: number | undefined;
    readonly maxLeaseMs?: number | undefined;
    readonly retentionMs?: number | undefined;
    readonly rateLimit?: QueueRateLimit | undefined;
    readonly maxAttempts?: number | undefined;
    readonly singleAttemptBatch?: number | undefined;
    readonly backoff?: QueueBackoff | undefined;
    readonly timeoutMs?: number | undefined;
    readonly cacheBytes?: number | undefined;
    readonly whenRemoved?: "fail" | "skip" | undefined;
}
interface QueueRateLimit {
    readonly max: number;
    readonly perMs: number;
}
interface QueueBackoff {
    readonly initialMs?: number | undefined;
    readonly maxMs?: number | undefined;
    readonly factor?: number | undefined;
    readonly jitter?: "full" | "none" | undefined;
}
interface JobOptions {
    readonly delayMs?: number | undefined;
    readonly priority?: number | undefined;
    readonly deduplicationId?: string | undefined;
    readonly key?: string | undefined;
    readonly maxAttempts?: number | undefined;
    readonly backoff?: QueueBackoff | undefined;
}
interface TransactionOptions {
    readonly transaction?: object | undefined;
}
interface AddOptions extends JobOptions, TransactionOptions {
}
interface ScheduleOptions<Data = unknown> extends Omit<JobOptions, "delayMs"> {
    readonly data: Data;
    readonly cron?: string | undefined;
    readonly timeZone?: string | undefined;
    readonly everyMs?: number | undefined;
    readonly whenMissed?: "latest" | "all" | undefined;
}
interface ScheduleInfo<Data = unknown> {
    readonly name: string;
    readonly data: Data;
    readonly cron: string | undefined;
    readonly timeZone: string | undefined;
    readonly everyMs: number | undefined;
    readonly whenMissed: "latest" | "all";
    readonly nextAtMs: number;
}
type JobStatus = "waiting" | "delayed" | "leased" | "dead" | "completed";
interface JobInfo<Data = unknown> {
    readonly id: string;
    readonly state: JobStatus;
    readonly data: Data;
    readonly key: string | undefined;
    readonly priority: number;
    readonly attempts: number;
    readonly dueAtMs: number | undefined;
    readonly scheduledAtMs: number | undefined;
    readonly isCancelled: boolean;
    readonly progress: unknown;
    readonly result: unknown;
    readonly error: string | undefined;
    readonly lastError?: string | undefined;
    readonly stack?: string | undefined;
    readonly addedAtMs?: number | undefined;
    readonly startedAtMs?: number | undefined;
    readonly finishedAtMs?: number | undefined;
}
interface JobListOptions {
    readonly state: JobStatus;
    readonly limit?: number | undefined;
    readonly after?: string | undefined;
    readonly order?: "ready-first" | "priority" | undefined;
}
interface JobPage<Data = unknown> {
    readonly jobs: JobInfo<Data>[];
    readonly next: string | undefined;
}
interface JobWaitOptions {
    readonly signal?: AbortSignal | undefined;
}
interface NewJob<Data = unknown> extends JobOptions {
    readonly data: Data;
}
interface JobMessage<Data = unknown> {
    readonly value: Data;
    readonly key?: string | null | undefined;
    readonly timestamp?: number | undefined;
}
interface Job<Data = unknown> {
    readonly id: string;
    readonly data: Data;
    readonly key: string | undefined;
    readonly attempt: number;
    readonly token: number;
    readonly scheduledAtMs?: number | undefined;
}
interface JobContext {
    readonly signal: AbortSignal;
    extend(): Promise<void>;
}
interface CompleteOptions {
    readonly transaction: object;
    readonly result?: unknown;
}
interface RunningJobContext extends JobContext {
    progress(value: unknown): Promise<void>;
}
interface FullJobContext extends RunningJobContext {
    complete(options: CompleteOptions): Promise<void>;
}
type FullJobHandler<Data = unknown> = (job: Job<Data>, context: FullJobContext) => unknown;
type RunningJobHandler<Data = unknown> = (job: Job<Data>, context: RunningJobContext) => unknown;
type JobHandler<Data = unknown> = (job: Job<Data>, context: JobContext) => unknown;
interface WorkOptions {
    readonly concurrency?: number | undefined;
    readonly onError?: ((error: unknown, jobId: string | undefined) => unknown) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface QueueWorker extends AsyncDisposable {
    readonly done: Promise<void>;
    close(): Promise<void>;
}
interface QueueCounts {
    readonly waiting: number;
    readonly delayed: number;
    readonly leased: number;
    readonly dead: number;
    readonly completed: number;
}
interface DeadLetter<Data = unknown> {
    readonly id: string;
    readonly data: Data;
    readonly key: string | undefined;
    readonly attempts: number;
    readonly error: string;
}
interface DeadLetterOptions {
    readonly limit?: number | undefined;
    readonly after?: string | undefined;
}
interface QueueStatus {
    readonly name: string;
    readonly workers: number;
    readonly running: number;
    readonly acknowledged: number;
    readonly rejected: number;
    readonly conflicts: number;
    readonly lastError: string | undefined;
}
interface Queue<Data = unknown> extends AsyncDisposable {
    readonly name: string;
    readonly closed: boolean;
    readonly journal: object;
    add(data: Data, options?: AddOptions): Promise<string>;
    addMany(jobs: readonly NewJob<Data>[], options?: TransactionOptions): Promise<string[]>;
    writes(jobs: readonly (NewJob<Data> | JobMessage<Data>)[]): StreamWrite[];
    work(handler: FullJobHandler<Data>, options?: WorkOptions): QueueWorker;
    counts(): Promise<QueueCounts>;
    get(id: string): Promise<JobInfo<Data> | undefined>;
    list(options: JobListOptions): Promise<JobPage<Data>>;
    waitFor(id: string, options?: JobWaitOptions): Promise<JobInfo<Data> | undefined>;
    cancel(id: string): Promise<boolean>;
    promote(id: string): Promise<boolean>;
    pause(): Promise<void>;
    resume(): Promise<void>;
    isPaused(): Promise<boolean>;
    schedule(name: string, options: ScheduleOptions<Data>): Promise<ScheduleInfo<Data>>;
    unschedule(name: string): Promise<boolean>;
    schedules(): Promise<ScheduleInfo<Data>[]>;
    deadLetters(options?: DeadLetterOptions): Promise<DeadLetter<Data>[]>;
    retry(id: string): Promise<boolean>;
    discard(id: string): Promise<boolean>;
    status(): QueueStatus;
    close(): Promise<void>;
}
interface StreamJobStatus {
    readonly name: string;
    readonly lag: number;
    readonly dropped: number;
    readonly deadLetters: number;
    readonly partitions: readonly {
        readonly topic: string;
        readonly partition: number;
        readonly committed: number;
        readonly lag: number;
    }[];
}
interface ConsumeContext<Tx> {
    readonly signal: AbortSignal;
    publish<Items>(target: {
        readonly journal?: object;
        writes(items: Items): readonly StreamWrite[];
    }, items: Items): void;
    with(change: (tx: Tx) => unknown): void;
}
type BrokerErrorCode = "BROKER_CLOSED" | "BROKER_TIMEOUT" | "BROKER_TOO_LARGE" | "BROKER_CORRUPT" | "BROKER_PARTITIONS_CHANGED" | "BROKER_OFFSET_REMOVED" | "BROKER_FENCED" | "BROKER_HANDLER_FAILED" | "BROKER_CANCELLED" | "BROKER_LEASE_EXPIRED";
interface BrokerErrorOptions extends ErrorOptions {
    readonly topic?: string | undefined;
    readonly partition?: number | undefined;
}
declare class BrokerError extends CodedError<BrokerErrorCode> {
    protected static override readonly codePrefix = "BROKER_";
    override readonly name = "BrokerError";
    readonly topic: string | undefined;
    readonly partition: number | undefined;
    constructor(code: BrokerErrorCode, message: string, options?: BrokerErrorOptions);
}
type Page = readonly JournalRecord[];
declare class CompactedLog {
    #private;
    constructor(session: Session<never>, topic: string, partition: number);
    read(options: ReadOptions): AsyncGenerator<Page>;
    earliest(): Promise<number | undefined>;
    compact(tombstoneMs: number, signal: AbortSignal): Promise<number>;
    dropDetached(): Promise<number>;
}
interface NewMessage<V = unknown> {
    readonly key?: string | null | undefined;
    readonly value: V;
    readonly timestamp?: number | undefined;
    readonly id?: string | undefined;
    readonly headers?: Readonly<Record<string, string>> | undefined;
    readonly partition?: number | undefined;
}
interface Message<V = unknown> {
    readonly partition: number;
    readonly offset: number;
    readonly key: string | undefined;
    readonly value: V;
    readonly timestamp: number;
    readonly appendedAt?: number;
    readonly headers: Readonly<Record<string, string>> | undefined;
}
type StartPosition = "earliest" | "latest" | {
    readonly after: number;
} | {
    readonly sinceMs: number;
};
interface Committed {
    readonly offset: number;
    readonly version: number;
    readonly exists: boolean;
}
declare class TopicLog<Tx> {
    readonly session: Session<Tx>;
    readonly name: string;
    readonly partitions: number;
    constructor(session: Session<Tx>, name: string, partitions: number);
    stream(partition: number): string;
    partition(partition: number): CompactedLog;
    membersStream(group: string): string;
    offsetStream(group: string, partition: number): string;
    each<T>(work: (partition: number) => Promise<T>): Promise<T[]>;
    read<V>(partition: number, options: ReadOptions): AsyncGenerator<readonly Message<V>[]>;
    tooLarge(what: string, cause: RangeError, remedy: string): BrokerError;
    resolve(partition: number, position: StartPosition): Promise<number>;
    committed(group: string, partition: number): Promise<Committed>;
    deletion(group: string, partition: number, offset: number): StreamWrite;
    commit(group: string, partition: number, offset: number, expectedVersion?: number): StreamWrite;
    createGroup(group: string, from: StartPosition): Promise<void>;
    registration(group: string): StreamWrite;
    groupNames(): Promise<string[]>;
}
interface ConsumeOptions {
    readonly from?: StartPosition | undefined;
    readonly batchSize?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly maxAttempts?: number | undefined;
    readonly sessionTimeoutMs?: number | undefined;
    readonly whenRemoved?: "fail" | "skip" | undefined;
    readonly onError?: ((error: unknown) => unknown) | undefined;
    readonly signal?: AbortSignal | undefined;
}
type MessageHandler<V, Tx> = (messages: readonly Message<V>[], context: ConsumeContext<Tx>) => unknown;
interface Consumer extends AsyncDisposable {
    readonly ready: Promise<void>;
    readonly done: Promise<void>;
    close(): Promise<void>;
}
interface TopicReadOptions {
    readonly after?: number | undefined;
    readonly sinceMs?: number | undefined;
    readonly follow?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface TopicRetention {
    readonly maxRecords?: number | undefined;
    readonly maxBytes?: number | undefined;
    readonly maxAgeMs?: number | undefined;
    readonly consumed?: boolean | undefined;
}
interface TopicCompaction {
    readonly tombstoneMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface Published {
    readonly added: number;
    readonly offsets: readonly {
        readonly partition: number;
        readonly offset: number;
    }[];
}
interface PartitionOffsets {
    readonly partition: number;
    readonly first: number;
    readonly last: number;
}
interface GroupStatus {
    readonly name: string;
    readonly members: readonly string[];
    readonly lag: number;
    readonly partitions: readonly {
        readonly partition: number;
        readonly owner: string | undefined;
        readonly committed: number;
        readonly lag: number;
    }[];
}
declare class Topic<V = unknown, Tx = Transaction> {
    #private;
    readonly name: string;
    readonly partitions: number;
    readonly journal: object;
    constructor(log: TopicLog<Tx>);
    publish(messages: NewMessage<V> | readonly NewMessage<V>[], options?: {
        readonly signal?: AbortSignal | undefined;
        readonly transaction?: object | undefined;
    }): Promise<Published>;
    writes(messages: NewMessage<V> | readonly NewMessage<V>[]): StreamWrite[];
    read(partition: number, options?: TopicReadOptions): AsyncIterable<readonly Message<V>[]>;
    consume(group: string, handler: MessageHandler<V, Tx>, options?: ConsumeOptions): Consumer;
    offsets(): Promise<PartitionOffsets[]>;
    groups(): Promise<GroupStatus[]>;
    resetGroup(group: string, to: StartPosition, options?: {
        readonly partition?: number | undefined;
    }): Promise<void>;
    deleteGroup(group: string): Promise<boolean>;
    retain(retention: TopicRetention): Promise<number>;
    compact(options?: TopicCompaction): Promise<number>;
}
interface BrokerOptions<Tx = Transaction> {
    readonly journal: Journal<Tx>;
    readonly store?: KeyValueStore | undefined;
    readonly timeoutMs?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface TopicOptions {
    readonly partitions?: number | undefined;
}
interface AssignOptions {
    readonly group: string;
    readonly partitions: number;
    readonly sessionTimeoutMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface TopicInfo {
    readonly name: string;
    readonly partitions: number;
}
interface BrokerStatus {
    readonly closed: boolean;
    readonly topics: readonly string[];
    readonly queues: readonly string[];
    readonly members: number;
}
declare function openBroker<Tx = Transaction>(options: BrokerOptions<Tx>): Promise<Broker<Tx>>;
declare class Broker<Tx = Transaction> implements AsyncDisposable {
    #private;
    constructor(session: Session<Tx>, store?: KeyValueStore, release?: () => Promise<void>);
    get journal(): Journal<Tx>;
    topic<V = unknown>(name: string, options?: TopicOptions): Promise<Topic<V, Tx>>;
    queue<Data = unknown>(name: string, options?: QueueOptions): Promise<Queue<Data>>;
    topics(): Promise<TopicInfo[]>;
    streamJobs(): Promise<StreamJobStatus[]>;
    queues(): Promise<string[]>;
    deleteQueue(name: string): Promise<boolean>;
    finishUpgrade(): Promise<void>;
    assign(options: AssignOptions, handler: PartitionHandler): Promise<void>;
    sibling(): Broker<Tx>;
    status(): BrokerStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
export { ScheduleOptions as $, FullJobContext as A, JobStatus as B, BrokerErrorOptions as C, CompleteOptions as D, AddOptions as E, JobInfo as F, QueueCounts as G, NewJob as H, JobListOptions as I, QueueStatus as J, QueueOptions as K, JobMessage as L, Job as M, JobContext as N, DeadLetter as O, JobHandler as P, ScheduleInfo as Q, JobOptions as R, BrokerErrorCode as S, StreamJobStatus as T, Queue as U, JobWaitOptions as V, QueueBackoff as W, RunningJobContext as X, QueueWorker as Y, RunningJobHandler as Z, MessageHandler as _, TopicInfo as a, NewMessage as b, GroupStatus as c, Topic as d, TransactionOptions as et, TopicCompaction as f, Consumer as g, ConsumeOptions as h, BrokerStatus as i, FullJobHandler as j, DeadLetterOptions as k, PartitionOffsets as l, TopicRetention as m, Broker as n, PartitionHandler as nt, TopicOptions as o, TopicReadOptions as p, QueueRateLimit as q, BrokerOptions as r, openBroker as s, AssignOptions as t, WorkOptions as tt, Published as u, StartPosition as v, ConsumeContext as w, BrokerError as x, Message as y, JobPage as z };
