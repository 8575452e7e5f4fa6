/**
 * The intermediate data of a task: segments of text lines, cut into checksummed blocks.
 *
 * A task attempt numbers its blocks from 0, and a segment is a range of those numbers. A block is
 * a big-endian CRC-32 followed by up to 32 KiB of UTF-8, so it fits any store and any message
 * however large a row is.
 *
 * Invariant: a reader returns exactly the bytes that were written, or throws {@link LostSegment}.
 */
import { crc32 } from 'node:zlib';

export const BLOCK_BYTES: number = 32 * 1024;
const CHECKSUM_BYTES = 4;
/** Blocks that a reader fetches in one request. */
export const BLOCKS_PER_READ = 4;

export interface BlockRange {
  readonly first: number;
  readonly count: number;
}

/** Where the output of a task attempt is kept. */
export interface Location {
  readonly worker: string;
  readonly session: string;
  readonly attempt: number;
}

export interface Segment extends Location, BlockRange {}

/** Returns at least the first block of a segment, or none if it is unavailable. */
export type ReadBlocks = (segment: Segment) => Promise<readonly Uint8Array[]>;

/** A segment is missing, corrupt or unreachable, so the task that wrote it must run again. */
export class LostSegment extends Error {
  readonly session: string;

  constructor({ worker, session }: Location) {
    super(
      `intermediate data on worker '${worker}' is missing, corrupt or unreachable: check its ` +
        'disk, and that the workers are connected to each other',
    );
    this.session = session;
  }
}

/**
 * Encodes synchronously, so that an operator can write in the middle of a row. The blocks wait
 * outside the heap until the task calls `drain`.
 */
export class SegmentWriter {
  /** The size and checksum of all blocks so far. */
  bytes = 0;
  digest = 0;
  readonly #store: (first: number, blocks: Uint8Array[]) => Promise<void>;
  readonly #encoder = new TextEncoder();
  readonly #block = new Uint8Array(CHECKSUM_BYTES + BLOCK_BYTES);
  #length = CHECKSUM_BYTES;
  #pending: Uint8Array[] = [];
  #first = 0;
  #next = 0;

  constructor(store: (first: number, blocks: Uint8Array[]) => Promise<void>) {
    this.#store = store;
  }

  get needsDrain(): boolean {
    return this.#pending.length >= 16;
  }

  /** Appends well-formed text to the current segment. */
  write(text: string): void {
    for (let rest = text; ;) {
      const { read, written } = this.#encoder.encodeInto(rest, this.#block.subarray(this.#length));
      this.#length += written;
      if (read === rest.length) return;
      rest = rest.slice(read);
      this.#seal();
    }
  }

  /** Ends the current segment, and begins the next. */
  end(): BlockRange {
    if (this.#length > CHECKSUM_BYTES) this.#seal();
    const range = { first: this.#first, count: this.#next - this.#first };
    this.#first = this.#next;
    return range;
  }

  async drain(): Promise<void> {
    const blocks = this.#pending;
    this.#pending = [];
    if (blocks.length > 0) await this.#store(this.#next - blocks.length, blocks);
  }

  #seal(): void {
    const block = this.#block.slice(0, this.#length);
    new DataView(block.buffer).setUint32(0, crc32(block.subarray(CHECKSUM_BYTES)));
    this.digest = crc32(block.subarray(0, CHECKSUM_BYTES), this.digest);
    this.bytes += block.length;
    this.#pending.push(block);
    this.#length = CHECKSUM_BYTES;
    this.#next += 1;
  }
}

export async function* readSegment(segment: Segment, read: ReadBlocks): AsyncGenerator<Uint8Array> {
  const end = segment.first + segment.count;
  for (let first = segment.first; first < end;) {
    const count = Math.min(BLOCKS_PER_READ, end - first);
    const blocks = await read({ ...segment, first, count });
    if (blocks.length === 0 || blocks.length > count || !blocks.every(isIntact)) {
      throw new LostSegment(segment);
    }
    for (const block of blocks) yield block.subarray(CHECKSUM_BYTES);
    first += blocks.length;
  }
}

function isIntact(block: Uint8Array): boolean {
  if (block.length <= CHECKSUM_BYTES) return false;
  const stored = new DataView(block.buffer, block.byteOffset).getUint32(0);
  return stored === crc32(block.subarray(CHECKSUM_BYTES));
}

/** Yields the complete lines of each chunk. Text after the last line feed is dropped. */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string[]> {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  let partial = '';
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n');
    lines[0] = partial + lines[0];
    partial = lines.pop()!;
    if (lines.length > 0) yield lines;
  }
}
