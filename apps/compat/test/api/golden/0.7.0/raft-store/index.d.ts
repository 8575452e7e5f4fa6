import { a as StoreCallOptions, c as StoreSnapshotOptions, d as WaitOptions, f as IndexProblem, i as RaftStoreHandle, l as StoreTransaction, n as IncrementOptions, o as StoreChange, p as IndexReport, r as QueryPage, s as StoreSnapshot, t as ChangesOptions, u as TtlOptions } from "./api-CbkkWGeP.js";
import { F as StoreIndex } from "./raft-store-CwfiZtJF.js";
import { CodedError } from "@ds/internal";
import { Encoding, KeyOf, ValueOf } from "@ds/txn";
import { Clock } from "@ds/clock";
import { Transport } from "@ds/transport";
import { RaftGroups } from "@ds/raft/kv";
type RaftStoreErrorCode = "RAFT_STORE_CONFLICT" | "RAFT_STORE_POSITION_EXPIRED";
declare class RaftStoreError extends CodedError<RaftStoreErrorCode> {
    protected static override readonly codePrefix = "RAFT_STORE_";
    override readonly name = "RaftStoreError";
}
interface OpenRaftStoreOptions<E extends Encoding = Encoding> {
    readonly name: string;
    readonly members: readonly string[];
    readonly transport: Transport;
    readonly groups: RaftGroups;
    readonly shards?: number | undefined;
    readonly partitionDelimiter?: string | undefined;
    readonly indexes?: Readonly<Record<string, StoreIndex>> | undefined;
    readonly changes?: {
        readonly retentionMs: number;
    } | undefined;
    readonly encoding?: E | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
declare function openRaftStore<E extends Encoding = "bytes">(options: OpenRaftStoreOptions<E>): Promise<RaftStoreHandle<ValueOf<E>, KeyOf<E>>>;
export { ChangesOptions, IncrementOptions, type IndexProblem, type IndexReport, type OpenRaftStoreOptions, QueryPage, RaftStoreError, type RaftStoreErrorCode, RaftStoreHandle, StoreCallOptions, StoreChange, type StoreIndex, StoreSnapshot, StoreSnapshotOptions, StoreTransaction, TtlOptions, WaitOptions, openRaftStore };
