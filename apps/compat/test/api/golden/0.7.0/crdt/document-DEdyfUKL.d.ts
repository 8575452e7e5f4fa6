import { a as Version, c as Reports, i as EventRange, l as VersionVector, n as Key, r as EventGraph, s as EventId, t as Plain$1 } from "./plain-D5TFl3g8.js";
import { n as ByteWriter, t as ByteReader } from "./bytes---JEqy6P.js";
interface Revertible {
    readonly event: number;
    isActive: boolean;
}
type OneOrMany<Of> = Of | Of[];
interface Write extends Revertible {
    readonly value: Plain$1;
    readonly isAddition: boolean;
    readonly replaced: readonly number[] | undefined;
}
interface Entry extends Revertible {
    readonly exists: boolean;
    readonly after: number;
    readonly item: Item | undefined;
}
interface Placement extends Revertible {
    readonly item: Item;
    readonly list: Container;
    skipped: boolean;
}
interface Gap {
    readonly element: number;
    readonly isBefore: boolean;
}
interface Mark extends Revertible {
    readonly name: string;
    readonly value: Plain$1;
    readonly from: Gap;
    readonly to: Gap;
}
declare class Item {
    readonly id: number;
    name: number;
    container: Container | undefined;
    readonly key: Key | undefined;
    places: OneOrMany<Placement> | undefined;
    winner: Placement | undefined;
    place: Placement | undefined;
    isParent: boolean;
    removals: number;
    type: object | undefined;
    value: unknown;
    isFresh: boolean;
    constructor(id: number, container: Container | undefined, key?: Key);
}
declare class Container {
    readonly item: Item;
    readonly key: string;
    readonly head: number;
    length: number;
    marks: OneOrMany<Mark> | undefined;
    spans: unknown;
    isHidden: boolean;
    order: readonly Item[] | undefined;
    readonly entries: Map<Key, OneOrMany<Entry>>;
    keys: Set<Key> | undefined;
    value: unknown;
    isFresh: boolean;
    constructor(item: Item, key: string, head: number);
}
interface Operation {
    readonly kind: number;
    readonly event: number;
    readonly item: number;
    readonly key: string;
    readonly parent: number;
    readonly isBefore: boolean;
    readonly target: number;
    readonly value: Plain$1;
    readonly ranges: readonly EventRange[];
}
interface Names {
    readonly graph: Pick<EventGraph, "eventOf" | "rangesOf">;
    readonly replica: number;
    readonly start: number;
    readonly sequence: number;
}
declare class OperationWriter {
    #private;
    readonly fields: string[];
    readonly bytes: ByteWriter;
    constructor(graph: EventGraph, known: string[]);
    clear(): void;
    write(operation: Operation): void;
}
interface CommitHead extends EventId {
    readonly others: readonly EventId[];
    readonly fields: readonly string[];
    readonly reader: ByteReader;
}
interface Operations {
    readonly operations: readonly Operation[];
    readonly count: number;
    readonly missing: EventId | undefined;
}
interface BaseSnapshot {
    readonly bytes: Uint8Array;
    readonly counts: VersionVector;
    readonly total: number;
}
declare class Commits {
    #private;
    readonly graph: EventGraph;
    base: BaseSnapshot | undefined;
    first: number;
    names: Names["graph"];
    omitted: number;
    constructor(graph?: EventGraph, height?: number);
    get length(): number;
    append(replica: number, count: number, parents: Version): number;
    heightOf(event: number): number;
    fieldsOf(replica: number): string[];
    learn(replica: number, fields: readonly string[]): void;
    keep(start: number, bytes: Uint8Array, { replica, fields }: CommitHead): void;
    write(start: number, { fields, bytes }: OperationWriter): void;
    indexOf(event: number): number;
    startOf(index: number): number;
    endOf(index: number): number;
    bytesOf(index: number): Uint8Array;
    get kept(): number;
    operationsOf(index: number): readonly Operation[];
    read({ replica, sequence, fields, reader }: CommitHead, start: number): Operations;
    parentsOf({ replica, others }: CommitHead): Version;
}
declare class ConcurrentWrites {
    #private;
    constructor(isBefore: (a: Revertible, b: Revertible) => boolean);
    of(item: Item, key: string): Write[];
    add(item: Item, key: string, write: Write): void;
    update(event: number): void;
}
declare class Elements {
    #private;
    constructor(graph: EventGraph);
    begin(): number;
    insert(event: number, count: number, parent: number, isBefore: boolean): void;
    arrange(event: number, count: number, before: number, left: number): void;
    parentAt(head: number, index: number): {
        readonly parent: number;
        readonly isBefore: boolean;
    };
    at(head: number, index: number): number;
    rangesAt(head: number, index: number, count: number): EventRange[];
    indexOf(head: number, element: number): number;
    after(element: number): number;
    endOf(head: number, element: number): number;
    hide(element: number, count: number, by: number): number;
    each(head: number, visit: (element: number, count: number) => void): void;
}
declare class MoveResolver {
    #private;
    constructor(isBefore: (a: Revertible, b: Revertible) => boolean);
    settle(place: Placement): Iterable<Item>;
}
interface Touched {
    readonly item: Item;
    readonly key: string;
}
declare class State {
    #private;
    readonly root: Item;
    readonly elements: Elements;
    touched: Touched[] | undefined;
    recent: Operation[] | undefined;
    readonly commits: Commits;
    readonly places: MoveResolver;
    readonly concurrent: ConcurrentWrites;
    constructor(commits: Commits);
    writes(item: Item, key: string): OneOrMany<Write> | undefined;
    container(item: Item, key: string): Container | undefined;
    fieldsOf({ id }: Item): {
        writes: Write[];
        containers: Container[];
    };
    show(value: object, item: Item): void;
    shownAs(value: object): Item | undefined;
    itemsOf(list: Container): Item[];
    itemAt(list: Container, index: number): Item;
    textOf(text: Container, ranges?: readonly EventRange[]): string;
    apply(operation: Operation): void;
    itemOf(maker: number): Item | undefined;
    containerAt(element: number, kind: number): Container | undefined;
}
type Path = readonly (string | number)[];
interface DocumentChange {
    readonly paths: readonly Path[];
}
interface ReplicaState {
    readonly commits: Commits;
    readonly state: State;
}
interface Pruning {
    forget(commits: Commits, reports: ReadonlyMap<number, VersionVector>, own: EventId): number;
    receive(update: Uint8Array, known: VersionVector): {
        readonly copy: ReplicaState | undefined;
        readonly counts: VersionVector;
        readonly rest: Uint8Array;
    };
}
declare const pruning: Pruning;
declare class Transaction {
    #private;
    readonly state: State;
    constructor(state: State, commits: Commits, replica: number, writer: OperationWriter);
    finish(): boolean;
    check(): void;
    write(item: Item, key: string, value: Plain$1): void;
    add(item: Item, key: string, amount: number): void;
    keep(item: Item, key: string, value: Plain$1, replaced: readonly Write[]): void;
    enter(item: Item, key: string, name: Key): Item;
    leave(item: Item, key: string, name: Key): void;
    insert(item: Item, key: string, index: number): Item;
    move(moved: Item, item: Item, key: string, index: number): void;
    remove({ id }: Item): void;
    type(item: Item, key: string, index: number, text: string): void;
    erase(item: Item, key: string, index: number, count: number): void;
    mark(item: Item, key: string, mark: Pick<Mark, "name" | "value" | "from" | "to">): void;
    revert(sequence: number, count: number): void;
    replay(operation: Operation, translate: (event: number) => number | undefined): number | undefined;
}
interface Type<Value, Draft, Given> {
    bind(name: string, depth: number): Field;
    readonly types?: readonly [
        Value,
        Draft,
        Given
    ];
}
interface Field {
    read(state: State, item: Item, before: unknown): unknown;
    draft(transaction: Transaction, item: Item): unknown;
    assign(transaction: Transaction, item: Item, value: unknown): void;
}
type Schema = string | number | boolean | Type<unknown, unknown, unknown> | {
    readonly [name: string]: Schema;
};
type Wide<S> = S extends string ? string : S extends number ? number : boolean;
type Plain = string | number | boolean;
type ValueOf<S> = S extends Type<infer Value, infer _, infer __> ? Value : S extends Plain ? Wide<S> : {
    readonly [Name in keyof S]: ValueOf<S[Name]>;
};
type DraftOf<S> = S extends Type<infer _, infer Draft, infer __> ? Draft : S extends Plain ? Wide<S> : {
    -readonly [Name in keyof S]: DraftOf<S[Name]>;
};
type GivenOf<S> = S extends Type<infer _, infer __, infer Given> ? Given : S extends Plain ? Wide<S> : {
    readonly [Name in keyof S]?: GivenOf<S[Name]>;
};
interface DocumentSchema {
    readonly [name: string]: Schema;
}
interface DocumentOptions<S extends DocumentSchema> {
    readonly replica: number | string;
    readonly schema: S;
    readonly maxUndoSteps?: number;
    readonly maxPendingBytes?: number;
    readonly pruning?: Pruning | undefined;
    readonly forgetting?: Pruning | undefined;
}
interface ChangeOptions {
    readonly mergeUndo?: boolean;
    readonly undoable?: boolean;
    readonly joins?: boolean;
}
type Store<Value> = readonly [
    subscribe: (tell: () => void) => () => void,
    read: () => Value,
    readOnServer: () => Value
];
type DocumentListener = (change: DocumentChange, origin: "local" | "remote") => void;
declare class Document<S extends DocumentSchema> {
    #private;
    readonly replica: number;
    constructor(options: DocumentOptions<S>);
    static load<S extends DocumentSchema>(bytes: Uint8Array, options: DocumentOptions<S>): Document<S>;
    save(): Uint8Array;
    get value(): ValueOf<S>;
    change(edit: (draft: DraftOf<S>) => unknown, options?: ChangeOptions): Uint8Array;
    get canUndo(): boolean;
    get canRedo(): boolean;
    undo(): Uint8Array;
    redo(): Uint8Array;
    clearUndo(edits?: number): void;
    apply(update: Uint8Array): VersionVector;
    withNewReplicaId(options: {
        readonly replica: number | string;
    }): Document<S>;
    get pending(): number;
    get edits(): number;
    version(after?: number): VersionVector;
    updateSince(known?: VersionVector, maxBytes?: number, after?: number): Uint8Array;
    at(known: VersionVector): ValueOf<S>;
    prune(reports: Reports): number;
    keyOf(item: object): string;
    readonly store: Store<ValueOf<S>>;
    onChange(listener: DocumentListener): () => void;
    known(after?: number): VersionVector;
    forget(reports: ReadonlyMap<number, VersionVector>): number;
    renewed(options: {
        readonly replica: number;
    }): Document<S>;
}
export { DocumentSchema as a, GivenOf as c, ValueOf as d, Pruning as f, Path as h, DocumentOptions as i, Schema as l, DocumentChange as m, ChangeOptions as n, Store as o, pruning as p, DocumentListener as r, DraftOf as s, Document as t, Type as u };
