/**
 * Backup format: a point-in-time snapshot of the store as JSON lines.
 *
 * ```
 * {"backup":"dskv","format":1,"version":4711}       the log index of the last write included
 * {"key":"a","value":"one","version":12}            one line per entry, in key order
 * {"entries":1,"sha256":"..."}                      the digest of all preceding lines
 * ```
 * Keys attached to leases are omitted. Entries are encoded as in json-codec.ts.
 * `head -n -1 FILE | sha256sum` reproduces the digest.
 *
 * Invariant: a reader that reaches the end without error has seen exactly the bytes written.
 * Cost: one page of entries in memory, regardless of the store's size.
 */
import { createHash } from 'node:crypto';
import type { CoordinationSnapshot } from '@ds/raft/coordination';
import { KvError } from '../errors.ts';
import { entryToJson } from './json-codec.ts';
import { MAX_PAGE_ENTRIES, readPage } from './scan.ts';

const FORMAT = 1;

/** Yields a backup page by page; `pause` yields to the event loop after each. */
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
    // A restored key would have no lease and never expire, so leased keys are omitted.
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
 * Yields the entry lines of a backup. They are verified only when the end is reached.
 * @throws {KvError} `KV_PROTOCOL` if the input is not a backup, or is truncated or corrupt.
 */
export async function* readBackup(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer, void, undefined> {
  const digest = createHash('sha256');
  let entries = -1;
  // Hold back one line: it may be the trailer, which the digest excludes.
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
    const text = 'the backup is truncated or corrupt: its digest does not match';
    throw new KvError('KV_PROTOCOL', text);
  }
}

function lineOf(json: object): string {
  return `${JSON.stringify(json)}\n`;
}

function checkHeader(line: Buffer): void {
  const { backup, format } = fieldsOf(line);
  if (backup !== 'dskv') throw new KvError('KV_PROTOCOL', "not a backup written by 'dskv backup'");
  if (format === FORMAT) return;
  throw new KvError('KV_PROTOCOL', `backup format ${format} is corrupt or too new`);
}

function fieldsOf(line: Buffer | undefined): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(line?.toString() ?? ''));
  } catch {
    return {};
  }
}

/** Splits into lines, keeping the line feeds. The last line may lack one. */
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
