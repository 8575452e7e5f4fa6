/**
 * Decompresses Zstandard as a stream. Source: RFC 8878, section 3.1.
 *
 * fzstd decodes the blocks but skips a frame's checksum, without which damage often yields other
 * text instead of an error. The frames are therefore delimited here, and their content is verified.
 */
import { Buffer } from 'node:buffer';
import { IncrementalXxh64 } from '@ds/hashring';

type Bytes = AsyncIterable<Uint8Array>;

const MAGIC = 0xfd2fb528;
/** Without its lowest four bits, which are free. */
const SKIPPABLE_MAGIC = 0x184d2a5;
const SINGLE_SEGMENT_FLAG = 0x20;
const CHECKSUM_FLAG = 0x04;
const DICTIONARY_ID_BYTES = [0, 1, 2, 4];
const RLE_BLOCK = 1;
const SKIP_BYTES = 65_536;

/** The data is at fault, and not the read that supplies it. */
export class ZstandardError extends Error {}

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
  const descriptor = await input.take(1);
  const parts = [magic, descriptor, await input.take(headerBytes(descriptor[0]!))];
  const hash = descriptor[0]! & CHECKSUM_FLAG ? new IncrementalXxh64() : undefined;
  const output: Uint8Array[] = [];
  const decoder = new Decompress((block) => void output.push(block));
  for (let isLast = false; !isLast; ) {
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
    for (const block of output) hash?.update(block);
    if (checksum && checksum.readUInt32LE() !== Number(BigInt.asUintN(32, hash!.digest()))) {
      throw new ZstandardError('the checksum does not match');
    }
    yield* output.splice(0);
  }
}

/** The size of the window descriptor, the dictionary id and the content size. */
function headerBytes(descriptor: number): number {
  const isSingleSegment = (descriptor & SINGLE_SEGMENT_FLAG) !== 0;
  const sizeFlag = descriptor >> 6;
  const contentSizeBytes = sizeFlag > 0 || isSingleSegment ? 2 ** sizeFlag : 0;
  return (isSingleSegment ? 0 : 1) + DICTIONARY_ID_BYTES[descriptor & 3]! + contentSizeBytes;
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
