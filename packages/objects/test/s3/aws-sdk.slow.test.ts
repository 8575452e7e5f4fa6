/** The AWS SDK, with its default checksums, against `s3Handler`. */
import { createHash } from 'node:crypto';
import { Agent } from 'node:http';
import type { LookupFunction } from 'node:net';
import { Readable } from 'node:stream';
import * as sdk from '@aws-sdk/client-s3';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { digestAt, listed, md5, outcome, pattern, textAt } from '../../src/conformance/context.ts';
import { CREDENTIALS, openInMemory, type Served, serveBucket } from '../subjects.ts';

const Bucket = 'files';
const KEYS = ['a b', 'a+b', 'dir/grüße 😀.txt', 'dir/sub/100% <&> "x"', "it's (1)*"];
let server: Served;
let s3: sdk.S3;

function clientOf({ endpoint }: Served): sdk.S3 {
  return new sdk.S3({
    endpoint,
    credentials: { ...CREDENTIALS },
    region: 'eu-west-1',
    forcePathStyle: true,
    defaultsMode: 'standard',
    maxAttempts: 1,
  });
}

beforeAll(() => {
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_CONFIG_FILE', '/dev/null');
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', '/dev/null');
  vi.stubEnv('AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED', 'true');
});
afterAll(() => void vi.unstubAllEnvs());
beforeEach(async () => {
  server = await serveBucket({ buckets: { other: await openInMemory() } });
  s3 = clientOf(server);
});
afterEach(async () => {
  s3.destroy();
  await server[Symbol.asyncDispose]();
});

it('keys with spaces, plus signs and non-ASCII text are put, listed, copied and deleted', async () => {
  for (const Key of KEYS) {
    await s3.putObject({ Bucket, Key, Body: Key });
    const CopySource = `${Bucket}/${encodeURIComponent(Key)}`;
    await s3.copyObject({ Bucket: 'other', Key, CopySource });
    expect(await (await s3.getObject({ Bucket: 'other', Key })).Body!.transformToString()).toBe(
      Key,
    );
  }
  expect((await listed(server.store)).keys).toEqual(KEYS);
  const found: unknown[] = [];
  for await (const page of sdk.paginateListObjectsV2({ client: s3, pageSize: 2 }, { Bucket })) {
    found.push(...page.Contents!.map(({ Key, ETag }) => [Key, ETag]));
  }
  expect(found).toEqual(KEYS.map((key) => [key, `"${md5(key)}"`]));
  const first = await s3.listObjects({ Bucket, Delimiter: '/', MaxKeys: 3 });
  expect(first).toMatchObject({ CommonPrefixes: [{ Prefix: 'dir/' }], NextMarker: 'dir/' });
  const rest = await s3.listObjects({ Bucket, Delimiter: '/', Marker: first.NextMarker });
  expect([rest.Contents!.map(({ Key }) => Key), rest.CommonPrefixes]).toEqual([
    [KEYS[4]],
    undefined,
  ]);

  const Objects = [...KEYS, '../x'].map((Key) => ({ Key }));
  const { Deleted, Errors } = await s3.deleteObjects({ Bucket, Delete: { Objects } });
  expect([Deleted!.length, Errors]).toMatchObject([5, [{ Key: '../x', Code: 'InvalidArgument' }]]);
  expect((await listed(server.store)).keys).toEqual([]);
  expect((await s3.listBuckets()).Buckets!.map(({ Name }) => Name)).toEqual(['files', 'other']);
});

it.each([undefined, 'CRC32C', 'CRC64NVME', 'SHA1', 'SHA256'] as const)(
  'a buffer and a stream are stored exactly with the checksum %s',
  async (ChecksumAlgorithm) => {
    const bytes = Buffer.from(pattern(200_000));
    const stream = Readable.from([bytes.subarray(0, 70_000), bytes.subarray(70_000)]);
    for (const Body of [bytes, stream]) {
      await s3.putObject({
        Bucket,
        Key: 'k',
        Body,
        ContentLength: bytes.length,
        ChecksumAlgorithm,
      });
      expect(await digestAt(server.store, 'k')).toBe(md5(bytes));
      expect((await s3.headObject({ Bucket, Key: 'k' })).ContentEncoding).toBeUndefined();
      // The SDK verifies the checksum while it reads.
      const read = await s3.getObject({ Bucket, Key: 'k' });
      expect(read[`Checksum${ChecksumAlgorithm ?? 'CRC32'}`]).toBeDefined();
      expect(await read.Body!.transformToByteArray()).toHaveLength(bytes.length);
      await s3.deleteObject({ Bucket, Key: 'k' });
    }
  },
);

it('attributes, ranges and conditions behave as on S3', async () => {
  const at = { Bucket, Key: 'k' };
  const attributes = {
    ContentType: 'text/csv',
    CacheControl: 'max-age=5',
    Metadata: { a: 'b  c' },
  };
  const { ETag } = await s3.putObject({
    ...at,
    Body: '0123456789',
    IfNoneMatch: '*',
    ...attributes,
  });
  const head = await s3.headObject(at);
  expect(head).toMatchObject({ ...attributes, ETag, ContentLength: 10 });
  const range = async (Range: string): Promise<unknown[]> => {
    const { Body, ContentRange } = await s3.getObject({ ...at, Range });
    return [await Body!.transformToString(), ContentRange];
  };
  expect(await range('bytes=2-4')).toEqual(['234', 'bytes 2-4/10']);
  expect(await range('bytes=8-99')).toEqual(['89', 'bytes 8-9/10']);
  expect(await range('bytes=-3')).toEqual(['789', 'bytes 7-9/10']);
  expect(await outcome(range('bytes=10-'))).toBe('InvalidRange');

  const failing = [
    () => s3.putObject({ ...at, Body: 'x', IfNoneMatch: '*' }),
    () => s3.putObject({ ...at, Body: 'x', IfMatch: '"other"' }),
    () => s3.deleteObject({ ...at, IfMatch: '"other"' }),
    () => s3.getObject({ ...at, IfMatch: '"other"' }),
    () => s3.getObject({ ...at, IfUnmodifiedSince: new Date(0) }),
    () => s3.copyObject({ ...at, CopySource: 'files/k', CopySourceIfNoneMatch: ETag }),
  ];
  for (const call of failing) expect(await outcome(call())).toBe('PreconditionFailed');
  for (const unchanged of [{ IfNoneMatch: ETag }, { IfModifiedSince: head.LastModified }]) {
    const call = s3.getObject({ ...at, ...unchanged });
    await expect(call).rejects.toMatchObject({ $metadata: { httpStatusCode: 304 } });
  }
  await s3.copyObject({
    ...at,
    CopySource: 'files/k',
    MetadataDirective: 'REPLACE',
    Metadata: { n: '1' },
  });
  expect((await s3.headObject(at)).Metadata).toEqual({ n: '1' });
  expect((await s3.getObjectTagging(at)).TagSet).toEqual([]);
  expect(await outcome(s3.getObject({ Bucket, Key: 'absent' }))).toBe('NoSuchKey');
  expect(await outcome(s3.getObject({ Bucket: 'absent', Key: 'k' }))).toBe('NoSuchBucket');
});

it('a multipart upload is invisible until it is complete, and leaves no parts', async () => {
  await s3.putObject({ Bucket: 'other', Key: 'source', Body: '0123456789' });
  const at = { Bucket, Key: 'a b+é' };
  const upload = {
    ...at,
    UploadId: (await s3.createMultipartUpload({ ...at, ContentType: 'a/b' })).UploadId,
  };
  const range = { CopySource: 'other/source', CopySourceRange: 'bytes=2-4' };
  const second = await s3.uploadPartCopy({ ...upload, PartNumber: 7, ...range });
  const first = await s3.uploadPart({ ...upload, PartNumber: 1, Body: 'first ' });
  await s3.uploadPart({ ...upload, PartNumber: 3, Body: 'unused' });
  expect(await s3.listObjectsV2({ Bucket, MaxKeys: 1 })).toMatchObject({
    KeyCount: 0,
    IsTruncated: false,
  });
  expect((await s3.listMultipartUploads({ Bucket })).Uploads).toMatchObject([{ Key: at.Key }]);
  const { Parts: stored } = await s3.listParts({ ...upload, PartNumberMarker: '1' });
  expect(stored).toMatchObject([
    { PartNumber: 3, Size: 6 },
    { PartNumber: 7, Size: 3 },
  ]);

  const Parts = [
    { PartNumber: 1, ETag: first.ETag },
    { PartNumber: 7, ETag: second.CopyPartResult!.ETag },
  ];
  const complete = (parts: typeof Parts, more = {}) =>
    outcome(s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts: parts }, ...more }));
  expect(await complete(Parts.toReversed())).toBe('InvalidPartOrder');
  expect(await complete([{ PartNumber: 3, ETag: first.ETag }])).toBe('InvalidPart');
  expect(await complete(Parts, { Key: 'another' })).toBe('NoSuchUpload');
  expect(await complete(Parts, { ChecksumType: 'FULL_OBJECT', ChecksumCRC32: 'AAAAAA==' })).toBe(
    'BadDigest',
  );
  expect(await s3.listObjectsV2({ Bucket, Delimiter: '.' })).toMatchObject({ KeyCount: 0 });
  expect(await complete(Parts)).toBe('ok');
  // A retry after a lost response succeeds, but only with the same parts.
  expect(await complete(Parts)).toBe('ok');
  expect(await complete(Parts.slice(1))).toBe('NoSuchUpload');
  expect(await textAt(server.store, at.Key)).toBe('first 234');
  expect((await s3.headObject(at)).ContentType).toBe('a/b');

  const aborted = { ...at, UploadId: (await s3.createMultipartUpload(at)).UploadId };
  await s3.uploadPart({ ...aborted, PartNumber: 1, Body: 'x' });
  await s3.abortMultipartUpload(aborted);
  expect(await outcome(s3.uploadPart({ ...aborted, PartNumber: 2, Body: 'x' }))).toBe(
    'NoSuchUpload',
  );
  expect((await listed(server.store)).keys).toEqual([expect.stringMatching(/receipts/), at.Key]);
});

async function uploadOnePart(Metadata = {}): Promise<sdk.CompleteMultipartUploadRequest> {
  const at = { Bucket, Key: 'k' };
  const { UploadId } = await s3.createMultipartUpload({ ...at, Metadata });
  const { ETag } = await s3.uploadPart({ ...at, UploadId, PartNumber: 1, Body: 'content' });
  return { ...at, UploadId, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } };
}

it('a completion that is repeated on a new handler succeeds, and writes nothing', async () => {
  const completion = { ...(await uploadOnePart()), IfNoneMatch: '*' };
  const { ETag } = await s3.completeMultipartUpload(completion);
  await using restarted = await serveBucket({ buckets: { same: server.store } });
  s3.destroy();
  s3 = clientOf(restarted);
  const repeat = () => s3.completeMultipartUpload({ ...completion, Bucket: 'same' });
  expect(await repeat()).toMatchObject({ ETag });
  await server.store.delete('k');
  expect(await repeat()).toMatchObject({ ETag });
  expect(await server.store.head('k')).toBeUndefined();
});

it.each([{ IfNoneMatch: '*' }, { IfMatch: md5('old') }])(
  'a completion with %j and no receipt recognises its own object, and no other',
  async (condition) => {
    const { store } = server;
    if (condition.IfMatch) await store.put('k', 'old');
    const fullMetadata = { a: 'x'.repeat(2047) };
    const completion = { ...(await uploadOnePart(fullMetadata)), ...condition };
    const rival = { ...(await uploadOnePart(fullMetadata)), ...condition };
    // This leaves the store as a crash after the object's put would.
    const put = store.put.bind(store);
    vi.spyOn(store, 'put').mockImplementationOnce(put).mockRejectedValueOnce(new Error('crash'));
    const { ETag } = await s3.completeMultipartUpload(completion);
    expect((await store.list({ prefix: '.multipart/receipts/' })).objects).toEqual([]);

    expect(await outcome(s3.completeMultipartUpload(rival))).toBe('PreconditionFailed');
    expect(await s3.completeMultipartUpload(completion)).toMatchObject({ ETag });
    expect((await s3.headObject({ Bucket, Key: 'k' })).Metadata).toEqual(fullMetadata);
    const { Uploads } = await s3.listMultipartUploads({ Bucket });
    expect(Uploads).toMatchObject([{ UploadId: rival.UploadId }]);
  },
);

it('a completion succeeds if its duplicate removes the parts first', async () => {
  const completion = await uploadOnePart();
  vi.spyOn(server.store, 'list').mockImplementationOnce(async (options) => {
    await s3.completeMultipartUpload(completion);
    return server.store.list(options);
  });
  expect(await outcome(s3.completeMultipartUpload(completion))).toBe('ok');
  expect(await textAt(server.store, 'k')).toBe('content');
});

it('receipts expire before parts, in bounded steps', async () => {
  const { store } = server;
  const list = store.list.bind(store);
  vi.spyOn(store, 'list').mockImplementation(async (options) => {
    const page = await list(options);
    const objects = page.objects.map((it) => ({ ...it, modifiedMs: it.modifiedMs - 7_200_000 }));
    return { ...page, objects };
  });
  for (let at = 0; at < 101; at += 1) await store.put(`.multipart/receipts/${at}`, 'v');
  const receipts = async () => (await list({ prefix: '.multipart/receipts/' })).objects;
  const first = await uploadOnePart();
  expect(await receipts()).toHaveLength(1);
  await uploadOnePart();
  expect(await receipts()).toEqual([]);
  expect(await outcome(s3.completeMultipartUpload(first))).toBe('ok');
});

it('presigned URLs put and get without credentials', async () => {
  const at = { Bucket, Key: KEYS[2] };
  const put = await getSignedUrl(s3, new sdk.PutObjectCommand({ ...at, Metadata: { a: 'b' } }));
  expect((await fetch(put, { method: 'PUT', body: 'content' })).status).toBe(200);
  const disposition = 'attachment; filename="a b+c"';
  const get = new sdk.GetObjectCommand({ ...at, ResponseContentDisposition: disposition });
  const response = await fetch(await getSignedUrl(s3, get));
  expect(await response.text()).toBe('content');
  expect(response.headers.get('content-disposition')).toBe(disposition);
  expect(response.headers.get('x-amz-meta-a')).toBe('b');
});

it('a checksum that was given to the presigner is verified', async () => {
  const ChecksumSHA256 = createHash('sha256').update('content').digest('base64');
  const put = await getSignedUrl(
    s3,
    new sdk.PutObjectCommand({ Bucket, Key: 'k', ChecksumSHA256 }),
  );
  expect(await (await fetch(put, { method: 'PUT', body: 'another' })).text()).toMatch(/BadDigest/);
  expect(await server.store.head('k')).toBeUndefined();
  expect((await fetch(put, { method: 'PUT', body: 'content' })).status).toBe(200);
});

it('a completion verifies the size and the whole checksum that it states', async () => {
  const at = { Bucket, Key: 'k' };
  const whole = { ChecksumAlgorithm: 'CRC32', ChecksumType: 'FULL_OBJECT' } as const;
  const { UploadId } = await s3.createMultipartUpload({ ...at, ...whole });
  const part = await s3.uploadPart({ ...at, UploadId, PartNumber: 1, Body: 'content' });
  const MultipartUpload = { Parts: [{ PartNumber: 1, ETag: part.ETag }] };
  const complete = (stated: Partial<sdk.CompleteMultipartUploadRequest>) =>
    s3.completeMultipartUpload({ ...at, UploadId, MultipartUpload, ...stated });
  expect(await outcome(complete({ MpuObjectSize: 8 }))).toBe('InvalidRequest');
  expect(await outcome(complete({ ChecksumCRC32: 'AAAAAQ==' }))).toBe('BadDigest');
  expect(await server.store.head('k')).toBeUndefined();
  await complete({ MpuObjectSize: 7, ChecksumCRC32: part.ChecksumCRC32 });
  expect(await textAt(server.store, 'k')).toBe('content');
});

it('virtual-hosted requests reach their bucket, or are refused with the remedy', async () => {
  const lookup: LookupFunction = (_, { all }, done) =>
    all ? done(null, [{ address: '127.0.0.1', family: 4 }]) : done(null, '127.0.0.1', 4);
  const connect = ({ endpoint }: Served): void => {
    s3.destroy();
    s3 = new sdk.S3({
      endpoint: endpoint.replace('127.0.0.1', 'localhost'),
      credentials: { ...CREDENTIALS },
      region: 'eu-west-1',
      defaultsMode: 'standard',
      maxAttempts: 1,
      requestHandler: { httpAgent: new Agent({ lookup }) },
    });
  };
  const at = { Bucket, Key: 'other/a b' };
  connect(server);
  await expect(s3.putObject({ ...at, Body: 'x' })).rejects.toThrow('forcePathStyle');
  await expect(s3.listObjects({ Bucket })).rejects.toThrow('forcePathStyle');
  await expect(s3.listObjectsV2({ Bucket: 'absent' })).rejects.toThrow('forcePathStyle');

  await using named = await serveBucket({
    buckets: { other: server.store },
    domains: ['localhost'],
  });
  connect(named);
  await s3.putObject({ ...at, Body: 'content' });
  await s3.copyObject({ Bucket, Key: 'copy', CopySource: 'files/other/a%20b' });
  const { Location } = await s3.completeMultipartUpload(await uploadOnePart());
  expect(Location).toBe(`${named.endpoint.replace('127.0.0.1', 'files.localhost')}/k`);
  expect((await s3.listObjectsV2({ Bucket })).KeyCount).toBe(3);
  expect((await listed(server.store)).keys).toEqual([]);
  expect(await outcome(s3.putObject({ ...at, Bucket: 'absent', Body: 'x' }))).toBe('NoSuchBucket');
  const first = await s3.listBuckets({ MaxBuckets: 1 });
  const rest = await s3.listBuckets({ ContinuationToken: first.ContinuationToken });
  expect([first.Buckets, rest.Buckets]).toMatchObject([[{ Name: 'files' }], [{ Name: 'other' }]]);
});

it('a multipart object is read by part, and keeps its composite checksum', async () => {
  const at = { Bucket, Key: 'k' };
  const sha = (bytes: string | Buffer): Buffer => createHash('sha256').update(bytes).digest();
  const bodies = ['first', 'second', ''];
  const sha256 = { ChecksumAlgorithm: 'SHA256' } as const;
  const { UploadId } = await s3.createMultipartUpload({ ...at, ...sha256 });
  const Parts: sdk.CompletedPart[] = [];
  for (const [index, Body] of bodies.entries()) {
    // The second part arrives with another checksum.
    const part = { ...at, UploadId, PartNumber: index + 1, Body, ...(index !== 1 && sha256) };
    Parts.push({ PartNumber: index + 1, ETag: (await s3.uploadPart(part)).ETag });
  }
  const completion = { ...at, UploadId, MultipartUpload: { Parts } };
  const wrong = { ...completion, ChecksumSHA256: `${sha('').toString('base64')}-3` };
  expect(await outcome(s3.completeMultipartUpload(wrong))).toBe('BadDigest');
  const ChecksumSHA256 = `${sha(Buffer.concat(bodies.map(sha))).toString('base64')}-3`;
  const composite = { ChecksumSHA256, ChecksumType: 'COMPOSITE' };
  expect(await s3.completeMultipartUpload(completion)).toMatchObject(composite);
  expect(await s3.headObject({ ...at, ChecksumMode: 'ENABLED' })).toMatchObject(composite);

  for (const [index, body] of bodies.entries()) {
    const part = await s3.getObject({ ...at, PartNumber: index + 1 });
    expect(part).toMatchObject({ PartsCount: 3, ChecksumSHA256: sha(body).toString('base64') });
    expect(await part.Body!.transformToString()).toBe(body);
  }
  expect(await outcome(s3.getObject({ ...at, PartNumber: 4 }))).toBe('InvalidPart');
  const page = { ...at, MaxParts: 1, PartNumberMarker: '1' };
  expect(
    await s3.getObjectAttributes({ ...page, ObjectAttributes: ['Checksum', 'ObjectParts'] }),
  ).toMatchObject({
    Checksum: composite,
    ObjectParts: { TotalPartsCount: 3, IsTruncated: true, Parts: [{ PartNumber: 2, Size: 6 }] },
  });

  await s3.copyObject({ Bucket, Key: 'copy', CopySource: 'files/k' });
  const copy = await s3.getObject({ Bucket, Key: 'copy', PartNumber: 1 });
  expect(copy.ChecksumSHA256).toBe(sha('firstsecond').toString('base64'));
  expect([copy.PartsCount, await copy.Body!.transformToString()]).toEqual([
    undefined,
    'firstsecond',
  ]);
});

it('deletions take an ETag or a wildcard as their condition', async () => {
  for (const key of ['a', 'b', 'c']) await server.store.put(key, 'x');
  await s3.deleteObject({ Bucket, Key: 'a', IfMatch: '*' });
  const Objects = [
    { Key: 'b', ETag: md5('x') },
    { Key: 'c', ETag: md5('y') },
  ];
  const { Errors } = await s3.deleteObjects({ Bucket, Delete: { Objects } });
  expect(Errors).toMatchObject([{ Key: 'c', Code: 'PreconditionFailed' }]);
  expect((await listed(server.store)).keys).toEqual(['c']);
});

it('other operations answer NotImplemented, and leave the object as it was', async () => {
  const at = { Bucket, Key: 'k' };
  await s3.putObject({ ...at, Body: 'kept' });
  const calls = [
    () => s3.putObjectTagging({ ...at, Tagging: { TagSet: [] } }),
    () => s3.deleteObjectTagging(at),
    () => s3.putObjectAcl({ ...at, ACL: 'private' }),
    () => s3.deleteObject({ ...at, VersionId: '1' }),
    () => s3.putObject({ ...at, Body: 'x', ServerSideEncryption: 'AES256' }),
    () => s3.putObject({ ...at, Body: 'x', ACL: 'public-read' }),
    () => s3.listObjectVersions({ Bucket }),
    () => s3.createBucket({ Bucket: 'new' }),
    () => s3.deleteBucket({ Bucket }),
  ];
  for (const call of calls) expect(await outcome(call()), String(call)).toBe('NotImplemented');
  expect(await textAt(server.store, 'k')).toBe('kept');
});

it.each([1, 2, 1_000])('uploads are listed by key and time, in pages of %i', async (MaxUploads) => {
  const created: [key: string, id: string | undefined][] = [];
  for (const Key of ['b', 'd/2', '😀', 'a', 'b', 'd/1', '\ufb00', 'b', 'e/1']) {
    created.push([Key, (await s3.createMultipartUpload({ Bucket, Key })).UploadId]);
    // Uploads of one millisecond have no order.
    for (const nowMs = Date.now(); Date.now() === nowMs;);
  }
  async function listAll(given: Partial<sdk.ListMultipartUploadsRequest>): Promise<unknown[]> {
    const page = await s3.listMultipartUploads({ Bucket, MaxUploads, ...given });
    const { Uploads = [], CommonPrefixes = [], NextKeyMarker, NextUploadIdMarker } = page;
    const found = [...Uploads.map(({ Key, UploadId }) => [Key, UploadId]), ...CommonPrefixes];
    const next = { ...given, KeyMarker: NextKeyMarker, UploadIdMarker: NextUploadIdMarker };
    return page.IsTruncated ? [...found, ...(await listAll(next))] : found;
  }
  const all = created.toSorted(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
  expect(await listAll({})).toEqual(all);
  expect(await listAll({ KeyMarker: 'b' })).toEqual(all.slice(4));
  expect(await listAll({ UploadIdMarker: 'no id' })).toEqual(all);
  expect(await listAll({ Prefix: 'd/', Delimiter: '/' })).toEqual(all.slice(4, 6));
  const grouped = await listAll({ Delimiter: '/' });
  expect(grouped.filter(Array.isArray)).toEqual(all.filter(([key]) => !key.includes('/')));
  expect(grouped.filter((each) => !Array.isArray(each))).toEqual([
    { Prefix: 'd/' },
    { Prefix: 'e/' },
  ]);
});

it.each([1, 2, 3, 1_000])(
  'every paginator ends with all items, in pages of %i',
  async (pageSize) => {
    const at = { Bucket, Key: 'k' };
    const create = async () => ({ ...at, UploadId: (await s3.createMultipartUpload(at)).UploadId });
    const [upload, empty] = [await create(), await create()];
    for (const PartNumber of [1, 2, 7])
      await s3.uploadPart({ ...upload, PartNumber, Body: 'part' });
    for (const Key of ['a', 'b/1', 'b/2']) await s3.putObject({ Bucket, Key, Body: Key });
    async function all<Page>(
      pages: AsyncIterable<Page>,
      itemsOf: (page: Page) => unknown[] | undefined,
    ) {
      const found: unknown[][] = [];
      for await (const page of pages) expect(found.push(itemsOf(page) ?? [])).toBeLessThan(5);
      return found.flat();
    }
    const config = { client: s3, pageSize };
    // A paginator writes its marker into the input, so each gets a copy.
    const parts = (input: sdk.ListPartsRequest) =>
      all(sdk.paginateListParts(config, { ...input }), (it) => it.Parts?.map((p) => p.PartNumber));
    const keys = (Delimiter?: string) =>
      all(sdk.paginateListObjectsV2(config, { Bucket, Delimiter }), (page) => [
        ...(page.Contents ?? []).map(({ Key }) => Key),
        ...(page.CommonPrefixes ?? []).map(({ Prefix }) => Prefix),
      ]);
    expect(await parts(upload)).toEqual([1, 2, 7]);
    expect(await parts({ ...upload, MaxParts: 0 })).toEqual([]);
    expect(await parts(empty)).toEqual([]);
    expect([await keys(), await keys('/')]).toEqual([
      ['a', 'b/1', 'b/2'],
      ['a', 'b/'],
    ]);
    const buckets = sdk.paginateListBuckets(config, {});
    expect(await all(buckets, (it) => it.Buckets?.map(({ Name }) => Name))).toEqual([
      'files',
      'other',
    ]);
    // The other two are for directory buckets and annotations, which are not served.
    expect(Object.keys(sdk).filter((name) => name.startsWith('paginate'))).toHaveLength(5);
  },
);

it("a part has its upload's checksum, however it was made", async () => {
  const at = { Bucket, Key: 'parts' };
  const { UploadId } = await s3.createMultipartUpload({ ...at, ChecksumAlgorithm: 'SHA256' });
  const upload = { ...at, UploadId };
  await s3.putObject({ Bucket, Key: 'source', Body: 'a part' });
  const copied = { CopySource: 'files/source', CopySourceRange: 'bytes=2-5' };
  const presigned = new sdk.UploadPartCommand({ ...upload, PartNumber: 3 });
  const put = await fetch(await getSignedUrl(s3, presigned), { method: 'PUT', body: 'part' });
  const answered = [
    (await s3.uploadPartCopy({ ...upload, ...copied, PartNumber: 1 })).CopyPartResult,
    // The SDK sends a CRC-32 by default.
    await s3.uploadPart({ ...upload, PartNumber: 2, Body: 'part' }),
    { ChecksumSHA256: put.headers.get('x-amz-checksum-sha256') },
  ];
  const right = { ChecksumSHA256: createHash('sha256').update('part').digest('base64') };
  const { Parts } = await s3.listParts(upload);
  expect([...answered, ...Parts!]).toMatchObject(new Array(6).fill(right));
  const done = await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } });
  expect(done.ChecksumSHA256).toMatch(/-3$/);
});

it("a part's checksum is listed, and a wrong one fails the completion", async () => {
  const at = { Bucket, Key: 'parts' };
  const sha256 = { ChecksumAlgorithm: 'SHA256' } as const;
  const upload = {
    ...at,
    UploadId: (await s3.createMultipartUpload({ ...at, ...sha256 })).UploadId,
  };
  const { ETag } = await s3.uploadPart({ ...upload, ...sha256, PartNumber: 1, Body: 'part' });
  const digest = (name: string, text: string) => createHash(name).update(text).digest('base64');
  const right = { ChecksumSHA256: digest('sha256', 'part') };
  expect(await s3.listParts(upload)).toMatchObject({
    ...sha256,
    ChecksumType: 'COMPOSITE',
    Parts: [right],
  });
  expect((await s3.listMultipartUploads({ Bucket })).Uploads).toMatchObject([
    { ...sha256, ChecksumType: 'COMPOSITE' },
  ]);
  const complete = (stated: sdk.CompletedPart) =>
    outcome(
      s3.completeMultipartUpload({
        ...upload,
        MultipartUpload: { Parts: [{ PartNumber: 1, ETag, ...stated }] },
      }),
    );
  expect(await complete({ ChecksumSHA256: digest('sha256', 'other') })).toBe('InvalidPart');
  expect(await complete({ ChecksumSHA1: digest('sha1', 'other') })).toBe('InvalidPart');
  for (const name of ['ChecksumXXHASH3', 'ChecksumXXHASH64', 'ChecksumXXHASH128']) {
    expect(await complete({ ...right, [name]: 'AAAAAAAAAAA=' })).toBe('NotImplemented');
  }
  expect(await server.store.head(at.Key)).toBeUndefined();
  const sha1 = { ChecksumSHA1: digest('sha1', 'part') };
  expect(await complete({ ...right, ...sha1, ChecksumXXHASH3: '' })).toBe('ok');
});

it('both listings name the owner of an upload, also of one that has recorded none', async () => {
  const old = { Bucket, Key: 'old', UploadId: '0'.repeat(32) };
  await server.store.put(`.multipart/uploads/${old.UploadId}`, '{"key":"old"}');
  const { UploadId } = await s3.createMultipartUpload({ Bucket, Key: 'new' });
  const { accessKeyId } = await s3.config.credentials();
  const expected = [accessKeyId, 'unknown'].map((ID) => ({
    Owner: { ID, DisplayName: ID },
    Initiator: { ID, DisplayName: ID },
    StorageClass: 'STANDARD',
  }));
  expect((await s3.listMultipartUploads({ Bucket })).Uploads).toMatchObject(expected);
  const uploads = [{ Bucket, Key: 'new', UploadId }, old];
  expect(await Promise.all(uploads.map((upload) => s3.listParts(upload)))).toMatchObject(expected);
});
