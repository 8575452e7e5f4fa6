/**
 * Decompresses Zstandard as a stream. Source: RFC 8878, section 3.1.
 *
 * fzstd decodes the blocks but ignores a frame's checksum, size and dictionary, without which damage
 * often yields other text instead of an error. The frames are therefore delimited here, and their
 * content is verified.
 *
 * `node:zlib` is six times as fast, but loses data in silence: Node drops everything after a damaged magic
 * number, Bun accepts a damaged later frame, and Deno misreads several frames.
 */
import { Buffer } from 'node:buffer';
import { IncrementalXxh64 } from '@ds/hashring/internal';
import { InputError } from '@ds/internal/records';

type Bytes = AsyncIterable<Uint8Array>;

const MAGIC = 0xfd2fb528;
/** Without its lowest four bits, which are free. */
const SKIPPABLE_MAGIC = 0x184d2a5;
const SINGLE_SEGMENT_FLAG = 0x20;
const CHECKSUM_FLAG = 0x04;
const DICTIONARY_ID_BYTES = [0, 1, 2, 4];
const RLE_BLOCK = 1;
const SKIP_BYTES = 65_536;
/** fzstd allocates the window, and moves all of it after each block. */
const MAX_WINDOW_BYTES = 2 ** 27;
/** fzstd reads at most 25 extra bits of an offset correctly. */
const MAX_OFFSET = 2 ** 26 - 4;

/** The data is at fault, and not the read that supplies it. */
export class ZstandardError extends Error {}

interface FrameHeader {
  readonly bytes: Buffer;
  readonly hasChecksum: boolean;
  readonly windowBytes: number;
  /** The size of the decompressed frame, if the compressor knew it. */
  readonly contentBytes: number | undefined;
}

export async function* unzstd(bytes: Bytes): Bytes {
  const chunks = bytes[Symbol.asyncIterator]();
  const input = new Input(chunks);
  try {
    while (await input.has(1)) {
      const magic = await input.take(4);
      if (magic.readUInt32LE() === MAGIC) yield* decodeFrame(magic, input);
      else if (magic.readUInt32LE() >>> 4 === SKIPPABLE_MAGIC) await skipFrame(input);
      else throw new ZstandardError('a frame is followed by other data');
    }
  } finally {
    await chunks.return?.();
  }
}

/** Decodes one block at a time, because four bytes may expand to 128 KiB. */
async function* decodeFrame(magic: Buffer, input: Input): Bytes {
  const { Decompress } = await import('fzstd');
  const frame = await readHeader(input);
  if (frame.windowBytes > MAX_WINDOW_BYTES) throw windowTooLarge(frame);
  const parts = [magic, frame.bytes];
  const hash = frame.hasChecksum ? new IncrementalXxh64() : undefined;
  let decodedBytes = 0;
  const output: Uint8Array[] = [];
  const decoder = new Decompress((block) => void output.push(block));
  for (let isLast = false; !isLast;) {
    const header = await input.take(3);
    const bits = header.readUIntLE(0, 3);
    isLast = (bits & 1) === 1;
    parts.push(header, await input.take(((bits >> 1) & 3) === RLE_BLOCK ? 1 : bits >> 3));
    const checksum = isLast && hash ? await input.take(4) : undefined;
    if (checksum) parts.push(checksum);
    try {
      // Not a `Buffer`, whose `slice` would share its memory.
      decoder.push(new Uint8Array(Buffer.concat(parts.splice(0))), isLast);
    } catch (cause) {
      throw new ZstandardError((cause as Error).message, { cause });
    }
    for (const block of output) {
      hash?.update(block);
      decodedBytes += block.length;
    }
    if (Math.min(decodedBytes, frame.windowBytes) > MAX_OFFSET) throw windowTooLarge(frame);
    if (isLast && decodedBytes !== (frame.contentBytes ?? decodedBytes)) {
      throw new ZstandardError(`a frame has ${decodedBytes} of ${frame.contentBytes} bytes`);
    }
    if (checksum && checksum.readUInt32LE() !== Number(BigInt.asUintN(32, hash!.digest()))) {
      throw new ZstandardError('the checksum does not match');
    }
    yield* output.splice(0);
  }
}

async function readHeader(input: Input): Promise<FrameHeader> {
  const descriptor = await input.take(1);
  const flags = descriptor[0]!;
  const isSingleSegment = (flags & SINGLE_SEGMENT_FLAG) !== 0;
  const sizeFlag = flags >> 6;
  const window = await input.take(isSingleSegment ? 0 : 1);
  const dictionary = await input.take(DICTIONARY_ID_BYTES[flags & 3]!);
  const size = await input.take(sizeFlag > 0 || isSingleSegment ? 2 ** sizeFlag : 0);
  if (littleEndian(dictionary) !== 0) {
    throw new InputError(
      `its Zstandard compression needs the dictionary ${littleEndian(dictionary)}, which is not ` +
        'supported: compress it without one',
    );
  }
  // A size of two bytes starts where that of one byte ends.
  const contentBytes = littleEndian(size) + (size.length === 2 ? 256 : 0);
  return {
    bytes: Buffer.concat([descriptor, window, dictionary, size]),
    hasChecksum: (flags & CHECKSUM_FLAG) !== 0,
    windowBytes: isSingleSegment ? contentBytes : windowBytesOf(window[0]!),
    contentBytes: size.length > 0 ? contentBytes : undefined,
  };
}

/** Five bits of exponent, and three of mantissa. */
function windowBytesOf(descriptor: number): number {
  return 2 ** (10 + (descriptor >> 3)) * (1 + (descriptor & 7) / 8);
}

function littleEndian(bytes: Uint8Array): number {
  return bytes.reduceRight((value, byte) => value * 256 + byte, 0);
}

function windowTooLarge({ windowBytes }: FrameHeader): InputError {
  return new InputError(
    `its Zstandard compression has a window of ${Math.round(windowBytes / 2 ** 20)} MiB, which is ` +
      'not supported: compress it without --long and --ultra',
  );
}

async function skipFrame(input: Input): Promise<void> {
  const size = (await input.take(4)).readUInt32LE();
  for (let left = size; left > 0; left -= SKIP_BYTES) await input.take(Math.min(left, SKIP_BYTES));
}

/** Cuts chunks of any size into the fields of a frame. */
class Input {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #buffered = Buffer.alloc(0);

  constructor(chunks: AsyncIterator<Uint8Array>) {
    this.#chunks = chunks;
  }

  async has(count: number): Promise<boolean> {
    while (this.#buffered.length < count) {
      const next = await this.#chunks.next();
      if (next.done) return false;
      this.#buffered = Buffer.concat([this.#buffered, next.value]);
    }
    return true;
  }

  async take(count: number): Promise<Buffer> {
    if (!(await this.has(count))) throw new ZstandardError('unexpected end of file');
    const taken = this.#buffered.subarray(0, count);
    this.#buffered = this.#buffered.subarray(count);
    return taken;
  }
}
