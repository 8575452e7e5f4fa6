/**
 * Binds ProseMirror, and thus TipTap, to a `content()` field. Editor transactions become document
 * changes, and remote changes and undos become editor transactions.
 *
 * Invariant: after each transaction the editor shows the field's blocks (to-prosemirror.ts).
 */
import { argument, checkOptions, type Fields, object } from '@ds/internal';
import type { Node, ResolvedPos, Schema } from 'prosemirror-model';
import {
  type Command,
  type EditorState,
  Plugin,
  PluginKey,
  Selection,
  TextSelection,
  type Transaction,
} from 'prosemirror-state';
import type { DecorationSet, EditorView } from 'prosemirror-view';
import { anchorAt, aPath, fieldAt, positionOf } from '../document/anchor.ts';
import { type Document, partsOf } from '../document/document.ts';
import type { Path } from '../document/document-change.ts';
import { ItemBinding } from '../document/item-binding.ts';
import type { DocumentSchema } from '../document/options.ts';
import { type CursorRoom, cursorOf, cursorsOf } from '../remote-cursors.ts';
import type { Block, BlockDraft, BlocksDraft } from './content.ts';
import { BlockWriter, sameEnds, writeMarks } from './from-prosemirror.ts';
import { firstBlocks, isNew } from './initial-blocks.ts';
import { drawn, NOBODY } from './remote-cursors.ts';
import { type Shown, ShownBlocks } from './to-prosemirror.ts';

/** A room from `joinRoom` of `@ds/crdt/rooms` whose `presence` includes `cursor: ''`. */
export type SharedContentRoom = CursorRoom;

export interface SharedContentOptions {
  /**
   * Publishes the local cursor and shows remote cursors, labelled with the presence fields `name`
   * and `colour` (a CSS colour).
   */
  readonly room?: SharedContentRoom;
}

const FIELDS: Fields<SharedContentOptions> = {
  room: object<SharedContentRoom>('a Room from joinRoom', 'onStatus', 'setPresence'),
};
/** A pause of this length starts a new undo step. */
const UNDO_GROUP_MS = 700;

interface PluginState {
  readonly others: DecorationSet;
  /** The time and end position of the last typing. The time is 0 after a standalone undo step. */
  readonly typed: { readonly ms: number; readonly at: number };
  /** Whether the last change is merged into the previous undo step. */
  readonly joins: boolean;
}

type AnyDocument = Document<DocumentSchema>;

const key = new PluginKey<PluginState>('shared content');
const bindings: WeakMap<EditorView, Binding> = new WeakMap();

/**
 * Returns the plugin that binds an editor to the `content(schema)` field at `path`, such as
 * `['body']`. It includes undo of local changes, so omit `history()`.
 */
export function sharedContent<S extends DocumentSchema>(
  document: Document<S>,
  path: Path,
  options: SharedContentOptions = {},
): Plugin {
  argument('sharedContent: the document', document, object<Document<S>>('a Document', 'change'));
  argument('sharedContent: the path', path, aPath);
  const { room } = checkOptions('sharedContent', options, FIELDS);
  const blocks = new BoundBlocks(document as unknown as AnyDocument, path);
  return new Plugin<PluginState>({
    key,
    state: {
      init: () => ({ others: NOBODY, typed: { ms: 0, at: 0 }, joins: false }),
      apply: (change, state) => ({
        others: change.getMeta(key)?.others ?? state.others.map(change.mapping, change.doc),
        ...groupOf(change, state),
      }),
    },
    // Block edits while the item is removed: other replicas may have pruned it. Undoing the removal
    // unblocks them.
    filterTransaction: (change) =>
      !change.docChanged || change.getMeta(key) !== undefined || blocks.path !== undefined,
    props: {
      decorations: (state) => key.getState(state)?.others,
      handleKeyDown(view, { key: pressed, ctrlKey, metaKey, altKey, shiftKey }) {
        if (!(ctrlKey || metaKey) || altKey) return false;
        const letter = pressed.toLowerCase();
        if (letter === 'z') return (shiftKey ? redo : undo)(view.state, view.dispatch, view);
        return letter === 'y' && redo(view.state, view.dispatch, view);
      },
      handleDOMEvents: {
        // Handles undo and redo from the browser's menu.
        beforeinput(view, event) {
          const command = { historyUndo: undo, historyRedo: redo }[event.inputType];
          if (command === undefined) return false;
          event.preventDefault();
          return command(view.state, view.dispatch, view);
        },
      },
    },
    view(view) {
      const binding = new Binding(view, blocks, room);
      bindings.set(view, binding);
      return {
        update: (_, before) => binding.update(before),
        destroy: () => binding.destroy(),
      };
    },
  });
}

/** Undoes the last local change and preserves the changes of others. */
export const undo: Command = (_state, dispatch, view) => revert('undo', dispatch, view);

/** Redoes the last undone change. */
export const redo: Command = (_state, dispatch, view) => revert('redo', dispatch, view);

function revert(what: 'undo' | 'redo', dispatch: unknown, view: EditorView | undefined): boolean {
  const binding = view && bindings.get(view);
  if (binding === undefined) return false;
  const { document } = binding.blocks;
  const can = what === 'undo' ? document.canUndo : document.canRedo;
  if (dispatch !== undefined && can) binding.revert(() => document[what]());
  // Always report the command as handled, or the browser would run its native undo.
  return dispatch !== undefined || can;
}

/**
 * Returns the block at an editor position, as read from `document.value`. Undefined for a
 * placeholder block that has not been written to.
 */
export function blockAt(view: EditorView, position: number): Block | undefined {
  return bindings.get(view)?.shownAt(view.state.doc.resolve(position)).at(-1)?.block;
}

/**
 * Merges continuous typing into one undo step. A new line, attribute change or paste is its own.
 */
function groupOf(change: Transaction, { typed }: PluginState): Omit<PluginState, 'others'> {
  const isOurs = change.docChanged && change.getMeta(key) === undefined;
  if (!isOurs) return { joins: false, typed: { ...typed, at: change.mapping.map(typed.at) } };
  const { doc, before } = change;
  const isAlone =
    doc.childCount !== before.childCount ||
    doc.content.size === before.content.size ||
    change.getMeta('uiEvent') !== undefined;
  let [start, end, at] = [-1, -1, -1];
  change.mapping.maps[0]?.forEach((from, to, _, newTo) => {
    [start, end, at] = [from, to, newTo];
  });
  const continues = start === typed.at || end === typed.at;
  const joins = !isAlone && continues && change.time - typed.ms < UNDO_GROUP_MS;
  return { joins, typed: { ms: isAlone ? 0 : change.time, at } };
}

/** A handle that tracks a `content()` field across moves of its item. */
class BoundBlocks {
  readonly document: AnyDocument;
  readonly #owner: ItemBinding;
  readonly #names: readonly string[];

  constructor(document: AnyDocument, path: Path) {
    const { item, key } = fieldAt(partsOf(document).state, path);
    this.document = document;
    this.#owner = new ItemBinding(document, item);
    this.#names = key.slice(1).split('/');
    if (!Array.isArray(this.value))
      throw new RangeError(`${path.join('.')} is not a content() field`);
  }

  get path(): Path | undefined {
    const above = this.#owner.path;
    return above && [...above, ...this.#names];
  }

  get value(): readonly Block[] {
    let value: unknown = this.document.value;
    for (const step of this.path ?? []) value = (value as Readonly<Record<string, unknown>>)[step];
    return this.path === undefined ? [] : (value as readonly Block[]);
  }

  /** Creates the blocks that the schema requires, if the document is still empty. */
  begin(schema: Schema): boolean {
    const isOurs = this.#owner.item === partsOf(this.document).state.root;
    const blocks = isOurs && isNew(this.document) ? firstBlocks(this.#names, schema) : undefined;
    if (blocks) this.document.apply(blocks);
    return blocks !== undefined;
  }

  change(edit: (draft: BlocksDraft) => void, joins: boolean): void {
    this.document.change(
      (draft) => {
        let at: unknown = draft;
        for (const step of this.path ?? []) at = stepInto(at, step);
        edit(at as BlocksDraft);
      },
      { mergeUndo: joins },
    );
  }
}

function stepInto(draft: unknown, step: string | number): unknown {
  if (typeof step === 'number') return (draft as { at(index: number): unknown }).at(step);
  const isMap = 'getOrInsert' in (draft as object);
  if (isMap) return (draft as { get(key: string): unknown }).get(step);
  return (draft as Readonly<Record<string, unknown>>)[step];
}

class Binding {
  readonly blocks: BoundBlocks;
  readonly #view: EditorView;
  readonly #room: SharedContentRoom | undefined;
  readonly #drawing: ShownBlocks;
  readonly #ends: (() => void)[];
  #root: Shown | undefined;
  /** The local selection as anchors, and the cursor that was last published. */
  #places: readonly (string | undefined)[] = [];
  #told = '';
  #others: SharedContentRoom['status']['others'] = [];
  /** The remote cursors as last rendered, in JSON. */
  #looks = '[]';
  #isBusy = false;

  constructor(view: EditorView, blocks: BoundBlocks, room: SharedContentRoom | undefined) {
    this.#view = view;
    this.blocks = blocks;
    this.#room = room;
    this.#drawing = new ShownBlocks(view.state.schema);
    this.#ends = [
      blocks.document.onChange(() => this.#show()),
      room?.onStatus(() => {
        if (room.status.others !== this.#others) this.#show();
      }) ?? (() => {}),
    ];
    // ProseMirror forbids dispatching while the view is being constructed.
    void Promise.resolve().then(() => {
      if (this.#ends.length === 0) return;
      this.#root = { node: view.state.doc, block: undefined, children: [] };
      this.#show();
    });
  }

  destroy(): void {
    for (const end of this.#ends.splice(0)) end();
    if (this.#told !== '') this.#room?.setPresence({ cursor: '' });
  }

  update(before: EditorState): void {
    const { state } = this.#view;
    if (this.#root === undefined || this.#isBusy) return;
    if (state.doc !== before.doc) {
      this.#quietly(() => {
        this.#write(state.doc, key.getState(state)?.joins ?? false);
        // A placeholder block that the schema no longer requires must now be written as a real
        // block.
        if (!this.#root?.node.eq(state.doc)) this.#write(state.doc, true);
      });
      this.#look();
      this.#show();
    }
    if (!state.selection.eq(before.selection) || state.doc !== before.doc) this.#look();
  }

  revert(act: () => unknown): void {
    this.#quietly(act);
    this.#show(true);
  }

  /** Returns the rendered blocks that enclose a position, outermost first. */
  shownAt($position: ResolvedPos): readonly Shown[] {
    const path: Shown[] = [];
    let at = this.#root;
    for (let depth = 0; depth < Math.max(1, $position.depth) && at; depth += 1) {
      at = at.children[$position.index(depth)];
      if (at) path.push(at);
    }
    return path;
  }

  #write(doc: Node, joins: boolean): void {
    if (this.#root && this.blocks.begin(doc.type.schema)) {
      this.#root = this.#drawing.draw(this.blocks.value, this.#root.node);
    }
    const writer = new BlockWriter();
    const before = this.#root?.children ?? [];
    this.blocks.change((draft) => {
      writer.write(draft, before, doc);
      const blocks = this.blocks.value;
      for (const { place, node } of writer.texts) {
        let list = draft;
        let block: Block | undefined;
        let found: BlockDraft | undefined;
        for (const index of place) {
          block = (block?.children ?? blocks)[index];
          found = list.at(index);
          list = found.children;
        }
        if (found && block) writeMarks(found, block.text, node);
      }
    }, joins);
    this.#root = this.#drawing.draw(this.blocks.value, doc);
  }

  /** Renders the document in the editor. With `follows`, moves the cursor to the change. */
  #show(follows = false): void {
    if (this.#root === undefined || this.#isBusy) return;
    const { doc, tr, selection } = this.#view.state;
    this.#root = this.#drawing.draw(this.blocks.value, doc);
    const children = this.#root.children.map(({ node }) => node);
    const { start, end } = sameEnds(doc.children, children);
    const isSame = start === doc.childCount && start === children.length;
    if (!isSame) {
      const nodes = children.slice(start, children.length - end);
      tr.replaceWith(startOf(doc, start), startOf(doc, doc.childCount - end), nodes);
      const [anchor, head] = this.#places.map((each) => each && this.#positionOf(each));
      const to = follows ? endOfChange(doc, tr.doc) : head;
      const at = (to ?? tr.mapping.map(selection.head)) as number;
      const from = follows ? at : ((anchor ?? at) as number);
      tr.setSelection(TextSelection.between(tr.doc.resolve(from), tr.doc.resolve(at)));
      if (follows) tr.scrollIntoView();
    }
    this.#others = this.#room?.status.others ?? [];
    const cursors = cursorsOf(this.#others, (each) => this.#positionOf(each));
    const looks = JSON.stringify(cursors);
    // Skip an empty dispatch: it would reset the DOM selection to a possibly stale editor
    // selection.
    if (isSame && looks === this.#looks) return;
    this.#looks = looks;
    tr.setMeta(key, { others: drawn(tr.doc, cursors) }).setMeta('addToHistory', false);
    this.#quietly(() => this.#view.dispatch(tr));
    this.#look();
  }

  /** Records the selection as anchors and publishes it. */
  #look(): void {
    const { $anchor, $head } = this.#view.state.selection;
    this.#places = [$anchor, $head].map((each) => this.#anchorAt(each));
    if (this.#room === undefined || !this.#view.hasFocus()) return;
    const [anchor, head] = this.#places;
    const cursor = anchor && head ? cursorOf(anchor, head) : '';
    if (cursor !== this.#told) this.#room.setPresence({ cursor });
    this.#told = cursor;
  }

  #anchorAt($position: ResolvedPos): string | undefined {
    // After select-all, the position is outside any text block.
    const $at = $position.parent.isTextblock ? $position : Selection.near($position).$head;
    const path = [...(this.blocks.path ?? [])];
    let list = this.blocks.value;
    for (const { block } of this.shownAt($at)) {
      if (block === undefined || path.length === 0) return undefined;
      if (list !== this.blocks.value) path.push('children');
      path.push(list.indexOf(block));
      list = block.children;
    }
    if (path.length === 0 || path.includes(-1) || !$at.parent.isTextblock) return undefined;
    return anchorAt(this.blocks.document, [...path, 'text'], $at.parentOffset);
  }

  /** Resolves an anchor to a position in the editor document that is about to be rendered. */
  #positionOf(anchor: string): number | undefined {
    const { path = [], position = 0 } = positionOf(this.blocks.document, anchor) ?? {};
    const above = this.blocks.path ?? [];
    if (path.length <= above.length || above.some((step, nth) => step !== path[nth])) {
      return undefined;
    }
    let at = 0;
    let list = this.blocks.value;
    let shown = this.#root;
    for (const step of path.slice(above.length, -1)) {
      if (typeof step !== 'number') continue;
      const block = list[step];
      const index = shown?.children.findIndex((each) => each.block === block) ?? -1;
      if (block === undefined || index < 0) return undefined;
      for (const each of shown?.children.slice(0, index) ?? []) at += each.node.nodeSize;
      at += 1;
      shown = shown?.children[index];
      list = block.children;
    }
    return position > (shown?.node.content.size ?? -1) ? undefined : at + position;
  }

  #quietly(act: () => unknown): void {
    const before = this.#isBusy;
    this.#isBusy = true;
    try {
      act();
    } finally {
      this.#isBusy = before;
    }
  }
}

/** Returns the position at which child `index` starts. */
function startOf(doc: Node, index: number): number {
  let position = 0;
  for (const each of doc.children.slice(0, index)) position += each.nodeSize;
  return position;
}

function endOfChange(before: Node, after: Node): number {
  const start = after.content.findDiffStart(before.content) ?? 0;
  const end = after.content.findDiffEnd(before.content)?.a ?? start;
  return Math.min(Math.max(start, end), after.content.size);
}
