/** A part of the interface: the service behind it, its places, and the answers that are kept. */
import type { Readable } from 'node:stream';
import { Cache } from '@ds/cache';
import { ConcurrencyLimiter, type Priority, RateLimitError } from '@ds/ratelimit';
import { endToEnd, type Question } from './backend.ts';
import { Service } from './service.ts';
import type { RouteSettings } from './settings.ts';
import { wholeOf } from './read-body.ts';

export interface Answer {
  readonly status: number;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly body: Buffer | Readable;
  readonly isCached?: boolean;
}

type Loaded = Answer & { readonly body: Readable };
type Kept = Answer & { readonly body: Buffer };
/** By path and query; undefined for an answer that may not be kept. */
type Answers = Cache<string, Kept | undefined>;

export interface AskOptions {
  readonly priority: Priority;
  readonly signal: AbortSignal;
}

const CACHE_BYTES = 64 * 2 ** 20;
/** While a service fails, its last answers stand in for it. */
const STALE_MS = 60_000;

const ORDER: readonly Priority[] = ['high', 'normal', 'low'];

/** Told to all who wait for an answer when the one who had asked for it was turned away. */
class TurnedAway extends Error {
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
  readonly #places: ConcurrencyLimiter;
  readonly #cache: Answers | undefined;

  constructor(
    path: string,
    { service, cacheMs, maxConcurrent = 100, timeoutMs = 2_000 }: RouteSettings,
  ) {
    this.path = path;
    this.serviceName = service;
    this.service = new Service({ maxConcurrent, timeoutMs });
    // With each process that goes, fewer requests are let through, the important ones first.
    const limit = (): number => maxConcurrent * Math.max(1, this.service.size);
    this.#places = new ConcurrencyLimiter({ limit });
    if (cacheMs !== undefined) {
      this.#cache = new Cache({
        maxWeight: CACHE_BYTES,
        weigh: (answer) => answer!.body.length + 1_000,
        ttlMs: cacheMs,
        staleIfErrorMs: STALE_MS,
      });
    }
  }

  /** Whether a path is this route's own, or below it. `/a` has `/a/b`, and not `/ab`. */
  has(path: string): boolean {
    return `${path}/`.startsWith(this.path.endsWith('/') ? this.path : `${this.path}/`);
  }

  /** Rejects when the service is too busy, or does not answer. */
  async ask(question: Question, options: AskOptions): Promise<Answer> {
    const isKept = question.method === 'GET' && question.body.length === 0;
    if (!this.#cache || !isKept) return this.#load(question, options);
    // What all callers are to get must not depend on one of them.
    const headers = { 'x-request-id': question.headers['x-request-id'] };
    try {
      return await this.#share(this.#cache, { ...question, headers }, options);
    } catch (error) {
      if (!(error instanceof TurnedAway)) throw error;
      const isMoreImportant = ORDER.indexOf(options.priority) < ORDER.indexOf(error.priority);
      if (isMoreImportant) return this.ask(question, options);
      throw error.cause;
    }
  }

  /** One request for all who ask meanwhile, if the service lets its answer be kept. */
  async #share(cache: Answers, question: Question, options: AskOptions): Promise<Answer> {
    let own: Answer | undefined;
    const kept = await cache.fetch(
      question.path,
      async (_, { signal, keep }) => {
        const answer = await this.#load(question, { ...options, signal }).catch((error) => {
          throw error instanceof RateLimitError ? new TurnedAway(options.priority, error) : error;
        });
        if (answer.status < 500 && isForOne(answer)) {
          own = answer;
          return undefined;
        }
        const whole = await this.#whole(answer);
        if (whole.status !== 200) keep({ ttlMs: 1 });
        own = whole;
        return whole;
      },
      { signal: options.signal },
    );
    if (own) return own;
    return kept ? { ...kept, isCached: true } : this.#load(question, options);
  }

  /** Without its cookies, since these are for one caller. */
  async #whole({ status, headers, body }: Loaded): Promise<Kept> {
    const { 'set-cookie': _cookie, ...forAll } = headers;
    const whole = await wholeOf(body, CACHE_BYTES).catch((cause) => {
      body.destroy();
      throw new Error(`${this.serviceName} gave no answer that can be kept`, { cause });
    });
    if (status >= 500) throw new Error(`${this.serviceName} answered ${status}`);
    return { status, headers: forAll, body: whole };
  }

  async #load(question: Question, options: AskOptions): Promise<Loaded> {
    const answer = await this.#places.run(
      () => this.service.ask(question, options.signal),
      options,
    );
    return { status: answer.statusCode!, headers: endToEnd(answer.headers), body: answer };
  }
}

/** Whether the service forbids to give an answer to anybody else, or to give it again unasked. */
function isForOne({ headers }: Answer): boolean {
  return /\b(no-store|no-cache|private)\b/i.test(String(headers['cache-control']));
}
