/** GetObject, HeadObject, GetObjectAttributes and GetObjectTagging. */
import type { ServerResponse } from 'node:http';
import { integer, orAborted } from '@ds/internal';
import { type ByteRange, clamp } from '../../create-store.ts';
import type { ObjectContent, ObjectInfo } from '../../object-store.ts';
import { MAX_PAGE_ENTRIES } from '../../validate.ts';
import { versionOf } from '../encoding.ts';
import { CHECKSUM_PREFIX } from './checksums.ts';
import type { Exchange } from './exchange.ts';
import { parseRange, readCondition, responseHeaders } from './headers.ts';
import {
  checksumElement,
  checksumFields,
  checksumHeaders,
  layoutOf,
  MAX_PARTS,
  partRanges,
} from './layout.ts';
import { decimal, valid } from './request.ts';
import { conditionFailed, found, S3Error } from './s3-error.ts';

/** Serves GET and HEAD. */
export async function getObject(exchange: Exchange): Promise<void> {
  const { store, key, headers, reply, signal } = exchange;
  let range = parseRange(headers.get('range'));
  const ifRange = headers.get('if-range');
  const partIndex = partIndexOf(exchange);
  const isHead = exchange.method === 'HEAD';
  let content: ObjectContent | undefined;
  let info: ObjectInfo | undefined;
  if (isHead || partIndex !== undefined || (range && (range.start < 0 || ifRange !== undefined))) {
    // These ranges cannot be computed without the object's size or parts. So look at the object
    // first, and then read the range only if the object is still the same version.
    const asked = range;
    do {
      await content?.body.return?.();
      info = found(await store.head(key, { signal }));
      range =
        partIndex === undefined
          ? asked && resolveRange(asked, ifRange, info)
          : rangeOfPart(info, partIndex);
      if (!isHead) content = found(await store.get(key, { ...range, signal }));
    } while (content && content.version !== info.version);
  } else {
    info = content = found(await store.get(key, { start: range?.start, end: range?.end, signal }));
  }
  try {
    const fields = responseHeaders(exchange, info);
    const verdict = readCondition(exchange, info);
    if (verdict === 'failed') throw conditionFailed();
    if (verdict === 'not-modified') return reply.empty(304, fields);
    const { start, end } = clamp(range ?? { start: 0, end: info.size }, info.size);
    // HTTP has no empty range, but a part may be empty.
    const isPartial = range !== undefined && start < end;
    if (range && !isPartial && partIndex === undefined) {
      reply.response.setHeader('content-range', `bytes */${info.size}`);
      throw new S3Error('InvalidRange', `the object has ${info.size} bytes`);
    }
    fields['content-length'] = end - start;
    Object.assign(fields, layoutHeaders(exchange, info, partIndex, end - start));
    if (isPartial) fields['content-range'] = `bytes ${start}-${end - 1}/${info.size}`;
    // Read before the status is sent, so that an unreadable object gets an error document.
    const first = await content?.body.next();
    reply.response.writeHead(isPartial ? 206 : 200, fields);
    if (first?.done !== false || first.value.length === end - start) {
      reply.response.end(first?.value);
      return;
    }
    await write(reply.response, first.value, signal);
    for await (const piece of content!.body) await write(reply.response, piece, signal);
    reply.response.end();
  } finally {
    await content?.body.return?.();
  }
}

/** The index of the part that a read asks for. */
function partIndexOf({ query, headers }: Exchange): number | undefined {
  if (!query.has('partNumber')) return undefined;
  if (headers.has('range'))
    throw new S3Error('InvalidRequest', 'use Range or partNumber, not both');
  return valid('partNumber', decimal(query.get('partNumber')), integer(1, MAX_PARTS)) - 1;
}

function rangeOfPart(info: ObjectInfo, index: number): ByteRange {
  const ranges = partRanges(layoutOf(info)) ?? [{ start: 0, end: info.size }];
  const range = ranges[index];
  if (range !== undefined) return range;
  throw new S3Error('InvalidPart', `partNumber must be at most ${ranges.length}, got ${index + 1}`);
}

/**
 * The headers with an object's checksum and parts. A client verifies the checksum against the body
 * that it receives, so a range gets one only if it is exactly one part.
 */
function layoutHeaders(
  { headers }: Exchange,
  info: ObjectInfo,
  partIndex: number | undefined,
  length: number,
): Record<string, string | number> {
  const wantsChecksum = headers.get(`${CHECKSUM_PREFIX}mode`)?.toUpperCase() === 'ENABLED';
  if (!wantsChecksum && partIndex === undefined) return {};
  const layout = layoutOf(info);
  const count = partIndex === undefined ? undefined : partRanges(layout)?.length;
  if (count === undefined)
    return wantsChecksum && length === info.size ? checksumHeaders(layout) : {};
  return {
    'x-amz-mp-parts-count': count,
    ...(wantsChecksum && checksumHeaders(layout, partIndex)),
  };
}

export async function getAttributes(exchange: Exchange): Promise<void> {
  const { store, key, headers, reply, signal } = exchange;
  const count = (header: string, absent: number): number =>
    valid(header, decimal(headers.get(header) ?? `${absent}`), integer(0));
  const marker = count('x-amz-part-number-marker', 0);
  const limit = Math.min(count('x-amz-max-parts', MAX_PAGE_ENTRIES), MAX_PAGE_ENTRIES);
  const info = found(await store.head(key, { signal }));
  const layout = layoutOf(info);
  const { checksum, partChecksums } = layout;
  const parts = partRanges(layout)?.map(({ start, end }, index) => ({
    PartNumber: index + 1,
    Size: end - start,
    ...(checksum && { [checksumElement(checksum.algorithm)]: partChecksums?.[index] }),
  }));
  const isTruncated = limit > 0 && marker + limit < (parts?.length ?? 0);
  const attributes = {
    ETag: info.version,
    Checksum: checksum && checksumFields(checksum),
    ObjectParts: parts && {
      PartsCount: parts.length,
      PartNumberMarker: marker,
      NextPartNumberMarker: isTruncated ? marker + limit : undefined,
      MaxParts: limit,
      IsTruncated: isTruncated,
      Part: parts.slice(marker, marker + limit),
    },
    StorageClass: 'STANDARD',
    ObjectSize: info.size,
  };
  const wanted = headers.get('x-amz-object-attributes')?.split(/\s*,\s*/) ?? [];
  const fields = Object.entries(attributes).filter(([name]) => wanted.includes(name));
  reply.response.setHeader('last-modified', new Date(info.modifiedMs).toUTCString());
  reply.document('GetObjectAttributesResponse', Object.fromEntries(fields));
}

/** No object has tags, but a client may ask for them in order to copy it. */
export async function getTags({ store, key, reply, signal }: Exchange): Promise<void> {
  found(await store.head(key, { signal }));
  reply.document('Tagging', { TagSet: '' });
}

function resolveRange(
  range: ByteRange,
  ifRange: string | undefined,
  { size, version, modifiedMs }: ObjectInfo,
): ByteRange | undefined {
  const isCurrent =
    ifRange === undefined ||
    versionOf(ifRange) === version ||
    ifRange === new Date(modifiedMs).toUTCString();
  if (!isCurrent) return undefined;
  return range.start < 0 ? { start: Math.max(0, size + range.start), end: size } : range;
}

async function write(
  response: ServerResponse,
  piece: Uint8Array,
  signal: AbortSignal,
): Promise<void> {
  if (response.write(piece)) return;
  await orAborted(new Promise((resolve) => response.once('drain', resolve)), signal);
}
