/** The subcommands of `ds-journal`, for any journal implementation. */
import { DELETED, type Journal, type ReadOptions } from '../journal.ts';
import { ExportParser, framed, toLine } from './export-format.ts';
import { readLines } from './lines.ts';
import type { Source, StateOptions, Target } from './target.ts';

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
  for await (const page of journal.read(options)) {
    for (const record of page) yield JSON.stringify(toLine(record));
  }
}

/** Yields all records, and then the state beside them. */
export function exportAll(source: Source, options: StateOptions): AsyncIterable<string> {
  async function* lines(): AsyncGenerator<object> {
    for await (const page of source.journal.read()) yield* page.map(toLine);
    yield* source.state(options);
  }
  return framed(lines());
}

/**
 * Imports an export file into the target journal.
 * @param input opened lazily, so that its errors have a listener
 * @returns the number of records
 */
export async function importAll(
  target: Target,
  input: () => AsyncIterable<Buffer>,
  { isJournalOnly, warn }: { readonly isJournalOnly: boolean; readonly warn: StateOptions['warn'] },
): Promise<number> {
  const parser = new ExportParser();
  const chunks = { [Symbol.asyncIterator]: () => input()[Symbol.asyncIterator]() };
  await target.restore(parser.parse(readLines(chunks), isJournalOnly), warn);
  for (const warning of parser.warnings) warn(warning);
  return parser.records;
}
