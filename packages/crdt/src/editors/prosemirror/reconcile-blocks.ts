/** Presents the blocks of a `content()` field to `Document.assign` as lists (reconciler.ts). */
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
    // A block moves only within its own field.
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

  // A new type or attribute makes the next edit of a text parse the whole field. The types and
  // attributes of all blocks therefore come before the texts of all blocks.
  reconciler.defer(() => {
    assignBlock(draft, typeAndAttrs);
    if (text !== undefined) reconciler.defer(() => store.blocks.assignText(id, text));
  });
}
