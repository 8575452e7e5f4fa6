/** The editing commands behind keys and toolbar buttons. */
import {
  baseKeymap,
  chainCommands,
  joinTextblockBackward,
  splitBlockAs,
  toggleMark,
} from 'prosemirror-commands';
import { InputRule, inputRules, undoInputRule } from 'prosemirror-inputrules';
import { keymap } from 'prosemirror-keymap';
import { type Command, type Plugin, TextSelection } from 'prosemirror-state';
import type { LineKind, MarkName } from '../../../src/notebook.ts';
import { editLink, followingLinks } from './links.ts';
import { nodes, startOf } from './note-nodes.ts';
import { stoppingAtTables } from './tables.ts';
import { joinTitle } from './title.ts';

const line = nodes.nodes.line;

export function toggle(name: MarkName): Command {
  return name === 'link' ? editLink : toggleMark(nodes.marks[name]);
}

/** Makes the selected lines of this kind, or plain text if they are. */
export function become(kind: LineKind): Command {
  return (state, dispatch) => {
    const { $from, $to } = state.selection;
    const [first, last] = [Math.max($from.index(0), 1), $to.index(0)];
    // In the title, apply the kind to the line that the user writes next.
    if (last === 0) return writeBelowTitle(kind)(state, dispatch);

    const chosen = [...state.doc.children.entries()]
      .slice(first, last + 1)
      .filter(([, { type }]) => type === line);
    if (chosen.length === 0) return false;
    const next = chosen.every(([, { attrs }]) => attrs.kind === kind) ? 'text' : kind;
    const change = state.tr;
    for (const [index] of chosen) {
      change.setNodeMarkup(startOf(state.doc, index), null, { kind: next, done: false });
    }
    dispatch?.(change);
    return true;
  };
}

function writeBelowTitle(kind: LineKind): Command {
  return ({ doc, tr }, dispatch) => {
    const position = startOf(doc, 1);
    const below = doc.maybeChild(1);
    if (below?.content.size === 0) tr.setNodeMarkup(position, null, { kind, done: false });
    else tr.insert(position, line.create({ kind }));
    dispatch?.(tr.setSelection(TextSelection.create(tr.doc, position + 1)));
    return true;
  };
}

export const tickOff: Command = (state, dispatch) => {
  const { $head } = state.selection;
  if ($head.parent.attrs.kind !== 'task') return false;
  dispatch?.(state.tr.setNodeAttribute($head.before(1), 'done', !$head.parent.attrs.done));
  return true;
};

/** Enter at the start of a line inserts an empty line above, so the text keeps its identity. */
const openLineAbove: Command = ({ selection, tr }, dispatch) => {
  const { $head, empty } = selection;
  const { parent, parentOffset } = $head;
  if (!empty || parent.type !== line || parentOffset > 0 || parent.content.size === 0) return false;
  const { kind } = parent.attrs;
  dispatch?.(tr.insert($head.before(1), line.create({ kind: kind === 'heading' ? 'text' : kind })));
  return true;
};

const becomeText: Command = ({ selection, tr }, dispatch) => {
  const { $head, empty } = selection;
  const { type, attrs } = $head.parent;
  if (!empty || $head.parentOffset > 0 || type !== line || attrs.kind === 'text') return false;
  dispatch?.(tr.setNodeMarkup($head.before(1), null, { kind: 'text' }));
  return true;
};

/** Enter behind the title goes to the empty line that is there already. */
const leaveTitle: Command = ({ doc, selection, tr }, dispatch) => {
  const { $head, empty } = selection;
  const isBehind = $head.index(0) === 0 && $head.parentOffset === $head.parent.content.size;
  if (!empty || !isBehind || doc.child(1).content.size > 0) return false;
  dispatch?.(tr.setSelection(TextSelection.create(doc, startOf(doc, 1) + 1)).scrollIntoView());
  return true;
};

/** Enter in an empty item ends the list. */
const endList: Command = (state, dispatch) =>
  state.selection.$head.parent.content.size === 0 && becomeText(state, dispatch);

/** Backspace below an empty line takes that line away, and leaves the one with words. */
const removeEmptyAbove: Command = ({ doc, selection, tr }, dispatch) => {
  const { $head, empty } = selection;
  const above = doc.maybeChild($head.index(0) - 1);
  const isAtStart = empty && $head.parent.type === line && $head.parentOffset === 0;
  if (!isAtStart || above?.type !== line || above.content.size > 0) return false;
  const position = $head.before(1);
  dispatch?.(tr.delete(position - above.nodeSize, position).scrollIntoView());
  return true;
};

const splitLine = splitBlockAs((node) => {
  if (node.type === nodes.nodes.cell_line) return { type: node.type };
  const { kind = 'text' } = node.attrs;
  return { type: line, attrs: { kind: kind === 'heading' ? 'text' : kind, done: false } };
});

const breakLine: Command = ({ selection, tr }, dispatch) => {
  const { type } = selection.$head.parent;
  if (type !== line && type !== nodes.nodes.cell_line) return false;
  dispatch?.(tr.insertText('\n').scrollIntoView());
  return true;
};

/** Prefixes that turn a line into a list item or heading as they are typed. */
const STARTS: readonly [RegExp, LineKind][] = [
  [/^\s*#{1,3}\s$/, 'heading'],
  [/^\s*[-*•]\s$/, 'bullet'],
  [/^\s*1[.)]\s$/, 'number'],
  [/^\s*\[\s?\]\s$/, 'task'],
];

export function writing(own: Readonly<Record<string, Command>>): Plugin[] {
  const rules = STARTS.map(
    ([pattern, kind]) =>
      new InputRule(pattern, ({ doc, tr }, _match, start, end) => {
        const $start = doc.resolve(start);
        if ($start.parent.type !== line || $start.parent.attrs.kind === kind) return null;
        return tr.delete(start, end).setNodeMarkup($start.before(1), null, { kind });
      }),
  );
  return [
    inputRules({ rules }),
    keymap({
      ...own,
      'Mod-b': toggle('bold'),
      'Mod-i': toggle('italic'),
      'Mod-k': editLink,
      'Mod-Enter': tickOff,
      'Shift-Enter': breakLine,
      Enter: chainCommands(leaveTitle, endList, openLineAbove, splitLine),
      Backspace: chainCommands(
        undoInputRule,
        becomeText,
        removeEmptyAbove,
        joinTitle('Backspace'),
        joinTextblockBackward,
      ),
      Delete: joinTitle('Delete'),
    }),
    stoppingAtTables,
    keymap(baseKeymap),
    followingLinks,
  ];
}
