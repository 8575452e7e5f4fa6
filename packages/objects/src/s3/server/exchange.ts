/** One authenticated request to a bucket, and the ways to answer it. */
import type { OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Clock, Timer } from '@ds/clock';
import type { ObjectStore } from '../../object-store.ts';
import { KEY } from '../../validate.ts';
import { XML_DECLARATION, type XmlFields, xmlRoot } from '../xml.ts';
import type { Address } from './addressing.ts';
import { type ParsedRequest, valid } from './request.ts';
import { S3Error } from './s3-error.ts';
import type { Authenticated } from './signature.ts';

/** The parts of unfinished uploads are objects under this prefix, which clients never see. */
export const UPLOADS_PREFIX = '.multipart/';
const KEEP_ALIVE_MS = 5000;

export interface Service {
  readonly buckets: ReadonlyMap<string, ObjectStore>;
  /** In lower case. */
  readonly domains: ReadonlySet<string>;
  readonly corsOrigins: ReadonlySet<string>;
  readonly maxObjectBytes: number;
  readonly uploadRetentionMs: number;
  readonly clock: Clock;
  readonly random: () => number;
  /** When the expired uploads of each store were last removed, on the monotonic clock. */
  readonly sweptAt: Map<ObjectStore, number>;
}

export interface Exchange extends ParsedRequest, Address {
  readonly service: Service;
  readonly store: ObjectStore;
  readonly authenticated: Authenticated;
  readonly reply: Reply;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
}

export function storeOf({ buckets }: Service, bucket: string): ObjectStore {
  const store = buckets.get(bucket);
  if (store === undefined) throw new S3Error('NoSuchBucket', 'the bucket does not exist');
  return store;
}

export function checkKey(key: string | undefined): string {
  if (key?.startsWith(UPLOADS_PREFIX)) {
    throw new S3Error('AccessDenied', `keys under ${UPLOADS_PREFIX} are reserved`);
  }
  return valid('the key', key, KEY);
}

export class Reply {
  readonly response: ServerResponse;
  #isKeptAlive = false;

  constructor(response: ServerResponse) {
    this.response = response;
  }

  empty(status: number, headers: OutgoingHttpHeaders = {}): void {
    this.response.writeHead(status, status === 200 ? { 'content-length': 0, ...headers } : headers);
    this.response.end();
  }

  document(root: string, fields: XmlFields, status = 200): void {
    const { response } = this;
    const xml = xmlRoot(root, fields);
    if (this.#isKeptAlive) {
      response.end(xml);
    } else if (response.headersSent) {
      // Part of an object was sent. Only a broken connection tells the client that it is incomplete.
      response.destroy();
    } else {
      const body = Buffer.from(XML_DECLARATION + xml);
      response.writeHead(status, {
        'content-type': 'application/xml',
        'content-length': body.length,
      });
      response.end(body);
    }
  }

  /**
   * If `work` takes long, sends status 200 and then spaces until it ends, as S3 does, so that the
   * client does not time out. The status can then no longer report a failure, so clients of these
   * operations look for an error in the response's XML.
   */
  async keepAlive<T>(clock: Clock, work: Promise<T>): Promise<T> {
    const schedule = (): Timer =>
      clock.setTimer(KEEP_ALIVE_MS, () => {
        if (!this.#isKeptAlive) this.response.writeHead(200, { 'content-type': 'application/xml' });
        this.response.write(this.#isKeptAlive ? ' ' : XML_DECLARATION);
        this.#isKeptAlive = true;
        timer = schedule();
      });
    let timer = schedule();
    try {
      return await work;
    } finally {
      timer.cancel();
    }
  }
}

export function isoTime(ms: number): string {
  return new Date(ms).toISOString();
}
