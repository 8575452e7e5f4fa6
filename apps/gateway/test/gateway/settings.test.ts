/** Settings errors that would otherwise surface only at request time. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readSettings } from '../../src/settings.ts';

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
  ['a path with a query', { routes: { '/a?b': { service: 'a' } } }, "written '/a'"],
  ['a path that is not encoded', { routes: { '/ä': { service: 'a' } } }, "written '/%C3%A4'"],
])('%s is rejected', (_, mistake, words) => {
  expect(read(GOOD)).toEqual(GOOD);
  expect(() => read({ ...GOOD, ...mistake })).toThrow(words);
  expect(() => read({ ...GOOD, ...mistake })).toThrow(join(directory, 'settings.json'));
});

it('every error names the settings file', () => {
  const file = join(directory, 'settings.json');
  const plan = { limit: 0, per: 'second' };
  expect(() => read({ ...GOOD, plans: { standard: plan } })).toThrow(`${file}: plan 'standard'`);
  writeFileSync(file, '{ "gateways": ');
  expect(() => readSettings(file)).toThrow(`${file}: `);
  expect(() => readSettings(join(directory, 'none.json'))).toThrow('none.json');
});
