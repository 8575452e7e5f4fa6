/** `connectS3` against a server that misbehaves. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ClientRequest, IncomingMessage, ServerResponse } from 'node:http';
import { gzipSync } from 'node:zlib';
import { ManualClock } from '@ds/clock/memory';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { digestAt, listed, md5, outcome, pattern, textAt } from '../../src/conformance/context.ts';
import { type ObjectStore, ObjectsError } from '../../src/index.ts';
import { connectS3, type S3Options, s3Handler } from '../../src/s3.ts';
import { CREDENTIALS, type Listening, listen, openInMemory } from '../subjects.ts';

type Fault = (request: IncomingMessage, response: ServerResponse, serve: () => void) => void;

let server: Listening;
let backing: ObjectStore;
let serverClock: ManualClock;
/** Each handles one request. */
let faults: Fault[];

beforeEach(async () => {
  backing = await openInMemory();
  faults = [];
  serverClock = new ManualClock({ wallMs: Date.now() });
  const handler = s3Handler({
    buckets: { files: backing },
    credentials: CREDENTIALS,
    clock: serverClock,
  });
  server = await listen((request, response) => {
    const serve = (): void => handler(request, response);
    (faults.shift() ?? serve)(request, response, serve);
  });
});
afterEach(() => server[Symbol.asyncDispose]());

function connect(options: Partial<S3Options> = {}): Promise<ObjectStore> {
  const { endpoint } = server;
  return connectS3({
    endpoint,
    bucket: 'files',
    credentials: CREDENTIALS,
    maxAttempts: 2,
    ...options,
  });
}

const busy: Fault = (request, response) =>
  void request.resume().on('end', () => response.writeHead(503).end());
const loseResponse: Fault = (request, response, serve) => {
  response.end = () => request.socket.destroy() as never;
  serve();
};

it('wrong options, credentials and buckets are rejected when connecting, without the secret', async () => {
  const wrong = { ...CREDENTIALS, secretAccessKey: 'wrong' };
  await expect(connect({ credentials: wrong })).rejects.toMatchObject({
    remoteCode: 'SignatureDoesNotMatch',
  });
  await expect(connect({ bucket: 'absent' })).rejects.toMatchObject({ remoteCode: 'NoSuchBucket' });
  const invalid = [
    { endpoint: undefined },
    { endpoint: server.endpoint.replace('http', 's3') },
    { endpoint: server.endpoint.replace('//', '//u:hidden@') },
    { bucket: '../files' },
    { credentials: undefined },
    { credentials: () => ({}) },
    { partBytes: 1000 },
    { bucketName: 'files' },
  ];
  for (const options of invalid) {
    const error = await connect(options as never).catch((thrown) => thrown);
    expect(error.message, JSON.stringify(options)).toMatch(/^connectS3(?!.*hidden)/);
  }
  faults.push((_, response) => response.end('<html>a web server</html>'));
  await expect(connect()).rejects.toThrow(/check that the endpoint is an S3 server/);
});

it('timeoutMs also applies to a reused connection', async () => {
  await using client = await connect({ timeoutMs: 15_000 });
  const timeouts = new Set<unknown>();
  const record = (event: unknown): void => {
    timeouts.add((event as { request: ClientRequest }).request.socket?.timeout);
  };
  subscribe('http.client.response.finish', record);
  await client.head('k').finally(() => unsubscribe('http.client.response.finish', record));
  expect([...timeouts]).toEqual([15_000]);
});

it('a redirect is reported, not followed', async () => {
  faults.push((_, response) =>
    response.writeHead(307, { location: `${server.endpoint}/files` }).end(),
  );
  await expect(connect()).rejects.toMatchObject({ code: 'OBJECTS_REJECTED' });
});

it('a redirect or a refused signature names the region of the bucket', async () => {
  faults.push((_, response) =>
    response.writeHead(301, { 'x-amz-bucket-region': 'eu-west-1' }).end(),
  );
  await expect(connect()).rejects.toThrow('the bucket is in region "eu-west-1"');
  const refusal =
    '<Error><Code>AuthorizationHeaderMalformed</Code><Region>sa-east-1</Region></Error>';
  faults.push((_, response) => response.writeHead(400).end(refusal));
  await expect(connect()).rejects.toThrow('the bucket is in region "sa-east-1"');
});

it('a success status without a result is retried, and then uncertain', async () => {
  await using store = await connect({ partBytes: 5 * 2 ** 20 });
  const pass: Fault = (_request, _response, serve) => serve();
  const blank: Fault = (request, response) =>
    void request.resume().on('end', () => response.end('<?xml version="1.0"?>\n   '));
  faults.push(blank);
  await store.put('k', 'content');
  expect(await textAt(backing, 'k')).toBe('content');
  faults.push(blank, blank);
  expect(await outcome(store.put('k', 'other'))).toBe('OBJECTS_UNCERTAIN');
  faults.push(pass, blank, blank);
  expect(await outcome(store.copy('k', 'copy'))).toBe('OBJECTS_UNCERTAIN');
  faults.push(pass, pass, pass, blank, blank);
  expect(await outcome(store.put('k', new Uint8Array(5 * 2 ** 20 + 1)))).toBe('OBJECTS_UNCERTAIN');
});

it('a busy server is retried with fresh credentials, and then reported', async () => {
  const credentials = vi.fn(() => CREDENTIALS);
  await using store = await connect({ credentials });
  faults.push(busy);
  await store.put('k', 'one');
  expect(credentials).toHaveBeenCalledTimes(3);
  faults.push(busy, busy);
  expect(await outcome(store.put('k', 'two'))).toBe('OBJECTS_UNAVAILABLE');
  expect(await textAt(store, 'k')).toBe('one');
});

it('a conditional put whose response was lost is uncertain, not a conflict', async () => {
  await using store = await connect();
  faults.push(loseResponse);
  expect(await outcome(store.put('k', 'mine', { if: 'absent' }))).toBe('OBJECTS_UNCERTAIN');
  faults.push(loseResponse);
  await store.put('k', 'again');
  expect(await textAt(backing, 'k')).toBe('again');
});

it.each([1, 5 * 2 ** 20 + 1])(
  'a completion token gives way to the metadata of an object of %i bytes',
  async (size) => {
    await using store = await connect({ partBytes: 5 * 2 ** 20 });
    const tooLarge: Fault = (request, response) =>
      void request
        .resume()
        .on('end', () =>
          response.writeHead(400).end('<Error><Code>MetadataTooLarge</Code></Error>'),
        );
    const full = { a: 'x'.repeat(2047) };
    const marked = { ...full, 'ds-completion': '0'.repeat(64) };
    const put = (metadata: Record<string, string>) =>
      outcome(store.put('k', new Uint8Array(size), { metadata, if: 'absent' }));
    faults.push(tooLarge);
    expect(await put(full)).toBe('OBJECTS_REJECTED');
    faults.push(tooLarge);
    expect(await put(marked)).toBe('ok');
    const stored = await backing.head('k');
    expect(stored).toMatchObject({ size, metadata: full });
    expect(stored?.metadata).not.toEqual(marked);
    faults.push(tooLarge);
    expect(await put(marked)).toBe('OBJECTS_CONFLICT');
  },
);

it('a truncated or stalled download, or a wrong range, is an error', async () => {
  await using store = await connect();
  const headers = { etag: '"1"', 'last-modified': new Date(0).toUTCString(), 'content-length': 10 };
  faults.push((request, response) =>
    response.writeHead(200, headers).write('half', () => request.socket.end()),
  );
  expect(await outcome(textAt(store, 'k'))).toBe('OBJECTS_UNAVAILABLE');
  faults.push((_, response) => response.writeHead(200, headers).end('0123456789'));
  expect(await outcome(store.get('k', { start: 5 }))).toBe('OBJECTS_FAILED');

  const clock = new ManualClock({ wallMs: Date.now() });
  await using impatient = await connect({ clock });
  faults.push((_, response) => void response.writeHead(200, headers).flushHeaders());
  const stalled = outcome((await impatient.get('k'))!.text());
  clock.advance(31_000);
  expect(await stalled).toBe('OBJECTS_UNAVAILABLE');
});

it('an object with a Content-Encoding keeps its stored bytes', async () => {
  const zipped = gzipSync('content');
  await backing.put('k', zipped, { metadata: { 'http.content-encoding': 'gzip' } });
  await using store = await connect();
  expect(await digestAt(store, 'k')).toBe(md5(zipped));
});

it('a failed multipart upload is aborted', async () => {
  await using store = await connect({ partBytes: 5 * 2 ** 20 });
  await store.put('k', 'old');
  expect(await outcome(store.put('k', pattern(6 * 2 ** 20), { if: 'absent' }))).toBe(
    'OBJECTS_CONFLICT',
  );
  expect((await listed(backing)).keys).toEqual(['k']);
});

it('a slow copy keeps its connection alive, and reports a late failure', async () => {
  await using store = await connect({ maxAttempts: 1 });
  await store.put('k', 'content');
  const { put } = backing;
  vi.spyOn(backing, 'put')
    .mockImplementationOnce(async (...args) => {
      serverClock.advance(12_000);
      return put(...args);
    })
    .mockImplementationOnce(async () => {
      serverClock.advance(12_000);
      throw new ObjectsError('OBJECTS_FULL', '/a/private/path is full');
    });
  expect((await store.copy('k', 'first')).version).toBe(md5('content'));
  const failure = { code: 'OBJECTS_FULL', message: expect.not.stringContaining('private') };
  await expect(store.copy('k', 'second')).rejects.toMatchObject(failure);
});
