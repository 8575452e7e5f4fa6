import { A as IndexConfig, N as Definition, _ as StoredItem, j as Layout, k as Config, t as RaftStore, x as Key } from "./raft-store-CwfiZtJF.js";
declare function initialConfig(definition: Definition, release?: number): Config;
declare function layoutOf(definition: Definition, epoch: number, logOffsets: readonly number[]): Layout;
type Checkpoint = (keys: number, next: Key) => Promise<void>;
declare class ShardWork {
    #private;
    constructor(store: RaftStore, signal: AbortSignal);
    configure(shard: number, config: Config): Promise<void>;
    backfillLocal(shard: number, config: Config, index: IndexConfig, from: Key, done: Checkpoint): Promise<void>;
    backfillGlobal(index: IndexConfig, from: Key, done: Checkpoint): Promise<void>;
    copy(source: number, config: Config, target: Layout, from: Key, done: Checkpoint): Promise<void>;
    replay(source: number, config: Config, target: Layout, from: number, done: (changes: number) => Promise<void>): Promise<number>;
    fill(config: Config, items: readonly StoredItem[]): Promise<void>;
    purge(shard: number, { epoch }: Config, done: Checkpoint): Promise<void>;
    dropEntries(shard: number, { epoch, indexes }: Config, done: Checkpoint): Promise<void>;
}
declare function configureShards(store: RaftStore, shards: number, config: Config, signal: AbortSignal): Promise<void>;
export { layoutOf as i, configureShards as n, initialConfig as r, ShardWork as t };
