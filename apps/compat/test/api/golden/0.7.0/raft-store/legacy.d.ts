import { i as layoutOf, r as initialConfig, t as ShardWork } from "./shard-work-BSHLua8d.js";
import { D as spanOf, E as restOf, O as userKeyOf, S as SPACE, T as dataKey, _ as StoredItem, b as utf8, c as shardSpansOf, j as Layout, k as Config, o as TransactionName, r as LEGACY, s as shardOf, t as RaftStore, v as encodeItem, w as after, x as Key, y as NOTHING } from "./raft-store-CwfiZtJF.js";
import { Clock } from "@ds/clock";
declare function parsePublicId(id: unknown): (TransactionName & {
    startedMs: number;
}) | undefined;
declare class Pacer {
    #private;
    constructor(clock: Clock, signal?: AbortSignal);
    rest(maxRestMs?: number): Promise<void>;
}
export { type Config, type Key, LEGACY, type Layout, NOTHING, Pacer, type RaftStore, SPACE, ShardWork, type StoredItem, after, dataKey, encodeItem, initialConfig, layoutOf, parsePublicId, restOf, shardOf, shardSpansOf, spanOf, userKeyOf, utf8 };
