/**
 * Reads what is left of a damaged store, for salvage.ts.
 *
 * | Damaged                               | Lost                                                  |
 * |---------------------------------------|-------------------------------------------------------|
 * | a data block                          | the keys between its intact neighbours                |
 * | another part of a table, or the file  | the table's key range                                 |
 * | a record of the log                   | it and all later writes, whose keys are unknown       |
 * | the manifest                          | which files are live, so any deleted key may be back  |
 */
import { StorageError } from '@ds/storage';
import {
  type Cursor,
  claimBehind,
  corrupt,
  decodeFileHeader,
  examineLogTail,
  FILE_HEADER_BYTES,
  ifReadable,
  type LostRange,
  lossOf,
  Memtable,
  readWholeFile,
  replayBatch,
  scanRecords,
  type TombstoneFragment,
} from '@ds/storage/internal';
import { BlockCursor } from '../block/block-cursor.ts';
import { BlockSpace } from '../block/block-space.ts';
import { LOG_FORMAT } from '../files/file-formats.ts';
import {
  CURRENT_NAME,
  logName,
  manifestName,
  parseFileName,
  tableName,
} from '../files/file-names.ts';
import { readCurrent, readManifest } from '../levels/manifest.ts';
import type { Settings } from '../options.ts';
import { foldEdits } from '../recovery.ts';
import type { RunMemory } from '../table/table.ts';
import type { TableSet } from '../table/table-cache.ts';
import type { TableFacts, TableFile } from '../table/table-file.ts';

export interface Remains {
  /** One for each table and log, at its first entry. They only move forward. */
  readonly cursors: Cursor[];
  /** The range tombstones of each table and log. */
  readonly fragments: (readonly TombstoneFragment[])[];
  /** Complete once the cursors are exhausted. */
  readonly lost: LostRange[];
  readonly warnings: string[];
}

type ManifestState = ReturnType<typeof foldEdits>;

/** @throws {StorageError} `STORAGE_NOT_FOUND` if the directory has neither tables nor logs */
export function readRemains(options: Settings, tables: TableSet): Remains {
  const { fileSystem, directory } = options;
  const files = fileSystem.list(directory).map(parseFileName);
  const numbersOf = (kind: 'log' | 'table'): number[] =>
    files.flatMap((file) => (file?.kind === kind ? [file.number] : [])).sort((a, b) => a - b);
  if (numbersOf('log').length + numbersOf('table').length === 0) {
    const message = `${directory} has no tables or logs of an LSM store: check the path`;
    throw new StorageError('STORAGE_NOT_FOUND', message, { path: directory });
  }

  const remains: Remains = { cursors: [], fragments: [], lost: [], warnings: [] };
  let manifest: ManifestState | undefined;
  try {
    const { number, storeId } = readCurrent(fileSystem, directory);
    const state = foldEdits(readManifest({ fileSystem, directory, storeId }, number));
    if (isOutdated(state, numbersOf('table'), numbersOf('log'))) {
      throw corrupt(`${directory}/${manifestName(number)}`, 0, 'it does not match the files');
    }
    manifest = state;
  } catch (error) {
    remains.lost.push(lossOf(error, `${directory}/${CURRENT_NAME}`));
  }

  const known = manifest?.version.levels.flat().map(({ facts }) => facts);
  for (const facts of known ?? numbersOf('table').map((number) => ({ number }))) {
    readTable(facts, options, tables, remains);
  }
  readLogs(numbersOf('log'), manifest, options, remains);
  return remains;
}

/** A truncated manifest is valid, but names files that others have replaced since. */
function isOutdated(state: ManifestState, tables: number[], logs: number[]): boolean {
  const named = new Set(state.version.levels.flat().map(({ facts }) => facts.number));
  const present = tables.filter((number) => named.has(number)).length;
  const lacksFiles = present < named.size || !logs.includes(state.logNumber);
  return lacksFiles && present < tables.length;
}

/** Without a manifest, only the table's number is known. */
function readTable(
  known: Pick<TableFacts, 'number'> & Partial<TableFacts>,
  { fileSystem, directory }: Settings,
  tables: TableSet,
  { cursors, fragments, lost }: Remains,
): void {
  const path = `${directory}/${tableName(known.number)}`;
  const sizeOnDisk = (): number => {
    const file = fileSystem.open(path, { mode: 'read' });
    try {
      return file.size();
    } finally {
      file.close();
    }
  };
  try {
    // A reader needs only the number and the size.
    const facts = { ...known, bytes: known.bytes ?? sizeOnDisk() } as TableFacts;
    const table = { facts, versions: 0, open: undefined };
    cursors.push(new IntactCursor(table, tables, path, lost));
    if (known.rangeTombstones !== 0) fragments.push(tables.reader(table).tombstones());
  } catch (error) {
    lost.push({ ...lossOf(error, path), gte: known.smallest, lte: known.largest });
  }
}

/** Replays the logs up to the first gap. Without a manifest, it replays the start of each one. */
function readLogs(
  numbers: readonly number[],
  manifest: ManifestState | undefined,
  { fileSystem, directory, memtableBytes }: Settings,
  { cursors, fragments, lost, warnings }: Remains,
): void {
  const { logNumber = 0, flushedSequence = 0, syncedSequence = 0 } = manifest ?? {};
  let next = flushedSequence + 1;
  let synced = syncedSequence;
  let end = { number: logNumber, offset: 0 };
  for (const number of new Set([...(manifest ? [logNumber] : []), ...numbers])) {
    if (number < logNumber) continue;
    const path = `${directory}/${logName(number)}`;
    try {
      const bytes = readWholeFile(fileSystem, path);
      const expected = { format: LOG_FORMAT, number, path };
      // A crash can leave the next log without its header. Unless records follow, nothing is lost.
      const isUnfinished =
        number > logNumber &&
        ifReadable(() => decodeFileHeader(bytes, expected)) === undefined &&
        claimBehind(bytes, FILE_HEADER_BYTES, number) === 0;
      if (isUnfinished) continue;

      const { firstSequence } = decodeFileHeader(bytes, expected);
      const memtable = new Memtable(firstSequence, memtableBytes);
      const scan = scanRecords(bytes, number, firstSequence, (record) => {
        const payload = { start: record.payloadStart, end: record.payloadEnd, path };
        return replayBatch(bytes, payload, record.firstSequence, memtable);
      });

      synced = Math.max(synced, scan.syncedSequence);
      if (manifest !== undefined && firstSequence !== next) continue;
      next = scan.nextSequence;
      end = { number, offset: scan.endOffset };
      const cursor = memtable.cursor();
      cursor.first();
      cursors.push(cursor);
      fragments.push(memtable.tombstones.view());
    } catch (error) {
      lost.push(lossOf(error, path));
    }
  }

  // Without a manifest, all keys are reported already.
  if (manifest === undefined) return;
  if (synced >= next) {
    const path = `${directory}/${logName(end.number)}`;
    const reason = 'a synced record is incomplete or fails its checksum';
    lost.push(lossOf(corrupt(path, end.offset, reason), path));
  } else {
    const log = { fileSystem, directory, format: LOG_FORMAT };
    examineLogTail(numbers, { ...end, nextSequence: next }, log, { lost, warnings });
  }
}

/** A forward cursor over one table, which skips damaged blocks and reports them. */
class IntactCursor extends BlockCursor implements Cursor {
  readonly newest = Number.MAX_SAFE_INTEGER;
  readonly #table: TableFile;
  readonly #tables: TableSet;
  readonly #path: string;
  readonly #lost: LostRange[];
  readonly #blockCount: number;
  readonly #memory: RunMemory = { memory: undefined };
  readonly #space = new BlockSpace(false);
  #nextBlock = 0;

  constructor(table: TableFile, tables: TableSet, path: string, lost: LostRange[]) {
    super();
    this.#table = table;
    this.#tables = tables;
    this.#path = path;
    this.#lost = lost;
    this.#blockCount = tables.reader(table).blockCount;
    this.next();
  }

  next(): void {
    // The versions of a key may continue in the next block, so both bounds are inclusive.
    const { smallest, largest } = this.#table.facts;
    let loss: LostRange | undefined;
    let gte = smallest;
    if (this.valid) {
      try {
        if (this.blockNext()) return;
      } catch (error) {
        loss = lossOf(error, this.#path);
      }
      gte = this.#key();
    }

    for (this.valid = false; !this.valid && this.#nextBlock < this.#blockCount;) {
      try {
        this.#enterBlock(this.#nextBlock++);
      } catch (error) {
        loss ??= lossOf(error, this.#path);
      }
    }
    if (loss) this.#lost.push({ ...loss, gte, lte: this.valid ? this.#key() : largest });
  }

  first = unsupported;
  last = unsupported;
  seek = unsupported;
  seekBefore = unsupported;
  previous = unsupported;

  #enterBlock(index: number): void {
    const reader = this.#tables.reader(this.#table);
    const stored = reader.readRun(index, 0, this.#memory)[0]!;
    this.enter(reader.contentsOf(stored, this.#space), this.#path, stored.offset);
    this.blockFirst();
  }

  #key(): Uint8Array {
    return this.keyBytes.slice(0, this.keyEnd);
  }
}

function unsupported(): never {
  throw new TypeError('the cursor of a damaged table only moves forward');
}
