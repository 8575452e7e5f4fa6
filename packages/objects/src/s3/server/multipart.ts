/**
 * Multipart uploads, on the plain object interface. An upload is a description and one object per
 * part, under a hidden prefix of the bucket:
 *
 * ```
 * .multipart/uploads/ID        the key, initiator, content type and metadata, as JSON
 * .multipart/parts/ID/00001    a part
 * .multipart/receipts/DIGEST   the version that a completion stored, by the digest of its request
 * ```
 *
 * An upload therefore survives a restart, and may use several servers. A completion stores the
 * object, then its receipt, and then removes the upload. So a client that repeats it because the
 * response was lost finds the receipt or the whole upload, wherever a crash has occurred.
 *
 * Without a receipt, a repeated conditional completion conflicts with its own object. That object
 * therefore carries the digest in its metadata, as an idempotency token. Equal content would be no
 * proof: of two uploads of the same bytes, only one may win.
 *
 * Cost: completion copies the parts into one object, whose ETag is then the MD5 of its content.
 */
import { hash } from 'node:crypto';
import { integer } from '@ds/internal';
import { problem } from '../../diagnostics.ts';
import { hasCode } from '../../errors.ts';
import { listAll } from '../../listing.ts';
import type { ObjectContent, ObjectSummary } from '../../object-store.ts';
import { randomId } from '../../replicated/records.ts';
import { COMPLETION_TOKEN } from '../../validate.ts';
import { encodePath, etagOf, versionOf } from '../encoding.ts';
import { childrenOf, textOf, type XmlElement, type XmlFields } from '../xml.ts';
import { Assembly, type ChecksumSettings } from './assembly.ts';
import { pageLimit } from './bucket-operations.ts';
import { algorithmOf, CHECKSUM_PREFIX, requestedAlgorithm } from './checksums.ts';
import { type Exchange, isoTime, UPLOADS_PREFIX } from './exchange.ts';
import { type Attributes, attributesOf, parseRange, writeCondition } from './headers.ts';
import {
  annotationOf,
  checksumElement,
  checksumFields,
  layoutOf,
  MAX_PARTS,
  type StoredChecksum,
  summed,
} from './layout.ts';
import { openCopySource } from './object-operations.ts';
import { statedChecksums, verifiedPart } from './part-checksums.ts';
import { assertSize, payloadOf, readDocument } from './payload.ts';
import { decimal, valid } from './request.ts';
import { S3Error } from './s3-error.ts';
import { type OpenUpload, replyWithUploads } from './upload-listing.ts';

interface ChosenPart extends ObjectSummary {
  readonly checksums: readonly StoredChecksum[];
}

interface Description extends Attributes, ChecksumSettings {
  readonly key: string;
  /** The access key id of its creator. A stored upload may lack it. */
  readonly initiator?: string;
}

const DESCRIPTIONS = `${UPLOADS_PREFIX}uploads/`;
const PARTS = `${UPLOADS_PREFIX}parts/`;
const RECEIPTS = `${UPLOADS_PREFIX}receipts/`;
const UNKNOWN_INITIATOR = 'unknown';
const PART_DIGITS = 5;
const TIME_DIGITS = 12;
const CONCURRENT_READS = 16;
const SWEEP_INTERVAL_MS = 3_600_000;
const RECEIPT_RETENTION_MS = 3_600_000;
/** Bounds the delay that a busy hour adds to one request. The next upload continues the sweep. */
const RECEIPTS_PER_SWEEP = 100;

export async function createUpload(exchange: Exchange): Promise<void> {
  const { store, bucket, key, headers, service, authenticated, reply, signal } = exchange;
  const checksumType = headers.get('x-amz-checksum-type');
  const checksumAlgorithm = requestedAlgorithm(headers);
  const description: Description = {
    key,
    initiator: authenticated.account.accessKeyId,
    ...attributesOf(exchange),
    checksumType,
    checksumAlgorithm,
  };
  await removeExpired(exchange);
  // The id starts with the time, so that a listing has the uploads of one key in that order.
  const time = Math.floor(service.clock.now()).toString(16).padStart(TIME_DIGITS, '0');
  const id = time + randomId(service.random).slice(time.length);
  await store.put(DESCRIPTIONS + id, JSON.stringify(description), { signal });
  if (checksumAlgorithm !== undefined) {
    reply.response.setHeader(`${CHECKSUM_PREFIX}algorithm`, checksumAlgorithm.toUpperCase());
    reply.response.setHeader(`${CHECKSUM_PREFIX}type`, checksumTypeOf(description));
  }
  reply.document('InitiateMultipartUploadResult', { Bucket: bucket, Key: key, UploadId: id });
}

function checksumTypeOf({ checksumType, checksumAlgorithm }: ChecksumSettings): string {
  const isFullObject = checksumType === 'FULL_OBJECT' || checksumAlgorithm === 'crc64nvme';
  return isFullObject ? 'FULL_OBJECT' : 'COMPOSITE';
}

export async function uploadPart(exchange: Exchange): Promise<void> {
  const { store, query, headers, service, authenticated, reply, signal } = exchange;
  const number = valid('partNumber', decimal(query.get('partNumber')), integer(1, MAX_PARTS));
  const { id, checksumAlgorithm } = await findUpload(exchange);
  const key = partKey(id, number);
  // A part has the checksum that its upload asked for, whether or not the client has sent it.
  if (!headers.has('x-amz-copy-source')) {
    const { body, size, md5, checksums } = payloadOf(
      exchange,
      authenticated,
      service.maxObjectBytes,
    );
    const [first] = checksums.keys();
    const algorithm = checksumAlgorithm ?? (first && algorithmOf(first));
    const header = `${CHECKSUM_PREFIX}${algorithm}`;
    const sum = summed(body, checksums.has(header) ? undefined : algorithm);
    // A trailing checksum is known only after the body.
    const checksum = (): StoredChecksum | undefined =>
      algorithm && checksums.has(header)
        ? { algorithm, value: checksums.get(header)! }
        : sum.checksum;
    const annotation = (): string | undefined => annotationOf({ checksum: checksum() });
    const { version } = await store.put(key, sum.body, { size, md5, annotation, signal });
    const computed = sum.checksum && { [header]: sum.checksum.value };
    return reply.empty(200, {
      etag: etagOf(version),
      ...Object.fromEntries(checksums),
      ...computed,
    });
  }
  const asked = headers.get('x-amz-copy-source-range');
  const range = parseRange(asked);
  if (asked !== undefined && !(range && range.start >= 0)) {
    throw new S3Error('InvalidArgument', 'x-amz-copy-source-range must be bytes=FIRST-LAST');
  }
  const sum = summed((await openCopySource(exchange, range)).body, checksumAlgorithm);
  const annotation = (): string | undefined => annotationOf({ checksum: sum.checksum });
  const copy = store.put(key, sum.body, { annotation, signal });
  const { version } = await reply.keepAlive(service.clock, copy);
  reply.document('CopyPartResult', {
    ETag: etagOf(version),
    LastModified: isoTime(service.clock.now()),
    ...(sum.checksum && { [checksumElement(sum.checksum.algorithm)]: sum.checksum.value }),
  });
}

export async function completeUpload(exchange: Exchange): Promise<void> {
  const { store, bucket, key, query, authenticated, reply, signal } = exchange;
  // The checksum headers of this request describe the object, not the document.
  const { root, text } = await readDocument(
    exchange,
    authenticated,
    'CompleteMultipartUpload',
    new Map(),
  );
  const digest = hash('sha256', JSON.stringify([key, query.get('uploadId'), text]));
  const recorded = async () => (await store.get(RECEIPTS + digest, { signal }))?.text();
  const version =
    (await recorded()) ??
    (await assemble(exchange, root, digest).catch(async (error: unknown) => {
      // The first request may have finished meanwhile, and removed the parts.
      const stored = await recorded();
      if (stored === undefined) throw error;
      return stored;
    }));
  // The object is already stored, and this read only fetches its checksum for the response. If it
  // fails, answer without the checksum instead of failing a completion that has succeeded.
  const stored = await store.head(key, { signal }).catch((error: unknown) => {
    problem.publish({ error });
  });
  reply.document('CompleteMultipartUploadResult', {
    Location: locationOf(exchange),
    Bucket: bucket,
    Key: key,
    ETag: etagOf(version),
    ...(stored?.version === version && checksumFields(layoutOf(stored).checksum)),
  });
}

/** The object's URL, as the client has addressed it. A proxy may have ended its TLS. */
function locationOf({ message, path }: Exchange): string {
  const { host, 'x-forwarded-proto': forwarded } = message.headers;
  const isSecure = 'encrypted' in message.socket || forwarded === 'https';
  return `${isSecure ? 'https' : 'http'}://${host}${encodePath(path)}`;
}

/** Stores the parts that `root` lists as one object, and returns its version. */
async function assemble(exchange: Exchange, root: XmlElement, digest: string): Promise<string> {
  const { store, key, headers, service, reply, signal } = exchange;
  const condition = writeCondition(exchange);
  const upload = await findUpload(exchange);
  const { id, contentType, metadata } = upload;
  const parts = chooseParts(root, await partsOf(exchange, id));
  const size = parts.reduce((total, part) => total + part.size, 0);
  assertSize(size, service.maxObjectBytes);
  const declared = headers.get('x-amz-mp-object-size');
  if (declared !== undefined && decimal(declared) !== size) {
    throw new S3Error('InvalidRequest', `the parts have ${size} bytes, not x-amz-mp-object-size`);
  }

  const stated = new Map(parts.map(({ key, checksums }) => [key, checksums]));
  const open = async (part: ObjectSummary): Promise<ObjectContent> => {
    try {
      return (await store.get(part.key, { if: { version: part.version }, signal }))!;
    } catch (error) {
      throw hasCode(error, 'OBJECTS_CONFLICT') ? invalidPart(numberOf(part)) : error;
    }
  };
  const assembly = new Assembly(exchange, upload, parts);
  const body = assembly.body(async (part) => {
    const content = await open(part);
    const verified = verifiedPart(content, numberOf(part), stated.get(part.key)!);
    return { annotation: content.annotation, size: content.size, body: verified };
  });
  const annotation = (): string | undefined => assembly.annotation();
  const complete = async (): Promise<string> => {
    const marked = condition.if ? { ...metadata, [COMPLETION_TOKEN]: digest } : metadata;
    const options = { ...condition, contentType, metadata: marked, annotation, size, signal };
    const { version } = await store.put(key, body, options).catch(async (error: unknown) => {
      if (!hasCode(error, 'OBJECTS_CONFLICT')) throw error;
      const current = await store.head(key, { signal });
      if (current?.metadata[COMPLETION_TOKEN] !== digest) throw error;
      return current;
    });
    try {
      // Without the signal, because a client that has disconnected is the one that will retry.
      await store.put(RECEIPTS + digest, version);
      await removeUpload(exchange, id);
    } catch (error) {
      // The object exists now. Parts that remain expire later.
      problem.publish({ error });
    }
    return version;
  };
  return reply.keepAlive(service.clock, complete());
}

export async function abortUpload(exchange: Exchange): Promise<void> {
  await removeUpload(exchange, (await findUpload(exchange)).id);
  exchange.reply.empty(204);
}

export async function listParts(exchange: Exchange): Promise<void> {
  const { store, bucket, key, query, reply, signal } = exchange;
  const upload = await findUpload(exchange);
  const { id } = upload;
  const limit = pageLimit(exchange, 'max-parts');
  const marker = decimal(query.get('part-number-marker') || '0');
  valid('part-number-marker', marker, integer(0));
  const after = partKey(id, Math.min(marker, MAX_PARTS));
  const listing = { prefix: `${PARTS}${id}/`, after, limit: Math.max(1, limit), signal };
  const { objects, cursor } = await store.list(listing);
  const page = objects.slice(0, limit);
  const Part: XmlFields[] = [];
  for (let at = 0; at < page.length; at += CONCURRENT_READS) {
    const batch = page.slice(at, at + CONCURRENT_READS);
    Part.push(...(await Promise.all(batch.map((part) => partFields(exchange, part)))));
  }
  // Paginators continue for as long as there is a marker, so an empty page must have none.
  const isTruncated = page.length > 0 && cursor !== undefined;
  reply.document('ListPartsResult', {
    Bucket: bucket,
    Key: key,
    UploadId: id,
    PartNumberMarker: marker,
    NextPartNumberMarker: isTruncated ? numberOf(page.at(-1)!) : undefined,
    MaxParts: limit,
    IsTruncated: isTruncated,
    Part,
    ...detailsOf(upload),
  });
}

/** What both listings say about an upload. As for an AWS account, its initiator is its owner. */
function detailsOf(upload: Description): XmlFields {
  const ID = upload.initiator ?? UNKNOWN_INITIATOR;
  const ChecksumAlgorithm = upload.checksumAlgorithm?.toUpperCase();
  return {
    Initiator: { ID, DisplayName: ID },
    Owner: { ID, DisplayName: ID },
    StorageClass: 'STANDARD',
    ChecksumAlgorithm,
    ChecksumType: ChecksumAlgorithm && checksumTypeOf(upload),
  };
}

async function partFields({ store, signal }: Exchange, listed: ObjectSummary): Promise<XmlFields> {
  // A listing does not include the annotation with the part's checksum, so read the part itself. If
  // the part was replaced since the listing, take all fields from the new one.
  const current = await store.head(listed.key, { signal });
  const checksum = current && layoutOf(current).checksum;
  const { modifiedMs, version, size } = current ?? listed;
  return {
    PartNumber: numberOf(listed),
    LastModified: isoTime(modifiedMs),
    ETag: etagOf(version),
    Size: size,
    ...(checksum && { [checksumElement(checksum.algorithm)]: checksum.value }),
  };
}

export function listUploads(exchange: Exchange): Promise<void> {
  return replyWithUploads(exchange, openUploads(exchange));
}

async function* openUploads(exchange: Exchange): AsyncGenerator<OpenUpload> {
  const { store, signal } = exchange;
  const read = async ({ key: name, modifiedMs }: ObjectSummary): Promise<OpenUpload[]> => {
    const id = name.slice(DESCRIPTIONS.length);
    const description = await describe(exchange, id);
    if (!description) return [];
    return [{ key: description.key, id, initiatedMs: modifiedMs, details: detailsOf(description) }];
  };
  const batch: ObjectSummary[] = [];
  for await (const summary of listAll(store, { prefix: DESCRIPTIONS, signal })) {
    if (batch.push(summary) < CONCURRENT_READS) continue;
    yield* (await Promise.all(batch.splice(0).map(read))).flat();
  }
  yield* (await Promise.all(batch.map(read))).flat();
}

function chooseParts(root: XmlElement, stored: readonly ObjectSummary[]): ChosenPart[] {
  const byNumber = new Map(stored.map((part) => [numberOf(part), part]));
  const listed = childrenOf(root, 'Part');
  if (listed.length === 0) throw new S3Error('MalformedXML', 'the request must list a part');
  let previous = 0;
  return listed.map((item) => {
    const number = decimal(textOf(item, 'PartNumber'));
    if (number <= previous) throw new S3Error('InvalidPartOrder', 'part numbers must ascend');
    previous = number;
    const part = byNumber.get(number);
    if (part?.version !== versionOf(textOf(item, 'ETag') ?? '')) throw invalidPart(number);
    return { ...part, checksums: statedChecksums(item) };
  });
}

async function findUpload(exchange: Exchange): Promise<Description & { readonly id: string }> {
  const id = exchange.query.get('uploadId') ?? '';
  const description = /^[0-9a-f]{32}$/.test(id) ? await describe(exchange, id) : undefined;
  if (description?.key === exchange.key) return { ...description, id };
  throw new S3Error('NoSuchUpload', 'the upload was completed, aborted, or has expired');
}

async function describe({ store, signal }: Exchange, id: string): Promise<Description | undefined> {
  const content = await store.get(DESCRIPTIONS + id, { signal });
  return content && (JSON.parse(await content.text()) as Description);
}

async function partsOf({ store, signal }: Exchange, id: string): Promise<ObjectSummary[]> {
  const parts: ObjectSummary[] = [];
  for await (const part of listAll(store, { prefix: `${PARTS}${id}/`, signal })) parts.push(part);
  return parts;
}

async function removeUpload(exchange: Exchange, id: string): Promise<void> {
  const { store, signal } = exchange;
  await store.delete(DESCRIPTIONS + id, { signal });
  for (const { key } of await partsOf(exchange, id)) await store.delete(key, { signal });
}

/** Runs about hourly, when an upload starts, so the handler needs no timer and no `close`. */
async function removeExpired({ store, service, signal }: Exchange): Promise<void> {
  const { clock, sweptAt, uploadRetentionMs } = service;
  if (clock.monotonic() - (sweptAt.get(store) ?? -Infinity) < SWEEP_INTERVAL_MS) return;
  sweptAt.set(store, clock.monotonic());
  let receipts = 0;
  for await (const { key, modifiedMs } of listAll(store, { prefix: UPLOADS_PREFIX, signal })) {
    const isReceipt = key.startsWith(RECEIPTS);
    const retentionMs = isReceipt ? RECEIPT_RETENTION_MS : uploadRetentionMs;
    if (clock.now() - modifiedMs <= retentionMs) continue;
    await store.delete(key, { signal });
    if (isReceipt && ++receipts === RECEIPTS_PER_SWEEP) return void sweptAt.delete(store);
  }
}

function partKey(id: string, number: number): string {
  return `${PARTS}${id}/${String(number).padStart(PART_DIGITS, '0')}`;
}

function numberOf({ key }: ObjectSummary): number {
  return Number(key.slice(-PART_DIGITS));
}

function invalidPart(number: number): S3Error {
  return new S3Error('InvalidPart', `part ${number} is missing, or has another ETag`);
}
