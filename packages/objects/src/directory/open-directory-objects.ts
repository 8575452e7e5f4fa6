/**
 * An object store in one directory. Each object is one file that also holds its key and metadata.
 * The file is named by the SHA-256 of the key, so no key can refer to a path outside the store. A
 * rename publishes the file atomically.
 *
 * Invariant: no call observes a change before it is durable. Changes of one key run one at a time,
 * and a reader of that key waits for them.
 *
 * Cost: a put syncs its file and one directory. Only listings need an index; the first one builds
 * it from the footers of all files.
 */
import { hash } from 'node:crypto';
import { type Clock, systemClock } from '@ds/clock';
import { CLOCK, checkOptions, flag, name, required } from '@ds/internal';
import type { FileSystem } from '@ds/storage';
import { Yielder } from '@ds/storage/internal';
import { nodeFileSystem } from '@ds/storage/node';
import {
  type Backend,
  type ByteRange,
  clamp,
  createStore,
  Lifetime,
  type ListCall,
  type OpenedObject,
  type PutCall,
} from '../create-store.ts';
import { assertCondition, ObjectsError, uncertain } from '../errors.ts';
import {
  BLOCK_BYTES,
  copyIfShort,
  corrupt,
  readBlocks,
  readFooter,
  type Source,
  writeBlocks,
} from '../files/block-file.ts';
import { FileTree } from '../files/file-tree.ts';
import { listPage, summaryOf } from '../listing.ts';
import type {
  Condition,
  ObjectInfo,
  ObjectPage,
  ObjectStore,
  ObjectSummary,
} from '../object-store.ts';
import type { Upload } from '../upload.ts';
import { FILE_SYSTEM } from '../validate.ts';
import { KeyIndex } from './key-index.ts';

/** Options of {@link openDirectoryObjects}. */
export interface DirectoryObjectsOptions {
  /** Created if absent. It must be empty or hold this kind of store. */
  readonly directory: string;
  /** Takes no lock, so it works beside a writer. Each listing reads every footer. @default false */
  readonly readOnly?: boolean | undefined;
  /** A `FileSystem` of `@ds/storage`. @default nodeFileSystem() */
  readonly fileSystem?: FileSystem | undefined;
  /** The source of `modifiedMs`. @default systemClock */
  readonly clock?: Clock | undefined;
}

const PIECE_BYTES = 8 * BLOCK_BYTES;
/** The work of one piece, in the units of {@link Yielder}: the clock is read after each. */
const PIECE_WORK = 16;
const FILE_NAME = /^[0-9a-f]{64}$/;

/**
 * Opens or creates an object store in a directory. The first listing reads the footer of every
 * file, and keeps the keys in memory. Each object is one immutable file, so a copy of the directory
 * taken under load has only whole objects.
 *
 * @throws {ObjectsError} `OBJECTS_FOREIGN` if the directory holds anything else
 * @throws {StorageError} `STORAGE_LOCKED` if another writer has it open
 * @example
 * ```ts
 * await using objects = await openDirectoryObjects({ directory: 'data/reports' });
 * await objects.put('report.csv', createReadStream('report.csv'), { contentType: 'text/csv' });
 * console.log(await (await objects.get('report.csv'))?.text());
 * ```
 */
export async function openDirectoryObjects(options: DirectoryObjectsOptions): Promise<ObjectStore> {
  const {
    directory,
    readOnly = false,
    fileSystem = nodeFileSystem(),
    clock = systemClock,
  } = checkOptions<DirectoryObjectsOptions>('openDirectoryObjects', options, {
    directory: required(name),
    readOnly: flag,
    fileSystem: FILE_SYSTEM,
    clock: CLOCK,
  });
  const tree = readOnly
    ? FileTree.openReadOnly(fileSystem, directory, { kind: 'objects' })
    : await FileTree.open(fileSystem, directory, { kind: 'objects' });
  const lifetime = new Lifetime();
  return createStore(new DirectoryBackend(tree, clock, readOnly, lifetime.signal), lifetime);
}

class DirectoryBackend implements Backend {
  readonly usesMd5 = true;
  readonly #tree: FileTree;
  readonly #clock: Clock;
  readonly #readOnly: boolean;
  readonly #closing: AbortSignal;
  readonly #yielder: Yielder;
  /** The last queued turn of each key that has one. These promises never reject. */
  readonly #turns = new Map<string, Promise<void>>();
  #index: Promise<KeyIndex> | undefined;

  constructor(tree: FileTree, clock: Clock, readOnly: boolean, closing: AbortSignal) {
    this.#tree = tree;
    this.#clock = clock;
    this.#readOnly = readOnly;
    this.#closing = closing;
    this.#yielder = new Yielder(tree.fileSystem.clock);
  }

  async put(key: string, upload: Upload, call: PutCall): Promise<string> {
    const { condition, contentType, metadata, signal } = call;
    this.#assertWritable();
    const name = fileNameOf(key);
    // Checked twice: here to save the upload, and below for atomicity.
    if (condition) await this.#inTurn(key, async () => this.#check(key, name, condition));
    const staged = await this.#tree.stage(name);
    try {
      let info: ObjectInfo | undefined;
      for await (const { bytes, offset, isLast } of upload.parts(() => PIECE_BYTES)) {
        if (isLast) {
          const modifiedMs = Math.floor(this.#clock.now());
          const { size, md5: version, annotation } = upload;
          info = { key, size, version, modifiedMs, contentType, metadata, annotation };
        }
        writeBlocks(staged.file, offset, bytes, info && { ...info });
        if (!isLast) await this.#yielder.due(PIECE_WORK);
      }
      await staged.file.datasync();
      await this.#inTurn(key, async () => {
        signal.throwIfAborted();
        this.#check(key, name, condition);
        staged.publish();
        await this.#commit(key, name, summaryOf(info!));
      });
      return upload.md5;
    } finally {
      staged.release();
    }
  }

  async open(key: string, range: ByteRange): Promise<OpenedObject | undefined> {
    if (!this.#turns.has(key)) return this.#open(key, range);
    return this.#inTurn(key, async () => this.#open(key, range));
  }

  async head(key: string): Promise<ObjectInfo | undefined> {
    const name = fileNameOf(key);
    return this.#turns.has(key)
      ? this.#inTurn(key, async () => this.#stat(name))
      : this.#stat(name);
  }

  async list(call: ListCall): Promise<ObjectPage> {
    const loading = (this.#index ??= this.#loadIndex());
    // Another process may be writing, so a reader keeps no index.
    if (this.#readOnly) this.#index = undefined;
    const index = await loading;
    return listPage(async (position, limit) => index.seek(position, limit), call);
  }

  delete(key: string, condition: Condition | undefined, signal: AbortSignal): Promise<void> {
    this.#assertWritable();
    const name = fileNameOf(key);
    return this.#inTurn(key, async () => {
      signal.throwIfAborted();
      this.#check(key, name, condition);
      if (this.#tree.remove(name)) await this.#commit(key, name, undefined);
    });
  }

  close(): void {
    this.#yielder.end();
    this.#tree.close();
  }

  #open(key: string, range: ByteRange): OpenedObject | undefined {
    const name = fileNameOf(key);
    const file = this.#tree.open(name);
    if (file === undefined) return undefined;
    let isHeld = false;
    try {
      const source = copyIfShort(file);
      const info = infoOf(source, name, key);
      const pieces = this.#read(source, info.size, clamp(range, info.size));
      // The open file keeps this version readable after it is replaced or deleted.
      isHeld = source === file;
      return isHeld ? { info, pieces, release: () => file.close() } : { info, pieces };
    } finally {
      if (!isHeld) file.close();
    }
  }

  async *#read(file: Source, size: number, { start, end }: ByteRange): AsyncGenerator<Uint8Array> {
    for (let at = start; at < end;) {
      if (at > start) await this.#yielder.due(PIECE_WORK);
      const next = Math.min(end, at - (at % BLOCK_BYTES) + PIECE_BYTES);
      yield readBlocks(file, size, at, next);
      at = next;
    }
  }

  #stat(name: string): ObjectInfo | undefined {
    const file = this.#tree.open(name);
    try {
      return file && infoOf(copyIfShort(file), name);
    } finally {
      file?.close();
    }
  }

  /** Without a condition the file is not read, so a corrupt object can be replaced or deleted. */
  #check(key: string, name: string, condition: Condition | undefined): void {
    if (condition) assertCondition(key, condition, this.#stat(name)?.version);
  }

  async #commit(key: string, name: string, summary: ObjectSummary | undefined): Promise<void> {
    try {
      await this.#tree.sync(name);
    } catch (cause) {
      throw uncertain(key, cause);
    } finally {
      // If the listing index is still loading, the change is applied once it has loaded, before any
      // later listing uses it. If loading fails, the index is discarded, and the listing that
      // needed it reports the error.
      this.#index?.then(
        (index) => index.set(key, summary),
        () => {},
      );
    }
  }

  #inTurn<T>(key: string, step: () => Promise<T>): Promise<T> {
    const result = this.#turns.get(key)?.then(step) ?? step();
    const leave = (): void => {
      if (this.#turns.get(key) === turn) this.#turns.delete(key);
    };
    const turn = result.then(leave, leave);
    this.#turns.set(key, turn);
    return result;
  }

  async #loadIndex(): Promise<KeyIndex> {
    const objects: ObjectSummary[] = [];
    // Lets the caller store this promise before a failure clears it.
    await undefined;
    try {
      for (const shard of this.#tree.shards()) {
        for (const name of this.#tree.names(shard, FILE_NAME)) {
          this.#closing.throwIfAborted();
          const info = this.#stat(name);
          if (info) objects.push(summaryOf(info));
          await this.#yielder.due();
        }
      }
      // The scan may have seen changes that are not yet durable.
      await Promise.all(this.#turns.values());
      return new KeyIndex(objects);
    } catch (error) {
      this.#index = undefined;
      throw error;
    }
  }

  #assertWritable(): void {
    if (!this.#readOnly) return;
    const message = `${this.#tree.directory} is open read-only; open it without readOnly to write`;
    throw new ObjectsError('OBJECTS_REJECTED', message);
  }
}

function fileNameOf(key: string): string {
  return hash('sha256', key);
}

/** @param key the key that `name` was derived from, if the caller knows it */
function infoOf(file: Source, name: string, key?: string): ObjectInfo {
  const footer = readFooter(file);
  if (typeof footer.key !== 'string' || (footer.key !== key && fileNameOf(footer.key) !== name)) {
    throw corrupt(file, 'it holds another object than its name says');
  }
  return footer as unknown as ObjectInfo;
}
