import { c as Sagas } from "./sagas-BuTrSWsv.js";
import { Journal } from "@ds/journal";
declare function sagaCounter<Tx>(journal: Journal<Tx>): () => Promise<Record<string, number>>;
interface SagaRequestCounts {
    readonly refused: number;
    readonly refusedLately: boolean;
    readonly waitingMs: number;
}
declare function countSagaRequests<Tx>(journal: Journal<Tx>, nowMs: number): Promise<SagaRequestCounts>;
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
export { type IncomingRequest, type OperatorOptions, type OutgoingResponse, type SagaRequestCounts, countSagaRequests, operatorFetch, operatorPage, sagaCounter };
