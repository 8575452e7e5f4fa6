type Key = string | Uint8Array;
interface Node {
    readonly id: string;
    readonly weight: number;
    readonly zone?: string;
}
type GivenNode = string | (Partial<Node> & {
    readonly id: string;
});
interface Owner {
    readonly node: string;
    readonly epoch: number;
}
interface ViewOptions {
    readonly epoch: number;
    readonly nodes: readonly GivenNode[];
    readonly seed?: number;
    readonly kind?: string;
}
type IsOut = (node: number) => boolean;
declare abstract class View implements ViewOptions {
    #private;
    readonly kind: string;
    readonly seed: number;
    readonly epoch: number;
    readonly nodes: readonly Node[];
    protected constructor(kind: string, options: ViewOptions, fields: object, defaults: object);
    ownerOf(key: Key): Owner;
    abstract positionOf(key: Key): number;
    abstract locate(position: number, isOut?: IsOut): number;
    borders?(): Iterable<number | string>;
    carryOver?(nodes: readonly Node[]): object;
}
interface BalancerOptions {
    readonly epoch: number;
    readonly nodes: readonly GivenNode[];
}
interface Outcome {
    readonly failed?: boolean;
    readonly elapsedMs?: number;
}
interface Request extends Owner {
    readonly end: (outcome?: Outcome | Error) => void;
}
interface Server {
    readonly node: string;
    readonly weight: number;
    readonly isLeftOut: boolean;
    readonly outstanding: number;
    readonly failures: number;
    readonly averageMs: number | undefined;
}
type Counts = {
    -readonly [Name in keyof Server]: Server[Name];
} & {
    owner: Owner;
    backoffUntil: number;
};
declare abstract class Balancer<Options extends BalancerOptions = BalancerOptions> {
    #private;
    protected readonly options: Options;
    protected servers: readonly Counts[];
    protected constructor(kind: string, options: Options, fields: object);
    get epoch(): number;
    ownerOf(key?: Key): Owner;
    begin(key?: Key): Request;
    leaveOut(node: string, isLeftOut?: boolean): void;
    update(members: BalancerOptions): void;
    status(): Server[];
    protected abstract choose(isOut: IsOut, key: Key | undefined): number;
    protected cheapest(isOut: IsOut, costOf: (server: Server) => number): number;
}
interface BoundedLoadOptions extends BalancerOptions {
    readonly factor?: number;
}
declare class BoundedLoad extends Balancer<BoundedLoadOptions> {
    #private;
    constructor(options: BoundedLoadOptions);
    protected choose(isOut: IsOut, key: Key | undefined): number;
}
interface Region {
    readonly start: number | string;
    readonly end?: number | string;
}
interface Move<Part> {
    readonly from: string;
    readonly to: string;
    readonly parts: readonly Part[];
}
interface PlanOptions {
    readonly copies?: number;
}
declare function planMigration(before: View, after: View, options?: PlanOptions): Move<Region>[];
declare function planMigration<K extends Key>(before: View, after: View, options: PlanOptions & {
    readonly keys: Iterable<K>;
}): Move<K>[];
type Change = Partial<ViewOptions> & {
    readonly epoch: number;
};
declare function nextView<V extends View>(view: V, change: Change & Partial<Omit<V, keyof ViewOptions>>): V;
declare function newerView<V extends View>(mine: V, received: V): V;
declare function holderOf(before: View, after: View, key: Key, copies: number): Owner | undefined;
declare function ownerSince(views: readonly View[], key: Key): Owner;
declare const next: typeof nextView;
declare const newer: typeof newerView;
declare const plan: typeof planMigration;
type Owned<Start extends string | number> = readonly [
    start: Start,
    node: string
];
interface DirectoryOptions extends ViewOptions {
    readonly owners?: readonly Owned<string>[];
    readonly points?: number;
}
declare class Directory extends View {
    #private;
    readonly owners: readonly Owned<string>[];
    readonly points: number;
    constructor(options: DirectoryOptions);
    positionOf(key: Key): number;
    locate(position: number, isOut?: IsOut): number;
    override carryOver(nodes: View["nodes"]): Partial<DirectoryOptions>;
}
type HashringErrorCode = "HASHRING_NO_NODES" | "HASHRING_EPOCH";
declare class HashringError extends Error {
    override readonly name = "HashringError";
    readonly code: HashringErrorCode;
    constructor(code: HashringErrorCode, message: string);
    static override [Symbol.hasInstance](value: unknown): value is HashringError;
}
declare function crc16(key: Key, seed?: number): number;
declare function fnv1a(key: Key, seed?: number): number;
declare function fnv1a64Halves(key: Key, seed?: number): Uint32Array;
declare function fnv1a64(key: Key, seed?: number): bigint;
declare function murmur3(key: Key, seed?: number): number;
declare function xxh32(key: Key, seed?: number): number;
declare function xxh64(key: Key, seed?: number): bigint;
declare function xxh64Halves(key: Key, seed?: number): Uint32Array;
declare class IncrementalXxh64 {
    #private;
    constructor();
    update(bytes: Uint8Array): void;
    digest(): bigint;
}
interface HashRingOptions extends ViewOptions {
    readonly points?: number;
}
declare class HashRing extends View {
    #private;
    readonly points: number;
    constructor(options: HashRingOptions);
    positionOf(key: Key): number;
    locate(position: number, isOut?: IsOut): number;
    override borders(): Iterable<number>;
}
interface SlotsOptions extends ViewOptions {
    readonly slots?: number;
    readonly owners?: readonly Owned<number>[];
}
declare class Slots extends View {
    #private;
    readonly slots: number;
    readonly owners: readonly Owned<number>[];
    constructor(options: SlotsOptions);
    positionOf(key: Key): number;
    locate(slot: number, isOut?: IsOut): number;
    override borders(): Iterable<number>;
    override carryOver(nodes: View["nodes"], table?: Int32Array): Required<Pick<SlotsOptions, "owners">>;
}
interface JumpOptions extends ViewOptions {
    readonly buckets?: readonly (string | null)[];
}
declare class Jump extends View {
    #private;
    readonly buckets: readonly (string | null)[];
    constructor(options: JumpOptions);
    positionOf(key: Key): number;
    locate(position: number, isOut?: IsOut): number;
    override carryOver(nodes: View["nodes"]): Partial<JumpOptions>;
}
declare const CLIENTS: readonly [
    "libmemcached",
    "libmemcached-ketama",
    "memcached",
    "hashring",
    "libketama",
    "spymemcached"
];
interface KetamaOptions extends ViewOptions {
    readonly client?: (typeof CLIENTS)[number];
}
declare class Ketama extends View {
    #private;
    readonly client: NonNullable<KetamaOptions["client"]>;
    constructor(options: KetamaOptions);
    positionOf(key: Key): number;
    locate(position: number, isOut?: IsOut): number;
    override borders(): Iterable<number>;
}
interface KeyRangesOptions extends ViewOptions {
    readonly owners?: readonly Owned<string>[];
}
declare class KeyRanges extends View {
    #private;
    readonly owners: readonly Owned<string>[];
    constructor(options: KeyRangesOptions);
    positionOf(key: Key): number;
    locate(range: number, isOut?: IsOut): number;
    override borders(): Iterable<string>;
    split(epoch: number, at: string, node?: string): this;
    merge(epoch: number, at: string): this;
    override carryOver(nodes: View["nodes"]): Partial<KeyRangesOptions>;
}
declare class LeastOutstanding extends Balancer {
    constructor(options: BalancerOptions);
    protected choose(isOut: IsOut): number;
}
declare class LeastResponseTime extends Balancer {
    constructor(options: BalancerOptions);
    protected choose(isOut: IsOut): number;
}
declare class RoundRobin extends Balancer {
    #private;
    constructor(options: BalancerOptions);
    protected choose(isOut: IsOut): number;
}
interface TwoChoicesOptions extends BalancerOptions {
    readonly random?: () => number;
}
declare class TwoChoices extends Balancer<TwoChoicesOptions> {
    constructor(options: TwoChoicesOptions);
    protected choose(isOut: IsOut): number;
}
interface MaglevOptions extends ViewOptions {
    readonly tableSize?: number;
}
declare class Maglev extends View {
    #private;
    readonly tableSize: number;
    constructor(options: MaglevOptions);
    positionOf(key: Key): number;
    locate(position: number, isOut?: IsOut): number;
    override borders(): Iterable<number>;
}
declare class Modulo extends View {
    #private;
    constructor(options: ViewOptions);
    positionOf(key: Key): number;
    locate(position: number, isOut?: IsOut): number;
}
interface MultiProbeOptions extends ViewOptions {
    readonly probes?: number;
    readonly points?: number;
}
declare class MultiProbe extends View {
    #private;
    readonly points: number;
    readonly probes: number;
    constructor(options: MultiProbeOptions);
    positionOf(key: Key): number;
    locate(position: number, isOut?: IsOut): number;
}
declare function preferenceList(view: View, key: Key, count: number): string[];
declare class Rendezvous extends View {
    #private;
    constructor(options: ViewOptions);
    positionOf(key: Key): number;
    locate(position: number, isOut?: IsOut): number;
}
export { type Balancer, type BalancerOptions, BoundedLoad, type BoundedLoadOptions, type Change, Directory, type DirectoryOptions, type GivenNode, HashRing, type HashRingOptions, HashringError, type HashringErrorCode, IncrementalXxh64, Jump, type JumpOptions, Ketama, type KetamaOptions, type Key, KeyRanges, type KeyRangesOptions, LeastOutstanding, LeastResponseTime, Maglev, type MaglevOptions, Modulo, type Move, MultiProbe, type MultiProbeOptions, type Node, type Outcome, type Owned, type Owner, type PlanOptions, type Region, Rendezvous, type Request, RoundRobin, type Server, Slots, type SlotsOptions, TwoChoices, type TwoChoicesOptions, type View, type ViewOptions, crc16, fnv1a, fnv1a64, fnv1a64Halves, holderOf, murmur3, newer, newerView, next, nextView, ownerSince, plan, planMigration, preferenceList, xxh32, xxh64, xxh64Halves };
