/**
 * Stages an incoming snapshot as a file in the log's directory. See docs/format.md.
 *
 * The file is written under a `-part` name, then synced and renamed, so a file with the final name
 * is always complete. A `-part` file left by a crash is deleted at startup.
 *
 * Cost: one chunk in memory while reading.
 */
import { isErrorOf } from '@ds/internal';
import { type File, type FileSystem, StorageError } from '@ds/storage';
import { crc32 } from '@ds/storage/internal';
import type { Configuration } from '../configuration/configuration.ts';
import { decodeConfiguration, encodeConfiguration } from '../configuration/configuration-codec.ts';
import { RaftError } from '../errors.ts';
import { draftOf, snapshotPath } from './log-names.ts';
import { corrupt } from './log-recovery.ts';
import type { LogBase, SnapshotStage, StagedSnapshot } from './raft-log.ts';
import {
  decodeSnapshotHeader,
  encodeSnapshotHeader,
  HEADER_BYTES,
  type Identity,
} from './segment-format.ts';

const CHUNK_HEADER_BYTES = 8;

export interface SnapshotStagingOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly identity: Identity;
}

export class SnapshotStaging {
  readonly #options: SnapshotStagingOptions;
  readonly #partPath: string;
  readonly #path: string;
  #stage: FileStage | undefined;
  #staged: LogBase | undefined;

  /** @throws {RaftError} `RAFT_CORRUPT`, `RAFT_FORMAT` or `RAFT_WRONG_IDENTITY`. */
  constructor(options: SnapshotStagingOptions) {
    const { fileSystem, directory, identity } = options;
    this.#options = options;
    this.#path = snapshotPath({ directory, logId: identity.logId });
    this.#partPath = draftOf(this.#path);
    removeIfExists(fileSystem, this.#partPath);
    if (!fileSystem.list(directory).some((name) => `${directory}/${name}` === this.#path)) return;
    const file = fileSystem.open(this.#path, { mode: 'read' });
    try {
      const header = new Uint8Array(HEADER_BYTES);
      file.read(0, header);
      const position = decodeSnapshotHeader(header, identity, this.#path);
      if (position === undefined) throw corrupt(this.#path, 0, 'its header is invalid');
      this.#staged = { ...position, configuration: readConfiguration(file, this.#path) };
    } finally {
      file.close();
    }
  }

  begin(base: LogBase): SnapshotStage {
    this.#stage?.abort();
    const { fileSystem, directory, identity } = this.#options;
    removeIfExists(fileSystem, this.#partPath);
    const file = fileSystem.open(this.#partPath, { mode: 'create' });
    const publish = async (): Promise<void> => {
      fileSystem.rename(this.#partPath, this.#path);
      // The rename replaced the previous snapshot, and the new one is valid only after the sync.
      this.#staged = undefined;
      await fileSystem.syncDirectory(directory);
      this.#staged = base;
    };
    try {
      file.write(0, encodeSnapshotHeader(base, identity));
      this.#stage = new FileStage(file, base, publish);
    } catch (error) {
      file.close();
      throw error;
    }
    return this.#stage;
  }

  get staged(): StagedSnapshot | undefined {
    if (this.#staged === undefined) return undefined;
    const { fileSystem } = this.#options;
    return { ...this.#staged, chunks: () => readChunks(fileSystem, this.#path) };
  }

  discard(): void {
    if (this.#staged === undefined) return;
    this.#staged = undefined;
    this.#options.fileSystem.remove(this.#path);
  }

  /** Aborts any staging and waits for its I/O to end. */
  async close(): Promise<void> {
    this.#stage?.abort();
    await this.#stage?.settled;
  }
}

class FileStage implements SnapshotStage {
  bytes = 0;
  readonly #file: File;
  readonly #publish: () => Promise<void>;
  #at = HEADER_BYTES;
  #chunkCount = 0;
  #state: 'open' | 'finishing' | 'dropped' = 'open';
  /** Set by `finish`; resolves when it has settled. */
  settled: Promise<unknown> | undefined;

  constructor(file: File, { configuration }: LogBase, publish: () => Promise<void>) {
    this.#file = file;
    this.#publish = publish;
    this.#write(encodeConfiguration(configuration));
  }

  append(chunk: Uint8Array): void {
    if (chunk.length > 0) this.#write(chunk);
    this.bytes += chunk.length;
  }

  finish(): Promise<void> {
    const finished = this.#finish();
    this.settled = Promise.allSettled([finished]);
    return finished;
  }

  abort(): void {
    if (this.#state === 'open') this.#file.close();
    this.#state = 'dropped';
  }

  async #finish(): Promise<void> {
    // An empty chunk marks the end of the file.
    this.#write(new Uint8Array(0));
    this.#state = 'finishing';
    try {
      await this.#file.datasync();
    } finally {
      this.#file.close();
    }
    // After an abort, a newer snapshot may be using the `-part` name.
    if (this.#isDropped) throw new RaftError('RAFT_CLOSED', 'staging of the snapshot was aborted');
    await this.#publish();
  }

  get #isDropped(): boolean {
    return this.#state === 'dropped';
  }

  #write(chunk: Uint8Array): void {
    const piece = new Uint8Array(CHUNK_HEADER_BYTES + chunk.length);
    const view = new DataView(piece.buffer);
    view.setUint32(0, chunk.length);
    view.setUint32(4, chunkChecksum(chunk, this.#chunkCount));
    piece.set(chunk, CHUNK_HEADER_BYTES);
    this.#file.write(this.#at, piece);
    this.#at += piece.length;
    this.#chunkCount += 1;
  }
}

/** Yields the state machine's chunks, skipping the first chunk, which is the configuration. */
export function* readChunks(fileSystem: FileSystem, path: string): Generator<Uint8Array> {
  const file = fileSystem.open(path, { mode: 'read' });
  try {
    const chunks = readAllChunks(file, path);
    chunks.next();
    yield* chunks;
  } finally {
    file.close();
  }
}

function readConfiguration(file: File, path: string): Configuration {
  const [first] = readAllChunks(file, path);
  try {
    return decodeConfiguration(first ?? new Uint8Array(0));
  } catch (error) {
    if (!isErrorOf(error, TypeError)) throw error;
    throw corrupt(path, HEADER_BYTES, 'its configuration is invalid');
  }
}

function* readAllChunks(file: File, path: string): Generator<Uint8Array> {
  const head = new Uint8Array(CHUNK_HEADER_BYTES);
  const view = new DataView(head.buffer);
  const size = file.size();
  let at = HEADER_BYTES;
  for (let piece = 0; ; piece += 1) {
    if (file.read(at, head) < head.length) throw corrupt(path, at, 'it is truncated');
    const length = view.getUint32(0);
    if (length > size) throw corrupt(path, at, 'a chunk is longer than the file');
    const data = new Uint8Array(length);
    const isWhole = file.read(at + CHUNK_HEADER_BYTES, data) === length;
    if (!isWhole || chunkChecksum(data, piece) !== view.getUint32(4)) {
      throw corrupt(path, at, 'a chunk does not match its checksum');
    }
    if (length === 0) return;
    yield data;
    at += CHUNK_HEADER_BYTES + length;
  }
}

/** Seeded with the chunk's number, so that reordered chunks are detected. */
function chunkChecksum(data: Uint8Array, piece: number): number {
  return crc32(data, 0, data.length, piece + 1);
}

function removeIfExists(fileSystem: FileSystem, path: string): void {
  try {
    fileSystem.remove(path);
  } catch (error) {
    if (!(error instanceof StorageError && error.code === 'STORAGE_NOT_FOUND')) throw error;
  }
}
