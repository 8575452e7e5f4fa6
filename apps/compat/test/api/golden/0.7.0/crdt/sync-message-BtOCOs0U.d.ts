import { n as decodeVersion, r as encodeVersion, t as VersionVector } from "./version-vector-DymrCPnd.js";
type Known = VersionVector;
declare const encodeKnown: typeof encodeVersion;
declare const decodeKnown: typeof decodeVersion;
interface Replicated {
    known(after?: number): VersionVector;
    updateSince(version: VersionVector, maxBytes?: number, after?: number): Uint8Array;
    apply(update: Uint8Array): VersionVector | void;
    readonly replica?: number;
    readonly edits?: number;
    onChange?(listener: (change: unknown, origin: "local" | "remote") => void): () => void;
}
interface SyncMessage {
    readonly kind: (typeof KINDS)[number];
    readonly bytes: Uint8Array;
}
declare const KINDS: readonly [
    "exchange",
    "entries",
    "request",
    "update",
    "part",
    "next"
];
declare function decodeSyncMessage(plain: unknown): SyncMessage;
export { decodeKnown as a, Replicated as i, decodeSyncMessage as n, encodeKnown as o, Known as r, SyncMessage as t };
