/**
 * Binds CodeMirror 6 to a text of a document: what is typed becomes changes of the document, and
 * what changes in the text from elsewhere, or by undoing, becomes a change of the editor.
 *
 * Invariant: after each transaction the editor holds the text. Both count UTF-16 units; the line
 * separator is fixed, so that no character is taken for another.
 */

import { Annotation, EditorState, type Extension, Transaction } from '@codemirror/state';
import { EditorView, keymap, ViewPlugin, type ViewUpdate } from '@codemirror/view';
import { argument, checkOptions, type Fields, object } from '@ds/internal';
import { aPath } from '../document/anchor.ts';
import type { Document } from '../document/document.ts';
import type { Path } from '../document/document-change.ts';
import type { DocumentSchema } from '../document/options.ts';
import { TextBinding, type TextEdit } from '../document/text-binding.ts';
import { type CursorRoom, cursorOf, cursorsOf } from '../remote-cursors.ts';
import { changeBetween } from '../text/diff.ts';
import { remoteCursors, setRemoteCursors } from './remote-cursors.ts';

/** What `joinRoom` of `@ds/crdt/rooms` returns, with a `cursor: ''` in its `presence`. */
export type SharedTextRoom = CursorRoom;

export interface SharedTextOptions {
  /**
   * Shows others where the cursor is here, and where theirs are, with what else they tell: a
   * `name`, and a `colour` of CSS.
   */
  readonly room?: SharedTextRoom;
}

const FIELDS: Fields<SharedTextOptions> = {
  room: object<SharedTextRoom>('a Room from joinRoom', 'onStatus', 'setPresence'),
};
const LINE_SEPARATOR = '\n';
/** A pause this long ends what one undo takes back. */
const UNDO_GROUP_MS = 700;
/** What is taken back together with the same before it. */
const MERGEABLE_EVENTS = ['input.type', 'delete.backward', 'delete.forward'] as const;

/** Marks what came from the document, so that it does not go back to it. */
const fromDocument = Annotation.define<true>();

/**
 * The extension for an editor of the text at `path`, such as `['todos', 3, 'note']`. It brings an
 * undo of one's own changes along: leave out `history()`.
 */
export function sharedText<S extends DocumentSchema>(
  document: Document<S>,
  path: Path,
  options: SharedTextOptions = {},
): Extension {
  argument('sharedText: the document', document, object<Document<S>>('a Document', 'change'));
  argument('sharedText: the path', path, aPath);
  const { room } = checkOptions('sharedText', options, FIELDS);
  const make = (): TextBinding => new TextBinding(document as unknown as AnyDocument, path);
  // Refuses a path that leads to no text, now and not when the editor is drawn.
  const text = make();
  const binding = ViewPlugin.define((view) => new Binding(view, document, make(), room));
  const undo = (view: EditorView): boolean =>
    view.plugin(binding)?.revert(() => document.undo()) ?? false;
  const redo = (view: EditorView): boolean =>
    view.plugin(binding)?.revert(() => document.redo()) ?? false;
  return [
    EditorState.lineSeparator.of(LINE_SEPARATOR),
    // Others may have forgotten what was removed. It is written in again when that is undone.
    EditorState.transactionFilter.of((transaction) =>
      !transaction.docChanged || transaction.annotation(fromDocument) || text.isVisible
        ? transaction
        : [],
    ),
    // Windows ends a line with two characters, of which the first would stay, unseen.
    EditorView.clipboardInputFilter.of((pasted) => pasted.replace(/\r\n?/g, LINE_SEPARATOR)),
    remoteCursors,
    binding,
    EditorView.updateListener.of((update) => update.view.plugin(binding)?.write(update)),
    keymap.of([
      { key: 'Mod-z', run: undo, preventDefault: true },
      { key: 'Mod-y', run: redo, preventDefault: true },
      { key: 'Mod-Shift-z', run: redo, preventDefault: true },
    ]),
    // From the browser's own menu.
    EditorView.domEventHandlers({
      beforeinput: ({ inputType }, view) =>
        inputType === 'historyUndo' ? undo(view) : inputType === 'historyRedo' && redo(view),
    }),
  ];
}

type AnyDocument = Document<DocumentSchema>;

class Binding {
  readonly #view: EditorView;
  readonly #document: { readonly edits: number };
  readonly #text: TextBinding;
  readonly #room: SharedTextRoom | undefined;
  readonly #ends: (() => void)[];
  /** The editor holds the text: not so before it was drawn for the first time, nor at the end. */
  #isBound = false;
  #isWriting = false;
  /** The cursor goes to what changes, and the view with it. */
  #follows = false;
  #others: SharedTextRoom['status']['others'] = [];
  #cursor = '';
  /** The last edit from this editor: when it was, of what kind, and how many there were then. */
  #last = { atMs: 0, kind: '', edits: -1 };

  constructor(
    view: EditorView,
    document: { readonly edits: number },
    text: TextBinding,
    room: SharedTextRoom | undefined,
  ) {
    this.#view = view;
    this.#document = document;
    this.#text = text;
    this.#room = room;
    this.#ends = [
      text.onChange((edits) => {
        if (this.#isBound && !this.#isWriting) this.#show(edits);
      }),
      room?.onStatus(() => {
        if (this.#isBound && room.status.others !== this.#others) this.#show([]);
      }) ?? (() => {}),
    ];
    // An editor cannot be changed while it is made.
    void Promise.resolve().then(() => this.#begin());
  }

  destroy(): void {
    this.#isBound = false;
    for (const end of this.#ends.splice(0)) end();
    if (this.#cursor !== '') this.#room?.setPresence({ cursor: '' });
  }

  /** Makes what was typed a change of the document. */
  write({ transactions, selectionSet, docChanged, focusChanged }: ViewUpdate): void {
    for (const transaction of transactions) {
      if (!transaction.docChanged || transaction.annotation(fromDocument)) continue;
      const edits: TextEdit[] = [];
      transaction.changes.iterChanges((from, to, _newFrom, _newTo, inserted) => {
        const insert = inserted.sliceString(0, inserted.length, LINE_SEPARATOR);
        edits.push({ from, to, insert });
      });
      const kind = MERGEABLE_EVENTS.find((event) => transaction.isUserEvent(event)) ?? '';
      const atMs = transaction.annotation(Transaction.time) ?? 0;
      const last = this.#last;
      const isSoon = atMs - last.atMs < UNDO_GROUP_MS && last.edits === this.#document.edits;
      this.#isWriting = true;
      try {
        this.#text.edit(edits, isSoon && kind !== '' && kind === last.kind);
      } finally {
        this.#isWriting = false;
      }
      this.#last = { atMs, kind, edits: this.#document.edits };
    }
    if (selectionSet || docChanged || focusChanged) this.#publishCursor();
  }

  revert(act: () => unknown): boolean {
    this.#follows = true;
    try {
      act();
    } finally {
      this.#follows = false;
    }
    return true;
  }

  #begin(): void {
    if (this.#ends.length === 0) return;
    const shown = this.#view.state.sliceDoc();
    const change = changeBetween(shown, this.#text.toString());
    this.#isBound = true;
    const edits = change && [
      {
        from: change.position,
        to: change.position + change.deleted,
        insert: change.inserted,
      },
    ];
    this.#show(edits ?? []);
  }

  #show(changes: readonly TextEdit[]): void {
    this.#others = this.#room?.status.others ?? [];
    const last = changes.at(-1);
    const grown = changes.reduce((sum, { from, to, insert }) => sum + insert.length - to + from, 0);
    this.#view.dispatch({
      changes,
      effects: setRemoteCursors.of(cursorsOf(this.#others, (each) => this.#text.positionOf(each))),
      annotations: [fromDocument.of(true), Transaction.addToHistory.of(false)],
      ...(this.#follows &&
        last && { selection: { anchor: last.to + grown }, scrollIntoView: true }),
    });
  }

  #publishCursor(): void {
    if (this.#room === undefined || !this.#view.hasFocus) return;
    const { anchor, head } = this.#view.state.selection.main;
    const cursor = cursorOf(this.#text.anchorAt(anchor), this.#text.anchorAt(head));
    if (cursor !== this.#cursor) this.#room.setPresence({ cursor });
    this.#cursor = cursor;
  }
}
