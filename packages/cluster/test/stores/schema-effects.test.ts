import { expect, it } from 'vitest';
import { droppedField } from '../../src/stores/client/schema-effects.ts';

const cyclic: Record<string, unknown> = { list: [] };
cyclic.self = cyclic;
(cyclic.list as unknown[]).push(cyclic.list);

class Account {
  readonly name = 'ada';
  readonly secret = 1;
}

it.each<[string, unknown, unknown, string[] | undefined]>([
  ['a nested field', { a: { b: 1, c: null } }, { a: { b: 1 } }, ['a', 'c']],
  ['a field of one element', [{ a: 1 }, { a: 2 }], [{ a: 1 }, {}], ['a']],
  ['a field of an instance', new Account(), { name: 'ada' }, ['secret']],
  ['a field named like a method', { constructor: 1 }, {}, ['constructor']],
  ['no undefined field', { a: undefined }, {}, undefined],
  ['no field that was converted to undefined', { a: '' }, { a: undefined }, undefined],
  ['no field of sorted elements', [{ b: 1 }, { a: 1 }], [{ a: 1 }, { b: 1 }], undefined],
  ['no duplicate tag', { tags: ['a', 'a'] }, { tags: ['a'] }, undefined],
  ['no part of a date or of bytes', [new Date(0), Uint8Array.of(1)], ['1970', 'AQ=='], undefined],
  ['nothing in a cycle', cyclic, cyclic, undefined],
])('%s counts as dropped', (_, input, output, path) => {
  expect(droppedField(input, output)).toEqual(path);
});
