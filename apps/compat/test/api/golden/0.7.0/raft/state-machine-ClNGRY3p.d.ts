import { k as Configuration } from "./node-15ptEPxC.js";
import { r as KvStateMachineSnapshot, t as KvStateMachine } from "./kv-state-machine-aOPBObQi.js";
import { Unsubscribe } from "@ds/transport";
import { KeyValueStore, Reader, Transaction } from "@ds/storage";
type Text = string | Uint8Array;
interface SecondAllowance<Bytes> {
    readonly prefix: Bytes;
    readonly enabledBy: Bytes;
}
interface CoordinationRecord {
    readonly value: Uint8Array;
    readonly version: number;
    readonly lease: number | undefined;
}
type CoordinationEvent = {
    readonly type: "put";
    readonly key: Uint8Array;
    readonly record: CoordinationRecord;
    readonly grownBytes: number | undefined;
} | {
    readonly type: "delete";
    readonly key: Uint8Array;
    readonly version: number;
    readonly grownBytes: number | undefined;
} | {
    readonly type: "reset";
};
interface CoordinationReader {
    lookup(key: Text): CoordinationRecord | undefined;
    entries(prefix?: Text, options?: EntriesOptions): Iterable<readonly [
        key: Uint8Array,
        record: CoordinationRecord
    ]>;
}
interface EntriesOptions {
    readonly after?: Text | undefined;
    readonly limit?: number | undefined;
    readonly views?: boolean | undefined;
}
interface CoordinationMachineOptions {
    readonly store: KeyValueStore;
    readonly maxSessions?: number;
    readonly maxLeases?: number;
    readonly maxLeasedKeys?: number;
    readonly secondAllowance?: SecondAllowance<Text>;
    readonly maxKeyBytes?: number;
    readonly countsBytes?: boolean;
    readonly writeBackMs?: number;
    readonly apply?: (transaction: Transaction, command: Uint8Array) => Uint8Array;
    readonly isCostly?: (command: Uint8Array) => boolean;
    readonly isDeletion?: (command: Uint8Array) => boolean;
}
interface CoordinationMachine extends KvStateMachine, CoordinationReader {
    watch(listener: (event: CoordinationEvent) => void, prefix?: Text): Unsubscribe;
    watchConfiguration?(listener: (index: number, configuration: Configuration) => void): Unsubscribe;
    readonly leases: number;
    ttlOf?(lease: number): number | undefined;
    keysOf?(lease: number): Uint8Array[];
    snapshot(): CoordinationSnapshot;
}
interface CoordinationSnapshot extends KvStateMachineSnapshot, CoordinationReader {
}
declare function openCoordinationMachine(options: CoordinationMachineOptions): Promise<CoordinationMachine>;
export { CoordinationReader as a, CoordinationRecord as c, openCoordinationMachine as i, SecondAllowance as l, CoordinationMachineOptions as n, EntriesOptions as o, CoordinationSnapshot as r, CoordinationEvent as s, CoordinationMachine as t, Text as u };
