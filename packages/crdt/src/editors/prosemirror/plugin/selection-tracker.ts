/**
 * Keeps an editor's selection at its characters through remote edits, and publishes it to the room.
 *
 * ProseMirror maps a selection through the steps of each change. But the steps that show a remote edit
 * are only a diff: they cannot tell which of two equal letters is new, or that a block has moved. So the
 * selection is also kept as *anchors*: positions in the field that follow their characters.
 *
 * A parameter `root` is the field as last rendered, which links the editor's nodes to stored blocks.
 */
import type { ResolvedPos } from 'prosemirror-model';
import { Selection, TextSelection, type Transaction } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import { partsOf } from '../../../document/api/document.ts';
import { placeOf } from '../../../document/bindings/anchor.ts';
import type { Item } from '../../../document/state/contents.ts';
import { type CursorRoom, cursorOf } from '../../remote-cursors.ts';
import { pathAt } from '../conversion/from-prosemirror.ts';
import type { Shown } from '../conversion/to-prosemirror.ts';
import { anchorInLine } from '../reading/anchors.ts';
import { ancestryOf, type Entry, type Line } from '../sequence/block-tree.ts';
import type { BoundContent } from './bound-content.ts';

/** prosemirror-view has no public method that reads the DOM selection. A headless view has no observer. */
type ObservingView = EditorView & {
  readonly domObserver?: { pendingRecords?(): unknown[]; flush(): void; flushSoon(): void };
};

/** A position in a block, and the block's text at the time. Every edit of a line replaces its spans. */
interface Place {
  readonly line: Line;
  readonly spans: Line['spans'];
  readonly offset: number;
}

/** One end of the selection, and where its anchor was last found. */
interface End {
  readonly anchor: string;
  place: Place | undefined;
}

export class SelectionTracker {
  readonly #view: ObservingView;
  readonly #field: BoundContent;
  readonly #room: CursorRoom | undefined;
  /** The two ends of the selection. Empty if they are unknown. */
  #ends: readonly (End | undefined)[] = [];
  #publishedCursor = '';

  constructor(view: EditorView, field: BoundContent, room: CursorRoom | undefined) {
    this.#view = view;
    this.#field = field;
    this.#room = room;
  }

  /** Records the selection as anchors and publishes it. */
  record(root: Shown | undefined): void {
    const { $anchor, $head } = this.#view.state.selection;
    const head = this.#endAt($head, root);
    const tail = $anchor.pos === $head.pos ? head : this.#endAt($anchor, root);
    this.#ends = [tail, head];

    if (this.#room === undefined || !this.#view.hasFocus()) return;
    const cursor = tail && head ? cursorOf(tail.anchor, head.anchor) : '';
    if (cursor !== this.#publishedCursor) this.#room.setPresence({ cursor });
    this.#publishedCursor = cursor;
  }

  /** Drops outdated anchors, so that the steps of the next change map the selection. */
  forget(): void {
    this.#ends = [];
  }

  /** Removes the published cursor from the room. */
  withdraw(): void {
    if (this.#publishedCursor !== '') this.#room?.setPresence({ cursor: '' });
  }

  /** Puts the selection of `tr` at the anchors. Returns whether its steps had mapped it there. */
  keep(tr: Transaction, root: Shown): boolean {
    const { selection, storedMarks } = this.#view.state;
    const [first, second] = selection instanceof TextSelection ? this.#ends : [];
    const anchor = first && this.#positionOfEnd(first, root);
    const head = first === second ? anchor : second && this.#positionOfEnd(second, root);
    const isMapped = anchor === tr.selection.anchor && head === tr.selection.head;
    if (anchor !== undefined && head !== undefined && !isMapped) {
      const kept = TextSelection.between(tr.doc.resolve(anchor), tr.doc.resolve(head));
      if (!kept.eq(tr.selection)) tr.setSelection(kept);
    }
    // Any step clears the marks that the user has switched on for the next character.
    if (storedMarks) tr.setStoredMarks(storedMarks);
    return isMapped;
  }

  /**
   * Makes ProseMirror read the browser's selection now, and returns whether it had moved. The browser
   * reports a click or an arrow key only in a later task. A dispatch before that would put the caret
   * back.
   */
  readFromDom(): boolean {
    const view = this.#view;
    const { domObserver, state } = view;
    if (!domObserver?.pendingRecords || view.composing || !view.hasFocus()) return false;
    // Unread typing must wait until the editor shows the document, or it could not be written.
    if (domObserver.pendingRecords().length > 0) domObserver.flushSoon();
    else domObserver.flush();
    if (view.state.selection.eq(state.selection)) return false;
    // The editor's offsets may be behind the document, so no anchors can be made from them.
    this.forget();
    return true;
  }

  /** Resolves another user's anchor to a position in `root`. */
  positionOf(anchor: string, root: Shown): number | undefined {
    return positionIn(root, this.#placeOf(anchor));
  }

  /** Most remote edits are in other blocks, and then the anchor need not be resolved again. */
  #positionOfEnd(end: End, root: Shown): number | undefined {
    const { line, spans } = end.place ?? {};
    const current = this.#field.content?.layout.entries.get(line?.entry.identity as Item)?.line;
    if (!current || current !== line || current.spans !== spans)
      end.place = this.#placeOf(end.anchor);
    return positionIn(root, end.place);
  }

  #placeOf(anchor: string): Place | undefined {
    const stored = placeOf(partsOf(this.#field.document), anchor);
    const found = stored && this.#field.content?.layout.locate(stored, stored.position);
    return found && { line: found.line, spans: found.line.spans, offset: found.offset };
  }

  #endAt($position: ResolvedPos, root: Shown | undefined): End | undefined {
    // After select-all, the position is outside any text block.
    const $at = $position.parent.inlineContent ? $position : Selection.near($position).$head;
    if (root?.node !== $at.doc) return undefined;
    const path = pathAt(root, $at.pos);
    const line = path.at(-1)?.entry?.line;
    if (line === undefined || path.length - 1 > $at.depth) return undefined;
    const offset = $at.pos - $at.start(path.length - 1);
    const anchor = anchorInLine(partsOf(this.#field.document), line, offset, 'left');
    return anchor === undefined ? undefined : { anchor, place: undefined };
  }
}

/** Moves the cursor to the end of what `tr` has changed, as after an undo. */
export function selectChange(tr: Transaction): void {
  const [before, after] = [tr.before.content, tr.doc.content];
  const start = after.findDiffStart(before) ?? 0;
  const end = after.findDiffEnd(before)?.a ?? start;
  const $end = tr.doc.resolve(Math.min(Math.max(start, end), after.size));
  tr.setSelection(Selection.near($end, -1)).scrollIntoView();
}

function positionIn(root: Shown, place: Place | undefined): number | undefined {
  const start = place && startOf(root, ancestryOf(place.line.entry), 0);
  return place && start !== undefined ? start + place.offset : undefined;
}

/**
 * Returns where the content of a leaf starts, given where that of `shown` does.
 * @param ancestry the leaf and the blocks around it
 */
function startOf(shown: Shown, ancestry: readonly Entry[], start: number): number | undefined {
  const leaf = ancestry[0];
  if (shown.entry === leaf) return shown.node.isTextblock ? start : undefined;
  const { children } = shown;
  let position = start;
  for (let index = 0; index < children.length; index += 1) {
    const child = children[index] as Shown;
    const { entry } = child;
    // A wrapper that the schema requires has no entry.
    const mayContain =
      entry === leaf || (child.children.length > 0 && (!entry || ancestry.includes(entry)));
    const found = mayContain ? startOf(child, ancestry, position + 1) : undefined;
    if (found !== undefined) return found;
    position += child.node.nodeSize;
  }
  return undefined;
}
