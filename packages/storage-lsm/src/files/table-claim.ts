/**
 * The claim of a read-only store: for each table that it keeps open, the number and the size as two
 * u64. The open files are what keeps the tables readable, so the claim serves only `status`.
 */
import type { ReaderStatus, VisibleClaim } from '@ds/storage';
import { getU64, setU64 } from '@ds/storage/internal';
import type { Version } from '../levels/version.ts';
import type { TableFacts } from '../table/table-file.ts';

const ENTRY_BYTES = 16;

export function encodeClaim(tables: readonly TableFacts[]): Uint8Array {
  const claim = new Uint8Array(tables.length * ENTRY_BYTES);
  for (const [i, { number, bytes }] of tables.entries()) {
    setU64(claim, i * ENTRY_BYTES, number);
    setU64(claim, i * ENTRY_BYTES + 8, bytes);
  }
  return claim;
}

/** Adds up the claimed tables that the writer's `current` version no longer has. */
export function readerStatusOf({ owner, bytes }: VisibleClaim, current: Version): ReaderStatus {
  const live = new Set(current.levels.flat().map(({ facts }) => facts.number));
  let heldBytes = 0;
  for (let at = 0; at + ENTRY_BYTES <= bytes.length; at += ENTRY_BYTES) {
    if (!live.has(getU64(bytes, at))) heldBytes += getU64(bytes, at + 8);
  }
  return { owner, heldBytes };
}
