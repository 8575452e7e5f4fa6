/**
 * The request pipeline:
 *
 * ```
 * authentication   401   by the X-Api-Key header
 * routing          404   by path prefix
 * rate limit       429   shared by all gateways (@ds/ratelimit)
 * cache            200   per route (@ds/cache)
 * load shedding    503   lowest priority first (@ds/ratelimit)
 * proxying               to one backend of the service (service.ts)
 * ```
 */
import { createHash, randomUUID } from 'node:crypto';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import type { AsyncLimiter, Priority } from '@ds/ratelimit';
import { type NodeMiddleware, rateLimit } from '@ds/ratelimit/http';
import { endToEnd } from './backend.ts';
import type { Metrics, Outcome } from './metrics.ts';
import { Problem, problemOf } from './problem.ts';
import { readBody } from './read-body.ts';
import { Route } from './route.ts';
import type { Settings } from './settings.ts';

interface Caller {
  readonly name: string;
  readonly priority: Priority;
  readonly limit: NodeMiddleware<RoutedRequest>;
}

/** The authenticated caller and matched route of a request. */
interface RequestContext {
  readonly caller: Caller;
  readonly route: Route;
  /** Normalized path and query, without segments such as `/../`. */
  readonly path: string;
  /** The outcome to record if the request ends now. */
  outcome: Outcome;
}

type RoutedRequest = IncomingMessage & RequestContext;

const MAX_BODY_BYTES = 2 ** 20;

export interface GatewayOptions {
  readonly settings: Settings;
  /** By plan. */
  readonly limiters: Readonly<Record<string, AsyncLimiter>>;
  readonly metrics: Metrics;
}

export class Gateway {
  /** Sorted by descending path length, for longest-prefix matching. */
  readonly routes: readonly Route[];
  /** Callers by key hash. */
  readonly #callers: ReadonlyMap<string, Caller>;
  readonly #metrics: Metrics;

  constructor({ settings, limiters, metrics }: GatewayOptions) {
    const routes = Object.entries(settings.routes).map(([path, route]) => new Route(path, route));
    this.routes = routes.sort((a, b) => b.path.length - a.path.length);
    const limits = new Map(
      Object.entries(limiters).map(([plan, limiter]) => {
        return [
          plan,
          rateLimit<RoutedRequest>(limiter, { name: plan, key: ({ caller }) => caller.name }),
        ];
      }),
    );
    this.#callers = new Map(
      Object.entries(settings.callers).map(([name, { keyHash, plan }]) => {
        const { priority = 'normal' } = settings.plans[plan]!;
        return [keyHash, { name, priority, limit: limits.get(plan)! }];
      }),
    );
    this.#metrics = metrics;
  }

  readonly serve: RequestListener = (request, response) => {
    const beganAt = performance.now();
    const given = String(request.headers['x-request-id'] ?? '');
    const id = /^[\w-]{1,64}$/.test(given) ? given : randomUUID();
    request.headers['x-request-id'] = id;
    response.setHeader('X-Request-Id', id);
    try {
      const visit: RoutedRequest = Object.assign(request, this.#recognize(request));
      const { caller, route } = visit;
      response.once('close', () => {
        const elapsedMs = performance.now() - beganAt;
        this.#metrics.count(caller.name, route.path, visit.outcome, elapsedMs);
      });
      caller.limit(visit, response, (error) => {
        if (error) problemOf(error).send(response);
        else void this.#answer(visit, response);
      });
    } catch (error) {
      problemOf(error).send(response);
    }
  };

  #recognize({ headers, url }: IncomingMessage): RequestContext {
    const key = hashOf(String(headers['x-api-key'] ?? ''));
    const caller = this.#callers.get(key);
    if (!caller) throw new Problem(401, 'the header X-Api-Key is missing or has an unknown key');
    if (!URL.canParse(url!, 'http://gateway'))
      throw new Problem(400, 'the request target is not a valid URL');
    const { pathname, search } = new URL(url!, 'http://gateway');
    const route = this.routes.find((each) => each.has(pathname));
    if (!route) throw new Problem(404, `no route matches ${pathname}`);
    return { caller, route, path: pathname + search, outcome: 'limited' };
  }

  async #answer(visit: RoutedRequest, response: ServerResponse): Promise<void> {
    const { caller, route, method = 'GET', path, socket } = visit;
    const left = new AbortController();
    response.once('close', () => left.abort());
    try {
      const body = await readBody(visit, MAX_BODY_BYTES);
      visit.outcome = 'admitted';
      // Also drop `X_Caller`, which some servers treat as `X-Caller`.
      const { 'x-api-key': _, host: __, x_caller: ___, ...headers } = endToEnd(visit.headers);
      // Read the original headers, because a client can strip fields from `headers` through
      // `Connection`.
      const { 'x-forwarded-for': before = [], 'x-request-id': id } = visit.headers;
      const forwarded = [before, socket.remoteAddress ?? []].flat().join(', ');
      const known = { 'x-caller': caller.name, 'x-forwarded-for': forwarded, 'x-request-id': id };
      const question = { method, path, headers: { ...headers, ...known }, body };
      const answer = await route.ask(question, { priority: caller.priority, signal: left.signal });
      if (answer.isCached) visit.outcome = 'cached';
      // Overwrite the id: services often echo it, and a cached response carries another request's
      // id.
      response.writeHead(answer.status, { ...answer.headers, 'x-request-id': id });
      if (Buffer.isBuffer(answer.body)) response.end(answer.body);
      else await pipeline(answer.body, response);
    } catch (error) {
      const problem = problemOf(error);
      visit.outcome = problem.outcome;
      // Once headers are sent, the only way to signal an error is to abort the connection.
      if (response.headersSent) response.destroy();
      else problem.send(response);
      // Drain any unread body, so that the connection's next request can be parsed.
      visit.resume();
    }
  }
}

/** Hashes an API key like `keyHash` in the settings. */
function hashOf(key: string): string {
  return createHash('sha256').update(key).digest('hex');
}
