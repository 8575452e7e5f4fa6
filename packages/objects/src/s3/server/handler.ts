/**
 * Serves object stores to S3 clients.
 *
 * Invariants: no store is touched before the signature is verified. A route lists every parameter
 * that it understands, so an unknown subresource such as `PUT ?tagging` is `NotImplemented`, and is
 * never mistaken for a plain put or delete.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  arrayOf,
  CLOCK,
  callable,
  checkOptions,
  flag,
  integer,
  name,
  positive,
  recordOf,
  required,
  validator,
} from '@ds/internal';
import { problem } from '../../diagnostics.ts';
import type { ObjectStore } from '../../object-store.ts';
import { STORE } from '../../validate.ts';
import { BUCKET } from '../encoding.ts';
import { addressOf, DOMAIN } from './addressing.ts';
import { deleteObjects, listBuckets, listObjects } from './bucket-operations.ts';
import { applyCors, ORIGIN } from './cors.ts';
import { checkKey, type Exchange, Reply, type Service, storeOf } from './exchange.ts';
import { OVERRIDES, rejectUnsupportedHeaders } from './headers.ts';
import {
  abortUpload,
  completeUpload,
  createUpload,
  listParts,
  listUploads,
  uploadPart,
} from './multipart.ts';
import { copyObject, deleteObject, putObject } from './object-operations.ts';
import { getAttributes, getObject, getTags } from './object-reads.ts';
import { decimal, type ParsedRequest, parseRequest } from './request.ts';
import { notImplemented, S3Error, toS3Error } from './s3-error.ts';
import { Authenticator, type S3Account } from './signature.ts';

export type { S3Account };

/** Options of {@link s3Handler}. */
export interface S3HandlerOptions {
  /** The store behind each bucket name. The handler does not close them. */
  readonly buckets: Readonly<Record<string, ObjectStore>>;
  /** Every account may use every bucket. There is no anonymous access. */
  readonly credentials: S3Account | readonly S3Account[];
  /**
   * The server's host names, such as `['s3.example.com']`. With them it serves virtual-hosted
   * requests to `BUCKET.s3.example.com`, which the AWS SDKs send by default.
   * @default only path-style requests are served
   */
  readonly domains?: readonly string[] | undefined;
  /**
   * The origins of the pages that may send signed requests, such as `['https://app.example.com']`,
   * or `['*']` for any.
   * @default []
   */
  readonly corsOrigins?: readonly string[] | undefined;
  /**
   * The largest object or part. A larger request is rejected before its body is read.
   * @default 64 GiB
   */
  readonly maxObjectBytes?: number | undefined;
  /**
   * The age at which the parts of an unfinished multipart upload are removed, when another upload
   * starts.
   * @default 7 days
   */
  readonly uploadRetentionMs?: number | undefined;
  /** The time against which signatures and uploads expire. @default systemClock */
  readonly clock?: Clock | undefined;
  /** The source of upload ids. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** A listener for `http.createServer` or `https.createServer`. */
export type S3Handler = (request: IncomingMessage, response: ServerResponse) => void;

interface Route {
  readonly method: string;
  /** The parameter that selects this route. */
  readonly selector?: string;
  readonly parameters?: readonly string[];
  readonly run: (exchange: Exchange) => void | Promise<void>;
}

const LISTING = ['prefix', 'delimiter', 'encoding-type'];
const BUCKET_ROUTES: readonly Route[] = [
  { method: 'HEAD', run: ({ reply }) => reply.empty(200) },
  // Clients create their bucket before a first upload, and it already exists.
  { method: 'PUT', run: ({ reply, bucket }) => reply.empty(200, { location: `/${bucket}` }) },
  {
    method: 'GET',
    selector: 'location',
    run: ({ reply }) => reply.document('LocationConstraint', {}),
  },
  {
    method: 'GET',
    selector: 'versioning',
    run: ({ reply }) => reply.document('VersioningConfiguration', {}),
  },
  {
    method: 'GET',
    selector: 'uploads',
    parameters: [
      'prefix',
      'encoding-type',
      'max-uploads',
      'delimiter',
      'key-marker',
      'upload-id-marker',
    ],
    run: listUploads,
  },
  {
    method: 'GET',
    selector: 'list-type',
    parameters: [...LISTING, 'max-keys', 'start-after', 'continuation-token', 'fetch-owner'],
    run: listObjects,
  },
  { method: 'GET', parameters: [...LISTING, 'max-keys', 'marker'], run: listObjects },
  { method: 'POST', selector: 'delete', run: deleteObjects },
];

const OBJECT_ROUTES: readonly Route[] = [
  { method: 'GET', parameters: [...OVERRIDES, 'partNumber'], run: getObject },
  { method: 'HEAD', parameters: [...OVERRIDES, 'partNumber'], run: getObject },
  {
    method: 'PUT',
    run: (exchange) =>
      (exchange.headers.has('x-amz-copy-source') ? copyObject : putObject)(exchange),
  },
  { method: 'GET', selector: 'tagging', run: getTags },
  { method: 'GET', selector: 'attributes', run: getAttributes },
  { method: 'DELETE', run: deleteObject },
  { method: 'POST', selector: 'uploads', run: createUpload },
  { method: 'PUT', selector: 'uploadId', parameters: ['partNumber'], run: uploadPart },
  { method: 'POST', selector: 'uploadId', run: completeUpload },
  { method: 'DELETE', selector: 'uploadId', run: abortUpload },
  {
    method: 'GET',
    selector: 'uploadId',
    parameters: ['max-parts', 'part-number-marker'],
    run: listParts,
  },
];

/** The rest of a rejected body is read up to this size, so that the client sees the reason. */
const MAX_DISCARDED_BYTES = 16 * 2 ** 20;

/**
 * Serves object stores as buckets of the [S3 API](../../../docs/s3.md).
 *
 * @example
 * ```ts
 * const handler = s3Handler({ buckets: { reports: objects }, credentials });
 * http.createServer(handler).listen(9000, '127.0.0.1');
 * ```
 */
export function s3Handler(options: S3HandlerOptions): S3Handler {
  const {
    buckets,
    credentials,
    domains = [],
    corsOrigins = [],
    maxObjectBytes = 64 * 2 ** 30,
    uploadRetentionMs = 7 * 24 * 3_600_000,
    clock = systemClock,
    random = Math.random,
  } = checkOptions<S3HandlerOptions>('s3Handler', options, {
    buckets: required(recordOf(STORE)),
    credentials: required(
      validator(
        '{ accessKeyId, secretAccessKey }, or a non-empty array of these',
        (value) => typeof value === 'object' && [value].flat().length > 0,
      ),
    ),
    domains: arrayOf(DOMAIN),
    corsOrigins: arrayOf(ORIGIN),
    maxObjectBytes: integer(0),
    uploadRetentionMs: positive,
    clock: CLOCK,
    random: callable,
  });
  for (const bucket of Object.keys(buckets))
    argument('s3Handler: a key of buckets', bucket, BUCKET);
  const authenticator = new Authenticator([credentials].flat().map(checkAccount));
  const service: Service = {
    buckets: new Map(Object.entries(buckets)),
    domains: new Set(domains.map((domain) => domain.toLowerCase())),
    corsOrigins: new Set(corsOrigins),
    maxObjectBytes,
    uploadRetentionMs,
    clock,
    random,
    sweptAt: new Map(),
  };
  return (message, response) => void serve(service, authenticator, message, new Reply(response));
}

function checkAccount(account: S3Account): S3Account {
  return checkOptions<S3Account>('s3Handler: credentials', account, {
    accessKeyId: required(name),
    secretAccessKey: required({ ...name, words: 'a non-empty secret' }),
    readOnly: flag,
  });
}

/** One signal serves all requests of a connection, because creating one costs as much as a HEAD. */
const disconnects = new WeakMap<object, AbortSignal>();

function disconnectOf({ socket }: IncomingMessage): AbortSignal {
  let signal = disconnects.get(socket);
  if (signal === undefined) {
    const controller = new AbortController();
    const abort = (): void => controller.abort(new S3Error('IncompleteBody', 'disconnected'));
    if (socket.destroyed) abort();
    else socket.once('close', abort);
    disconnects.set(socket, (signal = controller.signal));
  }
  return signal;
}

async function serve(
  service: Service,
  authenticator: Authenticator,
  message: IncomingMessage,
  reply: Reply,
): Promise<void> {
  try {
    if (applyCors(service.corsOrigins, message, reply)) return;
    const request = parseRequest(message);
    const { method, path, query, headers } = request;
    const authenticated = authenticator.authenticate(request, service.clock.now());
    if (authenticated.account.readOnly && method !== 'GET' && method !== 'HEAD') {
      throw new S3Error('AccessDenied', 'this access key is read-only');
    }
    const { bucket, key } = addressOf(request, service.domains, service.buckets);
    if (bucket === '' && path === '/' && method === 'GET')
      return listBuckets(service, request, reply);
    if (method === 'PUT' && key === '' && !service.buckets.has(bucket)) {
      throw notImplemented('creating buckets');
    }
    const store = storeOf(service, bucket);
    const route = routeOf(request, key);
    rejectUnsupportedHeaders(request);
    if (key !== '') checkKey(key);
    const signal = disconnectOf(message);
    await route.run({
      message,
      method,
      path,
      bucket,
      key,
      query,
      headers,
      service,
      store,
      authenticated,
      reply,
      signal,
    });
  } catch (error) {
    if (message.socket?.destroyed !== false) return;
    const { code, message: text, status } = toS3Error(error);
    if (status >= 500 && !(error instanceof S3Error)) problem.publish({ error });
    const isShort = decimal(message.headers['content-length']) <= MAX_DISCARDED_BYTES;
    const isUnread = !message.complete && !['GET', 'HEAD', 'DELETE'].includes(message.method!);
    if (isUnread && !isShort && !reply.response.headersSent) {
      reply.response.setHeader('connection', 'close');
    }
    reply.document('Error', { Code: code, Message: text }, status);
    discardBody(message);
  }
}

/**
 * Reads and discards the rest of a request's body. Resuming the stream is not enough, because it
 * stays paused while an earlier reader is still waiting for data.
 */
function discardBody(message: IncomingMessage): void {
  const drain = (): void => {
    while (message.read() !== null);
  };
  message.on('readable', drain);
  drain();
}

function routeOf({ method, query }: ParsedRequest, key: string): Route {
  // SDKs add `x-id`, which only names the operation.
  const given = [...query.keys()].filter((each) => !/^x-(id$|amz-)/i.test(each));
  const route = (key === '' ? BUCKET_ROUTES : OBJECT_ROUTES).find(
    ({ method: routed, selector, parameters }) =>
      routed === method &&
      (selector === undefined || query.has(selector)) &&
      given.every((each) => each === selector || parameters?.includes(each)),
  );
  if (route) return route;
  const target = key === '' ? 'a bucket' : 'an object';
  throw notImplemented(
    `${method} of ${target}${given.length > 0 ? ` with ${given.join(', ')}` : ''}`,
  );
}
