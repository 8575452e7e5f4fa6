/**
 * Keeps one editor view and one `content()` field equal, in both directions. shared-content.ts creates
 * a binding for each view, and calls `update` after each of the editor's transactions.
 *
 * - Editor to field: `#write` stores the editor's document as one change (from-prosemirror.ts).
 * - Field to editor: after any change of the document, `#showField` renders the field
 *   (to-prosemirror.ts), and dispatches the difference together with the remote cursors.
 *
 * Each direction causes an event of the other, which `#isBusy` makes the binding ignore.
 * selection-tracker.ts keeps the selection at its characters meanwhile.
 *
 * Invariant: after each transaction the editor shows the field, except in the last case of `update`'s
 * table. An edit that cannot be written is therefore *taken back*, by showing the field again, and its
 * dispatch throws the cause. One that reaches an unknown node is reported to `onUnknownNode`
 * instead, since it is no fault of the program.
 *
 * Viewing never edits. Other plugins may append changes to any transaction, such as a trailing
 * paragraph, and every viewer would then add one. shared-content.ts filters out the changes that follow
 * a remote edit, and `update` takes back those of an editor that is only being viewed. Neither works
 * if a UI framework applies the remote edit late (see `update`).
 */
import type { Node } from 'prosemirror-model';
import type { EditorState, PluginKey, Transaction } from 'prosemirror-state';
import type { DecorationSet, EditorView } from 'prosemirror-view';
import { partsOf } from '../../../document/api/document.ts';
import { type CursorRoom, cursorsOf } from '../../remote-cursors.ts';
import { writeDocument } from '../conversion/from-prosemirror.ts';
import { isSameNode } from '../conversion/shared-nodes.ts';
import { adopt, Renderer, type Shown } from '../conversion/to-prosemirror.ts';
import { UnknownNodeError } from '../conversion/unknown-nodes.ts';
import { type Entry, entryOf, NO_DATA } from '../sequence/block-tree.ts';
import { SequenceWriter } from '../writing/sequence-writer.ts';
import type { BoundContent } from './bound-content.ts';
import { stepTo } from './editor-steps.ts';
import { cursorDecorations } from './remote-cursors.ts';
import { SelectionTracker, selectChange } from './selection-tracker.ts';

/** The transaction that produced each editor document, until it is written. Renderings are left out. */
export const causes: WeakMap<Node, Transaction> = new WeakMap();

/** The part of the plugin's state that the binding reads. */
export interface Grouping {
  /** Whether the last change is merged into the previous undo step. */
  readonly joins: boolean;
}

/** The metadata of a *rendering*: the transaction by which `#showField` updates the editor. */
export interface Rendering {
  readonly others: DecorationSet;
  /** Whether shared-content.ts refuses the edits that plugins append. True only during its dispatch. */
  blocksAppendedEdits: boolean;
}

/** prosemirror-state has no public method that applies a transaction without the filters. */
type UnfilteredState = EditorState & { applyInner(change: Transaction): EditorState };

/** What the editor shows while the item that has its field is removed, or has not arrived. */
const REMOVED: Entry = entryOf(undefined, NO_DATA, undefined);

const NOT_AN_UNDO = { isUndo: false };

export class Binding {
  readonly field: BoundContent;
  readonly #view: EditorView;
  readonly #key: PluginKey;
  readonly #room: CursorRoom | undefined;
  readonly #onUnknownNode: (type: string) => void;
  readonly #renderer: Renderer;
  readonly #selection: SelectionTracker;
  readonly #unsubscribe: (() => void)[];
  /** The field as last rendered. Undefined until the editor is first found or made to show it. */
  #root: Shown | undefined;
  /**
   * The latest editor document that has nothing to write. `#write` stores the edits since this one. It
   * equals `#root.node`, except in the two cases that `#setInSync` names, and after the constructor has
   * given up the editor's content. The next `#showField` then replaces what differs.
   */
  #doc: Node | undefined;
  #others: CursorRoom['status']['others'] = [];
  /** The remote cursors as last rendered, in JSON. */
  #drawnCursors = '[]';
  /** Whether the field existed when the view last evaluated its `editable` prop. */
  #wasPresent: boolean;
  /** Set while the binding changes the editor or the document, so that it ignores their events. */
  #isBusy = false;
  /** The document's edit count after this editor's last undoable change. */
  #lastEdits = -1;
  /** Rendered documents that were dispatched, and that the editor has not applied yet. */
  readonly #pending: WeakSet<Node> = new WeakSet();

  constructor(
    view: EditorView,
    key: PluginKey,
    field: BoundContent,
    room: CursorRoom | undefined,
    onUnknownNode: (type: string) => void,
  ) {
    this.#view = view;
    this.#key = key;
    this.field = field;
    this.#room = room;
    this.#onUnknownNode = onUnknownNode;
    this.#selection = new SelectionTracker(view, field, room);
    this.#wasPresent = field.content !== undefined;
    // The `tableEditing` plugin of prosemirror-tables keeps its state under this key.
    this.#renderer = new Renderer(view.state.schema, 'selectingCells$' in view.state);
    this.#unsubscribe = [
      field.document.onChange(() => this.#showField()),
      room?.onStatus(() => {
        if (room.status.others !== this.#others) this.#showField();
      }) ?? (() => {}),
    ];

    // ProseMirror creates a new binding whenever the editor's plugins change. The editor then already
    // shows the field, possibly with edits that are not written yet. Showing the field afresh would
    // lose those. So this goes back through the transactions to a document that equals the field, and
    // writes the edits since then.
    const root = this.#render();
    let doc: Node | undefined = view.state.doc;
    while (doc && !doc.eq(root.node)) doc = causes.get(doc)?.before;
    if (doc) this.#setInSync(root, doc);

    // ProseMirror forbids dispatching while the view is being constructed, so the field is first shown
    // in a microtask, unless the binding has been destroyed by then.
    void Promise.resolve().then(() => {
      if (this.#unsubscribe.length === 0) return;
      // If no document of the editor has equalled the field, its content is replaced and not written.
      this.#doc ??= view.state.doc;
      this.#writeOrRestore();
      this.#showField();
    });

    try {
      if (doc) this.#write();
    } catch (error) {
      // Throwing here would leave the editor unbound. So the edit is given up: with `#doc` set to it,
      // the microtask above does not try to write it again, and takes it back.
      this.#doc = view.state.doc;
      if (error instanceof UnknownNodeError) onUnknownNode(error.type);
      else void Promise.reject(error);
    }
  }

  destroy(): void {
    for (const end of this.#unsubscribe.splice(0)) end();
    this.#selection.withdraw();
  }

  /**
   * Handles the editor's new state. A rendering is normally applied during its dispatch, and ignored
   * here because of `#isBusy`. A UI framework may apply it *late*, after `dispatch` has returned.
   *
   *     the editor's document                               written   then
   *     is unchanged                                        no        record the selection
   *     has an edit, unless a row below applies             yes       record the selection, show the field
   *     is exactly that of a late rendering                 no        record the selection, show the field
   *     has only appended edits, and the user is viewing    no        show the field, which takes them back
   *     the same, on a late rendering in a read-only view   not yet   nothing
   */
  update(before: EditorState): void {
    const { state } = this.#view;
    if (this.#root === undefined || this.#isBusy) return;
    if (state.doc === before.doc) {
      if (!state.selection.eq(before.selection)) this.#selection.record(this.#root);
      return;
    }

    const viewingCause = this.#viewingCause(state.doc);
    // `blocksAppendedEdits` is false again when a late rendering is applied. Taking a plugin's edit back
    // would be another late rendering, to which it would be appended again, without end. So the edit
    // stays in the editor. The next edit of the user stores it.
    const isAppendedToLateRendering = viewingCause?.getMeta(this.#key) !== undefined;
    if (isAppendedToLateRendering) return;

    // The field may have changed since a late rendering was made. Writing it would revert that change.
    const isLateRendering = this.#pending.delete(state.doc);
    if (viewingCause === undefined) {
      if (!isLateRendering) this.#writeOrRestore();
      this.#selection.record(this.#root);
    }
    this.#showField();
  }

  /** Runs an undo or redo of the document, and moves the cursor to what it has changed. */
  revert(act: () => unknown): void {
    try {
      this.#whileBusy(act);
    } finally {
      // The document has changed even if one of its listeners threw.
      this.#showField({ isUndo: true });
    }
  }

  /**
   * Tells whether the user is only viewing: all changes up to `doc` were appended by plugins, in an
   * editor that is read-only or has no focus. If so, returns the transaction to which they were
   * appended.
   */
  #viewingCause(doc: Node): Transaction | undefined {
    let root: Transaction | undefined;
    for (
      let at = doc;
      at !== this.#doc && causes.has(at);
      at = (causes.get(at) as Transaction).before
    ) {
      root = causes.get(at)?.getMeta('appendedTransaction');
      if (root === undefined) return undefined;
    }
    if (root === undefined || this.#view.editable === false) return root;
    // A transaction with metadata may be a command that a plugin carries out.
    return root.isGeneric && !this.#view.hasFocus() ? root : undefined;
  }

  #render(): Shown {
    return this.#renderer.render(this.field.content?.layout.update().root ?? REMOVED);
  }

  /**
   * Records that the editor's `doc` stands for `root`. If they are equal, they share their nodes. They
   * differ if a write has stored something else than `doc`, such as a converted attribute, or if
   * ProseMirror has adjusted the steps of a rendering to fit its schema.
   */
  #setInSync(root: Shown, doc: Node, isEqual = true): void {
    if (isEqual) adopt(root, doc);
    this.#root = root;
    this.#doc = doc;
  }

  /** An edit that stayed in the editor after a failed write would make every later write fail too. */
  #writeOrRestore(): void {
    try {
      this.#write();
    } catch (error) {
      if (error instanceof UnknownNodeError) {
        this.#showField();
        this.#onUnknownNode(error.type);
        return;
      }
      // If only a listener of the document threw, the edit is stored and has moved the selection.
      this.#selection.forget();
      this.#showField();
      throw error;
    }
  }

  /** Writes the editor's changes, if any, as one change of the document. */
  #write(): void {
    const { state } = this.#view;
    const { doc } = state;
    const { content, document } = this.field;
    const changes = this.#changesTo(doc);
    if (this.#root === undefined || doc === this.#doc || content === undefined) return;

    const [first] = changes;
    const isUndoable =
      first?.getMeta('addToHistory') !== false && !first?.getMeta('appendedTransaction');
    const grouping: Grouping | undefined = this.#key.getState(state);
    // Typing joins the previous undo step only if nothing else has edited the document since.
    const follows = document.edits === this.#lastEdits;
    // Null keeps the change out of the undo history.
    const mergeUndo = isUndoable ? follows && grouping?.joins === true : null;

    this.#whileBusy(() => {
      this.field.createRequiredBlocks(state.schema);
      let written!: ReturnType<typeof writeDocument>;
      partsOf(document).change((transaction) => {
        const writer = new SequenceWriter(content.layout, transaction);
        written = writeDocument(writer, () => this.#render(), doc, changes);
      }, mergeUndo);
      this.#setInSync(written.root, doc, written.isEqual);
    });
    if (isUndoable || follows) this.#lastEdits = document.edits;
  }

  /** Takes the transactions since the last written document. Empty if they are unknown. */
  #changesTo(doc: Node): Transaction[] {
    const changes: Transaction[] = [];
    let at = doc;
    for (let change = causes.get(at); change && at !== this.#doc; change = causes.get(at)) {
      causes.delete(at);
      changes.unshift(change);
      at = change.before;
    }
    return at === this.#doc ? changes : [];
  }

  /** Makes the editor show the field and the remote cursors. Dispatches nothing if it already does. */
  #showField({ isUndo } = NOT_AN_UNDO): void {
    if (this.#doc === undefined || this.#isBusy) return;
    const root = this.#render();
    const shown = this.#view.state.doc;
    const differsFromField = !isSameNode(root.node, shown);
    const haveOthersChanged = this.#room !== undefined && this.#room.status.others !== this.#others;
    const hasCaretMoved =
      (differsFromField || haveOthersChanged) &&
      this.#whileBusy(() => this.#selection.readFromDom());

    // Reading the selection may have changed the editor's state, so the steps start from the new one.
    const { doc, tr } = this.#view.state;
    const needsSteps = differsFromField || doc !== shown;
    const hasReachedField = needsSteps ? stepTo(tr, root.node) : true;
    this.#setInSync(root, tr.doc, hasReachedField);

    const selection = this.#selection;
    if (needsSteps && isUndo) selectChange(tr);
    const areAnchorsCurrent = needsSteps && !isUndo && selection.keep(tr, root);

    this.#others = this.#room?.status.others ?? [];
    const cursors = cursorsOf(this.#others, (anchor) => selection.positionOf(anchor, root));
    const cursorsJson = JSON.stringify(cursors);
    const isPresent = this.field.content !== undefined;
    // The view evaluates its props, which draw the cursors and set `editable`, only after a transaction.
    const havePropsChanged = cursorsJson !== this.#drawnCursors || isPresent !== this.#wasPresent;
    if (!needsSteps && !havePropsChanged && !hasCaretMoved) return;
    this.#drawnCursors = cursorsJson;
    this.#wasPresent = isPresent;

    const rendering: Rendering = {
      others: cursorDecorations(tr.doc, cursors),
      // An undo is this user's own edit, to which plugins may react.
      blocksAppendedEdits: !isUndo,
    };
    tr.setMeta(this.#key, rendering).setMeta('addToHistory', false);
    try {
      this.#whileBusy(() => this.#dispatch(tr));
    } finally {
      rendering.blocksAppendedEdits = false;
    }

    // Other plugins may have appended changes. A rendering that is still to be applied has none, and
    // writing the editor's older document would revert it.
    const now = this.#view.state.doc;
    if (now !== doc && causes.has(now)) this.#writeOrRestore();
    if (!areAnchorsCurrent || this.#view.state.doc !== tr.doc) this.#selection.record(this.#root);
  }

  /**
   * Dispatches a rendered change, even past another plugin's `filterTransaction`. An editor that
   * missed it would delete the remote edits with its next change.
   */
  #dispatch(change: Transaction): void {
    const view = this.#view;
    const { state } = view;
    view.dispatch(change);
    if (view.state !== state || !change.docChanged) return;
    // The state is unchanged: either a UI framework will apply the change later, or a filter refused it.
    if (state.apply(change) !== state) this.#pending.add(change.doc);
    else view.updateState((state as UnfilteredState).applyInner(change));
  }

  #whileBusy<Result>(act: () => Result): Result {
    const before = this.#isBusy;
    this.#isBusy = true;
    try {
      return act();
    } finally {
      this.#isBusy = before;
    }
  }
}
