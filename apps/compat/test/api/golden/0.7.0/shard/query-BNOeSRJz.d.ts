import { Entry } from "@ds/kv";
type IndexPart = null | boolean | number | bigint | string | Date | Uint8Array;
type IndexKey = IndexPart | readonly IndexPart[];
declare const encodeIndexKey: (key: IndexKey) => Uint8Array;
declare const encodeLeadingParts: (key: IndexKey) => Uint8Array;
declare const decodeIndexKey: (bytes: Uint8Array, start?: number) => {
    parts: IndexPart[];
    rest: Uint8Array;
};
interface IndexQuery {
    readonly eq?: IndexKey | undefined;
    readonly prefix?: IndexKey | undefined;
    readonly gt?: IndexKey | undefined;
    readonly gte?: IndexKey | undefined;
    readonly lt?: IndexKey | undefined;
    readonly lte?: IndexKey | undefined;
    readonly limit?: number | undefined;
    readonly reverse?: boolean | undefined;
    readonly cursor?: string | undefined;
}
interface IndexEntry extends Entry {
    readonly indexKey: IndexPart[];
}
interface IndexPage {
    readonly entries: IndexEntry[];
    readonly cursor?: string;
}
interface Interval {
    readonly gte: Uint8Array;
    readonly lt: Uint8Array;
    readonly limit: number;
    readonly reverse: boolean;
}
declare function planQuery(index: string, given: IndexQuery | undefined, generation?: number): Interval;
declare function encodeCursor(index: string, reverse: boolean, position: Uint8Array, generation?: number): string;
export { planQuery as a, decodeIndexKey as c, encodeCursor as i, encodeIndexKey as l, IndexPage as n, IndexKey as o, IndexQuery as r, IndexPart as s, IndexEntry as t, encodeLeadingParts as u };
