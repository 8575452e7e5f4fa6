import { n as Broker } from "./broker-XSdVyIow.js";
interface DashboardOptions<Tx = never> {
    readonly broker: Broker<Tx>;
    readonly token?: string | undefined;
    readonly hosts?: readonly string[] | undefined;
}
interface DashboardRequest extends AsyncIterable<Uint8Array> {
    readonly method?: string | undefined;
    readonly headers: Readonly<Record<string, string | string[] | undefined>>;
    readonly socket: {
        readonly remoteAddress?: string | undefined;
    };
    readonly body?: unknown;
}
interface DashboardResponse {
    writeHead(status: number, headers: Record<string, string>): unknown;
    end(body: string): unknown;
}
declare function dashboard<Tx>(options: DashboardOptions<Tx>): (request: DashboardRequest, response: DashboardResponse) => void;
export { type DashboardOptions, type DashboardRequest, type DashboardResponse, dashboard };
