import { Entry, Input, Version } from "@ds/kv";
interface Span {
    readonly start: Uint8Array;
    readonly end?: Uint8Array | undefined;
}
interface Attachment {
    readonly key: Uint8Array;
    readonly value: Uint8Array;
}
interface Envelope {
    readonly value: Uint8Array | undefined;
    readonly version?: Version | undefined;
    readonly attachments: readonly Attachment[];
}
declare function encodeEnvelope({ value, version, attachments }: Envelope): Uint8Array;
declare function decodeEnvelope(stored: Uint8Array): Envelope;
declare const TAG: {
    readonly identity: 1;
    readonly ownership: 2;
    readonly map: 3;
    readonly index: 4;
    readonly marker: 5;
    readonly move: 6;
    readonly load: 7;
    readonly witness: 8;
    readonly setAside: 9;
    readonly loss: 10;
    readonly pinned: 16;
    readonly removal: 17;
    readonly transactions: 18;
};
declare const DATA_START: Uint8Array;
declare function systemKey(tag: keyof typeof TAG, ...parts: readonly Uint8Array[]): Uint8Array;
declare function slotStart(slot: number): Uint8Array;
declare function slotOf(placed: Uint8Array): number;
interface LayoutOptions {
    readonly by: "range" | "hash";
    readonly slots: number;
    readonly partitionKey?: ((key: Uint8Array) => Input) | undefined;
}
declare class Layout {
    #private;
    readonly by: "range" | "hash";
    readonly slots: number;
    constructor({ by, slots, partitionKey }: LayoutOptions);
    place(key: Uint8Array): Uint8Array;
    userKey(placed: Uint8Array): Uint8Array;
    boundary(placed: Uint8Array): Uint8Array;
    spans(gte?: Uint8Array, lt?: Uint8Array): Span[];
    slotSpan(first: number, last: number): Span;
}
export { systemKey as a, slotStart as i, Layout as n, decodeEnvelope as o, slotOf as r, encodeEnvelope as s, DATA_START as t };
