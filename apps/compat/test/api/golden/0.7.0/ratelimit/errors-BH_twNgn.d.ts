import { CodedError } from "@ds/internal";
type RateLimitErrorCode = "RATELIMIT_UNAVAILABLE" | "RATELIMIT_OVERLOADED" | "RATELIMIT_CLOSED";
declare class RateLimitError extends CodedError<RateLimitErrorCode> {
    protected static override readonly codePrefix = "RATELIMIT_";
    override readonly name = "RateLimitError";
}
export { RateLimitErrorCode as n, RateLimitError as t };
