import { describe, expect, it } from 'vitest';
import { counter, Document, list, lww, map, richText } from '../../src/document.ts';

const schema = {
  todos: list({ title: '' }),
  settings: { size: 12 },
  cart: map(''),
  votes: counter(),
  look: lww({}),
  note: richText({ bold: 'expand' }),
};

function open(): Document<typeof schema> {
  const document = new Document({ replica: 1, schema });
  document.change(({ todos }) => todos.push({ title: 'milk' }));
  return document;
}

const wrong: readonly (readonly [string, (draft: never) => unknown, string])[] = [
  ['an unknown field', (draft: { todo: unknown }) => draft.todo, 'no field "todo"'],
  [
    'a wrong type',
    (draft: { settings: object }) => Object.assign(draft.settings, { size: 'x' }),
    'settings/size must be',
  ],
  [
    'an index out of range',
    (draft: { todos: { at(i: number): void } }) => draft.todos.at(3),
    'at: the index',
  ],
  [
    'an object that is no item',
    (draft: { todos: { at(i: object): void } }) => draft.todos.at({}),
    'a list item from `value`',
  ],
  [
    'an unknown field of an item',
    (draft: { todos: { push(i: object): void } }) => draft.todos.push({ titel: '' }),
    'no field "titel"',
  ],
  [
    'a field that is deleted',
    (draft: { todos?: unknown }) => delete draft.todos,
    'is a schema field',
  ],
  [
    'an item that is set as in an array',
    (draft: { todos: object[] }) => {
      draft.todos[0] = { title: 'tea' };
    },
    '"0" cannot be used here; use length, at,',
  ],
  [
    'an item that is deleted as in an array',
    (draft: { todos: object[] }) => delete draft.todos[0],
    '"0" cannot be used here; use length, at,',
  ],
  [
    'an entry that is deleted as in an object',
    (draft: { cart: { tea?: unknown } }) => delete draft.cart.tea,
    '"tea" cannot be used here; use size,',
  ],
  [
    'a map that is listed as an object, which would have no keys',
    (draft: { cart: object }) => Object.keys(draft.cart),
    'use size, keys,',
  ],
  [
    'an entry that is looked for as in an object',
    (draft: { cart: object }) => 'tea' in draft.cart,
    '"tea" cannot be used here; use size, keys, has,',
  ],
  [
    'a sum that is counted up as a number',
    (draft: { votes: number }) => {
      draft.votes += 1;
    },
    'use value, add, set',
  ],
  [
    'a date within plain data',
    (draft: { look: object }) => Object.assign(draft, { look: { since: new Date(0) } }),
    'without undefined, NaN or dates',
  ],
  [
    'a length that is set',
    // As in sloppy mode, where a failed assignment is silent.
    (draft: { todos: object }) => Reflect.set(draft.todos, 'length', 0),
    '"length" cannot be used here',
  ],
  [
    'an entry that is read or set as in an object',
    (draft: { cart: { tea: unknown } }) => draft.cart.tea,
    '"tea" cannot be used here; use size, keys, has, get, getOrInsert, set, delete',
  ],
  [
    'a sum that is set as a field of itself',
    (draft: { votes: object }) => Reflect.set(draft.votes, 'value', 3),
    '"value" cannot be used here; use value, add, set',
  ],
  [
    'a mark that is set as in an object',
    (draft: { note: { bold: boolean } }) => {
      draft.note.bold = true;
    },
    'use insert, mark, length, toString, delete, set',
  ],
  [
    'no finite number',
    (draft: { votes: { add(amount: number): void } }) => draft.votes.add(Number.NaN),
    'add: the amount must be a finite number, got NaN',
  ],
] as never;

describe('invalid input is rejected with a clear message', () => {
  it.each(wrong)('%s', (_, edit, sentence) => {
    const document = open();
    expect(() => document.change(edit as () => unknown)).toThrow(sentence);
    expect(document.value).toEqual(open().value);
  });

  it('a saved document passed as an update', () => {
    const document = open();
    expect(() => document.apply(open().save())).toThrow('Document.load');
  });

  it('an invalid schema', () => {
    expect(() => new Document({ replica: 1, schema: { 'a/b': '' } })).toThrow('invalid field name');
    expect(() => new Document({ replica: 1, schema: { a: null as never } })).toThrow(
      'the schema of a',
    );
    const self: { [name: string]: never } = {};
    self.self = self as never;
    expect(() => new Document({ replica: 1, schema: self })).toThrow('is cyclic');
  });
});
