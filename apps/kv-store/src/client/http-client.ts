/**
 * HTTP client. Fails over between nodes and retries when that is safe (retries.ts).
 *
 * Cost: one HTTP request per call without failures.
 */
import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { type Clock, sleep, systemClock } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import type { SessionTag } from '@ds/raft';
import type { Found } from '@ds/raft/coordination';
import type { Condition } from '@ds/raft/internal';
import type { BackoffOptions } from '@ds/resilience';
import { KvError } from '../errors.ts';
import { checkKvKey, type KvOperation } from '../formats/commands.ts';
import { entryFromJson, foundFromJson, operationToJson } from '../formats/json-codec.ts';
import type { MemberDirectory } from '../formats/member-directory.ts';
import { percentEncode } from '../formats/percent-encoding.ts';
import { problemToError } from '../formats/problem.ts';
import type { KvEntry } from '../formats/scan.ts';
import { readEtag } from '../http/request-headers.ts';
import type { KvStatus } from '../node/node-status.ts';
import {
  type ClientRequest,
  type ClientResponse,
  ConnectionError,
  Connections,
  type ConnectionsOptions,
} from './http-connection.ts';
import { EndpointDiscovery } from './http-discovery.ts';
import { ClientRetries } from './retries.ts';

export { KvError, type KvErrorCode } from '../errors.ts';
export type { Condition, KvEntry, KvOperation, KvStatus };

export interface KvClientOptions {
  /** The nodes' HTTP URLs, such as `http://127.0.0.1:7101`. Any node can serve a request. */
  readonly endpoints: readonly string[];
  /** Whether to fall back to members that `endpoints` does not list. @default true */
  readonly discover?: boolean;
  /** Timeout per attempt; should exceed the node's own timeout. @default 7_000 */
  readonly attemptTimeoutMs?: number;
  /** Timeout per call, including retries. @default 30_000 */
  readonly timeoutMs?: number;
  /** Maximum connections per node. @default 64 */
  readonly maxSockets?: number;
  /** This client's secret from the nodes' token file. @default none */
  readonly token?: string | undefined;
  /** CA certificates for `https://`, in PEM. @default Node's trust store */
  readonly ca?: string | undefined;
  /**
   * Without sessions, a write is retried only if it is known to have had no effect. @default true
   */
  readonly sessions?: boolean;
  /** Backoff between attempts. @default 20 ms growing to 1_000 ms, full jitter */
  readonly backoff?: BackoffOptions;
  /** @default systemClock */
  readonly clock?: Clock;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
}

export interface ReadCallOptions extends CallOptions {
  /** `stale` reads the responding node's local state, without contacting a quorum. */
  readonly consistency?: 'linearizable' | 'stale';
}

export interface WriteCallOptions extends CallOptions {
  /** Only if the key has this version. */
  readonly ifVersion?: number | undefined;
  /** Only if the key exists (`true`) or does not (`false`). */
  readonly ifExists?: boolean | undefined;
}

export interface ScanCallOptions extends ReadCallOptions {
  readonly prefix?: string | Uint8Array | undefined;
  readonly after?: string | Uint8Array | undefined;
  /** Entries per request, 1 to 1,000. @default 500 */
  readonly pageSize?: number;
}

/** `GET /status`. */
export interface NodeStatus extends KvStatus {
  readonly isolated: boolean;
  readonly pid: number;
  /** Alerts that need an operator. */
  readonly problems: readonly string[];
  /** The members' HTTP URLs. Older nodes omit it. */
  readonly directory?: MemberDirectory;
}

/** Client-side statistics. */
export interface ClientCounters {
  readonly retries: number;
}

const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/** A new node must catch up first, but the server responds within 30 seconds regardless. */
const MEMBER_CHANGE_IDLE_TIMEOUT_MS = 40_000;
const PROBE_INTERVAL_MS = 1_000;
/** Allows for a slow destination disk. */
const BACKUP_IDLE_TIMEOUT_MS = 60_000;

export class KvClient implements AsyncDisposable {
  #endpoints: readonly string[];
  readonly #connections: Connections;
  readonly #calls: ClientRetries;
  readonly #connectionOptions: ConnectionsOptions;
  readonly #clock: Clock;
  #discovery: EndpointDiscovery | undefined;

  constructor(options: KvClientOptions) {
    const { endpoints, attemptTimeoutMs = 7_000, timeoutMs = 30_000, maxSockets = 64 } = options;
    const { sessions = true, clock = systemClock, backoff = {}, token, ca } = options;
    for (const [name, value] of Object.entries({ attemptTimeoutMs, timeoutMs, maxSockets })) {
      if (!(value > 0 && value < 2 ** 31))
        throw new RangeError(`${name} must be positive and below 2 ** 31, got ${value}`);
    }
    this.#endpoints = parseEndpoints(endpoints);
    this.#connectionOptions = {
      timeoutMs: attemptTimeoutMs,
      maxSockets,
      maxResponseBytes: MAX_RESPONSE_BYTES,
      token,
      ca,
    };
    this.#clock = clock;
    this.#connections = new Connections(this.#connectionOptions);
    this.#calls = new ClientRetries({
      clock,
      nodes: [...new Set(this.#endpoints)],
      timeoutMs,
      backoff: { initialMs: 20, maxMs: 1_000, ...backoff },
      sessions,
      openSession: (node) => this.#openSession(node),
    });
    if (options.discover ?? true) this.#restartDiscovery();
  }

  get counters(): ClientCounters {
    return { retries: this.#calls.retries };
  }

  /** Replaces the endpoints, including the discovered ones. */
  useEndpoints(endpoints: readonly string[]): void {
    this.#endpoints = parseEndpoints(endpoints);
    this.#calls.failover.setServers([...new Set(this.#endpoints)]);
    if (this.#discovery !== undefined) this.#restartDiscovery();
  }

  /** The value and version under `key`, or `undefined`. */
  async get(
    key: string | Uint8Array,
    { consistency, signal }: ReadCallOptions = {},
  ): Promise<{ value: Buffer; version: number } | undefined> {
    const query = consistency === undefined ? '' : `?consistency=${consistency}`;
    const path = keyPath(key) + query;
    const response = await this.#read({ method: 'GET', path, signal });
    if (response.status === 404) return undefined;
    return { value: response.body, version: versionOf(response) };
  }

  /**
   * Writes and resolves with the new version.
   * @throws {KvError} `KV_CONFLICT` when `ifVersion` or `ifExists` does not hold.
   */
  async put(
    key: string | Uint8Array,
    value: string | Uint8Array,
    options: WriteCallOptions = {},
  ): Promise<{ version: number }> {
    const body = toBytes(value);
    const headers = { ...conditionHeaders(options), 'Content-Length': body.length };
    const path = keyPath(key);
    const { signal } = options;
    const response = await this.#write({ method: 'PUT', path, headers, body, signal });
    return { version: versionOf(response) };
  }

  /** Deletes a key and reports whether it existed. Accepts the same conditions as `put`. */
  async delete(
    key: string | Uint8Array,
    options: WriteCallOptions = {},
  ): Promise<{ deleted: boolean }> {
    const headers = conditionHeaders(options);
    const { signal } = options;
    const response = await this.#write({ method: 'DELETE', path: keyPath(key), headers, signal });
    return { deleted: response.headers['ds-deleted'] === 'true' };
  }

  /** Applies the operations atomically. */
  async batch(
    operations: readonly KvOperation[],
    { signal }: CallOptions = {},
  ): Promise<{ version: number; found: Found[] }> {
    const body = toBytes(JSON.stringify({ operations: operations.map(operationToJson) }));
    const headers = { 'Content-Type': 'application/json', 'Content-Length': body.length };
    const response = await this.#write({ method: 'POST', path: '/kv', headers, body, signal });
    const { version, found } = parseJson(response) as { version?: unknown; found?: unknown };
    if (!Number.isSafeInteger(version) || !Array.isArray(found)) {
      throw new KvError('KV_PROTOCOL', 'unexpected response to a batch');
    }
    return { version: version as number, found: found.map(foundFromJson) };
  }

  /** Yields the entries under `prefix` in key order. Each page is a consistent snapshot. */
  async *scan({
    prefix,
    after,
    pageSize = 500,
    consistency,
    signal,
  }: ScanCallOptions = {}): AsyncGenerator<KvEntry, void, undefined> {
    const query = [`limit=${pageSize}`];
    if (prefix !== undefined) query.push(`prefix=${percentEncode(toBytes(prefix))}`);
    if (after !== undefined) query.push(`after=${percentEncode(toBytes(after))}`);
    if (consistency !== undefined) query.push(`consistency=${consistency}`);
    for (let path: string | null = `/kv?${query.join('&')}`; path !== null;) {
      const response: ClientResponse = await this.#read({ method: 'GET', path, signal });
      const { entries, next } = parseJson(response) as { entries?: unknown; next?: unknown };
      if (!Array.isArray(entries) || !(next === null || typeof next === 'string')) {
        throw new KvError('KV_PROTOCOL', 'unexpected response to a scan');
      }
      for (const entry of entries) yield entryFromJson(entry);
      path = next;
    }
  }

  /**
   * Streams a point-in-time backup (see `backup-format.ts`). Only its final line proves that it is
   * complete.
   */
  backup({ signal }: CallOptions = {}): Promise<Readable> {
    const request = {
      method: 'GET',
      path: '/backup',
      signal,
      idleTimeoutMs: BACKUP_IDLE_TIMEOUT_MS,
    };
    return this.#calls.call((node) => this.#open(node, request), {
      repeatable: true,
      reads: true,
      signal,
    });
  }

  /**
   * Adds a voter or learner, or removes a member, and resolves when the change is complete.
   * Idempotent.
   * @throws {KvError} `KV_UNSAFE_CHANGE`, or `KV_UNCERTAIN`, which is safe to retry.
   */
  async changeMember(
    id: string,
    as: 'voter' | 'learner' | 'removed',
    { signal }: CallOptions = {},
  ): Promise<{ members: string[]; voters: string[] }> {
    const path = `/members/${percentEncode(toBytes(id))}`;
    const common = { signal, idleTimeoutMs: MEMBER_CHANGE_IDLE_TIMEOUT_MS };
    const request =
      as === 'removed'
        ? { ...common, method: 'DELETE', path }
        : { ...common, method: 'PUT', path: `${path}?as=${as}`, headers: { 'Content-Length': 0 } };
    // Tries each node until it reaches the leader.
    const attempt = (node: string): Promise<ClientResponse | KvError> =>
      this.#attemptWhileAnswering(node, request);
    const response = await this.#calls.call(attempt, { repeatable: true, signal });
    const { members, voters } = parseJson(response) as { members?: unknown; voters?: unknown };
    if (!isTexts(members) || !isTexts(voters)) {
      throw new KvError('KV_PROTOCOL', 'unexpected response to a membership change');
    }
    return { members, voters };
  }

  /**
   * Transfers leadership to `to`, or to the most up-to-date follower. Resolves with the new leader,
   * if known.
   */
  async transferLeadership(to?: string, { signal }: CallOptions = {}): Promise<string | undefined> {
    const path = to === undefined ? '/leader' : `/leader?to=${percentEncode(toBytes(to))}`;
    const request = { method: 'POST', path, headers: { 'Content-Length': 0 }, signal };
    // Not idempotent: a duplicate could depose the new leader.
    const plan = { repeatable: false, signal };
    const response = await this.#calls.call((node) => this.#attempt(node, request), plan);
    const { leader } = parseJson(response) as { leader?: unknown };
    return typeof leader === 'string' ? leader : undefined;
  }

  /** Each node's status in endpoint order, or an error for an unreachable node. */
  status({ signal }: CallOptions = {}): Promise<(NodeStatus | Error)[]> {
    return Promise.all(
      this.#endpoints.map(async (endpoint) => {
        try {
          const asked = { method: 'GET', path: '/status', signal };
          return parseJson(await this.#connections.send(endpoint, asked)) as NodeStatus;
        } catch (error) {
          signal?.throwIfAborted();
          return error as Error;
        }
      }),
    );
  }

  async close(): Promise<void> {
    this.#discovery?.close();
    this.#discovery = undefined;
    this.#connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #restartDiscovery(): void {
    this.#discovery?.close();
    const { failover } = this.#calls;
    this.#discovery = new EndpointDiscovery(this.#endpoints, failover, this.#connectionOptions);
  }

  #read(request: ClientRequest): Promise<ClientResponse> {
    const plan = { repeatable: true, reads: true, signal: request.signal };
    return this.#calls.call((node) => this.#attempt(node, request), plan);
  }

  #write(request: ClientRequest): Promise<ClientResponse> {
    return this.#calls.write((node, tag) => {
      const headers = { ...request.headers, ...(tag && tagHeaders(tag)) };
      return this.#attempt(node, { ...request, headers });
    }, request.signal);
  }

  async #openSession(node: string): Promise<number | KvError> {
    const asked = { method: 'POST', path: '/sessions', headers: { 'Content-Length': 0 } };
    const response = await this.#attempt(node, asked);
    if (response instanceof KvError) return response;
    const { session } = parseJson(response) as { session?: unknown };
    if (Number.isSafeInteger(session)) return session as number;
    throw new KvError('KV_PROTOCOL', 'unexpected response to opening a session');
  }

  async #attempt(endpoint: string, request: ClientRequest): Promise<ClientResponse | KvError> {
    try {
      if (this.#discovery?.isGiven(endpoint) === false) await this.#discovery.verify(endpoint);
      const response = await this.#connections.send(endpoint, request);
      if (response.status < 400 || isAbsence(request, response)) return response;
      return problemOf(response);
    } catch (error) {
      this.#discovery?.distrust(endpoint);
      return unanswered(error);
    }
  }

  /**
   * For a request that may take long. A paused node accepts it too, and would hold it up for its whole
   * timeout. So the attempt ends as soon as the node fails to answer a request for its status.
   */
  async #attemptWhileAnswering(
    endpoint: string,
    request: ClientRequest,
  ): Promise<ClientResponse | KvError> {
    const ended = new AbortController();
    const signal = eitherSignal(request.signal, ended.signal);
    const probe = async (): Promise<never> => {
      for (;;) {
        await sleep(this.#clock, PROBE_INTERVAL_MS, signal);
        await this.#connections.send(endpoint, { method: 'GET', path: '/status', signal });
      }
    };
    try {
      return await Promise.race([this.#attempt(endpoint, { ...request, signal }), probe()]);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      // The request may have taken effect, even if the probe was never sent.
      return new KvError('KV_UNCERTAIN', error.message, { cause: error });
    } finally {
      ended.abort();
    }
  }

  /** Resolves when the response headers arrive. */
  async #open(endpoint: string, request: ClientRequest): Promise<IncomingMessage | KvError> {
    try {
      if (this.#discovery?.isGiven(endpoint) === false) await this.#discovery.verify(endpoint);
      const response = await this.#connections.open(endpoint, request);
      if (response.statusCode === 200) return response;
      return problemOf(await this.#connections.collect(endpoint, response, request.signal));
    } catch (error) {
      this.#discovery?.distrust(endpoint);
      return unanswered(error);
    }
  }
}

function unanswered(error: unknown): KvError {
  if (!(error instanceof ConnectionError)) throw error;
  const code = error.notSent ? 'KV_UNREACHABLE' : 'KV_UNCERTAIN';
  return new KvError(code, error.message, { cause: error });
}

/** A missing key is a result, not a failure. */
function isAbsence({ method, path }: ClientRequest, response: ClientResponse): boolean {
  return method === 'GET' && path.startsWith('/kv/') && response.status === 404;
}

function problemOf(response: ClientResponse): KvError {
  let problem: KvError | undefined;
  try {
    problem = problemToError(JSON.parse(response.body.toString('utf8')));
  } catch {
    // Not a problem document, so the response came from another server.
  }
  return (
    problem ??
    new KvError(
      'KV_PROTOCOL',
      `unexpected response with status ${response.status} and no error code`,
    )
  );
}

function parseJson(response: ClientResponse): object {
  if (response.status >= 400) throw problemOf(response);
  try {
    const json: unknown = JSON.parse(response.body.toString('utf8'));
    if (typeof json === 'object' && json !== null) return json;
  } catch {
    // Reported below.
  }
  throw new KvError('KV_PROTOCOL', 'the response is not a JSON object');
}

function versionOf({ headers }: ClientResponse): number {
  if (headers.etag === undefined) throw new KvError('KV_PROTOCOL', 'the response has no ETag');
  return readEtag(headers.etag);
}

function isTexts(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((text) => typeof text === 'string');
}

function conditionHeaders({ ifVersion, ifExists }: WriteCallOptions): Record<string, string> {
  if (ifVersion !== undefined && ifExists !== undefined) {
    throw new TypeError('ifVersion and ifExists are mutually exclusive');
  }
  if (ifVersion !== undefined) return { 'If-Match': `"${ifVersion}"` };
  if (ifExists === undefined) return {};
  return ifExists ? { 'If-Match': '*' } : { 'If-None-Match': '*' };
}

function tagHeaders({ session, sequence, acknowledged }: SessionTag): Record<string, string> {
  return {
    'DS-Session': String(session),
    'DS-Sequence': String(sequence),
    'DS-Acknowledged': String(acknowledged),
  };
}

function keyPath(key: string | Uint8Array): string {
  const bytes = toBytes(key);
  checkKvKey(bytes);
  return `/kv/${percentEncode(bytes)}`;
}

function toBytes(text: string | Uint8Array): Uint8Array {
  return typeof text === 'string' ? Buffer.from(text, 'utf8') : text;
}

function parseEndpoints(texts: readonly string[]): string[] {
  if (texts.length === 0) throw new RangeError('endpoints must name at least one node');
  return texts.map(parseEndpoint);
}

function parseEndpoint(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol)) {
    throw new RangeError(`an endpoint must be an http:// or https:// URL, got '${text}'`);
  }
  // A path or credentials would otherwise be dropped silently.
  if (url.href !== `${url.origin}/`) {
    throw new RangeError(`an endpoint must have no path, query or credentials: use ${url.origin}`);
  }
  return url.origin;
}
