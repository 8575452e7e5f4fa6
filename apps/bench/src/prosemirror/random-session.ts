/**
 * A seeded editing session: three `EditorView`s run random commands, undo and redo, and exchange
 * updates in random pairs, so that each is partitioned from the others for a while. The benchmark
 * and the property test of `@ds/crdt/prosemirror` run the same sessions.
 *
 * Every typed character is unique. It may be missing at the end only if some user's command removed
 * it from that user's editor, or if its author undid it.
 */
import type { Node, NodeType } from 'prosemirror-model';
import type { Command, Transaction } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import type { Kit, Replica } from './editor-kit.ts';

export interface Outcome {
  readonly typed: number;
  readonly lost: number;
  readonly duplicated: number;
  /** Local commands after which the editor showed something other than their result. */
  readonly altered: number;
  readonly hasConverged: boolean;
  readonly isValid: boolean;
}

const STEPS = 60;
const FIRST_CHARACTER = 0x4e00;

export async function runSession<R extends Replica>(
  kit: Kit,
  open: (id: number) => R,
  seed: number,
): Promise<Outcome> {
  const { schema, state, view } = kit;
  let random = Math.imul(seed + 1, 0x9e3779b1);
  const below = (count: number): number => {
    random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((random / 2 ** 32) * count);
  };
  const authors = new Map<string, number>();
  const removed = new Set<string>();
  let [author, altered, timeMs] = [0, 0, 0];
  const word = (): string =>
    Array.from({ length: 1 + below(4) }, () => {
      const character = String.fromCharCode(FIRST_CHARACTER + authors.size);
      authors.set(character, author);
      return character;
    }).join('');
  const users = [1, 2, 3].map((id) => {
    const replica = open(id);
    const editor = new view.EditorView(document.createElement('div'), {
      state: state.EditorState.create({ schema, plugins: replica.plugins }),
      // The DOM has no layout to scroll.
      handleScrollToSelection: () => true,
    });
    return { replica, editor };
  });
  type User = (typeof users)[number];
  const send = (from: User, to: User): void => to.replica.apply(from.replica.updateFor(to.replica));
  const syncAll = (): void => {
    for (let round = 0; round < 3; round += 1) {
      for (const from of users) for (const to of users) if (from !== to) send(from, to);
    }
  };
  const commands = commandsOf(kit, word, below);
  try {
    await Promise.resolve();
    const first = users[0] as User;
    const { tr } = first.editor.state;
    first.editor.dispatch(tr.replaceWith(0, tr.doc.content.size, initialBlocks(kit, word)));
    first.replica.clearUndo();
    syncAll();
    for (let step = 0; step < STEPS; step += 1) {
      author = below(users.length);
      const user = users[author] as User;
      const { editor, replica } = user;
      const before = editor.state.doc.textContent;
      const isUndo = below(8) === 0;
      if (isUndo)
        (below(3) === 0 ? replica.redo : replica.undo)(editor.state, editor.dispatch, editor);
      else {
        select(kit, editor, below);
        commands[below(commands.length)]?.(editor.state, (change: Transaction) => {
          // prosemirror-tables creates invalid rows in a table whose rows differ in length.
          if (!isValid(change.doc)) return;
          editor.dispatch(change.setTime((timeMs += 1_000)));
          if (!editor.state.doc.eq(change.doc)) altered += 1;
        });
      }
      // y-prosemirror throws if a remote change deletes a selected node, so leave a text selection.
      select(kit, editor, below);
      const after = new Set(editor.state.doc.textContent);
      for (const each of before) {
        if (!after.has(each) && (!isUndo || authors.get(each) === author)) removed.add(each);
      }
      if (below(4) === 0) send(user, users[(author + 1 + below(2)) % users.length] as User);
    }
    syncAll();
    const docs = users.map(({ editor }) => editor.state.doc);
    const { textContent } = first.editor.state.doc;
    const counts = [...authors.keys()].map(
      (each) => [each, textContent.split(each).length - 1] as const,
    );
    return {
      typed: authors.size,
      lost: counts.filter(([each, count]) => count === 0 && !removed.has(each)).length,
      duplicated: counts.filter(([, count]) => count > 1).length,
      altered,
      hasConverged: docs.every((doc) => doc.eq(first.editor.state.doc)),
      isValid: docs.every(isValid),
    };
  } finally {
    for (const { editor } of users) editor.destroy();
  }
}

function isValid(node: Node): boolean {
  return node.type.validContent(node.content) && node.children.every(isValid);
}

function select({ state }: Kit, editor: EditorView, below: (count: number) => number): void {
  const { doc, tr } = editor.state;
  const from = below(doc.content.size + 1);
  const to = below(4) === 0 ? Math.min(from + below(12), doc.content.size) : from;
  editor.dispatch(tr.setSelection(state.TextSelection.between(doc.resolve(from), doc.resolve(to))));
}

function initialBlocks({ schema }: Kit, word: () => string): Node[] {
  const paragraph = (): Node => schema.node('paragraph', null, schema.text(word() + word()));
  const two = (name: string, inner: () => Node): Node =>
    schema.node(name, null, [inner(), inner()]);
  const cell = (): Node => schema.node('table_cell', null, paragraph());
  return [
    paragraph(),
    paragraph(),
    two('bullet_list', () => schema.node('list_item', null, paragraph())),
    two('table', () => two('table_row', cell)),
    paragraph(),
  ];
}

function commandsOf(kit: Kit, word: () => string, below: (count: number) => number): Command[] {
  const { schema, commands, lists, tables, state } = kit;
  const type = (name: string): NodeType => schema.nodes[name] as NodeType;
  const item = type('list_item');
  const edit =
    (make: (change: Transaction) => Transaction): Command =>
    ({ tr }, dispatch) => {
      dispatch?.(make(tr));
      return true;
    };
  const atStart =
    (command: Command): Command =>
    (editor, dispatch) => {
      const { $from } = editor.selection;
      const start = state.Selection.near(editor.doc.resolve($from.start()));
      return command(editor.apply(editor.tr.setSelection(start)), dispatch);
    };
  const typing = edit((tr) => tr.insertText(word()));
  const enter = commands.chainCommands(
    lists.splitListItem(item),
    commands.baseKeymap.Enter as Command,
  );
  const backspace = atStart(commands.joinBackward);
  const changeListType = edit((tr) => {
    const { $from } = tr.selection;
    const list = $from.depth > 2 ? $from.node(-2).type.name : '';
    const other = list === 'bullet_list' ? 'ordered_list' : 'bullet_list';
    return list.endsWith('_list') ? tr.setNodeMarkup($from.before(-2), type(other)) : tr;
  });
  const drag = edit((tr) => {
    const { $from } = tr.selection;
    if ($from.depth === 0 || tr.doc.childCount < 2) return tr;
    tr.delete($from.before(1), $from.after(1));
    return tr.insert(tr.doc.resolve(0).posAtIndex(below(tr.doc.childCount + 1)), $from.node(1));
  });
  return [
    ...Array.from({ length: 9 }, () => typing),
    ...[enter, enter, enter, backspace, backspace, backspace, changeListType, drag],
    commands.deleteSelection,
    commands.wrapIn(type('blockquote')),
    commands.lift,
    commands.setBlockType(type('heading'), { level: 2 }),
    commands.setBlockType(type('code_block')),
    ...Object.values(schema.marks).map((mark) => commands.toggleMark(mark, { href: '/a' })),
    lists.wrapInList(type('bullet_list')),
    lists.sinkListItem(item),
    lists.liftListItem(item),
    ...[tables.addRowAfter, tables.addColumnAfter, tables.deleteRow, tables.deleteColumn],
    edit((tr) => tr.replaceSelectionWith(type('hard_break').create())),
    edit((tr) => tr.replaceSelectionWith(type('horizontal_rule').create())),
  ];
}
