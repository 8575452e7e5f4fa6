/** Rate limiting for Fetch API handlers: workers, Bun, Deno, Next.js and Hono. */

import { argument, callable } from '@ds/internal';
import type { RequestLimit } from './choose-limiter.ts';
import { type GateOptions, requestLimiter } from './rate-limit-request.ts';
import type { HonoFields, WithFields } from './request-types.ts';
import { mergeHeader } from './response.ts';

/** A Fetch API handler, as in workers, Bun and Deno. */
export type Handler<Rest extends unknown[]> = (
  request: Request,
  ...rest: Rest
) => Response | Promise<Response>;

/**
 * Wraps a handler with a rate limit, as in `{ fetch: rateLimitFetch(serve, { limit: 100, per:
 * 'minute' }, { key }) }`.
 * @param options must include `key`, because a `Request` has no client address
 */
export function rateLimitFetch<Rest extends unknown[]>(
  handler: Handler<Rest>,
  limit: RequestLimit<Request>,
  options: GateOptions<Request>,
): (request: Request, ...rest: Rest) => Promise<Response> {
  argument('rateLimitFetch: the handler', handler, callable);
  const decide = requestLimiter('rateLimitFetch', limit, options);
  return async (request, ...rest) => {
    const { headers, refusal, onResponse } = await decide(request);
    if (refusal) return new Response(refusal.body, { status: refusal.status, headers });
    let response: Response;
    try {
      response = await handler(request, ...rest);
    } catch (error) {
      onResponse?.(500);
      throw error;
    }
    onResponse?.(response.status);
    // A WebSocket upgrade (101) or a network error response cannot be copied.
    if (response.status < 200) return response;
    // Copy the response, because the headers of a fetched one are immutable.
    const copy = new Response(response.body, response);
    for (const name in headers) {
      copy.headers.set(name, mergeHeader(copy.headers.get(name), name, headers[name]!));
    }
    return copy;
  };
}

/** The subset of Hono's context that the middleware uses. */
export interface HonoContext {
  /** Sets a response header. */
  header(
    name: string,
    value: string,
    options?: {
      /** Adds to the header instead of replacing it. */
      append?: boolean;
    },
  ): void;
  /** Builds a response. */
  body(text: string, status: never, headers: Record<string, string>): Response;
}

/**
 * Middleware for Hono, as in `app.use(rateLimitHono({ limit: 100, per: 'minute' }, { key: (c) =>
 * userOf(c) }))`.
 * @param options must include `key`, because access to the client address depends on the runtime
 */
export function rateLimitHono<Context extends HonoContext>(
  limit: RequestLimit<WithFields<Context, HonoFields>>,
  options: GateOptions<WithFields<Context, HonoFields>>,
): (context: Context, next: () => Promise<void>) => Promise<Response | void> {
  const decide = requestLimiter(
    'rateLimitHono',
    limit as RequestLimit<Context>,
    options as GateOptions<Context>,
  );
  return async (context, next) => {
    const { headers, refusal, onResponse } = await decide(context);
    // Append, to keep the headers of earlier limiters.
    for (const name in headers) {
      context.header(name, headers[name]!, { append: name.startsWith('RateLimit') });
    }
    if (refusal) return context.body(refusal.body, refusal.status as never, {});
    try {
      await next();
    } catch (error) {
      onResponse?.(undefined);
      throw error;
    }
    const { res: response } = context as { res?: Response };
    onResponse?.(response?.status);
    if (!response || response.status < 200) return;
    // Hono adds the headers above to `c.text()` and the like, but not to a handler's own `Response`.
    for (const name in headers) {
      if (response.headers.get(name)?.includes(headers[name]!)) continue;
      context.header(name, headers[name]!, { append: true });
    }
  };
}
