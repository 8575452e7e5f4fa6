/**
 * A data node: stores copies of chunks as files, and is one stage of the write pipeline. It keeps no
 * metadata and decides nothing.
 *
 * Invariant: it reports a copy as stored only after the file and its name are durable.
 */
import type { Clock, Timer } from '@ds/clock';
import type { File } from '@ds/storage';
import { crc32, Yielder } from '@ds/storage/internal';
import { problem } from '../diagnostics.ts';
import { hasCode, ObjectsError } from '../errors.ts';
import { corrupt, readBlocks, readFooter, writeBlocks } from '../files/block-file.ts';
import type { FileTree, StagedFile } from '../files/file-tree.ts';
import { failureOf, type Peers } from './peers.ts';
import {
  MAX_NAMES,
  MAX_PIECE_BYTES,
  type Request,
  type Response,
  type Responses,
  type WriteRequest,
} from './protocol.ts';
import { blobOf, COPY_NAME } from './records.ts';

export interface DataNodeOptions {
  readonly tree: FileTree;
  readonly peers: Peers;
  readonly clock: Clock;
  /** A transfer without a new piece for this long is dropped. */
  readonly idleMs: number;
  readonly canRepair: () => boolean;
}

/** A copy whose pieces are arriving, in any order and possibly twice. */
interface Transfer {
  readonly staging: Promise<StagedFile>;
  readonly offsets: Set<number>;
  bytes: number;
  idle: Timer | undefined;
}

/** Each transfer holds a file descriptor. */
const MAX_TRANSFERS = 512;
const NOTHING_STORED: Responses['write'] = { stored: [], failures: [] };

export class DataNode {
  readonly #options: DataNodeOptions;
  readonly #tree: FileTree;
  readonly #yielder: Yielder;
  readonly #transfers = new Map<string, Transfer>();
  readonly #corrupt = new Set<string>();
  readonly #serving = new Set<Promise<unknown>>();

  constructor(options: DataNodeOptions) {
    this.#options = options;
    this.#tree = options.tree;
    this.#yielder = new Yielder(options.tree.fileSystem.clock);
  }

  async handle(request: Request, signal: AbortSignal): Promise<Response> {
    signal.throwIfAborted();
    const work = this.#dispatch(request, signal);
    this.#serving.add(work);
    try {
      return await work;
    } finally {
      this.#serving.delete(work);
    }
  }

  /** Call it after requests have stopped arriving. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#serving);
    await Promise.all([...this.#transfers].map(([id, transfer]) => this.#drop(id, transfer)));
    this.#yielder.end();
    this.#tree.close();
  }

  async #dispatch(request: Request, signal: AbortSignal): Promise<Response> {
    switch (request.type) {
      case 'write':
        return this.#write(request, signal);
      case 'read':
        return this.#withCopy(request.name, async (file, size) => {
          if (request.end > size) throw corrupt(file, 'it is shorter than its record says');
          return { data: readBlocks(file, size, request.start, request.end) };
        });
      case 'verify':
        return this.#verify(request.name, request.sync === true);
      case 'status': {
        const repairs = this.#options.canRepair();
        return { shards: this.#tree.shards(), corrupt: [...this.#corrupt], repairs };
      }
      case 'inventory': {
        const all = this.#tree.names(request.shard, COPY_NAME);
        const rest = all.filter((name) => name > request.after);
        return { names: rest.slice(0, MAX_NAMES), more: rest.length > MAX_NAMES };
      }
      case 'remove':
        return this.#remove(request.names);
    }
  }

  /** Forwards and stores concurrently, so the replicas sync in parallel. */
  async #write(request: WriteRequest, signal: AbortSignal): Promise<Responses['write']> {
    const { peers } = this.#options;
    if (crc32(request.data) !== request.crc) {
      throw new ObjectsError('OBJECTS_UNAVAILABLE', 'a piece was corrupted in transit');
    }
    const failedAt = (node: string) => (error: unknown) => ({
      stored: [],
      failures: [failureOf(node, error)],
    });
    const [next, ...forward] = request.forward;
    const results = await Promise.all([
      next === undefined
        ? NOTHING_STORED
        : peers.call(next, { ...request, forward }, signal).catch(failedAt(next)),
      this.#store(request).catch(failedAt(peers.self)),
    ]);
    return {
      stored: results.flatMap(({ stored }) => stored),
      failures: results.flatMap(({ failures }) => failures),
    };
  }

  async #store(request: WriteRequest): Promise<Responses['write']> {
    const { name, size, offset, data } = request;
    const id = `${request.transfer} ${name} ${size}`;
    const transfer = this.#transfers.get(id) ?? this.#startTransfer(id, name);
    transfer.idle?.cancel();
    transfer.idle = this.#options.clock.setTimer(
      this.#options.idleMs,
      () => void this.#drop(id, transfer),
    );
    try {
      const staged = await transfer.staging;
      if (transfer.offsets.has(offset)) return NOTHING_STORED;
      const isEnd = offset + data.length === size;
      writeBlocks(staged.file, offset, data, isEnd ? { size, name } : undefined);
      transfer.offsets.add(offset);
      transfer.bytes += data.length;
      if (transfer.bytes !== size) return NOTHING_STORED;
      await staged.file.datasync();
      staged.publish();
      this.#corrupt.delete(name);
      await this.#tree.sync(name);
    } catch (error) {
      await this.#drop(id, transfer);
      throw error;
    }
    await this.#drop(id, transfer);
    return { stored: [this.#options.peers.self], failures: [] };
  }

  #startTransfer(id: string, name: string): Transfer {
    if (this.#transfers.size >= MAX_TRANSFERS) {
      const message = `${MAX_TRANSFERS} chunks are already being written; retry later`;
      throw new ObjectsError('OBJECTS_UNAVAILABLE', message);
    }
    const staging = this.#tree.stage(name);
    const transfer: Transfer = { staging, offsets: new Set(), bytes: 0, idle: undefined };
    this.#transfers.set(id, transfer);
    return transfer;
  }

  async #drop(id: string, transfer: Transfer): Promise<void> {
    transfer.idle?.cancel();
    if (this.#transfers.get(id) === transfer) this.#transfers.delete(id);
    try {
      (await transfer.staging).release();
    } catch (error) {
      problem.publish({ node: this.#options.peers.self, error });
    }
  }

  async #verify(name: string, syncs: boolean): Promise<Responses['verify']> {
    try {
      await this.#withCopy(name, async (file, size) => {
        for (let at = 0; at < size; at += MAX_PIECE_BYTES) {
          readBlocks(file, size, at, Math.min(size, at + MAX_PIECE_BYTES));
          await this.#yielder.due(16);
        }
      });
      if (syncs) await this.#tree.sync(name);
      return { isIntact: true };
    } catch (error) {
      if (hasCode(error, 'OBJECTS_NOT_FOUND', 'OBJECTS_CORRUPT', 'STORAGE_IO')) {
        return { isIntact: false };
      }
      throw error;
    }
  }

  /** A corrupt copy stays until repair replaces it, because its other blocks may be needed. */
  async #withCopy<T>(name: string, use: (file: File, size: number) => Promise<T>): Promise<T> {
    const file = this.#tree.open(name);
    if (file === undefined) throw new ObjectsError('OBJECTS_NOT_FOUND', `${name} is missing`);
    try {
      const footer = readFooter(file);
      if (footer.name !== name) throw corrupt(file, 'it holds another chunk than its name says');
      return await use(file, footer.size);
    } catch (error) {
      if (hasCode(error, 'OBJECTS_CORRUPT')) {
        if (this.#corrupt.size < MAX_NAMES) this.#corrupt.add(name);
        problem.publish({ node: this.#options.peers.self, error });
      }
      throw error;
    } finally {
      file.close();
    }
  }

  async #remove(names: readonly string[]): Promise<Responses['remove']> {
    const doomed = new Set(names);
    let removed = 0;
    for (const shard of new Set(names.map((name) => name.slice(0, 2)))) {
      const before = removed;
      for (const name of this.#tree.names(shard, COPY_NAME)) {
        if (!doomed.has(name) && !doomed.has(blobOf(name))) continue;
        if (this.#tree.remove(name)) removed += 1;
        this.#corrupt.delete(name);
        await this.#yielder.due();
      }
      // Make the removal durable before confirming it. The blob's tombstone is deleted next, and if
      // a power loss then brought a file back, nothing would ever remove it.
      if (removed > before) await this.#tree.sync(shard);
    }
    return { removed };
  }
}
