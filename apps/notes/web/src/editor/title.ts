/**
 * Edits across the end of the title. A note has at least one line, so where an edit removes the last one,
 * ProseMirror adds an empty line, and would put the cursor there or refuse the edit.
 */
import type { Slice } from 'prosemirror-model';
import { type Command, Plugin, Selection, TextSelection } from 'prosemirror-state';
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

/** A heading that is pasted into an empty title becomes the title, as when a whole note is pasted. */
function pasteTitle(view: EditorView, _event: ClipboardEvent, { content }: Slice): boolean {
  const heading = content.firstChild;
  if (heading?.attrs.kind !== 'heading' || view.state.selection.$from.index(0) > 0) return false;
  const tr = view.state.tr.deleteSelection();
  if (tr.doc.child(0).content.size > 0) return false;

  tr.insertText(heading.textContent, 1);
  const lines = content.cut(heading.nodeSize);
  const start = startOf(tr.doc, 1);
  const replacesBlank = lines.size > 0 && isUnwritten(tr.doc);
  tr.replaceWith(start, replacesBlank ? tr.doc.content.size : start, lines);
  tr.setSelection(Selection.near(tr.doc.resolve(start + lines.size), -1));
  view.dispatch(tr.setMeta('uiEvent', 'paste').scrollIntoView());
  return true;
}

export const editingTitle: Plugin = new Plugin({
  props: { handleTextInput: typeInTitle, handlePaste: pasteTitle },
});
