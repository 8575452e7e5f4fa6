import type { ByteRange } from '../../create-store.ts';
import type { ObjectContent } from '../../object-store.ts';
import { etagOf } from '../encoding.ts';
import { requestedAlgorithm } from './checksums.ts';
import { checkKey, type Exchange, isoTime, storeOf } from './exchange.ts';
import { attributesOf, deleteCondition, readCondition, writeCondition } from './headers.ts';
import { annotationOf, annotationOfBody, checksumFields, layoutOf, summed } from './layout.ts';
import { assertSize, payloadOf } from './payload.ts';
import { decode, splitPath } from './request.ts';
import { conditionFailed, found, notImplemented, S3Error } from './s3-error.ts';

export async function putObject(exchange: Exchange): Promise<void> {
  const { store, key, service, authenticated, reply, signal } = exchange;
  const options = { ...attributesOf(exchange), ...writeCondition(exchange), signal };
  const { body, size, md5, checksums } = payloadOf(exchange, authenticated, service.maxObjectBytes);
  // A trailing checksum is known only after the body.
  const annotation = (): string | undefined => annotationOfBody(checksums);
  const { version } = await store.put(key, body, { ...options, size, md5, annotation });
  reply.empty(200, { etag: etagOf(version), ...Object.fromEntries(checksums) });
}

export async function copyObject(exchange: Exchange): Promise<void> {
  const { store, key, headers, service, reply, signal } = exchange;
  const replaces = headers.get('x-amz-metadata-directive') === 'REPLACE';
  const options = { ...(replaces && attributesOf(exchange)), ...writeCondition(exchange), signal };
  const source = await openCopySource(exchange);
  const { body, size, contentType, metadata } = source;
  // A copy has one part, so a composite checksum does not carry over.
  const algorithm = requestedAlgorithm(headers) ?? layoutOf(source).checksum?.algorithm;
  const sum = summed(body, algorithm);
  const annotation = (): string | undefined => annotationOf({ checksum: sum.checksum });
  const copy = store.put(key, sum.body, { size, contentType, metadata, annotation, ...options });
  const { version } = await reply.keepAlive(service.clock, copy);
  reply.document('CopyObjectResult', {
    ETag: etagOf(version),
    LastModified: isoTime(service.clock.now()),
    ...checksumFields(sum.checksum),
  });
}

export async function deleteObject(exchange: Exchange): Promise<void> {
  const { store, key, headers, reply, signal } = exchange;
  if (headers.has('if-none-match')) throw notImplemented('If-None-Match on a deletion');
  const condition = await deleteCondition(exchange, key, headers.get('if-match'));
  await store.delete(key, { ...condition, signal });
  reply.empty(204);
}

/** Opens the object, or the range of it, that `x-amz-copy-source` names. */
export async function openCopySource(
  exchange: Exchange,
  range?: ByteRange,
): Promise<ObjectContent> {
  const { headers, service, signal } = exchange;
  const [path = '', version] = headers.get('x-amz-copy-source')!.split('?');
  if (version !== undefined && version !== 'versionId=null') throw notImplemented('versions');
  const { bucket, key } = splitPath(decode(path, decodeURIComponent));
  const source = found(await storeOf(service, bucket).get(checkKey(key), { ...range, signal }));
  try {
    if (readCondition(exchange, source, 'x-amz-copy-source-') !== 'holds') throw conditionFailed();
    if (range && range.end > source.size) {
      throw new S3Error('InvalidRange', `the source has ${source.size} bytes`);
    }
    assertSize(source.end - source.start, service.maxObjectBytes);
    return source;
  } catch (error) {
    await source.body.return?.();
    throw error;
  }
}
