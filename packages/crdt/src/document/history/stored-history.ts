/**
 * Writes and opens the history in a save's image: the base snapshot if there is one, the authors with
 * their field tables, the graph (stored-runs.ts) and the commits (stored-log.ts).
 *
 * A server opens only this part, because it does not build the content.
 */
import type { ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import {
  encodeIntegers,
  IntegerReader,
  pushList,
  readBytes,
  writeBytes,
} from '../../encoding/integers.ts';
import { checkSave, malformed } from '../../errors.ts';
import { Commits } from './commits.ts';
import type { Cooperative } from './cooperative-scheduling.ts';
import { type MinGain, PackedBytes, writePacked } from './packed-bytes.ts';
import { StoredLog, writeLog } from './stored-log.ts';
import { StoredRuns, writeRuns } from './stored-runs.ts';

export const UTF_8: { decode(bytes: Uint8Array): string } = /* @__PURE__ */ new TextDecoder(
  'utf-8',
  {
    ignoreBOM: true,
  },
);

/**
 * @param commits a history that starts at its base snapshot, and so has not pruned since it was opened
 * @param minGain when to compress the graph
 */
export function* writeHistory(
  writer: ByteWriter,
  commits: Commits,
  minGain: MinGain,
): Cooperative<void> {
  yield* writePacked(writer, commits.base?.bytes ?? new Uint8Array(0));

  // Most authors use the same fields, so each key is written once.
  const keys = new Map<string, number>();
  const authors: number[] = [];
  for (const replica of commits.graph.counts().keys()) {
    const fields = commits.fieldsOf(replica);
    for (const key of fields) if (!keys.has(key)) keys.set(key, keys.size);
    authors.push(replica);
    pushList(
      authors,
      fields.map((key) => keys.get(key) as number),
    );
  }
  writeJson(writer, [...keys.keys()]);
  writeBytes(writer, encodeIntegers(authors));

  yield* writeRuns(writer, commits, minGain);
  yield* writeLog(writer, commits);
}

/**
 * @param openBase returns a history that has only the given base snapshot
 * @throws {CrdtError} `CRDT_MALFORMED`
 */
export function readHistory(reader: ByteReader, openBase: (base: Uint8Array) => Commits): Commits {
  const base = new PackedBytes(reader).slice();
  const commits = base.length > 0 ? openBase(base) : new Commits();

  const keys = readStrings(readBytes(reader));
  for (const authors = new IntegerReader(readBytes(reader)); authors.hasMore;) {
    const replica = authors.next() >>> 0;
    commits.graph.addAuthor(replica);
    const fields = authors.list().map((nth) => keys[nth] as string);
    checkSave(!fields.includes(undefined as never));
    commits.learn(replica, fields);
  }

  new StoredRuns(reader, commits);
  commits.stored = new StoredLog(reader, commits);
  commits.length = commits.stored.length;
  return commits;
}

/** Strings and scalars are stored as JSON, because the platform parses that faster than our code could. */
export function writeJson(writer: ByteWriter, list: readonly unknown[]): void {
  writeBytes(writer, new TextEncoder().encode(JSON.stringify(list)));
}

export function readJson(bytes: Uint8Array): unknown[] {
  const json = UTF_8.decode(bytes);
  let list: unknown;
  try {
    list = JSON.parse(json);
  } catch {
    throw malformed('invalid JSON');
  }
  checkSave(Array.isArray(list));
  return list;
}

export function readStrings(bytes: Uint8Array): string[] {
  const strings = readJson(bytes);
  checkSave(strings.every((each) => typeof each === 'string'));
  return strings;
}
