import { CodedError, TraceContext } from "@ds/internal";
import { KeyValueStore, Transaction } from "@ds/storage";
import { Journal, JournalRecord, StreamWrite } from "@ds/journal";
import { Clock, Timer } from "@ds/clock";
interface SagaIdentity {
    readonly sagaId: string;
}
interface Context<Input, Results> {
    readonly sagaId?: string;
    readonly input: Input;
    readonly results: Results;
}
interface StepContext<Input, Results> extends Context<Input, Results> {
    readonly signal: AbortSignal;
    readonly idempotencyKey: string;
    readonly attempt: number;
}
interface TransactionContext<Input, Results, Tx> extends Context<Input, Results> {
    readonly tx: Tx;
}
interface Outcome<Result> {
    readonly result: Result | undefined;
}
interface RetryPolicy {
    readonly attempts?: number | undefined;
    readonly initialMs?: number | undefined;
    readonly maxMs?: number | undefined;
    readonly when?: ((error: unknown) => boolean) | undefined;
}
type Callback = (context: never) => unknown;
interface StepNode {
    readonly kind: "step" | "transaction";
    readonly name: string;
    readonly run: Callback;
    readonly compensate: Callback | undefined;
    readonly fallback?: Callback | undefined;
    readonly isPivot: boolean;
    readonly retry: RetryPolicy;
    readonly timeoutMs: number;
}
interface SleepNode {
    readonly kind: "sleep";
    readonly name: string;
    readonly durationMs: number | Callback;
}
interface SignalNode {
    readonly kind: "signal";
    readonly name: string;
    readonly timeoutMs: number | undefined;
    readonly check: ((payload: unknown) => unknown) | undefined;
}
interface ChoiceNode {
    readonly kind: "choice";
    readonly name: string;
    readonly choose: Callback;
    readonly branches: Readonly<Record<string, Sequence>>;
}
interface ParallelNode {
    readonly kind: "parallel";
    readonly branches: Readonly<Record<string, Sequence>>;
}
interface SubSagaNode {
    readonly kind: "saga";
    readonly name: string;
    readonly input: Callback;
    readonly saga: string;
    readonly steps: Sequence;
    readonly concurrency?: number | undefined;
}
interface AgainNode {
    readonly kind: "again";
    readonly name: "continue as new";
    readonly input: Callback;
}
type Node = StepNode | SleepNode | SignalNode | ChoiceNode | ParallelNode | SubSagaNode | AgainNode;
type Sequence = readonly Node[];
interface Definition {
    readonly name: string;
    readonly version: number;
    readonly steps: Sequence;
    readonly isOutline?: boolean | undefined;
    readonly farewell?: ((id: string) => StreamWrite) | undefined;
    readonly wholeOf?: ((id: string) => string) | undefined;
}
interface StepOptions<Input, Results, Result, Extra = unknown> {
    readonly run: (context: StepContext<Input, Results> & Extra) => Result | Promise<Result>;
    readonly retry?: RetryPolicy | undefined;
    readonly timeoutMs?: number | undefined;
}
interface ReversibleStepOptions<Input, Results, Result, Extra = unknown> extends StepOptions<Input, Results, Result, Extra> {
    readonly compensate: ((context: StepContext<Input, Results> & Extra & Outcome<Result>) => unknown) | null;
}
type InTime<Tx, Result> = Tx extends Transaction ? never : Promise<Result>;
interface TransactionOptions<Input, Results, Result, Tx, Extra = unknown> {
    readonly run: (context: TransactionContext<Input, Results, Tx> & Extra) => Result | InTime<Tx, Result>;
}
interface ReversibleTransactionOptions<Input, Results, Result, Tx, Extra = unknown> extends TransactionOptions<Input, Results, Result, Tx, Extra> {
    readonly compensate: ((context: TransactionContext<Input, Results, Tx> & Extra & Outcome<Result>) => void | InTime<Tx, void>) | null;
}
interface FallbackOptions<Input, Results, Fallback> {
    readonly catch: (context: Context<Input, Results> & SagaIdentity & {
        readonly error: unknown;
    }) => Fallback;
}
interface FanOutOptions {
    readonly concurrency?: number | undefined;
}
interface SignalOptions<Payload> {
    readonly timeoutMs?: number | undefined;
    readonly check?: ((payload: unknown) => Payload) | undefined;
}
type With<Results, Name extends string, Result> = Results & {
    readonly [Key in Name]: Result;
};
type Branches<From, To> = Readonly<Record<string, (branch: From) => To>>;
type Union<T> = (T extends unknown ? (value: T) => void : never) extends ((value: infer U) => void) ? U : never;
type ResultsOf<B> = {
    [Name in keyof B]: B[Name] extends ((branch: never) => Definition & Typed<never, infer R>) ? R : never;
}[keyof B];
interface Typed<Input, Results> {
    readonly types?: {
        readonly input: (input: Input) => void;
        readonly results: Results;
    };
}
interface Saga<Input = void, Results = object, Tx = Transaction> extends Definition, Typed<Input, Results> {
    step<Name extends string, Result, Fallback>(name: Name, options: ReversibleStepOptions<Input, Results, Result, SagaIdentity> & FallbackOptions<Input, Results, Fallback>): Saga<Input, With<Results, Name, Result | Fallback>, Tx>;
    step<Name extends string, Result>(name: Name, options: ReversibleStepOptions<Input, Results, Result, SagaIdentity>): Saga<Input, With<Results, Name, Result>, Tx>;
    transaction<Name extends string, Result>(name: Name, options: ReversibleTransactionOptions<Input, Results, Result, Tx, SagaIdentity>): Saga<Input, With<Results, Name, Result>, Tx>;
    pivot<Name extends string, Result>(name: Name, options: StepOptions<Input, Results, Result, SagaIdentity>): DecidedSaga<Input, With<Results, Name, Result>, Tx>;
    sleep(name: string, durationMs: number | ((context: Context<Input, Results>) => number)): Saga<Input, Results, Tx>;
    signal<Name extends string, Payload = unknown>(name: Name, options?: SignalOptions<Payload>): Saga<Input, With<Results, Name, Payload | undefined>, Tx>;
    parallel<B extends Branches<Saga<Input, Results, Tx>, Saga<Input, object, Tx>>>(branches: B): Saga<Input, Results & Union<ResultsOf<B>>, Tx>;
    parallel<Name extends string, Item, InnerResults>(name: Name, saga: Saga<Item, InnerResults, Tx>, items: (context: Context<Input, Results> & SagaIdentity) => readonly Item[], options?: FanOutOptions): Saga<Input, With<Results, Name, readonly InnerResults[]>, Tx>;
    parallel<Name extends string, Item, InnerResults>(name: Name, saga: Saga<Item, InnerResults>, items: (context: Context<Input, Results> & SagaIdentity) => readonly Item[], options?: FanOutOptions): Saga<Input, With<Results, Name, readonly InnerResults[]>, Tx>;
    choice<Name extends string, B extends Branches<Saga<Input, Results, Tx>, Saga<Input, object, Tx>>>(name: Name, choose: (context: Context<Input, Results>) => keyof B & string, branches: B): Saga<Input, With<Results, Name, keyof B & string> & Partial<Union<ResultsOf<B>>>, Tx>;
    include<Name extends string, InnerInput, InnerResults>(name: Name, saga: Saga<InnerInput, InnerResults, Tx>, input: (context: Context<Input, Results>) => InnerInput): Saga<Input, With<Results, Name, InnerResults>, Tx>;
    include<Name extends string, InnerInput, InnerResults>(name: Name, saga: Saga<InnerInput, InnerResults>, input: (context: Context<Input, Results>) => InnerInput): Saga<Input, With<Results, Name, InnerResults>, Tx>;
    continueAsNew(input: (context: Context<Input, Results>) => Input): Saga<Input, Results, Tx>;
}
interface DecidedSaga<Input, Results, Tx = Transaction> extends Definition, Typed<Input, Results> {
    step<Name extends string, Result, Fallback>(name: Name, options: StepOptions<Input, Results, Result, SagaIdentity> & FallbackOptions<Input, Results, Fallback>): DecidedSaga<Input, With<Results, Name, Result | Fallback>, Tx>;
    step<Name extends string, Result>(name: Name, options: StepOptions<Input, Results, Result, SagaIdentity>): DecidedSaga<Input, With<Results, Name, Result>, Tx>;
    transaction<Name extends string, Result>(name: Name, options: TransactionOptions<Input, Results, Result, Tx, SagaIdentity>): DecidedSaga<Input, With<Results, Name, Result>, Tx>;
    sleep(name: string, durationMs: number | ((context: Context<Input, Results>) => number)): DecidedSaga<Input, Results, Tx>;
    signal<Name extends string, Payload = unknown>(name: Name, options?: SignalOptions<Payload>): DecidedSaga<Input, With<Results, Name, Payload | undefined>, Tx>;
    parallel<B extends Branches<DecidedSaga<Input, Results, Tx>, DecidedSaga<Input, object, Tx>>>(branches: B): DecidedSaga<Input, Results & Union<ResultsOf<B>>, Tx>;
    parallel<Name extends string, Item, InnerResults>(name: Name, saga: Saga<Item, InnerResults, Tx>, items: (context: Context<Input, Results> & SagaIdentity) => readonly Item[], options?: FanOutOptions): DecidedSaga<Input, With<Results, Name, readonly InnerResults[]>, Tx>;
    parallel<Name extends string, Item, InnerResults>(name: Name, saga: Saga<Item, InnerResults>, items: (context: Context<Input, Results> & SagaIdentity) => readonly Item[], options?: FanOutOptions): DecidedSaga<Input, With<Results, Name, readonly InnerResults[]>, Tx>;
    include<Name extends string, InnerInput, InnerResults>(name: Name, saga: Saga<InnerInput, InnerResults, Tx>, input: (context: Context<Input, Results>) => InnerInput): DecidedSaga<Input, With<Results, Name, InnerResults>, Tx>;
    include<Name extends string, InnerInput, InnerResults>(name: Name, saga: Saga<InnerInput, InnerResults>, input: (context: Context<Input, Results>) => InnerInput): DecidedSaga<Input, With<Results, Name, InnerResults>, Tx>;
    choice<Name extends string, B extends Branches<DecidedSaga<Input, Results, Tx>, DecidedSaga<Input, object, Tx>>>(name: Name, choose: (context: Context<Input, Results>) => keyof B & string, branches: B): DecidedSaga<Input, With<Results, Name, keyof B & string> & Partial<Union<ResultsOf<B>>>, Tx>;
    continueAsNew(input: (context: Context<Input, Results>) => Input): DecidedSaga<Input, Results, Tx>;
}
interface RecordedError {
    readonly name: string;
    readonly message: string;
    readonly stack?: string;
}
type Ending = "completed" | "compensated" | "abandoned";
type Consequence = {
    readonly verdict: "retry";
    readonly atMs: number;
} | {
    readonly verdict: "compensate";
} | {
    readonly verdict: "park";
};
type SagaEvent = {
    readonly type: "started";
    readonly saga: string;
    readonly version: number;
    readonly input: unknown;
    readonly atMs: number;
    readonly by: string;
    readonly round?: number;
    readonly firstInput?: unknown;
    readonly run?: string;
    readonly key?: string;
    readonly keys?: Readonly<Record<string, readonly string[]>>;
} | {
    readonly type: "ended";
    readonly step: string;
    readonly result?: unknown;
    readonly kept?: true;
} | ({
    readonly type: "failed";
    readonly step: string;
    readonly error: RecordedError;
    readonly refused?: true;
} & Consequence) | {
    readonly type: "caught";
    readonly step: string;
    readonly error: RecordedError;
    readonly refused?: true;
    readonly result?: unknown;
} | {
    readonly type: "compensated";
    readonly step: string;
} | ({
    readonly type: "compensation-failed";
    readonly step: string;
    readonly error: RecordedError;
} & Consequence) | {
    readonly type: "chosen";
    readonly step: string;
    readonly branch: string;
} | {
    readonly type: "entered";
    readonly step: string;
    readonly input: unknown;
    readonly concurrency?: number;
} | {
    readonly type: "left";
    readonly step: string;
} | {
    readonly type: "waiting";
    readonly step: string;
    readonly untilMs: number;
} | {
    readonly type: "woke";
    readonly step: string;
} | {
    readonly type: "signalled";
    readonly name: string;
    readonly payload?: unknown;
    readonly key?: string;
    readonly restart?: {
        readonly input?: unknown;
    };
} | {
    readonly type: "received";
    readonly step: string;
} | {
    readonly type: "signal-sent";
    readonly name: string;
    readonly payload?: unknown;
    readonly key?: string;
    readonly restart?: {
        readonly input?: unknown;
    };
} | {
    readonly type: "signal-checked";
    readonly name: string;
    readonly error?: RecordedError;
} | {
    readonly type: "cancelled";
    readonly reason: string;
} | {
    readonly type: "resumed";
    readonly atMs: number;
    readonly by: string;
    readonly quarantined?: true;
} | {
    readonly type: "queued";
    readonly steps: readonly string[];
} | {
    readonly type: "admitted";
} | {
    readonly type: "stranded";
    readonly reason: string;
} | {
    readonly type: "retried";
} | {
    readonly type: "skipped";
    readonly step: string;
    readonly result?: unknown;
} | {
    readonly type: "abandoned";
    readonly reason: string;
    readonly atMs: number;
} | {
    readonly type: "finished";
    readonly ending: Ending;
    readonly atMs: number;
};
type SignalEvent = Extract<SagaEvent, {
    readonly type: "signalled" | "signal-sent";
}>;
type RunId = string;
type CarriedKeys = Readonly<Record<RunId, readonly string[]>>;
declare class RequestKeys {
    #private;
    constructor(carried?: CarriedKeys);
    add(key: string, run: RunId): void;
    find(key: string): RunId | undefined;
    carried(unread: ReadonlySet<string | undefined>): CarriedKeys | undefined;
}
declare const sagaRules: {
    undoOrder: (steps: Sequence) => Iterable<Node>;
    mayTurnBack: (isPastPivot: boolean, isPivotRunning: boolean) => boolean;
    needsUndoing: (isRefused: boolean, isUnclear: boolean) => boolean;
    awaitsRunningSteps: () => boolean;
    goesOver: (isTaken: boolean) => boolean;
};
type SagaRules = typeof sagaRules;
type Results = Readonly<Record<string, unknown>>;
declare class StepResults {
    #private;
    add(name: string, value: unknown): void;
    get(name: string): unknown;
    snapshot(): Results;
    copy(): Results;
}
interface Scope {
    readonly prefix: string;
    readonly input: unknown;
    readonly results: StepResults;
    readonly concurrency: number | undefined;
    readonly cursors: Map<Sequence, Cursor>;
}
interface Cursor {
    readonly nodes: Sequence;
    next: number;
    open: Sequence;
}
interface Call {
    readonly step: string;
    readonly node: StepNode;
    readonly scope: Scope;
    readonly attempts: number;
    readonly atMs: number;
}
type Effect = {
    readonly do: "run" | "compensate";
} & Call;
type Action = ({
    readonly do: "run";
} & Call) | ({
    readonly do: "compensate";
} & Call) | {
    readonly do: "settle";
    readonly step: string;
    readonly node: StepNode;
} | {
    readonly do: "begin";
    readonly step: string;
    readonly node: Node;
    readonly scope: Scope;
} | {
    readonly do: "wait";
    readonly step: string;
    readonly atMs: number | undefined;
} | {
    readonly do: "receive" | "leave";
    readonly step: string;
} | {
    readonly do: "ask";
    readonly step: string;
    readonly node: Node | undefined;
    readonly error: RecordedError;
} | {
    readonly do: "finish";
    readonly ending: Ending;
};
interface Attempts {
    readonly attempts: number;
    readonly atMs: number;
    readonly parked?: RecordedError | undefined;
}
type StepState = {
    readonly status: "waiting";
    readonly atMs: number;
} | {
    readonly status: "entered";
} | {
    readonly status: "ended";
    readonly branch?: string;
    readonly caught?: "refused" | "unclear";
} | ({
    readonly status: "failed";
    readonly isUnclear: boolean;
} & Attempts) | {
    readonly status: "running";
    readonly isUnclear: boolean;
    readonly parked?: RecordedError | undefined;
} | {
    readonly status: "undone";
};
type Event<Type extends SagaEvent["type"]> = Extract<SagaEvent, {
    readonly type: Type;
}>;
declare class RunCore {
    #private;
    definition: Definition;
    readonly id: string;
    round: number;
    run: RunId;
    keys: RequestKeys | undefined;
    firstInput: unknown;
    startedAtMs: number;
    owner: string | undefined;
    direction: "forward" | "backward";
    cause: RecordedError | undefined;
    ending: Ending | undefined;
    endedAtMs: number;
    isPastPivot: boolean;
    stranded: RecordedError | undefined;
    trace: TraceContext | undefined;
    readonly rules: SagaRules;
    readonly steps: Map<string, StepState>;
    readonly undoing: Map<string, Attempts>;
    readonly scopes: Map<string, Scope>;
    readonly signals: Map<string, Event<"signalled">>;
    readonly successor: Definition;
    signalLength: number;
    readonly unchecked: Event<"signal-sent">[];
    readonly queued: Set<string>;
    isQuarantined: boolean;
    constructor(definition: Definition, id: string, rules?: SagaRules, successor?: Definition);
    get hasStarted(): boolean;
    get input(): unknown;
    get results(): Readonly<Record<string, unknown>>;
    get suspectLimit(): number | undefined;
    excused(effect: Pick<Action, "do"> & {
        readonly step: string;
    }): number;
    unread(): readonly SignalEvent[];
    get hasReadSignal(): boolean;
    carriedKeys(unread: readonly SignalEvent[]): {
        keys: CarriedKeys;
    } | undefined;
    next(): readonly Action[];
    nextUnlessStranded(): readonly Action[];
    apply(event: SagaEvent): void;
}
type State = "ready" | "asleep" | "waiting" | "parked" | "ended";
interface IndexState {
    readonly state: State;
    readonly atMs: number;
    readonly owner?: string | undefined;
}
type StepProgress = "ended" | "running" | "waiting" | "failed" | "parked" | "undone";
interface SagaProgress {
    readonly steps: Readonly<Record<string, StepProgress>>;
    readonly direction?: "forward" | "backward" | undefined;
}
declare function toMermaid(saga: Definition, status?: SagaProgress): string;
interface Entry extends IndexState {
    readonly id: string;
}
interface ListOptions$1 {
    readonly state: State;
    readonly untilMs?: number | undefined;
    readonly after?: Entry | undefined;
    readonly limit: number;
    readonly owners?: readonly string[] | undefined;
}
interface RunIndex<Tx> {
    readonly isAsynchronous?: boolean | undefined;
    move(tx: Tx, id: string, from: IndexState | undefined, to: IndexState): void | Promise<void>;
    remove(entry: Entry): Promise<void>;
    keepResult(tx: Tx, id: string, step: string, result: unknown): void | Promise<void>;
    result(id: string, step: string): unknown;
    list(options: ListOptions$1): readonly Entry[] | Promise<readonly Entry[]>;
}
type SagaErrorCode = "SAGA_COMPENSATED" | "SAGA_ABANDONED" | "SAGA_PARKED" | "SAGA_ID_TAKEN" | "SAGA_NOT_FOUND" | "SAGA_UNKNOWN_DEFINITION" | "SAGA_DEFINITION_CHANGED" | "SAGA_HISTORY_MISMATCH" | "SAGA_NOT_POSSIBLE" | "SAGA_CLOSED";
interface SagaErrorOptions extends ErrorOptions {
    readonly id?: string | undefined;
    readonly step?: string | undefined;
}
declare class SagaError extends CodedError<SagaErrorCode> {
    protected static override readonly codePrefix = "SAGA_";
    override readonly name = "SagaError";
    readonly id: string | undefined;
    readonly step: string | undefined;
    constructor(code: SagaErrorCode, message: string, options?: SagaErrorOptions);
}
declare class Definitions {
    #private;
    constructor(sagas: readonly Definition[]);
    merge(newer: Definitions): void;
    get titles(): readonly string[];
    get nameCount(): number;
    hasName(name: string): boolean;
    find(name: string, version: number): Definition | undefined;
    load<Tx>(journal: Journal<Tx>, name: string, version: number, id: string): Promise<Definition>;
    storedVersions<Tx>(journal: Journal<Tx>, name: string): Promise<readonly number[]>;
    get(name: string, version: number, id?: string): Definition;
    unknown(name: string, version: number, id?: string): SagaError;
    newest(definition: Definition): Definition;
    check<Tx>(journal: Journal<Tx>): Promise<void>;
}
declare class Deadline implements Timer {
    #private;
    readonly atMs: number;
    readonly fire: () => void;
    constructor(owner: Deadlines, atMs: number, fire: () => void);
    cancel(): void;
}
declare class Deadlines {
    #private;
    constructor(clock: Clock);
    set(delayMs: number, fire: () => void): Timer;
    remove(deadline: Deadline): void;
}
interface AttemptListener {
    ended(attempt: Attempt, result: unknown): void;
    failed(attempt: Attempt, error: unknown): void;
    stuck(attempt: Attempt): void;
}
declare class Attempt {
    #private;
    readonly key: string;
    readonly action: Effect;
    readonly round: number;
    constructor(key: string, round: number, action: Effect, deadlines: Deadlines, listener: AttemptListener);
    static traceOf(context: object): TraceContext | undefined;
    stop(reason: unknown): void;
    resumeWatching(): void;
    forget(reason: unknown): void;
    call(core: RunCore): Promise<void>;
}
type Together<Tx> = (tx: Tx) => void | Promise<void>;
interface ReplacedRun {
    readonly run: RunId;
    readonly ending: Ending;
    readonly endedAtMs: number;
    readonly cause?: RecordedError;
    readonly results?: unknown;
    readonly next: RunId;
    readonly passedOn: readonly string[];
}
declare class ReplacedRuns<Tx> {
    #private;
    constructor(journal: Journal<Tx>);
    writeFor(id: string, runs: readonly ReplacedRun[]): StreamWrite;
    find(id: string, matches: (run: ReplacedRun) => boolean): Promise<ReplacedRun | undefined>;
    since(id: string, runs: readonly RunId[]): Promise<Map<RunId, ReplacedRun>>;
    trim(id: string): Promise<void>;
    remove(id: string): Promise<void>;
}
type NextTime = (afterMs: number) => number | Date | null | undefined;
interface Creation {
    readonly journalMs: number;
    readonly workerMs: number;
}
declare class Seals<Tx> {
    #private;
    readonly isInEntry: boolean;
    constructor(journal: Journal<Tx>, index: RunIndex<Tx>);
    guardOf(id: string): string;
    last(id: string): Promise<JournalRecord | undefined>;
    seal(id: string, last: JournalRecord | undefined, data: unknown): Promise<boolean>;
    release(id: string, version: number): Promise<void>;
    guard(id: string, writes: readonly StreamWrite[]): Promise<StreamWrite[] | undefined>;
}
interface HistoryStoreOptions<Tx> {
    readonly journal: Journal<Tx>;
    readonly index: RunIndex<Tx>;
    readonly definitions: Definitions;
    readonly clock: Clock;
    readonly rules: SagaRules;
    readonly services: ReadonlySet<string>;
    readonly isShared: boolean;
}
interface TogetherWith<Tx> {
    readonly with?: Together<Tx> | undefined;
    readonly move?: {
        readonly from: IndexState | undefined;
        readonly to: IndexState;
    } | undefined;
    readonly notifications?: readonly StreamWrite[] | undefined;
    readonly once?: boolean | undefined;
    readonly trace?: TraceContext | undefined;
    readonly stream?: string | undefined;
}
interface Replayed {
    readonly core: RunCore;
    readonly version: number;
}
interface RecordedEvent {
    readonly event: SagaEvent;
    readonly record: JournalRecord;
}
declare class HistoryStore<Tx> {
    #private;
    lastError: unknown;
    readonly seals: Seals<Tx> | undefined;
    readonly replaced: ReplacedRuns<Tx>;
    constructor(options: HistoryStoreOptions<Tx>);
    get journal(): Journal<Tx>;
    readonly recordError: (error: unknown) => void;
    close(): void;
    blank(definition: Definition, id: string): RunCore;
    last(stream?: string): Promise<JournalRecord | undefined>;
    lastIdle(): Promise<string | undefined>;
    leaveIdle(by: string): Promise<void>;
    version(id: string): Promise<number>;
    append(id: string, version: number, events: readonly SagaEvent[], options?: TogetherWith<Tx>): Promise<number>;
    appendUnreplayed(id: string, version: number, event: SagaEvent, move: TogetherWith<Tx>["move"]): Promise<void>;
    pause(error: unknown): Promise<void>;
    scheduledSince(name: string): Promise<Creation>;
    remove(id: string, endedAtMs: number, claim: (() => Promise<boolean>) | undefined, isInTime: () => boolean): Promise<boolean>;
    deleteEnded(id: string, endedAtMs: number, isInTime: () => boolean): Promise<boolean>;
    nameOf(id: string): Promise<string | undefined>;
    isChoreography(id: string): Promise<boolean>;
    read(id: string, after?: number): AsyncGenerator<RecordedEvent>;
    cache(core: RunCore, version: number): void;
    resume(id: string): Promise<Replayed>;
    definition(name: string, version: number, id: string): Promise<Definition>;
    versions(name: string): Promise<readonly number[]>;
    replay(id: string, from?: Replayed): Promise<Replayed>;
    follow(id: string, signal: AbortSignal): AsyncGenerator<RunCore>;
}
interface Ownership {
    readonly name: string;
    readonly names?: readonly string[];
    readonly scanned?: readonly string[];
    holdsLease(): boolean;
    workersWith(saga: string): readonly string[];
    isLongGone(owner: string | undefined): boolean;
    admits?(owner: string): boolean;
    queueFor?(saga: string): Promise<string>;
    join(): Promise<void>;
    currentOwnerOf(core: RunCore): string | undefined;
    notificationFor(core: RunCore): StreamWrite | undefined;
    ranUntilMs(owner: string | undefined): number;
    close(isCutOff: boolean): Promise<void>;
}
interface MembershipOptions<Tx> {
    readonly journal: Journal<Tx>;
    readonly clock: Clock;
    readonly leaseMs: number;
    readonly sagas: () => readonly string[];
    readonly newName: () => Promise<string>;
    readonly onChange: () => void;
    readonly onNotified: (id: string) => void;
    readonly isNeeded: (name: string) => Promise<boolean>;
    readonly onError: (error: unknown) => void;
}
interface RunDependencies<Tx> {
    readonly clock: Clock;
    readonly random: () => number;
    readonly histories: HistoryStore<Tx>;
    readonly index: RunIndex<Tx>;
    readonly deadlines: Deadlines;
    readonly ownership: Pick<Ownership, "name" | "notificationFor" | "admits">;
    readonly reserve: (run: ActiveRun<Tx>) => boolean;
}
interface Committed {
    readonly core: RunCore;
    readonly indexState: IndexState;
}
type RunOutcome = {
    readonly type: "ready";
} | ({
    readonly type: "committed";
    readonly isNewRound: boolean;
    readonly replaced: readonly ReplacedRun[];
} & Committed) | {
    readonly type: "runnable";
    readonly due: readonly Effect[];
    readonly wakeAtMs: number;
} | {
    readonly type: "unloaded";
    readonly wakeAtMs: number;
} | {
    readonly type: "failed";
    readonly error: unknown;
};
type EventProducer = (core: RunCore) => readonly SagaEvent[];
interface Succession {
    readonly core: RunCore;
    readonly events: readonly SagaEvent[];
}
interface ReceiptWrites {
    readonly stream: string;
    writes(): readonly StreamWrite[];
}
interface PendingEvent {
    readonly produce: EventProducer;
    readonly starts?: Definition | undefined;
    readonly succeed?: ((ended: RunCore) => Succession | undefined) | undefined;
    readonly onApplied?: ((core: RunCore, hasEvents: boolean) => void) | undefined;
    readonly receipt?: ReceiptWrites | undefined;
    readonly resolve?: () => void;
    readonly reject?: (error: unknown) => void;
}
declare class ActiveRun<Tx> implements AttemptListener {
    #private;
    readonly id: string;
    constructor(deps: RunDependencies<Tx>, id: string, report: (outcome: RunOutcome) => void, blank?: RunCore);
    get committed(): Committed | undefined;
    get hasHistory(): boolean;
    get definition(): Definition | undefined;
    get mayHaveRun(): boolean;
    enqueue(pending: PendingEvent): void;
    invalidate(): void;
    advance(): RunOutcome | undefined;
    get suspectLimit(): number | undefined;
    recordQuarantine(): boolean;
    recordAdmission(): boolean;
    start(action: Effect): void;
    suspend(wakeAtMs: number, isHeld?: boolean): RunOutcome | undefined;
    yield(isClosing: boolean): RunOutcome | undefined;
    halt(reason: unknown): void;
    ended(attempt: Attempt, value: unknown): void;
    failed(attempt: Attempt, error: unknown): void;
    stuck(attempt: Attempt): void;
}
interface RunReference {
    readonly run: RunId;
    readonly signalKey?: string | undefined;
}
interface Start {
    readonly definition: Definition;
    readonly input: unknown;
    readonly by: string;
    readonly atMs: number;
    readonly reuseId: boolean;
}
interface Signal {
    readonly name: string;
    readonly payload?: unknown;
}
interface StartOrSignal {
    readonly start?: Start | undefined;
    readonly signal?: Signal | undefined;
    readonly idempotencyKey?: string | undefined;
    readonly trace?: TraceContext | undefined;
}
interface Accepted extends RunReference {
    readonly isNew: boolean;
    readonly hasEvents: boolean;
}
interface Receipt {
    readonly stream: string;
    writes(accepted: Accepted): readonly StreamWrite[];
}
interface SagaExecutorOptions<Tx> {
    readonly histories: HistoryStore<Tx>;
    readonly definitions: Definitions;
    readonly index: RunIndex<Tx>;
    readonly clock: Clock;
    readonly random: () => number;
    readonly maxRunning: number;
    readonly retentionMs: number;
    readonly shared?: Pick<MembershipOptions<Tx>, "journal" | "leaseMs" | "sagas"> | undefined;
}
declare class SagaExecutor<Tx> {
    #private;
    readonly histories: HistoryStore<Tx>;
    readonly clock: Clock;
    readonly random: () => number;
    constructor(options: SagaExecutorOptions<Tx>);
    get name(): string;
    get running(): number;
    find(id: string): ActiveRun<Tx> | undefined;
    open(): Promise<void>;
    resumeRunnable(): Promise<void>;
    get isShared(): boolean;
    canRun(definition: Pick<Definition, "name" | "version">): boolean;
    ownerFor(outline: Definition, id: string): Promise<string>;
    startOrSignal(id: string, request: StartOrSignal, receipt?: Receipt): Promise<Accepted>;
    submit(id: string, event: (core: RunCore) => SagaEvent): Promise<void>;
    result(id: string, reference: RunReference | undefined, signal: AbortSignal | undefined): Promise<unknown>;
    close(graceMs: number): Promise<void>;
    abandonStranded(id: string, event: SagaEvent & {
        readonly atMs: number;
    }): Promise<boolean>;
}
interface SagaRequest {
    readonly id: string;
    readonly start?: {
        readonly saga: string;
        readonly version?: number;
        readonly input: unknown;
        readonly reuseId: boolean;
    };
    readonly signal?: {
        readonly name: string;
        readonly payload?: unknown;
    };
    readonly key?: string | undefined;
    readonly requestId?: string;
    readonly origin?: string;
    readonly atMs?: number;
}
interface RunStatus {
    readonly id: string;
    readonly saga: string;
    readonly version: number;
    readonly state: State;
    readonly direction: "forward" | "backward";
    readonly ending: Ending | undefined;
    readonly cause: RecordedError | undefined;
    readonly round: number;
    readonly startedAtMs: number;
    readonly input: unknown;
    readonly results: Readonly<Record<string, unknown>>;
    readonly steps: Readonly<Record<string, StepProgress>>;
    readonly parked: readonly {
        readonly step: string;
        readonly error: RecordedError;
    }[];
}
declare function replay(saga: Definition, history: readonly SagaEvent[]): RunStatus;
interface StepSpan {
    readonly step: string;
    readonly number: number;
    readonly startMs: number;
    readonly endMs: number;
}
interface Run<Results> {
    readonly id: string;
    readonly requestId?: string;
    result(options?: WaitOptions): Promise<Results>;
}
type RequestReceipt = {
    readonly status: "applied";
} | {
    readonly status: "refused";
    readonly error: SagaError;
};
interface SagaName {
    readonly name: string;
    readonly version?: number | undefined;
}
interface SendSignalOptions {
    readonly transaction?: object | undefined;
    readonly idempotencyKey?: string | undefined;
}
interface StartOptions extends Pick<SendSignalOptions, "transaction"> {
    readonly reuseId?: boolean | undefined;
}
interface SignalWithStartOptions<Input = unknown> extends StartOptions, SendSignalOptions {
    readonly input?: Input | undefined;
    readonly name: string;
    readonly payload?: unknown;
}
interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
}
interface CloseOptions {
    readonly graceMs?: number | undefined;
}
type HistoryEntry = SagaEvent & {
    readonly number: number;
    readonly recordedAt: number;
};
interface HistoryOptions {
    readonly after?: number | undefined;
}
interface ListOptions {
    readonly state: State;
    readonly after?: Entry | undefined;
    readonly limit?: number | undefined;
}
declare class Sagas<Tx = Transaction> implements AsyncDisposable {
    #private;
    constructor(executor: SagaExecutor<Tx>, definitions: Definitions, index: RunIndex<Tx>, release: () => Promise<void>);
    start<Input, Results>(saga: Definition & Typed<Input, Results>, id: string, ...[input]: undefined extends Input ? [
        input?: Input
    ] : [
        input: Input
    ]): Promise<Run<Results>>;
    start<Input, Results>(saga: Definition & Typed<Input, Results>, id: string, input: NoInfer<Input>, options: StartOptions | undefined): Promise<Run<Results>>;
    static startCausedBy<Tx>(sagas: Sagas<Tx>, cause: TraceContext | undefined, saga: Definition, id: string, input: unknown): Promise<void>;
    startByName(saga: string | SagaName, id: string, input?: unknown, options?: StartOptions): Promise<Run<unknown>>;
    signalWithStart<Input = unknown, Results = unknown>(saga: (Definition & Typed<Input, Results>) | string | SagaName, id: string, options: SignalWithStartOptions<NoInfer<Input>>): Promise<Run<Results>>;
    receipt(id: string, request: string, options?: WaitOptions): Promise<RequestReceipt | undefined>;
    static applyRequest<Tx>(sagas: Sagas<Tx>, { id, start: wanted, signal: sent, key }: SagaRequest, receipt: Receipt): Promise<Accepted>;
    schedule<Input>(saga: Definition & Typed<Input, unknown>, name: string, next: NextTime, ...input: undefined extends Input ? [
        input?: Input
    ] : [
        input: Input
    ]): Promise<() => void>;
    result(id: string, options?: WaitOptions): Promise<unknown>;
    signal(id: string, name: string, payload?: unknown, options?: SendSignalOptions): Promise<void>;
    cancel(id: string, reason?: string): Promise<void>;
    retry(id: string): Promise<void>;
    skip(id: string, step: string, result?: unknown): Promise<void>;
    compensate(id: string, reason?: string): Promise<void>;
    abandon(id: string, reason?: string): Promise<void>;
    describe(id: string): Promise<RunStatus>;
    history(id: string, options?: HistoryOptions): AsyncGenerator<HistoryEntry>;
    timeline(id: string): Promise<readonly StepSpan[]>;
    list(options: ListOptions): Promise<readonly Entry[]>;
    status(): {
        readonly running: number;
        readonly trouble: unknown;
    };
    close(options?: CloseOptions): Promise<void>;
    show(id: string): Promise<RunStatus>;
    giveUp(id: string, reason?: string): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
export { FallbackOptions as A, Context as B, StepProgress as C, RecordedError as D, Ending as E, SignalOptions as F, StepContext as G, Outcome as H, StepOptions as I, TransactionContext as K, TransactionOptions as L, ReversibleStepOptions as M, ReversibleTransactionOptions as N, SagaEvent as O, Saga as P, Typed as R, SagaProgress as S, State as T, RetryPolicy as U, Definition as V, SagaIdentity as W, SagaError as _, RequestReceipt as a, Entry as b, Sagas as c, StartOptions as d, WaitOptions as f, NextTime as g, replay as h, ListOptions as i, FanOutOptions as j, DecidedSaga as k, SendSignalOptions as l, RunStatus as m, HistoryEntry as n, Run as o, StepSpan as p, HistoryOptions as r, SagaName as s, CloseOptions as t, SignalWithStartOptions as u, SagaErrorCode as v, toMermaid as w, RunIndex as x, SagaErrorOptions as y, With as z };
