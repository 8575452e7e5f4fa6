/** Rate-limiting middleware for `node:http`, Express, Connect and compatible servers. */

import { argument, callable } from '@ds/internal';
import { errorOf } from '../invoke-callback.ts';
import type { RequestLimit } from './choose-limiter.ts';
import type { IncomingRequest } from './client-address.ts';
import { type GateOptions, requestLimiter } from './rate-limit-request.ts';
import { onFinish } from './request-end.ts';
import type { NodeFields, WithFields } from './request-types.ts';
import { type LimitResponse, mergeHeader } from './response.ts';

/** The subset of a `node:http` response that the middleware uses. */
export interface OutgoingResponse {
  /** The HTTP status. */
  statusCode: number;
  /** Whether it is too late to set headers. */
  readonly headersSent?: boolean;
  /** Returns a header that was set earlier, such as that of another limit. */
  getHeader?(name: string): unknown;
  /** Sets a response header. */
  setHeader(name: string, value: string): unknown;
  /** Sends the body and ends the response. */
  end(body: string): unknown;
}

/** Middleware for `node:http`, Express and Connect. */
export type NodeMiddleware<
  Request extends IncomingRequest,
  Response extends OutgoingResponse = OutgoingResponse,
> = (request: Request, response: Response, next: (error?: unknown) => void) => void;

/**
 * Middleware for `node:http`, Express and Connect. Calls `next` for requests within the limit, and
 * responds to the others with 429 and `Retry-After`. If a callback such as `key` fails, it calls
 * `next(error)`: the request was not checked, so do not serve it.
 *
 * @example
 * ```ts
 * app.use(rateLimit({ limit: 100, per: 'minute' }, { trustedProxies: 1 }));
 * ```
 */
export function rateLimit<Request extends IncomingRequest = IncomingRequest>(
  limit: RequestLimit<WithFields<Request, NodeFields>>,
  options?: GateOptions<WithFields<Request, NodeFields>>,
): NodeMiddleware<Request> {
  const decide = requestLimiter(
    'rateLimit',
    limit as RequestLimit<Request>,
    options as GateOptions<Request>,
    (request) => request,
  );
  return (request, response, next) => {
    argument('rateLimit: next', next, callable);
    const answer = ({ headers, refusal, onResponse }: LimitResponse): void => {
      for (const name in headers) {
        response.setHeader(name, mergeHeader(response.getHeader?.(name), name, headers[name]!));
      }
      if (refusal) {
        response.statusCode = refusal.status;
        response.end(refusal.body);
      } else {
        if (onResponse) onFinish(response, onResponse);
        next();
      }
    };
    const fail = (thrown: unknown): void => next(errorOf('rateLimit', thrown));
    let decided: ReturnType<typeof decide>;
    try {
      decided = decide(request);
    } catch (error) {
      return fail(error);
    }
    if (!('then' in decided)) return answer(decided);
    // Another handler, such as a server timeout, may have responded in the meantime.
    decided.then((late) => {
      if (response.headersSent) void late.onResponse?.(undefined);
      else answer(late);
    }, fail);
  };
}
