/**
 * Export and import of a journal that another process serves. The protocol offers only reads and
 * appends, so only records are transferred, and the server assigns their positions and times.
 */
import { createReadStream } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DELETED, type Journal, type JournalRecord } from '../journal.ts';
import { ExportParser, type Item, NOT_EMPTY, toLine } from './export-format.ts';
import { readLines } from './lines.ts';
import type { Target } from './target.ts';

/** Maximum concurrent appends and their bytes, small enough for any transport. */
const MAX_BATCH_RECORDS = 1_000;
const MAX_BATCH_BYTES = 2 ** 18;

export function remoteTarget(journal: Journal<never>, close: () => Promise<void>): Target {
  return {
    close,
    open: async () => ({
      journal,
      state({ warn }) {
        warn(
          'a remote export has only records, without checkpoints, the saga index or read models; export the directory for a backup',
        );
        return [];
      },
    }),
    async restore(items, warn) {
      for await (const _ of journal.read({ limit: 1 })) throw new Error(NOT_EMPTY);
      // Appends cannot be rolled back, so the entire input is validated first.
      const folder = await mkdtemp(join(tmpdir(), 'ds-journal-'));
      try {
        const file = join(folder, 'records.jsonl');
        await writeFile(file, recordLines(items));
        await appendAll(
          journal,
          new ExportParser().parse(readLines(createReadStream(file)), false),
        );
      } finally {
        await rm(folder, { recursive: true, force: true });
      }
      warn(
        'the server has assigned new positions, versions and times; import into its directory to keep them',
      );
    },
  };
}

async function* recordLines(items: AsyncIterable<Item>): AsyncGenerator<string> {
  for await (const item of items) {
    if ('record' in item) yield `${JSON.stringify(toLine(item.record as JournalRecord))}\n`;
    else if (!('watermarks' in item)) {
      throw new Error(
        `line ${item.line}: a remote journal cannot import checkpoints, the saga index or read models; import into its directory, or import the output of \`read\``,
      );
    }
  }
}

async function appendAll(journal: Journal<never>, items: AsyncIterable<Item>): Promise<void> {
  let batch: (() => Promise<unknown>)[] = [];
  let [done, bytes] = [0, 0];
  const flush = async (): Promise<void> => {
    await Promise.all(batch.map((run) => run())).catch((cause: Error) => {
      const message = `${cause.message}. At least ${done} records are in the journal: import the file again into a new one`;
      throw new Error(message, { cause });
    });
    [done, batch, bytes] = [done + batch.length, [], 0];
  };
  for await (const item of items) {
    if (!('record' in item)) continue;
    const { stream, type, data, metadata, id } = item.record;
    const size = data instanceof Uint8Array ? data.length : JSON.stringify([data, metadata]).length;
    const isFull = batch.length >= MAX_BATCH_RECORDS || bytes + size > MAX_BATCH_BYTES;
    if (isFull || type === DELETED) await flush();
    bytes += size;
    if (type === DELETED) {
      batch.push(() => journal.deleteStream(stream));
      await flush();
    } else {
      const records = [{ type, data, metadata, ...(id !== undefined && { id }) }];
      batch.push(() => journal.append([{ stream, records }]));
    }
  }
  await flush();
}
