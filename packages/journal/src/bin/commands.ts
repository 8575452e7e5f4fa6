/** The subcommands of `ds-journal`, for any journal implementation. */
import type { JournalRecord, NewRecord } from '../journal.ts';
import { DELETED, type Journal, type ReadOptions, type StreamWrite } from '../journal.ts';

/** Maximum records and characters per import batch, small enough for any transport. */
const IMPORT_BATCH = { records: 1_000, length: 2 ** 18 };

export async function* streams(
  journal: Journal<never>,
  options: ReadOptions,
): AsyncGenerator<string> {
  const found = new Map<string, { version: number; lastAt: number }>();
  for await (const page of journal.read({ ...options, reverse: false })) {
    for (const { stream, type, version, recordedAt } of page) {
      if (type === DELETED) found.delete(stream);
      else found.set(stream, { version, lastAt: recordedAt });
    }
  }
  for (const [stream, { version, lastAt }] of [...found].sort(([a], [b]) => (a < b ? -1 : 1))) {
    yield `${stream}  ${version}  ${new Date(lastAt).toISOString()}`;
  }
}

export async function* read(journal: Journal<never>, options: ReadOptions): AsyncGenerator<string> {
  for await (const page of journal.read(options)) for (const record of page) yield toLine(record);
}

/**
 * Appends the output of `read` in order. Positions, versions and times are assigned again.
 * @returns the number of records
 */
export async function importLines(
  journal: Journal<never>,
  lines: AsyncIterable<string>,
): Promise<number> {
  for await (const _ of journal.read({ limit: 1 })) {
    throw new Error('import requires an empty journal, but this one has records');
  }
  let waiting: StreamWrite[] = [];
  let [count, done, length] = [0, 0, 0];
  const flush = async (): Promise<void> => {
    // A single append would group the records by stream and lose their order.
    const appends = waiting.map((write) => journal.append([write]));
    const where = done + 1 < count ? `lines ${done + 1} to ${count}` : `line ${count}`;
    await naming(where, done, () => Promise.all(appends));
    waiting = [];
    [done, length] = [count, 0];
  };
  for await (const line of lines) {
    if (line.trim() === '') continue;
    const isFull = count - done === IMPORT_BATCH.records;
    if (isFull || length + line.length > IMPORT_BATCH.length) await flush();
    count += 1;
    length += line.length;
    const { stream, record } = await naming(`line ${count}`, done, () => fromLine(line));
    if (record.type === DELETED) {
      await flush();
      await journal.deleteStream(stream);
      continue;
    }
    const last = waiting.at(-1);
    if (last?.stream === stream) (last.records as unknown[]).push(record);
    else waiting.push({ stream, records: [record] });
  }
  await flush();
  return count;
}

/** Adds the line numbers and a remedy to any error from `run`. */
async function naming<T>(where: string, done: number, run: () => T | Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    const reason = error instanceof Error ? error.message : error;
    const next =
      done === 0
        ? ''
        : `. The first ${done} lines are in the journal: fix the file and import it into a new one`;
    throw new Error(`${where}: ${reason}${next}`, { cause: error });
  }
}

/** A record in JSON Lines format. Binary data is in `bytes`, as base64. */

interface Line extends Partial<Omit<JournalRecord, 'data'>> {
  readonly data?: unknown;
  readonly bytes?: string;
}

function toLine({ data, ...record }: JournalRecord): string {
  const isBytes = data instanceof Uint8Array;
  const line: Line = isBytes
    ? { ...record, bytes: Buffer.from(data).toString('base64') }
    : { ...record, data };
  return JSON.stringify(line);
}

/** @throws {SyntaxError} @throws {TypeError} if the line is not an exported record */
function fromLine(text: string): { readonly stream: string; readonly record: NewRecord } {
  const line = JSON.parse(text) as Line | null;
  const { stream, type, data, bytes, metadata, id } = line ?? {};
  if (typeof stream !== 'string' || typeof type !== 'string') {
    throw new TypeError('a line must have a stream and a type');
  }
  const content = bytes === undefined ? data : new Uint8Array(Buffer.from(bytes, 'base64'));
  return { stream, record: { type, data: content, metadata, id } };
}
