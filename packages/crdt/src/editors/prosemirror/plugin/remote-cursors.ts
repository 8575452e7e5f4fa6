/**
 * Draws the cursors and selections of remote users as ProseMirror decorations, with name and colour.
 * The binding passes cursors whose positions are resolved, and whose colours are validated
 * (../../remote-cursors.ts).
 */
import type { Node } from 'prosemirror-model';
import { Decoration, DecorationSet } from 'prosemirror-view';
import type { Cursor } from '../../remote-cursors.ts';

export const NO_CURSORS: DecorationSet = DecorationSet.empty;

const CURSOR = 'margin: 0 -1px; position: relative; pointer-events: none';
const NAME = [
  'border-radius: 3px; bottom: 100%; color: white; font: 11px sans-serif; left: -1px',
  'padding: 1px 4px; position: absolute; user-select: none; white-space: nowrap; z-index: 1',
].join(';');

/**
 * The decorations have inline styles. To restyle them, use the classes `ProseMirror-otherCursor`,
 * `ProseMirror-otherName` and `ProseMirror-otherSelection`, and the colour variable `--other`.
 */
export function cursorDecorations(doc: Node, cursors: readonly Cursor[]): DecorationSet {
  const decorations = cursors.flatMap(({ id, name, colour, anchor, head }) => {
    const from = Math.min(anchor, head);
    const to = Math.max(anchor, head);
    const cursor = Decoration.widget(head, ({ dom }) => flag(dom.ownerDocument, name, colour), {
      // ProseMirror reuses the element of a widget with an equal key.
      key: `${id} ${name} ${colour}`,
      side: 1,
      ignoreSelection: true,
    });
    const style = `--other: ${colour}; background: color-mix(in srgb, ${colour} 25%, transparent)`;
    const selection = { class: 'ProseMirror-otherSelection', style };
    return from === to ? [cursor] : [cursor, Decoration.inline(from, to, selection)];
  });
  return DecorationSet.create(doc, decorations);
}

function flag(page: Document, name: string, colour: string): HTMLElement {
  const cursor = page.createElement('span');
  cursor.className = 'ProseMirror-otherCursor';
  cursor.style.cssText = `--other: ${colour}; border-left: 2px solid ${colour}; ${CURSOR}`;
  cursor.setAttribute('aria-hidden', 'true');
  const label = page.createElement('span');
  label.className = 'ProseMirror-otherName';
  label.style.cssText = `background: ${colour}; ${NAME}`;
  label.textContent = name;
  // U+2060 WORD JOINER prevents a line break before the widget.
  cursor.append('\u2060', label);
  return cursor;
}
