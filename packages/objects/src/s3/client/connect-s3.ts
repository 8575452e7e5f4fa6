/** An object store in a bucket of an S3 server. */
import { type Clock, systemClock } from '@ds/clock';
import {
  signal as abortSignal,
  anyOf,
  argument,
  CLOCK,
  callable,
  checkOptions,
  integer,
  matching,
  name,
  positive,
  required,
  validator,
} from '@ds/internal';
import { createStore } from '../../create-store.ts';
import type { ObjectsError } from '../../errors.ts';
import type { ObjectStore } from '../../object-store.ts';
import { BUCKET } from '../encoding.ts';
import { S3Backend } from './backend.ts';
import { BucketClient, type S3Credentials } from './http.ts';

export type { S3Credentials };

/** Options of {@link connectS3}. */
export interface S3Options {
  /** The server's URL, without the bucket. There is no default, and no other host is contacted. */
  readonly endpoint: string | URL;
  /** The bucket's name. It must exist. */
  readonly bucket: string;
  /**
   * A function, such as a provider of the AWS SDK, is called for every request, so it can rotate
   * them, and should cache them.
   */
  readonly credentials: S3Credentials | (() => S3Credentials | Promise<S3Credentials>);
  /** The region in request signatures. @default 'us-east-1' */
  readonly region?: string | undefined;
  /**
   * A longer body is a multipart upload, with up to five parts in memory. From 5 MiB to 1 GiB. It
   * doubles every 1,000 parts.
   * @default 8 MiB
   */
  readonly partBytes?: number | undefined;
  /** How long the server may be silent during a request. @default 30000 */
  readonly timeoutMs?: number | undefined;
  /** Attempts of a request that fails on the network or with a status of 5xx or 429. @default 4 */
  readonly maxAttempts?: number | undefined;
  /** Dates the signatures, and drives timeouts and backoff. @default systemClock */
  readonly clock?: Clock | undefined;
  /** The source of backoff jitter. @default Math.random */
  readonly random?: (() => number) | undefined;
  /** Aborts connecting. */
  readonly signal?: AbortSignal | undefined;
}

const MIB = 2 ** 20;

const ENDPOINT = validator<string | URL>(
  'an http: or https: URL without a query, a user or a secret',
  (value) => {
    if (!(value instanceof URL || (typeof value === 'string' && URL.canParse(value)))) return false;
    const { protocol, search, hash, username, password } = new URL(value);
    return /^https?:$/.test(protocol) && search + hash + username + password === '';
  },
  'string',
);

const CREDENTIALS = validator<S3Credentials>(
  '{ accessKeyId, secretAccessKey } with non-empty strings',
  (value) => {
    const { accessKeyId, secretAccessKey, sessionToken = '' } = (value ?? {}) as S3Credentials;
    const isText = typeof sessionToken === 'string';
    return name.accepts(accessKeyId) && name.accepts(secretAccessKey) && isText;
  },
);

/**
 * Connects to a bucket, and checks the endpoint and credentials with one listing. Nothing is read
 * from the environment, from files or from instance metadata.
 *
 * @throws {ObjectsError} `OBJECTS_REJECTED` with the server's `remoteCode`, or
 *   `OBJECTS_UNAVAILABLE`
 * @example
 * ```ts
 * const endpoint = 'http://127.0.0.1:9000';
 * await using objects = await connectS3({ endpoint, bucket: 'reports', credentials });
 * ```
 */
export async function connectS3(options: S3Options): Promise<ObjectStore> {
  const {
    endpoint,
    bucket,
    credentials,
    region = 'us-east-1',
    partBytes = 8 * MIB,
    timeoutMs = 30_000,
    maxAttempts = 4,
    clock = systemClock,
    random = Math.random,
    signal,
  } = checkOptions<S3Options>('connectS3', options, {
    endpoint: required(ENDPOINT),
    bucket: required(BUCKET),
    credentials: required(
      anyOf(`${CREDENTIALS.words}, or a function that returns them`, callable, CREDENTIALS),
    ),
    region: matching('a region such as "eu-west-1"', /^[\w.-]+$/),
    partBytes: integer(5 * MIB, 1024 * MIB),
    timeoutMs: validator(
      `${positive.words} and at most 2147483647`,
      (value) => positive.accepts(value) && (value as number) < 2 ** 31,
      'number',
    ),
    maxAttempts: integer(1, 20),
    clock: CLOCK,
    random: callable,
    signal: abortSignal,
  });
  const client = new BucketClient({
    endpoint: new URL(endpoint),
    bucket,
    region,
    credentials: async () =>
      typeof credentials === 'function'
        ? argument('connectS3: the result of credentials()', await credentials(), CREDENTIALS)
        : credentials,
    timeoutMs,
    maxAttempts,
    clock,
    random,
  });
  const store = createStore(new S3Backend(client, bucket, partBytes));
  try {
    await store.list({ limit: 1, signal });
  } catch (error) {
    // A policy may allow objects and deny listings.
    if ((error as Partial<ObjectsError> | undefined)?.remoteCode === 'AccessDenied') return store;
    await store.close();
    throw error;
  }
  return store;
}
