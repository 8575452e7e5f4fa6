import { CodedError } from "@ds/internal";
type JournalErrorCode = "JOURNAL_CONFLICT" | "JOURNAL_REMOVED" | "JOURNAL_CLOSED" | "JOURNAL_FAILED" | "JOURNAL_REFUSED" | "JOURNAL_CORRUPT";
interface JournalErrorOptions extends ErrorOptions {
    readonly stream?: string | undefined;
    readonly version?: number | undefined;
    readonly isHistoryLost?: boolean | undefined;
}
declare class JournalError extends CodedError<JournalErrorCode> {
    protected static override readonly codePrefix = "JOURNAL_";
    override readonly name = "JournalError";
    readonly stream: string | undefined;
    readonly version: number | undefined;
    readonly isHistoryLost?: boolean | undefined;
    constructor(code: JournalErrorCode, message: string, options?: JournalErrorOptions);
}
export { JournalErrorCode as n, JournalErrorOptions as r, JournalError as t };
