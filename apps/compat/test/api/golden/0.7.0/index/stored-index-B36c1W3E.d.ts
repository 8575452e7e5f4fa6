import { KeyValueStore, Transaction } from "@ds/storage";
interface CommitOptions {
    readonly durable?: boolean | undefined;
}
declare function commit(store: KeyValueStore, change: (tx: Transaction) => void, options?: CommitOptions): Promise<void>;
interface IndexOptions {
    readonly store: KeyValueStore;
    readonly name: string;
}
type IndexChange<Value, Id = string> = {
    readonly type: "put";
    readonly id: Id;
    readonly value: Value;
} | {
    readonly type: "delete";
    readonly id: Id;
};
interface Index<Value, Id = string> {
    readonly store: KeyValueStore;
    readonly name: string;
    put(id: Id, value: Value, options?: CommitOptions): Promise<void>;
    delete(id: Id, options?: CommitOptions): Promise<void>;
    write(changes: Iterable<IndexChange<Value, Id>>, options?: CommitOptions): Promise<void>;
    update(tx: Transaction, changes: Iterable<IndexChange<Value, Id>>): void;
}
declare function dropIndex(options: IndexOptions): Promise<void>;
export { CommitOptions as a, dropIndex as i, IndexChange as n, commit as o, IndexOptions as r, Index as t };
