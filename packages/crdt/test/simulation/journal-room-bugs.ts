/** Planted bugs of rooms on a journal. Each breaks one rule where the server meets the journal. */
import type { RoomJournal } from '../../src/rooms.ts';
import { runJournalRooms, type Wrap } from './journal-rooms.ts';

const bugs: Record<string, Wrap> = {
  'a room appends without an expected version': (journal) => ({
    ...journal,
    append: (writes) => journal.append(writes.map(({ stream, records }) => ({ stream, records }))),
  }),
  'a room takes an append with a lost reply for saved': (journal) => ({
    ...journal,
    append: (writes) =>
      journal.append(writes).catch((error) => {
        if (error.code === 'JOURNAL_CONFLICT') throw error;
        return { versions: [1] };
      }),
  }),
  "a room dates its history by the server's clock": (journal, clock): RoomJournal => ({
    ...journal,
    async *read(options) {
      // The clock of a server that runs ahead: 50 days in each second.
      const now = (): number => Math.floor(4_320_000 * clock.monotonic());
      for await (const page of journal.read(options)) {
        yield page.map((record) => ({ ...record, recordedAt: now() }));
      }
    },
  }),
};

export const journalRoomBugs: readonly {
  readonly name: string;
  judge(seed: number): Promise<string | undefined>;
}[] = Object.entries(bugs).map(([name, wrap]) => ({
  name,
  judge: (seed) => runJournalRooms(seed, wrap).then(() => undefined, String),
}));
