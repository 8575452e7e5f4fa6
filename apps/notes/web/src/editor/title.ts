/**
 * Edits across the end of the title. A note has at least one line, so where an edit removes the last one,
 * ProseMirror adds an empty line, and would put the cursor there or refuse the edit.
 */
import type { Fragment, Slice } from 'prosemirror-model';
import { AllSelection, type Command, Plugin, Selection, TextSelection } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import { isUnwritten, nodes, startOf } from './note-nodes.ts';

const { line } = nodes.nodes;

/** Joins the first line to the title: with Delete before their boundary, or with Backspace after it. */
export function joinTitle(key: 'Delete' | 'Backspace'): Command {
  return ({ doc, selection, tr }, dispatch) => {
    const boundary = startOf(doc, 1);
    const first = doc.child(1);
    const isAtBoundary = selection.head === (key === 'Delete' ? boundary - 1 : boundary + 1);
    if (!selection.empty || !isAtBoundary || first.type !== line) return false;
    if (doc.childCount === 2) tr.insert(doc.content.size, line.create());
    // A title has no marks.
    tr.removeMark(boundary, boundary + first.nodeSize).join(boundary);
    dispatch?.(tr.setSelection(TextSelection.create(tr.doc, boundary - 1)).scrollIntoView());
    return true;
  };
}

/** Typing over a selection that begins in the title continues in the title. */
function typeInTitle(view: EditorView, _from: number, _to: number, text: string): boolean {
  const { selection, tr } = view.state;
  const { $from, $to } = selection;
  if ($from.index(0) > 0 || $to.index(0) === 0) return false;
  const at = Math.max($from.pos, 1);
  tr.deleteSelection().insertText(text, at);
  view.dispatch(tr.setSelection(TextSelection.create(tr.doc, at + text.length)).scrollIntoView());
  return true;
}

/**
 * The first pasted line continues the title if the selection begins there and reaches below it. A heading
 * also fills an empty title, as when a whole note is pasted.
 */
function pasteInTitle(view: EditorView, _event: ClipboardEvent, { content }: Slice): boolean {
  const { selection, tr } = view.state;
  const { $from, $to } = selection;
  const first = content.firstChild;
  if ($from.index(0) > 0 || !(first?.isText || first?.isTextblock)) return false;

  const at = Math.max($from.pos, 1);
  const fits = $to.index(0) > 0 || (first.attrs.kind === 'heading' && at === 1);
  // Text that follows the selection would end up before the other pasted lines.
  const isAtEnd = at === startOf(tr.deleteSelection().doc, 1) - 1;
  if (!fits || !isAtEnd) return false;

  const firstEnd = endOfFirstLine(content);
  tr.insertText(content.textBetween(0, firstEnd), at);
  const lines = content.cut(firstEnd);
  const start = startOf(tr.doc, 1);
  const replacesBlank = lines.size > 0 && isUnwritten(tr.doc);
  tr.replaceWith(start, replacesBlank ? tr.doc.content.size : start, lines);
  tr.setSelection(Selection.near(tr.doc.resolve(start + lines.size), -1));
  view.dispatch(tr.setMeta('uiEvent', 'paste').scrollIntoView());
  return true;
}

/**
 * After Ctrl+A the selection begins before the title. ProseMirror would then parse pasted words for
 * that place, and split them into a title and a line where their formatting changes.
 */
function selectTextOnly({ state: { doc, selection, tr }, dispatch }: EditorView): void {
  if (!(selection instanceof AllSelection)) return;
  dispatch(tr.setSelection(TextSelection.create(doc, 1, doc.content.size - 1)));
}

/** Words that were copied from within a line arrive without a node around them. */
function endOfFirstLine({ content }: Fragment): number {
  let end = 0;
  for (const { isText, nodeSize } of content) {
    if (!isText) return end || nodeSize;
    end += nodeSize;
  }
  return end;
}

export const editingTitle: Plugin = new Plugin({
  props: {
    handleTextInput: typeInTitle,
    handlePaste: pasteInTitle,
    handleDOMEvents: { paste: selectTextOnly },
  },
});
