import { describe, expect, it } from 'vitest';
import { type Doc, type Draft, open } from './schema.ts';

/** Alice creates something, Bob edits it, and Alice undoes. */
function undone(create: (draft: Draft) => void, fill: (draft: Draft) => void): [Doc, Doc] {
  const [alice, bob] = [open(1), open(2)];
  bob.apply(alice.change(create));
  alice.apply(bob.change(fill));
  bob.apply(alice.undo());
  expect(bob.value).toEqual(alice.value);
  expect(open(3, alice.save()).value).toEqual(alice.value);
  return [alice, bob];
}

describe('undoing the creation of an item', () => {
  it("keeps another replica's text, and reverts the rest of the step until it is redone", () => {
    const [alice, bob] = undone(
      ({ todos }) => todos.push({ title: 'a', note: 'mine ' }, { title: 'b' }),
      ({ todos }) => todos.at(0).note.insert(5, 'yours'),
    );
    expect(bob.value.todos).toMatchObject([{ title: 'a', note: 'yours' }]);
    bob.apply(alice.redo());
    expect(bob.value.todos).toMatchObject([{ title: 'a', note: 'mine yours' }, { title: 'b' }]);
  });

  it('keeps the ancestors of a node that another replica added', () => {
    const [alice] = undone(
      ({ outline }) => outline.push({ title: 'a', children: [{ title: 'b' }, { title: 'c' }] }),
      ({ outline }) => outline.at(0).children.at(1).children.push({ title: 'd' }),
    );
    expect(alice.value.outline).toMatchObject([
      { title: 'a', children: [{ title: 'c', children: [{ title: 'd' }] }] },
    ]);
  });

  it('keeps a map entry that another replica edited through get', () => {
    const [alice] = undone(
      ({ cart }) => cart.getOrInsert('apples').quantity.add(3),
      ({ cart }) => cart.get('apples')?.quantity.add(2),
    );
    expect(alice.value.cart).toEqual({ apples: { quantity: 2, marks: [] } });
  });

  it('keeps an item that was moved into it', () => {
    const [alice, bob] = [open(1), open(2)];
    alice.apply(bob.change(({ columns }) => columns.push({ cards: [{ title: 'a' }] })));
    bob.apply(alice.change(({ columns }) => columns.push({})));
    const card = bob.value.columns[0]!.cards[0]!;
    alice.apply(bob.change(({ columns }) => columns.at(1).cards.move(card, 0)));
    alice.undo();
    expect(alice.value.columns).toMatchObject([{ cards: [] }, { cards: [{ title: 'a' }] }]);
    expect(alice.canRedo).toBe(false);
  });

  it('removes it if the other replica has undone its edit', () => {
    const [alice, bob] = [open(1), open(2)];
    bob.apply(alice.change(({ todos }) => todos.push({ title: 'a' })));
    alice.apply(bob.change(({ todos }) => todos.at(0).kids.push('b')));
    alice.apply(bob.undo());
    alice.undo();
    expect(alice.value.todos).toEqual([]);
  });
});
