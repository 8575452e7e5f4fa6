/** Document pruning: retained state, rejected edits and offline replicas. */
import { seededRandom } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { partsOf } from '../../src/document/api/document.ts';
import {
  TextBinding,
  type TextEdit,
  textFieldAt,
} from '../../src/document/bindings/text-binding.ts';
import { runToCompletion } from '../../src/document/history/cooperative-scheduling.ts';
import { prune } from '../../src/document/snapshots/prune.ts';
import {
  anchorAt,
  CrdtError,
  counter,
  Document,
  list,
  map,
  multiValue,
  positionOf,
  pruning,
  richText,
  set,
  text,
  tree,
} from '../../src/document.ts';
import type { VersionVector } from '../../src/index.ts';
import { Stranger } from './adversarial-commits.ts';

const todo = { title: '', done: false, note: text() };
const schema = {
  todos: list(todo),
  done: list(todo),
  tags: set(),
  votes: counter(),
  place: multiValue(''),
};
type Doc = Document<typeof schema>;

function open(replica: number, saved?: Uint8Array, maxUndoSteps = 2): Doc {
  const options = { replica, schema, pruning, maxUndoSteps };
  return saved === undefined ? new Document(options) : Document.load(saved, options);
}

function codeOf(act: () => unknown): string | undefined {
  try {
    act();
    return undefined;
  } catch (error) {
    expect(error).toBeInstanceOf(CrdtError);
    return (error as CrdtError).code;
  }
}

function exchange(...documents: readonly Doc[]): void {
  for (const one of [...documents, ...documents]) {
    for (const other of documents) one.apply(other.updateSince(one.version()));
  }
}

/** Returns two replicas with a long history, and the number of pruned events. */
function aged(): { alice: Doc; bob: Doc; early: VersionVector; forgotten: number } {
  const [alice, bob] = [open(1), open(2)];
  alice.change(({ todos }) => todos.push({ title: 'Buy milk', note: 'two' }, { title: 'Rest' }));
  exchange(alice, bob);
  const early = alice.version();
  for (let day = 0; day < 200; day += 1) {
    const one = day % 2 === 0 ? alice : bob;
    one.change(({ todos, votes, place, tags }) => {
      todos.insert(0, { title: `day ${day}`, note: 'much to write' });
      todos.at(0).note.delete(2, 5);
      todos.move(0, todos.length - 1);
      if (todos.length > 4) todos.delete(1);
      votes.add(1);
      place.set(`${day}`);
      tags.add('a');
      if (day % 3 === 0) tags.delete('a');
    });
    exchange(alice, bob);
  }
  const forgotten = alice.prune(new Map([[2, bob.version()]]));
  return { alice, bob, early, forgotten };
}

describe('a pruned document', () => {
  it('is small and has the same value, also for later replicas', () => {
    const { alice, bob, forgotten } = aged();
    expect(forgotten).toBeGreaterThan(1500);
    expect(alice.value).toEqual(bob.value);
    expect(alice.updateSince().length).toBeLessThan(bob.updateSince().length / 8);
    // A long history compresses much better than a small snapshot.
    expect(alice.save().length).toBeLessThan(bob.save().length / 5);
    const carol = open(3);
    carol.apply(alice.updateSince());
    const dave = open(4, alice.save());
    for (const late of [carol, dave]) {
      expect(late.value).toEqual(bob.value);
      expect(late.version()).toEqual(new Map(bob.version()));
      expect(late.value.todos.map((item) => late.keyOf(item))).toEqual(
        bob.value.todos.map((item) => bob.keyOf(item)),
      );
    }
    carol.change(({ todos }) => {
      todos.move(1, 0);
      todos.at(2).note.insert(3, 'new');
    });
    dave.change(({ todos }) => todos.at(2).note.insert(3, 'and newer'));
    bob.change(({ todos }) => todos.insert(1, { title: 'at once' }));
    exchange(alice, bob, carol, dave);
    expect(new Set([alice, bob, carol, dave].map(({ value }) => JSON.stringify(value))).size).toBe(
      1,
    );
  });

  it('retains changes that any replica can undo', () => {
    const { alice, bob } = aged();
    const before = alice.value;
    alice.undo();
    bob.undo();
    exchange(alice, bob);
    expect(alice.value.votes).toBe(before.votes - 2);
    alice.redo();
    bob.redo();
    exchange(alice, bob);
    expect([alice.value, bob.value]).toEqual([before, before]);
  });

  it('throws when asked for a pruned version', () => {
    const { alice, bob, early } = aged();
    expect(codeOf(() => alice.at(early))).toBe('CRDT_FORGOTTEN');
    expect(bob.at(early).todos[0]?.title).toBe('Buy milk');
    expect(alice.at(alice.version())).toEqual(alice.value);
  });

  it('retains events that a replica has not reported', () => {
    const { alice, bob } = aged();
    const all = alice.version();
    const carol = open(3, bob.save());
    alice.change(({ todos }) => todos.push({ title: 'new' }));
    for (let step = 0; step < 9; step += 1) alice.change(({ votes }) => votes.add(1));
    const reports = new Map([2, 3].map((replica) => [replica, all]));
    alice.prune(reports);
    carol.change(({ todos }) => todos.push({ title: 'old' }));
    bob.change(({ todos }) => todos.push({ title: 'older' }));
    exchange(alice, bob, carol);
    expect(alice.value).toEqual(carol.value);
  });

  it('rejects edits of an omitted replica, and leaves both unchanged', () => {
    const { alice, bob, early } = aged();
    const [away, late] = [open(5), open(6)];
    away.apply(bob.updateSince());
    const old = new Document({ replica: 5, schema, pruning });
    old.apply(bob.updateSince(new Map(), 1));
    expect(old.version()).toEqual(early);
    old.change(({ todos }) => todos.push({ title: 'written while away' }));
    const [here, there] = [open(7, alice.save()).value, old.value];
    const based = open(7, alice.save());
    expect(codeOf(() => based.apply(old.updateSince(early)))).toBe('CRDT_FORGOTTEN');
    expect(codeOf(() => old.apply(based.updateSince(old.version())))).toBe('CRDT_FORGOTTEN');
    expect([based.value, old.value]).toEqual([here, there]);
    // A replica that edited before its first sync is also omitted.
    late.change(({ votes }) => votes.add(1));
    expect(codeOf(() => based.apply(late.updateSince()))).toBe('CRDT_FORGOTTEN');
    expect(() => based.apply(late.updateSince())).toThrow('on an up-to-date replica');
  });

  it.each([1, 2])(
    'accepts exactly the updates that a replica loaded from it accepts: %i',
    (undone) => {
      const [alice, bob] = [open(1), open(2)];
      const away = new Document({ replica: 5, schema, pruning });
      away.change(({ todos }) => todos.push({ title: 'mine', note: 'to be kept' }, { title: 'x' }));
      away.change(({ todos }) => todos.delete(1));
      exchange(alice, bob, away);
      const late = open(6, away.save());
      for (let step = 0; step < 9; step += 1) alice.change(({ votes }) => votes.add(1));
      exchange(alice, bob, away);
      // Both were omitted: one undoes pruned history, and the other never received it.
      expect(alice.prune(new Map([[2, bob.version()]]))).toBeGreaterThan(10);
      const loaded = open(7, alice.save());
      late.change(({ todos }) => todos.push({ title: 'late' }));
      for (let step = 0; step < undone; step += 1) away.undo();
      for (const each of [alice, loaded]) {
        const { value } = each;
        for (const other of [away, late]) {
          expect(codeOf(() => each.apply(other.updateSince(each.version())))).toBe(
            'CRDT_FORGOTTEN',
          );
        }
        expect(each.value).toBe(value);
        each.change(({ votes }) => votes.add(1));
      }
      exchange(alice, bob, loaded);
      expect(open(8, alice.save()).value).toEqual(bob.value);
      expect(open(8, loaded.save()).value).toEqual(bob.value);
    },
  );

  it('catches up offline replicas that have no local changes', () => {
    const { alice, bob } = aged();
    const old = open(5);
    old.apply(bob.updateSince(new Map(), 1));
    const [first] = old.value.todos;
    const key = old.keyOf(first as object);
    const path = ['todos', old.keyOf(old.value.todos[0]!), 'note'];
    const editor = new TextBinding(old as never, textFieldAt(old as never, path));
    const edits: TextEdit[][] = [];
    editor.takeEdits();
    old.onChange(() => void edits.push([...editor.takeEdits()]));
    const paths: unknown[] = [];
    old.onChange((change) => void paths.push(...change.paths));
    old.apply(alice.updateSince(old.version()));
    expect(old.value).toEqual(alice.value);
    expect(paths).toEqual([[]]);
    expect(old.canUndo).toBe(false);
    const found = alice.value.todos.find((item) => alice.keyOf(item) === key);
    expect(`${editor}`).toBe(found?.note ?? '');
    if (found === undefined) expect(edits).toEqual([[{ from: 0, to: 3, insert: '' }]]);
    old.change(({ votes }) => votes.add(1));
    exchange(alice, bob, old);
    expect(bob.value).toEqual(old.value);
  });

  it('aborts pruning when a concurrent undo reaches the pruned history', () => {
    const [alice, bob] = [open(1), open(2)];
    bob.change(({ todos }) => {
      for (let nth = 0; nth < 1000; nth += 1) todos.push({ title: `${nth}` });
    });
    exchange(alice, bob);
    for (let step = 0; step < 5; step += 1) alice.change(({ votes }) => votes.add(1));
    const own = { replica: 1, sequence: alice.edits };
    const slices = prune(partsOf(alice).commits, new Map([[3, alice.version()]]), own);
    for (let pause = 0; pause < 5; pause += 1) expect(slices.next().done).toBe(false);
    const undone = bob.undo();
    alice.apply(undone);
    expect(runToCompletion(slices)).toBe(0);
    bob.redo();
    exchange(alice, bob);
    expect(alice.value.todos).toHaveLength(1000);
    expect(open(4, alice.save()).value).toEqual(alice.value);
  });

  it('prunes after concurrent moves that would form a cycle', () => {
    const schema = { nodes: tree({ name: '' }) };
    const [alice, bob] = [1, 2].map(
      (replica) => new Document({ replica, schema, pruning, maxUndoSteps: 1 }),
    ) as [Document<typeof schema>, Document<typeof schema>];
    const share = (): void => {
      alice.apply(bob.updateSince(alice.version()));
      bob.apply(alice.updateSince(bob.version()));
    };
    alice.change(({ nodes }) => nodes.push({ name: 'a' }, { name: 'b' }));
    share();
    for (const [nth, each] of [alice, bob].entries()) {
      const moved = each.value.nodes[1 - nth] as (typeof each.value.nodes)[number];
      each.change(({ nodes }) => nodes.at(nth).children.move(moved, 0));
    }
    share();
    for (let step = 0; step < 5; step += 1) {
      for (const each of [alice, bob]) {
        each.change(({ nodes }) => {
          nodes.at(0).name = `${step}`;
        });
        share();
      }
    }
    expect(alice.prune(new Map([[2, bob.version()]]))).toBeGreaterThan(5);
    // On all replicas, the skipped move stays skipped when the other node moves away.
    const late = Document.load(alice.save(), { replica: 3, schema, pruning });
    const [inner] = late.value.nodes[0]?.children ?? [];
    late.change(({ nodes }) => nodes.move(inner as never, 0));
    for (const each of [alice, bob]) {
      each.apply(late.updateSince(each.version()));
      expect(each.value.nodes.map(({ name }) => name)).toEqual(['b', '4']);
      expect(each.value).toEqual(late.value);
    }
  });

  it('preserves anchors of visible characters', () => {
    const [alice, bob] = [open(1), open(2)];
    alice.change(({ todos }) => todos.push({ title: 'x', note: 'one two three' }));
    alice.change(({ todos }) => todos.at(0).note.delete(4, 4));
    exchange(alice, bob);
    const anchor = anchorAt(alice, ['todos', 0, 'note'], 4, 'right');
    for (let step = 0; step < 5; step += 1) alice.change(({ votes }) => votes.add(1));
    exchange(alice, bob);
    expect(alice.prune(new Map([[2, bob.version()]]))).toBeGreaterThan(10);
    const late = open(3, alice.save());
    expect(positionOf(late, anchor)).toEqual({ path: ['todos', 0, 'note'], position: 4 });
    late.change(({ todos }) => todos.at(0).note.insert(0, '> '));
    expect(positionOf(late, anchor)?.position).toBe(6);
    alice.apply(late.updateSince(alice.version()));
    expect(positionOf(alice, anchor)?.position).toBe(6);
  });

  it('continues under a new id after a replica id conflict, with all content in place', () => {
    const { alice } = aged();
    const [one, two] = [open(5, alice.save()), open(5, alice.save())];
    one.change(({ todos }) => todos.push({ title: 'from one' }));
    two.change(({ todos }) => todos.push({ title: 'from two' }));
    expect(codeOf(() => two.apply(one.updateSince(two.version())))).toBe('CRDT_REPLICA_TAKEN');
    two.change(({ todos }) => todos.at(0).note.insert(0, '!'));
    expect(codeOf(() => two.apply(one.updateSince()))).toBe('CRDT_REPLICA_TAKEN');
    const renewed = two.withNewReplicaId({ replica: 6 });
    renewed.apply(one.updateSince(renewed.version()));
    one.apply(renewed.updateSince(one.version()));
    expect(one.value).toEqual(renewed.value);
    const titles = one.value.todos.map(({ title }) => title);
    expect(titles).toEqual([...alice.value.todos.map(({ title }) => title), ...titles.slice(-2)]);
    expect(titles.slice(-2).sort()).toEqual(['from one', 'from two']);
  });

  it('is rejected with an error by a replica without `pruning`', () => {
    const { alice, bob } = aged();
    const plain = new Document({ replica: 9, schema });
    expect(codeOf(() => plain.apply(alice.updateSince()))).toBe('CRDT_FORMAT');
    expect(codeOf(() => Document.load(alice.save(), { replica: 9, schema }))).toBe('CRDT_FORMAT');
    expect(() => plain.prune(new Map())).toThrow(TypeError);
    plain.apply(bob.updateSince());
    expect(plain.value).toEqual(alice.value);
  });

  it('prunes repeatedly, and stays proportional to its value', () => {
    let alice = open(1);
    const sizes: number[] = [];
    for (let year = 0; year < 4; year += 1) {
      for (let day = 0; day < 100; day += 1) {
        alice.change(({ todos, tags }) => {
          todos.insert(0, { title: `${day}`, note: 'words that do not last' });
          if (todos.length > 5) todos.delete(5);
          tags.add(`${year}.${day}`);
          tags.delete(`${year}.${day}`);
        });
      }
      alice.prune(new Map());
      alice = open(1, alice.save());
      sizes.push(alice.save().length);
    }
    expect(alice.value.todos).toHaveLength(5);
    expect(Math.max(...sizes)).toBeLessThan(1.2 * Math.min(...sizes));
  });
});

describe('an adversarial history', () => {
  const inner = {
    title: '',
    count: counter(),
    note: richText({ bold: 'expand' }),
    items: list(''),
  };
  const strange = { ...inner, set: set(), map: map(inner), items: list(inner), tree: tree(inner) };

  it('has the same value after pruning', () => {
    let forgotten = 0;
    let taken = 0;
    for (let seed = 0; seed < 100; seed += 1) {
      const random = seededRandom(seed, 'strange histories');
      const strangers = [1, 2, 3].map((replica) => new Stranger(replica, random));
      const updates: Uint8Array[] = [];
      for (let step = 0; step < 20; step += 1) {
        const stranger = strangers[Math.floor(random() * 3)] as Stranger;
        updates.push(stranger.commit());
        if (random() < 0.5) for (const update of updates) stranger.apply(update);
      }
      const document = new Document({ replica: 4, schema: strange, pruning, maxUndoSteps: 1 });
      for (const update of updates) codeOf(() => document.apply(update));
      for (let last = 0; last < 3; last += 1) document.change((draft) => draft.count.add(1));
      const all = document.updateSince();
      forgotten += document.prune(new Map());
      const again = Document.load(document.save(), { replica: 5, schema: strange, pruning });
      expect(again.value, `seed ${seed}`).toEqual(document.value);
      // Both replicas must accept or reject each later update alike.
      for (let replica = 10; replica < 20; replica += 1) {
        const stranger = new Stranger(replica, random);
        if (random() < 0.9) stranger.apply(all);
        const update = stranger.commit();
        const [code, other] = [document, again].map((each) => codeOf(() => each.apply(update)));
        expect(code, `seed ${seed}`).toBe(other);
        if (code === undefined) taken += 1;
      }
      expect(again.value, `seed ${seed}`).toEqual(document.value);
      const last = Document.load(document.save(), { replica: 6, schema: strange, pruning });
      expect(last.value, `seed ${seed}`).toEqual(document.value);
    }
    expect(forgotten).toBeGreaterThan(1000);
    expect(taken).toBeGreaterThan(10);
    expect(taken).toBeLessThan(500);
  });

  it('is rejected without harm if its snapshot is corrupt', () => {
    const { alice } = aged();
    const whole = alice.updateSince();
    const codes = new Map<string, number>();
    for (let seed = 0; seed < 400; seed += 1) {
      const random = seededRandom(seed, 'damaged bases');
      const bytes = whole.slice();
      for (let left = 1 + Math.floor(random() * 3); left > 0; left -= 1) {
        bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 256);
      }
      const document = open(9);
      const code = codeOf(() => document.apply(bytes)) ?? 'taken';
      codes.set(code, (codes.get(code) ?? 0) + 1);
      // The resulting document must be readable, editable and savable.
      JSON.stringify(document.value);
      document.change(({ todos }) => todos.push({ title: 'mine' }));
      expect(open(8, document.save()).value).toEqual(document.value);
    }
    expect(codes.get('CRDT_MALFORMED')).toBeGreaterThan(80);
  });
});
