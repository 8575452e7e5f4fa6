/**
 * Dragging of lines by their handle, with a mouse, pen or finger. Remote users may edit or drag the
 * same line concurrently.
 */
import {
  type EditorState,
  Plugin,
  PluginKey,
  TextSelection,
  type Transaction,
} from 'prosemirror-state';
import { Decoration, DecorationSet, type EditorView } from 'prosemirror-view';
import { startOf } from './note-nodes.ts';

interface Drag {
  /** The line's start position, mapped through remote edits. */
  readonly at: number;
  /** The line is dropped before this child of the document. */
  readonly before: number;
}

/** The distance from the viewport's edge at which auto-scrolling starts. */
const EDGE_PX = 48;
const key = new PluginKey<Drag | null>('dragging');

export const dragging: Plugin = new Plugin<Drag | null>({
  key,
  state: {
    init: () => null,
    apply(change, drag) {
      const next: Drag | null | undefined = change.getMeta(key);
      if (next !== undefined) return next;
      if (drag === null) return null;
      // Once another user has deleted the line, its position belongs to the next one.
      const { pos, deletedAfter } = change.mapping.mapResult(drag.at);
      return deletedAfter ? null : { ...drag, at: pos };
    },
  },
  props: {
    decorations,
    handleDOMEvents: {
      pointerdown: (view, event) => {
        const grip = event.target as HTMLElement;
        if (!grip.classList.contains('grip') || event.button !== 0) return false;
        const index = [...view.dom.children].indexOf(grip.parentElement as Element);
        event.preventDefault();
        follow(view, { at: startOf(view.state.doc, index), before: index });
        return true;
      },
    },
  },
});

/**
 * Moves a line before another, with the cursor if it is in that line. Reusing the node makes it a
 * move, so it is never duplicated.
 */
export function moveLine(state: EditorState, from: number, before: number): Transaction {
  const { doc, selection, tr } = state;
  const to = Math.min(Math.max(before, 1), doc.childCount);
  if (to === from || to === from + 1) return tr;
  const [line, start] = [doc.child(from), startOf(doc, from)];
  tr.delete(start, start + line.nodeSize);
  const newStart = tr.mapping.map(startOf(doc, to));
  tr.insert(newStart, line);

  const { $anchor, $head } = selection;
  if ($head.depth === 0 || $head.index(0) !== from) return tr;
  const anchor = $anchor.sameParent($head) ? $anchor.pos : $head.pos;
  const shift = newStart - start;
  return tr.setSelection(TextSelection.create(tr.doc, anchor + shift, $head.pos + shift));
}

function follow(view: EditorView, start: Drag): void {
  const over = new AbortController();
  const { signal } = over;
  const show = (drag: Drag | null): void => view.dispatch(view.state.tr.setMeta(key, drag));
  const end = (): void => {
    over.abort();
    show(null);
  };
  const drag = ({ clientY }: PointerEvent): void => {
    const box = view.dom.closest('.sheet') as HTMLElement;
    const { top, bottom } = box.getBoundingClientRect();
    if (clientY < top + EDGE_PX) box.scrollBy(0, -EDGE_PX / 4);
    if (clientY > bottom - EDGE_PX) box.scrollBy(0, EDGE_PX / 4);
    const dragged = key.getState(view.state);
    if (dragged) show({ ...dragged, before: childBelow(view, clientY) });
  };
  const drop = (): void => {
    const dragged = key.getState(view.state);
    end();
    if (!dragged) return;
    const index = view.state.doc.resolve(dragged.at).index(0);
    view.dispatch(moveLine(view.state, index, dragged.before));
  };
  const giveUp = (event: KeyboardEvent): void => {
    if (event.key === 'Escape') end();
  };
  show(start);
  addEventListener('pointermove', drag, { signal });
  addEventListener('pointerup', drop, { signal });
  addEventListener('pointercancel', end, { signal });
  addEventListener('keydown', giveUp, { signal });
}

/** The first line whose middle is below `y`. Lines cannot move above the title. */
function childBelow(view: EditorView, y: number): number {
  const children = [...view.dom.children];
  const below = children.findIndex((child, index) => {
    const { top, height } = child.getBoundingClientRect();
    return index > 0 && top + height / 2 > y;
  });
  return below < 0 ? children.length : below;
}

function decorations(state: EditorState): DecorationSet | undefined {
  const drag = key.getState(state);
  if (!drag) return undefined;
  const { doc } = state;
  const mark = (index: number, className: string): Decoration[] => {
    const node = doc.maybeChild(index);
    const start = node ? startOf(doc, index) : 0;
    return node ? [Decoration.node(start, start + node.nodeSize, { class: className })] : [];
  };
  const isLast = drag.before >= doc.childCount;
  return DecorationSet.create(doc, [
    ...mark(doc.resolve(drag.at).index(0), 'dragged'),
    ...mark(isLast ? doc.childCount - 1 : drag.before, isLast ? 'drop-below' : 'drop-above'),
  ]);
}
