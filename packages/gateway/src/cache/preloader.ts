/**
 * Puts content into the cache of every gateway: fetched by each from the service, or pushed.
 *
 * The URL is purged first, so a gateway that misses the content does not keep an older version.
 *
 * A purge that follows a push must also remove a copy that reaches a gateway late. A receiver
 * therefore registers its pending cache entry, which purges cancel, before it reads the pushed
 * body. The sender serves those reads only until the push has returned.
 */
import { createHash, randomUUID } from 'node:crypto';
import { validateHeaderName, validateHeaderValue } from 'node:http';
import { Readable } from 'node:stream';
import type { Clock } from '@ds/clock';
import {
  argument,
  checkOptions,
  type Fields,
  integer,
  name,
  recordOf,
  text,
  textOrBytes,
  validator,
} from '@ds/internal';
import { Requests, type Transport } from '@ds/transport';
import type { Forward } from '../http/exchange.ts';
import { ANONYMOUS, freshnessOf } from './cacheability.ts';
import { type PublicUrl, parsePublicUrl, purgeOf, resourceOf } from './purge.ts';
import type { PurgeLog } from './purge-log.ts';
import type { RouteCache } from './route-cache.ts';

/** Options of `preload` and `push`. */
export interface PreloadOptions {
  /**
   * For `preload`, the headers of the request, such as `Accept-Encoding`. For `push`, those of the
   * response, such as `Content-Type`, `Cache-Control` and `Cache-Tag`.
   * @default for `push`, a lifetime of one day and an `ETag` of the body
   */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** How long to wait for another gateway to store the content. @default 60_000 */
  readonly timeoutMs?: number | undefined;
}

/** The result of `preload` and `push`. */
export interface PreloadResult {
  /** The reason for each gateway that has not stored the content. It asks the service on demand. */
  readonly failed: Readonly<Record<string, string>>;
}

export interface PreloaderOptions {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly gateways: () => readonly string[];
  readonly log: PurgeLog;
  readonly cacheOf: (url: PublicUrl) => RouteCache | undefined;
}

type HeaderFields = Readonly<Record<string, string>>;
/** `upload` names a pushed body, and is empty if the gateway must ask the service. */
type Load = { readonly url: string; readonly headers: HeaderFields; readonly upload: string };
type Read = { readonly upload: string; readonly start: number };

export const PURGE_TIMEOUT_MS = 2_000;
const CHUNK_BYTES = 2 ** 18;
const READ_TIMEOUT_MS = 10_000;
/** The gateway decides how a message is framed. */
const FRAMING =
  /^(connection|keep-alive|transfer-encoding|te|trailer|upgrade|content-length|host)$/;

const HEADERS = recordOf(text);
const FIELDS: Fields<PreloadOptions> = { headers: HEADERS, timeoutMs: integer(1, 2 ** 31 - 1) };

export class Preloader {
  readonly #options: PreloaderOptions;
  readonly #loads: Requests<Load, null>;
  readonly #reads: Requests<Read, Uint8Array>;
  readonly #uploads = new Map<string, Buffer>();

  constructor(options: PreloaderOptions) {
    const { transport, clock } = options;
    this.#options = options;
    this.#loads = new Requests({
      transport,
      clock,
      name: 'gateway-preload/1',
      decodeRequest: decodeLoad,
      decodeResponse: () => null,
    });
    this.#reads = new Requests({
      transport,
      clock,
      name: 'gateway-push/1',
      decodeRequest: decodeRead,
      decodeResponse: (plain) => argument<Uint8Array>('a chunk', plain, CHUNK),
    });
    this.#loads.serve((from, load) => this.#load(from, load));
    this.#reads.serve((_from, { upload, start }) => {
      const body = this.#uploads.get(upload);
      if (body === undefined) throw new Error('the push has ended');
      return body.subarray(start, start + CHUNK_BYTES);
    });
  }

  async preload(url: string, options?: PreloadOptions): Promise<PreloadResult> {
    const { headers = {}, timeoutMs } = checkOptions('preload', options, FIELDS);
    return this.#spread('preload', { url, headers: checkHeaders(headers), upload: '' }, timeoutMs);
  }

  async push(
    url: string,
    content: string | Uint8Array,
    options?: PreloadOptions,
  ): Promise<PreloadResult> {
    const body = Buffer.from(argument('push: the body', content, textOrBytes));
    const { headers: given = {}, timeoutMs } = checkOptions('push', options, FIELDS);
    const headers = {
      'content-type': 'application/octet-stream',
      'cache-control': 'public, max-age=86400',
      etag: `"${createHash('sha256').update(body).digest('base64url')}"`,
      ...checkHeaders(given),
      'content-length': String(body.length),
    };
    if (
      !freshnessOf({ status: 200, headers }, ANONYMOUS, {}, this.#options.clock.now())?.lifetimeMs
    ) {
      throw new RangeError(
        `push: the headers must allow a shared cache to reuse the body, got Cache-Control '${headers['cache-control']}'`,
      );
    }
    const upload = randomUUID();
    this.#uploads.set(upload, body);
    try {
      return await this.#spread('push', { url, headers, upload }, timeoutMs);
    } finally {
      this.#uploads.delete(upload);
    }
  }

  close(): void {
    this.#loads.close();
    this.#reads.close();
  }

  async #spread(who: string, load: Load, timeoutMs = 60_000): Promise<PreloadResult> {
    const { log, gateways, transport } = this.#options;
    const { url } = this.#locate(who, argument(`${who}: the URL`, load.url, name));
    log.append(purgeOf('url', resourceOf(url.host, url.target)));
    const pending = await log.pendingAfter(Math.min(timeoutMs, PURGE_TIMEOUT_MS));
    const failures: [string, string][] = [];
    const loadOn = async (gateway: string): Promise<unknown> => {
      if (pending.includes(gateway)) throw new Error('the gateway is unreachable');
      if (gateway === transport.self) return this.#load(gateway, load);
      return this.#loads.request(gateway, load, { timeoutMs });
    };
    await Promise.all(
      gateways().map((gateway) =>
        loadOn(gateway).catch((error: Error) => failures.push([gateway, error.message])),
      ),
    );
    return { failed: Object.fromEntries(failures) };
  }

  #locate(who: string, given: string): { url: PublicUrl; cache: RouteCache } {
    const url = parsePublicUrl(`${who}: the URL`, given);
    const cache = this.#options.cacheOf(url);
    if (cache !== undefined) return { url, cache };
    throw new RangeError(
      `${who}: no route with a cache matches ${url.host}${url.target}; add cache: {} to it`,
    );
  }

  async #load(from: string, load: Load): Promise<null> {
    const { url, cache } = this.#locate('preload', load.url);
    const pushed: Forward = async () => {
      const body = Readable.from(this.#chunksOf(from, load), { objectMode: false });
      return { status: 200, headers: load.headers, body };
    };
    await (load.upload === '' ? cache.preload(url, load.headers) : cache.preload(url, {}, pushed));
    return null;
  }

  /**
   * Reads a pushed body from the sending gateway, until it returns an empty chunk. Even an empty
   * body thus takes one read, whose success shows that the push has not ended yet.
   */
  async *#chunksOf(from: string, { upload }: Load): AsyncGenerator<Uint8Array> {
    for (let start = 0; ;) {
      const chunk = await this.#reads.request(
        from,
        { upload, start },
        { timeoutMs: READ_TIMEOUT_MS },
      );
      if (chunk.length === 0) return;
      start += chunk.length;
      yield chunk;
    }
  }
}

const CHUNK = validator<Uint8Array>('bytes', (value) => value instanceof Uint8Array);

/** Returns them with lower-case names. @throws {TypeError} for an invalid name or value */
function checkHeaders(headers: HeaderFields): HeaderFields {
  const fields = Object.entries(headers).map(([field, value]) => {
    validateHeaderName(field);
    validateHeaderValue(field, value);
    return [field.toLowerCase(), value] as const;
  });
  return Object.fromEntries(fields.filter(([field]) => !FRAMING.test(field)));
}

function decodeLoad(plain: unknown): Load {
  const { url, headers, upload } = Object(plain) as Load;
  checkHeaders(argument('the headers', headers, HEADERS));
  return { url: argument('the URL', url, name), headers, upload: argument('the id', upload, text) };
}

function decodeRead(plain: unknown): Read {
  const { upload, start } = Object(plain) as Read;
  return { upload: argument('the id', upload, name), start: argument('start', start, integer(0)) };
}
