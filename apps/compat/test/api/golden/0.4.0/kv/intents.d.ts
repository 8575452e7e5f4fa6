import { v as Version } from "./kv-CS-L66bN.js";
interface KeyValue {
    readonly key: Uint8Array;
    readonly value?: Uint8Array | undefined;
}
type CapturedEvent = {
    readonly type: string;
} & Partial<KeyValue> & {
    readonly changes?: readonly KeyValue[];
};
declare function committedEvents<Event extends CapturedEvent>(events: readonly Event[]): Event[];
interface Intent {
    readonly type: "intent";
    readonly id: string;
    readonly before: Uint8Array | undefined;
    readonly after: Uint8Array | undefined;
    readonly anchor?: Uint8Array;
    readonly leavesTombstone?: true;
}
type Stored = {
    readonly type: "value";
    readonly value: Uint8Array;
} | Intent | {
    readonly type: "pending";
    readonly rank: string;
} | {
    readonly type: "committed";
} | {
    readonly type: "horizon";
    readonly beforeMs: number;
    readonly count: number;
} | {
    readonly type: "tombstone";
};
declare const RESERVED_PREFIX = "\0txn/";
declare function isTransactionId(id: unknown): id is string;
declare function isReservedKey(key: Uint8Array): boolean;
declare function recordKey({ id, anchor }: Pick<Intent, "id" | "anchor">): Uint8Array;
declare function encodeStored(stored: Stored): Uint8Array;
declare function encodeEnvelope(stored: Stored): Uint8Array;
declare function decodeStored(key: Uint8Array, value: Uint8Array): Stored;
declare function peekStored(key: Uint8Array, value: Uint8Array): Stored;
interface IndexPosition {
    readonly position: Uint8Array;
    readonly key: Uint8Array;
    readonly indexKey: readonly unknown[];
}
interface IndexScan {
    readonly index: string;
    entriesOf(key: Uint8Array, value: Uint8Array): IndexPosition[];
    read(page: {
        readonly after: Uint8Array | undefined;
        readonly limit: number;
        readonly reverse: boolean;
        readonly signal: AbortSignal;
    }): Promise<IndexPosition[]>;
    removals(signal: AbortSignal): Promise<string>;
}
interface TransactionHooks {
    pinnedPrefixes(): ReadonlyMap<string, string>;
    scanIndex?(index: string, bounds: object, signal: AbortSignal): Promise<IndexScan>;
    uniqueScans?(key: Uint8Array, before: Uint8Array | undefined, after: Uint8Array): IndexScan[];
    admitUniqueKeys?(id: string): () => void;
}
interface Committed<Source> {
    readonly source: Source;
    readonly value: Uint8Array | undefined;
    readonly version: Version;
    readonly side?: "before" | "after";
    readonly isPending?: boolean;
}
interface KeyState {
    readonly key: Uint8Array;
    readonly value: Uint8Array | undefined;
    readonly version: Version;
}
declare function readThrough<Source extends KeyState>(first: Source | undefined, reload: () => Promise<Source | undefined>, readRecord: (key: Uint8Array) => Promise<{
    readonly value: Uint8Array;
} | undefined>): Promise<Committed<Source> | undefined>;
export { type CapturedEvent, type Committed, type IndexPosition, type IndexScan, type Intent, RESERVED_PREFIX, type Stored, type TransactionHooks, committedEvents, decodeStored, encodeEnvelope, encodeStored, isReservedKey, isTransactionId, peekStored, readThrough, recordKey };
