import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type ObjectStore, openDirectoryObjects } from '@ds/objects';
import { s3Handler } from '@ds/objects/s3';
import { MemoryFileSystem } from '@ds/storage/memory';
import { beforeEach, expect, it, vi } from 'vitest';
import { openLocation } from '../../src/operator/cli/backup-location.ts';

let backups: ObjectStore;

beforeEach(async () => {
  backups = await openDirectoryObjects({ directory: 'bucket', fileSystem: new MemoryFileSystem() });
  const credentials = { accessKeyId: 'operator', secretAccessKey: 'a test secret' };
  const server = createServer(s3Handler({ buckets: { backups }, credentials }));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  vi.stubEnv('AWS_ENDPOINT_URL', `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  vi.stubEnv('AWS_ACCESS_KEY_ID', credentials.accessKeyId);
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', credentials.secretAccessKey);
  for (const name of ['AWS_ENDPOINT_URL_S3', 'AWS_SESSION_TOKEN']) vi.stubEnv(name, '');
  return () => {
    vi.unstubAllEnvs();
    server.close().closeAllConnections();
  };
});

async function* chunksOf(content: string, failure?: Error): AsyncGenerator<Uint8Array> {
  yield Buffer.from(content);
  if (failure) throw failure;
}

it('a backup in a bucket is written whole or not at all, and is read twice', async () => {
  const location = await openLocation('s3://backups/shop/monday #1+é');
  expect(await location.exists()).toBe(false);
  await expect(text(location.read())).rejects.toThrow(/there is no object/);
  await location.write(chunksOf('whole'));
  await expect(location.write(chunksOf('half', new Error('a member failed')))).rejects.toThrow(
    'a member failed',
  );
  expect(await location.exists()).toBe(true);
  expect([await text(location.read()), await text(location.read())]).toEqual(['whole', 'whole']);

  await backups.put('shop/monday #1+é', 'replaced between the two reads');
  await expect(text(location.read())).rejects.toMatchObject({ code: 'OBJECTS_CONFLICT' });
});

it('a wrong location, bucket, secret or environment is an invalid argument', async () => {
  const rejects = (location: string, message: string): Promise<void> =>
    expect(openLocation(location)).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringContaining(message),
    });
  await rejects('s3://backups', 's3://BUCKET/KEY');
  await rejects('s3://backups/folder/', 's3://BUCKET/KEY');
  await rejects('s3://absent/key', 'NoSuchBucket');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'wrong');
  await rejects('s3://backups/key', 'SignatureDoesNotMatch');
  vi.stubEnv('AWS_ENDPOINT_URL', '');
  await rejects('s3://backups/key', 'AWS_ENDPOINT_URL');
});
