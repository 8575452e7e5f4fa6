/**
 * The object store interface in S3 requests. A body of one part is a `PutObject`. A longer one is a
 * multipart upload, whose completion carries the condition.
 */
import type { IncomingHttpHeaders } from 'node:http';
import {
  type Backend,
  type ByteRange,
  clamp,
  DEFAULT_CONTENT_TYPE,
  type ListCall,
  type OpenedObject,
  type PutCall,
} from '../../create-store.ts';
import { problem } from '../../diagnostics.ts';
import { assertCondition, conflict, notFound, ObjectsError } from '../../errors.ts';
import { positionOf } from '../../listing.ts';
import type {
  Condition,
  ObjectInfo,
  ObjectPage,
  StoredObject,
  VersionCondition,
} from '../../object-store.ts';
import type { Upload } from '../../upload.ts';
import { isUserMetadata } from '../../validate.ts';
import {
  decodeComponent,
  encodePath,
  etagOf,
  headerOf,
  metadataOf,
  versionOf,
} from '../encoding.ts';
import { childrenOf, textOf, type XmlElement, xmlRoot } from '../xml.ts';
import { type BucketClient, type S3Request, type S3Response, statusOf } from './http.ts';

const CONCURRENT_PARTS = 4;
/** S3 allows 10,000 parts. Doubling their size at this interval lets any object fit. */
const PARTS_PER_DOUBLING = 1000;
const MAX_PART_BYTES = 2 ** 30;
const MAX_COPY_BYTES = 5 * 2 ** 30;

export class S3Backend implements Backend {
  readonly usesMd5 = false;
  readonly #client: BucketClient;
  readonly #bucket: string;
  readonly #partBytes: number;

  constructor(client: BucketClient, bucket: string, partBytes: number) {
    this.#client = client;
    this.#bucket = bucket;
    this.#partBytes = partBytes;
  }

  async put(key: string, upload: Upload, call: PutCall): Promise<string> {
    const { condition, signal } = call;
    const etags: Promise<string>[] = [];
    let count = 0;
    const nextPartBytes = (): number =>
      Math.min(MAX_PART_BYTES, this.#partBytes * 2 ** Math.floor(count++ / PARTS_PER_DOUBLING));
    let uploadId: string | undefined;
    try {
      for await (const { bytes, offset, isLast } of upload.parts(nextPartBytes)) {
        if (offset === 0 && isLast) {
          const request = { method: 'PUT', key, body: bytes, etagIn: 'header', signal } as const;
          const { message } = await withinMetadataLimit(call, (fitted) =>
            this.#publish(request, headersOf(fitted), condition),
          );
          return versionOf(message.headers.etag!);
        }
        uploadId ??= await withinMetadataLimit(call, (fitted) => this.#createUpload(key, fitted));
        await etags.at(-CONCURRENT_PARTS);
        const etag = this.#putPart(key, uploadId, etags.length + 1, Buffer.from(bytes), signal);
        // It is awaited above or below.
        etag.catch(() => {});
        etags.push(etag);
      }
      const Part = (await Promise.all(etags)).map((ETag, at) => ({ PartNumber: at + 1, ETag }));
      const body = Buffer.from(xmlRoot('CompleteMultipartUpload', { Part }));
      const query = { uploadId };
      const request = { method: 'POST', key, query, body, etagIn: 'document', signal } as const;
      const { root } = await this.#publish(request, {}, condition);
      return versionOf(textOf(root, 'ETag')!);
    } catch (error) {
      await Promise.allSettled(etags);
      if (uploadId !== undefined) await this.#abortUpload(key, uploadId);
      throw error;
    }
  }

  async open(
    key: string,
    range: ByteRange,
    signal: AbortSignal,
  ): Promise<OpenedObject | undefined> {
    const { start, end } = range;
    const last = Number.isFinite(end) ? end - 1 : '';
    const headers = start === 0 && last === '' ? {} : { range: `bytes=${start}-${last}` };
    const request: S3Request = { method: 'GET', key, headers, streams: true, signal };
    if (start < end) {
      try {
        return this.#opened(key, range, request, await this.#client.send(request));
      } catch (error) {
        if (isAbsence(error)) return undefined;
        if (statusOf(error) !== 416) throw error;
      }
    }
    // HTTP cannot express an empty range.
    const info = await this.head(key, signal);
    if (info && start < Math.min(end, info.size)) {
      const message = `object ${JSON.stringify(key)} was replaced during the call; read it again`;
      throw new ObjectsError('OBJECTS_CHANGED', message);
    }
    return info && { info, pieces: { next: async () => ({ done: true, value: undefined }) } };
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined> {
    try {
      const { message } = await this.#client.send({ method: 'HEAD', key, signal });
      return infoOf(key, message.headers);
    } catch (error) {
      if (isAbsence(error)) return undefined;
      throw error;
    }
  }

  async list({ prefix, delimiter, after, cursor, limit, signal }: ListCall): Promise<ObjectPage> {
    const query = {
      'list-type': '2',
      // XML cannot carry every character that a key can.
      'encoding-type': 'url',
      'max-keys': String(limit),
      prefix,
      delimiter: delimiter || undefined,
      'start-after': (cursor === undefined && after) || undefined,
      'continuation-token': cursor,
    };
    const { root } = await this.#client.send({ method: 'GET', query, signal });
    const isTruncated = required(textOf(root, 'IsTruncated'), 'IsTruncated') === 'true';
    const decode = textOf(root, 'EncodingType') === 'url' ? decodeComponent : String;
    const field = (xml: XmlElement | undefined, name: string): string =>
      required(textOf(xml, name), name);
    const objects = childrenOf(root, 'Contents').map((xml) => ({
      key: decode(field(xml, 'Key')),
      size: Number(field(xml, 'Size')),
      version: versionOf(field(xml, 'ETag')),
      modifiedMs: Date.parse(field(xml, 'LastModified')),
    }));
    const prefixes = childrenOf(root, 'CommonPrefixes')
      .map((xml) => decode(field(xml, 'Prefix')))
      .filter((each) => positionOf(each) > positionOf(after));
    const next = isTruncated ? field(root, 'NextContinuationToken') : undefined;
    if (next !== undefined && next === cursor) {
      const message = 'the S3 server repeated its continuation token, so the listing cannot end';
      throw new ObjectsError('OBJECTS_FAILED', message);
    }
    return { objects, prefixes, cursor: next };
  }

  async copy(from: string, to: string, signal: AbortSignal): Promise<StoredObject | undefined> {
    const source = await this.head(from, signal);
    if (source === undefined) throw notFound(from);
    if (source.size > MAX_COPY_BYTES) return undefined;
    const headers = {
      'x-amz-copy-source': `/${this.#bucket}/${encodePath(from)}`,
      'x-amz-copy-source-if-match': etagOf(source.version),
    };
    try {
      const request = { method: 'PUT', key: to, etagIn: 'document', signal } as const;
      const { root } = await this.#publish(request, headers, undefined);
      return { key: to, size: source.size, version: versionOf(textOf(root, 'ETag')!) };
    } catch (error) {
      // The source has changed since it was measured.
      if (statusOf(error) === 412 || isAbsence(error)) return undefined;
      throw error;
    }
  }

  async delete(
    key: string,
    condition: VersionCondition | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    // Servers differ on whether a condition fails for an absent object.
    if (condition) assertCondition(key, condition, (await this.head(key, signal))?.version);
    try {
      await this.#publish({ method: 'DELETE', key, signal }, {}, condition);
    } catch (error) {
      if (!isAbsence(error)) throw error;
    }
  }

  close(): void {
    this.#client.close();
  }

  #opened(
    key: string,
    range: ByteRange,
    request: S3Request,
    { message }: S3Response,
  ): OpenedObject {
    try {
      const info = infoOf(key, message.headers);
      const { start, end } = clamp(range, info.size);
      const expected = `bytes ${start}-${end - 1}/${info.size}`;
      const sent = info.size === 0 ? undefined : message.headers['content-range'];
      if (sent === undefined ? end - start !== info.size : sent !== expected) {
        throw new ObjectsError('OBJECTS_FAILED', `the S3 server did not send ${expected}`);
      }
      return {
        info,
        pieces: this.#client.read(message, request),
        release: () => message.destroy(),
      };
    } catch (error) {
      message.destroy();
      throw error;
    }
  }

  async #publish(
    request: S3Request & { readonly key: string },
    given: Readonly<Record<string, string>>,
    condition: Condition | undefined,
  ): Promise<S3Response> {
    const headers = { ...given };
    if (condition === 'absent') headers['if-none-match'] = '*';
    else if (condition) headers['if-match'] = etagOf(condition.version);
    try {
      return await this.#client.send({ ...request, headers, publishes: true });
    } catch (error) {
      const hasFailed = statusOf(error) === 412 || isAbsence(error);
      throw condition && hasFailed ? conflict(request.key, condition) : error;
    }
  }

  async #createUpload(key: string, call: PutCall): Promise<string> {
    const request = { method: 'POST', key, query: { uploads: '' }, signal: call.signal } as const;
    const { root } = await this.#client.send({ ...request, headers: headersOf(call) });
    return required(textOf(root, 'UploadId'), 'UploadId');
  }

  async #putPart(
    key: string,
    uploadId: string,
    partNumber: number,
    body: Uint8Array,
    signal: AbortSignal,
  ): Promise<string> {
    const query = { partNumber: String(partNumber), uploadId };
    const request = { method: 'PUT', key, query, body, etagIn: 'header', signal } as const;
    return (await this.#client.send(request)).message.headers.etag!;
  }

  /** Runs after an abort too. The put reports its own error, not this one. */
  async #abortUpload(key: string, uploadId: string): Promise<void> {
    const { signal } = new AbortController();
    await this.#client
      .send({ method: 'DELETE', key, query: { uploadId }, signal })
      .catch((error: unknown) => problem.publish({ error }));
  }
}

/** A missing bucket or upload also has status 404. The response to a HEAD has no code. */
function isAbsence(error: unknown): boolean {
  return (
    statusOf(error) === 404 && ((error as ObjectsError).remoteCode ?? 'NoSuchKey') === 'NoSuchKey'
  );
}

/**
 * If the server rejects a request's metadata as too large, sends the request again without the
 * `ds-completion` token. The client cannot check that beforehand, because servers differ in their
 * limit and in what they count towards it.
 */
async function withinMetadataLimit<T>(
  call: PutCall,
  send: (call: PutCall) => Promise<T>,
): Promise<T> {
  try {
    return await send(call);
  } catch (error) {
    const entries = Object.entries(call.metadata);
    const isTooLarge = error instanceof ObjectsError && error.remoteCode === 'MetadataTooLarge';
    if (!isTooLarge || entries.every(isUserMetadata)) throw error;
    return send({ ...call, metadata: Object.fromEntries(entries.filter(isUserMetadata)) });
  }
}

function headersOf({ contentType, metadata }: PutCall): Record<string, string> {
  const entries = Object.entries(metadata).map(([name, value]) => [headerOf(name), value]);
  return { 'content-type': contentType, ...Object.fromEntries(entries) };
}

function infoOf(key: string, headers: IncomingHttpHeaders): ObjectInfo {
  const size = headers['content-range']?.split('/')[1] ?? headers['content-length'];
  return {
    key,
    size: Number(required(size, 'Content-Length')),
    version: versionOf(required(headers.etag, 'ETag')),
    modifiedMs: Date.parse(required(headers['last-modified'], 'Last-Modified')),
    contentType: headers['content-type'] ?? DEFAULT_CONTENT_TYPE,
    metadata: metadataOf(Object.entries(headers)),
  };
}

function required(value: string | undefined, name: string): string {
  if (value !== undefined) return value;
  const message = `the response has no ${name}; check that the endpoint is an S3 server`;
  throw new ObjectsError('OBJECTS_FAILED', message);
}
