/** Load shedding for each kind of server. */
import { argument, callable } from '@ds/internal';
import { errorOf } from '../invoke-callback.ts';
import type {
  ConcurrencyLimiter,
  ConcurrencyLimiterOptions,
} from '../concurrency/concurrency-limiter.ts';
import type { Answer } from './response.ts';
import type { IncomingRequest } from './client-address.ts';
import type { FastifyReply, FastifyRequest } from './fastify.ts';
import type { Handler, HonoContext } from './fetch.ts';
import type { NodeMiddleware, OutgoingResponse } from './node.ts';
import { type ShedOptions, turnOf } from './admit-request.ts';

/** How many requests at a time: options of a {@link ConcurrencyLimiter}, or one that is there. */
export type Capacity = ConcurrencyLimiterOptions | ConcurrencyLimiter;

/** The parts of a response of `node:http` that tell when a request has ended. */
export interface ClosingResponse {
  readonly destroyed: boolean;
  readonly statusCode: number;
  once(event: 'close', listener: () => void): unknown;
}

/**
 * For `node:http`, Express and Connect: calls `next` when it is a request's turn, and answers those
 * for which there is no room by a 503 with `Retry-After`. As in
 * `app.use(shedLoad({ limit: 'adaptive' }, { priority: (request) => ... }))`.
 */
export function shedLoad<Request extends IncomingRequest = IncomingRequest>(
  capacity: Capacity,
  options?: ShedOptions<Request>,
): NodeMiddleware<Request, OutgoingResponse & ClosingResponse> {
  const inTurn = turnOf('shedLoad', capacity, options);
  return (request, response, next) => {
    argument('shedLoad: next', next, callable);
    const refuse = ({ headers, refusal }: Required<Answer>): void => {
      if (response.headersSent || response.destroyed) return;
      for (const name in headers) response.setHeader(name, headers[name]!);
      response.statusCode = refusal.status;
      response.end(refusal.body);
    };
    let hasBegun = false;
    const begin = (): void => {
      hasBegun = true;
      next();
    };
    inTurn(
      request,
      () => closed(response, begin),
      () => response.statusCode,
    ).then(
      (served) => {
        if ('shed' in served) refuse(served.shed);
      },
      (error) => {
        // What `next` itself throws is not for `next`, which would serve the request again.
        if (hasBegun) throw error;
        next(errorOf('shedLoad', error));
      },
    );
  };
}

/** A hook, as in `app.addHook('onRequest', shedLoadFastify({ limit: 'adaptive' }))`. */
export function shedLoadFastify<Request extends FastifyRequest = FastifyRequest>(
  capacity: Capacity,
  options?: ShedOptions<Request>,
): (request: Request, reply: FastifyReply & { raw: ClosingResponse }) => Promise<unknown> {
  const inTurn = turnOf('shedLoadFastify', capacity, options);
  return (request, reply) =>
    new Promise((goOn, fail) => {
      const serve = (): Promise<void> => closed(reply.raw, () => goOn(undefined));
      inTurn(request, serve, () => reply.raw.statusCode).then((served) => {
        if (!('shed' in served)) return;
        const { headers, refusal } = served.shed;
        for (const name in headers) reply.header(name, headers[name]!);
        reply.code(refusal.status);
        reply.send(refusal.body);
        goOn(reply);
      }, fail);
    });
}

/** For handlers from a `Request` to a `Response`. A place is free when there is a response. */
export function shedLoadFetch<Rest extends unknown[]>(
  handler: Handler<Rest>,
  capacity: Capacity,
  options?: ShedOptions<Request>,
): (request: Request, ...rest: Rest) => Promise<Response> {
  argument('shedLoadFetch: the handler', handler, callable);
  const inTurn = turnOf('shedLoadFetch', capacity, options, false);
  return async (request, ...rest) => {
    const serve = async (): Promise<Response> => handler(request, ...rest);
    const served = await inTurn(request, serve, ({ status }) => status);
    if ('result' in served) return served.result;
    const { headers, refusal } = served.shed;
    return new Response(refusal.body, { status: refusal.status, headers });
  };
}

/** As in `app.use(shedLoadHono({ limit: 'adaptive' }))`. */
export function shedLoadHono<Context extends HonoContext & { readonly res: Response }>(
  capacity: Capacity,
  options?: ShedOptions<Context>,
): (context: Context, next: () => Promise<void>) => Promise<Response | void> {
  const inTurn = turnOf('shedLoadHono', capacity, options);
  return async (context, next) => {
    const served = await inTurn(context, next, () => context.res.status);
    if ('result' in served) return undefined;
    const { headers, refusal } = served.shed;
    return context.body(refusal.body, refusal.status as never, { ...headers });
  };
}

/** Begins to serve, and resolves when the response is through, or its caller has gone. */
function closed(response: ClosingResponse, begin: () => void): Promise<void> {
  return new Promise((resolve) => {
    // Who has left while waiting needs no answer.
    if (response.destroyed) return resolve();
    response.once('close', () => resolve());
    begin();
  });
}
