/** The Snappy codec, alone and in a store. */
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { decompressInto } from '../../src/block/snappy.ts';
import { inWords } from '../../src/block/xxhash32.ts';
import { openLsmStore, snappyCodec } from '../../src/index.ts';
import { text, toText } from '../text.ts';

const codec = snappyCodec();

/** Noise, repetitions at all kinds of distances, and bytes that are NaN when read as doubles. */
function drawBlock(random: () => number, length: number): Uint8Array {
  const block = new Uint8Array(length);
  for (let at = 0; at < length;) {
    const end = Math.min(length, at + drawInteger(random, 1, drawOne(random, [8, 80, 700])));
    const offset = drawInteger(random, 1, drawOne(random, [4, 20, 3000, 70_000]));
    const kind = drawOne(random, ['noise', 'nan', 'repeat', 'repeat']);
    for (; at < end; at += 1) {
      if (kind === 'repeat' && offset <= at) block[at] = block[at - offset]!;
      else block[at] = kind === 'nan' ? drawOne(random, [0x7f, 0xf1, 0xff]) : random() * 256;
    }
  }
  return block;
}

describe('the codec', () => {
  it('restores every block', () => {
    const random = seededRandom(1);
    for (let round = 0; round < 250; round += 1) {
      const length =
        round < 60 ? round : round % 100 === 0 ? 140_000 : drawInteger(random, 60, 3000);
      const block = drawBlock(random, length);
      const compressed = codec.compress(block);
      expect(length).toBeLessThanOrEqual(compressed.length * codec.maxExpansion);
      expect(Buffer.compare(codec.decompress(compressed, length), block)).toBe(0);
    }
  });

  it.each([
    ['a copy with a one-byte offset', [0x08, 120, 97, 98, 0x01, 2]],
    ['a copy with a two-byte offset', [0x08, 120, 97, 98, 0x0e, 2, 0]],
    ['a copy with a four-byte offset', [0x08, 120, 97, 98, 0x0f, 2, 0, 0, 0]],
    ['a literal with a four-byte length', [0xfc, 6, 0, 0, 0, ...text('xababab')]],
  ])('reads %s', (_, bytes) => {
    expect(toText(codec.decompress(Uint8Array.from(bytes), 7))).toBe('xababab');
  });

  it('neither reads nor writes around its output, whatever the input', () => {
    const random = seededRandom(2);
    const margin = 100;
    let rejected = 0;
    for (let round = 0; round < 500; round += 1) {
      const length = drawInteger(random, 1, 400);
      const input = inWords(codec.compress(drawBlock(random, length)));
      input.bytes[drawInteger(random, 0, input.bytes.length - 1)] = random() * 256;
      const end = input.bytes.length - drawOne(random, [0, 0, 0, 1]);
      const [one, other] = [1, 2].map((filler) => {
        const output = inWords(new Uint8Array(length + 2 * margin).fill(filler));
        const isValid = decompressInto(input, 0, end, output, margin, margin + length);
        const around = [...output.bytes.subarray(0, margin), ...output.bytes.subarray(-margin)];
        expect(around.every((byte) => byte === filler)).toBe(true);
        return isValid && output.bytes.subarray(margin, -margin).join();
      });
      expect(one).toBe(other);
      if (one === false) rejected += 1;
    }
    expect(rejected).toBeGreaterThan(100);
  });
});

describe('a store', () => {
  it.each([0, 4096, 1 << 20])(
    'reads blocks of every kind, with a cache of %i bytes',
    async (blockCacheBytes) => {
      const random = seededRandom(3);
      const place = {
        fileSystem: new MemoryFileSystem(),
        directory: 'd',
        blockBytes: 512,
        blockCacheBytes,
      };
      // Stretches of noise are stored as they are, and some values exceed a block.
      const entries = Array.from({ length: 240 }, (_, i) => ({
        key: text(`key ${1000 + i}`),
        value:
          i % 80 < 20
            ? Uint8Array.from({ length: 100 }, () => random() * 256)
            : text(`value ${i} `.repeat(drawOne(random, [0, 5, 20, 200]))),
      }));
      const shown = (list: Iterable<{ key: Uint8Array; value: Uint8Array }>): string[] =>
        Array.from(
          list,
          ({ key, value }) => `${toText(key)} ${Buffer.from(value).toString('hex')}`,
        );
      const writer = await openLsmStore({ ...place, compression: codec });
      await writer.write(entries.map((entry) => ({ type: 'put', ...entry })));
      await writer.compactRange();
      await writer.close();
      // Without the option, since Snappy can always be read.
      await using store = await openLsmStore(place);
      const bytes = entries.reduce((sum, { value }) => sum + value.length, 0);
      expect(store.approximateSize()).toBeLessThan(bytes / 3);
      expect(shown(entries.map(({ key }) => ({ key, value: store.get(key)! })))).toEqual(
        shown(entries),
      );
      expect(shown(store.range())).toEqual(shown(entries));
      expect(shown(store.range({ reverse: true })).reverse()).toEqual(shown(entries));
      await store.verify();
    },
  );
});
