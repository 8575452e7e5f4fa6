/**
 * The plugin and commands that bind ProseMirror, and thus TipTap, to a `content()` field.
 *
 * Copying edits between the editor and the field is the job of a `Binding` (binding.ts), of which the
 * plugin creates one for each view. This file has what ProseMirror asks of a plugin around that:
 *
 * - Its state holds the remote cursors, and decides which keystrokes form one undo step.
 * - Its filter stops other plugins from editing in reaction to a remote edit.
 * - Its props handle the keys for undo and redo, and make the editor read-only while the field is
 *   *absent*: the list item that has the field is removed, or has not arrived yet.
 *
 * A transaction with metadata under the plugin's `key` is the binding's own, and shows a change of the
 * document. An *appended* transaction is one that a plugin has added in reaction to another.
 */
import { argument, callable, checkOptions, type Fields, object, oneOf } from '@ds/internal';
import { type Command, Plugin, PluginKey, type Transaction } from 'prosemirror-state';
import type { DecorationSet, EditorView } from 'prosemirror-view';
import { type Document, partsOf } from '../../../document/api/document.ts';
import type { DocumentSchema } from '../../../document/api/options.ts';
import { aPath } from '../../../document/bindings/anchor.ts';
import type { UndoScope } from '../../../document/bindings/field-scope.ts';
import type { Path } from '../../../document/state/document-change.ts';
import type { CursorRoom } from '../../remote-cursors.ts';
import { Binding, causes, type Grouping, type Rendering } from './binding.ts';
import { BoundContent } from './bound-content.ts';
import { NO_CURSORS } from './remote-cursors.ts';

/** A room from `joinRoom` of `@ds/crdt/rooms` whose `presence` includes `cursor: ''`. */
export type SharedContentRoom = CursorRoom;

/** The options of {@link sharedContent}. */
export interface SharedContentOptions {
  /**
   * Publishes the local cursor and shows remote cursors, labelled with the presence fields `name`
   * and `colour` (a CSS colour).
   */
  readonly room?: SharedContentRoom;
  /** Whether undo reverts only changes of this field, or any local change. @default 'field' */
  readonly undoScope?: UndoScope;
  /**
   * Called after an edit was taken back, because it spanned or lay within a node of a `type` that the
   * editor's schema lacks. Ask the user to reload the page. The default logs a warning.
   */
  readonly onUnknownNode?: (type: string) => void;
}

const FIELDS: Fields<SharedContentOptions> = {
  room: object<SharedContentRoom>('a Room from joinRoom', 'onStatus', 'setPresence'),
  undoScope: oneOf('field', 'document'),
  onUnknownNode: callable,
};
/** A pause of this length starts a new undo step. */
const UNDO_GROUP_MS = 700;
/** The values of a transaction's `uiEvent` that make it a step of its own. Typing has `input`. */
const OWN_STEP_EVENTS: readonly string[] = ['paste', 'cut', 'drop'];

interface PluginState extends Grouping {
  readonly others: DecorationSet;
  /** Set if the last transaction that was not appended came from the document. */
  readonly rendering?: Rendering | undefined;
  /** The time and end position of the last typing. The time is 0 after a standalone undo step. */
  readonly typed: { readonly ms: number; readonly at: number };
}

type AnyDocument = Document<DocumentSchema>;

const key = new PluginKey<PluginState>('shared content');
const bindings: WeakMap<EditorView, Binding> = new WeakMap();

/**
 * Returns the plugin that binds an editor to the `content(schema)` field at `path`, such as
 * `['body']`. It includes undo of local changes, so omit `history()`.
 *
 * @example
 * ```ts
 * const document = new Document({ replica: 1, schema: { body: content(editorSchema) } });
 * const plugins = [sharedContent(document, ['body'], { room })];
 * new EditorView(parent, { state: EditorState.create({ schema: editorSchema, plugins }) });
 * ```
 */
export function sharedContent<S extends DocumentSchema>(
  document: Document<S>,
  path: Path,
  options: SharedContentOptions = {},
): Plugin {
  argument('sharedContent: the document', document, object<Document<S>>('a Document', 'change'));
  argument('sharedContent: the path', path, aPath);
  const {
    room,
    undoScope,
    onUnknownNode = warnOfUnknownNode,
  } = checkOptions('sharedContent', options, FIELDS);
  const shared = document as unknown as AnyDocument;
  const field = new BoundContent(shared, path, undoScope);

  return new Plugin<PluginState>({
    key,
    state: {
      init() {
        return { others: NO_CURSORS, typed: { ms: 0, at: 0 }, joins: false };
      },
      apply(change, state) {
        const remote = change.getMeta(key);
        // The binding later writes the editor's document, and needs the steps that led to it.
        if (change.docChanged && !remote) causes.set(change.doc, change);
        const others = remote?.others ?? state.others.map(change.mapping, change.doc);
        const isAppended = change.getMeta('appendedTransaction') !== undefined;
        const rendering = isAppended ? state.rendering : remote;
        return { others, rendering, ...groupOf(change, state) };
      },
    },
    filterTransaction(change, state) {
      if (!change.docChanged || change.getMeta(key) !== undefined) return true;
      // Another plugin reacts to a remote edit, which would make every viewer an author.
      if (key.getState(state)?.rendering?.blocksAppendedEdits) return false;
      // Block edits while the field is absent. Other replicas may have pruned a removed item, and would
      // then reject an edit of it.
      return field.content !== undefined;
    },
    props: {
      decorations: (state) => key.getState(state)?.others,
      editable: () => field.content !== undefined,
      // An editor whose item is removed keeps its focus, so that the user can undo the removal.
      attributes: (): Record<string, string> => (field.content ? {} : { tabindex: '0' }),
      handleKeyDown: handleUndoKey,
      handleDOMEvents: {
        // ProseMirror calls `handleKeyDown` only in an editable view.
        keydown(view, event) {
          if (field.content !== undefined || isLocked(view)) return false;
          const isHandled = handleUndoKey(view, event);
          if (isHandled) event.preventDefault();
          return isHandled;
        },
        // Handles undo and redo from the browser's menu.
        beforeinput(view, event) {
          const command = { historyUndo: undo, historyRedo: redo }[event.inputType];
          if (command === undefined) return false;
          event.preventDefault();
          return isLocked(view) || command(view.state, view.dispatch, view);
        },
      },
    },
    view(view) {
      const binding = new Binding(view, key, field, room, onUnknownNode);
      bindings.set(view, binding);
      const restoreFocus = allowFocusWhileAbsent(view, field);
      return {
        update: (_, before) => binding.update(before),
        destroy() {
          restoreFocus();
          bindings.delete(view);
          binding.destroy();
        },
      };
    },
  });
}

function warnOfUnknownNode(type: string): void {
  console.warn(
    `@ds/crdt: took back an edit, because this editor's schema lacks ${type}; reload the page`,
  );
}

/** Whether the application has made the editor read-only. This plugin's own `editable` does not count. */
function isLocked(view: EditorView): boolean {
  const own = key.get(view.state)?.props.editable;
  return view.someProp('editable', (each) => each !== own && each(view.state) === false) === true;
}

/**
 * ProseMirror's `focus()` skips a read-only view, so an editor would lose its autofocus while it waits
 * for its field. This makes `focus()` work there too, and returns a function that restores the method.
 */
function allowFocusWhileAbsent(view: EditorView, field: BoundContent): () => void {
  const { focus } = view;
  view.focus = () => {
    if (field.content === undefined && !isLocked(view)) view.dom.focus({ preventScroll: true });
    focus.call(view);
  };
  return () => {
    view.focus = focus;
  };
}

function handleUndoKey(view: EditorView, event: KeyboardEvent): boolean {
  const { ctrlKey, metaKey, altKey, shiftKey } = event;
  if (!(ctrlKey || metaKey) || altKey) return false;
  const letter = letterOf(event);
  if (letter === 'z') return (shiftKey ? redo : undo)(view.state, view.dispatch, view);
  return letter === 'y' && redo(view.state, view.dispatch, view);
}

/** The Latin letter of a shortcut. Other scripts report it only as the key's code. */
function letterOf({ key: pressed, keyCode, code }: KeyboardEvent): string {
  if (/^[a-z]$/i.test(pressed)) return pressed.toLowerCase();
  // This precedes the test for punctuation, because Shift+Z is a tilde in Arabic layouts.
  if (keyCode >= 65 && keyCode <= 90) return String.fromCharCode(keyCode).toLowerCase();
  return /^[ -~]$/.test(pressed) ? pressed : code.replace(/^Key/, '').toLowerCase();
}

/** Undoes the last local change and preserves the changes of others. */
export const undo: Command = (_state, dispatch, view) => revert('undo', dispatch, view);

/** Redoes the last undone change. */
export const redo: Command = (_state, dispatch, view) => revert('redo', dispatch, view);

function revert(what: 'undo' | 'redo', dispatch: unknown, view: EditorView | undefined): boolean {
  const binding = view && bindings.get(view);
  if (binding === undefined) return false;
  const { document, revertible } = binding.field;
  const filter = revertible[what];
  const can = partsOf(document).canRevert(what, filter);
  if (dispatch !== undefined && can) binding.revert(() => partsOf(document).revert(what, filter));
  // Always report the command as handled, or the browser would run its native undo.
  return dispatch !== undefined || can;
}

/**
 * Decides whether a transaction joins the previous undo step. Continuous typing does. A new block, a
 * paste or a change of formatting is a step of its own.
 */
function groupOf(change: Transaction, state: PluginState): Omit<PluginState, 'others'> {
  const { typed } = state;
  // An appended transaction belongs to the undo step of the one that caused it.
  const isAppended = change.getMeta('appendedTransaction') !== undefined;
  if (!change.docChanged || isAppended || change.getMeta('addToHistory') === false) {
    const at = change.mapping.map(typed.at);
    return { joins: isAppended && state.joins, typed: { ...typed, at } };
  }
  const { doc, before } = change;
  // An unchanged size means formatting or an attribute.
  const isOwnStep =
    doc.childCount !== before.childCount ||
    doc.content.size === before.content.size ||
    OWN_STEP_EVENTS.includes(change.getMeta('uiEvent'));

  // The first step has replaced [`start`, `end`) with content that ends at `at`. Typing continues at
  // the start of that range, and Backspace at its end.
  let start = -1;
  let end = -1;
  let at = -1;
  change.mapping.maps[0]?.forEach((from, to, _, newTo) => {
    [start, end, at] = [from, to, newTo];
  });
  const continues = start === typed.at || end === typed.at;
  const joins = !isOwnStep && continues && change.time - typed.ms < UNDO_GROUP_MS;
  return { joins, typed: { ms: isOwnStep ? 0 : change.time, at } };
}
