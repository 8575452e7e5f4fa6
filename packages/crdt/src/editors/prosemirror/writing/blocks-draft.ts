/**
 * The drafts of a `content()` field: the objects that the callback of `document.change` edits.
 *
 * The field is a list of *blocks*, such as paragraphs and quotes. A block has a type, attributes, and
 * either a text or a list of child blocks. `BlockListDraft` is the draft of one list of blocks, and
 * `blockDraft` makes the draft of one block.
 *
 * The drafts validate their arguments, and leave all reading and writing to the `BlockStore`. A draft
 * keeps no content, only the id of its block, so it stays valid when other edits move that block.
 * Some edits give a block a new id (block-identities.ts), but the store still accepts the old one.
 *
 * `strict` wraps a draft so that an unsupported access, such as `blocks[0] = x`, throws.
 */
import { anyArray, argument, integer, show } from '@ds/internal';
import type { Which } from '../../../document/fields/list.ts';
import { type EditableList, Reconciler } from '../../../document/fields/reconciler.ts';
import { record as anObject } from '../../../document/fields/schema.ts';
import { strict } from '../../../document/fields/strict-draft.ts';
import type { Block, BlockDraft, BlocksDraft, GivenBlock } from '../sequence/blocks.ts';
import type { BlockId, BlockStore, ParentId } from './block-store.ts';

/** The drafts of all lists share their error messages, which call a block an item. */
const NOT_IN_LIST = 'the item is not in this list';

/**
 * The draft of the children of one block, or of the top-level blocks. An argument `which` is an
 * index, or a block that `document.value` has returned. `method` names the call in error messages.
 */
export class BlockListDraft implements BlocksDraft {
  readonly #store: BlockStore;
  readonly #parent: ParentId;

  constructor(store: BlockStore, parent: ParentId) {
    this.#store = store;
    this.#parent = parent;
  }

  get length(): number {
    return this.#store.countChildren(this.#parent);
  }

  at(which: Which<Block>): BlockDraft {
    return blockDraft(this.#store, this.#childId('at', which));
  }

  indexOf(which: Which<Block>): number {
    if (typeof which === 'number') return this.#childIndex('indexOf', which);
    return this.#store.indexOf(this.#parent, this.#idOf('indexOf', which));
  }

  push(...blocks: readonly GivenBlock[]): void {
    this.insert(this.length, ...blocks);
  }

  insert(index: number, ...blocks: readonly GivenBlock[]): void {
    argument('insert: the index', index, integer(0, this.length));
    this.#store.insert(this.#parent, index, blocks);
  }

  set(which: Which<Block>, block: GivenBlock): void {
    const store = this.#store;
    const id = this.#childId('set', which);
    Reconciler.run(store.transaction, block, (reconciler) =>
      reconcileBlock(reconciler, store, id, block),
    );
  }

  delete(which: Which<Block>, count = 1): void {
    if (count === 0) return;
    const index = this.#childIndex('delete', which);
    argument('delete: the count', count, integer(0, this.length - index));
    this.#store.delete(this.#parent, this.#store.childIds(this.#parent, index, count));
  }

  /** Moves a block of this list, or of any other, so that it ends up at `index`. */
  move(which: Which<Block>, index: number): void {
    const store = this.#store;
    const id = typeof which === 'number' ? this.#childId('move', which) : this.#idOf('move', which);
    if (!store.currentIdOf(id)) throw new RangeError(`move: ${NOT_IN_LIST}`);

    const oldIndex = store.indexOf(this.#parent, id);
    const isInThisList = oldIndex >= 0;
    const lastIndex = isInThisList ? this.length - 1 : this.length;
    argument('move: the index', index, integer(0, lastIndex));
    if (oldIndex === index) return;
    if (store.contains(id, this.#parent)) throw new RangeError('move: an item cannot be in itself');

    // The store counts positions before the move, while the block still occupies its old one.
    const isForward = isInThisList && oldIndex < index;
    store.move(id, this.#parent, isForward ? index + 1 : index);
  }

  *[Symbol.iterator](): IterableIterator<BlockDraft> {
    for (let index = 0; index < this.length; index += 1) yield this.at(index);
  }

  /** Returns the index of a block of this list. Throws for any other block. */
  #childIndex(method: string, which: Which<Block>): number {
    const index = typeof which === 'number' ? which : this.indexOf(which);
    if (typeof which !== 'number' && index < 0) throw new RangeError(`${method}: ${NOT_IN_LIST}`);
    if (this.length === 0) throw new RangeError(`${method}: this list is empty`);
    return argument(`${method}: the index`, index, integer(0, this.length - 1));
  }

  /** Returns the id of a block of this list. Throws for any other block. */
  #childId(method: string, which: Which<Block>): BlockId {
    return this.#store.childIds(this.#parent, this.#childIndex(method, which), 1)[0] as BlockId;
  }

  /** Returns the id of a block from `value`, which may have been moved or deleted since. */
  #idOf(method: string, block: Block): BlockId {
    const id = this.#store.idOf(block);
    if (id !== undefined) return id;
    throw new TypeError(`${method} takes an index or a list item from \`value\``);
  }
}

/** Returns the draft of one block. It is sealed, so that assigning a misspelled field throws. */
function blockDraft(store: BlockStore, id: BlockId): BlockDraft {
  return Object.seal({
    get type() {
      return store.typeOf(id);
    },
    set type(type) {
      store.setType(id, { type });
    },

    get attrs() {
      return attrsDraft(store, id);
    },
    set attrs(attrs) {
      store.assignAttrs(id, attrs);
    },

    get text() {
      return store.textOf(id);
    },
    set text(text) {
      store.assignText(id, text);
    },

    get children(): BlocksDraft {
      return strict(new BlockListDraft(store, id));
    },
    set children(blocks) {
      Reconciler.run(store.transaction, blocks, (reconciler) =>
        reconcileBlocks(reconciler, store, id, blocks),
      );
    },
  });
}

/** Asking for `attrsForWriting` may itself write to the document, so only actual writes do it. */
function attrsDraft(store: BlockStore, id: BlockId): BlockDraft['attrs'] {
  return strict<BlockDraft['attrs']>({
    get size() {
      return store.attrsForReading(id).size;
    },
    keys: () => store.attrsForReading(id).keys(),
    has: (key) => store.attrsForReading(id).has(key),
    get: (key) => store.attrsForReading(id).get(key),
    getOrInsert: (key, given) => store.attrsForWriting(id).getOrInsert(key, given),
    set: (key, given) => store.attrsForWriting(id).set(key, given),
    delete(key) {
      if (store.attrsForReading(id).has(key)) store.attrsForWriting(id).delete(key);
    },
  });
}

const UNIDENTIFIED =
  'a new or copied block does not say which block it is; edit blocks through the draft, or call importContent';

/** Makes the children of `parent` equal to `value`. */
export function reconcileBlocks(
  reconciler: Reconciler,
  store: BlockStore,
  parent: ParentId,
  value: unknown,
): void {
  const blocks = argument('the blocks', value, anyArray);
  reconciler.reconcileList(childrenOf(reconciler, store, parent), blocks);
}

function childrenOf(reconciler: Reconciler, store: BlockStore, parent: ParentId): EditableList {
  const indexAfter = (previous: BlockId | undefined): number =>
    previous ? store.indexOf(parent, previous) + 1 : 0;

  return {
    // The reconciler moves items only between lists with the same `itemSchema`. The lists of one field
    // share its store, so a block can move to any depth of its field, but not to another field.
    itemSchema: store,
    idOf: () => undefined,
    isNew: store.transaction.hasCreated(parent ?? store.content.layout.owner),
    refusal: () => `cannot assign to ${store.path}: ${UNIDENTIFIED}`,
    read: () => store.readChildren(parent),
    itemsAt: (start, count) => store.childIds(parent, start, count),
    listsIn: (id) => [childrenOf(reconciler, store, id)],
    edit: (id, block) => reconcileBlock(reconciler, store, id, block),
    insertAfter(previous, count) {
      const start = indexAfter(previous);
      store.insert(parent, start, Array<GivenBlock>(count).fill({}));
      return store.childIds(parent, start, count);
    },
    moveAfter: (previous, id) => store.move(id, parent, indexAfter(previous)),
    remove: (ids) => store.delete(parent, ids),
  };
}

/** Assigns the given fields of a block. The other fields keep their values. */
function reconcileBlock(
  reconciler: Reconciler,
  store: BlockStore,
  id: BlockId,
  value: unknown,
): void {
  const { type, attrs, text, children, ...rest } = argument(
    'an item',
    value,
    anObject,
  ) as GivenBlock;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) {
    throw new TypeError(`no field ${show(unknown)}; a block has type, attrs, text and children`);
  }

  // A block cannot have both text and children. It loses its text before it gets children, and gets
  // its text only after the reconciler has removed its children.
  if (text?.length === 0) reconciler.write(() => store.assignText(id, text));
  if (children !== undefined) reconcileBlocks(reconciler, store, id, children);

  // After a new type or attribute, the next edit of a text parses the whole field. Deferring the texts
  // a second time puts them after the types and attributes of all blocks, so one parse is enough.
  reconciler.defer(() => {
    // Writing an unchanged type would override a concurrent change of it.
    if (type !== undefined && type !== store.typeOf(id)) store.setType(id, value as Block);
    if (attrs !== undefined) store.assignAttrs(id, attrs);
    if (text !== undefined) reconciler.defer(() => store.assignText(id, text));
  });
}
