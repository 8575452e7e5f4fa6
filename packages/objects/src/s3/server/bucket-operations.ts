/** ListBuckets, ListObjects in both versions, and DeleteObjects. */
import { integer } from '@ds/internal';
import { problem } from '../../diagnostics.ts';
import { KEY_PART, LIST, MAX_PAGE_ENTRIES } from '../../validate.ts';
import { encodePath, etagOf } from '../encoding.ts';
import { childrenOf, textOf, type XmlElement, type XmlFields } from '../xml.ts';
import { checkKey, type Exchange, isoTime, type Reply, type Service } from './exchange.ts';
import { deleteCondition } from './headers.ts';
import { readDocument } from './payload.ts';
import { decimal, type ParsedRequest, valid } from './request.ts';
import { notImplemented, S3Error, toS3Error } from './s3-error.ts';
import { lastOf, visiblePage } from './visible-page.ts';

const CONCURRENT_DELETES = 16;

/** The value of a parameter such as `max-keys`, capped at one page. */
export function pageLimit({ query }: Exchange, name: string): number {
  const asked = query.has(name) ? valid(name, decimal(query.get(name)), integer(0)) : Infinity;
  return Math.min(asked, MAX_PAGE_ENTRIES);
}

export function listBuckets({ buckets }: Service, { query }: ParsedRequest, reply: Reply): void {
  // A client would read this answer as an empty listing of its bucket.
  const misplaced = ['list-type', 'delimiter', 'encoding-type', 'max-keys', 'marker', 'uploads'];
  if (misplaced.some((name) => query.has(name))) {
    const remedy = "set forcePathStyle on the client, or the server's domains";
    throw new S3Error('InvalidRequest', `the listing names no known bucket; ${remedy}`);
  }
  const prefix = query.get('prefix');
  const after = query.get('continuation-token') ?? '';
  const limit = valid('max-buckets', decimal(query.get('max-buckets') ?? '10000'), integer(1));
  const names = [...buckets.keys()].filter((name) => name.startsWith(prefix ?? '') && name > after);
  const page = names.sort().slice(0, limit);
  reply.document('ListAllMyBucketsResult', {
    Buckets: { Bucket: page.map((Name) => ({ Name, CreationDate: isoTime(0) })) },
    ContinuationToken: names.length > limit ? page.at(-1) : undefined,
    Prefix: prefix,
  });
}

export async function listObjects(exchange: Exchange): Promise<void> {
  const { store, query, bucket, reply, signal } = exchange;
  const isV2 = query.get('list-type') === '2';
  const text = (name: string): string => valid(name, query.get(name) ?? '', KEY_PART);
  const [prefix, delimiter] = [text('prefix'), text('delimiter')];
  const after = text(isV2 ? 'start-after' : 'marker');
  const token = (isV2 && query.get('continuation-token')) || undefined;
  if (token !== undefined) valid('continuation-token', token, LIST.cursor);
  const limit = pageLimit(exchange, 'max-keys');
  const page = await visiblePage(store, { prefix, delimiter, after, cursor: token, limit, signal });
  const { objects, prefixes, cursor } = page;

  const isEncoded = query.get('encoding-type') === 'url';
  const encode = isEncoded ? encodePath : String;
  const paging: XmlFields = isV2
    ? {
        KeyCount: objects.length + prefixes.length,
        StartAfter: encode(after) || undefined,
        ContinuationToken: query.get('continuation-token'),
        NextContinuationToken: cursor,
      }
    : { Marker: encode(after), NextMarker: cursor && encode(lastOf(page)) };
  reply.document('ListBucketResult', {
    Name: bucket,
    Prefix: encode(prefix),
    Delimiter: encode(delimiter) || undefined,
    MaxKeys: limit,
    EncodingType: isEncoded ? 'url' : undefined,
    IsTruncated: cursor !== undefined,
    ...paging,
    Contents: objects.map(({ key, modifiedMs, version, size }) => ({
      Key: encode(key),
      LastModified: isoTime(modifiedMs),
      ETag: etagOf(version),
      Size: size,
      StorageClass: 'STANDARD',
    })),
    CommonPrefixes: prefixes.map((each) => ({ Prefix: encode(each) })),
  });
}

export async function deleteObjects(exchange: Exchange): Promise<void> {
  const { store, authenticated, reply, signal } = exchange;
  const { root } = await readDocument(exchange, authenticated, 'Delete');
  const items = childrenOf(root, 'Object');
  if (items.length === 0 || items.length > MAX_PAGE_ENTRIES) {
    throw new S3Error('MalformedXML', `the request must name 1 to ${MAX_PAGE_ENTRIES} objects`);
  }
  const deleted: XmlFields[] = [];
  const failed: XmlFields[] = [];
  const remove = async (item: XmlElement): Promise<void> => {
    const Key = textOf(item, 'Key');
    try {
      const isPlain = (textOf(item, 'VersionId') ?? 'null') === 'null';
      const otherCondition = textOf(item, 'Size') ?? textOf(item, 'LastModifiedTime');
      if (!isPlain || otherCondition !== undefined) {
        throw notImplemented('versions, or conditions other than an ETag, in DeleteObjects');
      }
      const key = checkKey(Key);
      const condition = await deleteCondition(exchange, key, textOf(item, 'ETag'));
      await store.delete(key, { ...condition, signal });
      deleted.push({ Key });
    } catch (error) {
      if (!(error instanceof S3Error)) problem.publish({ error });
      const { code, message } = toS3Error(error);
      failed.push({ Key, Code: code, Message: message });
    }
  };
  while (items.length > 0) await Promise.all(items.splice(0, CONCURRENT_DELETES).map(remove));
  const isQuiet = textOf(root, 'Quiet') === 'true';
  reply.document('DeleteResult', { Deleted: isQuiet ? [] : deleted, Error: failed });
}
