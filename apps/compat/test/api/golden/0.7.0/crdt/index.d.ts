import { a as Version, c as Reports, i as EventRange, l as VersionVector, n as Key, o as CharacterRun, r as EventGraph, s as EventId, t as Plain } from "./plain-D5TFl3g8.js";
import { n as CrdtErrorCode, t as CrdtError } from "./errors-Bx1spAI9.js";
import { n as ByteWriter, t as ByteReader } from "./bytes---JEqy6P.js";
import { a as encode, i as decode, n as Lattice, r as ReplicaId, t as Crdt } from "./crdt-BQ45dXkG.js";
type OperationKind = typeof INSERT | typeof DELETE | typeof BACKSPACE | typeof REVERT;
declare const INSERT = 0;
declare const DELETE = 1;
declare const BACKSPACE = 2;
declare const REVERT = 3;
declare class OperationLog {
    #private;
    readonly content: Content;
    get length(): number;
    revert(first: number, count: number): void;
    insert(position: number, text: string): void;
    delete(kind: OperationKind, position: number, count: number): void;
    get end(): number;
    endOf(event: number): number;
    kindOf(event: number): OperationKind;
    cursor(event: number): OperationCursor;
}
interface RunOfOperations {
    readonly kind: OperationKind;
    readonly position: number;
    readonly count: number;
}
declare class OperationCursor {
    #private;
    kind: OperationKind;
    position: number;
    count: number;
    contentStart: number;
    constructor(sealed: Uint8Array, last: RunOfOperations, byte: number, event: number, content: number, from: number);
    get events(): number;
    get end(): number;
    take(maxCount: number): void;
    moveTo(event: number): void;
}
declare class Content {
    #private;
    get length(): number;
    append(text: string): void;
    slice(from: number, to: number): string;
}
interface PrunedReplica {
    readonly replica: number;
    readonly count: number;
    readonly end: number;
}
interface SnapshotContent {
    readonly replicas: readonly PrunedReplica[];
    readonly lastReplica: number;
    readonly text: string;
    readonly characters: readonly CharacterRun[];
}
declare class BaseSnapshot {
    #private;
    readonly counts: VersionVector;
    readonly last: EventId;
    readonly text: string;
    constructor({ replicas, lastReplica, text, characters }: SnapshotContent);
    get length(): number;
    idAt(index: number): CharacterRun;
    indexOf({ replica, sequence }: EventId): number;
    endOf(replica: number): number;
    bytes(): Uint8Array;
}
declare class CountedTree {
    #private;
    remainder: number;
    constructor(metrics: number);
    get first(): number;
    total(metric: number): number;
    next(leaf: number): number;
    previous(leaf: number): number;
    find(metric: number, position: number, later: boolean): number;
    before(leaf: number, metric: number): number;
    add(leaf: number, metric: number, delta: number): void;
    addThree(leaf: number, first: number, second: number, third: number): void;
    compare(left: number, right: number): number;
    insertAfter(after: number, leaf: number): void;
    remove(leaf: number): void;
}
declare class LeafIndex {
    #private;
    get(event: number): number;
    set(event: number, value: number): void;
    fill(value: number, from: number, to: number): void;
}
interface SpanCursor {
    readonly leaf: number;
    readonly slot: number;
    readonly offset: number;
}
declare class SpanTree {
    #private;
    protected readonly tree: CountedTree;
    protected readonly leaves: LeafIndex;
    protected readonly first: number;
    leaf: number;
    slot: number;
    offset: number;
    constructor(first: number, before: number);
    idHere(ahead?: number): number;
    get lengthHere(): number;
    get leftHere(): number;
    get rightHere(): number;
    get stateHere(): number;
    get hiddenHere(): number;
    get visibleHere(): boolean;
    seekNewest(position: number): void;
    seekId(id: number): void;
    nextSpan(): boolean;
    get isHere(): boolean;
    newestBefore(): number;
    cursor(offset?: number): SpanCursor;
    seek({ leaf, slot, offset }: SpanCursor): void;
    isBefore(a: number, b: number): boolean;
    insert(id: number, count: number, left: number, right: number): void;
    isolate(count: number): number;
    changeState(delta: number, hides: number): void;
    protected seekIn(metric: number, position: number): void;
}
interface Changes {
    inserted(position: number): void;
    deleted(position: number, count: number): void;
    shown(position: number, id: number, count: number): void;
}
declare class Tracker {
    #private;
    readonly base: number;
    readonly tree: TrackedSpans;
    constructor(graph: EventGraph, log: OperationLog, base: number, before: number);
    get end(): number;
    get replayed(): number;
    type(count: number): void;
    catchUp(until?: number): this;
    moveTo(version: Version): void;
    apply(event: number, operation: RunOfOperations, changes: Changes | undefined): void;
    canRevert(ranges: readonly EventRange[]): boolean;
    deletedEarlier(ranges: readonly EventRange[]): boolean;
}
declare class TrackedSpans extends SpanTree {
    get current(): number;
    get newest(): number;
    seekBehind(position: number): void;
    seekAt(position: number): void;
    noteDeleted(event: number, id: number): void;
    noteOther(event: number): void;
    isOther(event: number): boolean;
    deletedBy(event: number): number;
}
declare class RevertReach {
    #private;
    add(event: number, oldest: number): void;
    oldestAfter(event: number): number;
}
declare class Rope {
    #private;
    constructor(text?: string);
    get length(): number;
    insert(position: number, text: string): void;
    delete(position: number, count: number): void;
    slice(from: number, to: number): string;
    toString(): string;
}
interface TextChange {
    readonly position: number;
    readonly deleted: number;
    readonly inserted: string;
}
interface NewOperation extends RunOfOperations {
    readonly text: string;
}
interface RevertPromise {
    readonly first: number;
    readonly event: number;
}
declare class History {
    #private;
    readonly graph: EventGraph;
    readonly log: OperationLog;
    readonly rope: Rope;
    readonly base: BaseSnapshot | undefined;
    readonly reaches: RevertReach;
    readonly promises: Map<number, RevertPromise>;
    constructor(rope?: Rope, base?: BaseSnapshot);
    append(replica: number, operation: NewOperation): void;
    merge(replica: number, operation: NewOperation, parents: Version, changed: ((change: TextChange) => void) | undefined): void;
    identities(): Tracker;
    textOf(id: number, count: number): string;
    noteRevert(event: number, { position, count }: RunOfOperations): void;
}
interface Pruning {
    forget(history: History, reports: ReadonlyMap<number, VersionVector>, replica?: number): History;
    receive(history: History, base: BaseSnapshot): {
        history: History;
        change: TextChange | undefined;
    };
    readBase(bytes: Uint8Array): BaseSnapshot;
}
declare const pruning: Pruning;
declare const forgetting: typeof pruning;
type Forgetting = Pruning;
type KnownEvents = VersionVector;
type EventName = EventId;
declare function replicaIdOf(replica: number | string): number;
declare class CausalContext {
    #private;
    static of(dots: readonly number[]): CausalContext;
    has(replica: ReplicaId, counter: number): boolean;
    next(replica: ReplicaId): number;
    add(replica: ReplicaId, counter: number): void;
    absorb(other: CausalContext): void;
    copy(): CausalContext;
    write(writer: ByteWriter, mark: boolean, shown: CausalContext): void;
    static read(reader: ByteReader): {
        context: CausalContext;
        mark: boolean;
    };
}
interface Causal<Store> {
    store: Store;
    readonly context: CausalContext;
    partial: boolean;
}
interface StoreType<Store> {
    empty(): Store;
    copy(store: Store): Store;
    isEmpty(store: Store): boolean;
    hollow(store: Store): Store;
    each(store: Store, visit: (replica: number, counter: number) => void): void;
    absorb(mine: Store, theirs: Store, joining: Joining): Store;
    write(writer: ByteWriter, store: Store): void;
    read(reader: ByteReader, depth: number): Store;
}
interface Joining {
    readonly mine: CausalContext;
    readonly theirs: CausalContext;
    readonly partial: boolean;
    readonly keep: boolean;
}
type Counts = number[];
interface CountPair {
    readonly increments: Counts;
    readonly decrements: Counts;
}
declare const gCounter: Crdt<Counts, number, {
    increment(state: Counts, replica: ReplicaId, by?: number): Counts;
}>;
declare const pnCounter: Crdt<CountPair, number, {
    increment(state: CountPair, replica: ReplicaId, by?: number): CountPair;
    decrement(state: CountPair, replica: ReplicaId, by?: number): CountPair;
}>;
type Dots = number[];
interface ValuedDots<Value> {
    readonly dots: Dots;
    readonly values: Value[];
}
declare const dotSet: StoreType<Dots>;
type FlagState = Causal<Dots>;
interface FlagMutators {
    enable(state: FlagState, replica: ReplicaId): FlagState;
    disable(state: FlagState, replica: ReplicaId): FlagState;
}
type Flag = Crdt<FlagState, boolean, FlagMutators> & {
    readonly storeType: StoreType<Dots>;
};
declare const enableWinsFlag: Flag;
declare const disableWinsFlag: Flag;
interface TwoPhase<Element extends Key> {
    readonly added: Set<Element>;
    readonly removed: Set<Element>;
}
interface Growing<Element extends Key> {
    add(state: Set<Element>, replica: ReplicaId, element: Element): Set<Element>;
}
declare function gSet<Element extends Key>(): Crdt<Set<Element>, ReadonlySet<Element>, Growing<Element>>;
interface TwoPhaseMutators<Element extends Key> {
    add(state: TwoPhase<Element>, replica: ReplicaId, element: Element): TwoPhase<Element>;
    remove(state: TwoPhase<Element>, replica: ReplicaId, element: Element): TwoPhase<Element>;
}
declare function twoPhaseSet<Element extends Key>(): Crdt<TwoPhase<Element>, ReadonlySet<Element>, TwoPhaseMutators<Element>>;
interface Stamp {
    readonly timeMs: number;
    readonly replica: ReplicaId;
}
interface Entry<Value extends Plain> {
    readonly stamp: Stamp;
    readonly value: Value | undefined;
}
type MapState<Name extends Key, Value extends Plain> = Map<Name, Entry<Value>>;
interface LwwMapMutators<Name extends Key, Value extends Plain> {
    set(state: MapState<Name, Value>, replica: ReplicaId, key: Name, value: Value, nowMs: number): MapState<Name, Value>;
    remove(state: MapState<Name, Value>, replica: ReplicaId, key: Name, nowMs: number): MapState<Name, Value>;
}
declare function lwwMap<Name extends Key, Value extends Plain>(): Crdt<MapState<Name, Value>, ReadonlyMap<Name, Value>, LwwMapMutators<Name, Value>>;
type SetState<Element extends Key> = MapState<Element, true>;
interface LwwSetMutators<Element extends Key> {
    add(state: SetState<Element>, replica: ReplicaId, element: Element, nowMs: number): SetState<Element>;
    remove(state: SetState<Element>, replica: ReplicaId, element: Element, nowMs: number): SetState<Element>;
}
declare function lwwElementSet<Element extends Key>(): Crdt<SetState<Element>, ReadonlySet<Element>, LwwSetMutators<Element>>;
type State$3<Name extends Key, Store> = Causal<Map<Name, Store>>;
interface Nestable<Store, Value> {
    readonly storeType: StoreType<Store>;
    value(state: Causal<Store>): Value;
}
interface OrMapMutators<Name extends Key, Store> {
    update(state: State$3<Name, Store>, replica: ReplicaId, key: Name, change: (nested: Causal<Store>) => Causal<Store>): State$3<Name, Store>;
    remove(state: State$3<Name, Store>, replica: ReplicaId, key: Name): State$3<Name, Store>;
    clear(state: State$3<Name, Store>): State$3<Name, Store>;
}
declare function orMap<Name extends Key, Store, Value>(nested: Nestable<Store, Value>): Crdt<State$3<Name, Store>, ReadonlyMap<Name, Value>, OrMapMutators<Name, Store>> & Nestable<Map<Name, Store>, ReadonlyMap<Name, Value>>;
type OrSetStore<Element extends Key> = Map<Element, Dots>;
type State$2<Element extends Key> = Causal<OrSetStore<Element>>;
interface OrSetMutators<Element extends Key> {
    add(state: State$2<Element>, replica: ReplicaId, element: Element): State$2<Element>;
    remove(state: State$2<Element>, replica: ReplicaId, element: Element): State$2<Element>;
    clear(state: State$2<Element>): State$2<Element>;
}
type OrSet<Element extends Key> = Crdt<State$2<Element>, ReadonlySet<Element>, OrSetMutators<Element>> & {
    readonly storeType: StoreType<OrSetStore<Element>>;
};
declare function orSet<Element extends Key>(): OrSet<Element>;
interface Item<Value extends Plain> {
    readonly replica: ReplicaId;
    readonly counter: number;
    readonly parent: string;
    readonly side: "left" | "right";
    readonly value: Value | undefined;
}
type State$1<Value extends Plain> = Map<string, Item<Value>>;
interface ListMutators<Value extends Plain> {
    insert(state: State$1<Value>, replica: ReplicaId, position: number, value: Value): State$1<Value>;
    delete(state: State$1<Value>, replica: ReplicaId, position: number): State$1<Value>;
}
declare function orderedList<Value extends Plain>(): Crdt<State$1<Value>, readonly Value[], ListMutators<Value>>;
interface LastWrite<Value extends Plain> {
    stamp: Stamp;
    current: Value | undefined;
}
interface LastWriteMutators<Value extends Plain> {
    set(state: LastWrite<Value>, replica: ReplicaId, value: Value, nowMs: number): LastWrite<Value>;
}
declare function lwwRegister<Value extends Plain>(): Crdt<LastWrite<Value>, Value | undefined, LastWriteMutators<Value>>;
type Siblings<Value> = Causal<ValuedDots<Value>>;
interface SiblingMutators<Value extends Plain> {
    set(state: Siblings<Value>, replica: ReplicaId, value: Value): Siblings<Value>;
    clear(state: Siblings<Value>): Siblings<Value>;
}
declare function mvRegister<Value extends Plain>(): Crdt<Siblings<Value>, readonly Value[], SiblingMutators<Value>> & {
    readonly storeType: StoreType<ValuedDots<Value>>;
};
type State = Causal<ValuedDots<number>>;
interface ResettableMutators {
    add(state: State, replica: ReplicaId, by: number): State;
    reset(state: State): State;
}
declare const resettableCounter: Crdt<State, number, ResettableMutators> & {
    readonly storeType: StoreType<ValuedDots<number>>;
};
interface CharacterPlace {
    readonly position: number;
    readonly count: number;
    readonly visible: boolean;
}
interface TextOptions {
    readonly replica: number | string;
    readonly maxPendingBytes?: number;
    readonly pruning?: Pruning | undefined;
    readonly forgetting?: Pruning | undefined;
}
type ChangeOrigin = "local" | "remote";
type ChangeListener = (change: TextChange, origin: ChangeOrigin) => void;
declare class Text {
    #private;
    readonly replica: number;
    constructor(options: TextOptions);
    static load(bytes: Uint8Array, options: TextOptions): Text;
    save(): Uint8Array;
    get length(): number;
    slice(start?: number, end?: number): string;
    toString(): string;
    insert(position: number, text: string): Uint8Array;
    delete(position: number, count?: number): Uint8Array;
    get edits(): number;
    keep(undo: object, first: number): void;
    revert(first: number, count: number): Uint8Array;
    apply(update: Uint8Array): VersionVector;
    withNewReplicaId(options: TextOptions): Text;
    get pending(): number;
    version(after?: number): VersionVector;
    updateSince(known?: VersionVector, maxBytes?: number, after?: number): Uint8Array;
    at(known: VersionVector): string;
    prune(reports: Reports): number;
    charactersAt(position: number, count: number): CharacterRun[];
    locate(name: EventId, count?: number): CharacterPlace | undefined;
    onChange(listener: ChangeListener): () => void;
    known(after?: number): VersionVector;
    forget(reports: ReadonlyMap<number, VersionVector>): number;
    renewed(options: TextOptions): Text;
}
interface Anchor {
    readonly side: "left" | "right";
    readonly character?: EventId;
}
declare function anchorAt(text: Text, position: number, side?: Anchor["side"]): Anchor;
declare function positionOf(text: Text, anchor: Anchor): number | undefined;
declare function mergeUpdates(updates: readonly Uint8Array[]): Uint8Array;
interface Selection {
    readonly anchor: number;
    readonly head: number;
}
interface PresenceMessage<User> {
    readonly replica: number;
    readonly count: number;
    readonly user?: User;
    readonly anchor?: Anchor;
    readonly head?: Anchor;
}
interface Present<User> {
    readonly replica: number;
    readonly user: User;
    readonly selection: Selection | undefined;
}
interface PresenceOptions {
    readonly maxAgeMs?: number;
    readonly maxReplicas?: number;
}
declare class Presence<User> {
    #private;
    constructor(text: Text, options?: PresenceOptions);
    announce(user: User, selection: Selection | undefined, nowMs: number): PresenceMessage<User>;
    leave(nowMs: number): PresenceMessage<User>;
    receive(message: PresenceMessage<User>, nowMs: number): boolean;
    others(nowMs: number): Present<User>[];
}
interface UndoOptions {
    readonly maxGroups?: number;
}
declare class Undo {
    #private;
    constructor(text: Text, options?: UndoOptions);
    get canUndo(): boolean;
    get canRedo(): boolean;
    insert(position: number, text: string): Uint8Array;
    delete(position: number, count?: number): Uint8Array;
    closeGroup(): void;
    undo(): Uint8Array[];
    redo(): Uint8Array[];
}
export { type Anchor, type Causal, CausalContext, type ChangeListener, type ChangeOrigin, type CharacterPlace, type CharacterRun, type CountPair, type Counts, type Crdt, CrdtError, type CrdtErrorCode, type Dots, type Entry, type EventId, EventName, Forgetting, type Item, type Key, KnownEvents, type LastWrite, type Lattice, type Nestable, type OrMapMutators, type OrSet, type OrSetStore, type Plain, Presence, type PresenceMessage, type PresenceOptions, type Present, type Pruning, type ReplicaId, type Reports, type Selection, type Stamp, type StoreType, Text, type TextChange, type TextOptions, type TwoPhase, Undo, type UndoOptions, type ValuedDots, type VersionVector, anchorAt, decode, disableWinsFlag, dotSet, enableWinsFlag, encode, forgetting, gCounter, gSet, lwwElementSet, lwwMap, lwwRegister, mergeUpdates, mvRegister, orMap, orSet, orderedList, pnCounter, positionOf, pruning, replicaIdOf, resettableCounter, twoPhaseSet };
