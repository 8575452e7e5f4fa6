/** One route: its service, its concurrency limit and its response cache. */
import type { Readable } from 'node:stream';
import { Cache } from '@ds/cache';
import { ConcurrencyLimiter, type Priority, RateLimitError } from '@ds/ratelimit';
import { type BackendRequest, endToEnd } from './backend.ts';
import { readBody } from './read-body.ts';
import { Service } from './service.ts';
import type { RouteSettings } from './settings.ts';

export interface RouteResponse {
  readonly status: number;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly body: Buffer | Readable;
  readonly isCached?: boolean;
}

type Loaded = RouteResponse & { readonly body: Readable };
type CachedResponse = RouteResponse & { readonly body: Buffer };
/** Responses by path and query. `undefined` marks an uncacheable response. */
type Answers = Cache<string, CachedResponse | undefined>;

export interface AskOptions {
  readonly priority: Priority;
  readonly signal: AbortSignal;
}

const CACHE_BYTES = 64 * 2 ** 20;
/** How long an expired response may be served while its service fails. */
const STALE_MS = 60_000;

const ORDER: readonly Priority[] = ['high', 'normal', 'low'];

/** Passed to all coalesced requests when the request that led the load was shed. */
class ShedError extends Error {
  readonly priority: Priority;

  constructor(priority: Priority, cause: RateLimitError) {
    super(cause.message, { cause });
    this.priority = priority;
  }
}

export class Route {
  readonly path: string;
  readonly serviceName: string;
  readonly service: Service;
  readonly #concurrency: ConcurrencyLimiter;
  readonly #cache: Answers | undefined;

  constructor(
    path: string,
    { service, cacheMs, maxConcurrent = 100, timeoutMs = 2_000 }: RouteSettings,
  ) {
    this.path = path;
    this.serviceName = service;
    this.service = new Service({ maxConcurrent, timeoutMs });
    // The limit scales with the number of backends, so a failure sheds low-priority requests first.
    const limit = (): number => maxConcurrent * Math.max(1, this.service.size);
    this.#concurrency = new ConcurrencyLimiter({ limit });
    if (cacheMs !== undefined) {
      this.#cache = new Cache({
        maxWeight: CACHE_BYTES,
        weigh: (answer) => answer!.body.length + 1_000,
        ttlMs: cacheMs,
        staleIfErrorMs: STALE_MS,
      });
    }
  }

  /** Whether the path is at or below this route: `/a` matches `/a/b` but not `/ab`. */
  has(path: string): boolean {
    return `${path}/`.startsWith(this.path.endsWith('/') ? this.path : `${this.path}/`);
  }

  /** Rejects if the service is overloaded or fails. */
  async ask(question: BackendRequest, options: AskOptions): Promise<RouteResponse> {
    const isKept = question.method === 'GET' && question.body.length === 0;
    if (!this.#cache || !isKept) return this.#load(question, options);
    // Drop the caller's headers, because a shared response must not depend on one caller.
    const headers = { 'x-request-id': question.headers['x-request-id'] };
    try {
      return await this.#share(this.#cache, { ...question, headers }, options);
    } catch (error) {
      if (!(error instanceof ShedError)) throw error;
      const isMoreImportant = ORDER.indexOf(options.priority) < ORDER.indexOf(error.priority);
      if (isMoreImportant) return this.ask(question, options);
      throw error.cause;
    }
  }

  /** Coalesces concurrent requests into one, provided that the response is cacheable. */
  async #share(
    cache: Answers,
    question: BackendRequest,
    options: AskOptions,
  ): Promise<RouteResponse> {
    let own: RouteResponse | undefined;
    const kept = await cache.fetch(
      question.path,
      async (_, { signal, keep }) => {
        const answer = await this.#load(question, { ...options, signal }).catch((error) => {
          throw error instanceof RateLimitError ? new ShedError(options.priority, error) : error;
        });
        if (answer.status < 500 && isUncacheable(answer)) {
          own = answer;
          return undefined;
        }
        const whole = await this.#buffer(answer);
        if (whole.status !== 200) keep({ ttlMs: 1 });
        own = whole;
        return whole;
      },
      { signal: options.signal },
    );
    if (own) return own;
    return kept ? { ...kept, isCached: true } : this.#load(question, options);
  }

  /** Buffers a response for the cache, without its cookies, which belong to one caller. */
  async #buffer({ status, headers, body }: Loaded): Promise<CachedResponse> {
    const { 'set-cookie': _cookie, ...forAll } = headers;
    const whole = await readBody(body, CACHE_BYTES).catch((cause) => {
      body.destroy();
      throw new Error(`the response of ${this.serviceName} could not be read for caching`, {
        cause,
      });
    });
    if (status >= 500) throw new Error(`${this.serviceName} answered ${status}`);
    return { status, headers: forAll, body: whole };
  }

  async #load(question: BackendRequest, options: AskOptions): Promise<Loaded> {
    const answer = await this.#concurrency.run(
      () => this.service.ask(question, options.signal),
      options,
    );
    return { status: answer.statusCode!, headers: endToEnd(answer.headers), body: answer };
  }
}

/** Whether `Cache-Control` forbids sharing the response or reusing it without revalidation. */
function isUncacheable({ headers }: RouteResponse): boolean {
  return /\b(no-store|no-cache|private)\b/i.test(String(headers['cache-control']));
}
