type CoordinationStatus = "ok" | "conflict" | (typeof REFUSALS)[number];
type Found = (typeof FOUND)[number];
interface CoordinationResult {
    readonly status: CoordinationStatus;
    readonly number: number;
    readonly found?: readonly Found[] | undefined;
    readonly operation?: number | undefined;
    readonly result?: Uint8Array | undefined;
}
declare const FOUND: readonly [
    "unknown",
    "present",
    "absent"
];
declare const REFUSALS: readonly [
    "no-lease",
    "too-many-leases",
    "malformed"
];
declare function encodeResult(answer: CoordinationResult): Uint8Array;
declare function decodeResult(bytes: Uint8Array): CoordinationResult;
export { encodeResult as a, decodeResult as i, CoordinationStatus as n, Found as r, CoordinationResult as t };
