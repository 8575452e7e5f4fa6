import { describe, expect, it } from 'vitest';
import {
  counter,
  Document,
  list,
  lww,
  map,
  max,
  multiValue,
  type Path,
  set,
  text,
} from '../../src/document.ts';

const card = { title: '', done: false, note: text() };
const schema = {
  todos: list(card),
  archive: list(card),
  settings: { theme: 'light', size: 12 },
  cart: map({ quantity: counter() }),
  score: max(),
  place: multiValue('home'),
  tags: set(),
  owner: lww<string | null>(null),
};

type Doc = Document<typeof schema>;

function open(replica: number): Doc {
  return new Document({ replica, schema });
}

/** Returns two replicas at the same version. */
function pair(): readonly [Doc, Doc] {
  const [a, b] = [open(1), open(2)];
  b.apply(
    a.change(({ todos }) => todos.push({ title: 'milk' }, { title: 'tea' }, { title: 'rice' })),
  );
  return [a, b];
}

function meet(a: Doc, b: Doc): void {
  a.apply(b.updateSince(a.version()));
  b.apply(a.updateSince(b.version()));
  expect(a.value).toEqual(b.value);
}

const titles = ({ value }: Doc): string[] => value.todos.map(({ title }) => title);

describe('concurrent editing', () => {
  it('moves an item to one position, and never duplicates it', () => {
    const [a, b] = pair();
    a.change(({ todos }) => todos.move(0, 2));
    b.change(({ todos }) => todos.move(0, 1));
    meet(a, b);
    expect(titles(a).sort()).toEqual(['milk', 'rice', 'tea']);
  });

  it('gives 1 when both set a quantity to 1, and 2 when both add 1', () => {
    const [a, b] = pair();
    for (const each of [a, b]) {
      each.change(({ cart }) => {
        cart.getOrInsert('set').quantity.set(1);
        cart.getOrInsert('added').quantity.add(1);
      });
    }
    meet(a, b);
    expect(a.value.cart).toEqual({ set: { quantity: 1 }, added: { quantity: 2 } });
  });

  it('keeps all values or the maximum, according to the schema', () => {
    const [a, b] = pair();
    a.change((draft) => {
      draft.place.set('work');
      draft.score = 7;
    });
    b.change((draft) => {
      draft.place.set('train');
      draft.score = 5;
    });
    meet(a, b);
    expect([...a.value.place].sort()).toEqual(['train', 'work']);
    expect(a.value.score).toBe(7);
    a.change(({ place }) => place.set('home'));
    meet(a, b);
    expect(b.value.place).toEqual(['home']);
  });

  it('removes an item despite an edit, and restores it with that edit on undo', () => {
    const [a, b] = pair();
    a.change(({ todos }) => todos.delete(1));
    b.change(({ todos }) => {
      todos.at(1).note.insert(0, 'green');
      todos.move(1, 0);
    });
    meet(a, b);
    expect(titles(b)).toEqual(['milk', 'rice']);
    a.undo();
    meet(a, b);
    expect(b.value.todos[0]).toEqual({ title: 'tea', done: false, note: 'green' });
  });

  it('does not interleave runs of items inserted in either direction', () => {
    const [a, b] = pair();
    for (const [document, name] of [
      [a, 'a'],
      [b, 'b'],
    ] as const) {
      for (const nth of [1, 2, 3])
        document.change(({ todos }) => todos.insert(0, { title: name + nth }));
      document.change(({ archive }) => archive.push({ title: `${name}1` }, { title: `${name}2` }));
    }
    meet(a, b);
    expect(titles(a).join(' ')).toMatch(/^(a3 a2 a1 b3 b2 b1|b3 b2 b1 a3 a2 a1) milk tea rice$/);
    expect(a.value.archive.map(({ title }) => title).join(' ')).toMatch(
      /^(a1 a2 b1 b2|b1 b2 a1 a2)$/,
    );
  });
});

describe('a transaction', () => {
  it('is one update, one event and one undo step', () => {
    const [a, b] = pair();
    const told: string[] = [];
    b.onChange((_, origin) => told.push(origin));
    const update = a.change((draft) => {
      draft.todos.at(0).done = true;
      draft.settings.theme = 'dark';
      draft.tags.add('x', 'y');
    });
    b.apply(update);
    expect(told).toEqual(['remote']);
    expect(b.value.settings.theme).toBe('dark');
    b.apply(a.undo());
    expect(b.value).toEqual(pair()[0].value);
    b.apply(a.redo());
    expect(b.value.tags).toEqual(['x', 'y']);
    expect(b.value).toEqual(a.value);
  });

  it('that throws changes nothing on any replica', () => {
    const [a, b] = pair();
    const before = a.value;
    const fail = (): never => {
      throw new RangeError('too bad');
    };
    expect(() =>
      a.change(({ todos }) => {
        todos.delete(0, 2);
        todos.push({ title: 'never' });
        fail();
      }),
    ).toThrow('too bad');
    expect(a.value).toEqual(before);
    expect(a.canUndo).toBe(true);
    a.undo();
    meet(a, b);
    expect(b.value.todos).toEqual([]);
  });

  it('merges into the previous undo step with mergeUndo', () => {
    const a = open(1);
    a.change(({ todos }) => todos.push({ title: 'first' }));
    a.change(({ todos }) => todos.at(0).note.insert(0, 'w'));
    a.change(({ todos }) => todos.at(0).note.insert(1, 'o'), { mergeUndo: true });
    a.undo();
    expect(a.value.todos[0]?.note).toBe('');
    a.redo();
    expect(a.value.todos[0]?.note).toBe('wo');
  });

  it('ends when its callback returns, and cannot be async or nested', async () => {
    const a = open(1);
    let kept: { push(...items: { title: string }[]): void } | undefined;
    a.change(({ todos }) => {
      kept = todos;
    });
    expect(() => kept?.push({ title: 'late' })).toThrow('call change() again');
    expect(() => a.change(async () => {})).toThrow('must not await');
    // This rejection has no handler. If it were unhandled, it would fail the test.
    const late = async (): Promise<void> => {
      await Promise.resolve();
      throw new Error('too late');
    };
    expect(() => a.change(late)).toThrow('must not await');
    expect(() => a.change(() => a.undo())).toThrow('undo must not be called within a change');
    expect(a.value).toEqual(open(2).value);
  });
});

describe('an undo', () => {
  it('reverts the local change and preserves later remote ones', () => {
    const [a, b] = pair();
    a.change(({ todos }) => {
      todos.at(0).title = 'oat milk';
      todos.move(0, 2);
    });
    meet(a, b);
    b.change(({ todos }) => {
      todos.at(2).title = 'soy milk';
      todos.move(2, 1);
    });
    meet(a, b);
    a.undo();
    meet(a, b);
    expect(titles(b)).toEqual(['tea', 'soy milk', 'rice']);
    b.undo();
    meet(a, b);
    expect(titles(a)).toEqual(['milk', 'tea', 'rice']);
  });

  it('is limited by maxUndoSteps', () => {
    const document = new Document({ replica: 1, schema, maxUndoSteps: 2 });
    for (const title of ['a', 'b', 'c']) document.change(({ todos }) => todos.push({ title }));
    for (let left = 3; left > 0; left -= 1) document.undo();
    expect(titles(document)).toEqual(['a']);
    expect(document.canUndo).toBe(false);
  });
});

describe('the value', () => {
  it('keeps the identity of unchanged parts', () => {
    const [a] = pair();
    const before = a.value;
    expect(a.value).toBe(before);
    a.change(({ todos }) => {
      todos.at(1).done = true;
    });
    const after = a.value;
    expect(after).not.toBe(before);
    expect(after.todos[0]).toBe(before.todos[0]);
    expect(after.todos[1]).not.toBe(before.todos[1]);
    for (const name of ['archive', 'settings', 'cart', 'tags', 'place'] as const) {
      expect(after[name]).toBe(before[name]);
    }
    // Write the same value again.
    a.change((draft) => {
      draft.settings.theme = 'light';
    });
    expect(a.value).toBe(after);
  });

  it('distinguishes equal items', () => {
    const document = new Document({
      replica: 1,
      schema: { rows: list(list('')), sizes: list(lww({ width: 0 })) },
    });
    document.change(({ rows, sizes }) => {
      rows.push([], []);
      sizes.insert(0, { width: 0 });
    });
    const [first, second] = document.value.rows as [readonly string[], readonly string[]];
    expect(document.keyOf(first)).not.toBe(document.keyOf(second));
    document.change(({ rows }) => rows.at(second).push('x'));
    expect(document.value.rows).toEqual([[], ['x']]);
    expect(document.value.rows[0]).toBe(first);
  });

  it('is available as a React external store', () => {
    const [a] = pair();
    const [subscribe, read] = a.store;
    let told = 0;
    const stop = subscribe(() => {
      told += 1;
    });
    const before = read();
    a.change(({ tags }) => tags.add('x'));
    expect([told, read().tags, read() === before]).toEqual([1, ['x'], false]);
    stop();
    a.change(({ tags }) => tags.add('y'));
    expect(told).toBe(1);
    expect(a.store).toBe(a.store);
  });

  it('is frozen', () => {
    const [a] = pair();
    expect(() => (a.value.todos as unknown[]).push({})).toThrow(TypeError);
    expect(() => Object.assign(a.value.todos[0] as object, { done: true })).toThrow(TypeError);
  });

  it('gives items stable keys, and finds them from earlier values', () => {
    const [a, b] = pair();
    const [milk] = a.value.todos;
    const key = a.keyOf(milk as object);
    a.change(({ todos }) => {
      todos.at(0).done = true;
      todos.move(0, 2);
    });
    meet(a, b);
    expect(b.keyOf(b.value.todos[2] as object)).toBe(key);
    // Like a click on an item from a stale render.
    a.change(({ archive }) => archive.move(milk as NonNullable<typeof milk>, 0));
    expect(a.value.archive.map(({ title }) => title)).toEqual(['milk']);
    expect(titles(a)).toEqual(['tea', 'rice']);
    a.change(({ archive }) => archive.delete(0));
    a.change(({ archive }) => expect(archive.indexOf(milk as NonNullable<typeof milk>)).toBe(-1));
  });

  it('is equal on all replicas for any strings and numbers', () => {
    const document = new Document({
      replica: 1,
      schema: { any: lww<unknown>(null), note: text() },
    });
    const other = new Document({ replica: 2, schema: { any: lww<unknown>(null), note: text() } });
    const odd = [
      '\ud83d',
      -0,
      { b: 1, a: ['\udc00', -0] },
      1e300,
      new Uint8Array([1, 2]),
      'ü'.repeat(99),
    ];
    for (const value of odd) {
      const update = document.change((draft) => {
        draft.any = value;
        draft.note.insert(0, '\ud83d');
      });
      other.apply(update);
      expect(JSON.stringify(other.value)).toBe(JSON.stringify(document.value));
      expect(other.value).toStrictEqual(document.value);
    }
  });
});

describe('listeners', () => {
  it('receive exactly the changed paths', () => {
    const [a, b] = pair();
    const told: (readonly Path[])[] = [];
    b.onChange((change) => told.push(change.paths));
    b.apply(
      a.change((draft) => {
        draft.todos.at(2).note.insert(0, 'brown');
        draft.settings.size = 14;
        draft.cart.getOrInsert('tea').quantity.add(1);
      }),
    );
    b.apply(
      a.change(({ cart, todos }) => {
        cart.get('tea')?.quantity.add(1);
        todos.push({ title: 'salt' });
      }),
    );
    expect(told).toEqual([
      [['todos', 2, 'note'], ['settings', 'size'], ['cart']],
      [['cart', 'tea', 'quantity'], ['todos']],
    ]);
  });

  it('must read the paths before the next change', () => {
    const [a] = pair();
    let kept: { readonly paths: readonly Path[] } | undefined;
    const stop = a.onChange((change) => {
      kept = change;
    });
    a.change(({ tags }) => tags.add('x'));
    stop();
    a.change(({ tags }) => tags.add('z'));
    expect(() => kept?.paths).toThrow('before the next change');
    kept = undefined;
    a.change(({ tags }) => tags.add('y'));
    expect(kept).toBeUndefined();
  });
});

describe('a document', () => {
  it('is saved and loaded with its history', () => {
    const [a, b] = pair();
    const early = a.version();
    b.change(({ todos }) => todos.at(1).note.set('green tea'));
    meet(a, b);
    const loaded = Document.load(a.save(), { replica: 3, schema });
    expect(loaded.value).toEqual(a.value);
    expect(loaded.at(early)).toEqual(pair()[0].value);
    expect(() => loaded.at(new Map([[7, 1]]))).toThrow('unknown version');
    const damaged = a.save();
    damaged[damaged.length >> 1]! ^= 1;
    expect(() => Document.load(damaged, { replica: 3, schema })).toThrow('checksum');
  });

  it('stores and forwards fields of a newer schema', () => {
    const newer = new Document({ replica: 1, schema: { ...schema, extra: list({ name: '' }) } });
    const older = open(2);
    older.apply(newer.change(({ extra }) => extra.push({ name: 'new' })));
    older.change(({ tags }) => tags.add('old'));
    const another = new Document({ replica: 3, schema: { ...schema, extra: list({ name: '' }) } });
    another.apply(older.updateSince());
    expect(another.value).toMatchObject({ extra: [{ name: 'new' }], tags: ['old'] });
  });

  it('ignores values of the wrong type', () => {
    const odd = new Document({ replica: 1, schema: { owner: lww(0), settings: { size: '' } } });
    const right = open(2);
    right.change((draft) => {
      draft.settings.size = 14;
    });
    odd.apply(right.updateSince());
    right.apply(
      odd.change((draft) => {
        draft.settings.size = 'large';
      }),
    );
    expect(right.value.settings.size).toBe(14);
  });

  it('continues under a new id after a replica id conflict', () => {
    const origin = open(7);
    origin.change(({ todos }) => todos.push({ title: 'shared' }));
    const [a, b] = [0, 1].map(() => Document.load(origin.save(), { replica: 7, schema })) as [
      Doc,
      Doc,
    ];
    const server = open(0);
    a.change(({ todos }) => todos.push({ title: 'of a' }));
    b.change(({ todos }) => todos.push({ title: 'of b' }));
    b.change(({ todos }) => {
      todos.at(0).done = true;
      todos.move(1, 0);
    });
    b.undo();
    server.apply(a.updateSince());
    expect(() => server.apply(b.updateSince(server.version()))).toThrow(
      'two writers use replica id 7',
    );
    expect(() => b.apply(server.updateSince())).toThrow('withNewReplicaId');
    const renewed = b.withNewReplicaId({ replica: 8 });
    expect(renewed.value).toEqual(b.value);
    meet(renewed, server);
    expect(titles(server).sort()).toEqual(['of a', 'of b', 'shared']);
  });
});
