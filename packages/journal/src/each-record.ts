import { assertArgument } from '@ds/internal';
import type { Recorded } from './journal.ts';

/**
 * Single records from the pages that `read` gives. Costs half a microsecond for each, since every
 * step of a `for await` does: where that counts, loop over the pages.
 */
export async function* eachRecord(
  pages: AsyncIterable<readonly Recorded[]>,
): AsyncGenerator<Recorded, void, undefined> {
  assertArgument(pages?.[Symbol.asyncIterator], 'eachRecord takes what journal.read gives');
  for await (const page of pages) yield* page;
}
