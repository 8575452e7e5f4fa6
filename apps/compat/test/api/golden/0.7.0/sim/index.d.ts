import { A as oneWay, B as NetworkOptions, C as Partition, D as halves, E as drawPartition, F as NodeFactory, G as SimulationErrorOptions, H as TraceEvent, I as NodeHandle, L as NodeState, M as FlapOptions, N as NetworkCounts, O as isolateOne, P as NodeEnvironment, R as SimNode, S as PARTITION_KINDS, T as bridge, U as SimulationError, V as MachineClock, W as SimulationErrorCode, _ as WorldOptions, a as explore, b as ScheduledStep, c as Exploration, d as Shrunk, f as failureSignature, g as WorldCounts, h as WaitOptions, i as collectFailures, j as Link, k as majoritiesRing, l as Failure, m as World, n as ExploreSettings, o as SeedOptions, p as shrink, r as Scenario, s as ArtifactListener, t as ExploreOptions, u as ShrinkOptions, v as Schedule, w as PartitionKind, x as ScheduledWorld, y as ScheduleOptions, z as LinkOptions } from "./explore-Li0adswH.js";
import { n as CaughtBug, r as findPlantedBug, t as Catch } from "./mutation-test-BRu2--XM.js";
import { a as Loss, c as DiskFault, d as DelayRange, f as Latency, g as seededRandom, h as drawOne, i as SimDiskOptions, l as DiskOperation, m as drawInteger, n as DiskStatus, o as Survival, p as Random, r as SimDisk, s as DiskCall, t as DiskCopy, u as DiskOptions } from "./disk-CL43ADQh.js";
import { n as SoakResult, r as soak, t as SoakOptions } from "./soak-Bs7V_h83.js";
import { NodeId } from "@ds/transport";
interface Operation<Input, Output> {
    readonly input: Input;
    readonly output: Output | undefined;
    readonly callAt: number;
    readonly returnAt: number | undefined;
    readonly process?: string | number | undefined;
}
interface Call<Output> {
    returned(output: Output): void;
    hadNoEffect(): void;
}
declare class History<Input, Output> {
    #private;
    call(input: Input, process?: string | number): Call<Output>;
    get operations(): readonly Operation<Input, Output>[];
}
interface Strength {
    readonly operations: number;
    readonly unknownOutcomes: number;
    readonly ambiguousShare: number;
    readonly maxConcurrency: number;
    readonly contention: number;
}
interface Floor {
    readonly minOperations?: number;
    readonly minContention?: number;
    readonly maxAmbiguousShare?: number;
}
declare function strengthOf(history: readonly Operation<unknown, unknown>[]): Strength;
declare function checkStrength({ operations, contention, ambiguousShare }: Strength, floor: Floor): void;
interface AggregateOptions {
    readonly floor?: Floor;
}
interface AggregateResult {
    readonly verdict: "valid" | "violated";
    readonly strength: Strength;
    readonly violations: readonly AggregateViolation[];
}
interface AggregateViolation {
    readonly operation: number;
    readonly message: string;
}
type SetInput = {
    readonly kind: "add";
    readonly element: string | number;
} | {
    readonly kind: "read";
};
interface SetOutput {
    readonly elements?: Iterable<string | number>;
}
declare function checkSet(history: readonly Operation<SetInput, SetOutput>[], options?: AggregateOptions): AggregateResult;
type CounterInput = {
    readonly kind: "add";
    readonly amount: number;
} | {
    readonly kind: "read";
};
interface CounterOutput {
    readonly value?: number;
}
declare function checkCounter(history: readonly Operation<CounterInput, CounterOutput>[], given?: AggregateOptions & {
    readonly initial?: number;
}): AggregateResult;
type BankInput = {
    readonly kind: "transfer";
    readonly from: string;
    readonly to: string;
    readonly amount: number;
} | {
    readonly kind: "read";
};
interface BankOutput {
    readonly balances?: Readonly<Record<string, number>>;
}
declare function checkBank(history: readonly Operation<BankInput, BankOutput>[], given: AggregateOptions & {
    readonly total: number;
    readonly allowNegative?: boolean;
}): AggregateResult;
declare function checkUniqueIds(history: readonly Operation<unknown, {
    readonly id: string | number | bigint;
}>[], options?: AggregateOptions): AggregateResult;
interface Observation {
    readonly atMs: number;
    readonly node: string;
    readonly state: string;
}
interface ConvergenceOptions {
    readonly quietAtMs: number;
    readonly withinMs: number;
    readonly nodes?: readonly string[];
    readonly minStates?: number;
}
interface ConvergenceResult {
    readonly verdict: "converged" | "violated";
    readonly strength: {
        readonly observations: number;
        readonly replicas: number;
        readonly states: number;
    };
    readonly divergedForMs: number;
    readonly violation?: {
        readonly message: string;
        readonly states: ReadonlyMap<string, string>;
    };
}
declare function checkConvergence(observations: readonly Observation[], options: ConvergenceOptions): ConvergenceResult;
interface KvGuarantees {
    readonly reads: readonly string[];
    readonly acks: readonly string[];
    readonly atomic: "store" | "shard" | "key";
    readonly conflicts: "none" | "last-wins" | "merge" | "siblings";
}
interface KvWrite {
    readonly type: "put" | "delete" | "check";
    readonly key: string;
    readonly value?: string | undefined;
    readonly if?: {
        readonly version: string;
    } | "exists" | "absent" | undefined;
    readonly replaces?: string | undefined;
}
interface KvBounds {
    readonly gt?: string | undefined;
    readonly gte?: string | undefined;
    readonly lt?: string | undefined;
    readonly lte?: string | undefined;
    readonly prefix?: string | undefined;
    readonly reverse?: boolean | undefined;
}
type KvInput = {
    readonly fence?: readonly {
        readonly key: string;
        readonly version: string;
    }[] | undefined;
    readonly session?: number | undefined;
    readonly node?: number | undefined;
} & ({
    readonly kind: "get";
    readonly key: string;
    readonly consistency: string;
} | {
    readonly kind: "range";
    readonly bounds: KvBounds;
    readonly consistency: string;
} | {
    readonly kind: "write";
    readonly writes: readonly KvWrite[];
    readonly ack: string;
});
interface KvEntry {
    readonly key: string;
    readonly value: string;
    readonly version: string;
    readonly siblings?: readonly string[] | undefined;
}
interface KvOutput {
    readonly entries?: readonly KvEntry[] | undefined;
    readonly more?: boolean | undefined;
    readonly version?: string | undefined;
    readonly error?: "KV_CONFLICT" | "KV_FENCED" | undefined;
}
type Method = (...args: never[]) => Promise<unknown>;
interface RecordableKv {
    readonly guarantees: KvGuarantees;
    readonly get: Method;
    readonly range: Method;
    readonly put: Method;
    readonly delete: Method;
    readonly batch: Method;
}
declare function recordKv<Kv extends RecordableKv>(kv: Kv, history: History<KvInput, KvOutput>, process?: string | number): Kv;
interface Finding {
    readonly kind: "invented-value" | "lost-write" | "deleted-value" | "stale-read";
    readonly message: string;
}
interface ValueKind<V> {
    hash(value: V): number;
    equals(a: V, b: V): boolean;
}
declare class StateMap<V> {
    #private;
    readonly hash: number;
    private constructor();
    static empty<V>(kind: ValueKind<V>): StateMap<V>;
    get(name: string): V | undefined;
    with(name: string, value: V | undefined): StateMap<V>;
    equals(other: StateMap<V>): boolean;
}
declare const ILLEGAL: unique symbol;
declare class Choice<State> {
    readonly states: readonly State[];
    constructor(states: readonly State[]);
}
declare function oneOf<State>(...states: State[]): Choice<State>;
type Next<State> = State | typeof ILLEGAL | Choice<State>;
interface Model<State, Input, Output> {
    readonly initial: State;
    step(state: State, input: Input, output: Output | undefined): Next<State>;
    key(state: State): string | number;
    equals?(a: State, b: State): boolean;
    readsOnly?(input: Input, output: Output | undefined): boolean;
    partition?(input: Input): string;
    describe?(input: Input, output: Output | undefined): string;
}
type RegisterInput = {
    readonly kind: "read";
} | {
    readonly kind: "write";
    readonly value: unknown;
} | {
    readonly kind: "cas";
    readonly from: unknown;
    readonly to: unknown;
};
interface RegisterOutput {
    readonly value?: unknown;
    readonly ok?: boolean;
}
declare function registerModel(initial?: unknown): Model<unknown, RegisterInput, RegisterOutput>;
type KeyValueInput = {
    readonly kind: "get";
    readonly key: string;
} | {
    readonly kind: "put";
    readonly key: string;
    readonly value: string;
} | {
    readonly kind: "append";
    readonly key: string;
    readonly value: string;
} | {
    readonly kind: "delete";
    readonly key: string;
} | {
    readonly kind: "cas";
    readonly key: string;
    readonly from: string | undefined;
    readonly to: string;
};
interface KeyValueOutput {
    readonly value?: string | undefined;
    readonly ok?: boolean;
}
interface KeyValueModelOptions {
    readonly absent?: string | undefined;
}
declare function keyValueModel(options?: KeyValueModelOptions): Model<StateMap<string>, KeyValueInput, KeyValueOutput>;
interface LinearizabilityOptions {
    readonly partition?: boolean;
    readonly maxBytes?: number;
    readonly maxSteps?: number;
    readonly floor?: Floor;
}
interface LinearizabilityResult extends Strength {
    readonly verdict: "linearizable" | "violated" | "undecided";
    readonly configurations: number;
    readonly violation?: Violation | undefined;
}
interface Violation {
    readonly part: string | undefined;
    readonly explained: readonly number[];
    readonly stuckAt: number;
    readonly message: string;
}
declare function checkLinearizability<State, Input, Output>(model: Model<State, Input, Output>, history: readonly Operation<Input, Output>[], options?: LinearizabilityOptions): LinearizabilityResult;
interface KvCheckOptions extends Omit<LinearizabilityOptions, "partition"> {
    readonly merge?: (a: Uint8Array, b: Uint8Array) => Uint8Array;
    readonly settledFrom?: number;
}
interface KvViolation {
    readonly kind: Finding["kind"] | "recurring-version" | "diverged" | "invalid-page" | "not-linearizable";
    readonly operation: number;
    readonly message: string;
}
interface KvResult {
    readonly verdict: "kept" | "violated" | "undecided";
    readonly strength: Strength;
    readonly restricted: number;
    readonly violations: readonly KvViolation[];
}
type KvOperation = Operation<KvInput, KvOutput>;
declare function checkKv(history: readonly KvOperation[], guarantees: KvGuarantees, options?: KvCheckOptions): KvResult;
type QueueInput = {
    readonly kind: "enqueue";
    readonly value: string | number;
} | {
    readonly kind: "dequeue";
};
interface QueueOutput {
    readonly value?: string | number | undefined;
}
declare function queueModel(): Model<readonly (string | number)[], QueueInput, QueueOutput>;
type LockInput = {
    readonly kind: "acquire";
    readonly owner: string;
} | {
    readonly kind: "release";
    readonly owner: string;
};
interface LockOutput {
    readonly ok: boolean;
    readonly token?: number;
}
interface LockState {
    readonly owner: string | undefined;
    readonly token: number;
}
declare function lockModel(): Model<LockState, LockInput, LockOutput>;
interface SequentialOptions {
    readonly maxBytes?: number;
    readonly maxSteps?: number;
    readonly floor?: Floor;
}
interface SequentialResult {
    readonly verdict: "sequential" | "violated" | "undecided";
    readonly strength: Strength;
    readonly configurations: number;
    readonly violation?: {
        readonly explained: readonly number[];
        readonly stuckAt: readonly number[];
        readonly message: string;
    };
}
declare function checkSequentialConsistency<State, Input, Output>(model: Model<State, Input, Output>, history: readonly Operation<Input, Output>[], options?: SequentialOptions): SequentialResult;
type SessionInput = {
    readonly kind: "read";
    readonly key: string;
} | {
    readonly kind: "write";
    readonly key: string;
};
interface SessionOutput {
    readonly version: number;
}
type SessionGuarantee = "read-your-writes" | "monotonic-reads" | "monotonic-writes" | "writes-follow-reads";
interface SessionViolation {
    readonly guarantee: SessionGuarantee;
    readonly operation: number;
    readonly message: string;
}
interface SessionResult {
    readonly verdict: "kept" | "violated";
    readonly strength: Strength;
    readonly restricted: number;
    readonly violations: readonly SessionViolation[];
}
declare function checkSessionGuarantees(history: readonly Operation<SessionInput, SessionOutput>[], options?: {
    readonly guarantees?: readonly SessionGuarantee[];
    readonly floor?: Floor;
}): SessionResult;
type TransactionLevel = "read-committed" | "read-atomic" | "causal" | "prefix" | "snapshot" | "serializable" | "session-snapshot" | "session-serializable" | "strong-snapshot" | "strict-serializable";
type TransactionValue = string | number;
type TransactionOperation = {
    readonly type: "append" | "write";
    readonly key: TransactionValue;
    readonly value: TransactionValue;
} | {
    readonly type: "read";
    readonly key: TransactionValue;
    readonly value?: readonly TransactionValue[] | TransactionValue | null | undefined;
};
interface RecordedTransaction {
    readonly process?: string | number | undefined;
    readonly start?: number | undefined;
    readonly end?: number | undefined;
    readonly outcome: "committed" | "aborted" | "unknown";
    readonly operations: readonly TransactionOperation[];
}
interface TransactionCheckOptions {
    readonly level: TransactionLevel;
    readonly maxSteps?: number;
}
type CycleAnomaly = "G0" | "G1c" | "G-single" | "G-nonadjacent" | "G2";
type TransactionAnomaly = CycleAnomaly | `${CycleAnomaly}-${"session" | "realtime"}` | "G1a" | "G1b" | "internal" | "invented-value" | "duplicate-element" | "incompatible-order" | "lost-append" | "lost-update" | "non-monotonic-read" | "fractured-read" | "causality-violation" | "no-version-order";
interface TransactionDependency {
    readonly from: number;
    readonly to: number;
    readonly kind: "ww" | "wr" | "rw" | "session" | "realtime";
    readonly key?: TransactionValue;
}
interface TransactionResult {
    readonly ok: boolean | "unknown";
    readonly verdict: "kept" | "violated" | "undecided";
    readonly anomaly?: TransactionAnomaly;
    readonly cycle?: readonly TransactionDependency[];
    readonly message?: string;
}
declare function checkTransactions(history: readonly RecordedTransaction[], options: TransactionCheckOptions): TransactionResult;
type VersionedInput = {
    readonly kind: "get";
    readonly key: string;
} | {
    readonly kind: "put";
    readonly key: string;
    readonly value: string;
} | {
    readonly kind: "cas";
    readonly key: string;
    readonly value: string;
    readonly version: number;
} | {
    readonly kind: "delete";
    readonly key: string;
    readonly version?: number | undefined;
};
interface VersionedOutput {
    readonly value?: string | undefined;
    readonly version?: number | undefined;
    readonly ok?: boolean;
}
interface VersionedEntry {
    readonly value: string | undefined;
    readonly version: number | undefined;
    readonly above: number;
    readonly not: readonly number[];
}
type State = StateMap<VersionedEntry>;
declare const versionedModel: Model<State, VersionedInput, VersionedOutput>;
declare function coverage(world: World): WorldCounts & Record<string, number>;
declare const hunt: typeof findPlantedBug;
interface DiagramOptions {
    readonly title?: string;
    readonly nodes?: readonly string[];
    readonly maxEvents?: number;
}
declare function diagramSvg(trace: readonly TraceEvent[], { title, nodes, maxEvents }?: DiagramOptions): string;
interface TimelineOptions<Input, Output> {
    readonly marked?: readonly number[];
    readonly caption?: string;
    readonly describe?: (input: Input, output: Output | undefined) => string;
    readonly maxOperations?: number;
}
declare function timelineText<Input, Output>(history: readonly Operation<Input, Output>[], options?: TimelineOptions<Input, Output>): string;
declare function timelineSvg<Input, Output>(history: readonly Operation<Input, Output>[], options?: TimelineOptions<Input, Output>): string;
declare function traceLines(trace: readonly TraceEvent[]): string;
interface BudgetOptions {
    readonly nodes?: readonly NodeId[];
    readonly maxDown?: number;
    readonly maxDamaged?: number;
}
interface BudgetReport {
    readonly assumption: string;
    readonly damaged: readonly NodeId[];
    readonly granted: Readonly<Record<string, number>>;
    readonly refused: Readonly<Record<string, number>>;
}
declare class FaultBudget {
    #private;
    readonly nodes: readonly NodeId[];
    readonly maxDown: number;
    readonly maxDamaged: number;
    constructor(world: World, options?: BudgetOptions);
    get maySpareOne(): boolean;
    drawToStop(fault: string, random: Random): NodeId | undefined;
    drawToDamage(fault: string, random: Random): NodeId | undefined;
    drawToDestroy(fault: string, random: Random): NodeId | undefined;
    recovered(id: NodeId): void;
    repaired(id: NodeId): void;
    report(): BudgetReport;
}
interface ChaosPace {
    readonly crashEveryMs: number;
    readonly blackoutEveryMs: number;
    readonly pauseEveryMs: number;
    readonly slowEveryMs: number;
    readonly partitionEveryMs: number;
    readonly clogEveryMs: number;
    readonly flapEveryMs: number;
    readonly badLinkEveryMs: number;
    readonly slowDiskEveryMs: number;
    readonly clockEveryMs: number;
    readonly fullDiskEveryMs: number;
    readonly failDiskEveryMs: number;
    readonly rotEveryMs: number;
    readonly misdirectEveryMs: number;
    readonly loseDiskEveryMs: number;
}
interface ChaosOptions extends Partial<ChaosPace>, BudgetOptions {
    readonly durationMs?: number;
    readonly downMs?: number;
    readonly crashInDiskCall?: number;
    readonly crashProcess?: number;
    readonly pauseMs?: number;
    readonly partitionMs?: number;
    readonly partitions?: readonly PartitionKind[];
    readonly spellMs?: number;
    readonly maxEventMs?: number;
    readonly maxClockStepMs?: number;
    readonly maxDriftPpm?: number;
    readonly versions?: (id: NodeId) => readonly NodeFactory<unknown>[];
}
interface Chaos {
    readonly active: boolean;
    readonly budget: FaultBudget;
    report(): ChaosReport;
    stop(): void;
}
interface ChaosReport extends BudgetReport {
    readonly dealt: Readonly<Record<string, number>>;
}
declare function chaos(world: World, options?: ChaosOptions): Chaos;
type OperatorFaultKind = "foreign-disk" | "wiped-disk" | "old-restore" | "live-restore" | "cancelled-change" | "clock-step" | "full-disk";
declare const OPERATOR_FAULT_KINDS: readonly OperatorFaultKind[];
interface OperatorFault {
    readonly kind: OperatorFaultKind;
    readonly nodes: readonly NodeId[];
    readonly stepMs?: number | undefined;
}
interface OperatorFaultOptions {
    readonly copyOf?: ((node: NodeId) => DiskCopy) | undefined;
    readonly startChange?: (() => () => void) | undefined;
}
declare function drawOperatorFault(random: Random, nodes: readonly NodeId[], kinds?: readonly OperatorFaultKind[]): OperatorFault;
declare function injectOperatorFault(world: World, fault: OperatorFault, options?: OperatorFaultOptions): () => void;
interface Faults {
    readonly network: Partial<NetworkOptions>;
    readonly disk: Partial<DiskOptions>;
    readonly chaos: ChaosPace;
    readonly clocks: ClockFaults;
}
interface ClockFaults {
    readonly maxOffsetMs: number;
    readonly maxDriftPpm: number;
}
interface Tolerance {
    readonly staleTails?: boolean;
    readonly failingDisks?: boolean;
    readonly damage?: boolean;
    readonly lostDisks?: boolean;
}
declare function drawFaults(random: Random, tolerance?: Tolerance): Faults;
declare function skewClocks(world: World, faults: ClockFaults): void;
interface LivenessOptions {
    readonly progress: Readonly<Record<string, () => number>>;
    readonly by?: number;
    readonly withinMs: number;
    readonly without?: readonly NodeId[];
    readonly signal?: AbortSignal | undefined;
}
declare function mustProgress(world: World, options: LivenessOptions): Promise<void>;
export { type AggregateOptions, type AggregateResult, type AggregateViolation, type ArtifactListener, type BankInput, type BankOutput, type BudgetOptions, type BudgetReport, type Call, type Catch, type CaughtBug, type Chaos, type ChaosOptions, type ChaosPace, type ChaosReport, Choice, type ClockFaults, type ConvergenceOptions, type ConvergenceResult, type CounterInput, type CounterOutput, type DelayRange, type DiagramOptions, type DiskCall, type DiskCopy, type DiskFault, type DiskOperation, type DiskOptions, type DiskStatus, type Exploration, type ExploreOptions, type ExploreSettings, type Failure, FaultBudget, type Faults, type FlapOptions, type Floor, History, ILLEGAL, type KeyValueInput, type KeyValueModelOptions, type KeyValueOutput, type KvBounds, type KvCheckOptions, type KvEntry, type KvGuarantees, type KvInput, type KvOutput, type KvResult, type KvViolation, type KvWrite, type Latency, type LinearizabilityOptions, type LinearizabilityResult, type Link, type LinkOptions, type LivenessOptions, type LockInput, type LockOutput, type LockState, type Loss, type MachineClock, type Model, type NetworkCounts, type NetworkOptions, type Next, type NodeEnvironment, type NodeFactory, type NodeHandle, type NodeState, OPERATOR_FAULT_KINDS, type Observation, type Operation, type OperatorFault, type OperatorFaultKind, type OperatorFaultOptions, PARTITION_KINDS, type Partition, type PartitionKind, type QueueInput, type QueueOutput, type Random, type RecordableKv, type RecordedTransaction, type RegisterInput, type RegisterOutput, type Scenario, Schedule, type ScheduleOptions, type ScheduledStep, type ScheduledWorld, type SeedOptions, type SequentialOptions, type SequentialResult, type SessionGuarantee, type SessionInput, type SessionOutput, type SessionResult, type SessionViolation, type SetInput, type SetOutput, type ShrinkOptions, type Shrunk, SimDisk, type SimDiskOptions, type SimNode, SimulationError, type SimulationErrorCode, type SimulationErrorOptions, type SoakOptions, type SoakResult, type StateMap, type Strength, type Survival, type TimelineOptions, type Tolerance, type TraceEvent, type TransactionAnomaly, type TransactionCheckOptions, type TransactionDependency, type TransactionLevel, type TransactionOperation, type TransactionResult, type TransactionValue, type VersionedEntry, type VersionedInput, type VersionedOutput, type Violation, type WaitOptions, World, type WorldCounts, type WorldOptions, bridge, chaos, checkBank, checkConvergence, checkCounter, checkKv, checkLinearizability, checkSequentialConsistency, checkSessionGuarantees, checkSet, checkStrength, checkTransactions, checkUniqueIds, collectFailures, coverage, diagramSvg, drawFaults, drawInteger, drawOne, drawOperatorFault, drawPartition, explore, failureSignature, findPlantedBug, halves, hunt, injectOperatorFault, isolateOne, keyValueModel, lockModel, majoritiesRing, mustProgress, oneOf, oneWay, queueModel, recordKv, registerModel, seededRandom, shrink, skewClocks, soak, strengthOf, timelineSvg, timelineText, traceLines, versionedModel };
