/** Block compression, with zlib and with custom codecs. */
import { type Batch, StorageError } from '@ds/storage';
import { ByteWriter, FILE_HEADER_BYTES, setU32 } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { appendCompressed, type BlockCodec, decompressed } from '../../src/block/block-codec.ts';
import { inWords, xxhash32 } from '../../src/block/xxhash32.ts';
import { openLsmStore } from '../../src/index.ts';
import { deflateCodec } from '../../src/node.ts';
import { toText } from '../text.ts';
import { DIRECTORY, filledStore } from './filled.ts';

/** File offset of the first block. */
const FIRST = FILE_HEADER_BYTES;
const PLACE = { path: 'a.table', offset: FIRST };
const pairsOf = (entries: Iterable<{ key: Uint8Array; value: Uint8Array }>): [string, string][] =>
  [...entries].map(({ key, value }) => [toText(key), toText(value)]);

function failure(run: () => unknown): StorageError {
  try {
    run();
  } catch (error) {
    if (error instanceof StorageError) return error;
    throw error;
  }
  throw new Error('it did not fail');
}

describe('a compressed store', () => {
  it('is smaller, has the same data, and works after compression is turned off', async () => {
    const plain = await filledStore({ blockBytes: 1024 });
    const small = await filledStore({ blockBytes: 1024, compression: deflateCodec() });
    const bytesOf = ({ store }: typeof plain): number =>
      store.status().levels.reduce((sum, { bytes }) => sum + bytes, 0);
    expect(bytesOf(small)).toBeLessThan(bytesOf(plain) / 2);
    await plain.store.close();
    expect(pairsOf(small.store.range())).toEqual([...small.contents]);
    expect(pairsOf(small.store.range({ reverse: true })).reverse()).toEqual([...small.contents]);
    await small.store.verify();
    await small.store.close();
    const { compression, ...options } = small.options;
    await using again = await openLsmStore({ ...options, codecs: [deflateCodec()] });
    expect(compression).toBeDefined();
    expect(pairsOf(again.range())).toEqual([...small.contents]);
  });

  it('is compacted without compression, however much that expands it', async () => {
    const place = { fileSystem: new MemoryFileSystem(), directory: 'd', tableBytes: 1024 };
    const codec = deflateCodec();
    const store = await openLsmStore({ ...place, compression: codec, blockBytes: 64 * 1024 });
    const value = new Uint8Array(4000);
    const key = (i: number): Uint8Array => Uint8Array.of(i >> 8, i);
    const puts = Array.from({ length: 300 }, (_, i) => ({ type: 'put', key: key(i), value }));
    await store.write(puts as Batch);
    await store.compactRange();
    await store.close();
    await using again = await openLsmStore({ ...place, codecs: [codec] });
    await again.write([{ type: 'delete', key: key(0) }]);
    await again.write([{ type: 'delete', key: key(299) }]);
    await again.compactRange();
    expect([...again.range({ views: true })].length).toBe(298);
    expect(again.status()).toMatchObject({ state: 'open' });
  });

  it('names the missing codec', async () => {
    const { store, options } = await filledStore({ compression: deflateCodec() });
    await store.close();
    const { compression: _, ...without } = options;
    const read = async (): Promise<number> => {
      await using again = await openLsmStore(without);
      return [...again.range()].length;
    };
    await expect(read()).rejects.toMatchObject({
      code: 'STORAGE_FORMAT',
      message: expect.stringContaining('codec 1'),
    });
  });

  it('rejects codecs with out-of-range or duplicate ids', async () => {
    const codec = (id: number): BlockCodec => ({ ...deflateCodec(), id });
    for (const codecs of [[codec(0)], [codec(256)], [codec(1.5)], [codec(9), codec(9)]]) {
      await expect(filledStore({ codecs })).rejects.toThrow(RangeError);
    }
  });
});

describe('a block', () => {
  it('that does not shrink is stored uncompressed', () => {
    const out = new ByteWriter();
    const block = Uint8Array.from({ length: 200 }, (_, i) => (i * 7919) >>> 3);
    expect(appendCompressed(out, block, { ...deflateCodec(), compress: (b) => b })).toBe(0);
    expect(out.copy()).toEqual(block);
  });

  it('with a forged length allocates no memory', () => {
    const asked: number[] = [];
    const codec: BlockCodec = {
      ...deflateCodec(),
      decompress: (_, length) => {
        asked.push(length);
        return new Uint8Array(0);
      },
    };
    const codecs = new Map([[1, codec]]);
    for (const length of [10_000_000, 2 ** 31, 2 ** 40]) {
      const out = new ByteWriter();
      out.varint(length);
      out.append(new Uint8Array(100));
      const error = failure(() => decompressed(out.view(), 1, codecs, PLACE));
      expect(error).toMatchObject({ code: 'STORAGE_CORRUPT', path: 'a.table' });
    }
    expect(asked).toEqual([]);
  });

  it('with invalid deflate data or a wrong length is corrupt', () => {
    const codecs = new Map([[1, deflateCodec()]]);
    const good = deflateCodec().compress(new Uint8Array(1000));
    for (const [length, bytes] of [
      [1000, new Uint8Array(50).fill(0xff)],
      [999, good],
      [1001, good],
    ] as const) {
      const out = new ByteWriter();
      out.varint(length);
      out.append(bytes);
      const error = failure(() => decompressed(out.view(), 1, codecs, PLACE));
      expect(error).toMatchObject({ code: 'STORAGE_CORRUPT', offset: FIRST });
    }
  });

  it('with an unknown codec is reported with file and offset', async () => {
    const { store, fileSystem, options } = await filledStore();
    await store.close();
    const name = fileSystem.list(DIRECTORY).find((each) => each.includes('lsm-table-'))!;
    const file = fileSystem.open(`${DIRECTORY}/${name}`, { mode: 'write' });
    const bytes = new Uint8Array(file.size());
    file.read(0, bytes);
    const trailer = trailerOfFirstBlock(bytes);
    bytes[trailer] = 77;
    setU32(bytes, trailer + 1, xxhash32(inWords(bytes), FIRST, trailer + 1, FIRST));
    file.write(0, bytes);
    file.close();
    await using again = await openLsmStore({ ...options, readOnly: true });
    const error = failure(() => [...again.range()]);
    expect(error).toMatchObject({ code: 'STORAGE_FORMAT', offset: FIRST });
    expect(error.message).toContain('codec 77');
  });
});

/** Finds the first block's trailer by searching for a matching checksum. */
function trailerOfFirstBlock(bytes: Uint8Array): number {
  for (let at = FIRST + 1; at + 5 <= bytes.length; at += 1) {
    const stored = new DataView(bytes.buffer).getUint32(at + 1, true);
    if (bytes[at] === 0 && stored === xxhash32(inWords(bytes), FIRST, at + 1, FIRST)) return at;
  }
  throw new Error('no trailer');
}
