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
 * moves or gets more children. So they are *moved* from the holder to the leaf's end. If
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
import { type Address, AFTER_KEY, deletedKey, FIRST, LAST, registerOf, SLOT } from './sequence.ts';
import type { SequenceWriter } from './sequence-writer.ts';

/** Whether an address is the end of a tree leaf after which new blocks go into a holder. */
export function needsHolder(layout: Layout, { strand: { item }, element }: Address): boolean {
  if (element !== LAST) return false;
  if (isNested(layout, item)) return true;
  // The item may have children, or blocks in its own strand `AFTER_KEY`. Those are shown before a
  // holder would be, so a block that must directly follow the leaf has to go in front of them.
  return [AFTER_KEY, 'lchildren'].every((key) => !layout.state.container(item, key)?.length);
}

/**
 * Returns where to type what must be shown directly after `address`. That is the address itself, unless
 * it is the end of a tree leaf.
 */
export function placeAfter(writer: SequenceWriter, address: Address): Address {
  if (address.element !== LAST) return address;
  const { layout, transaction } = writer;
  const leaf = address.strand.item;
  if (!needsHolder(layout, address)) return startBehind(leaf);
  if (!isNested(layout, leaf)) return startBehind(holderAfter(transaction, leaf));

  let place = startBehind(leaf);
  for (const block of blocksWithHolders(layout, leaf)) {
    place = openFrame(writer, startBehind(holderAfter(transaction, block)), place);
  }
  return place;
}

/**
 * Starts a *frame*: an empty range that is stored after one address and shown after another. Returns
 * where to type in it.
 *
 * The range lies between two unused slots, which show nothing. The first keeps out what is later typed
 * before it. The last keeps in the blocks that are added at its end, which would otherwise be stored
 * after the destination. An undo keeps a frame, and expects its events to be consecutive (frames.ts).
 */
function openFrame(writer: SequenceWriter, storedAfter: Address, shownAfter: Address): Address {
  const first = writer.insert(storedAfter, SLOT);
  const last = writer.insert(first, SLOT);
  const from = { element: first.element, isBefore: true };
  const to = { element: last.element, isBefore: false };
  writer.moveRange(first.strand, { from, to }, shownAfter);
  return first;
}

/** Returns the holder that follows an item of the tree. Creates it if necessary. */
function holderAfter(transaction: Transaction, item: Item): Item {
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
function blocksWithHolders(layout: Layout, leaf: Item): Set<Item> {
  const listOf = (item: Item): Container => item.container as Container;
  const endsParent = (item: Item): boolean =>
    isNested(layout, item) && indexInList(layout.state, item) === listOf(item).length - 1;

  let outermost = leaf;
  while (endsParent(outermost)) outermost = listOf(outermost).item;
  let topLevel = outermost;
  while (isNested(layout, topLevel)) topLevel = listOf(topLevel).item;
  return new Set([outermost, topLevel]);
}

function isNested({ owner }: Layout, { container }: Item): boolean {
  return container?.item !== owner;
}

/** Returns the start of the strand that has the blocks after an item of the tree. */
function startBehind(item: Item): Address {
  return { strand: { item, key: AFTER_KEY }, element: FIRST };
}
