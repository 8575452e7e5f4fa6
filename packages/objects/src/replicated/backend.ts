/**
 * The operations of a replicated store. A put opens a blob, writes and records its chunks, and then
 * publishes it with one conditional write. A get reads the manifest, and streams that blob.
 *
 * Cost: a put of one chunk takes two writes and one read of the `Kv`; each further chunk, one write.
 */
import type { Timer } from '@ds/clock';
import { crc32 } from '@ds/storage/internal';
import {
  type Backend,
  type ByteRange,
  clamp,
  type ListCall,
  type OpenedObject,
  type PutCall,
} from '../create-store.ts';
import { problem } from '../diagnostics.ts';
import { assertCondition, ObjectsError } from '../errors.ts';
import { listPage, summaryOf } from '../listing.ts';
import type { ChunkLocation, Condition, ObjectInfo, ObjectPage } from '../object-store.ts';
import type { Upload } from '../upload.ts';
import type { Context } from './context.ts';
import type { NewChunk } from './name-node.ts';
import { changed, readChunk } from './read-chunk.ts';
import { type Chunk, chunkId, type Manifest } from './records.ts';
import { writeChunk } from './write-pipeline.ts';

const CHUNK_RECORDS_PER_READ = 64;
const HEARTBEATS_PER_TIMEOUT = 4;

export class ReplicatedBackend implements Backend {
  readonly usesMd5 = true;
  readonly close: () => Promise<void>;
  readonly #context: Context;

  constructor(context: Context, close: () => Promise<void>) {
    this.#context = context;
    this.close = close;
  }

  async put(key: string, upload: Upload, call: PutCall): Promise<string> {
    const { nameNode, clock, chunkBytes } = this.#context;
    const { condition, contentType, metadata, signal } = call;
    // Checked twice: here to save the upload, and when publishing for atomicity.
    if (condition) assertCondition(key, condition, (await nameNode.manifest(key, signal))?.version);
    const blob = await nameNode.begin(key, signal);
    using _heartbeats = this.#sendHeartbeats(blob, key, signal);
    let lastChunk: NewChunk | undefined;
    try {
      for await (const { bytes, offset, isLast } of upload.parts(() => chunkBytes)) {
        if (bytes.length === 0) break;
        const id = chunkId(blob, offset / chunkBytes);
        const nodes = await writeChunk(this.#context, id, bytes, signal);
        const replicas = nodes.map((node) => ({ node, generation: 0 }));
        const record = { key, size: bytes.length, crc: crc32(bytes), generation: 0, replicas };
        if (isLast) lastChunk = { id, record };
        else await nameNode.addChunk(blob, { id, record }, signal);
      }
    } catch (error) {
      await nameNode.discard(blob);
      throw error;
    }
    const { size, md5: version, annotation } = upload;
    const modifiedMs = Math.floor(clock.now());
    const manifest = {
      blob,
      chunkBytes,
      size,
      version,
      modifiedMs,
      contentType,
      metadata,
      annotation,
    };
    await nameNode.publish(key, manifest, lastChunk, condition, signal);
    return version;
  }

  async open(
    key: string,
    range: ByteRange,
    signal: AbortSignal,
  ): Promise<OpenedObject | undefined> {
    const manifest = await this.#context.nameNode.manifest(key, signal);
    if (manifest === undefined) return undefined;
    const pieces = this.#read(key, manifest, clamp(range, manifest.size), signal);
    return { info: infoOf(key, manifest), pieces };
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined> {
    const manifest = await this.#context.nameNode.manifest(key, signal);
    return manifest && infoOf(key, manifest);
  }

  list(call: ListCall): Promise<ObjectPage> {
    return listPage(this.#context.nameNode.seek(call.prefix, call.signal), call);
  }

  delete(key: string, condition: Condition | undefined, signal: AbortSignal): Promise<void> {
    return this.#context.nameNode.delete(key, condition, signal);
  }

  async locate(key: string, signal: AbortSignal): Promise<ChunkLocation[] | undefined> {
    const manifest = await this.#context.nameNode.manifest(key, signal);
    if (manifest === undefined) return undefined;
    const locations: ChunkLocation[] = [];
    const whole = { start: 0, end: manifest.size };
    for await (const [start, chunk] of this.#chunks(key, manifest, whole, signal)) {
      const nodes = chunk.replicas.map(({ node }) => node);
      locations.push({ start, end: start + chunk.size, nodes });
    }
    return locations;
  }

  async *#read(
    key: string,
    manifest: Manifest,
    range: ByteRange,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    for await (const [offset, chunk] of this.#chunks(key, manifest, range, signal)) {
      const within = { start: Math.max(0, range.start - offset), end: range.end - offset };
      yield* readChunk(this.#context, chunk, clamp(within, chunk.size), signal);
    }
  }

  /** Yields each chunk that overlaps the range, with its offset in the object. */
  async *#chunks(
    key: string,
    { blob, chunkBytes }: Manifest,
    { start, end }: ByteRange,
    signal: AbortSignal,
  ): AsyncGenerator<[number, Chunk]> {
    const { nameNode } = this.#context;
    const endIndex = start < end ? Math.ceil(end / chunkBytes) : 0;
    let page: Chunk[] = [];
    for (let index = Math.floor(start / chunkBytes); index < endIndex; index += 1) {
      if (page.length === 0) {
        const limit = Math.min(endIndex - index, CHUNK_RECORDS_PER_READ);
        page = await nameNode.chunksOf(blob, index, limit, signal);
      }
      const chunk = page.shift();
      if (chunk?.id !== chunkId(blob, index)) {
        if ((await nameNode.manifest(key, signal))?.blob !== blob) throw changed(key);
        const message = `the Kv has no record of chunk ${index} of ${JSON.stringify(key)}`;
        throw new ObjectsError('OBJECTS_CORRUPT', `${message}; put the object again`);
      }
      yield [index * chunkBytes, chunk];
    }
  }

  /** Keeps a slow upload from expiring. */
  #sendHeartbeats(blob: string, key: string, signal: AbortSignal): Disposable {
    const { nameNode, clock, peers, uploadTimeoutMs } = this.#context;
    const schedule = (): Timer =>
      clock.setTimer(uploadTimeoutMs / HEARTBEATS_PER_TIMEOUT, () => {
        timer = schedule();
        nameNode
          .heartbeat(blob, key, signal)
          .catch((error: unknown) => problem.publish({ node: peers.self, error }));
      });
    let timer = schedule();
    return { [Symbol.dispose]: () => timer.cancel() };
  }
}

function infoOf(key: string, manifest: Manifest): ObjectInfo {
  const { contentType, metadata, annotation } = manifest;
  const info = { ...summaryOf({ ...manifest, key }), contentType, metadata };
  return annotation === undefined ? info : { ...info, annotation };
}
