/**
 * Compresses the large updates that a room sends, which are mostly its history for a new client.
 *
 *     COMPRESSED   one byte
 *     column       the start of the update (sections.ts)
 *     rest         the remainder of the update, as it is
 *
 * The marker is part of the bytes, so an application's own transport needs no new message or field to
 * carry it.
 *
 * Cost: clients that join together are sent the same history, or a slightly longer one if somebody is
 * typing. It is compressed for the first of them, and the others cost a comparison.
 */
import type { Clock, Timer } from '@ds/clock';
import { equalBytes } from '@ds/internal';
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { readColumn, writeColumn } from '../text/sections.ts';

/** No update starts with this byte, which would mean an empty commit that continues an earlier one. */
const COMPRESSED = 2;
/** Fewer bytes are not worth the server's time. */
export const MIN_COMPRESSED_BYTES: number = 2 ** 14;
/** A join is rare, so it is worth more time. In fewer bytes, the table of codes takes up the gain. */
export const MIN_COMPRESSED_JOIN_BYTES: number = 2 ** 9;
/** The replicator sends a larger update in parts, which are not compressed. */
const MAX_UPDATE_BYTES = 2 ** 19;
const MAX_CACHED_BYTES = 2 ** 24;
const CACHE_MS = 10_000;

interface CachedUpdate {
  readonly update: Uint8Array;
  readonly compressed: Uint8Array;
}

export class UpdateCompressor {
  readonly #clock: Pick<Clock, 'setTimer'>;
  /** Oldest first. */
  #cache: CachedUpdate[] = [];
  #cachedBytes = 0;
  #expiry: Timer | undefined;

  constructor(clock: Pick<Clock, 'setTimer'>) {
    this.#clock = clock;
  }

  compress(update: Uint8Array): Uint8Array {
    const start = this.#cache.find((each) => isMostOf(each.update, update)) ?? this.#add(update);
    return concatenate(start.compressed, update.subarray(start.update.length));
  }

  /** Empties the cache, and cancels its timer. */
  clear(): void {
    this.#expiry?.cancel();
    this.#expiry = undefined;
    this.#cache = [];
    this.#cachedBytes = 0;
  }

  #add(update: Uint8Array): CachedUpdate {
    const writer = new ByteWriter();
    writer.byte(COMPRESSED);
    writeColumn(writer, update);
    const added = { update, compressed: writer.take() };

    this.#cache.push(added);
    this.#cachedBytes += sizeOf(added);
    while (this.#cachedBytes > MAX_CACHED_BYTES) {
      this.#cachedBytes -= sizeOf(this.#cache.shift() as CachedUpdate);
    }
    this.#expiry ??= this.#clock.setTimer(CACHE_MS, () => this.clear());
    return added;
  }
}

/**
 * Returns the update in bytes from a server, which may or may not be compressed.
 * @throws {CrdtError} `CRDT_MALFORMED`
 */
export function decompressUpdate(bytes: Uint8Array): Uint8Array {
  if (bytes[0] !== COMPRESSED) return bytes;
  const reader = new ByteReader(bytes, 1);
  const start = readColumn(reader, undefined, MAX_UPDATE_BYTES);
  return concatenate(start, reader.bytes(reader.remaining));
}

/** Whether `update` begins with `start`, and has too few further bytes to compress them. */
function isMostOf(start: Uint8Array, update: Uint8Array): boolean {
  const isRestSmall =
    update.length - start.length < Math.min(MIN_COMPRESSED_BYTES, start.length / 8);
  return isRestSmall && equalBytes(start, update.subarray(0, start.length));
}

function sizeOf({ update, compressed }: CachedUpdate): number {
  return update.length + compressed.length;
}

function concatenate(start: Uint8Array, rest: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(start.length + rest.length);
  bytes.set(start);
  bytes.set(rest, start.length);
  return bytes;
}
