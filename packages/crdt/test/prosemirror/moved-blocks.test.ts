/** Moves of the blocks that drafts create, whose delimiters are implicit. */
import { readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { anchorAt, Document, mergeUpdates, positionOf } from '../../src/document.ts';
import { Layout } from '../../src/editors/prosemirror/reading/layout.ts';
import { LAST } from '../../src/editors/prosemirror/sequence/sequence.ts';
import { SequenceWriter } from '../../src/editors/prosemirror/writing/sequence-writer.ts';
import { content } from '../../src/prosemirror.ts';
import { type Edit, p, schema, User } from './user.ts';

async function open(saved?: Uint8Array): Promise<User> {
  const user = new User(9, schema, [], saved);
  await Promise.resolve();
  return user;
}

async function drafted(...texts: readonly string[]): Promise<User> {
  const user = await open();
  user.document.change(({ body }) => body.push(...texts.map((text) => ({ type: 'p', text }))));
  return user;
}

const dragFirstToEnd: Edit = (tr) => {
  const first = tr.doc.child(0);
  return tr.delete(0, first.nodeSize).insert(tr.doc.content.size, first);
};

const reloaded = async ({ document }: User): Promise<string> => (await open(document.save())).shown;

it('a block that was joined with a blank one can be dragged, and the drag undone', async () => {
  const user = await drafted('a', '', 'b');
  user.edit((tr) => tr.join(3));
  user.edit(dragFirstToEnd);
  expect(await reloaded(user)).toBe('p("b") p("a")');
  user.undo();
  expect(await reloaded(user)).toBe('p("a") p("b")');
});

it('an anchor in two joined blank lines resolves', async () => {
  const user = await drafted('a', '');
  user.edit((tr) => tr.delete(1, 4));
  const path = ['body', 0, 'text'];
  expect(positionOf(user.document, anchorAt(user.document, path, 0))).toEqual({
    path,
    position: 0,
  });
});

it('a listener gets the paths of restructured content without a parse of the field', async () => {
  const user = await drafted('a', 'b', 'c');
  user.edit((tr) => tr.join(3));
  const schemas = { body: content(schema) };
  const follower = Document.load(user.document.save(), { replica: 1, schema: schemas });
  expect(follower.value.body).toHaveLength(2);
  const paths = new Set<string>();
  follower.onChange((change) => paths.add(change.paths.at(-1)!.join()));
  const update = vi.spyOn(Layout.prototype, 'update');
  onTestFinished(() => update.mockRestore());

  const edits: Edit[] = [(tr) => tr.split(6), (tr) => tr.setNodeAttribute(7, 'align', 'right')];
  for (const edit of edits) {
    user.edit(edit);
    update.mockClear();
    follower.apply(user.document.updateSince(follower.version()));
    expect(update.mock.calls).toHaveLength(0);
  }
  expect([...paths]).toEqual(['body']);
});

it('pruning keeps the end of a moved block whose last character was deleted', async () => {
  const user = await drafted('a', 'bc', 'd', 'e');
  user.edit((tr) => tr.delete(3, 7).insert(9, tr.before.child(1)));
  user.edit((tr) => tr.delete(11, 12));
  user.edit((tr) => tr.join(3));
  user.document.clearUndo();
  expect(user.document.prune(new Map())).toBeGreaterThan(0);
  expect(await reloaded(user)).toBe('p("ad") p("e") p("b")');
});

it('an edit with an invalid reference is taken back and reported, and later edits are saved', async () => {
  const user = await drafted('a', 'b');
  const move = vi.spyOn(SequenceWriter.prototype, 'move');
  onTestFinished(() => move.mockRestore());
  move.mockImplementation(function (this: SequenceWriter, _, after) {
    const { item, key } = this.insert(after, 'half an edit').strand;
    const gap = { element: LAST, isBefore: true };
    this.transaction.mark(item, key, { name: 'bold', value: true, from: gap, to: gap });
    return after;
  });

  expect(() => user.edit(dragFirstToEnd)).toThrow('invalid event id');
  user.edit((tr) => tr.insertText('!', 2));
  expect([user.shown, await reloaded(user)]).toEqual(['p("a!") p("b")', 'p("a!") p("b")']);
});

const golden = JSON.parse(
  readFileSync(new URL('../golden/invalid-mark-0.10.0.json', import.meta.url), 'utf8'),
);

// Each was recorded from a join, a drag of "Agenda" to the end, and two insertions.
describe.each([
  ['whole', 'p("Later work: Notes") p("Agenda")'],
  // Here the drag threw, so its next commit reverts it.
  ['pruned', 'p("Agenda") p("Later work: Notes")'],
])('the invalid mark of 0.10.0 in a %s history', (name, expected) => {
  const updates: Uint8Array[] = golden[name].updates.map((hex: string) =>
    Uint8Array.from(Buffer.from(hex, 'hex')),
  );

  it('is repaired in a saved document, which can then be pruned', async () => {
    const user = await open(Buffer.from(golden[name].saved, 'hex'));
    expect(user.shown).toBe(expected);
    expect(user.document.prune(new Map())).toBeGreaterThan(0);
    expect(await reloaded(user)).toBe(expected);
  });

  it.each<[string, () => Uint8Array[]]>([
    ['repeated', () => [...updates, ...updates]],
    ['reordered', () => [updates[0]!, ...updates.toReversed()]],
    ['merged', () => [mergeUpdates(updates)]],
  ])('is repaired in %s updates', async (_, arriving) => {
    const user = await open();
    for (const update of arriving()) user.document.apply(update);
    expect([user.shown, await reloaded(user)]).toEqual([expected, expected]);
  });
});

it('a move and a new container survive a change of the replica id', async () => {
  const user = await drafted('a', 'b');
  const twin = await open(user.document.save());
  const version = twin.document.version();
  twin.edit((tr) => tr.insertText('x', 1));
  user.edit(dragFirstToEnd);
  user.edit((tr) => tr.insert(0, schema.node('quote', null, p('c'))));
  expect(() => user.document.apply(twin.document.updateSince(version))).toThrow(
    expect.objectContaining({ code: 'CRDT_REPLICA_TAKEN' }),
  );

  twin.document.apply(user.document.withNewReplicaId({ replica: 10 }).updateSince(version));
  expect(twin.shown).toBe('quote(p("c")) p("b") p("xa")');
});
