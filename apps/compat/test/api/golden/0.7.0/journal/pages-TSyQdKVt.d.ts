import { o as JournalRecord } from "./journal-SfAujiTU.js";
import { Reader } from "@ds/storage";
interface EncodedRecord {
    readonly type: string;
    readonly id: string | undefined;
    readonly kind: number;
    readonly text: string;
    readonly data: Uint8Array | undefined;
}
interface PreparedWrite {
    readonly stream: string;
    readonly expectedVersion: number | "exists" | undefined;
    readonly records: readonly EncodedRecord[];
}
interface Gaps {
    removed: number;
    forgotten: number;
}
interface ReadCursor {
    readonly after: number | undefined;
    readonly before: number;
    readonly known: Gaps | undefined;
    readonly until: number | undefined;
    readonly list: number | undefined;
}
type Page = readonly JournalRecord[];
declare function eachRecord(pages: AsyncIterable<readonly JournalRecord[]>): AsyncGenerator<JournalRecord, void, undefined>;
export { PreparedWrite as i, eachRecord as n, ReadCursor as r, Page as t };
