/** Reads a range without creating an object per entry, which would cost more than finding it. */
import type { Bounds, Reader } from '@ds/storage';
import { type EntrySpans, startScan } from '@ds/storage/internal';

/** Calls `visit` with the place of each entry's bytes, which are valid only during that call. */
export function forEachEntry(
  reader: Reader,
  bounds: Bounds,
  visit: (entry: EntrySpans) => void,
): void {
  const scan = startScan(reader.range(bounds));
  for (let entry = scan.step(); entry !== undefined; entry = scan.step()) {
    try {
      visit(entry);
    } catch (error) {
      scan.return();
      throw error;
    }
  }
}
