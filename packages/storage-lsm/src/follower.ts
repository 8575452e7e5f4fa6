/**
 * The state that a read-only store shows: the tables of one version, and the log after them.
 *
 * Every table of a state in use is kept open, so that it stays readable after the writer has removed
 * it. To move to a newer state, the follower reads on in the log, and then reads the manifest. The
 * writer recycles a segment only after the manifest has named a later one. So the log was complete
 * unless the manifest has passed the segment at which the reading ended. Once it has passed the one
 * at which the replay began, the next refresh starts over, to drop the writes that tables now hold.
 *
 * A restore brings other files under the same numbers. The follower then starts over too, or throws
 * if it has a table of such a number open.
 *
 * Cost: one file descriptor per table.
 */
import { type File, StorageError } from '@ds/storage';
import {
  changed,
  checkNotDisplaced,
  DeletedRangeCache,
  LogFollower,
  Memtable,
  ReaderClaim,
  readWhileWriterActive,
} from '@ds/storage/internal';
import { LOG_FORMAT } from './files/file-formats.ts';
import { CLAIM_PREFIX, tableName } from './files/file-names.ts';
import { encodeClaim } from './files/table-claim.ts';
import { readCurrent, readManifest } from './levels/manifest.ts';
import { Version } from './levels/version.ts';
import type { ResolvedOptions } from './options.ts';
import type { HeldLayers } from './read/range.ts';
import { foldEdits, readDirectory } from './recovery.ts';
import { TableSet } from './table/table-cache.ts';
import type { TableFile } from './table/table-file.ts';

/** The newest files that were read. After a failed refresh they are not yet shown. */
interface Newest {
  readonly version: Version;
  readonly log: LogFollower;
  /** The segments of the first replay. */
  readonly logs: readonly number[];
  readonly manifestNumber: number;
}

export class Follower {
  readonly tables: TableSet;
  readonly #options: ResolvedOptions;
  readonly #claim: ReaderClaim;
  /** The tables of all versions in use, by path. */
  readonly #open = new Map<string, { readonly table: TableFile; readonly file: File }>();
  /** Stands in for the memtable that a writer would have. */
  readonly #noWrites = new Memtable(1, 0);
  #newest: Newest | undefined;
  #mustReadManifest = true;
  #shown: HeldLayers | undefined;
  #shownLog: LogFollower | undefined;

  constructor(options: ResolvedOptions) {
    const { fileSystem, directory } = options;
    const borrowing = { open: (path: string) => borrowed(this.#open.get(path)!.file) };
    this.tables = new TableSet({ ...options, fileSystem: borrowing }, fileSystem.memoryBytes);
    this.#options = options;
    this.#claim = new ReaderClaim(fileSystem, `${directory}/${CLAIM_PREFIX}`);
    try {
      this.refresh();
    } catch (error) {
      this.close();
      throw error;
    }
  }

  get shown(): Omit<HeldLayers, 'release'> {
    return this.#shown!;
  }

  /** The manifest and the logs from which the newest state was read. */
  get files(): Pick<Newest, 'manifestNumber' | 'logs'> {
    return this.#newest!;
  }

  /** Keeps the tables of the shown state open until `release`. */
  hold(): HeldLayers {
    return this.#held(this.shown);
  }

  /** Like {@link hold}, and later refreshes add nothing to its memtables. */
  holdFrozen(): HeldLayers {
    this.#newest!.log.freeze();
    return this.hold();
  }

  /** Returns whether the state has changed. After an error it has not. */
  refresh(): boolean {
    readWhileWriterActive(this.#options.directory, this.#catchUp);
    const { version, log } = this.#newest!;
    const sequence = log.lastSequence;
    const before = this.#shown;
    const isSameLog = log === this.#shownLog && before?.sequence === sequence;
    if (isSameLog && before.layers.version === version) return false;

    const immutables = log.memtables.map((memtable) => ({ memtable })).reverse();
    const layers = { memtable: this.#noWrites, immutables, version, tables: this.tables };
    this.#shown = this.#held({ layers, sequence, gaps: new DeletedRangeCache(sequence) });
    this.#shownLog = log;
    before?.release();
    return true;
  }

  close(): void {
    this.#claim.release();
    this.#newest?.log.close();
    this.tables.closeAll();
    for (const { file } of this.#open.values()) file.close();
  }

  /** @throws {StorageError} `STORAGE_CHANGED` if the writer may have recycled an unread segment */
  readonly #catchUp = (): void => {
    const before = this.#newest;
    const isFollowed = before !== undefined && this.#followLog(before) === before.logs[0];
    if (isFollowed && !before.log.isDisplaced) return;
    this.#replay();
    const oldestSegment = this.#followLog(this.#newest!);
    if (this.#newest!.log.segment < oldestSegment) throw changed(this.#options.directory);
  };

  /** Reads on, and returns the number of the oldest segment that the writer still keeps. */
  #followLog(newest: Newest): number {
    // The writer neither recycles a segment nor frees a table without changing the directory.
    if (newest.log.catchUp()) this.#mustReadManifest = true;
    if (!this.#mustReadManifest) return newest.logs[0]!;

    const { fileSystem, directory } = this.#options;
    const manifestNumber = readCurrent(fileSystem, directory).number;
    const { version, logNumber } = foldEdits(readManifest(this.#options, manifestNumber));
    if (logNumber !== newest.logs[0]) return logNumber;
    this.#adopt({ ...newest, version, manifestNumber });
    this.#mustReadManifest = false;
    return logNumber;
  }

  #replay(): void {
    const { directory } = this.#options;
    const { version, manifestNumber, logs, replay } = readDirectory(this.#options);
    if (manifestNumber === undefined) {
      const message = `${directory} holds no store, and readOnly does not create one`;
      throw new StorageError('STORAGE_NOT_FOUND', message, { path: directory });
    }

    const log = new LogFollower(replay, { ...this.#options, format: LOG_FORMAT });
    try {
      this.#adopt({ version, log, logs, manifestNumber });
    } catch (error) {
      log.close();
      throw error;
    }
  }

  #adopt(found: Newest): void {
    for (const table of found.version.levels.flat()) {
      const known = this.#open.get(this.#pathOf(table));
      if (known !== undefined) checkNotDisplaced(known.file);
    }

    const before = this.#newest;
    if (before !== undefined && haveSameTables(before.version, found.version)) {
      this.#newest = { ...found, version: before.version };
    } else {
      this.#newest = { ...found, version: this.#openTables(found.version) };
      if (before !== undefined) this.#closeTables(before.version.release());
      this.#writeClaim();
    }
    if (before?.log !== found.log) before?.log.close();
  }

  /** Returns a held copy of `version`. It shares the tables that are open, with their cached blocks. */
  #openTables({ levels }: Version): Version {
    const added: TableFile[] = [];
    const open = (table: TableFile): TableFile => {
      const path = this.#pathOf(table);
      const known = this.#open.get(path);
      if (known !== undefined) return known.table;
      this.#open.set(path, { table, file: this.#options.fileSystem.open(path, { mode: 'read' }) });
      added.push(table);
      return table;
    };

    try {
      const version = new Version(levels.map((tables) => tables.map(open)));
      version.hold();
      return version;
    } catch (error) {
      this.#closeTables(added);
      throw error;
    }
  }

  #closeTables(tables: readonly TableFile[]): void {
    for (const table of tables) {
      const path = this.#pathOf(table);
      this.tables.close(table);
      this.#open.get(path)!.file.close();
      this.#open.delete(path);
    }
  }

  #held(state: Omit<HeldLayers, 'release'>): HeldLayers {
    const { layers, sequence, gaps } = state;
    let isHeld = true;
    const release = (): void => {
      if (!isHeld) return;
      isHeld = false;
      const unused = layers.version.release();
      this.#closeTables(unused);
      if (unused.length > 0) this.#writeClaim();
    };
    layers.version.hold();
    return { layers, sequence, gaps, release };
  }

  #writeClaim(): void {
    this.#claim.write(encodeClaim([...this.#open.values()].map(({ table }) => table.facts)));
  }

  #pathOf({ facts }: TableFile): string {
    return `${this.#options.directory}/${tableName(facts.number)}`;
  }
}

function haveSameTables(a: Version, b: Version): boolean {
  return a.levels.every(
    (tables, level) =>
      tables.length === b.levels[level]!.length &&
      tables.every(({ facts }, i) => facts.number === b.levels[level]![i]!.facts.number),
  );
}

/** A handle whose `close` does nothing, for the table cache. */
function borrowed(file: File): File {
  return {
    path: file.path,
    read: (position, target) => file.read(position, target),
    write: (position, data) => file.write(position, data),
    truncate: (size) => file.truncate(size),
    preallocate: (size) => file.preallocate(size),
    size: () => file.size(),
    datasync: () => file.datasync(),
    close: () => {},
  };
}
