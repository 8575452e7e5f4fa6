import { a as CoordinationReader, c as CoordinationRecord, i as openCoordinationMachine, l as SecondAllowance, n as CoordinationMachineOptions, o as EntriesOptions, r as CoordinationSnapshot, s as CoordinationEvent, t as CoordinationMachine, u as Text } from "./state-machine-ClNGRY3p.js";
import { i as RaftNode } from "./node-15ptEPxC.js";
import { i as decodeResult, n as CoordinationStatus, r as Found, t as CoordinationResult } from "./results-D2GvF0LZ.js";
import { Clock } from "@ds/clock";
declare const MAX_KEY_BYTES = 1024;
declare const MAX_OPERATIONS = 1024;
type Condition = {
    readonly type: "version";
    readonly version: number;
} | {
    readonly type: "exists";
} | {
    readonly type: "absent";
};
type MapOperation<Bytes> = {
    readonly type: "put";
    readonly key: Bytes;
    readonly value: Bytes;
    readonly condition?: Condition | undefined;
    readonly look?: boolean | undefined;
} | {
    readonly type: "delete" | "check";
    readonly key: Bytes;
    readonly condition?: Condition | undefined;
};
type DecodedOperation = MapOperation<Uint8Array>;
type LeaseCommand = {
    readonly kind: "grant";
    readonly ttlMs: number;
} | {
    readonly kind: "keep-alive";
    readonly lease: number;
} | {
    readonly kind: "revoke";
    readonly lease: number;
} | {
    readonly kind: "advance";
    readonly elapsedMs: number;
};
interface Batch<Bytes = Uint8Array> {
    readonly kind: "batch";
    readonly operations: readonly MapOperation<Bytes>[];
    readonly lease?: number | undefined;
}
type DecodedCommand = Batch | LeaseCommand | {
    readonly kind: "apply";
    readonly command: Uint8Array;
    readonly check: DecodedOperation | undefined;
};
declare function decodeCommand(bytes: Uint8Array): DecodedCommand | undefined;
type CoordinationOperation = MapOperation<Text>;
interface Fence {
    readonly key: Text;
    readonly version: number;
}
type CoordinationCommand = Batch<Text> | {
    readonly kind: "put";
    readonly key: Text;
    readonly value: Text;
    readonly ifVersion?: number | undefined;
    readonly lease?: number | undefined;
    readonly onlyIf?: Fence | undefined;
} | {
    readonly kind: "delete";
    readonly key: Text;
    readonly ifVersion?: number | undefined;
    readonly onlyIf?: Fence | undefined;
} | LeaseCommand | {
    readonly kind: "apply";
    readonly command: Uint8Array;
    readonly onlyIf?: Fence | undefined;
};
declare function encodeCommand(command: CoordinationCommand): Uint8Array;
type CoordinationAnswer = CoordinationResult;
declare const decodeAnswer: typeof decodeResult;
interface LeaseClockOptions {
    readonly node: RaftNode;
    readonly machine: CoordinationMachine;
    readonly clock: Clock;
    readonly intervalMs?: number;
    readonly onError?: (error: unknown) => void;
}
declare class LeaseClock {
    #private;
    constructor({ node, machine, clock, intervalMs, onError }: LeaseClockOptions);
    close(): void;
}
type Execute = (command: Uint8Array, options: {
    readonly signal?: AbortSignal | undefined;
}) => Promise<Uint8Array>;
interface LeaseOptions {
    readonly execute: Execute;
    readonly clock?: Clock | undefined;
    readonly ttlMs?: number | undefined;
}
interface Lease extends AsyncDisposable {
    readonly id: number;
    readonly lost: AbortSignal;
    release(): Promise<void>;
}
declare function openLease(options: LeaseOptions, waiting?: {
    readonly signal?: AbortSignal | undefined;
}): Promise<Lease>;
interface LockOptions extends LeaseOptions {
    readonly key: Text;
    readonly owner?: Text | undefined;
    readonly lease?: Lease | undefined;
    readonly machine?: Pick<CoordinationMachine, "watch"> | undefined;
    readonly random?: (() => number) | undefined;
}
interface HeldLock extends AsyncDisposable {
    readonly token: number;
    readonly lost: AbortSignal;
    release(): Promise<void>;
}
interface LockAttempt {
    readonly lock: HeldLock | undefined;
    readonly token: number;
}
declare function acquireLock(options: LockOptions, waiting?: {
    readonly signal?: AbortSignal | undefined;
}): Promise<HeldLock>;
declare function tryAcquireLock(options: LockOptions, waiting?: {
    readonly signal?: AbortSignal | undefined;
}): Promise<LockAttempt>;
export { type Batch, type Condition, type CoordinationAnswer, type CoordinationCommand, type CoordinationEvent, type CoordinationMachine, type CoordinationMachineOptions, type CoordinationOperation, type CoordinationReader, type CoordinationRecord, type CoordinationResult, type CoordinationSnapshot, type CoordinationStatus, type DecodedCommand, type DecodedOperation, type EntriesOptions, type Execute, type Fence, type Found, type HeldLock, type Lease, LeaseClock, type LeaseClockOptions, type LeaseCommand, type LeaseOptions, type LockAttempt, type LockOptions, MAX_KEY_BYTES, MAX_OPERATIONS, type MapOperation, type SecondAllowance, acquireLock, decodeAnswer, decodeCommand, decodeResult, encodeCommand, openCoordinationMachine, openLease, tryAcquireLock };
