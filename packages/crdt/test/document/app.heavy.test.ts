/** Application scenarios: mistakes, listeners and manually forwarded updates. */
import { describe, expect, it } from 'vitest';
import { counter, Document, list, map, multiValue, set, tree } from '../../src/document.ts';

const schema = {
  title: '',
  todos: list({ title: '' }),
  cart: map({ quantity: counter() }),
  tags: set(),
  place: multiValue(''),
  outline: tree({ title: '' }),
};
type Doc = Document<typeof schema>;

const open = (replica: number): Doc => new Document({ replica, schema });

function fail(document: Doc): void {
  expect(() =>
    document.change(({ todos, cart }) => {
      todos.push({ title: 'lost' });
      cart.getOrInsert('apples').quantity.add(1);
      throw new Error('on second thought');
    }),
  ).toThrow('on second thought');
}

describe('manually forwarded updates', () => {
  it('reach others after a change that threw', () => {
    const [a, b] = [open(1), open(2)];
    fail(a);
    b.apply(a.change(({ todos }) => todos.push({ title: 'milk' })));
    expect(b.value.todos).toEqual([{ title: 'milk' }]);
    fail(a);
    expect(a.redo()).toHaveLength(0);
    b.apply(a.undo());
    expect(b.value).toEqual(open(3).value);
    expect(b.pending).toBe(0);
  });

  it('reach others after a listener threw', () => {
    const [a, b] = [open(1), open(2)];
    const stop = a.onChange(() => {
      throw new Error('a broken listener');
    });
    expect(() => a.change((draft) => Object.assign(draft, { title: 'one' }))).toThrow('broken');
    stop();
    b.apply(a.change(({ todos }) => todos.push({ title: 'milk' })));
    expect(b.value).toEqual(a.value);
  });

  it('reach all listeners, even if one throws', () => {
    const a = open(1);
    a.onChange(() => {
      throw new Error('a broken listener');
    });
    let titles: string[] = [];
    a.onChange(() => {
      titles = a.value.todos.map(({ title }) => title);
    });
    expect(() => a.change(({ todos }) => todos.push({ title: 'milk' }))).toThrow('broken');
    expect(titles).toEqual(['milk']);
  });

  it('include the changes replayed under a new id', () => {
    const [a, twin, b] = [open(1), open(1), open(2)];
    a.change(({ todos }) => todos.push({ title: 'milk' }));
    const update = twin.change(({ todos }) => todos.push({ title: 'tea' }));
    b.apply(update);
    expect(() => a.apply(update)).toThrow('replica');
    const renewed = a.withNewReplicaId({ replica: 3 });
    renewed.apply(update);
    b.apply(renewed.change((draft) => Object.assign(draft, { title: 'shopping' })));
    expect(b.value).toEqual(renewed.value);
    expect(b.value.todos).toHaveLength(2);
  });
});

describe('listeners', () => {
  it('receive correct paths even if an earlier listener edits the document', () => {
    const a = open(1);
    a.change(({ todos }) => todos.push({ title: 'milk' }));
    const told: unknown[] = [];
    a.onChange(() => {
      if (a.value.todos.length === 1) a.change(({ todos }) => todos.insert(0, { title: 'new' }));
    });
    a.onChange(({ paths }) => told.push(paths));
    a.change(({ todos }) => {
      todos.at(0).title = 'tea';
    });
    expect(told).toEqual([[['todos']], [['todos', 0, 'title']]]);
  });

  it('stay subscribed when another subscription of the same function ends', () => {
    const a = open(1);
    let count = 0;
    const tell = (): void => {
      count += 1;
    };
    const stop = a.onChange(tell);
    a.onChange(tell);
    stop();
    a.change((draft) => Object.assign(draft, { title: 'one' }));
    expect(count).toBe(1);
  });
});

describe('an entry of a map', () => {
  it('merges concurrent creations, even if one author created and undid it before', () => {
    const [a, b] = [open(1), open(2)];
    const add = (document: Doc, amount: number): Uint8Array =>
      document.change(({ cart }) => cart.getOrInsert('apples').quantity.add(amount));
    const updates = [add(a, 1), a.undo(), add(a, 3)];
    const update = add(b, 2);
    for (const each of updates) b.apply(each);
    a.apply(update);
    expect(a.value.cart).toEqual({ apples: { quantity: 5 } });
    expect(b.value).toEqual(a.value);
  });
});

it('lists and sets accept more elements than the argument limit', () => {
  const schema = { todos: list({ title: '' }, { id: 'title' }), tags: set() };
  const a = new Document({ replica: 1, schema });
  const all = Array.from({ length: 150_000 }, (_, nth) => `${nth}`);
  a.change((draft) => Object.assign(draft, { todos: all.map((title) => ({ title })), tags: all }));
  expect([a.value.todos.length, a.value.tags.length]).toEqual([all.length, all.length]);
});

describe('undo', () => {
  it('does not reach back past clearUndo', () => {
    const a = open(1);
    const add = (title: string): void => void a.change(({ todos }) => todos.push({ title }));
    add('from the template');
    a.clearUndo();
    add('mine');
    a.undo();
    expect([a.undo().length, a.canUndo, a.canRedo]).toEqual([0, false, true]);
    expect(a.value.todos).toEqual([{ title: 'from the template' }]);
    a.clearUndo();
    expect([a.canRedo, a.redo().length]).toEqual([false, 0]);
    const { edits } = a;
    for (const title of ['b', 'c']) add(title);
    a.clearUndo(edits + 1);
    for (let left = 3; left > 0; left -= 1) a.undo();
    expect(a.value.todos.map(({ title }) => title)).toEqual(['from the template', 'b']);
    expect(() => a.clearUndo(-1)).toThrow('clearUndo: the edits');
  });

  it('keeps entries and elements that other replicas also added', () => {
    const [a, b] = [open(1), open(2)];
    const add = (document: Doc, amount: number): Uint8Array =>
      document.change(({ cart, tags }) => {
        cart.getOrInsert('apples').quantity.add(amount);
        tags.add('red');
      });
    b.apply(add(a, 1));
    a.apply(add(b, 2));
    b.apply(a.undo());
    for (const { value } of [a, b]) {
      expect(value).toMatchObject({ cart: { apples: { quantity: 2 } }, tags: ['red'] });
    }
    a.apply(b.undo());
    for (const { value } of [a, b]) expect(value).toMatchObject({ cart: {}, tags: [] });
  });
});

describe('an earlier operation', () => {
  type Edit = Parameters<Doc['change']>[0];

  /** Returns two replicas, and a function that edits one (or undoes) and syncs the other. */
  function pair(): readonly [Doc, Doc, (who: Doc, edit?: Edit) => void] {
    const [a, b] = [open(1), open(2)];
    return [
      a,
      b,
      (who, edit) => void (who === a ? b : a).apply(edit ? who.change(edit) : who.undo()),
    ];
  }

  it('does not leak into an entry that is recreated after a removal', () => {
    const a = open(1);
    a.change(({ cart }) => {
      cart.getOrInsert('apples').quantity.add(3);
      cart.delete('apples');
      cart.getOrInsert('apples');
    });
    expect(a.value.cart).toEqual({ apples: { quantity: 0 } });
  });

  it('positions a restored item whose move was undone while it was removed', () => {
    const [a, b, tell] = pair();
    tell(a, ({ todos }) => todos.push({ title: 'milk' }, { title: 'tea' }));
    tell(a, ({ todos }) => todos.move(0, 1));
    tell(b, ({ todos }) => todos.delete(1));
    tell(a);
    tell(b);
    for (const { value } of [a, b]) expect(value.todos[0]).toEqual({ title: 'milk' });
  });

  it('stays superseded when its successor was superseded and then undone', () => {
    const [a, b, tell] = pair();
    tell(a, ({ place }) => place.set('home'));
    tell(b, ({ place }) => place.set('office'));
    tell(a, ({ place }) => place.set('garden'));
    tell(b);
    for (const { value } of [a, b]) expect(value.place).toEqual(['garden']);
  });

  it('positions a tree node whose later move is skipped', () => {
    const [a, b, tell] = pair();
    tell(a, ({ outline }) => outline.push({ title: 'p' }, { title: 'q' }, { title: 'r' }));
    tell(a, ({ outline }) => outline.at(2).children.move(a.value.outline[0] as never, 0));
    const [q, r] = a.value.outline;
    const p = b.value.outline[1]?.children[0];
    const fromA = a.change(({ outline }) =>
      outline
        .at(r as never)
        .children.at(0)
        .children.move(q as never, 0),
    );
    const fromB = b.change(({ outline }) => outline.at(0).children.move(p as never, 0));
    a.apply(fromB);
    b.apply(fromA);
    const expected = [{ title: 'r', children: [{ title: 'p', children: [{ title: 'q' }] }] }];
    for (const { value } of [a, b]) expect(value.outline).toMatchObject(expected);
  });
});

describe('value', () => {
  it('keeps object identity after a change without effect', () => {
    const a = open(1);
    a.change(({ todos, cart }) => {
      todos.push({ title: 'milk' });
      cart.getOrInsert('apples').quantity.set(3);
    });
    const before = a.value;
    a.change(({ cart }) => cart.getOrInsert('apples').quantity.set(3));
    fail(a);
    expect(a.value).toBe(before);
  });
});

describe('non-plain objects', () => {
  const strange = [new Date(0), new Map([['title', 'x']]), new Set(['x'])];

  it.each(strange)('are rejected as field groups: %o', (given) => {
    const a = open(1);
    a.change(({ cart }) => cart.getOrInsert('apples'));
    expect(() => a.change(({ todos }) => todos.push(given as object))).toThrow('an object');
    expect(() => a.change((draft) => Object.assign(draft, { cart: given }))).toThrow('an object');
    expect(Object.keys(a.value.cart)).toEqual(['apples']);
    expect(() => new Document({ replica: 1, schema: { due: given as never } })).toThrow('due');
  });
});
