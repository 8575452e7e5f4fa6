/** Settings errors that would otherwise surface only at request time. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readSettings } from '../../src/settings/settings.ts';

const hashOf = (key: string): string => createHash('sha256').update(key).digest('hex');
const GOOD = {
  gateways: { g1: { listen: '127.0.0.1:8000', internal: '127.0.0.1:9000' } },
  plans: { standard: { limit: 100, per: 'second' } },
  callers: { ada: { plan: 'standard', keyHash: hashOf('ada') } },
  routes: { '/': { service: 'shop' }, '/prices/': { service: 'prices' } },
};

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ds-gateway-settings-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

function read(settings: object): unknown {
  const file = join(directory, 'settings.json');
  writeFileSync(file, JSON.stringify(settings));
  return readSettings(file);
}

const route = (more: object) => ({ routes: { '/': { service: 'a', ...more } } });
const caller = (key: string, plan = 'standard') => ({ plan, keyHash: hashOf(key) });

it.each([
  ['an unknown plan', { callers: { ben: caller('b', 'gold') } }, "no plan 'gold'"],
  [
    'a key shared by two callers',
    { callers: { ada: caller('a'), ben: caller('a') } },
    "same keyHash as 'ada'",
  ],
  ['an empty key', { callers: { ben: caller('') } }, 'the empty key'],
  [
    'a name that is invalid in a header',
    { callers: { Łucja: caller('a') } },
    'must be printable ASCII',
  ],
  ['a path without /', { routes: { prices: { service: 'a' } } }, "written '/prices'"],
  ['a wildcard in the middle', { routes: { '/a/*/b': { service: 'a' } } }, 'not supported'],
  ['a path parameter', { routes: { '/a/:id': { service: 'a' } } }, 'not supported'],
  [
    'a shadowed route',
    { routes: { '/a': { service: 'a' }, '/a/*': { service: 'b' } } },
    'same paths',
  ],
  [
    'an unknown anonymous plan',
    { routes: { '/a': { service: 'a', anonymousPlan: 'x' } } },
    "no plan 'x'",
  ],
  [
    'a rewrite with a capture',
    { routes: { '/a': { service: 'a', rewrite: '/$1' } } },
    'not supported',
  ],
  [
    'a share in percent',
    route({ share: 10, fallback: 'b' }),
    "route '/': share must be a fraction",
  ],
  ['a share without a fallback', route({ share: 0.1 }), 'share needs a fallback'],
  ['a route that admits no caller', { callers: undefined }, 'set public to true'],
  ['a port out of range', { gateways: { g: { listen: 'a:65536' } } }, "gateway 'g': listen"],
  ['a URL as an address', { gateways: { g: { listen: 'http://a:80' } } }, "gateway 'g': listen"],
  ['a plan with a space', { plans: { 'a b': GOOD.plans.standard } }, "plan 'a b'"],
  ['a backend without a scheme', { services: { a: ['10.0.0.1:80'] } }, "service 'a': a backend"],
  ['a TCP backend without a port', { services: { a: ['tcp://db'] } }, "service 'a': a backend"],
  ['a service with two sources', { services: { a: { backends: [], gossip: 'a' } } }, 'exactly one'],
  ['an SRV name with a port', { services: { a: { srv: 'http://a:1' } } }, "service 'a': srv"],
  ['a name server by name', { dnsServers: ['ns.test'] }, 'dnsServers must be'],
  ['a certificate without its key', { backendTls: { certFile: 'a' } }, 'backendTls must have both'],
  ['a path with a query', { routes: { '/a?b': { service: 'a' } } }, "written '/a'"],
  ['a path that is not encoded', { routes: { '/ä': { service: 'a' } } }, "written '/%C3%A4'"],
])('%s is rejected', (_, mistake, words) => {
  expect(read(GOOD)).toEqual(GOOD);
  expect(() => read({ ...GOOD, ...mistake })).toThrow(words);
  expect(() => read({ ...GOOD, ...mistake })).toThrow(join(directory, 'settings.json'));
});

const TEXT = `\uFEFF${JSON.stringify(GOOD, null, 2).replaceAll('\n', '\r\n')}`;

function readSaved(content: string | Buffer): unknown {
  writeFileSync(join(directory, 'settings.json'), content);
  return readSettings(join(directory, 'settings.json'));
}

it('a file with a byte order mark is read', () => {
  expect(readSaved(Buffer.from(TEXT))).toEqual(GOOD);
});

it.each([
  ['the field "a" is repeated', '{ "a": 1,\n"a": 2 }'],
  ['line 1, column 11: Expected double-quoted property name', '{ "a": 1, }'],
  ["line 1, column 1: Unexpected token '/'", '// a\n{}'],
  ["line 2, column 1: Unexpected token 'N'", '[1e3, true,\nNaN]'],
  ['line 1, column 2', '{\u00A0}'],
  ['not valid UTF-8', Buffer.from(TEXT, 'utf16le')],
  ['gzip', Buffer.from([0x1f, 0x8b, 8])],
  ['save it as UTF-8', Buffer.from('{ "é": 1 }', 'latin1')],
])('a malformed file is rejected with its cause: %s', (cause, content) => {
  expect(() => readSaved(content)).toThrow(cause);
});

it('every error names the settings file', () => {
  const file = join(directory, 'settings.json');
  const plan = { limit: 0, per: 'second' };
  expect(() => read({ ...GOOD, plans: { standard: plan } })).toThrow(`${file}: plan 'standard'`);
  writeFileSync(file, '{ "gateways": ');
  expect(() => readSettings(file)).toThrow(`${file}: `);
  expect(() => readSettings(join(directory, 'none.json'))).toThrow('none.json');
});
