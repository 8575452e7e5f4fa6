/**
 * Reads a room's stream from its last snapshot or deletion. The records before that are obsolete, but
 * a consumer's checkpoint may keep any number of them in the journal.
 */
import { CrdtError } from '../../errors.ts';
import { decodePiece } from './records.ts';
import type { RoomJournal, RoomJournalRecord } from './room-journal.ts';

/** How far each search goes back. The first suffices for a room that was compacted when unloaded. */
const SEARCH_LIMITS = [64, Number.MAX_SAFE_INTEGER];

/** Yields pages, oldest first. They begin with one obsolete record, if the stream has any. */
export async function* readFromSnapshot(
  journal: RoomJournal,
  stream: string,
): AsyncGenerator<readonly RoomJournalRecord[]> {
  const tail = await readTail(journal, stream).catch((error) => {
    // The caller meets this record again, and decides whether its corruption matters.
    if (error instanceof CrdtError) return [];
    throw error;
  });
  yield tail;
  // Only a forward read reports the records that a journal has lost.
  yield* journal.read({ stream, after: tail.at(-1)?.version });
}

/** Searches backwards. Returns no records if the stream must be read from its start. */
async function readTail(journal: RoomJournal, stream: string): Promise<RoomJournalRecord[]> {
  for (const limit of SEARCH_LIMITS) {
    const records: RoomJournalRecord[] = [];
    let snapshotId: number | undefined;
    let isWhole = false;
    for await (const page of journal.read({ stream, reverse: true, limit })) {
      for (const record of page) {
        const later = records.at(-1);
        if (later !== undefined && later.version !== record.version + 1) return [];
        records.push(record);
        if (isWhole || record.version === 1) return records.reverse();
        const { id, index } = decodePiece(record.data);
        if (record.type === 'snapshot' || record.type === 'deleted') snapshotId ??= id;
        isWhole = id === snapshotId && index === 0;
      }
    }
    if (isWhole) return records.reverse();
    if (records.length < limit) break;
  }
  return [];
}
