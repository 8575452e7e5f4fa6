/** Notices the messages that compaction has removed from a source with consecutive offsets. */
import { StreamsError } from '../errors.ts';
import type { SourceMessage } from './ports.ts';

type Pages = AsyncIterable<readonly SourceMessage[]>;

/**
 * Passes on `pages`, up to the first that has a gap before or in it.
 * @param after undefined if the read may begin at any offset
 * @throws {StreamsError} `STREAMS_OFFSET_REMOVED`
 */
export async function* withoutGaps(
  pages: Pages,
  after: number | undefined,
  source: string,
  partition: number,
): Pages {
  let last = after;
  for await (const page of pages) {
    if (page.length === 0) continue;
    last ??= page[0]!.offset - 1;
    if (page.at(-1)!.offset !== last + page.length) {
      const message = `compaction removed unprocessed records of '${source}', partition ${partition}, after offset ${last}, which the job would not count; use a source that is not compacted, or pass acceptsTrimmedHistory: true to do without them`;
      throw new StreamsError('STREAMS_OFFSET_REMOVED', message);
    }
    last += page.length;
    yield page;
  }
}
