import { d as MachineSnapshot, f as StateMachine, w as CommittedEntry } from "./node-15ptEPxC.js";
import { Clock } from "@ds/clock";
import { KvHealth } from "@ds/kv";
import { Unsubscribe } from "@ds/transport";
import { KeyValueStore, Reader, Transaction } from "@ds/storage";
interface KvStateMachineOptions {
    readonly store: KeyValueStore;
    readonly apply: (transaction: Transaction, command: Uint8Array, entry: CommittedEntry) => Uint8Array;
    readonly isDeletion?: (command: Uint8Array) => boolean;
    readonly isFatal?: (error: unknown) => boolean;
    readonly maxSessions?: number;
    readonly maxAnswerBytes?: number;
    readonly maxKeyBytes?: number;
    readonly maxValueBytes?: number;
    readonly writeBackMs?: number;
}
interface KvStateMachine extends StateMachine, Reader {
    readonly sessions: number;
    readonly isRestoring: boolean;
    onApplied(listener: () => void): Unsubscribe;
    snapshot(): KvStateMachineSnapshot;
    health?(): KvHealth;
}
interface KvStateMachineSnapshot extends MachineSnapshot, Reader {
}
declare function openKvStateMachine(options: KvStateMachineOptions): Promise<KvStateMachine>;
export { openKvStateMachine as i, KvStateMachineOptions as n, KvStateMachineSnapshot as r, KvStateMachine as t };
