import { CodedError } from "@ds/internal";
type TransportErrorCode = "TRANSPORT_INVALID_MESSAGE" | "TRANSPORT_MESSAGE_TOO_LARGE" | "TRANSPORT_CHANNEL_IN_USE" | "TRANSPORT_CLOSED" | "TRANSPORT_NODE_ID_IN_USE" | "TRANSPORT_UNAVAILABLE" | "REQUEST_TIMED_OUT" | "REQUEST_UNREACHABLE" | "REQUEST_SATURATED" | "REQUEST_INTERRUPTED" | "REQUEST_FAILED" | "REQUEST_REFUSED";
interface TransportErrorOptions extends ErrorOptions {
    readonly remoteCode?: string | undefined;
}
declare class TransportError extends CodedError<TransportErrorCode> {
    protected static override readonly codePrefix = "TRANSPORT_";
    override readonly name = "TransportError";
    readonly remoteCode: string | undefined;
    constructor(code: TransportErrorCode, message: string, options?: TransportErrorOptions);
}
export { TransportErrorCode as n, TransportErrorOptions as r, TransportError as t };
