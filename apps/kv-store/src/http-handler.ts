/**
 * The store's routes, over node:http requests and responses; see the README for the interface.
 *
 * A put is the hot path: one look at the URL, the body in the piece it came in, one promise from
 * the node, one header on the way back.
 *
 * Invariant: every request gets one answer, at most `maxInFlight` are worked on at a time; what a
 * client sent can make its own request fail and no other.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '@ds/clock';
import { BackupSender } from './backup-sender.ts';
import { MemoryBudget } from './memory-budget.ts';
import { ConnectionQueue } from './connection-queue.ts';
import { httpStatusOf, KvError } from './errors.ts';
import { batchFromJson, entryToJson, foundToJson } from './json-codec.ts';
import type { KvNode } from './kv-node.ts';
import { changeLease, grantLease } from './lease-routes.ts';
import { Metrics, type RequestKind } from './metrics.ts';
import { parseQuery, percentDecode } from './percent-encoding.ts';
import { sendProblem } from './problem.ts';
import { whyNotReady } from './readiness.ts';
import { readBody } from './request-body.ts';
import { readWriteOptions, rejectConditions, tokenOf, wantsValue } from './request-headers.ts';
import { nextPage, readConsistency, readMemberChange, readScan } from './request-query.ts';
import { pageBytes } from './scan.ts';
import { revokeWatch, WatchSender } from './watch-sender.ts';

export interface HttpHandlerOptions {
  readonly node: KvNode;
  readonly clock: Clock;
  /** Until when a token is good; undefined for nobody's. @default everybody may do everything */
  readonly authenticate?: ((token: string) => AbortSignal | undefined) | undefined;
  /** Facts that `/status` adds to what the node says of itself. */
  readonly facts?: (() => Readonly<Record<string, unknown>>) | undefined;
  /** The largest request body. @default 1 MiB, less what the transport needs around it */
  readonly maxBodyBytes?: number;
  /** Bodies being received at one time, in bytes. @default 64 MiB */
  readonly maxBufferedBytes?: number;
  /** Answers that clients have not read yet, in bytes. @default 256 MiB */
  readonly maxUnreadBytes?: number;
  /** Requests being answered at one time. @default 4_096 */
  readonly maxInFlight?: number;
}

const KEY_PATH = '/kv/';
const MEMBER_PATH = '/members/';
const LEASE_PATH = '/leases/';
/** Answers that may last longer than the token is good, and how they end then. */
const STREAMING_ROUTES: ReadonlyMap<string, (response: ServerResponse) => void> = new Map([
  ['/watch', revokeWatch],
  // Half a backup is known by the digest that it lacks.
  ['/backup', (response) => void response.destroy()],
]);
/** Shorter answers are not worth being counted: the system has room for them at once. */
const LARGE_RESPONSE_BYTES = 16 * 1024;

export class HttpHandler {
  readonly #node: KvNode;
  readonly #clock: Clock;
  readonly #authenticate: HttpHandlerOptions['authenticate'];
  readonly #facts: () => Readonly<Record<string, unknown>>;
  readonly #maxInFlight: number;
  readonly #maxBodyBytes: number;
  readonly #bodies: MemoryBudget;
  readonly #responses: MemoryBudget;
  readonly #queue = new ConnectionQueue();
  readonly #metrics: Metrics;
  readonly #backups: BackupSender;
  readonly #watches: WatchSender;
  #inFlight = 0;

  constructor(options: HttpHandlerOptions) {
    const { node, clock, facts = () => ({}), maxInFlight = 4_096 } = options;
    const { maxBodyBytes = node.maxCommandBytes, maxBufferedBytes = 64 * 1024 * 1024 } = options;
    const { maxUnreadBytes = 256 * 1024 * 1024 } = options;
    if (!(maxInFlight >= 1)) throw new RangeError('maxInFlight is at least 1');
    if (!(maxBodyBytes >= 1 && maxBufferedBytes >= maxBodyBytes)) {
      throw new RangeError('maxBufferedBytes holds at least one body of maxBodyBytes');
    }
    this.#node = node;
    this.#clock = clock;
    this.#authenticate = options.authenticate;
    this.#facts = facts;
    this.#maxInFlight = maxInFlight;
    this.#maxBodyBytes = maxBodyBytes;
    this.#bodies = new MemoryBudget(clock, maxBufferedBytes);
    this.#responses = new MemoryBudget(clock, maxUnreadBytes);
    this.#metrics = new Metrics(node);
    this.#backups = new BackupSender(node, clock);
    this.#watches = new WatchSender(node, clock);
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    this.#queue.add(request, response, () => this.#handle(request, response));
  }

  /** Ends what goes on for as long as clients like. */
  close(): void {
    this.#watches.close();
    this.#metrics.close();
  }

  #handle(request: IncomingMessage, response: ServerResponse): void {
    if (this.#inFlight >= this.#maxInFlight) {
      const text = `${this.#maxInFlight} requests are being answered already`;
      const overloaded = new KvError('KV_OVERLOADED', text, { retryAfterMs: 1_000 });
      this.#sendProblem(response, overloaded);
      return;
    }
    this.#inFlight += 1;
    const startedMs = this.#clock.monotonic();
    this.#route(request, response).then(
      (kind) => {
        this.#inFlight -= 1;
        this.#metrics.observe(kind, this.#clock.monotonic() - startedMs);
      },
      (error) => {
        this.#inFlight -= 1;
        this.#sendProblem(response, error);
      },
    );
  }

  #route(request: IncomingMessage, response: ServerResponse): Promise<RequestKind> {
    const target = request.url ?? '/';
    const mark = target.indexOf('?');
    const path = mark < 0 ? target : target.slice(0, mark);
    const query = mark < 0 ? '' : target.slice(mark + 1);
    const method = request.method ?? 'GET';
    // Whoever looks after the process has no token.
    if (this.#authenticate !== undefined && !path.startsWith('/health/')) {
      const until = this.#authenticate(tokenOf(request.headers));
      if (until === undefined) return unauthorized(response);
      const end = STREAMING_ROUTES.get(path);
      if (end !== undefined) endWithToken(until, response, end);
    }
    if (path.startsWith(KEY_PATH) && path.length > KEY_PATH.length) {
      return this.#routeKey(method, path.slice(KEY_PATH.length), query, request, response);
    }
    if (path.startsWith(MEMBER_PATH) && path.length > MEMBER_PATH.length) {
      return this.#changeMember(method, path.slice(MEMBER_PATH.length), query, response);
    }
    if (path.startsWith(LEASE_PATH) && path.length > LEASE_PATH.length) {
      if (method !== 'PUT' && method !== 'DELETE') {
        return notAllowed(method, ['PUT', 'DELETE'], response);
      }
      const changed = changeLease(this.#node, method, path.slice(LEASE_PATH.length));
      return changed.then((lease) => sendJson(response, 200, lease));
    }
    const routes = this.#routes.get(path);
    if (routes === undefined) return notFound(path);
    const route = routes[method === 'HEAD' ? 'GET' : method];
    if (route === undefined) return notAllowed(method, Object.keys(routes), response);
    return route(query, request, response);
  }

  #routeKey(
    method: string,
    segment: string,
    query: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<RequestKind> {
    switch (method) {
      case 'PUT':
        return this.#put(segment, query, request, response);
      case 'GET':
      case 'HEAD':
        return this.#get(segment, query, request, response);
      case 'DELETE':
        return this.#delete(segment, query, request, response);
      default:
        return notAllowed(method, ['GET', 'PUT', 'DELETE'], response);
    }
  }

  async #put(
    segment: string,
    query: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<RequestKind> {
    // Checked before the body is read, so that a bad request is not first received in full.
    const options = readWriteOptions(request.headers, this.#node);
    const key = percentDecode(segment);
    parseQuery(query, []);
    const value = await this.#read(request);
    const { version, found } = await this.#node.put(key, value, { ...options, look: true });
    response.writeHead(found[0] === 'absent' ? 201 : 204, ['ETag', `"${version}"`]);
    response.end();
    return 'write';
  }

  async #delete(
    segment: string,
    query: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<RequestKind> {
    parseQuery(query, []);
    const result = await this.#node.delete(
      percentDecode(segment),
      readWriteOptions(request.headers, this.#node),
    );
    response.writeHead(204, ['DS-Deleted', String(result.found[0] === 'present')]);
    response.end();
    return 'write';
  }

  async #get(
    segment: string,
    query: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<RequestKind> {
    const options = readConsistency(parseQuery(query, ['consistency']));
    const found = await this.#node.get(percentDecode(segment), options);
    if (found === undefined) throw new KvError('KV_NOT_FOUND', 'there is no such key');
    const etag = `"${found.version}"`;
    if (!wantsValue(request.headers, found.version)) {
      response.writeHead(304, ['ETag', etag]);
      response.end();
      return 'read';
    }
    this.#reserve(request, response, found.value.length);
    response.writeHead(200, [
      'ETag',
      etag,
      'Content-Type',
      'application/octet-stream',
      'X-Content-Type-Options',
      'nosniff',
      'Content-Length',
      String(found.value.length),
    ]);
    response.end(request.method === 'HEAD' ? undefined : found.value);
    return 'read';
  }

  readonly #routes: ReadonlyMap<string, Readonly<Record<string, Route>>> = new Map([
    [
      '/kv',
      {
        GET: (query, request, response) => this.#scan(query, request, response),
        POST: (query, request, response) => this.#batch(query, request, response),
      },
    ],
    ['/backup', { GET: (query, _request, response) => this.#backup(query, response) }],
    ['/members', { GET: (query, _request, response) => this.#members(query, response) }],
    ['/watch', { GET: (query, _request, response) => this.#watch(query, response) }],
    [
      '/leases',
      {
        POST: async (query, _request, response) =>
          sendJson(response, 201, await grantLease(this.#node, query)),
      },
    ],
    ['/leader', { POST: (query, _request, response) => this.#transfer(query, response) }],
    ['/sessions', { POST: (query, _request, response) => this.#registerSession(query, response) }],
    ['/status', { GET: (query, _request, response) => this.#status(query, response) }],
    ['/health/live', { GET: async (_query, _request, response) => sendLive(response) }],
    ['/health/ready', { GET: (_query, _request, response) => this.#sendReady(response) }],
    ['/metrics', { GET: (_query, _request, response) => this.#sendMetrics(response) }],
  ] as const satisfies readonly [string, Readonly<Record<string, Route>>][]);

  #read(request: IncomingMessage): Promise<Uint8Array> {
    return readBody(request, { maxBodyBytes: this.#maxBodyBytes, memory: this.#bodies });
  }

  /** Counts an answer until the client has taken it. */
  #reserve({ socket }: IncomingMessage, response: ServerResponse, bytes: number): void {
    if (bytes < LARGE_RESPONSE_BYTES) return;
    if (!this.#responses.reserve(socket, bytes)) {
      const text = 'too many answers wait to be read; try again later';
      throw new KvError('KV_OVERLOADED', text, { retryAfterMs: 1_000 });
    }
    response.once('close', () => this.#responses.release(socket));
  }

  async #scan(
    query: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<RequestKind> {
    const parameters = parseQuery(query, ['prefix', 'limit', 'after', 'consistency']);
    const scan = readScan(parameters);
    const page = await this.#node.scan(scan, readConsistency(parameters));
    this.#reserve(request, response, pageBytes(page));
    sendJson(response, 200, {
      entries: page.entries.map(entryToJson),
      next: page.more ? nextPage(parameters, page) : null,
    });
    return 'scan';
  }

  async #batch(
    query: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<RequestKind> {
    parseQuery(query, []);
    rejectConditions(request.headers, 'those of a batch stand in its operations');
    const { tag, lease } = readWriteOptions(request.headers, this.#node);
    // No form of a web page can send this type, so no page can write here behind a user's back.
    if (!/^application\/json\b/i.test(request.headers['content-type'] ?? '')) {
      throw new KvError('KV_BAD_REQUEST', 'a batch has the Content-Type application/json');
    }
    const operations = batchFromJson(parseJson(await this.#read(request)));
    const { version, found } = await this.#node.batch(operations, { tag, lease });
    sendJson(response, 200, { version, found: found.map(foundToJson) });
    return 'write';
  }

  async #backup(query: string, response: ServerResponse): Promise<RequestKind> {
    parseQuery(query, []);
    await this.#backups.send(response);
    return 'other';
  }

  async #watch(query: string, response: ServerResponse): Promise<RequestKind> {
    const prefix = parseQuery(query, ['prefix']).get('prefix') ?? '';
    await this.#watches.send(response, percentDecode(prefix, true));
    return 'other';
  }

  async #registerSession(query: string, response: ServerResponse): Promise<RequestKind> {
    parseQuery(query, []);
    return sendJson(response, 201, { session: await this.#node.registerSession() });
  }

  async #members(query: string, response: ServerResponse): Promise<RequestKind> {
    parseQuery(query, []);
    const { members, voters } = this.#node.status();
    return sendJson(response, 200, { members, voters });
  }

  async #changeMember(
    method: string,
    segment: string,
    query: string,
    response: ServerResponse,
  ): Promise<RequestKind> {
    const id = Buffer.from(percentDecode(segment)).toString();
    const change = readMemberChange(method, id, query);
    if (change === undefined) return notAllowed(method, ['PUT', 'DELETE'], response);
    const { voters, learners } = await this.#node.changeMembers([change]);
    return sendJson(response, 200, { members: [...voters, ...learners].sort(), voters });
  }

  async #transfer(query: string, response: ServerResponse): Promise<RequestKind> {
    const to = parseQuery(query, ['to']).get('to');
    const id = to === undefined ? undefined : Buffer.from(percentDecode(to, true)).toString();
    const leader = await this.#node.transferLeadership(id);
    return sendJson(response, 200, { leader: leader ?? null });
  }

  async #status(query: string, response: ServerResponse): Promise<RequestKind> {
    parseQuery(query, []);
    return sendJson(response, 200, { ...this.#node.status(), ...this.#facts() });
  }

  async #sendReady(response: ServerResponse): Promise<RequestKind> {
    const why = await whyNotReady(this.#node, this.#clock);
    return sendJson(response, why === undefined ? 200 : 503, { ready: why === undefined, why });
  }

  async #sendMetrics(response: ServerResponse): Promise<RequestKind> {
    const text = await this.#metrics.text();
    response.writeHead(200, { 'Content-Type': this.#metrics.contentType });
    response.end(text);
    return 'other';
  }

  #sendProblem(response: ServerResponse, error: unknown): void {
    if (response.headersSent || response.destroyed) {
      response.destroy();
      return;
    }
    // What is not a KvError is a defect; a client learns that there was one, the log learns which.
    const known = error instanceof KvError;
    if (!known) console.error('a request failed in a way it should not:', error);
    const problem = known ? error : new KvError('KV_FAILED', 'the server failed; see its log');
    this.#metrics.countProblem(httpStatusOf(problem.code));
    sendProblem(response, problem);
  }
}

type Route = (
  query: string,
  request: IncomingMessage,
  response: ServerResponse,
) => Promise<RequestKind>;

function sendJson(response: ServerResponse, status: number, json: unknown): RequestKind {
  const body = JSON.stringify(json);
  response.writeHead(status, {
    'Content-Type': 'application/json',
    'Content-Length': Buffer.byteLength(body),
  });
  response.end(body);
  return 'other';
}

function sendLive(response: ServerResponse): RequestKind {
  return sendJson(response, 200, { live: true });
}

function parseJson(body: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(body.buffer, body.byteOffset, body.length).toString('utf8'));
  } catch (cause) {
    throw new KvError('KV_BAD_REQUEST', `the body is not JSON: ${(cause as Error).message}`, {
      cause,
    });
  }
}

async function notAllowed(
  method: string,
  allowed: readonly string[],
  response: ServerResponse,
): Promise<RequestKind> {
  response.setHeader('Allow', allowed.join(', '));
  throw new KvError('KV_METHOD_NOT_ALLOWED', `${method} is not for here: ${allowed.join(', ')}`);
}

async function unauthorized(response: ServerResponse): Promise<RequestKind> {
  response.setHeader('WWW-Authenticate', 'Bearer');
  const text = 'this needs a token of the token file, as in Authorization: Bearer SECRET';
  throw new KvError('KV_UNAUTHORIZED', text);
}

function endWithToken(
  until: AbortSignal,
  response: ServerResponse,
  end: (response: ServerResponse) => void,
): void {
  const ending = (): void => end(response);
  until.addEventListener('abort', ending);
  response.once('close', () => until.removeEventListener('abort', ending));
}

async function notFound(path: string): Promise<RequestKind> {
  throw new KvError('KV_NOT_FOUND', `there is nothing at ${path}`);
}
