/** Rate limiting for Fetch API handlers: workers, Bun, Deno, Next.js and Hono. */

import type { RequestLimit } from './choose-limiter.ts';
import { finishInRequest, type Handler, statusOfThrown, wrapHandler } from './fetch-handler.ts';
import { type GateOptions, requestLimiter } from './rate-limit-request.ts';
import type { HonoFields, WithFields } from './request-types.ts';

/**
 * Wraps a handler with a rate limit, as in `{ fetch: rateLimitFetch(serve, { limit: 100, per:
 * 'minute' }, { key }) }`.
 * @param options must include `key`, because a `Request` has no client address
 */
export function rateLimitFetch<Rest extends unknown[], HostRequest extends Request = Request>(
  handler: Handler<Rest, HostRequest>,
  limit: RequestLimit<HostRequest>,
  options: GateOptions<HostRequest>,
): (request: HostRequest, ...rest: Rest) => Promise<Response> {
  const decide = requestLimiter('rateLimitFetch', limit, options);
  return wrapHandler('rateLimitFetch', handler, async (request, serve, rest) => {
    const verdict = await decide(request);
    if (verdict.refusal) return verdict;
    let status = 500;
    try {
      status = await serve().catch(statusOfThrown);
    } finally {
      if (verdict.onResponse) await finishInRequest(verdict.onResponse(status), rest);
    }
    return verdict;
  });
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
      await onResponse?.(undefined);
      throw error;
    }
    const { res: response } = context as { res?: Response };
    // Awaited, because the host may drop unfinished work once it has the response.
    await onResponse?.(response?.status);
    if (!response || response.status < 200) return;
    // Hono adds the headers above to `c.text()` and the like, but not to a handler's own `Response`.
    for (const name in headers) {
      if (response.headers.get(name)?.includes(headers[name]!)) continue;
      context.header(name, headers[name]!, { append: true });
    }
  };
}
