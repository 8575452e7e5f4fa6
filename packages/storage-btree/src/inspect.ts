/**
 * Dumps a store as text: both meta pages, every tree page and the log, marking any corruption.
 *
 * It modifies and locks nothing, and continues past unreadable parts. Beside a running store it may
 * report pages that are being overwritten.
 */

import { showBytes } from '@ds/internal';
import { type File, type FileSystem, StorageError } from '@ds/storage';
import {
  decodeFileHeader,
  fileName,
  Memtable,
  readWholeFile,
  replayBatch,
  scanRecords,
} from '@ds/storage/internal';
import { DATA_NAME, LOG_FORMAT, numbersOf } from './file-names.ts';
import { loadNode } from './pages/node-cursor.ts';
import { getU48 } from './pages/numbers.ts';
import { OVERFLOW, type Page } from './pages/page.ts';
import { Pager } from './pages/pager.ts';
import { META_SLOT_BYTES, TreeFile } from './pages/tree-file.ts';
import type { TreeReference } from './pages/tree-reference.ts';
import { readSlot } from './persistence/data-file.ts';
import { type Meta, readMeta } from './persistence/meta.ts';

export interface InspectOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  /** Lists every entry instead of only counts. @default false */
  readonly entries?: boolean;
}

const logName = (number: number): string => fileName(LOG_FORMAT, number);

/** Yields the dump line by line. @throws {StorageError} if the directory cannot be listed */
export function* inspect(options: InspectOptions): Generator<string, void> {
  const { fileSystem, directory } = options;
  const numbers = numbersOf(LOG_FORMAT, fileSystem, directory);
  yield* described(() => inspectData(options));
  for (const number of numbers) yield* described(() => inspectLog(options, number));
}

/** Yields from `lines`, and turns a `StorageError` into a final line. */
function* described(lines: () => Generator<string, void>): Generator<string, void> {
  try {
    yield* lines();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    yield `  ! ${error.message}`;
  }
}

function* inspectData({
  fileSystem,
  directory,
  entries = false,
}: InspectOptions): Generator<string, void> {
  const file = fileSystem.open(`${directory}/${DATA_NAME}`, { mode: 'read' });
  try {
    yield `${DATA_NAME}: ${file.size()} bytes`;
    yield* described(() => inspectMetaPage(file, 0));
    yield* described(() => inspectMetaPage(file, META_SLOT_BYTES));
    const slots = [readSlot(file, 0), readSlot(file, META_SLOT_BYTES)] as const;
    const { meta } = readMeta(slots, file.path);
    const pager = new Pager(new TreeFile(file, meta.pageBytes, 0), 0);
    if (meta.root.page !== 0) yield* inspectPage(pager, meta.root, entries, 1);
  } finally {
    file.close();
  }
}

function* inspectMetaPage(file: File, position: number): Generator<string, void> {
  const slot = readSlot(file, position);
  const { meta } = readMeta([slot, slot], file.path);
  yield `  meta page at byte ${position}: ${describeMeta(meta)}`;
}

function describeMeta({ pageBytes, version, end, root, chunks, log }: Meta): string {
  const next = log.logNumber === 0 ? 'closed' : `continued in ${logName(log.logNumber)}`;
  return (
    `version ${version}, pages of ${pageBytes} bytes up to ${end - 1}, root ${root.page} ` +
    `of level ${root.level} over ${root.entries} entries, space map in ${chunks.length} pages, ` +
    `sequence ${log.appliedSequence}, ${next}`
  );
}

function* inspectPage(
  pager: Pager,
  tree: TreeReference,
  entries: boolean,
  depth: number,
): Generator<string, void> {
  const indent = '  '.repeat(depth);
  let page: Page;
  try {
    page = loadNode(pager, tree.page, tree.checksum, tree.level);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    yield `${indent}! ${error.message}`;
    return;
  }
  const kind = page.level === 0 ? 'leaf' : `branch of level ${page.level}`;
  const used = Math.round((100 * (page.contentEnd + page.count * 2)) / page.bytes.length);
  const span = `${showBytes(page.key(0))} to ${showBytes(page.key(page.count - 1))}`;
  const shared = `${page.prefixLength} bytes shared`;
  yield `${indent}page ${page.id}: ${kind}, ${page.count} cells, ${used}% full, ${shared}, ${span}`;
  if (page.level > 0) {
    for (let index = 0; index < page.count; index += 1) {
      yield* inspectPage(pager, page.child(index), entries, depth + 1);
    }
  } else if (entries) yield* entriesOf(page, indent);
}

function* entriesOf(page: Page, indent: string): Generator<string, void> {
  for (let index = 0; index < page.count; index += 1) {
    const key = showBytes(page.key(index));
    page.readCell(index);
    const value =
      page.tag === OVERFLOW
        ? `${getU48(page.bytes, page.valueStart + 8)} bytes in overflow pages`
        : showBytes(page.bytes.subarray(page.valueStart, page.valueEnd));
    yield `${indent}  ${key} ${value}`;
  }
}

function* inspectLog(
  { fileSystem, directory, entries = false }: InspectOptions,
  number: number,
): Generator<string, void> {
  const path = `${directory}/${logName(number)}`;
  const bytes = readWholeFile(fileSystem, path);
  yield `${logName(number)}: ${bytes.length} bytes`;
  const of = { format: LOG_FORMAT, number, path };
  const { firstSequence } = decodeFileHeader(bytes, of);
  const memtable = new Memtable(firstSequence, 0);
  let records = 0;
  const scan = scanRecords(bytes, number, firstSequence, (record) => {
    records += 1;
    const payload = { start: record.payloadStart, end: record.payloadEnd, path };
    return replayBatch(bytes, payload, record.firstSequence, memtable);
  });
  const last = scan.nextSequence - 1;
  yield `  ${records} batches, sequences ${firstSequence} to ${last}, synced ${scan.syncedSequence}`;
  if (scan.syncedSequence > last) yield `  ! corrupt at byte ${scan.endOffset}`;
  if (entries) yield* recordsOf(memtable);
}

function* recordsOf(memtable: Memtable): Generator<string, void> {
  const cursor = memtable.cursor();
  for (cursor.first(); cursor.valid; cursor.next()) {
    const key = showBytes(cursor.keyBytes.subarray(cursor.keyStart, cursor.keyEnd));
    const value = cursor.valueBytes.subarray(cursor.valueStart, cursor.valueEnd);
    yield `  ${key} @${cursor.sequence} ${cursor.isTombstone ? 'deleted' : showBytes(value)}`;
  }
  for (const { start, end, sequences } of memtable.tombstones.view()) {
    yield `  from ${showBytes(start)} up to ${showBytes(end)} deleted @${sequences.join(', @')}`;
  }
}
