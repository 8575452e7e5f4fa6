/** A table's manifest metadata and its reader. */
import type { KeyExtent } from './key-range.ts';
import type { Table } from './table.ts';

/** Table metadata stored in the manifest. The key range includes the table's range tombstones. */
export interface TableFacts extends KeyExtent {
  readonly number: number;
  readonly bytes: number;
  readonly entries: number;
  readonly tombstones: number;
  /** Number of range tombstone fragments. */
  readonly rangeTombstones: number;
  readonly minSequence: number;
  readonly maxSequence: number;
}

/** A table of the store, open or not. */
export interface TableFile {
  readonly facts: TableFacts;
  /** Number of pinned versions that reference the table. */
  versions: number;
  /** The reader, while the table is open. */
  open: Table | undefined;
}
