/**
 * What a request goes through:
 *
 * ```
 * who asks?        401   by the header X-Api-Key
 * for what?        404   by the beginning of the path
 * too much?        429   counted by all gateways together (@ds/ratelimit)
 * known already?   200   from the route's cache (@ds/cache)
 * too busy?        503   the less important are turned away first (@ds/ratelimit)
 * the service            one of its processes answers (service.ts)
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
import { Route } from './route.ts';
import type { Settings } from './settings.ts';
import { wholeOf } from './read-body.ts';

interface Caller {
  readonly name: string;
  readonly priority: Priority;
  readonly limit: NodeMiddleware<Visit>;
}

/** Who asks, and for what. */
interface Known {
  readonly caller: Caller;
  readonly route: Route;
  /** Path and query, without detours such as `/../`. */
  readonly path: string;
  /** What the request has come to if it ends now. */
  outcome: Outcome;
}

type Visit = IncomingMessage & Known;

const MAX_BODY_BYTES = 2 ** 20;

export interface GatewayOptions {
  readonly settings: Settings;
  /** By plan. */
  readonly limiters: Readonly<Record<string, AsyncLimiter>>;
  readonly metrics: Metrics;
}

export class Gateway {
  /** The longest path first. */
  readonly routes: readonly Route[];
  /** By the hashes of their keys. */
  readonly #callers: ReadonlyMap<string, Caller>;
  readonly #metrics: Metrics;

  constructor({ settings, limiters, metrics }: GatewayOptions) {
    const routes = Object.entries(settings.routes).map(([path, route]) => new Route(path, route));
    this.routes = routes.sort((a, b) => b.path.length - a.path.length);
    const limits = new Map(
      Object.entries(limiters).map(([plan, limiter]) => {
        return [plan, rateLimit<Visit>(limiter, { name: plan, key: ({ caller }) => caller.name })];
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
      const visit: Visit = Object.assign(request, this.#recognize(request));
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

  #recognize({ headers, url }: IncomingMessage): Known {
    const key = hashOf(String(headers['x-api-key'] ?? ''));
    const caller = this.#callers.get(key);
    if (!caller) throw new Problem(401, 'the header X-Api-Key has no key that is known here');
    if (!URL.canParse(url!, 'http://gateway')) throw new Problem(400, 'this is no address');
    const { pathname, search } = new URL(url!, 'http://gateway');
    const route = this.routes.find((each) => each.has(pathname));
    if (!route) throw new Problem(404, `nothing is served under ${pathname}`);
    return { caller, route, path: pathname + search, outcome: 'limited' };
  }

  async #answer(visit: Visit, response: ServerResponse): Promise<void> {
    const { caller, route, method = 'GET', path, socket } = visit;
    const left = new AbortController();
    response.once('close', () => left.abort());
    try {
      const body = await wholeOf(visit, MAX_BODY_BYTES);
      visit.outcome = 'admitted';
      // Some servers take `X_Caller` for `X-Caller`.
      const { 'x-api-key': _, host: __, x_caller: ___, ...headers } = endToEnd(visit.headers);
      // Not from `headers`: callers say there what to leave out, by `Connection`.
      const { 'x-forwarded-for': before = [], 'x-request-id': id } = visit.headers;
      const forwarded = [before, socket.remoteAddress ?? []].flat().join(', ');
      const known = { 'x-caller': caller.name, 'x-forwarded-for': forwarded, 'x-request-id': id };
      const question = { method, path, headers: { ...headers, ...known }, body };
      const answer = await route.ask(question, { priority: caller.priority, signal: left.signal });
      if (answer.isCached) visit.outcome = 'cached';
      // Services often repeat the id: that in a kept answer is of another request.
      response.writeHead(answer.status, { ...answer.headers, 'x-request-id': id });
      if (Buffer.isBuffer(answer.body)) response.end(answer.body);
      else await pipeline(answer.body, response);
    } catch (error) {
      const problem = problemOf(error);
      visit.outcome = problem.outcome;
      // Half an answer cannot be taken back: the caller sees that it ends too early.
      if (response.headersSent) response.destroy();
      else problem.send(response);
      // The rest of a body that is too large: the connection's next request comes behind it.
      visit.resume();
    }
  }
}

/** As the settings hold it. */
function hashOf(key: string): string {
  return createHash('sha256').update(key).digest('hex');
}
