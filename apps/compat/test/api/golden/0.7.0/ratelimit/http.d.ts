import { n as ConcurrencyLimiterOptions, o as Priority, t as ConcurrencyLimiter } from "./concurrency-limiter-68Lq5_tv.js";
import { a as AsyncLimiter, i as RateLimiterOptions, o as Decision } from "./policy-17Qlyxx-.js";
import { Clock } from "@ds/clock";
interface DeniedResponse {
    readonly status?: number;
    readonly headers?: Readonly<Record<string, string>>;
    readonly body?: string | object;
}
interface ShedOptions<Request> {
    readonly priority?: (request: Request) => Priority;
    readonly name?: string;
}
type Limit = RateLimiterOptions | AsyncLimiter;
type RequestLimit<Request> = Limit | ((request: Request) => Limit | PromiseLike<Limit>);
interface IncomingRequest {
    readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
    readonly socket: {
        readonly remoteAddress?: string | undefined;
    };
}
declare function clientAddress(request: IncomingRequest, trustedProxies?: number): string;
declare function addressKey(address: string): string;
interface ExpressStoreOptions {
    readonly maxKeys?: number;
    readonly clock?: Clock;
}
declare class ExpressStore {
    #private;
    readonly localKeys = true;
    constructor(options?: ExpressStoreOptions);
    init({ windowMs }: {
        readonly windowMs: number;
    }): void;
    increment(key: string): {
        totalHits: number;
        resetTime: Date;
    };
    get(key: string): {
        totalHits: number;
        resetTime: Date;
    } | undefined;
    decrement(key: string): void;
    resetKey(key: string): void;
    resetAll(): void;
}
interface GateOptions<Request> {
    readonly key?: (request: Request) => string | false | PromiseLike<string | false>;
    readonly cost?: (request: Request) => number;
    readonly trustedProxies?: number;
    readonly count?: "all" | "failed" | "successful";
    readonly deniedResponse?: (request: Request, decision: Decision) => DeniedResponse | PromiseLike<DeniedResponse>;
    readonly name?: string;
    readonly whenUnavailable?: "deny" | "allow" | "refuse";
    readonly timeoutMs?: number;
    readonly clock?: Clock;
}
type WithFields<Request, Fields> = [
    Request
] extends [
    never
] ? Fields : Request & Fields;
interface NodeFields {
    readonly method?: string | undefined;
    readonly url?: string | undefined;
    readonly ip?: string | undefined;
    readonly path?: string | undefined;
    readonly originalUrl?: string | undefined;
}
interface FastifyFields {
    readonly method: string;
    readonly url: string;
    readonly ip: string;
    readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}
interface HonoFields {
    readonly req: {
        readonly method: string;
        readonly url: string;
        readonly path: string;
        readonly raw: Request;
        header(name: string): string | undefined;
        query(name: string): string | undefined;
        param(name: string): string | undefined;
    };
}
interface FastifyRequest {
    readonly raw: IncomingRequest;
}
interface FastifyReply {
    code(status: number): unknown;
    getHeader(name: string): unknown;
    header(name: string, value: string): unknown;
    send(body: string): unknown;
}
declare function rateLimitFastify<Request extends FastifyRequest = FastifyRequest>(limit: RequestLimit<WithFields<Request, FastifyFields>>, options?: GateOptions<WithFields<Request, FastifyFields>>): (request: Request | FastifyRequest, reply: FastifyReply) => Promise<unknown>;
type Handler<Rest extends unknown[]> = (request: Request, ...rest: Rest) => Response | Promise<Response>;
declare function rateLimitFetch<Rest extends unknown[]>(handler: Handler<Rest>, limit: RequestLimit<Request>, options: GateOptions<Request>): (request: Request, ...rest: Rest) => Promise<Response>;
interface HonoContext {
    header(name: string, value: string, options?: {
        append?: boolean;
    }): void;
    body(text: string, status: never, headers: Record<string, string>): Response;
}
declare function rateLimitHono<Context extends HonoContext>(limit: RequestLimit<WithFields<Context, HonoFields>>, options: GateOptions<WithFields<Context, HonoFields>>): (context: Context, next: () => Promise<void>) => Promise<Response | void>;
interface OutgoingResponse {
    statusCode: number;
    readonly headersSent?: boolean;
    getHeader?(name: string): unknown;
    setHeader(name: string, value: string): unknown;
    end(body: string): unknown;
}
type NodeMiddleware<Request extends IncomingRequest, Response extends OutgoingResponse = OutgoingResponse> = (request: Request, response: Response, next: (error?: unknown) => void) => void;
declare function rateLimit<Request extends IncomingRequest = IncomingRequest>(limit: RequestLimit<WithFields<Request, NodeFields>>, options?: GateOptions<WithFields<Request, NodeFields>>): NodeMiddleware<Request>;
interface ClosingResponse {
    readonly destroyed: boolean;
    readonly statusCode: number;
    once(event: "close", listener: () => void): unknown;
}
type Capacity = ConcurrencyLimiterOptions | ConcurrencyLimiter;
declare function shedLoad<Request extends IncomingRequest = IncomingRequest>(capacity: Capacity, options?: ShedOptions<WithFields<Request, NodeFields>>): NodeMiddleware<Request, OutgoingResponse & ClosingResponse>;
declare function shedLoadFastify<Request extends FastifyRequest = FastifyRequest>(capacity: Capacity, options?: ShedOptions<WithFields<Request, FastifyFields>>): (request: Request | FastifyRequest, reply: FastifyReply & {
    raw: ClosingResponse;
}) => Promise<unknown>;
declare function shedLoadFetch<Rest extends unknown[]>(handler: Handler<Rest>, capacity: Capacity, options?: ShedOptions<Request>): (request: Request, ...rest: Rest) => Promise<Response>;
declare function shedLoadHono<Context extends HonoContext & {
    readonly res: Response;
}>(capacity: Capacity, options?: ShedOptions<WithFields<Context, HonoFields>>): (context: Context, next: () => Promise<void>) => Promise<Response | void>;
export { type Capacity, type ClosingResponse, type DeniedResponse, ExpressStore, type ExpressStoreOptions, type FastifyReply, type FastifyRequest, type GateOptions, type Handler, type HonoContext, type IncomingRequest, type Limit, type NodeMiddleware, type OutgoingResponse, type RequestLimit, type ShedOptions, addressKey, clientAddress, rateLimit, rateLimitFastify, rateLimitFetch, rateLimitHono, shedLoad, shedLoadFastify, shedLoadFetch, shedLoadHono };
