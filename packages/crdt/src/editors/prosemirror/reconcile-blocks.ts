/**
 * Lets `Document.assign` store a new state of a `content()` field.
 *
 * The reconciler (reconciler.ts) compares any list with the array that it must become, and then edits,
 * inserts, moves and removes items through an `EditableList`. This file presents the top-level blocks,
 * and the children of each block, as such lists. Their items are the ids of blocks, and the
 * `BlockStore` makes the edits. An edit that is passed to `defer` runs after all blocks have been put
 * in place or removed.
 */
import { anyArray, argument } from '@ds/internal';
import type { EditableList, Reconciler } from '../../document/fields/reconciler.ts';
import { record as anObject } from '../../document/fields/schema.ts';
import type { BlockId, BlockStore, ParentId } from './block-store.ts';
import { assignBlock, blockDraft } from './blocks-draft.ts';
import type { GivenBlock } from './content.ts';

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
    previous ? store.blocks.indexOf(parent, previous) + 1 : 0;

  return {
    // The reconciler moves items only between lists with the same `itemSchema`. The lists of one field
    // share its store, so a block can move to any depth of its field, but not to another field.
    itemSchema: store,
    hasFields: true,
    read: () => store.readChildren(parent),
    itemsAt: (start, count) => store.childIds(parent, start, count),
    listsIn: (id) => [childrenOf(reconciler, store, id)],
    edit: (id, block) => reconcileBlock(reconciler, store, id, block),
    insertAfter(previous, count) {
      const start = indexAfter(previous);
      store.blocks.insert(parent, start, Array<GivenBlock>(count).fill({}));
      return store.childIds(parent, start, count);
    },
    moveAfter: (previous, id) => store.blocks.move(id, parent, indexAfter(previous)),
    remove: (ids) => store.blocks.delete(parent, ids),
  };
}

function reconcileBlock(
  reconciler: Reconciler,
  store: BlockStore,
  id: BlockId,
  value: unknown,
): void {
  const { text, children, ...typeAndAttrs } = argument('an item', value, anObject) as GivenBlock;
  const draft = blockDraft(store, id);

  // A block cannot have both text and children. It loses its text before it gets children, and gets
  // its text only after the reconciler has removed its children.
  if (text?.length === 0) assignBlock(draft, { text });
  if (children !== undefined) reconcileBlocks(reconciler, store, id, children);

  // After a new type or attribute, the next edit of a text parses the whole field. Deferring the texts
  // a second time puts them after the types and attributes of all blocks, so one parse is enough.
  reconciler.defer(() => {
    assignBlock(draft, typeAndAttrs);
    if (text !== undefined) reconciler.defer(() => store.blocks.assignText(id, text));
  });
}
