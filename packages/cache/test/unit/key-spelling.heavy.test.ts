import { createHash } from 'node:crypto';
import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { Cache } from '../../src/index.ts';

const IDS = 20_000;
const REQUESTS = 100_000;
const KINDS = ['user:', 'organisation:settings:', 'product-reviews:'];
const COLUMNS = 'id, name, email, created_at, updated_at, locale, time_zone, avatar_url';

const hex = (id: number): string => createHash('md5').update(`${id}`).digest('hex');
const uuid = (digits: string): string => digits.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

const SPELLINGS: Record<string, (id: number) => unknown> = {
  number: (id) => id,
  digits: (id) => `${id}`,
  'short prefix': (id) => `user:${id}`,
  'long prefix': (id) => `production:eu-west:user:${id}`,
  'three prefixes': (id) => `${KINDS[id % 3]}${100_000 + id}`,
  'three suffixes': (id) => `${id}:${KINDS[id % 3]}`,
  'prefixes and a suffix': (id) => `${KINDS[id % 3]}${id}:v2`,
  'two ids': (id) => `tenant:${id % 97}:order:${Math.floor(id / 97)}:lines`,
  URL: (id) => `https://example.com/products/${id}`,
  'URL with a query': (id) => `https://example.com/${KINDS[id % 3]}?id=${id}&locale=en`,
  'long URL': (id) => `https://example.com/?fields=${COLUMNS}&id=${id}&sort=${COLUMNS}`,
  'random UUID': (id) => uuid(hex(id)),
  'sequential UUID': (id) => uuid(id.toString(16).padStart(32, '0')),
  'prefixes and a UUID': (id) => KINDS[id % 3] + uuid(hex(id)),
  'e-mail address': (id) => `customer${id}@example.com`,
  'IPv4 address': (id) => `192.168.${id >> 8}.${id & 255}`,
  'IPv6 network as a bigint': (id) => BigInt(id) << 64n,
  timestamp: (id) => new Date(id * 60_000).toISOString(),
  JSON: (id) => JSON.stringify({ kind: KINDS[id % 3], id, title: '商品' }),
  SQL: (id) => `SELECT ${COLUMNS} FROM users WHERE team = ${id} ORDER BY ${COLUMNS}`,
};

it('the hit rate of a Zipf trace does not depend on the spelling of its keys', () => {
  const random = seededRandom(1);
  const trace = Array.from({ length: REQUESTS }, () => (Math.floor(IDS ** random()) * 7_919) % IDS);

  const rates: Record<string, number> = {};
  for (const [name, spell] of Object.entries(SPELLINGS)) {
    const keys = Array.from({ length: IDS }, (_, id) => spell(id));
    const cache = new Cache({ maxEntries: 500 });
    for (const id of trace) if (cache.get(keys[id]) === undefined) cache.set(keys[id], true);
    rates[name] = (100 * cache.status().hits) / REQUESTS;
  }

  const spread = Math.max(...Object.values(rates)) - Math.min(...Object.values(rates));
  expect(spread, JSON.stringify(rates)).toBeLessThan(1);
});
