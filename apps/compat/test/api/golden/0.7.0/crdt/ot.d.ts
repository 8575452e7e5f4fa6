import { n as CrdtErrorCode, t as CrdtError } from "./errors-Bx1spAI9.js";
import { Clock } from "@ds/clock";
interface OtChannel<M> {
    send(to: string, message: M): unknown;
    onMessage(handle: (from: string, message: M) => void): unknown;
    isClosed(): boolean;
    close(): void;
}
interface OtTransport {
    readonly maxMessageBytes: number;
    channel<M>(name: string, decode: (plain: unknown) => M): OtChannel<M>;
    peers(): Iterable<string>;
    onPeer(listener: (event: {
        readonly kind: "up" | "down";
        readonly peer: string;
    }) => void): () => void;
}
interface OtType<Value, Operation> {
    readonly name: string;
    create(...initial: never[]): Value;
    apply(value: Value, operation: Operation): Value;
    transform(operation: Operation, other: Operation, side: "left" | "right"): Operation;
    compose?(first: Operation, second: Operation): Operation;
    normalize?(operation: Operation): Operation;
    serialize?(value: Value): unknown;
    deserialize?(data: never): Value;
    readonly immutable?: boolean;
}
type TextComponent = number | string | {
    readonly d: number;
};
type TextOperation = readonly TextComponent[];
interface TextType extends OtType<string, TextOperation> {
    compose(first: TextOperation, second: TextOperation): TextOperation;
    normalize(operation: TextOperation): TextOperation;
    transformPosition(position: number, operation: TextOperation): number;
}
declare const textType: TextType;
interface OtDocumentOptions<Value = string, Operation = TextOperation> {
    readonly transport: OtTransport;
    readonly id: string;
    readonly server?: string | undefined;
    readonly type?: OtType<Value, Operation> | undefined;
    readonly heartbeatIntervalMs?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface OtChange<Operation = TextOperation> {
    readonly operation: Operation;
    readonly isLocal: boolean;
}
interface OtDocumentStatus {
    readonly revision: number;
    readonly isSaved: boolean;
    readonly isConnected: boolean;
    readonly problem: CrdtError | undefined;
}
interface OtDocument<Value = string, Operation = TextOperation> extends AsyncDisposable {
    readonly value: Value;
    submit(operation: Operation): void;
    flush(options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<void>;
    onChange(listener: (change: OtChange<Operation>) => void): () => void;
    onProblem(listener: (problem: CrdtError) => void): () => void;
    status(): OtDocumentStatus;
    close(): Promise<void>;
}
declare function openOtDocument<Value = string, Operation = TextOperation>(options: OtDocumentOptions<Value, Operation>): Promise<OtDocument<Value, Operation>>;
interface OtJournal {
    append(writes: readonly {
        readonly stream: string;
        readonly records: readonly {
            readonly type: string;
            readonly data: unknown;
        }[];
        readonly expectedVersion?: number;
    }[]): Promise<unknown>;
    read(options: {
        readonly stream: string;
        readonly after?: number;
        readonly reverse?: boolean;
        readonly limit?: number;
    }): AsyncIterable<readonly {
        readonly data: unknown;
    }[]>;
    retain(stream: string, retention: {
        readonly maxRecords: number;
    }): Promise<unknown>;
}
interface OtServerOptions {
    readonly transport: OtTransport;
    readonly journal: OtJournal;
    readonly type?: OtType<unknown, unknown> | undefined;
    readonly access?: ((peer: string, id: string) => "write" | "read" | "none") | undefined;
    readonly maxSessionsPerPeer?: number | undefined;
    readonly onError?: ((error: unknown) => void) | undefined;
}
interface OtServerStatus {
    readonly documents: number;
    readonly sessions: number;
    readonly commits: number;
    readonly rejected: number;
}
interface OtServer extends AsyncDisposable {
    status(): OtServerStatus;
    close(): Promise<void>;
}
declare function serveOt(options: OtServerOptions): OtServer;
export { CrdtError, type CrdtErrorCode, type OtChange, type OtChannel, type OtDocument, type OtDocumentOptions, type OtDocumentStatus, type OtJournal, type OtServer, type OtServerOptions, type OtServerStatus, type OtTransport, type OtType, type TextComponent, type TextOperation, type TextType, openOtDocument, serveOt, textType };
