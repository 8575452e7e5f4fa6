/**
 * A backup: the whole store as it was at one moment, as text that other tools can read as well.
 *
 * ```
 * {"backup":"dskv","format":1,"version":4711}       the log index of the last write in it
 * {"key":"a","value":"one","version":12}            one line per entry, in the order of the keys
 * {"entries":1,"sha256":"..."}                      the digest of all lines before this one
 * ```
 * Keys that belong to leases are left out. Entries are written as in json-form.ts.
 * `head -n -1 FILE | sha256sum` gives the same digest.
 *
 * Invariant: a reader that reaches its end has seen every byte that was written, and no other.
 * Cost: one page of entries in memory, however large the store is.
 */
import { createHash } from 'node:crypto';
import type { CoordinationSnapshot } from '@ds/raft/coordination';
import { KvError } from './errors.ts';
import { entryToJson } from './json-codec.ts';
import { MAX_PAGE_ENTRIES, readPage } from './scan.ts';

const FORMAT = 1;

/** The lines of a backup, a page at a time; `pause` lets others have their turn after each. */
export async function* writeBackup(
  snapshot: Pick<CoordinationSnapshot, 'index' | 'entries'>,
  pause: () => Promise<void>,
): AsyncGenerator<string, void, undefined> {
  const digest = createHash('sha256');
  const hashed = (text: string): string => {
    digest.update(text);
    return text;
  };
  yield hashed(lineOf({ backup: 'dskv', format: FORMAT, version: snapshot.index }));
  let entries = 0;
  let page = readPage(snapshot, { limit: MAX_PAGE_ENTRIES });
  for (;;) {
    // The owners of leases are alive: a backup would make what is theirs last for ever.
    const kept = page.entries.filter(({ lease }) => lease === undefined);
    entries += kept.length;
    yield hashed(kept.map((entry) => lineOf(entryToJson(entry))).join(''));
    if (!page.more) break;
    await pause();
    page = readPage(snapshot, { after: page.entries.at(-1)!.key, limit: MAX_PAGE_ENTRIES });
  }
  yield lineOf({ entries, sha256: digest.digest('hex') });
}

/**
 * The lines of a backup's entries. What was yielded counts only when the end is reached.
 * @throws {KvError} `KV_PROTOCOL` for what is no backup, not all of it, or was changed.
 */
export async function* readBackup(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer, void, undefined> {
  const digest = createHash('sha256');
  let entries = -1;
  // The latest line may be the end, which is no part of the digest.
  let latest: Buffer | undefined;
  for await (const line of linesOf(chunks)) {
    if (latest !== undefined) {
      digest.update(latest);
      if (entries < 0) checkHeader(latest);
      else yield latest;
      entries += 1;
    }
    latest = line;
  }
  const end = fieldsOf(latest);
  const isEnded = latest?.at(-1) === LF;
  if (!isEnded || end.entries !== entries || end.sha256 !== digest.digest('hex')) {
    const text =
      'this is no whole backup: it was cut off or changed, and its digest does not match';
    throw new KvError('KV_PROTOCOL', text);
  }
}

function lineOf(json: object): string {
  return `${JSON.stringify(json)}\n`;
}

function checkHeader(line: Buffer): void {
  const { backup, format } = fieldsOf(line);
  if (backup !== 'dskv') throw new KvError('KV_PROTOCOL', "this is no backup by 'dskv backup'");
  if (format === FORMAT) return;
  throw new KvError('KV_PROTOCOL', `this dskv reads no backup of format ${format}`);
}

function fieldsOf(line: Buffer | undefined): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(line?.toString() ?? ''));
  } catch {
    return {};
  }
}

/** Each with its line feed, but for what follows the last one. */
async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let begun: Uint8Array[] = [];
  for await (const chunk of chunks) {
    let start = 0;
    for (let end = chunk.indexOf(LF); end >= 0; end = chunk.indexOf(LF, start)) {
      yield Buffer.concat([...begun, chunk.subarray(start, end + 1)]);
      begun = [];
      start = end + 1;
    }
    if (start < chunk.length) begun.push(chunk.subarray(start));
  }
  if (begun.length > 0) yield Buffer.concat(begun);
}

const LF = 10;
