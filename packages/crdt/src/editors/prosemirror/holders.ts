/**
 * Finds a safe place for the blocks that are added after a leaf of the stored tree (sequence.ts).
 *
 * A replica of the previous release deletes such a leaf by removing its list item, which hides all that
 * the item stores. If the following blocks were stored there, deleting a list would erase the paragraphs
 * below it. They are therefore stored in a *holder*: an item of the tree that has no delimiters, and so
 * is no block. It follows the leaf's top-level block, so no deletion reaches it, and a replica that has
 * seen a holder removes no more items.
 *
 * The blocks after a nested leaf must still be shown in their cell or list item, even if that container
 * moves or gets more children. So sequence-writer.ts *moves* them from the holder to the leaf's end. If
 * the leaf's item is removed, the move loses its destination, and they fall back to the holder. To keep
 * them near their place, the move passes through a second holder, which follows the outermost block that
 * ends with the leaf:
 *
 *     holder after the top-level block  ->  holder after the outermost block  ->  end of the leaf
 */
import { HOLDER } from '../../document/changes/frames.ts';
import type { Transaction } from '../../document/changes/transaction.ts';
import { indexInList } from '../../document/fields/list.ts';
import type { Container, Item } from '../../document/state/contents.ts';
import type { Layout } from './layout.ts';
import { deletedKey, FIRST, LAST, registerOf } from './sequence.ts';

/** Returns the holder that follows an item of the tree. Creates it if necessary. */
export function holderAfter(transaction: Transaction, item: Item): Item {
  const { state } = transaction;
  const list = item.container as Container;
  const index = indexInList(state, item) + 1;
  const next = index < list.length ? state.itemAt(list, index) : undefined;
  if (next && registerOf(state, next, HOLDER)) return next;

  const holder = transaction.insert(list.item, list.key, index);
  for (const key of [HOLDER, deletedKey(FIRST), deletedKey(LAST)]) {
    transaction.write(holder, key, true);
  }
  return holder;
}

/** Returns the one or two blocks whose holders serve a nested leaf, the inner one first. */
export function blocksWithHolders(layout: Layout, leaf: Item): Set<Item> {
  const listOf = (item: Item): Container => item.container as Container;
  const endsParent = (item: Item): boolean =>
    isNested(layout, item) && indexInList(layout.state, item) === listOf(item).length - 1;

  let outermost = leaf;
  while (endsParent(outermost)) outermost = listOf(outermost).item;
  let topLevel = outermost;
  while (isNested(layout, topLevel)) topLevel = listOf(topLevel).item;
  return new Set([outermost, topLevel]);
}

export function isNested({ owner }: Layout, { container }: Item): boolean {
  return container?.item !== owner;
}
