import type { IncomingMessage } from 'node:http';
import { expect, it } from 'vitest';
import { addressOf } from '../../src/s3/server/addressing.ts';
import { parseRequest } from '../../src/s3/server/request.ts';
import { s3Handler } from '../../src/s3.ts';
import { CREDENTIALS, serveBucket } from '../subjects.ts';

const BUCKETS = new Map(['files', 'logs', 'a.b', '127'].map((name) => [name, {}]));

function address(target: string, domains: string[] = []): string {
  const slash = target.indexOf('/');
  const message = { url: target.slice(slash), headers: { host: target.slice(0, slash) } };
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
])('%s with the domains %j addresses %j', (target, domains, expected) => {
  expect(address(target, domains)).toBe(expected);
});

it.each(['files.test/logs/a', 'files.test/a', 'files.test/', 'a.b.test/logs/a'])(
  '%s is refused without domains, because its bucket would be a guess',
  (target) => {
    expect(() => address(target)).toThrow(/forcePathStyle.*'test' to the server's domains/);
  },
);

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
