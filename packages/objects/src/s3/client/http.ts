/**
 * Signed requests to one bucket, with retries. It uses `node:http`, because `fetch` would decompress
 * an object that has a `Content-Encoding`, and would follow redirects to other hosts.
 */
import { createHash } from 'node:crypto';
import * as http from 'node:http';
import * as https from 'node:https';
import { type Clock, deadline, sleep } from '@ds/clock';
import { backoffMs, messageOf, offAbort, onAbort, orAborted } from '@ds/internal';
import { AwsV4Signer } from 'aws4fetch';
import { hasCode, ObjectsError, uncertain } from '../../errors.ts';
import { encodeComponent, encodePath } from '../encoding.ts';
import { parseXml, textOf, type XmlElement } from '../xml.ts';

/** The keys that sign requests. */
export interface S3Credentials {
  /** The public name of the key. */
  readonly accessKeyId: string;
  /** The secret from which signatures are derived. */
  readonly secretAccessKey: string;
  /** The token of temporary credentials. */
  readonly sessionToken?: string | undefined;
}

export interface BucketClientOptions {
  readonly endpoint: URL;
  readonly bucket: string;
  readonly region: string;
  readonly credentials: () => Promise<S3Credentials>;
  readonly timeoutMs: number;
  readonly maxAttempts: number;
  readonly clock: Clock;
  readonly random: () => number;
}

export interface S3Request {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  readonly key?: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** Whether it changes what readers see, so that a lost response leaves its outcome unknown. */
  readonly publishes?: boolean;
  /** Where a successful response must have its ETag. Without it, the outcome is unknown. */
  readonly etagIn?: 'header' | 'document';
  /** Leaves a successful response unread. */
  readonly streams?: boolean;
  readonly signal: AbortSignal;
}

export interface S3Response {
  readonly message: http.IncomingMessage;
  /** The root element of the body, if that is an XML document. */
  readonly root: XmlElement | undefined;
}

/** A response that reports an error. */
export class Refusal extends ObjectsError {
  readonly status: number;

  constructor(request: S3Request, status: number, { message, root }: S3Response) {
    const remoteCode = textOf(root, 'Code');
    const isTransient =
      (status >= 500 && status !== 501) ||
      status === 429 ||
      ['RequestTimeout', 'ConditionalRequestConflict'].includes(remoteCode ?? '');
    const detail = [status, remoteCode, textOf(root, 'Message')?.slice(0, 500)].filter(Boolean);
    const code = status === 507 ? 'OBJECTS_FULL' : isTransient ? 'OBJECTS_UNAVAILABLE' : undefined;
    const cause = detail.join(' ') + regionAdvice(status, remoteCode, { message, root });
    super(code ?? 'OBJECTS_REJECTED', `${describe(request)} failed: ${cause}`, { remoteCode });
    this.status = status;
  }
}

/** S3 answers a request for the wrong region with a redirect, or rejects its signature. */
function regionAdvice(
  status: number,
  remoteCode: string | undefined,
  { message, root }: S3Response,
): string {
  const isRedirect = status >= 300 && status < 400;
  if (!isRedirect && remoteCode !== 'AuthorizationHeaderMalformed') return '';
  const region = message.headers['x-amz-bucket-region'] ?? textOf(root, 'Region');
  if (region) {
    return `; the bucket is in region ${quoted(region)}, so set region and endpoint to that region's`;
  }
  if (!isRedirect) return '';
  // A query may hold a signature.
  const target = (textOf(root, 'Endpoint') ?? message.headers.location)?.split('?')[0];
  return `; a redirect${target ? ` to ${quoted(target)}` : ''} is not followed, so correct the endpoint`;
}

function quoted(text: string | string[]): string {
  return JSON.stringify(String(text).slice(0, 200));
}

/** The HTTP status of a refusal. */
export function statusOf(error: unknown): number | undefined {
  return error instanceof ObjectsError ? (error as Partial<Refusal>).status : undefined;
}

const MAX_DOCUMENT_BYTES = 16 * 2 ** 20;
const FIRST_BACKOFF_MS = 100;
/** The statuses of errors that are only reported inside a response with status 200. */
const LATE_STATUSES: Readonly<Record<string, number>> = {
  InternalError: 500,
  ServiceUnavailable: 503,
  SlowDown: 503,
  PreconditionFailed: 412,
  NoSuchKey: 404,
  InsufficientStorage: 507,
};

export class BucketClient {
  readonly #options: BucketClientOptions;
  readonly #protocol: typeof http | typeof https;
  readonly #agent: http.Agent;
  readonly #signingKeys = new Map<string, ArrayBuffer>();

  constructor(options: BucketClientOptions) {
    this.#options = options;
    this.#protocol = options.endpoint.protocol === 'https:' ? https : http;
    // With a timeout, the agent closes an idle connection before the server's announced limit.
    this.#agent = new this.#protocol.Agent({ keepAlive: true, timeout: 15_000 });
  }

  /** @throws {ObjectsError} a {@link Refusal}, `OBJECTS_UNAVAILABLE` or `OBJECTS_UNCERTAIN` */
  async send(request: S3Request): Promise<S3Response> {
    const { clock, random, maxAttempts } = this.#options;
    const { signal } = request;
    let doubt: unknown;
    try {
      for (let attempt = 1; ; attempt += 1) {
        const { url, headers } = await orAborted(this.#sign(request), signal);
        try {
          return await this.#attempt(request, url, headers);
        } catch (cause) {
          const status = statusOf(cause);
          const hadNoEffect =
            status === undefined
              ? hasCode(cause, 'ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN')
              : status < 500 || [501, 503, 507].includes(status);
          if (request.publishes && !hadNoEffect) doubt = cause;
          const error = status === undefined ? this.#unavailable(request, cause) : cause;
          if (!hasCode(error, 'OBJECTS_UNAVAILABLE') || attempt === maxAttempts) throw error;
        }
        const delayMs = backoffMs(attempt - 1, FIRST_BACKOFF_MS, Number.POSITIVE_INFINITY);
        await sleep(clock, (0.5 + random()) * delayMs, signal);
      }
    } catch (error) {
      // If an earlier attempt got no response, the outcome is unknown whatever this error says.
      // Even a failed condition may mean that the earlier attempt succeeded.
      throw doubt === undefined ? error : uncertain(request.key ?? '', doubt);
    }
  }

  /** Yields a response's body. The timeout applies to the server, not to a slow consumer. */
  async *read(message: http.IncomingMessage, request: S3Request): AsyncGenerator<Uint8Array> {
    const { clock, timeoutMs } = this.#options;
    const pieces: AsyncIterator<Uint8Array> = message[Symbol.asyncIterator]();
    try {
      for (;;) {
        let piece: IteratorResult<Uint8Array>;
        {
          using limit = deadline(clock, timeoutMs, request.signal);
          piece = await orAborted(pieces.next(), limit.signal);
        }
        if (piece.done) return;
        yield piece.value;
      }
    } catch (cause) {
      throw this.#unavailable(request, cause);
    } finally {
      if (!message.complete) message.destroy();
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  async #sign(request: S3Request): Promise<{ url: string; headers: Record<string, string> }> {
    const { endpoint, bucket, region, clock, credentials } = this.#options;
    const { method, key, query = {}, body } = request;
    const search = Object.entries(query)
      .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${encodeComponent(value)}`))
      .join('&');
    const base = `${endpoint.href.replace(/\/$/, '')}/${bucket}`;
    const url = `${base}${key === undefined ? '' : `/${encodePath(key)}`}${search && `?${search}`}`;
    // The signature covers this digest, and the server checks the body against it.
    const digest = body && { 'content-md5': createHash('md5').update(body).digest('base64') };
    const { accessKeyId, secretAccessKey, sessionToken } = await credentials();
    // The cache has a key for each day and secret.
    if (this.#signingKeys.size > 16) this.#signingKeys.clear();
    const signed = await new AwsV4Signer({
      method,
      url,
      headers: { ...request.headers, ...digest },
      accessKeyId,
      secretAccessKey,
      ...(sessionToken && { sessionToken }),
      service: 's3',
      region,
      datetime: new Date(clock.now()).toISOString().replace(/[:-]|\.\d+/g, ''),
      cache: this.#signingKeys,
    }).sign();
    const headers: Record<string, string> = {};
    signed.headers.forEach((value, name) => {
      headers[name] = value;
    });
    if (method === 'PUT' || method === 'POST') headers['content-length'] = `${body?.length ?? 0}`;
    return { url, headers };
  }

  async #attempt(
    request: S3Request,
    url: string,
    headers: Record<string, string>,
  ): Promise<S3Response> {
    const message = await this.#exchange(request, url, headers);
    const status = message.statusCode!;
    if (request.streams && status < 300) return { message, root: undefined };
    const pieces: Uint8Array[] = [];
    let length = 0;
    for await (const piece of this.read(message, request)) {
      length += piece.length;
      if (length > MAX_DOCUMENT_BYTES) throw new Error('the response exceeds 16 MiB');
      pieces.push(piece);
    }
    const root = rootOf(Buffer.concat(pieces));
    if (status >= 300) throw new Refusal(request, status, { message, root });
    // A copy or a multipart completion sends its status before it has finished.
    if (root?.localName === 'Error') {
      throw new Refusal(request, LATE_STATUSES[textOf(root, 'Code') ?? ''] ?? 400, {
        message,
        root,
      });
    }
    // A success status without an ETag is treated as a lost response, because a proxy may have cut
    // the response off between the status and the result.
    const etag = request.etagIn === 'header' ? message.headers.etag : textOf(root, 'ETag');
    if (request.etagIn !== undefined && !etag) {
      throw new Error(`status ${status} has no ETag; check that the endpoint is an S3 server`);
    }
    return { message, root };
  }

  #exchange(
    { method, body, signal }: S3Request,
    url: string,
    headers: Record<string, string>,
  ): Promise<http.IncomingMessage> {
    const { timeoutMs: timeout } = this.#options;
    return new Promise((resolve, reject) => {
      const outgoing = this.#protocol.request(url, {
        method,
        headers,
        agent: this.#agent,
        timeout,
      });
      const abort = (): void => void outgoing.destroy(new Error('the call was aborted'));
      const expire = (): void => void outgoing.destroy(new Error(`no response in ${timeout} ms`));
      onAbort(signal, abort);
      outgoing.on('close', () => offAbort(signal, abort));
      // A reused socket keeps the server's idle limit if `timeout` equals that of the agent.
      outgoing.on('socket', (socket) => socket.setTimeout(timeout));
      outgoing.on('timeout', expire);
      outgoing.on('error', reject);
      outgoing.on('response', (message) => {
        outgoing.off('timeout', expire);
        // The reader gets the error from the stream's state, whenever it reads.
        message.on('error', () => {});
        resolve(message);
      });
      outgoing.end(body);
    });
  }

  #unavailable(request: S3Request, cause: unknown): unknown {
    if (cause instanceof ObjectsError) return cause;
    const { origin } = this.#options.endpoint;
    const message = `${describe(request)} at ${origin} failed: ${messageOf(cause)}`;
    return new ObjectsError('OBJECTS_UNAVAILABLE', message, { cause });
  }
}

/**
 * A body need not be XML: it may be empty, cut off, or the error page of a proxy. The status then
 * decides, and a caller that needs an element reports that the response lacks it.
 */
function rootOf(body: Buffer): XmlElement | undefined {
  if (body.length === 0) return undefined;
  try {
    return parseXml(body.toString());
  } catch {
    return undefined;
  }
}

function describe({ method, key }: S3Request): string {
  return `${method} ${key === undefined ? 'of the bucket' : JSON.stringify(key)}`;
}
