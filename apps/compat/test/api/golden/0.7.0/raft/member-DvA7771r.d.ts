import { t as CallOptions } from "./client-B5wA_xiY.js";
import { a as RaftNodeOptions, c as ReadOptions, n as LocalRaftNode, o as RaftStatus, t as CloseOptions, w as CommittedEntry } from "./node-15ptEPxC.js";
import { i as StoreLocation } from "./replica-vm4Ryfjn.js";
import { t as KvStateMachine } from "./kv-state-machine-aOPBObQi.js";
import { NodeId } from "@ds/transport";
import { BasicFileSystem, Key, KeyValueStore, Reader, Transaction, TypedReader, TypedTransaction } from "@ds/storage";
interface RaftMemberOptions extends Omit<RaftNodeOptions, "self" | "clusterId" | "log" | "machine" | "foundAlone" | "channelName"> {
    readonly directory: string;
    readonly fileSystem?: BasicFileSystem | undefined;
    readonly self?: NodeId | undefined;
    readonly clusterId?: string | undefined;
    readonly segmentBytes?: number | undefined;
}
interface ObjectStateOptions<State, Command, Result, Query, Answer> {
    readonly initial: State;
    readonly apply: (state: State, command: Command, entry: CommittedEntry) => Result;
    readonly query?: ((state: Readonly<State>, query: Query) => Answer) | undefined;
}
interface StoreStateOptions<Value, Command, Result, Query, Answer> {
    readonly openStore: (location: StoreLocation) => Promise<KeyValueStore>;
    readonly apply: (store: TypedTransaction<Value>, command: Command, entry: CommittedEntry) => Result;
    readonly query?: ((store: TypedReader<Value>, query: Query) => Answer) | undefined;
    readonly encoding?: "json" | undefined;
}
interface RawStateOptions {
    readonly openStore: (location: StoreLocation) => Promise<KeyValueStore>;
    readonly apply: (store: Transaction, command: Uint8Array, entry: CommittedEntry) => Uint8Array;
    readonly query?: ((store: Reader, query: Uint8Array) => Uint8Array) | undefined;
    readonly encoding: "raw";
}
interface RaftCalls<Command = unknown, Result = unknown, Query = unknown, Answer = unknown> {
    readonly propose: (command: Command, options?: CallOptions) => Promise<Result>;
    readonly query: (query: Query, options?: ReadOptions) => Promise<Answer>;
}
interface RaftMember<Command = unknown, Result = unknown, Query = Key, Answer = unknown> extends RaftCalls<Command, Result, Query, Answer>, Pick<LocalRaftNode, "self" | "readIndex" | "takeSnapshot">, AsyncDisposable {
    readonly node: LocalRaftNode;
    readonly machine: KvStateMachine;
    status(): RaftStatus;
    close(options?: CloseOptions): Promise<void>;
}
export { RawStateOptions as a, RaftMemberOptions as i, RaftCalls as n, StoreStateOptions as o, RaftMember as r, ObjectStateOptions as t };
