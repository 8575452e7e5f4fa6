/** Counts the operations and spans that one change and read visit, after a long history. */
import { afterEach, expect, it, vi } from 'vitest';
import { partsOf } from '../../src/document/api/document.ts';
import { all } from '../../src/document/state/contents.ts';
import { SpanTree } from '../../src/text/span-tree.ts';
import { type Doc, open } from './schema.ts';

const ROUNDS: Record<string, (document: Doc, nth: number) => unknown> = {
  'a counter': (document) => document.change(({ votes }) => votes.add(0.1)),
  'a maximum': (document, score) => document.change((draft) => Object.assign(draft, { score })),
  'a multi-value register': (document, nth) => document.change(({ place }) => place.set(`${nth}`)),
  'a register whose writes were undone': (document, nth) => {
    document.change((draft) => Object.assign(draft, { title: `${nth}` }));
    document.undo();
  },
  'a map with deleted keys': (document, nth) =>
    document.change(({ cart }) => {
      cart.delete(`${nth - 1}`);
      cart.set(`${nth}`, {});
    }),
  'a map key that is deleted and set': (document) =>
    document.change(({ cart }) => {
      cart.delete('a');
      cart.set('a', {});
    }),
  'a set with deleted elements': (document, nth) =>
    document.change(({ tags }) => {
      tags.delete(`${nth - 1}`);
      tags.add(`${nth}`);
    }),
  'a queue': (document) =>
    document.change(({ todos }) => {
      todos.push({ title: 'a' });
      if (todos.length > 1) todos.delete(0);
    }),
};

afterEach(() => void vi.restoreAllMocks());

it.each(Object.entries(ROUNDS))('the cost of %s does not grow with its history', (_, round) => {
  const document = open(1);
  for (let nth = 1; nth <= 500; nth += 1) round(document, nth);
  const before = document.value;
  const { state } = partsOf(document);
  const { writes, containers } = state.fieldsOf(state.root);
  const entries = containers.flatMap((each) => [...each.entries.values()].flatMap(all));
  let visits = 0;
  for (const operation of [...writes, ...entries]) {
    const watched = 'item' in operation ? ['isActive', 'item'] : ['isActive'];
    for (const name of watched) {
      const value = Reflect.get(operation, name);
      const get = (): unknown => {
        visits += 1;
        return value;
      };
      Object.defineProperty(operation, name, { get });
    }
  }
  const spans = vi.spyOn(SpanTree.prototype, 'nextSpan');
  round(document, 501);
  expect(Object.keys(document.value)).toEqual(Object.keys(before));
  expect(visits + spans.mock.calls.length).toBeLessThan(40);
});

it('cached sums and maxima follow late and undone writes', () => {
  const replicas = [open(1), open(2), open(3)];
  for (let nth = 0; nth < 150; nth += 1) {
    const document = replicas[nth % 3] as Doc;
    document.change((draft) => {
      if (nth % 40 === 9) draft.votes.set(nth);
      else draft.votes.add(nth / 7);
      draft.score = nth;
      draft.place.set(`${nth}`);
    });
    if (nth % 5 === 0) {
      expect(document.value.score).toBe(nth);
      document.undo();
    }
    if (nth % 7 === 0) document.apply(replicas[(nth + 1) % 3]!.updateSince(document.version()));
    expect(document.value).toEqual(document.at(document.version()));
  }
});
