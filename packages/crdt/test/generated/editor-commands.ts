/** A ProseMirror schema with lists and tables, random content for it, and the commands of a user. */
import {
  baseKeymap,
  joinTextblockBackward,
  joinUp,
  lift,
  setBlockType,
  toggleMark,
  wrapIn,
} from '@tiptap/pm/commands';
import { liftListItem, sinkListItem, splitListItem, wrapInList } from '@tiptap/pm/schema-list';
import { Fragment, type Node, Schema, Slice } from 'prosemirror-model';
import { type Command, type EditorState, TextSelection, type Transaction } from 'prosemirror-state';
import {
  addColumnAfter,
  addRowBefore,
  deleteColumn,
  deleteRow,
  tableNodes,
} from 'prosemirror-tables';
import type { Choices } from './choices.ts';

export const editorSchema: Schema = new Schema({
  nodes: {
    doc: { content: 'block+' },
    p: { group: 'block', content: 'text*' },
    heading: { group: 'block', content: 'text*' },
    quote: { group: 'block', content: 'block+' },
    rule: { group: 'block' },
    list: { group: 'block', content: 'item+' },
    item: { content: 'p block*' },
    ...tableNodes({ tableGroup: 'block', cellContent: 'p+', cellAttributes: {} }),
    text: {},
  },
  marks: { bold: {}, link: { inclusive: false } },
});
const { nodes, marks } = editorSchema;

export function randomBlocks(choose: Choices): Node[] {
  const parent = (type: string, count: number, child: () => Node) => (): Node =>
    editorSchema.node(type, null, Array.from({ length: count }, child));
  const line = (): Node =>
    editorSchema.node('p', null, choose.oneIn(3) ? [] : editorSchema.text(choose.word()));
  const others = [
    parent('rule', 0, line),
    parent('quote', 2, line),
    parent('list', 2, parent('item', 1, line)),
    parent('table', 2, parent('table_row', 2, parent('table_cell', 1, line))),
  ];
  return choose.several(1, 5, () => (choose.oneIn(4) ? choose.of(others)() : line()));
}

/** Returns the transaction of a command, or undefined if it does not apply to the selection. */
type UserCommand = (state: EditorState, choose: Choices) => Transaction | undefined;

/** Runs a command with the caret at the start, at the end or anywhere in a block, or with a range. */
function at(place: 'start' | 'end' | 'caret' | 'range', command: UserCommand): UserCommand {
  return (state, choose) => {
    const { doc } = state;
    const lines = blocksOf(doc).filter(({ node }) => node.isTextblock);
    if (lines.length === 0) return undefined;
    const { node, position } = choose.of(lines);
    const { size } = node.content;
    const offset = { start: 0, end: size, caret: choose.upTo(size), range: choose.upTo(size) }[
      place
    ];
    const from = position + 1 + offset;
    const to = place === 'range' ? Math.min(from + choose.upTo(10), doc.content.size) : from;
    const selection = TextSelection.between(doc.resolve(from), doc.resolve(to));
    return command(state.apply(state.tr.setSelection(selection)), choose);
  };
}

function standard(command: Command): UserCommand {
  return (state) => {
    let made: Transaction | undefined;
    command(state, (change) => {
      made = change;
    });
    return made;
  };
}

function blocksOf(doc: Node): { node: Node; position: number }[] {
  const blocks: { node: Node; position: number }[] = [];
  doc.descendants((node, position) => {
    if (node.type.isInGroup('block')) blocks.push({ node, position });
  });
  return blocks;
}

const drag: UserCommand = ({ doc, tr }, choose) => {
  const { node, position } = choose.of(blocksOf(doc));
  tr.delete(position, position + node.nodeSize);
  const target = choose.of(blocksOf(tr.doc));
  return tr.insert(target.position + choose.of([0, target.node.nodeSize]), node);
};

const paste: UserCommand = ({ tr }, choose) => {
  const blocks = Fragment.from(randomBlocks(choose));
  return tr.replaceSelection(
    choose.oneIn(2) ? Slice.maxOpen(blocks, false) : new Slice(blocks, 0, 0),
  );
};

export const COMMON_COMMANDS: Readonly<Record<string, UserCommand>> = {
  type: at('caret', ({ tr }, choose) => tr.insertText(choose.word())),
  enter: at('caret', standard(baseKeymap.Enter!)),
  backspace: at('start', standard(baseKeymap.Backspace!)),
  join: at('start', standard(joinTextblockBackward)),
  drag,
};

export const COMMANDS: Readonly<Record<string, UserCommand>> = {
  ...COMMON_COMMANDS,
  delete: at('end', standard(baseKeymap.Delete!)),
  cut: at('range', ({ tr }) => tr.deleteSelection()),
  paste: at('range', paste),
  bold: at('range', standard(toggleMark(marks.bold!))),
  link: at('range', standard(toggleMark(marks.link!))),
  heading: at('range', standard(setBlockType(nodes.heading!))),
  quote: at('range', standard(wrapIn(nodes.quote!))),
  lift: at('caret', standard(lift)),
  joinUp: at('caret', standard(joinUp)),
  list: at('range', standard(wrapInList(nodes.list!))),
  splitItem: at('caret', standard(splitListItem(nodes.item!))),
  indent: at('caret', standard(sinkListItem(nodes.item!))),
  outdent: at('caret', standard(liftListItem(nodes.item!))),
  addRow: at('caret', standard(addRowBefore)),
  addColumn: at('caret', standard(addColumnAfter)),
  deleteRow: at('caret', standard(deleteRow)),
  deleteColumn: at('caret', standard(deleteColumn)),
};
