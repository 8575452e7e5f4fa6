/**
 * Reads a stream, and then its records that are still in the outbox, without relaying them. It
 * writes nothing, so it works on a full disk and in a read-only session.
 *
 * 1. Read the stream. If the outbox had no rows for it in the same snapshot, that is all.
 * 2. Read a batch of rows, and then the stream again, which has whatever a concurrent relay has
 *    taken since. Repeat until no row is left.
 *
 * A record may be seen in both places, and is recognized by its id. The records of step 2 have the
 * version and position 0, since they are not in their final order.
 */
import type { JournalRecord, NewRecord } from '../journal.ts';
import type { Page } from '../pages.ts';
import { PageReader, type Source } from './reader.ts';

export async function* peekPages(
  source: Source,
  stream: string,
  from: number | undefined,
  ending: AbortSignal,
): AsyncGenerator<Page, undefined> {
  let after = from;
  let hasUnrelayed = false;
  async function* readStream(): AsyncIterable<Page> {
    const reader = new PageReader(source, { stream, after }, 'peek');
    for (let page = await reader.next(ending); page; page = await reader.next(ending)) {
      after = page.at(-1)!.version;
      yield page;
    }
    hasUnrelayed = reader.hasUnrelayed;
  }
  const seen = new Set<string | undefined>();
  function* unseen(records: readonly (NewRecord | JournalRecord)[]): Iterable<Page> {
    const page = records.filter(({ id }) => id === undefined || !seen.has(id));
    for (const { id } of page) seen.add(id);
    if (page.length > 0) yield page.map((record) => provisional(stream, record));
  }

  yield* readStream();
  if (!hasUnrelayed) return;
  for (let lastId: string | undefined = '0'; lastId !== undefined;) {
    const batch = await source.outbox.readBatch(stream, lastId);
    for await (const page of readStream()) yield* unseen(page);
    yield* unseen(batch.records);
    lastId = batch.lastId;
  }
}

function provisional(
  stream: string,
  { type, data = null, metadata, id }: NewRecord | JournalRecord,
): JournalRecord {
  return { position: 0, stream, version: 0, type, data, metadata, id, recordedAt: 0 };
}
