import { a as TimeInterval, c as Causality, i as BoundedClockOptions, n as ClockErrorCode, o as TimeMeasurement, r as BoundedClock, s as compareIntervals, t as ClockError } from "./errors-CO0pqGCi.js";
import { n as Timer, r as checkDelay, t as Clock } from "./clock-BORzyCT8.js";
interface Dot {
    readonly id: string;
    readonly counter: number;
}
declare function equalDots(a: Dot, b: Dot): boolean;
declare function compareDots(a: Dot, b: Dot): number;
interface DotRange {
    readonly id: string;
    readonly from: number;
    readonly to: number;
}
declare class VersionVector implements Iterable<[
    id: string,
    counter: number
]> {
    #private;
    static from(entries: Iterable<readonly [
        id: string,
        counter: number
    ]>): VersionVector;
    get size(): number;
    get(id: string): number;
    covers(id: string, counter: number): boolean;
    increment(id: string): number;
    advance(id: string, counter: number): boolean;
    compare(other: VersionVector): Causality;
    merge(other: VersionVector): boolean;
    meet(other: VersionVector): VersionVector;
    since(other: VersionVector): DotRange[];
    clone(): VersionVector;
    [Symbol.iterator](): IterableIterator<[
        id: string,
        counter: number
    ]>;
    toJSON(): Record<string, number>;
}
declare class CausalContext {
    #private;
    constructor(vector?: VersionVector);
    get vector(): VersionVector;
    loose(): IterableIterator<Dot>;
    covers(id: string, counter: number): boolean;
    next(id: string): Dot;
    add(id: string, counter: number): boolean;
    merge(other: CausalContext): boolean;
    compare(other: CausalContext): Causality;
    clone(): CausalContext;
    toJSON(): {
        vector: Record<string, number>;
        loose: Dot[];
    };
}
declare class DottedVersionVector {
    #private;
    readonly dot: Dot;
    private constructor();
    static write(id: string, context: VersionVector, stored?: DottedVersionVector): DottedVersionVector;
    static from({ id, counter }: Dot, context: VersionVector): DottedVersionVector;
    get context(): VersionVector;
    counterOf(id: string): number;
    join(): VersionVector;
    compare(other: DottedVersionVector): Causality;
    toJSON(): {
        dot: Dot;
        context: Record<string, number>;
    };
}
interface LamportTimestamp {
    readonly time: number;
    readonly id: string;
}
interface LamportClockOptions {
    readonly id: string;
    readonly time?: number;
    readonly maxAdvance?: number;
}
declare class LamportClock {
    #private;
    readonly id: string;
    constructor(options: LamportClockOptions);
    get time(): number;
    tick(): LamportTimestamp;
    receive(remote: LamportTimestamp): LamportTimestamp;
}
declare function compareLamport(a: LamportTimestamp, b: LamportTimestamp): number;
interface SiblingEntry<V> {
    readonly id: string;
    readonly counter: number;
    readonly values: readonly V[];
}
declare class SiblingSet<V> {
    #private;
    readonly entries: readonly SiblingEntry<V>[];
    private constructor();
    static empty<V>(): SiblingSet<V>;
    static from<V>(entries: Iterable<SiblingEntry<V>>): SiblingSet<V>;
    get values(): V[];
    join(): VersionVector;
    write(id: string, value: V, context: VersionVector): SiblingSet<V>;
    sync(other: SiblingSet<V>): SiblingSet<V>;
    compare(other: SiblingSet<V>): Causality;
    toJSON(): readonly SiblingEntry<V>[];
}
declare function encodeVersionVector(vector: VersionVector): Uint8Array;
declare function decodeVersionVector(bytes: Uint8Array): VersionVector;
declare function encodeLamport(timestamp: LamportTimestamp): Uint8Array;
declare function decodeLamport(bytes: Uint8Array): LamportTimestamp;
declare function encodeDottedVersionVector(version: DottedVersionVector): Uint8Array;
declare function decodeDottedVersionVector(bytes: Uint8Array): DottedVersionVector;
declare function encodeSiblingSet<V>(set: SiblingSet<V>, encodeValue: (value: V) => Uint8Array): Uint8Array;
declare function decodeSiblingSet<V>(bytes: Uint8Array, decodeValue: (bytes: Uint8Array) => V): SiblingSet<V>;
declare function encodeCausalContext(context: CausalContext): Uint8Array;
declare function decodeCausalContext(bytes: Uint8Array): CausalContext;
interface HybridTimestamp {
    readonly wallMs: number;
    readonly logical: number;
}
declare function compareTimestamps(a: HybridTimestamp, b: HybridTimestamp): number;
declare function laterTimestamp(a: HybridTimestamp, b: HybridTimestamp): HybridTimestamp;
declare function earlierTimestamp(a: HybridTimestamp, b: HybridTimestamp): HybridTimestamp;
declare function nextTimestamp(timestamp: HybridTimestamp): HybridTimestamp;
declare function previousTimestamp(timestamp: HybridTimestamp): HybridTimestamp;
declare function floorPreviousTimestamp(timestamp: HybridTimestamp): HybridTimestamp;
declare function nextWall(timestamp: HybridTimestamp): HybridTimestamp;
declare function previousWall(timestamp: HybridTimestamp): HybridTimestamp;
declare function timestampToBigInt(timestamp: HybridTimestamp): bigint;
declare function timestampFromBigInt(bits: bigint): HybridTimestamp;
declare function writeTimestamp(timestamp: HybridTimestamp, into: Uint8Array, offset?: number): void;
declare function readTimestamp(from: Uint8Array, offset?: number): HybridTimestamp;
interface HybridLogicalClockOptions {
    readonly clock?: Pick<Clock, "now" | "monotonic">;
    readonly maxOffsetMs?: number;
    readonly refuseForwardJumps?: boolean;
    readonly startAboveMs?: number;
    readonly upperBoundMs?: number;
}
interface HybridLogicalClockStatus {
    readonly aheadMs: number;
    readonly backwardJumps: number;
    readonly forwardJumps: number;
    readonly refusedRemotes: number;
    readonly upperBoundMs: number;
}
declare class HybridLogicalClock {
    #private;
    constructor(options?: HybridLogicalClockOptions);
    now(): HybridTimestamp;
    receive(remote: HybridTimestamp): HybridTimestamp;
    update(remote: HybridTimestamp): void;
    refresh(): void;
    extendUpperBound(persist: (boundMs: number) => void | Promise<void>, aheadMs: number): Promise<number>;
    removeUpperBound(persist: (boundMs: number) => void | Promise<void>): Promise<void>;
    status(): HybridLogicalClockStatus;
}
interface SortableIdsOptions {
    readonly clock?: Pick<HybridLogicalClock, "now"> | Clock;
    readonly random?: () => number;
}
declare class SortableIds {
    #private;
    constructor(options?: SortableIdsOptions);
    next(): string;
}
declare function timestampOfId(id: string): HybridTimestamp;
type WallUnit = "ms" | "us" | "ns";
declare function formatTimestamp(timestamp: HybridTimestamp, unit?: WallUnit): string;
declare function parseTimestamp(text: string, unit?: WallUnit): HybridTimestamp;
declare function formatDecimalTimestamp(timestamp: HybridTimestamp): string;
declare function parseDecimalTimestamp(text: string): HybridTimestamp;
interface NodeTimestamp extends HybridTimestamp {
    readonly node: string;
}
declare function formatSortableTimestamp(timestamp: HybridTimestamp, node: string): string;
declare function parseSortableTimestamp(text: string): NodeTimestamp;
type Receipt = "delivered" | "held" | "duplicate" | "full" | "invalid";
interface CausalDeliveryOptions<M> {
    readonly deliver: (message: M, sender: string, vector: VersionVector) => void;
    readonly delivered?: VersionVector;
    readonly maxHeld?: number;
    readonly maxHeldPerSender?: number;
}
declare class CausalDelivery<M> {
    #private;
    constructor(options: CausalDeliveryOptions<M>);
    get held(): number;
    get delivered(): VersionVector;
    receive(sender: string, vector: VersionVector, message: M): Receipt;
    missing(): DotRange[];
}
declare class CausalStability {
    #private;
    constructor(members: Iterable<string>);
    get members(): string[];
    add(member: string): void;
    remove(member: string): void;
    observe(member: string, vector: VersionVector): boolean;
    isStable(id: string, counter: number): boolean;
    get stable(): VersionVector;
}
type Id = 0 | 1 | IdPair;
type IdPair = readonly [
    left: Id,
    right: Id
];
type Events = number | EventNode;
type EventNode = readonly [
    base: number,
    left: Events,
    right: Events
];
declare class IntervalTreeClock {
    readonly id: Id;
    readonly events: Events;
    constructor(id: Id, events: Events);
    static seed(): IntervalTreeClock;
    get isAnonymous(): boolean;
    fork(): [
        ours: IntervalTreeClock,
        newcomer: IntervalTreeClock
    ];
    peek(): IntervalTreeClock;
    event(): IntervalTreeClock;
    join(other: IntervalTreeClock): IntervalTreeClock;
    compare(other: IntervalTreeClock): Causality;
    toJSON(): [
        id: Id,
        events: Events
    ];
}
declare function encodeIntervalTreeClock(stamp: IntervalTreeClock): Uint8Array;
declare function decodeIntervalTreeClock(bytes: Uint8Array): IntervalTreeClock;
interface VectorClockOptions {
    readonly id: string;
    readonly resume?: VersionVector;
}
declare class VectorClock {
    #private;
    readonly id: string;
    constructor(options: VectorClockOptions);
    get timestamp(): VersionVector;
    tick(): VersionVector;
    receive(remote: VersionVector): VersionVector;
}
declare function recoveringClock(): Clock;
declare const systemClock: Clock;
declare function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void>;
interface Deadline extends Disposable {
    readonly signal: AbortSignal;
}
declare function deadline(clock: Clock, delayMs: number, signal?: AbortSignal): Deadline;
export { BoundedClock, type BoundedClockOptions, CausalContext, CausalDelivery, type CausalDeliveryOptions, CausalStability, type Causality, type Clock, ClockError, type ClockErrorCode, type Deadline, type Dot, type DotRange, DottedVersionVector, HybridLogicalClock, type HybridLogicalClockOptions, type HybridLogicalClockStatus, type HybridTimestamp, IntervalTreeClock, LamportClock, type LamportClockOptions, type LamportTimestamp, type NodeTimestamp, type Receipt, type SiblingEntry, SiblingSet, SortableIds, type SortableIdsOptions, type TimeInterval, type TimeMeasurement, type Timer, VectorClock, type VectorClockOptions, VersionVector, type WallUnit, checkDelay, compareDots, compareIntervals, compareLamport, compareTimestamps, deadline, decodeCausalContext, decodeDottedVersionVector, decodeIntervalTreeClock, decodeLamport, decodeSiblingSet, decodeVersionVector, earlierTimestamp, encodeCausalContext, encodeDottedVersionVector, encodeIntervalTreeClock, encodeLamport, encodeSiblingSet, encodeVersionVector, equalDots, floorPreviousTimestamp, formatDecimalTimestamp, formatSortableTimestamp, formatTimestamp, laterTimestamp, nextTimestamp, nextWall, parseDecimalTimestamp, parseSortableTimestamp, parseTimestamp, previousTimestamp, previousWall, readTimestamp, recoveringClock, sleep, systemClock, timestampFromBigInt, timestampOfId, timestampToBigInt, writeTimestamp };
