import { expect, it } from 'vitest';
import { findAlteration } from '../../src/stores/client/schema-effects.ts';

function cyclic(): object {
  const value: Record<string, unknown> = { list: [] };
  value.self = value;
  (value.list as unknown[]).push(value.list);
  return value;
}

class Account {
  readonly name = 'ada';
  readonly secret = 1;
}

it.each<[string, unknown, unknown, string]>([
  ['a nested field', { a: { b: 1, c: null } }, { a: { b: 1 } }, 'drop a.c'],
  ['a field of one element', [{ a: 1 }, { a: 2 }], [{ a: 1 }, {}], 'drop 1.a'],
  ['a field of an instance', new Account(), { name: 'ada' }, 'drop secret'],
  ['a field named like a method', { constructor: 1 }, {}, 'drop constructor'],
  ['a field that becomes undefined', { a: '' }, { a: undefined }, 'drop a'],
  ['a dropped date', { a: new Date(0) }, {}, 'drop a'],
  ['a lowercased text', { a: 'Ada' }, { a: 'ada' }, 'change a'],
  ['a null that gets a default', { a: null }, { a: 0 }, 'change a'],
  ['sorted elements', [2, 1], [1, 2], 'change 0'],
  ['a duplicate tag', { tags: ['a', 'a'] }, { tags: ['a'] }, 'change tags'],
  ['an object that becomes an array', { a: {} }, { a: [] }, 'change a'],
])('%s is an alteration', (_, input, output, expected) => {
  const { effect, path } = findAlteration(input, output)!;
  expect(`${effect} ${path.join('.')}`).toBe(expected);
});

it.each<[string, unknown, unknown]>([
  ['an added field', { a: [{}] }, { a: [{ b: 1 }], c: 2 }],
  ['an undefined field', { a: undefined, b: undefined }, { b: 1 }],
  ['a copy of an instance', new Account(), { name: 'ada', secret: 1 }],
  ['a conversion to JSON', [new Date(0), Uint8Array.of(1), 1n, new Set()], ['1970', 'AQ==', 1, []]],
  ['a cycle', cyclic(), cyclic()],
])('%s is no alteration', (_, input, output) => {
  expect(findAlteration(input, output)).toBeUndefined();
});
