import dns from 'node:dns';
import type { IncomingMessage } from 'node:http';
import type { LookupFunction } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { listed, textAt } from '../../src/conformance/context.ts';
import { addressOf } from '../../src/s3/server/addressing.ts';
import { parseRequest } from '../../src/s3/server/request.ts';
import { connectS3, s3Handler } from '../../src/s3.ts';
import { CREDENTIALS, listen, openInMemory, serveBucket } from '../subjects.ts';

const BUCKETS = new Map(['files', 'logs', 'a.b', '127', 's3'].map((name) => [name, {}]));

function address(target: string, domains: string[] = [], sent: object = {}): string {
  const slash = target.indexOf('/');
  const headers = { host: target.slice(0, slash), ...sent };
  const message = { url: target.slice(slash), method: 'GET', headers };
  const request = parseRequest(message as IncomingMessage);
  const { bucket, key } = addressOf(request, new Set(domains), BUCKETS);
  return `${bucket} ${key}`;
}

it.each([
  ['files.s3.test:9000/logs/a', ['s3.test'], 'files logs/a'],
  ['FILES.S3.test./files/a', ['s3.test'], 'files files/a'],
  ['a.b.s3.test//k', ['test', 's3.test'], 'a.b /k'],
  ['absent.s3.test/logs/a', ['s3.test'], 'absent logs/a'],
  ['files.s3.test/', ['s3.test'], 'files '],
  ['s3.test/logs/a', ['test', 's3.test'], 'logs a'],
  ['files.test/logs/a', ['files.test'], 'logs a'],
  ['files.test/files/a', [], 'files a'],
  ['127.0.0.1:9000/logs/a', [], 'logs a'],
  ['[::1]:9000/logs/a', [], 'logs a'],
  ['files/logs/a', [], 'logs a'],
  ['s3.test/logs/a', [], 'logs a'],
  ['files.test/logs/?list-type=2', [], 'logs '],
  ['files.test/logs?uploads', [], 'logs '],
  ['files.test/logs?delete', [], 'logs '],
  ['files.test/?max-buckets=5', [], ' '],
])('%s with the domains %j addresses %j', (target, domains, expected) => {
  expect(address(target, domains)).toBe(expected);
});

it.each([
  'files.test/logs/a',
  'files.test/a',
  'files.test/',
  'a.b.test/logs/a',
  'files.test/logs',
  'files.test/?list-type=2',
])('%s is refused without domains, because its bucket would be a guess', (target) => {
  expect(() => address(target)).toThrow(/forcePathStyle.*'test' to the server's domains/);
});

it.each(['user-agent', 'amz-sdk-invocation-id'])('a client with %s may be an SDK', (name) => {
  const sent = { authorization: 'signed', [name]: 'any' };
  expect(() => address('files.test/logs/a', [], sent)).toThrow(/forcePathStyle/);
});

it("our client reaches every bucket of a host that begins with a bucket's name", async () => {
  await using files = await openInMemory();
  await using logs = await openInMemory();
  const handler = s3Handler({ buckets: { files, logs }, credentials: CREDENTIALS });
  // The signature covers the host, so the client signs for a name, which resolves to loopback.
  await using server = await listen(handler);
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation(((_name, { all }, done) => {
    if (all) done(null, [{ address: '127.0.0.1', family: 4 }]);
    else done(null, '127.0.0.1', 4);
  }) satisfies LookupFunction as never);
  onTestFinished(() => lookup.mockRestore());
  const endpoint = server.endpoint.replace('127.0.0.1', 'files.localhost');
  await using client = await connectS3({ endpoint, bucket: 'logs', credentials: CREDENTIALS });
  await client.put('a', 'text');
  expect([await textAt(logs, 'a'), await textAt(client, 'a')]).toEqual(['text', 'text']);
  expect((await listed(files)).keys).toEqual([]);
});

it('a domain or an origin that could never match is rejected', () => {
  const invalid = [
    { domains: ['s3.test:9000'] },
    { domains: ['*.s3.test'] },
    { corsOrigins: ['https://app.test/'] },
    { corsOrigins: ['https://*.app.test'] },
    { corsOrigins: ['null'] },
  ];
  for (const options of invalid) {
    expect(() => s3Handler({ buckets: {}, credentials: CREDENTIALS, ...options })).toThrow(
      /must be/,
    );
  }
});

it('only an allowed origin passes a preflight, and it still needs a signature', async () => {
  await using server = await serveBucket({ corsOrigins: ['https://app.test'] });
  const send = async (method: string, origin: string): Promise<unknown[]> => {
    const response = await fetch(`${server.endpoint}/files/k`, { method, headers: { origin } });
    await response.arrayBuffer();
    const { status, headers } = response;
    return [status, headers.get('access-control-allow-origin'), headers.get('vary')];
  };
  expect(await send('OPTIONS', 'https://app.test')).toEqual([200, 'https://app.test', 'Origin']);
  expect(await send('OPTIONS', 'https://app.test.evil')).toEqual([403, null, 'Origin']);
  expect(await send('GET', 'https://app.test')).toEqual([403, 'https://app.test', 'Origin']);
});
