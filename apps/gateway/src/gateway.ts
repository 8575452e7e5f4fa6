/**
 * The request pipeline:
 *
 * ```
 * authentication   401   by the X-Api-Key header, unless the route has an anonymous plan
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
import { addressKey, clientAddress, type NodeMiddleware, rateLimit } from '@ds/ratelimit/http';
import type { BackendClient } from './backend.ts';
import { disconnectSignal } from './disconnect.ts';
import { remainingForwards, requestHeaders, responseHeaders } from './forwarding.ts';
import type { Metrics, Outcome } from './metrics.ts';
import { Problem, problemOf } from './problem.ts';
import { readBody } from './read-body.ts';
import { Route } from './route.ts';
import type { Settings } from './settings.ts';
import { isBelow, lenientPath, normalizePath, parseTarget, type Target } from './target.ts';

interface Caller {
  /** Undefined for requests without a key. */
  readonly name: string | undefined;
  readonly priority: Priority;
  readonly limit: NodeMiddleware<RoutedRequest>;
}

/** The authenticated caller and matched route of a request. */
interface RequestContext {
  readonly caller: Caller;
  readonly route: Route;
  readonly target: Target;
  /** The outcome to record if the request ends now. */
  outcome: Outcome;
}

type RoutedRequest = IncomingMessage & RequestContext;

const MAX_BODY_BYTES = 2 ** 20;
/** The metrics label of requests without a key. No caller's name contains a space. */
const ANONYMOUS = 'no key';

export interface GatewayOptions {
  readonly settings: Settings;
  /** By plan. */
  readonly limiters: Readonly<Record<string, AsyncLimiter>>;
  readonly metrics: Metrics;
  readonly client: BackendClient;
}

export class Gateway {
  /** Sorted by descending prefix length, for longest-prefix matching. */
  readonly routes: readonly Route[];
  /** Callers by key hash. */
  readonly #callers: ReadonlyMap<string, Caller>;
  /** Callers without a key, by plan. */
  readonly #anonymous: ReadonlyMap<string | undefined, Caller>;
  readonly #metrics: Metrics;

  constructor({ settings, limiters, metrics, client }: GatewayOptions) {
    const { routes, plans, callers, trustedProxies = 0 } = settings;
    this.routes = Object.entries(routes)
      .map(([path, route]) => new Route(path, route, client))
      .sort((a, b) => b.prefix.length - a.prefix.length);
    const key = (request: RoutedRequest): string =>
      request.caller.name ?? `${ANONYMOUS} ${addressKey(clientAddress(request, trustedProxies))}`;
    this.#anonymous = new Map(
      Object.entries(limiters).map(([plan, limiter]) => {
        const limit = rateLimit<RoutedRequest>(limiter, { name: plan, key });
        return [plan, { name: undefined, priority: plans[plan]!.priority ?? 'normal', limit }];
      }),
    );
    this.#callers = new Map(
      Object.entries(callers).map(([name, { keyHash, plan }]) => {
        return [keyHash.toLowerCase(), { ...this.#anonymous.get(plan)!, name }];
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
        this.#metrics.count(caller.name ?? ANONYMOUS, route.path, visit.outcome, elapsedMs);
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
    const target = parseTarget(url!);
    const path = normalizePath(target.pathname);
    const route = this.routes.find(({ prefix }) => isBelow(path, prefix));
    const key = headers['x-api-key'];
    const caller = key ? this.#callers.get(hashOf(String(key))) : this.#admitAnonymous(route, path);
    if (!caller) throw new Problem(401, 'the header X-Api-Key is missing or has an unknown key');
    if (!route) throw new Problem(404, `no route matches ${path}`);
    return { caller, route, target, outcome: 'limited' };
  }

  /** A path needs a key if a lenient backend could read it as one outside the anonymous route. */
  #admitAnonymous(route: Route | undefined, path: string): Caller | undefined {
    if (route?.anonymousPlan === undefined) return undefined;
    const lenient = lenientPath(path);
    const isAmbiguous = this.routes
      .slice(0, this.routes.indexOf(route))
      .some((each) => !each.anonymousPlan && isBelow(lenient, lenientPath(each.prefix)));
    if (isAmbiguous || /\/\.\.?(\/|$)/.test(lenient)) return undefined;
    return this.#anonymous.get(route.anonymousPlan);
  }

  async #answer(visit: RoutedRequest, response: ServerResponse): Promise<void> {
    const { caller, route, method = 'GET', target } = visit;
    const signal = disconnectSignal(visit, response);
    try {
      const body = await readBody(visit, MAX_BODY_BYTES);
      visit.outcome = 'admitted';
      if (remainingForwards(visit) === 0) {
        // The gateway is the final recipient, and does not implement TRACE.
        response.writeHead(method === 'OPTIONS' ? 204 : 501).end();
        return;
      }
      const headers = requestHeaders(visit, caller.name, target.host ?? visit.headers.host);
      const question = { method, path: target.pathname + target.search, headers, body };
      const answer = await route.ask(question, { priority: caller.priority, signal });
      if (answer.isCached) visit.outcome = 'cached';
      if (answer.status >= 500) visit.outcome = 'broken';
      response.writeHead(answer.status, responseHeaders(response, answer.headers));
      if (Buffer.isBuffer(answer.body)) response.end(answer.body);
      else {
        // Node holds headers back until the first chunk, which a stream may send much later.
        if (answer.body.readableLength === 0) response.flushHeaders();
        await pipeline(answer.body, response, { signal });
      }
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
