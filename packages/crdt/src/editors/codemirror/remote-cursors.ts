/** Renders the cursors and selections of remote users in CodeMirror, with name and colour. */
import {
  type Extension,
  type Range,
  StateEffect,
  type StateEffectType,
  StateField,
} from '@codemirror/state';
import { Decoration, type DecorationSet, EditorView, WidgetType } from '@codemirror/view';
import type { Cursor } from '../remote-cursors.ts';

export const setRemoteCursors: StateEffectType<readonly Cursor[]> =
  StateEffect.define<readonly Cursor[]>();

const field = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(drawn, transaction) {
    for (const effect of transaction.effects)
      if (effect.is(setRemoteCursors)) return draw(effect.value);
    // Between presence updates, map the decorations through each edit.
    return drawn.map(transaction.changes);
  },
  provide: (drawn) => EditorView.decorations.from(drawn),
});

export const remoteCursors: Extension = [
  field,
  EditorView.baseTheme({
    '.cm-otherSelection': { backgroundColor: 'color-mix(in srgb, var(--other) 25%, transparent)' },
    '.cm-otherCursor': {
      borderLeft: '2px solid var(--other)',
      marginLeft: '-1px',
      marginRight: '-1px',
      position: 'relative',
    },
    '.cm-otherName': {
      backgroundColor: 'var(--other)',
      borderRadius: '3px',
      bottom: '100%',
      color: 'white',
      font: '11px sans-serif',
      left: '-1px',
      padding: '1px 4px',
      pointerEvents: 'none',
      position: 'absolute',
      userSelect: 'none',
      whiteSpace: 'nowrap',
      zIndex: '1',
    },
  }),
];

function draw(others: readonly Cursor[]): DecorationSet {
  const ranges: Range<Decoration>[] = [];
  for (const { name, colour, anchor, head } of others) {
    const from = Math.min(anchor, head);
    const to = Math.max(anchor, head);
    const attributes = { style: `--other: ${colour}` };
    if (from < to) {
      ranges.push(Decoration.mark({ class: 'cm-otherSelection', attributes }).range(from, to));
    }
    ranges.push(Decoration.widget({ widget: new CursorWidget(name, colour), side: 1 }).range(head));
  }
  return Decoration.set(ranges, true);
}

class CursorWidget extends WidgetType {
  readonly #name: string;
  readonly #colour: string;

  constructor(name: string, colour: string) {
    super();
    this.#name = name;
    this.#colour = colour;
  }

  override eq(other: WidgetType): boolean {
    return (
      other instanceof CursorWidget && other.#name === this.#name && other.#colour === this.#colour
    );
  }

  override toDOM(view: EditorView): HTMLElement {
    const { ownerDocument } = view.dom;
    const cursor = ownerDocument.createElement('span');
    cursor.className = 'cm-otherCursor';
    cursor.style.setProperty('--other', this.#colour);
    cursor.setAttribute('aria-hidden', 'true');
    const name = ownerDocument.createElement('span');
    name.className = 'cm-otherName';
    name.textContent = this.#name;
    // U+2060 WORD JOINER prevents a line break before the widget.
    cursor.append('\u2060', name);
    return cursor;
  }

  override ignoreEvent(): boolean {
    return true;
  }
}
