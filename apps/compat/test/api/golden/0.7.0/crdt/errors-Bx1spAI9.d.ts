import { CodedError } from "@ds/internal";
type CrdtErrorCode = "CRDT_MALFORMED" | "CRDT_FORMAT" | "CRDT_FORGOTTEN" | "CRDT_REPLICA_TAKEN" | "CRDT_LIMIT" | "CRDT_REJECTED" | "CRDT_DIVERGED" | "CRDT_UNAVAILABLE" | "CRDT_CLOSED";
interface IdConflict {
    readonly replica: number;
    readonly sequence: number;
    readonly isFirst: boolean;
}
declare class CrdtError extends CodedError<CrdtErrorCode> {
    protected static override readonly codePrefix = "CRDT_";
    override readonly name = "CrdtError";
    readonly replica: number | undefined;
    readonly sequence: number | undefined;
    readonly isFirst: boolean;
    constructor(code: CrdtErrorCode, message: string, { replica, sequence, isFirst, ...options }?: ErrorOptions & Partial<IdConflict>);
}
export { CrdtErrorCode as n, CrdtError as t };
