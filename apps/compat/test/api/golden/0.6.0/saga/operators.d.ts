import { s as Sagas } from "./sagas-iZizBYNt.js";
import { Journal } from "@ds/journal";
declare function sagaCounter<Tx>(journal: Journal<Tx>): () => Promise<Record<string, number>>;
type Operators = Pick<Sagas, "list" | "show" | "history" | "signal" | "cancel" | "retry" | "skip" | "compensate" | "giveUp"> & Partial<Pick<Sagas, "timeline">>;
interface OperatorOptions {
    readonly sagas: Operators & Partial<Pick<Sagas, keyof Sagas>>;
    readonly token: string;
}
interface IncomingRequest extends AsyncIterable<Uint8Array> {
    readonly method?: string | undefined;
    readonly headers: {
        readonly authorization?: string | undefined;
    };
}
interface OutgoingResponse {
    writeHead(status: number, headers: Record<string, string>): unknown;
    end(body: string): unknown;
}
declare function operatorPage(options: OperatorOptions): (request: IncomingRequest, response: OutgoingResponse) => void;
declare function operatorFetch(options: OperatorOptions): (request: Request) => Promise<Response>;
export { type IncomingRequest, type OperatorOptions, type OutgoingResponse, operatorFetch, operatorPage, sagaCounter };
