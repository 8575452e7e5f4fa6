/** For handlers from a `Request` to a `Response`: workers, Bun, Deno, Next.js, Hono. */
import { argument, callable } from '@ds/internal';
import { besides } from './response.ts';
import { type GateOptions, gate, type Limit } from './rate-limit-request.ts';

export type Handler<Rest extends unknown[]> = (
  request: Request,
  ...rest: Rest
) => Response | Promise<Response>;

/**
 * The handler behind a limit, as in
 * `{ fetch: rateLimitFetch(serve, { limit: 100, per: 'minute' }, { key }) }`.
 * @param options need a `key`, since a `Request` does not tell where it comes from
 */
export function rateLimitFetch<Rest extends unknown[]>(
  handler: Handler<Rest>,
  limit: Limit,
  options: GateOptions<Request>,
): (request: Request, ...rest: Rest) => Promise<Response> {
  argument('rateLimitFetch: the handler', handler, callable);
  const decide = gate('rateLimitFetch', limit, options);
  return async (request, ...rest) => {
    const { headers, refusal } = await decide(request);
    if (refusal) return new Response(refusal.body, { status: refusal.status, headers });
    const response = await handler(request, ...rest);
    // An upgrade to a WebSocket (101), or an error of the network: such a one cannot be copied.
    if (response.status < 200) return response;
    // The headers of a response that was fetched cannot be changed, but those of a copy can.
    const copy = new Response(response.body, response);
    for (const name in headers) {
      copy.headers.set(name, besides(copy.headers.get(name), name, headers[name]!));
    }
    return copy;
  };
}

/** The parts of Hono's context that a limit needs. */
export interface HonoContext {
  header(name: string, value: string, options?: { append?: boolean }): void;
  body(text: string, status: never, headers: Record<string, string>): Response;
}

/**
 * As in `app.use(rateLimitHono({ limit: 100, per: 'minute' }, { key: (c) => userOf(c) }))`.
 * @param options need a `key`: where a request comes from depends on what Hono runs on
 */
export function rateLimitHono<Context extends HonoContext>(
  limit: Limit,
  options: GateOptions<Context>,
): (context: Context, next: () => Promise<void>) => Promise<Response | void> {
  const decide = gate('rateLimitHono', limit, options);
  return async (context, next) => {
    const { headers, refusal } = await decide(context);
    if (refusal) return context.body(refusal.body, refusal.status as never, { ...headers });
    // Beside what limits before this one have said.
    for (const name in headers) context.header(name, headers[name]!, { append: true });
    await next();
  };
}
