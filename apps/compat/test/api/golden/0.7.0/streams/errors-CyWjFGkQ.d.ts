import { CodedError } from "@ds/internal";
type StreamsErrorCode = "STREAMS_INVALID_TIMESTAMP" | "STREAMS_FUNCTION_FAILED" | "STREAMS_PIPELINE_CHANGED" | "STREAMS_OFFSET_REMOVED" | "STREAMS_TOO_LARGE" | "STREAMS_CORRUPT" | "STREAMS_CLOSED" | "STREAMS_SAVEPOINT_FAILED" | "STREAMS_INVALID_INPUT" | "STREAMS_INPUT_CHANGED" | "STREAMS_INVALID_OUTPUT" | "STREAMS_MISSING_LIBRARY" | "STREAMS_JOB_MISMATCH" | "STREAMS_NO_WORKERS" | "STREAMS_TASK_FAILED";
interface RecordOrigin {
    readonly source: string;
    readonly partition: number;
    readonly offset: number;
}
interface StreamsErrorOptions extends ErrorOptions {
    readonly origin?: RecordOrigin | undefined;
}
declare class StreamsError extends CodedError<StreamsErrorCode> {
    protected static override readonly codePrefix = "STREAMS_";
    override readonly name = "StreamsError";
    readonly origin?: RecordOrigin | undefined;
    constructor(code: StreamsErrorCode, message: string, options?: StreamsErrorOptions);
}
export { StreamsError as n, StreamsErrorCode as r, RecordOrigin as t };
