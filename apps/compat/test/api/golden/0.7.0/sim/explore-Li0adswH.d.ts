import { a as Loss, f as Latency, p as Random, r as SimDisk, u as DiskOptions } from "./disk-CL43ADQh.js";
import { FileSystem } from "@ds/storage";
import { Clock, Timer } from "@ds/clock";
import { Channel, NodeId, PeerEvent, Transport, TransportStatus, Unsubscribe } from "@ds/transport";
import { CodedError } from "@ds/internal";
type SimulationErrorCode = "SIM_NODE_FAILED" | "SIM_NODE_UNKNOWN" | "SIM_NODE_NOT_RUNNING" | "SIM_NOT_REACHED" | "SIM_STALLED" | "SIM_STUCK" | "SIM_ENDLESS" | "SIM_LEFT_BEHIND" | "SIM_REAL_WORLD" | "SIM_BUSY" | "SIM_CLOSED" | "SIM_SCENARIO_FAILED" | "SIM_NOT_REPEATED" | "SIM_TOO_WEAK" | "SIM_ENGINE_BROKEN" | "SIM_VIOLATED";
interface SimulationErrorOptions extends ErrorOptions {
    readonly seed?: number | undefined;
    readonly node?: string | undefined;
    readonly atMs?: number | undefined;
    readonly property?: string | undefined;
}
declare class SimulationError extends CodedError<SimulationErrorCode> {
    protected static override readonly codePrefix = "SIM_";
    override readonly name = "SimulationError";
    readonly seed: number | undefined;
    readonly node: string | undefined;
    readonly atMs: number | undefined;
    readonly property: string | undefined;
    constructor(code: SimulationErrorCode, message: string, options?: SimulationErrorOptions);
}
interface TraceEvent {
    readonly atMs: number;
    readonly node: string | undefined;
    readonly kind: string;
    readonly data?: unknown;
}
declare class Trace {
    #private;
    constructor(keep: boolean, maxEvents: number);
    get keeps(): boolean;
    get events(): readonly TraceEvent[];
    get hash(): string;
    add(atMs: number, index: number, kind: string): void;
    addValue(value: unknown): void;
    keep(event: TraceEvent): void;
}
interface Owner {
    readonly alive: boolean;
    readonly machine: EventHost;
}
interface EventHost {
    readonly id: string;
    readonly index: number;
    readonly paused: boolean;
    readonly held: SimEvent[];
    readonly eventMs: number;
    freeAtMs: number;
}
type EventKind = "timer" | "message" | "drain" | "sync" | "peer" | "network" | "world";
declare class SimEvent implements Timer {
    #private;
    readonly kind: EventKind;
    readonly at: number;
    readonly order: number;
    readonly owner: Owner | undefined;
    readonly machine: EventHost | undefined;
    readonly fire: () => unknown;
    waited: boolean;
    constructor(queue: EventQueue, kind: EventKind, at: number, order: number, owner: Owner | undefined, machine: EventHost | undefined, fire: () => unknown);
    get pending(): boolean;
    cancel(): void;
    settle(): void;
}
declare class EventQueue {
    #private;
    push(event: SimEvent): void;
    peek(): SimEvent | undefined;
    pop(): void;
    pending(): Iterable<SimEvent>;
    clear(): void;
    noteCancelled(): void;
}
interface GuardedHost {
    readonly isRunningNodeCode: boolean;
    reportNondeterminism(what: string): Error;
}
interface KernelOptions {
    readonly seed: number;
    readonly trace: boolean;
    readonly maxTraceEvents: number;
    readonly maxEventsPerInstant: number;
    readonly maxEvents: number;
    readonly maxVirtualMs: number;
    readonly allowNondeterminism: boolean;
    readonly keepOrigins: boolean;
    readonly onNodeError: ((error: SimulationError) => void) | undefined;
}
interface RunOptions {
    readonly untilMs: number;
    readonly done?: (() => boolean) | undefined;
    readonly signal?: AbortSignal | undefined;
}
declare class Kernel implements GuardedHost {
    #private;
    readonly seed: number;
    readonly trace: Trace;
    constructor(options: KernelOptions);
    get now(): number;
    get events(): number;
    get nodeEvents(): number;
    get failure(): SimulationError | undefined;
    get running(): boolean;
    get isRunningNodeCode(): boolean;
    schedule(kind: EventKind, delayMs: number, owner: Owner | undefined, fire: () => unknown, machine?: EventHost | undefined): SimEvent;
    scheduleAt(kind: EventKind, at: number, owner: Owner | undefined, fire: () => unknown, machine?: EventHost | undefined): SimEvent;
    release(held: readonly SimEvent[]): void;
    runAs<T>(owner: Owner, code: () => T): T;
    watch(check: () => SimulationError | undefined): void;
    attributeTo(owner: Owner): void;
    fail(cause: unknown, owner?: Owner | undefined): void;
    reportNondeterminism(what: string): SimulationError;
    originOf(event: SimEvent): Error | undefined;
    error(code: SimulationError["code"], what: string, facts?: {
        node?: string | undefined;
        cause?: unknown;
        property?: string;
    }): SimulationError;
    pending(): Iterable<SimEvent>;
    run({ untilMs, done, signal }: RunOptions): Promise<boolean>;
    runSync(untilMs: number): void;
    close(): void;
}
declare class MachineClock {
    #private;
    constructor(kernel: Kernel, wallStartMs: number);
    get elapsedMs(): number;
    get wallMs(): number;
    setOffset(offsetMs: number): void;
    step(byMs: number): void;
    setDrift(partsPerMillion: number): void;
    sleep(): void;
    wake(): void;
    virtualTime(localMs: number): number;
}
interface LinkOptions {
    readonly delay: Latency;
    readonly loss: number;
    readonly duplicate: number;
    readonly reorder: number;
    readonly bytesPerMs: number;
    readonly maxQueuedBytes: number;
    readonly whenFull: "saturate" | "drop";
}
interface NetworkOptions extends LinkOptions {
    readonly maxMessageBytes: number;
    readonly connect: Latency;
    readonly detect: Latency;
}
interface Endpoint {
    readonly owner: Owner;
    readonly saidGoodbye: boolean;
    incarnationOf(peer: NodeId): number | undefined;
    connect(direction: Direction, incarnation: number): void;
    disconnect(peer: NodeId, incarnation: number): void;
    deliver(from: NodeId, channel: string, message: unknown): void;
    drain(peer: NodeId): void;
}
interface NetworkNode {
    readonly id: NodeId;
    readonly index: number;
    readonly paused: boolean;
    readonly held: SimEvent[];
    readonly eventMs: number;
    freeAtMs: number;
    readonly transport: Endpoint | undefined;
}
interface Carrier {
    readonly maxMessageBytes: number;
    submit(direction: Direction, connection: number, channel: string, message: unknown, bytes: number): "queued" | "saturated";
}
declare class Direction {
    readonly from: NetworkNode;
    readonly to: NetworkNode;
    cut: boolean;
    down: boolean;
    cloggedUntilMs: number;
    freeAtMs: number;
    queuedBytes: number;
    saturated: boolean;
    lastArrivalMs: number;
    overrides: Partial<LinkOptions> | undefined;
    settings: LinkOptions | undefined;
    latest: string;
    burst: number;
    constructor(from: NetworkNode, to: NetworkNode);
    get blocked(): boolean;
}
declare class SimTransport implements Transport, Endpoint, AsyncDisposable {
    #private;
    readonly self: NodeId;
    readonly maxMessageBytes: number;
    readonly owner: Owner;
    constructor(kernel: Kernel, carrier: Carrier, station: NetworkNode, owner: Owner, onClose: () => void);
    get saidGoodbye(): boolean;
    channel<M>(name: string, decode: (plain: unknown) => M): Channel<M>;
    peers(): Iterable<NodeId>;
    onPeer(listener: (event: PeerEvent) => void): Unsubscribe;
    status(): TransportStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
    abandon(goodbye: boolean): void;
    incarnationOf(peer: NodeId): number | undefined;
    connect(direction: Direction, incarnation: number): void;
    disconnect(peer: NodeId, incarnation: number): void;
    deliver(from: NodeId, channel: string, message: unknown): void;
    drain(peer: NodeId): void;
}
interface NodeEnvironment {
    readonly self: NodeId;
    readonly clock: Clock;
    readonly transport: Transport;
    readonly fileSystem: FileSystem;
    readonly random: () => number;
    readonly boot: number;
}
interface NodeHandle {
    stop?(): void | Promise<void>;
}
type NodeFactory<H> = (environment: NodeEnvironment) => H | Promise<H>;
type NodeState = "starting" | "running" | "paused" | "crashed" | "stopped";
declare class SimNode<H = unknown> {
    #private;
    readonly id: NodeId;
    readonly index: number;
    readonly disk: SimDisk;
    readonly clock: MachineClock;
    readonly held: SimEvent[];
    factory: NodeFactory<H>;
    boot: number;
    paused: boolean;
    eventMs: number;
    freeAtMs: number;
    life: Incarnation | undefined;
    constructor(id: NodeId, index: number, disk: SimDisk, clock: MachineClock, factory: NodeFactory<H>);
    get state(): NodeState;
    get transport(): SimTransport | undefined;
    get handle(): H;
    begin(handle: H): void;
    end(state: "crashed" | "stopped", goodbye: boolean): void;
}
declare class Incarnation implements Owner {
    readonly machine: SimNode;
    alive: boolean;
    transport: SimTransport | undefined;
    constructor(machine: SimNode);
}
interface NetworkPlan {
    readonly seed: number;
    takes(step: string): boolean;
}
interface FlapOptions {
    readonly upMs: number;
    readonly downMs: number;
}
interface NetworkCounts {
    readonly sent: number;
    readonly delivered: number;
    readonly lost: number;
    readonly duplicated: number;
    readonly reordered: number;
    readonly clogged: number;
    readonly dropped: number;
    readonly flaps: number;
}
declare class Network implements Carrier {
    #private;
    constructor(kernel: Kernel, random: Random, options: NetworkOptions, plan?: NetworkPlan);
    get maxMessageBytes(): number;
    counts(): NetworkCounts;
    configure(options: Partial<NetworkOptions>): void;
    configureLink(from: NetworkNode, to: NetworkNode, options: Partial<LinkOptions> | undefined): void;
    add(station: NetworkNode): void;
    changed(station: NetworkNode): void;
    cutOnly(ways: readonly (readonly [
        NetworkNode,
        NetworkNode
    ])[]): void;
    setCut(from: NetworkNode, to: NetworkNode, cut: boolean): void;
    clog(from: NetworkNode, to: NetworkNode, forMs: number): void;
    flap(one: NetworkNode, other: NetworkNode, options: FlapOptions | undefined): void;
    submit(direction: Direction, connection: number, channel: string, message: unknown, bytes: number): "queued" | "saturated";
}
interface LinkWorld {
    takes(step: string): boolean;
    record(kind: string, data: unknown): void;
}
declare class Link {
    #private;
    readonly from: NodeId;
    readonly to: NodeId;
    constructor(world: LinkWorld, network: Network, ends: readonly [
        SimNode,
        SimNode
    ]);
    configure(options: Partial<LinkOptions> | undefined): void;
    clog(forMs: number): void;
    flap(options: FlapOptions | undefined): void;
}
interface Partition {
    readonly kind: PartitionKind;
    readonly cut: readonly (readonly [
        from: NodeId,
        to: NodeId
    ])[];
}
declare const PARTITION_KINDS: readonly [
    "isolate-one",
    "halves",
    "bridge",
    "majorities-ring",
    "one-way"
];
type PartitionKind = (typeof PARTITION_KINDS)[number];
declare function isolateOne(nodes: readonly NodeId[], one: NodeId): Partition;
declare function halves(nodes: readonly NodeId[], half: readonly NodeId[]): Partition;
declare function bridge(nodes: readonly NodeId[], bridge: NodeId, half: readonly NodeId[]): Partition;
declare function majoritiesRing(nodes: readonly NodeId[]): Partition;
declare function oneWay(nodes: readonly NodeId[], one: NodeId, impairment: "mute" | "deaf"): Partition;
declare function drawPartition(random: Random, nodes: readonly NodeId[], kinds?: readonly PartitionKind[]): Partition;
interface ScheduledStep {
    readonly name: string;
    readonly atMs: number;
}
interface ScheduledWorld {
    readonly now: number;
    readonly trace: readonly unknown[];
    traceHash(): string;
    counts(): {
        readonly nodeEvents: number;
    };
}
interface ScheduleOptions {
    readonly only?: Pick<ReadonlySet<string>, "has">;
    readonly trace?: boolean;
}
declare class Schedule<W extends ScheduledWorld = ScheduledWorld> {
    #private;
    readonly trace: boolean;
    constructor(options?: ScheduleOptions);
    get steps(): readonly ScheduledStep[];
    get world(): W | undefined;
    govern(world: W): void;
    takes(step: string): boolean;
}
interface WorldOptions {
    readonly seed: number;
    readonly trace?: boolean;
    readonly maxTraceEvents?: number;
    readonly network?: Partial<NetworkOptions>;
    readonly disk?: Partial<DiskOptions>;
    readonly wallMs?: number;
    readonly maxEventsPerInstant?: number;
    readonly maxEvents?: number;
    readonly maxVirtualMs?: number;
    readonly allowNondeterminism?: boolean;
    readonly checkLeaks?: boolean;
    readonly allowRealWorld?: boolean;
    readonly leavesNothing?: boolean;
    readonly onNodeError?: (error: SimulationError) => void;
    readonly schedule?: Schedule | undefined;
}
interface WaitOptions {
    readonly withinMs: number;
    readonly signal?: AbortSignal;
}
interface WorldCounts extends NetworkCounts {
    readonly events: number;
    readonly nodeEvents: number;
    readonly crashes: number;
    readonly restarts: number;
    readonly pauses: number;
    readonly partitions: number;
}
declare class World implements AsyncDisposable {
    #private;
    readonly seed: number;
    constructor(options: WorldOptions);
    get now(): number;
    get trace(): readonly TraceEvent[];
    get nodes(): readonly SimNode[];
    traceHash(): string;
    counts(): WorldCounts;
    fork(name: string): Random;
    takes(step: string): boolean;
    always(property: string, check: () => string | undefined, node?: () => NodeId | undefined): void;
    violated(property: string, message: string, node?: NodeId): SimulationError;
    addNode<H>(id: NodeId, factory: NodeFactory<H>): SimNode<H>;
    node<H = unknown>(id: NodeId): SimNode<H>;
    crash(id: NodeId, { disk }?: {
        disk?: Loss;
    }): void;
    restart<H>(id: NodeId, factory?: NodeFactory<H>): SimNode<H>;
    stop(id: NodeId): Promise<void>;
    pause(id: NodeId): void;
    suspend(id: NodeId): void;
    resume(id: NodeId): void;
    slow(id: NodeId, eventMs: number): void;
    partition(shape: readonly (readonly NodeId[])[] | Partition): void;
    link(from: NodeId, to: NodeId): Link;
    block(from: NodeId, to: NodeId): void;
    unblock(from: NodeId, to: NodeId): void;
    heal(): void;
    configureNetwork(options: Partial<NetworkOptions>): void;
    configureDisks(options: Partial<DiskOptions>): void;
    after(delayMs: number, fire: () => void): Timer;
    record(kind: string, data?: unknown, node?: NodeId): void;
    runFor(ms: number, { signal }?: {
        signal?: AbortSignal;
    }): Promise<void>;
    runUntil(holds: () => boolean, options: WaitOptions): Promise<void>;
    reaches(holds: () => boolean, { withinMs, signal }: WaitOptions): Promise<boolean>;
    stalled(what: string): SimulationError;
    runForSync(ms: number): void;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
interface ShrinkOptions {
    readonly scenario: (seed: number, schedule: Schedule<World>) => unknown;
    readonly seed: number;
    readonly error: unknown;
    readonly steps: readonly ScheduledStep[];
    readonly maxRuns?: number;
    readonly sameFailure?: (error: unknown, original: unknown) => boolean;
    readonly signal?: AbortSignal | undefined;
}
interface Shrunk {
    readonly steps: readonly ScheduledStep[];
    readonly original: readonly ScheduledStep[];
    readonly runs: number;
    readonly minimal: boolean;
    readonly error: unknown;
    readonly traceHash: string;
    readonly events: number;
    readonly trace: readonly TraceEvent[];
}
declare function failureSignature(error: unknown): string;
declare function shrink({ maxRuns, sameFailure, ...options }: ShrinkOptions): Promise<Shrunk>;
interface Failure {
    readonly seed: number;
    readonly error: unknown;
    readonly replay: string;
    readonly traceHash: string | undefined;
    readonly shrunk: Shrunk | undefined;
}
interface Exploration {
    readonly runs: number;
    readonly failures: readonly Failure[];
}
type ArtifactListener = (name: string, content: string) => void;
interface SeedOptions {
    readonly seeds?: number;
    readonly firstSeed?: number;
    readonly environment?: Readonly<Record<string, string | undefined>>;
}
type Scenario<Result> = (seed: number, schedule: Schedule<World>) => Result | Promise<Result>;
interface ExploreSettings<Result> extends SeedOptions {
    readonly maxFailures?: number;
    readonly command?: string;
    readonly shrinkRuns?: number;
    readonly onArtifact?: ArtifactListener;
    readonly onRun?: (seed: number, result: Result) => void;
    readonly onProgress?: (progress: {
        readonly done: number;
        readonly total: number;
    }) => void;
    readonly signal?: AbortSignal | undefined;
}
interface ExploreOptions<Result> extends ExploreSettings<Result> {
    readonly scenario: Scenario<Result>;
}
declare function collectFailures<Result>(options: ExploreOptions<Result>): Promise<Exploration>;
declare function explore<Result>(options: ExploreOptions<Result>): Promise<Exploration>;
export { oneWay as A, NetworkOptions as B, Partition as C, halves as D, drawPartition as E, NodeFactory as F, SimulationErrorOptions as G, TraceEvent as H, NodeHandle as I, NodeState as L, FlapOptions as M, NetworkCounts as N, isolateOne as O, NodeEnvironment as P, SimNode as R, PARTITION_KINDS as S, bridge as T, SimulationError as U, MachineClock as V, SimulationErrorCode as W, WorldOptions as _, explore as a, ScheduledStep as b, Exploration as c, Shrunk as d, failureSignature as f, WorldCounts as g, WaitOptions as h, collectFailures as i, Link as j, majoritiesRing as k, Failure as l, World as m, ExploreSettings as n, SeedOptions as o, shrink as p, Scenario as r, ArtifactListener as s, ExploreOptions as t, ShrinkOptions as u, Schedule as v, PartitionKind as w, ScheduledWorld as x, ScheduleOptions as y, LinkOptions as z };
