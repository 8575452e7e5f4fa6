import { n as CheckedWrite } from "./backend-CfJRV47Z.js";
import { c as Entry, h as Page, v as Version } from "./kv-D0PXcHBO.js";
declare function asStored<const Options extends object>(options: Options): Options;
declare function isAsStored(options: object | undefined): boolean;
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
interface IndexPosition {
    readonly position: Uint8Array;
    readonly key: Uint8Array;
    readonly indexKey: readonly unknown[];
}
interface IndexedAs {
    readonly index: string;
    readonly indexKey: Uint8Array;
    readonly isUnique: boolean;
}
interface IndexScan {
    readonly index: string;
    readonly interval?: {
        readonly gte: Uint8Array;
        readonly lt: Uint8Array;
    };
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
    showIntents?(): void;
    noteCoordinator?(): void;
    scanIndex?(index: string, bounds: object, signal: AbortSignal): Promise<IndexScan>;
    indexKeys?(key: Uint8Array, value: Uint8Array): IndexedAs[];
    uniqueScans?(key: Uint8Array, before: Uint8Array | undefined, after: Uint8Array): IndexScan[];
    admitUniqueKeys?(id: string): () => void;
}
interface ClaimedSpan {
    readonly lower: string;
    readonly upper: string | undefined;
}
interface Claim {
    readonly id: string;
    readonly beat: number;
    readonly decided?: number;
    readonly keys: readonly number[];
    readonly spans: readonly ClaimedSpan[];
}
declare const Claims: {
    hash: (key: string) => number;
    covers({ keys, spans }: Claim, written: Iterable<string>): boolean;
    encode: (claims: readonly Claim[]) => Uint8Array;
    decode(value: Uint8Array): Claim[] | undefined;
};
declare const LockNames: {
    is: (key: string) => boolean;
    isIn(key: string, { lower, upper }: ClaimedSpan): boolean;
    ofDelete: (key: string) => string;
    ofEntry: (key: string, { index, indexKey, isUnique }: IndexedAs) => string;
    allDeletes: () => ClaimedSpan;
    entries(index: string, interval?: {
        readonly gte: Uint8Array;
        readonly lt: Uint8Array;
    }): ClaimedSpan;
};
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
declare const TOMBSTONE: Uint8Array;
declare function mayBeInternal({ key, value }: Entry): boolean;
declare function committedPage(first: Page, limit: number, committed: (entry: Entry) => Promise<Entry | undefined>, pageAfter: (key: Uint8Array, limit: number) => Promise<Page>): Promise<Page>;
declare function escaped(write: CheckedWrite): CheckedWrite;
declare function conditionalOn(entry: Entry | undefined, write: CheckedWrite, index: number): CheckedWrite;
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
export { type CapturedEvent, type Claim, type ClaimedSpan, Claims, type Committed, type IndexPosition, type IndexScan, type IndexedAs, type Intent, LockNames, RESERVED_PREFIX, type Stored, TOMBSTONE, type TransactionHooks, asStored, committedEvents, committedPage, conditionalOn, decodeStored, encodeEnvelope, encodeStored, escaped, isAsStored, isReservedKey, isTransactionId, mayBeInternal, peekStored, readThrough, recordKey };
