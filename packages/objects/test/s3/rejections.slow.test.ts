/** Requests that `s3Handler` must reject without leaving anything behind. */
import { createHash, createHmac } from 'node:crypto';
import { once } from 'node:events';
import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { ManualClock } from '@ds/clock/memory';
import { AwsV4Signer } from 'aws4fetch';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { listed, pattern, textAt } from '../../src/conformance/context.ts';
import { parseXml, textOf } from '../../src/s3/xml.ts';
import { CREDENTIALS, filesIn, type Served, serveBucket } from '../subjects.ts';

interface Signed {
  readonly method: string;
  readonly path: string;
  readonly headers: Record<string, string>;
}

const READER = { accessKeyId: 'reader', secretAccessKey: 'another secret' };
const MINUTE_MS = 60_000;
let server: Served;
let clock: ManualClock;

beforeEach(async () => {
  clock = new ManualClock({ wallMs: Date.now() });
  const credentials = [CREDENTIALS, { ...READER, readOnly: true }];
  server = await serveBucket({ credentials, clock, maxObjectBytes: 1_000_000 });
  await server.store.put('k', 'old');
});

afterEach(async () => {
  await vi.waitFor(() => expect(filesIn(server.fileSystem, 'objects')).toHaveLength(1), 60_000);
  expect([(await listed(server.store)).keys, await textAt(server.store, 'k')]).toEqual([
    ['k'],
    'old',
  ]);
  await server[Symbol.asyncDispose]();
});

const sha256 = (data: string): string => createHash('sha256').update(data).digest('hex');
const timeOf = (ms: number): string => new Date(ms).toISOString().replace(/[:-]|\.\d+/g, '');

async function sign(method: string, path: string, more: object = {}): Promise<Signed> {
  const scope = { service: 's3', region: 'us-east-1', datetime: timeOf(clock.now()) };
  const url = server.endpoint + path;
  const signed = await new AwsV4Signer({ method, url, ...CREDENTIALS, ...scope, ...more }).sign();
  const headers: Record<string, string> = {};
  signed.headers.forEach((value, name) => {
    headers[name] = value;
  });
  return { method, path: signed.url.pathname + signed.url.search, headers };
}

function start(signed: Signed): ClientRequest {
  return request(server.endpoint, { ...signed, agent: false });
}

/** The error code of the response, or else its body. */
async function answer(outgoing: ClientRequest): Promise<string> {
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
  const body = await text(response);
  outgoing.destroy();
  return body.includes('<Error>') ? textOf(parseXml(body), 'Code')! : body;
}

async function send(signed: Signed | Promise<Signed>, body?: string): Promise<string> {
  return answer(start(await signed).end(body));
}

it('a request needs the right secret, a current time, and the right to write', async () => {
  const put = (more: object): Promise<string> => send(sign('PUT', '/files/k', more), 'new');
  expect(await send({ method: 'GET', path: '/files/k', headers: {} })).toBe('AccessDenied');
  expect(await send({ method: 'GET', path: '/absent', headers: {} })).toBe('AccessDenied');
  expect(await put({ secretAccessKey: 'wrong' })).toBe('SignatureDoesNotMatch');
  expect(await put({ accessKeyId: 'nobody' })).toBe('InvalidAccessKeyId');
  expect(await put({ service: 'sqs' })).toBe('AuthorizationHeaderMalformed');
  for (const offset of [-16, 16]) {
    expect(await put({ datetime: timeOf(clock.now() + offset * MINUTE_MS) })).toBe(
      'RequestTimeTooSkewed',
    );
  }
  expect(await put(READER)).toBe('AccessDenied');
  expect(await send(sign('GET', '/files/k', READER))).toBe('old');
});

it('a signature covers the method, the path, the query and every x-amz header', async () => {
  for (const signQuery of [false, true]) {
    const signed = await sign('GET', '/files/other?x-id=1', { signQuery });
    expect(await send(signed)).toBe('NoSuchKey');
    const changes = [
      { method: 'DELETE' },
      { path: signed.path.replace('other', 'k') },
      { path: `${signed.path}&uploads` },
      { headers: { ...signed.headers, host: 'localhost' } },
    ];
    for (const change of changes)
      expect(await send({ ...signed, ...change })).toBe('SignatureDoesNotMatch');
    const put = await sign('PUT', '/files/other', { signQuery });
    const headers = { ...put.headers, 'x-amz-copy-source': 'files/k' };
    expect(await send({ ...put, headers })).toBe('AccessDenied');
  }
});

it('a URL with Signature Version 2 is rejected with the remedy', async () => {
  const response = await fetch(`${server.endpoint}/files/k?AWSAccessKeyId=a&Signature=b&Expires=1`);
  expect(await response.text()).toContain('use Signature Version 4');
});

it('a signed header may hold any UTF-8', async () => {
  const signed = await sign('GET', '/files/k', { headers: { 'x-note': 'voilà' } });
  signed.headers['x-note'] = Buffer.from('voilà').toString('latin1');
  expect(await send(signed)).toBe('old');
});

it('a presigned URL expires', async () => {
  const signed = await sign('GET', '/files/k?X-Amz-Expires=3600', { signQuery: true });
  clock.advance(59 * MINUTE_MS);
  expect(await send(signed)).toBe('old');
  clock.advance(2 * MINUTE_MS);
  expect(await send(signed)).toBe('AccessDenied');
  const tooLong = sign('GET', '/files/k?X-Amz-Expires=604801', { signQuery: true });
  expect(await send(tooLong)).toBe('AuthorizationHeaderMalformed');
});

it('a key with a dot segment, a NUL or the reserved prefix is rejected', async () => {
  for (const key of ['..%2Fescape', 'a%2F..%2F..%2Fescape', 'a%00']) {
    expect(await send(sign('PUT', `/files/${key}`), 'x'), key).toBe('InvalidArgument');
  }
  expect(await send(sign('PUT', '/files/.multipart/uploads/1'), 'x')).toBe('AccessDenied');
  const copy = (source: string) =>
    send(sign('PUT', '/files/c', { headers: { 'x-amz-copy-source': source } }));
  expect(await copy('files/../files/k')).toBe('InvalidArgument');
  expect(await copy('__proto__/k')).toBe('NoSuchBucket');
  expect(await send(sign('DELETE', '/files/k?uploadId=..%2F..%2Fk'))).toBe('NoSuchUpload');
  expect(await send({ method: 'GET', path: '/files/%ff', headers: {} })).toBe('InvalidURI');
  expect(await send(sign('GET', '/files/k?response-expires=a%0D%0Ab'))).toBe('InvalidArgument');
});

it('a body must match its signature and its checksums', async () => {
  const put = (headers: object) => send(sign('PUT', '/files/k', { headers }), 'new');
  expect(await put({ 'x-amz-content-sha256': sha256('other') })).toBe('XAmzContentSHA256Mismatch');
  expect(await put({ 'content-md5': `${'A'.repeat(22)}==` })).toBe('BadDigest');
  expect(await put({ 'content-md5': 'short' })).toBe('InvalidDigest');
  expect(await put({ 'x-amz-checksum-crc32': 'AAAAAA==' })).toBe('BadDigest');
  expect(await put({ 'x-amz-checksum-unknown': 'AAAAAA==' })).toBe('NotImplemented');
  expect(await put({ 'content-encoding': 'aws-chunked' })).toBe('InvalidRequest');
  const remove = '<Delete><Object><Key>k</Key></Object>';
  expect(await send(sign('POST', '/files?delete'), remove)).toBe('MalformedXML');
});

it('an upload whose connection breaks leaves no object and no file', async () => {
  const signed = await sign('PUT', '/files/k');
  const outgoing = start({ ...signed, headers: { ...signed.headers, 'content-length': '900000' } });
  const broken = once(outgoing, 'error');
  outgoing.write(pattern(700_000));
  await vi.waitFor(() => expect(filesIn(server.fileSystem, 'objects')).toHaveLength(2), 60_000);
  outgoing.destroy();
  await broken;
});

it('an oversized request is rejected before its body is sent', async () => {
  for (const [method, path] of [
    ['PUT', '/files/k'],
    ['POST', '/files?delete'],
  ] as const) {
    const signed = await sign(method, path);
    const outgoing = start({
      ...signed,
      headers: { ...signed.headers, 'content-length': `${2 ** 40}` },
    });
    outgoing.flushHeaders();
    expect(await answer(outgoing)).toBe('EntityTooLarge');
  }
  const unbounded = start(await sign('PUT', '/files/k'));
  unbounded.write('x');
  expect(await answer(unbounded)).toBe('MissingContentLength');
});

it('parts that add up to more than the limit are not published, and expire', async () => {
  const id = textOf(parseXml(await send(sign('POST', '/files/k?uploads'))), 'UploadId');
  const body = 'x'.repeat(600_000);
  const etag = createHash('md5').update(body).digest('hex');
  let parts = '';
  for (const number of [1, 2]) {
    await send(sign('PUT', `/files/k?uploadId=${id}&partNumber=${number}`), body);
    parts += `<Part><PartNumber>${number}</PartNumber><ETag>${etag}</ETag></Part>`;
  }
  const document = `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`;
  expect(await send(sign('POST', `/files/k?uploadId=${id}`), document)).toBe('EntityTooLarge');
  clock.advance(8 * 24 * 60 * MINUTE_MS);
  const next = textOf(parseXml(await send(sign('POST', '/files/k?uploads'))), 'UploadId');
  await send(sign('DELETE', `/files/k?uploadId=${next}`));
});

it('a streamed body needs its declared length and its trailer', async () => {
  const headers = {
    'x-amz-content-sha256': 'STREAMING-UNSIGNED-PAYLOAD-TRAILER',
    'x-amz-decoded-content-length': '3',
    'x-amz-trailer': 'x-amz-checksum-crc32',
  };
  const put = (body: string) => send(sign('PUT', '/files/k', { headers }), body);
  expect(await put('3\r\nnew\r\n')).toBe('IncompleteBody');
  expect(await put('2\r\nne\r\n0\r\n\r\n')).toBe('IncompleteBody');
  expect(await put('4\r\nnews\r\n0\r\n\r\n')).toBe('IncompleteBody');
  expect(await put('3\r\nnew\r\n0\r\n\r\n')).toBe('BadDigest');
  expect(await put('3\r\nnew\r\n0\r\nx-amz-checksum-crc32:AAAAAA==\r\n\r\n')).toBe('BadDigest');
});

it('each signed chunk and trailer is verified against the one before', async () => {
  const headers = {
    'x-amz-content-sha256': 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER',
    'x-amz-decoded-content-length': '3',
    'x-amz-trailer': 'x-amz-checksum-sha256',
  };
  const signed = await sign('PUT', '/files/k', { headers });
  const time = signed.headers['x-amz-date']!;
  const scope = `${time.slice(0, 8)}/us-east-1/s3/aws4_request`;
  const hmac = (key: Buffer, data: string): Buffer =>
    createHmac('sha256', key).update(data).digest();
  const key = scope
    .split('/')
    .reduce<Buffer>(hmac, Buffer.from(`AWS4${CREDENTIALS.secretAccessKey}`));
  let previous = signed.headers.authorization!.slice(-64);
  const next = (kind: string, ...digests: string[]): string => {
    const lines = [`AWS4-HMAC-SHA256-${kind}`, time, scope, previous, ...digests];
    return (previous = hmac(key, lines.join('\n')).toString('hex'));
  };
  const chunk = (data: string): string =>
    `${data.length};chunk-signature=${next('PAYLOAD', sha256(''), sha256(data))}\r\n${data && `${data}\r\n`}`;
  const chunks = chunk('o') + chunk('ld') + chunk('');
  const trailer = `x-amz-checksum-sha256:${Buffer.from(sha256('old'), 'hex').toString('base64')}`;
  const signature = `x-amz-trailer-signature:${next('TRAILER', sha256(`${trailer}\n`))}`;
  const body = `${chunks}${trailer}\r\n${signature}\r\n\r\n`;
  expect(await send(signed, body.replace('\nld', '\nwn'))).toBe('SignatureDoesNotMatch');
  expect(await send(signed, `${chunks}${trailer}\r\n\r\n`)).toBe('SignatureDoesNotMatch');
  expect(await send(signed, body)).toBe('');
});
