import { CodedError } from "@ds/internal";
type ObjectsErrorCode = "OBJECTS_CONFLICT" | "OBJECTS_NOT_FOUND" | "OBJECTS_BAD_BODY" | "OBJECTS_CHANGED" | "OBJECTS_CORRUPT" | "OBJECTS_FOREIGN" | "OBJECTS_FULL" | "OBJECTS_REJECTED" | "OBJECTS_UNAVAILABLE" | "OBJECTS_UNCERTAIN" | "OBJECTS_FAILED" | "OBJECTS_CLOSED";
interface ObjectsErrorOptions extends ErrorOptions {
    readonly remoteCode?: string | undefined;
}
declare class ObjectsError extends CodedError<ObjectsErrorCode> {
    protected static override readonly codePrefix = "OBJECTS_";
    override readonly name = "ObjectsError";
    readonly remoteCode: string | undefined;
    constructor(code: ObjectsErrorCode, message: string, options?: ObjectsErrorOptions);
}
export { ObjectsErrorCode as n, ObjectsErrorOptions as r, ObjectsError as t };
