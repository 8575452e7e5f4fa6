/** Rate limiting and load shedding for Koa. */

import { admitRequest, type ShedOptions } from './admit-request.ts';
import type { RequestLimit } from './choose-limiter.ts';
import type { IncomingRequest } from './client-address.ts';
import { type GateOptions, requestLimiter } from './rate-limit-request.ts';
import { type ClosingResponse, onFinish, requestEnd } from './request-end.ts';
import type { KoaFields, WithFields } from './request-types.ts';
import { type LimitResponse, mergeHeader } from './response.ts';
import { type Capacity, serveUntil } from './shed-load.ts';

/** The subset of Koa's context that the middleware uses. */
export interface KoaContext {
  /** The underlying `node:http` request. */
  readonly req: IncomingRequest;
  /** The underlying `node:http` response. */
  readonly res: ClosingResponse & {
    /** Returns a header that was set earlier, such as that of another limit. */
    getHeader(name: string): unknown;
  };
  /** The HTTP status. */
  status: number;
  /** The response's body. */
  body: unknown;
  /** Sets a response header. */
  set(name: string, value: string): void;
}

/** Middleware for Koa, as in `app.use(rateLimitKoa({ limit: 100, per: 'minute' }))`. */
export function rateLimitKoa<Context extends KoaContext = KoaContext>(
  limit: RequestLimit<WithFields<Context, KoaFields>>,
  options?: GateOptions<WithFields<Context, KoaFields>>,
): (context: Context, next: () => Promise<unknown>) => Promise<void> {
  const decide = requestLimiter(
    'rateLimitKoa',
    limit as RequestLimit<Context>,
    options as GateOptions<Context>,
    ({ req }) => req,
  );
  return async (context, next) => {
    const response = await decide(context);
    respond(context, response);
    if (response.refusal) return;
    // The status is final only then, because outer middleware may turn an error into any response.
    if (response.onResponse) onFinish(context.res, response.onResponse);
    await next();
  };
}

/**
 * As in `app.use(shedLoadKoa({ limit: 'adaptive' }))`. A request holds its slot until its response
 * is complete, which for a stream is after the middleware has returned.
 */
export function shedLoadKoa<Context extends KoaContext = KoaContext>(
  capacity: Capacity,
  options?: ShedOptions<WithFields<Context, KoaFields>>,
): (context: Context, next: () => Promise<unknown>) => Promise<void> {
  const admit = admitRequest('shedLoadKoa', capacity, options as ShedOptions<Context>);
  return async (context, next) => {
    const ended = requestEnd(context.req, context.res);
    const isAdmitted = await new Promise<boolean>((proceed, fail) => {
      const serve = (): Promise<void> => serveUntil(ended, () => proceed(true));
      admit(context, serve, () => context.res.statusCode, ended).then((served) => {
        if ('shed' in served) respond(context, served.shed);
        proceed(false);
      }, fail);
    });
    if (isAdmitted) await next();
  };
}

function respond(context: KoaContext, { headers, refusal }: LimitResponse): void {
  for (const name in headers) {
    context.set(name, mergeHeader(context.res.getHeader(name), name, headers[name]!));
  }
  if (!refusal) return;
  context.status = refusal.status;
  context.body = refusal.body;
}
