/** A read costs what has changed, and an open costs runs. The costs are counted, and not timed. */
import { afterEach, expect, expectTypeOf, it, vi } from 'vitest';
import { State } from '../../src/document/state/state.ts';
import { pruning } from '../../src/document.ts';
import { type Doc, type Draft, open } from './schema.ts';

afterEach(() => vi.restoreAllMocks());

function large(): Doc {
  const document = open(1);
  document.change(({ todos, cart, note, essay }) => {
    for (const text of [note, essay]) text.insert(0, 'some words'.repeat(200));
    for (let at = 0; at < 200; at += 1) {
      todos.push({ title: `${at}` });
      cart.set(`item ${at}`, {});
      essay.mark(10 * at, 4, 'bold');
    }
  });
  void document.value;
  return document;
}

it.each<[string, (draft: Draft) => void]>([
  ['an edit of an item', ({ todos }) => todos.set(100, { done: true })],
  ['a keystroke', ({ note }) => note.insert(1_000, 'x')],
  ['a keystroke in a rich text', ({ essay }) => essay.insert(1_002, 'x')],
  ['formatting', ({ essay }) => essay.mark(1_002, 4, 'link', 'here')],
])('a read after %s, and after its undo, visits only the neighbourhood', (_, edit) => {
  const document = large();
  const readers = [vi.spyOn(State.prototype, 'itemsOf'), vi.spyOn(State.prototype, 'textOf')];
  const before = document.value;
  document.change(edit);
  expect(document.value).not.toEqual(before);
  document.undo();
  expect(document.value).toEqual(before);
  const visited = readers.flatMap(({ mock }) => mock.results.flatMap(({ value }) => [...value]));
  expect(visited.length).toBeLessThan(30);
});

it('size and valueAt neither sort nor copy a map', () => {
  const document = open(1, large().save());
  const sort = vi.spyOn(Array.prototype, 'sort');
  document.change(({ cart }) => cart.getOrInsert('new').quantity.set(cart.size));
  const read = [document.valueAt(['cart', 'new']), document.valueAt(['title'])];
  expect(sort.mock.calls.length).toBe(0);
  expect(read).toEqual([{ quantity: 201, marks: [] }, '']);
});

it('valueAt finds nothing that the value does not have', () => {
  const document = large();
  const absent = [
    ['constructor'],
    ['cart', '__proto__'],
    ['cart', 'none', 'quantity'],
    ['title', 'trim'],
  ];
  for (const path of [...absent, ...[-1, 200, 0.5, '', 'map'].map((index) => ['todos', index])]) {
    expect(document.valueAt(path), `${path}`).toBeUndefined();
  }
  expectTypeOf(document.valueAt(['settings', 'size'])).toEqualTypeOf<number>();
  expectTypeOf(document.valueAt(['todos', 0, 'done'])).toEqualTypeOf<boolean | undefined>();
  expectTypeOf(document.valueAt(['cart', 'a', 'quantity'])).toEqualTypeOf<number | undefined>();
  expect(() => document.valueAt('title' as never)).toThrow('the path must be an array');
});

it.each([{}, { pruning, maxUndoSteps: 800 }])(
  'an open applies keystrokes in runs (%#)',
  (options) => {
    const typed = open(1, undefined, options);
    for (let at = 0; at < 2_000; at += 1)
      typed.change(({ note }) => note.insert(at, 'aé'[at % 2]!));
    const apply = vi.spyOn(State.prototype, 'apply');
    const opened = open(2, typed.save(), options);
    expect(apply.mock.calls.length).toBeLessThan(40);
    expect(opened.value).toEqual(typed.value);
    expect(opened.at(new Map([[1, 3]])).note).toBe('aéa');
  },
);

it('assigning a field as valueAt has read it keeps a concurrent edit', () => {
  const ann = open(2);
  const ben = open(1);
  ben.apply(ann.change(({ todos }) => todos.push({ title: 'old' })));
  const title = ann.valueAt(['todos', 0, 'title'])!;
  ann.change(({ todos }) => todos.set(0, { done: true, title }));
  ann.apply(ben.change(({ todos }) => todos.set(0, { title: 'new' })));
  expect(ann.value.todos).toMatchObject([{ done: true, title: 'new' }]);
});

it("an edit that can no longer be undone does not keep others' history from being pruned", () => {
  const ann = open(1, undefined, { pruning, maxUndoSteps: 100 });
  const ben = open(2, undefined, { pruning });
  const vote = (from: Doc, to: Doc, count: number): void => {
    for (let left = count; left > 0; left -= 1) to.apply(from.change(({ votes }) => votes.add(1)));
  };
  vote(ann, ben, 1);
  vote(ben, ann, 500);
  vote(ann, ben, 103);
  ben.clearUndo();
  expect(ben.prune(new Map([[1, ann.version()]]))).toBeGreaterThanOrEqual(500);
});
