/** What a replica saves after pruning, or after a failed edit, can be loaded and has its content. */
import { expect, it } from 'vitest';
import { Document, list, map, pruning, richText, text } from '../../src/document.ts';
import type { Plain } from '../../src/encoding/plain.ts';

const card = { title: '' };
const schema = {
  title: '',
  note: text(),
  essay: richText({ link: 'none' }),
  columns: map(list(card)),
};
const open = (replica = 1) => new Document({ replica, schema, pruning });
const reloaded = (document: Document<typeof schema>) =>
  Document.load(document.save(), { replica: 9, schema, pruning });

function pruneAlone(document: Document<typeof schema>): void {
  document.clearUndo();
  expect(document.prune(new Map())).toBeGreaterThan(0);
}

it("pruning keeps the lists in a map, and the map's size", () => {
  const board = open();
  board.change(({ columns }) => columns.set('todo', [{ title: 'a' }]));
  board.change(({ columns }) => columns.set('undone', []));
  board.undo();
  pruneAlone(board);
  expect(reloaded(board).value).toEqual(board.value);
  reloaded(board).change(({ columns }) => expect(columns.size).toBe(1));
});

it('an edit that refers to pruned content is rolled back', () => {
  const board = open();
  board.change(({ columns }) => columns.set('old', [{ title: 'a' }]));
  const stale = board.value.columns.old![0]!;
  board.change(({ columns }) => columns.delete('old'));
  pruneAlone(board);
  expect(() => board.change(({ columns }) => columns.getOrInsert('new').move(stale, 0))).toThrow(
    expect.objectContaining({ code: 'CRDT_FORGOTTEN' }),
  );
  expect(reloaded(board).value.columns).toEqual({});
});

it('a mark that is nested too deeply to encode is rolled back', () => {
  const page = open();
  page.change(({ essay }) => essay.insert(0, 'a'));
  const value = Array.from({ length: 64 }).reduce<Plain>((inner) => [inner], 0);
  expect(() => page.change(({ essay }) => essay.mark(0, 1, 'link', value))).toThrow('deeper');
  expect(reloaded(page).value.essay).toEqual([{ text: 'a', marks: {} }]);
});

it.each([true, false])(
  'a peer prunes deleted text after clearUndo and a long edit (undoable: %s)',
  (undoable) => {
    const author = open(1);
    const peer = open(2);
    peer.apply(author.change(({ note }) => note.set('my password'), { undoable }));
    peer.apply(author.change(({ note }) => note.set(''), { undoable }));
    author.clearUndo();
    peer.apply(author.change(({ note }) => note.set('Some words. '.repeat(20))));
    peer.prune(new Map([[1, author.version()]]));
    expect(Buffer.from(peer.updateSince()).includes('password')).toBe(false);
  },
);

it('a peer keeps what a replica can undo after withNewReplicaId', () => {
  const original = open(1);
  original.change(({ note }) => note.set('Some words. '.repeat(20)));
  const twin = Document.load(original.save(), { replica: 1, schema, pruning });
  twin.change((draft) => (draft.title = 'twin'));
  const taken = original.change((draft) => (draft.title = 'original'));
  expect(() => twin.apply(taken)).toThrow(expect.objectContaining({ code: 'CRDT_REPLICA_TAKEN' }));

  const author = twin.withNewReplicaId({ replica: 2 });
  author.change(({ note }) => note.set(''));
  const peer = reloaded(author);
  expect(peer.prune(new Map([[2, author.version()]]))).toBeGreaterThan(0);
  const restarted = reloaded(peer);
  restarted.apply(author.undo());
  expect(restarted.value).toEqual(author.value);
});
