/**
 * Crash recovery: rebuilds the key directory from the files in a directory.
 *
 * 1. Replay the data files in order, each from its hint file if that is intact. Together they form
 *    one sequence of records, which ends at the first invalid record or gap.
 * 2. If the manifest or a later record shows that the lost part had been synced, report corruption.
 *    Otherwise a crash tore writes that were never acknowledged as durable.
 * 3. Write the records that are not known to be durable again, and sync them. After a failed sync
 *    they would otherwise read back now and vanish later.
 * 4. Update the manifest, then remove the store's other files. Foreign files are never removed.
 *
 * Appending continues in the last file, so reopening needs no disk space. No step changes a
 * recovered byte, so a crash during recovery is harmless.
 */
import { StorageError } from '@ds/storage';
import {
  ByteReader,
  claimBehind,
  corrupt,
  decodeFileHeader,
  FILE_HEADER_BYTES,
  type FileFormat,
  fileName,
  isMadeByStore,
  numberIn,
  readWholeFile,
  WriteAheadLog,
  Yielder,
} from '@ds/storage/internal';
import { DATA_FORMAT, dataPath, HINT_FORMAT } from './file-names.ts';
import { type ScannedFile, scanFile } from './file-scan.ts';
import { type DataFile, type HintedFile, readHintFile, visitHint, writeHintFile } from './hints.ts';
import { KeyDirectory } from './key-directory.ts';
import { Manifest, type ManifestCopy } from './manifest.ts';
import type { ResolvedOptions } from './options.ts';

/** Files with higher numbers are ignored; the store never gets that far. */
const FAR_NUMBER = 2 ** 31;

export interface Recovered {
  readonly keys: KeyDirectory;
  readonly manifest: Manifest;
  readonly log: WriteAheadLog;
  /** Oldest first. */
  readonly sealed: readonly DataFile[];
  /** The file to which the log appends. */
  readonly active: HintedFile;
  readonly nextFile: number;
}

/** The caller must hold the lock. @throws {StorageError} `STORAGE_CORRUPT`, `STORAGE_FORMAT` */
export async function recover(state: ManifestCopy, options: ResolvedOptions): Promise<Recovered> {
  const { fileSystem, directory, storeId } = options;
  const numbers = numbersOf(DATA_FORMAT, options);
  for (const number of [state.firstFile, state.lastFile]) {
    if (number === 0 || numbers.includes(number)) continue;
    throw corrupt(dataPath(directory, number), 0, 'the data file is missing');
  }
  const keys = new KeyDirectory(storeId >>> 0);
  const { files, last } = await replay(numbers, state, keys, options);
  let nextFile = Math.max(state.nextFile, (numbers.at(-1) ?? 0) + 1);
  const syncedSequence = (last?.file.nextSequence ?? 1) - 1;
  const log = new WriteAheadLog({ ...options, format: DATA_FORMAT }, syncedSequence);
  const manifest = new Manifest(fileSystem, directory, state);
  try {
    if (last === undefined) log.rotate(nextFile++, 1);
    else log.resume([{ number: last.file.number, offset: last.file.bytes }], { syncsNames: true });
    await log.sync();
    await fileSystem.syncDirectory(directory);
    const { number: lastFile, offset: bytes } = log.current;
    const sealed = files.slice(0, -1);
    const firstFile = sealed[0]?.number ?? lastFile;
    await manifest.update({ firstFile, lastFile, nextFile, syncedSequence });
    const sealedNumbers = sealed.map(({ number }) => number);
    removeExcept(DATA_FORMAT, new Set([...sealedNumbers, lastFile]), options);
    removeExcept(HINT_FORMAT, new Set(sealedNumbers), options);
    // A dropped file must not return, because new records could make it continue the sequence.
    await fileSystem.syncDirectory(directory);
    const file = { number: lastFile, firstSequence: 1, nextSequence: 1, bytes };
    const active = last ?? { file, hints: new Uint8Array(0) };
    return { keys, manifest, log, sealed, active, nextFile };
  } catch (error) {
    log.close();
    manifest.close();
    throw error;
  }
}

/**
 * Replays the data files (steps 1 to 3 above). Returns the files whose records form one unbroken
 * sequence, and the hints of the last such file.
 */
async function replay(
  numbers: readonly number[],
  state: ManifestCopy,
  keys: KeyDirectory,
  options: ResolvedOptions,
): Promise<{ files: DataFile[]; last: HintedFile | undefined }> {
  const { fileSystem, directory } = options;
  const yielder = new Yielder(fileSystem.clock);
  const pause = async (): Promise<void> => yielder.due(Number.MAX_SAFE_INTEGER);
  const replayer = keys.replayer();
  const files: DataFile[] = [];
  let last: HintedFile | undefined;
  /** The last file, if it had no hints and so may not be durable. */
  let scanned: ScannedFile | undefined;
  let claimed = state.syncedSequence;
  let hasGap = false;
  for (const number of numbers.filter((each) => each >= state.firstFile)) {
    const path = dataPath(directory, number);
    const isRequired = number === state.firstFile || number === state.lastFile;
    const header = readHeader(number, isRequired, options);
    if (header === 'foreign') continue;
    const expected = number === state.firstFile ? undefined : (last?.file.nextSequence ?? 1);
    // A file that starts at the wrong sequence is a gap, which ends the replay. A file with a torn
    // header is not: a crash interrupted its creation, so the next file may still continue the
    // sequence.
    if (header !== 'torn' && expected !== undefined) hasGap ||= header.firstSequence !== expected;
    if (header === 'torn' || hasGap) {
      if (isRequired) throw lostRecords(last?.file, options);
      const bytes = readWholeFile(fileSystem, path);
      claimed = Math.max(claimed, claimBehind(bytes, FILE_HEADER_BYTES, number));
      continue;
    }
    if (scanned !== undefined) await seal(scanned, options);
    const found = readHintFile(number, options);
    const hinted = found?.file.firstSequence === header.firstSequence ? found : undefined;
    if (hinted !== undefined && header.fileBytes < hinted.file.bytes) {
      throw corrupt(path, header.fileBytes, 'the data file is truncated');
    }
    scanned = hinted ? undefined : await scanFile(number, claimed, options, pause);
    last = scanned ?? hinted!;
    claimed = Math.max(claimed, scanned?.syncedSequence ?? 0);
    files.push(last.file);
    for (const reader = new ByteReader(last.hints, path); !reader.done;) {
      visitHint(reader, number, replayer);
      const turn = yielder.due();
      if (turn !== undefined) await turn;
    }
  }
  yielder.end();
  if (claimed >= (last?.file.nextSequence ?? 1)) throw lostRecords(last?.file, options);
  if (scanned !== undefined) await makeDurable(scanned, options);
  return { files, last };
}

/**
 * Reads a data file's header. An invalid header is an error if the manifest names the file
 * (`isRequired`). In any other file it counts as torn by a crash.
 */
function readHeader(
  number: number,
  isRequired: boolean,
  { fileSystem, directory, storeId }: ResolvedOptions,
): { readonly firstSequence: number; readonly fileBytes: number } | 'torn' | 'foreign' {
  const path = dataPath(directory, number);
  const file = fileSystem.open(path, { mode: 'read' });
  try {
    const bytes = new Uint8Array(FILE_HEADER_BYTES);
    const start = bytes.subarray(0, file.read(0, bytes));
    const expected = { format: DATA_FORMAT, number, path, ...(isRequired && { storeId }) };
    const header = decodeFileHeader(start, expected);
    if (header.storeId !== storeId) return 'foreign';
    return { firstSequence: header.firstSequence, fileBytes: file.size() };
  } catch (error) {
    if (isRequired || !(error instanceof StorageError)) throw error;
    // A valid checksum with another format version cannot result from a crash.
    const isOtherFile = error.code === 'STORAGE_FORMAT' && error.offset !== 8;
    if (error.code === 'STORAGE_CORRUPT' || isOtherFile) return 'torn';
    throw error;
  } finally {
    file.close();
  }
}

function lostRecords(file: DataFile | undefined, { directory }: ResolvedOptions): StorageError {
  const reason = 'synced records are missing or fail their checksum, or the next data file is lost';
  return corrupt(dataPath(directory, file?.number ?? 1), file?.bytes ?? 0, reason);
}

/** Gives a scanned file that another one continues its hint file, if there is room. */
async function seal(scanned: ScannedFile, options: ResolvedOptions): Promise<void> {
  await makeDurable(scanned, options);
  writeHintFile(scanned, options);
}

async function makeDurable(scanned: ScannedFile, options: ResolvedOptions): Promise<void> {
  const path = dataPath(options.directory, scanned.file.number);
  const file = options.fileSystem.open(path, { mode: 'write' });
  try {
    file.write(scanned.unsynced.offset, scanned.unsynced.bytes);
    await file.datasync();
  } finally {
    file.close();
  }
}

function removeExcept(format: FileFormat, kept: Set<number>, options: ResolvedOptions): void {
  const { fileSystem, directory, storeId } = options;
  for (const number of numbersOf(format, options)) {
    const path = `${directory}/${fileName(format, number)}`;
    if (kept.has(number) || !isMadeByStore(fileSystem, path, format, storeId)) continue;
    fileSystem.remove(path);
  }
}

/** The numbers of all files of a kind, ascending. */
function numbersOf(format: FileFormat, { fileSystem, directory }: ResolvedOptions): number[] {
  return fileSystem
    .list(directory)
    .flatMap((name) => numberIn(name, format) ?? [])
    .filter((number) => number > 0 && number < FAR_NUMBER)
    .sort((a, b) => a - b);
}
