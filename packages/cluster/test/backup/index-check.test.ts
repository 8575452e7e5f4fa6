import { expect, it } from 'vitest';
import { IndexCheck } from '../../src/operator/backup/index-check.ts';
import type { StoreRecord } from '../../src/stores/backup-source/record-pages.ts';

const NOW_MS = 1_000;

function user(key: string, email: unknown, expiresAtMs?: number): StoreRecord {
  return { key: Buffer.from(key), values: [Buffer.from(JSON.stringify({ email }))], expiresAtMs };
}

function check(records: readonly StoreRecord[]): { passes: number; omitted: string[] } {
  const indexes = { by: { fields: 'email', unique: true } };
  const index = new IndexCheck('users', { topology: 'raft', indexes }, NOW_MS);
  for (const record of records) index.add(record);
  let passes = 1;
  for (; index.findSuspects(); passes += 1) {
    for (const record of records) index.rejectDuplicate(record);
  }
  return {
    passes,
    omitted: records.filter((each) => index.omits(each)).map(({ key }) => `${key}`),
  };
}

it('an expired record is omitted only if it has a rival', () => {
  const expired = [user('b', 1, NOW_MS), user('c', 2, 1), user('d', 2, 1), user('e', 3, 1)];
  expect(check([user('a', 1), ...expired])).toEqual({ passes: 1, omitted: ['b', 'c', 'd'] });
});

it('records collide until they expire, also by an element of an array', () => {
  const records = [user('a', 1, 1), user('b', [2, 1]), user('c', 1, NOW_MS + 1)];
  expect(() => check(records)).toThrow('"b" and "c" collide');
});

it('a key that occurs twice is no duplicate, and hides none among many suspects', () => {
  const users = Array.from({ length: 1_100 }, (_, id) => user(`u${id}`, id));
  expect(check([...users, ...users]).passes).toBe(3);
  expect(() => check([...users, ...users, user('x', 7)])).toThrow('"u7" and "x" collide');
});
