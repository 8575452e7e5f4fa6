/** One route: its service, its concurrency limit and its response cache. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import { Cache } from '@ds/cache';
import { ConcurrencyLimiter, type Priority, RateLimitError } from '@ds/ratelimit';
import { BackendClient, type BackendRequest, endToEnd } from './backend.ts';
import { VIA_NAME } from './forwarding.ts';
import {
  ageMs,
  bypassesCache,
  forbidsStale,
  isNotModified,
  lifetimeMs,
  variesFor,
} from './http-cache.ts';
import { readBody } from './read-body.ts';
import { ATTEMPTS, Service } from './service.ts';
import type { RouteSettings } from './settings.ts';
import { isBelow, normalizePath, prefixOf, replacePrefix } from './target.ts';

export interface RouteResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer | Readable;
  readonly isCached?: boolean;
}

type Loaded = RouteResponse & { readonly body: Readable };
type CachedResponse = RouteResponse & {
  readonly body: Buffer;
  /** When the service created it, on the scale of `performance.now()`. */
  readonly createdAt: number;
};
/** Responses by path and query. `undefined` marks an uncacheable response. */
type Answers = Cache<string, CachedResponse | undefined>;

export interface AskOptions {
  readonly priority: Priority;
  readonly signal: AbortSignal;
}

const CACHE_BYTES = 64 * 2 ** 20;
/** How long an expired response may be served while its service fails. */
const STALE_MS = 60_000;

const LOAD_TIMEOUT_MS = 30_000;
const SAFE = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE']);
const LOCATIONS = ['location', 'content-location'] as const;

const ORDER: readonly Priority[] = ['high', 'normal', 'low'];

/** Passed to all coalesced requests when the request that led the load was shed. */
class ShedError extends Error {
  readonly priority: Priority;

  constructor(priority: Priority, cause: RateLimitError) {
    super(cause.message, { cause });
    this.priority = priority;
  }
}

/** A 5xx response, thrown so that the cache serves a stale response if it has one. */
class FailedResponse extends Error {
  readonly response: CachedResponse;

  constructor(response: CachedResponse) {
    super(`the service answered ${response.status}`);
    this.response = response;
  }
}

export class Route {
  /** The pattern, as written in the settings. */
  readonly path: string;
  readonly prefix: string;
  readonly anonymousPlan: string | undefined;
  readonly serviceName: string;
  readonly service: Service;
  readonly #concurrency: ConcurrencyLimiter;
  readonly #cache: Answers | undefined;
  /** The prefix that replaces `prefix` in backend requests. */
  readonly #rewrite: string | undefined;
  readonly #cacheMs: number;

  constructor(path: string, settings: RouteSettings, client: BackendClient = new BackendClient()) {
    const { service, cacheMs, rewrite, maxConcurrent = 100, timeoutMs = 2_000 } = settings;
    this.path = path;
    this.prefix = prefixOf(path);
    this.anonymousPlan = settings.anonymousPlan;
    this.serviceName = service;
    this.service = new Service({ client, maxConcurrent, timeoutMs });
    this.#rewrite = rewrite === undefined ? undefined : prefixOf(rewrite);
    this.#cacheMs = cacheMs ?? 0;
    // The limit scales with the number of backends, so a failure sheds low-priority requests first.
    const limit = (): number => maxConcurrent * Math.max(1, this.service.size);
    this.#concurrency = new ConcurrencyLimiter({ limit });
    if (cacheMs !== undefined) {
      this.#cache = new Cache({
        maxWeight: CACHE_BYTES,
        weigh: (answer) => answer!.body.length + 1_000,
        ttlMs: cacheMs,
        staleIfErrorMs: STALE_MS,
        loadTimeoutMs: LOAD_TIMEOUT_MS + ATTEMPTS * timeoutMs,
      });
    }
  }

  /** Rejects if the service is overloaded or does not respond. */
  async ask(question: BackendRequest, options: AskOptions): Promise<RouteResponse> {
    const { method, headers, body } = question;
    const cache = this.#cache;
    if (cache && !SAFE.has(method)) return this.#write(cache, question, options);
    if (!cache || method !== 'GET' || body.length > 0 || bypassesCache(headers)) {
      return this.#load(question, options);
    }
    try {
      return await this.#share(cache, question, options);
    } catch (error) {
      if (error instanceof FailedResponse) return error.response;
      if (!(error instanceof ShedError)) throw error;
      const isMoreImportant = ORDER.indexOf(options.priority) < ORDER.indexOf(error.priority);
      if (isMoreImportant) return this.ask(question, options);
      throw error.cause;
    }
  }

  /** Invalidates the path, with any query, and those that the response names (RFC 9111, 4.4). */
  async #write(cache: Answers, question: BackendRequest, options: AskOptions): Promise<Loaded> {
    let answer: Loaded | undefined;
    try {
      answer = await this.#load(question, options);
      return answer;
    } finally {
      // A write without a response may have taken effect too. Its entries remain as stale ones.
      if (!answer) cache.expireTag(tagOf(question.path));
      else if (answer.status < 400) {
        const base = `http://gateway${question.path}`;
        cache.deleteTag(tagOf(question.path));
        for (const name of LOCATIONS) {
          const location = answer.headers[name];
          if (!location || !URL.canParse(location, base)) continue;
          cache.deleteTag(tagOf(new URL(location, base).pathname));
        }
      }
    }
  }

  /** Coalesces concurrent requests into one, provided that the response is cacheable. */
  async #share(
    cache: Answers,
    question: BackendRequest,
    options: AskOptions,
  ): Promise<RouteResponse> {
    // Drop the caller's headers, because a shared response must not depend on one caller.
    const headers = { 'x-request-id': question.headers['x-request-id'], via: `1.1 ${VIA_NAME}` };
    const shared = { ...question, headers };
    let own: Loaded | CachedResponse | undefined;
    const kept = await cache.fetch(
      question.path,
      async (_, { signal, keep }) => {
        const askedAt = performance.now();
        const answer = await this.#load(shared, { ...options, signal }).catch((error) => {
          throw error instanceof RateLimitError ? new ShedError(options.priority, error) : error;
        });
        const freshMs = lifetimeMs(answer.headers) - ageMs(answer.headers);
        if (answer.status < 500 && freshMs <= 0) {
          // The load outlives its caller if others wait for it, and none of them may read this body.
          if (options.signal.aborted) answer.body.destroy();
          own = answer;
          return undefined;
        }
        const whole = await this.#buffer(answer, askedAt);
        // The time in transit counts towards the age (RFC 9111, 4.2.3).
        const leftMs = Math.max(0, freshMs - (performance.now() - askedAt));
        keep({ ttlMs: whole.status === 200 ? Math.min(this.#cacheMs, leftMs) : 1 });
        own = whole;
        return whole;
      },
      { signal: options.signal, tags: [tagOf(question.path)] },
    );
    const found = own ?? kept;
    if (found && variesFor(question.headers, found.headers)) {
      if (!Buffer.isBuffer(found.body)) found.body.destroy();
      return this.#load(question, options);
    }
    return own ?? (kept && reuse(kept, question.headers)) ?? this.#load(shared, options);
  }

  /** Buffers a response for the cache, without its cookies, which belong to one caller. */
  async #buffer({ status, headers, body }: Loaded, askedAt: number): Promise<CachedResponse> {
    const { 'set-cookie': _cookie, ...forAll } = headers;
    const whole = await readBody(body, CACHE_BYTES).catch((cause) => {
      body.destroy();
      throw new Error(`the response of ${this.serviceName} could not be read for caching`, {
        cause,
      });
    });
    const createdAt = askedAt - ageMs(headers);
    const response = { status, headers: forAll, body: whole, createdAt };
    if (status >= 500) throw new FailedResponse(response);
    return response;
  }

  async #load(question: BackendRequest, options: AskOptions): Promise<Loaded> {
    const forwarded = { ...question, path: this.#backendPath(question.path) };
    const answer = await this.#concurrency.run(
      () => this.service.ask(forwarded, options.signal),
      options,
    );
    const headers = endToEnd(answer.headers);
    for (const name of LOCATIONS) {
      const location = headers[name];
      if (location) headers[name] = this.#publicLocation(location, question.headers);
    }
    return { status: answer.statusCode!, headers, body: answer };
  }

  #backendPath(target: string): string {
    if (this.#rewrite === undefined) return target;
    const [path, search] = splitTarget(target);
    return replacePrefix(path, this.prefix, this.#rewrite) + search;
  }

  /** Removes a backend's address from a URL, and reverses the rewrite of its path. */
  #publicLocation(location: string, request: IncomingHttpHeaders): string {
    const [, origin = '', rest] = /^(https?:\/\/[^/?#]+)?(.*)$/is.exec(location)!;
    const url = URL.canParse(origin) ? new URL(origin) : undefined;
    const isBackend = url !== undefined && this.service.has(url.origin);
    const isGateway = url ? url.host === request['x-forwarded-host'] : /^\/(?!\/)/.test(location);
    if (!isBackend && !isGateway) return location;
    const [given, search] = splitTarget(rest!);
    let path = given || '/';
    if (this.#rewrite !== undefined && isBelow(normalizePath(path), this.#rewrite)) {
      path = replacePrefix(path, this.#rewrite, this.prefix);
    }
    // Without its origin, a path that starts with two slashes would name another host.
    return (isBackend ? '' : origin) + path.replace(/^\/(?=[/\\])/, '/./') + search;
  }
}

/** Answers from a cached response, unless it is stale and the service forbids that. */
function reuse(kept: CachedResponse, request: IncomingHttpHeaders): RouteResponse | undefined {
  const elapsedMs = performance.now() - kept.createdAt;
  if (forbidsStale(kept.headers) && elapsedMs >= lifetimeMs(kept.headers)) return undefined;
  const headers = { ...kept.headers, age: String(Math.floor(elapsedMs / 1_000)) };
  const status = kept.status === 200 && isNotModified(request, headers) ? 304 : kept.status;
  return { status, headers, body: kept.body, isCached: true };
}

/** Splits a target before its query or fragment. */
function splitTarget(target: string): [path: string, rest: string] {
  const end = target.search(/[?#]|$/);
  return [target.slice(0, end), target.slice(end)];
}

/** The cache tag that all queries of a path share. */
function tagOf(target: string): string {
  return normalizePath(splitTarget(target)[0]);
}
