/** Load-shedding middleware for each supported server. */

import { argument, callable, onAbort } from '@ds/internal';
import type {
  ConcurrencyLimiter,
  ConcurrencyLimiterOptions,
} from '../concurrency/concurrency-limiter.ts';
import { errorOf } from '../invoke-callback.ts';
import { admitRequest, type ShedOptions } from './admit-request.ts';
import type { IncomingRequest } from './client-address.ts';
import type { FastifyReply, FastifyRequest } from './fastify.ts';
import type { HonoContext } from './fetch.ts';
import { type Handler, statusOfThrown, wrapHandler } from './fetch-handler.ts';
import type { NodeMiddleware, OutgoingResponse } from './node.ts';
import { type ClosingResponse, requestEnd } from './request-end.ts';
import type { FastifyFields, HonoFields, NodeFields, WithFields } from './request-types.ts';
import type { Refusal } from './response.ts';

/** The options of a new {@link ConcurrencyLimiter}, or an existing one. */
export type Capacity = ConcurrencyLimiterOptions | ConcurrencyLimiter;

/**
 * Middleware for `node:http`, Express and Connect that limits concurrent requests. Calls `next`
 * once the request has a slot, and responds to shed requests with 503 and `Retry-After`, lowest
 * priority first. A request whose client disconnects leaves the queue.
 *
 * @example
 * ```ts
 * app.use(shedLoad({ limit: 'adaptive' }));
 * ```
 */
export function shedLoad<Request extends IncomingRequest = IncomingRequest>(
  capacity: Capacity,
  options?: ShedOptions<WithFields<Request, NodeFields>>,
): NodeMiddleware<Request, OutgoingResponse & ClosingResponse> {
  const admit = admitRequest('shedLoad', capacity, options as ShedOptions<Request>);
  return (request, response, next) => {
    argument('shedLoad: next', next, callable);
    const ended = requestEnd(request, response);
    const refuse = ({ headers, refusal }: Refusal): void => {
      if (response.headersSent || ended.aborted) return;
      for (const name in headers) response.setHeader(name, headers[name]!);
      response.statusCode = refusal.status;
      response.end(refusal.body);
    };
    let hasBegun = false;
    const begin = (): void => {
      hasBegun = true;
      next();
    };
    admit(
      request,
      () => serveUntil(ended, begin),
      () => response.statusCode,
      ended,
    ).then(
      (served) => {
        if ('shed' in served) refuse(served.shed);
      },
      (error) => {
        // Do not pass an exception from `next` back to `next`, which would serve the request twice.
        if (hasBegun) throw error;
        next(errorOf('shedLoad', error));
      },
    );
  };
}

/** A hook, as in `app.addHook('onRequest', shedLoadFastify({ limit: 'adaptive' }))`. */
export function shedLoadFastify<Request extends FastifyRequest = FastifyRequest>(
  capacity: Capacity,
  options?: ShedOptions<WithFields<Request, FastifyFields>>,
): (
  request: Request | FastifyRequest,
  reply: FastifyReply & { raw: ClosingResponse },
) => Promise<unknown> {
  const admit = admitRequest('shedLoadFastify', capacity, options as ShedOptions<Request>);
  return (request, reply) =>
    new Promise((proceed, fail) => {
      const ended = requestEnd(request.raw, reply.raw);
      const serve = (): Promise<void> => serveUntil(ended, () => proceed(undefined));
      admit(request as Request, serve, () => reply.raw.statusCode, ended).then((served) => {
        if (!('shed' in served) || ended.aborted) return;
        const { headers, refusal } = served.shed;
        for (const name in headers) reply.header(name, headers[name]!);
        reply.code(refusal.status);
        reply.send(refusal.body);
        proceed(reply);
      }, fail);
    });
}

/** For Fetch API handlers. The slot is released when the handler returns its `Response`. */
export function shedLoadFetch<Rest extends unknown[], HostRequest extends Request = Request>(
  handler: Handler<Rest, HostRequest>,
  capacity: Capacity,
  options?: ShedOptions<HostRequest>,
): (request: HostRequest, ...rest: Rest) => Promise<Response> {
  const admit = admitRequest('shedLoadFetch', capacity, options, false);
  return wrapHandler('shedLoadFetch', handler, async (request, serve) => {
    const work = (): Promise<number> => serve().catch(statusOfThrown);
    const served = await admit(request, work, (status) => status, request.signal);
    return 'shed' in served ? served.shed : undefined;
  });
}

/** As in `app.use(shedLoadHono({ limit: 'adaptive' }))`. */
export function shedLoadHono<Context extends HonoContext & { readonly res: Response }>(
  capacity: Capacity,
  options?: ShedOptions<WithFields<Context, HonoFields>>,
): (context: Context, next: () => Promise<void>) => Promise<Response | void> {
  const admit = admitRequest('shedLoadHono', capacity, options as ShedOptions<Context>);
  return async (context, next) => {
    const signal = (context as { req?: { raw?: Request } }).req?.raw?.signal;
    const served = await admit(context, next, () => context.res.status, signal);
    if ('result' in served) return undefined;
    const { headers, refusal } = served.shed;
    return context.body(refusal.body, refusal.status as never, { ...headers });
  };
}

/** Starts serving, and resolves when the response is complete or the client disconnects. */
export function serveUntil(ended: AbortSignal, begin: () => void): Promise<void> {
  return new Promise((resolve) => {
    // The client disconnected just as the request left the queue.
    if (ended.aborted) return resolve();
    onAbort(ended, resolve);
    begin();
  });
}
