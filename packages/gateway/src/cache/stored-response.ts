/** One stored response: when it may be reused, and how it answers a request (RFC 9111, 4). */
import type { IncomingHttpHeaders as Headers } from 'node:http';
import type { ProxyRequest, ProxyResponse } from '../http/exchange.ts';
import { combined } from '../http/field-lines.ts';
import { VIA_NAME } from '../http/forwarding.ts';
import {
  type Demands,
  type Freshness,
  PERSONAL_FIELDS,
  parseDate,
  variedNames,
} from './cacheability.ts';
import type { StoredBody } from './large-bodies.ts';
import type { Resource } from './purge.ts';

/** All that is known of a response before its body has arrived. Times are monotonic. */
export interface ResponseHead {
  /** The route, scheme, host and target of the request. */
  readonly key: string;
  readonly resource: Resource;
  readonly status: number;
  readonly headers: Headers;
  /** The names in `Vary`, each with the request's value. */
  readonly selectors: readonly (readonly [name: string, value: string | undefined])[];
  readonly freshness: Freshness;
  readonly requestedAtMs: number;
  /** When its age was 0. */
  readonly createdAtMs: number;
  /** Whether a purge of any tag selects it, as on a route with `cacheMs`. */
  readonly hasEveryTag: boolean;
}

/** A response with its body still in the cache. */
export interface Content {
  readonly status: number;
  readonly headers: Headers;
  readonly body: StoredBody;
  readonly isCached?: boolean;
}

/** Stands for all tags. No real tag contains a space. */
export const EVERY_TAG = 'every tag';

const EMPTY = Buffer.alloc(0);
/** An estimate of the objects and index entries behind one response. */
const OVERHEAD_BYTES = 1_500;

export class StoredResponse {
  readonly head: ResponseHead;
  readonly body: StoredBody;
  readonly tags: readonly string[];
  readonly memoryBytes: number;
  /** It may have missed a purge, so it must be validated before any use. */
  isDoubted = false;
  /** Whether it was used since eviction last passed it. */
  isReferenced = false;
  /** The answer to a plain GET, which is shared until `Age` changes. */
  #hit: Content | undefined;
  #hitAge = -1;

  constructor(head: ResponseHead, body: StoredBody) {
    const fields = Object.entries(head.headers).filter(([name]) => !PERSONAL_FIELDS.includes(name));
    const headers: Headers = Object.fromEntries(fields);
    if (head.status !== 204) headers['content-length'] = String(body.length);
    this.head = { ...head, headers };
    this.body = body;
    const listed = `${headers['cache-tag'] ?? ''},${headers['surrogate-key'] ?? ''}`;
    this.tags = head.hasEveryTag ? [EVERY_TAG] : (listed.match(/[^\s,]+/g) ?? []);
    const textBytes = 3 * head.key.length + 2 * String([fields, head.selectors]).length;
    const bodyBytes = Buffer.isBuffer(body) ? body.length : 0;
    this.memoryBytes = OVERHEAD_BYTES + textBytes + 200 * this.tags.length + bodyBytes;
  }

  /** Whether `Vary` allows it to answer a request with these headers (4.1). */
  matches(request: Headers): boolean {
    for (const [name, value] of this.head.selectors) {
      if (request[name] !== value && selectorValue(request, name) !== value) return false;
    }
    return true;
  }

  /** `revalidate` means that it may be served while it is validated in the background. */
  usability(demands: Demands, nowMs: number): 'usable' | 'revalidate' | 'unusable' {
    const { freshness, createdAtMs } = this.head;
    const ageMs = nowMs - createdAtMs;
    if (this.isDoubted || ageMs > demands.maxAgeMs) return 'unusable';
    const staleMs = ageMs - freshness.lifetimeMs;
    if (staleMs + demands.minFreshMs < 0) return 'usable';
    if (demands.minFreshMs > 0) return 'unusable';
    if (staleMs < freshness.staleWhileRevalidateMs) return 'revalidate';
    return freshness.allowsStale && staleMs < demands.maxStaleMs ? 'usable' : 'unusable';
  }

  isUsableOnError(nowMs: number): boolean {
    const { freshness, createdAtMs } = this.head;
    const { lifetimeMs, staleIfErrorMs } = freshness;
    return !this.isDoubted && nowMs - createdAtMs < lifetimeMs + staleIfErrorMs;
  }

  /** The complete response, with its current `Age`. */
  contentAt(nowMs: number): Content {
    const { status, headers, createdAtMs } = this.head;
    const age = Math.floor((nowMs - createdAtMs) / 1_000);
    this.isReferenced = true;
    if (age !== this.#hitAge) {
      const aged = { ...withCacheStatus(headers, 'hit'), age: String(age) };
      this.#hit = { status, headers: aged, body: this.body, isCached: true };
      this.#hitAge = age;
    }
    return this.#hit!;
  }
}

export function selectorsOf(request: Headers, response: Headers): ResponseHead['selectors'] {
  return variedNames(response).map((name) => [name, selectorValue(request, name)]);
}

/** Only fields with a known syntax are normalized. */
export function selectorValue(request: Headers, name: string): string | undefined {
  if (!Object.hasOwn(request, name) || request[name] === undefined) return undefined;
  const value = combined(String(request[name]));
  const isTokenList = name === 'accept-encoding' || name === 'accept-language';
  return isTokenList ? value.toLowerCase().replace(/\s+/g, '') : value;
}

export function omitFields(headers: Headers, names: readonly string[]): Headers {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !names.includes(name)));
}

export function withoutFields<Message extends { readonly headers: Headers }>(
  message: Message,
  names: readonly string[],
): Message {
  return { ...message, headers: omitFields(message.headers, names) };
}

/** Adds this cache's member to `Cache-Status` (RFC 9211). */
export function withCacheStatus(headers: Headers, status: string): Headers {
  const earlier = headers['cache-status'] === undefined ? '' : `${headers['cache-status']}, `;
  return { ...headers, 'cache-status': `${earlier}${VIA_NAME}; ${status}` };
}

/** Applies a request's conditions and range. Rejects if a large body cannot be read. */
export function respond(
  content: Content,
  { method, headers: request }: ProxyRequest,
): ProxyResponse | Promise<ProxyResponse> {
  const { status, headers, body } = content;
  if (hasCopy(request, content)) return { ...content, ...notModified(headers) };
  if (method === 'HEAD') return { ...content, body: EMPTY };
  const range = status === 200 ? rangeOf(request, headers, body.length) : undefined;
  if (range === undefined) {
    return Buffer.isBuffer(body) ? (content as ProxyResponse) : slice(content, 0, body.length);
  }
  const [start, end] = range;
  if (start >= end) {
    const unsatisfiable = { 'content-range': `bytes */${body.length}`, 'content-length': '0' };
    return { ...content, status: 416, headers: unsatisfiable, body: EMPTY };
  }
  const part = {
    ...headers,
    'content-range': `bytes ${start}-${end - 1}/${body.length}`,
    'content-length': String(end - start),
  };
  return slice({ ...content, status: 206, headers: part }, start, end);
}

/** Whether the request's validators show that the caller already has this response (4.3.2). */
export function hasCopy(request: Headers, { status, headers }: Omit<Content, 'body'>): boolean {
  const isConditional =
    request['if-none-match'] !== undefined || request['if-modified-since'] !== undefined;
  return isConditional && status >= 200 && status < 300 && isNotModified(request, headers);
}

function isNotModified(request: Headers, response: Headers): boolean {
  const tags = request['if-none-match'];
  if (tags === undefined) {
    const since = Date.parse(request['if-modified-since'] ?? '');
    return Date.parse(response['last-modified'] ?? '') <= since;
  }
  const tag = response.etag && opaqueTag(response.etag);
  return tags === '*' || (tags.match(/"[^"]*"/g) ?? []).some((each) => each === tag);
}

/** An entity tag for weak comparison (RFC 9110, 8.8.3.2). */
export function opaqueTag(etag: string): string {
  return etag.replace(/^W\//, '');
}

export function notModified(headers: Headers): ProxyResponse {
  const fields = Object.entries(headers).filter(
    ([name]) => !/^content-(length|type|encoding|language)$/.test(name),
  );
  return { status: 304, headers: Object.fromEntries(fields), body: EMPTY };
}

function slice(
  content: Content,
  start: number,
  end: number,
): ProxyResponse | Promise<ProxyResponse> {
  const { body } = content;
  if (Buffer.isBuffer(body)) return { ...content, body: body.subarray(start, end) };
  return body.read(start, end).then((stream) => ({ ...content, body: stream }));
}

/**
 * Returns the byte range to send for the request's `Range` header, which is empty if the request
 * cannot be satisfied. Returns undefined if the whole body is to be sent, as for a request with
 * several ranges.
 */
function rangeOf(request: Headers, headers: Headers, size: number): [number, number] | undefined {
  if (request.range === undefined || size === 0) return undefined;
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/i.exec(request.range) ?? [];
  if ((first === '' && last === '') || !isSameVersion(request['if-range'], headers))
    return undefined;
  if (first === '') return [Math.max(0, size - Number(last)), size];
  if (last !== '' && Number(last) < Number(first)) return undefined;
  return [Number(first), last === '' ? size : Math.min(size, Number(last) + 1)];
}

/** Evaluates `If-Range`, which needs a strong validator (RFC 9110, 13.1.5). */
function isSameVersion(validator: Headers[string], headers: Headers): boolean {
  if (validator === undefined) return true;
  if (String(validator).startsWith('"')) return validator === headers.etag;
  const modifiedMs = parseDate(headers['last-modified']) ?? Number.POSITIVE_INFINITY;
  return validator === headers['last-modified'] && modifiedMs < (parseDate(headers.date) ?? 0);
}
