/**
 * A route with `cacheMs`: the shared cache, queried with anonymous requests.
 *
 * 1. The cache gets the request without the caller's headers, so nothing that it stores can depend
 *    on a user.
 * 2. If the response may be shared, it is the public page, and every caller gets it.
 * 3. Otherwise the page is personal. A caller who may be signed in gets the answer to their own
 *    request instead, and the URL bypasses the cache for a while.
 *
 * Invariant: a caller who may be signed in never gets a cookie that was set for nobody, because it
 * would replace their session.
 */
import type { IncomingHttpHeaders as Headers } from 'node:http';
import type { Clock } from '@ds/clock';
import {
  discard,
  type Forward,
  type ForwardOptions,
  hasBody,
  type ProxyRequest,
  type ProxyResponse,
  type Responder,
} from '../http/exchange.ts';
import { VIA_NAME } from '../http/forwarding.ts';
import {
  ANONYMOUS,
  demandsOf,
  freshnessOf,
  type RoutePolicy,
  variedNames,
} from './cacheability.ts';
import { Identities } from './credentials.ts';
import { type CacheParts, RouteCache } from './route-cache.ts';
import { hasCopy, notModified, withoutFields } from './stored-response.ts';
import { UncacheableKeys } from './uncacheable-keys.ts';

/** How long an expired response may be served while its service fails. */
const STALE_IF_ERROR_MS = 60_000;

export class PublicPages {
  readonly #cache: RouteCache;
  readonly #policy: RoutePolicy;
  readonly #forward: Forward;
  readonly #clock: Clock;
  readonly #identities = new Identities({});
  readonly #personal: UncacheableKeys;

  constructor(parts: CacheParts, cacheMs: number, forward: Forward) {
    this.#policy = { defaultTtlMs: cacheMs, cacheMs, staleIfErrorMs: STALE_IF_ERROR_MS };
    this.#cache = new RouteCache(parts, this.#policy, forward);
    this.#forward = forward;
    this.#clock = parts.clock;
    this.#personal = new UncacheableKeys(parts.clock);
  }

  readonly ask: Responder = (request, options) => {
    const { method, headers } = request;
    if (method === 'HEAD') return this.#forward(request, options);
    if (method !== 'GET') return this.#cache.ask(request, options);
    const { noStore, maxAgeMs } = demandsOf(headers);
    const wantsService = noStore || maxAgeMs < 0 || hasBody(request);
    if (wantsService || request.connection || this.#personal.has(urlOf(request))) {
      return this.#forward(request, options);
    }
    const shared = this.#cache.ask(withoutCaller(request), options);
    if (shared instanceof Promise) return shared.then((it) => this.#answer(request, options, it));
    return this.#answer(request, options, shared);
  };

  #answer(
    request: ProxyRequest,
    options: ForwardOptions,
    shared: ProxyResponse,
  ): ProxyResponse | Promise<ProxyResponse> {
    const isPublic = shared.isCached || this.#isShareable(shared);
    if (!isPublic && shared.status < 500) this.#personal.add(urlOf(request));
    const isAnonymous = !shared.isCached && this.#identities.isAnonymous(request.headers);
    // An outage is the same for all, and asking twice would add to it.
    const suitsCaller = isPublic || isAnonymous || shared.status > 500;
    if (!suitsCaller || variesFor(request.headers, shared.headers)) {
      discard(shared);
      return this.#forward(request, options);
    }
    const answer = shared.isCached || isAnonymous ? shared : withoutFields(shared, COOKIES);
    if (!hasCopy(request.headers, answer)) return answer;
    discard(answer);
    return { ...answer, ...notModified(answer.headers) };
  }

  #isShareable(response: ProxyResponse): boolean {
    return freshnessOf(response, ANONYMOUS, this.#policy, this.#clock.now()) !== undefined;
  }
}

const COOKIES = ['set-cookie', 'set-cookie2'];

function urlOf({ path, headers }: ProxyRequest): string {
  return `${headers['x-forwarded-host']}\n${path}`;
}

/** Keeps only the headers that are part of the cache key, and the id for the service's log. */
function withoutCaller(request: ProxyRequest): ProxyRequest {
  const given = request.headers;
  const headers = {
    via: `1.1 ${VIA_NAME}`,
    'x-forwarded-host': given['x-forwarded-host'],
    'x-forwarded-proto': given['x-forwarded-proto'],
    'x-request-id': given['x-request-id'],
  };
  return { ...request, headers };
}

/** Whether the service would select another response for this caller (RFC 9111, 4.1). */
function variesFor(request: Headers, response: Headers): boolean {
  return variedNames(response).some((name) => {
    if (name === 'accept-encoding' && response['content-encoding'] === undefined) return false;
    if (name === 'x-forwarded-host' || name === 'x-forwarded-proto') return false;
    return Object.hasOwn(request, name) && request[name] !== '*' && request[name] !== '*/*';
  });
}
