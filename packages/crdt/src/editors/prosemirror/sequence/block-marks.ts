/**
 * Reads and writes the marks on a block, so that each merges separately (separate-values.ts).
 *
 * The attribute `BLOCK_MARKS` of the block's record has the whole, with the originals under a name that no
 * mark can have. A map of the record has the overrides.
 */
import type { Transaction } from '../../../document/changes/transaction.ts';
import type { MapDraft } from '../../../document/fields/map.ts';
import type { Item } from '../../../document/state/contents.ts';
import type { Plain } from '../../../encoding/plain.ts';
import type { BlockData } from './block-tree.ts';
import type { BlockDraft } from './blocks.ts';
import type { ParsedField } from './parsed-field.ts';
import { asValues, changeValues, readValues, type StoredValues } from './separate-values.ts';
import { BLOCK_MARKS } from './sequence.ts';

const ORIGINALS = ' originals';

/** Unchanged blocks must keep their data, by which their nodes and values are cached. */
const merged: WeakMap<BlockData, { overrides: unknown; data: BlockData }> = new WeakMap();

/** Returns the `stored` type and attributes of a record, with the overrides applied to its marks. */
export function withMergedMarks(layout: ParsedField, record: Item, stored: BlockData): BlockData {
  if (asValues(stored.attrs[BLOCK_MARKS])[ORIGINALS] === undefined) return stored;
  const { [BLOCK_MARKS]: whole, ...others } = stored.attrs;
  const known = merged.get(stored);
  const values = storedMarks(layout, record, whole);
  if (known?.overrides === values.overrides) return known.data;

  const marks = Object.freeze(readValues(values));
  const attrs = Object.keys(marks).length > 0 ? { ...others, [BLOCK_MARKS]: marks } : others;
  const data = { type: stored.type, attrs: Object.freeze(attrs) };
  merged.set(stored, { overrides: values.overrides, data });
  return data;
}

/** Stores the change of a block's marks from `old` to `now`. */
export function writeBlockMarks(
  { layout, transaction }: { readonly layout: ParsedField; readonly transaction: Transaction },
  record: Item,
  old: unknown,
  now: unknown,
): void {
  const { attrs } = layout.fields.tree.items().draft(transaction, record) as BlockDraft;
  const stored = storedMarks(layout, record, attrs.get(BLOCK_MARKS));
  const { whole, originals, overrides } = changeValues(stored, asValues(old), asValues(now));

  attrs.set(BLOCK_MARKS, { ...whole, [ORIGINALS]: originals });
  const draft = layout.fields.markOverrides.draft(transaction, record) as MapDraft<Plain, Plain>;
  for (const [name, override] of Object.entries(overrides)) {
    if (override === null) draft.delete(name);
    else draft.set(name, override);
  }
}

function storedMarks(
  { state, fields }: ParsedField,
  record: Item,
  attribute: unknown,
): StoredValues {
  const { [ORIGINALS]: originals, ...whole } = asValues(attribute);
  return {
    whole,
    originals,
    overrides: asValues(fields.markOverrides.read(state, record, undefined)),
  };
}
