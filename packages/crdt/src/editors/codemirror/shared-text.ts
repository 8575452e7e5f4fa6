/**
 * Binds CodeMirror 6 to a text field of a document. Editor transactions become document changes,
 * and remote changes and undos become editor transactions.
 *
 * Invariant: after each transaction the editor's content equals the text. Both count UTF-16 code
 * units, and the line separator is fixed so that CodeMirror does not normalize characters. An edit
 * that cannot be written is taken back, and CodeMirror reports the cause to its `exceptionSink`.
 */

import {
  Annotation,
  type ChangeSet,
  EditorState,
  type Extension,
  Prec,
  Transaction,
} from '@codemirror/state';
import { EditorView, keymap, ViewPlugin, type ViewUpdate } from '@codemirror/view';
import { argument, checkOptions, type Fields, object, oneOf } from '@ds/internal';
import type { Document } from '../../document/api/document.ts';
import type { DocumentSchema } from '../../document/api/options.ts';
import { aPath } from '../../document/bindings/anchor.ts';
import type { UndoScope } from '../../document/bindings/field-scope.ts';
import { editFrom, TextBinding, type TextEdit } from '../../document/bindings/text-binding.ts';
import type { Path } from '../../document/state/document-change.ts';
import { type CursorRoom, cursorOf, cursorsOf } from '../remote-cursors.ts';
import { remoteCursors, setRemoteCursors } from './remote-cursors.ts';

/** A room from `joinRoom` of `@ds/crdt/rooms` whose `presence` includes `cursor: ''`. */
export type SharedTextRoom = CursorRoom;

/** The options of {@link sharedText}. */
export interface SharedTextOptions {
  /**
   * Publishes the local cursor and shows remote cursors, labelled with the presence fields `name`
   * and `colour` (a CSS colour).
   */
  readonly room?: SharedTextRoom;
  /** Whether undo reverts only changes of this field, or any local change. @default 'field' */
  readonly undoScope?: UndoScope;
}

const FIELDS: Fields<SharedTextOptions> = {
  room: object<SharedTextRoom>('a Room from joinRoom', 'onStatus', 'setPresence'),
  undoScope: oneOf('field', 'document'),
};
const LINE_SEPARATOR = '\n';
/** A pause of this length starts a new undo step. */
const UNDO_GROUP_MS = 700;
/** Consecutive edits of one of these kinds are merged into one undo step. */
const MERGEABLE_EVENTS = ['input.type', 'delete.backward', 'delete.forward'] as const;

/** Marks transactions that came from the document, so that they are not written back. */
const fromDocument = Annotation.define<true>();

/**
 * Returns the extension that binds an editor to the text at `path`, such as `['todos', 3, 'note']`.
 * It includes undo of local changes, so omit `history()`.
 *
 * @example
 * ```ts
 * new EditorView({ parent, extensions: [sharedText(document, ['note'], { room })] });
 * ```
 */
export function sharedText<S extends DocumentSchema>(
  document: Document<S>,
  path: Path,
  options: SharedTextOptions = {},
): Extension {
  argument('sharedText: the document', document, object<Document<S>>('a Document', 'change'));
  argument('sharedText: the path', path, aPath);
  const { room, undoScope } = checkOptions('sharedText', options, FIELDS);
  const make = (): TextBinding =>
    new TextBinding(document as unknown as AnyDocument, path, undoScope);
  // Validate the path now, instead of when the editor is first rendered.
  const text = make();
  const binding = ViewPlugin.define((view) => new Binding(view, document, make(), room));
  const undo = (view: EditorView): boolean => view.plugin(binding)?.revert('undo') ?? false;
  const redo = (view: EditorView): boolean => view.plugin(binding)?.revert('redo') ?? false;
  return [
    EditorState.lineSeparator.of(LINE_SEPARATOR),
    // Block edits while the item is removed: other replicas may have pruned it. Undoing the removal
    // unblocks them.
    EditorState.transactionFilter.of((transaction) =>
      !transaction.docChanged || text.isVisible ? transaction : [],
    ),
    // Normalize Windows line endings, whose carriage return would remain as an invisible character.
    EditorView.clipboardInputFilter.of((pasted) => pasted.replace(/\r\n?/g, LINE_SEPARATOR)),
    remoteCursors,
    binding,
    // An earlier listener could dispatch an edit, which would be written before the one it follows.
    Prec.highest(
      EditorView.updateListener.of((update) => update.view.plugin(binding)?.write(update)),
    ),
    keymap.of([
      { key: 'Mod-z', run: undo, preventDefault: true },
      { key: 'Mod-y', run: redo, preventDefault: true },
      { key: 'Mod-Shift-z', run: redo, preventDefault: true },
    ]),
    // Handles undo and redo from the browser's menu.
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
  #stopWatching: () => void;
  /** Whether the editor mirrors the text. False before the first render and after `destroy`. */
  #isBound = false;
  #isWriting = false;
  /** Whether a listener of the document has changed it while this editor was writing. */
  #isOvertaken = false;
  /** Whether to move the cursor to the next change and scroll it into view. */
  #follows = false;
  #others: SharedTextRoom['status']['others'] = [];
  #cursor = '';
  /** The time and kind of this editor's last edit, and the document's edit count after it. */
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
    this.#stopWatching = this.#watchText();
    this.#ends = [
      () => this.#stopWatching(),
      room?.onStatus(() => {
        if (this.#isBound && room.status.others !== this.#others) this.#show([]);
      }) ?? (() => {}),
    ];
    // CodeMirror forbids dispatching while the view is being constructed.
    void Promise.resolve().then(() => this.#showWholeText());
  }

  destroy(): void {
    this.#isBound = false;
    for (const end of this.#ends.splice(0)) end();
    if (this.#cursor !== '') this.#room?.setPresence({ cursor: '' });
  }

  /** Writes the editor's transactions to the document. */
  write({ transactions, selectionSet, docChanged, focusChanged }: ViewUpdate): void {
    try {
      for (const transaction of transactions) this.#writeTransaction(transaction);
    } catch (error) {
      // Otherwise the editor would show unsaved text, and later edits would land at wrong positions.
      this.#restore();
      throw error;
    }
    if (this.#isOvertaken) this.#restore();
    if (selectionSet || docChanged || focusChanged) this.#publishCursor();
  }

  revert(which: 'undo' | 'redo'): boolean {
    this.#follows = true;
    try {
      this.#text.revert(which);
    } finally {
      this.#follows = false;
    }
    return true;
  }

  #writeTransaction(transaction: Transaction): void {
    if (!transaction.docChanged || transaction.annotation(fromDocument)) return;

    const edits: TextEdit[] = [];
    const changes = this.#isOvertaken ? this.#rebased(transaction) : transaction.changes;
    changes.iterChanges((from, to, _newFrom, _newTo, inserted) => {
      const insert = inserted.sliceString(0, inserted.length, LINE_SEPARATOR);
      edits.push({ from, to, insert });
    });

    const kind = MERGEABLE_EVENTS.find((event) => transaction.isUserEvent(event)) ?? '';
    const atMs = transaction.annotation(Transaction.time) ?? 0;
    const last = this.#last;
    const isSoon = atMs - last.atMs < UNDO_GROUP_MS && last.edits === this.#document.edits;
    const isUndoable = transaction.annotation(Transaction.addToHistory) !== false;

    this.#isWriting = true;
    try {
      const mergeUndo = isUndoable ? isSoon && kind !== '' && kind === last.kind : null;
      if (!this.#text.edit(edits, mergeUndo)) this.#isOvertaken = true;
    } finally {
      this.#isWriting = false;
    }
    this.#last = { atMs, kind: isUndoable ? kind : '', edits: this.#document.edits };
  }

  /** Moves a transaction past what a listener has written since an earlier one of its batch. */
  #rebased({ changes, startState }: Transaction): ChangeSet {
    const unseen = this.#editsFrom(startState);
    return changes.map(startState.changes(unseen));
  }

  #watchText(): () => void {
    return this.#text.onChange((edits) => {
      if (this.#isBound && !this.#isWriting) this.#show(edits);
    });
  }

  #restore(): void {
    this.#isOvertaken = false;
    if (this.#ends.length === 0) return;
    // A change of the document may be in progress. Its edits so far must not be shown twice.
    this.#stopWatching();
    this.#stopWatching = this.#watchText();
    this.#showWholeText();
  }

  /** Makes the editor equal to the text, whatever it shows now. */
  #showWholeText(): void {
    if (this.#ends.length === 0) return;
    this.#isBound = true;
    this.#show(this.#editsFrom(this.#view.state));
  }

  /** The edits that turn the content of `state` into the text. */
  #editsFrom(state: EditorState): readonly TextEdit[] {
    return editFrom(state.sliceDoc(), this.#text.toString());
  }

  #show(changes: readonly TextEdit[]): void {
    this.#others = this.#room?.status.others ?? [];
    const last = changes.at(-1);
    const grown = changes.reduce((sum, { from, to, insert }) => sum + insert.length - to + from, 0);
    this.#view.dispatch({
      changes,
      // A filter that dropped a part, such as a length limit, would shift all later edits.
      filter: false,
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
