/**
 * Decodes the index of a table, which has a separator key and a length for each data block.
 *
 * A short process runs this loop before the JIT has compiled it, and every call in it is then slow.
 * So the usual entry, with a key length of one byte and a block length of two, is decoded inline.
 */
import type { File } from '@ds/storage';
import { ByteReader, FILE_HEADER_BYTES } from '@ds/storage/internal';
import type { Kernel } from '../kernel/kernel.ts';
import { SortedKeys } from './sorted-keys.ts';
import { type readFooter, readPart, TRAILER_BYTES } from './table-format.ts';

export function readIndex(
  file: File,
  footer: ReturnType<typeof readFooter>,
  kernel: Kernel,
): { separators: SortedKeys; offsets: number[]; maxBlockBytes: number } {
  const index = readPart(file, footer.index, kernel);
  const reader = new ByteReader(index, file.path, footer.index.offset);
  const indexBytes = index.length;
  // An entry has at least two bytes.
  const starts = new Int32Array(indexBytes >> 1);
  const ends = new Int32Array(indexBytes >> 1);
  const offsets = [FILE_HEADER_BYTES];
  let offset = FILE_HEADER_BYTES;
  let maxBlockBytes = 0;
  let count = 0;

  for (let at = 0; at < indexBytes; count += 1) {
    const keyBytes = index[at]!;
    const keyEnd = at + 1 + keyBytes;
    let blockBytes: number;
    if (
      keyBytes < 0x80 &&
      keyEnd + 2 <= indexBytes &&
      index[keyEnd]! >= 0x80 &&
      index[keyEnd + 1]! < 0x80
    ) {
      starts[count] = at + 1;
      ends[count] = keyEnd;
      blockBytes = (index[keyEnd]! & 0x7f) | (index[keyEnd + 1]! << 7);
      at = keyEnd + 2;
    } else {
      reader.at = at;
      const { length } = reader.prefixed();
      starts[count] = reader.at - length;
      ends[count] = reader.at;
      blockBytes = reader.varint();
      at = reader.at;
    }
    if (blockBytes > maxBlockBytes) maxBlockBytes = blockBytes;
    offset += blockBytes + TRAILER_BYTES;
    offsets[count + 1] = offset;
  }
  if (offset !== footer.filter.offset) {
    reader.at = indexBytes;
    throw reader.corrupt('the index does not match the data blocks');
  }

  // The copies drop the spare capacity, because a table stays open.
  const separators = new SortedKeys(index, starts.slice(0, count), ends.slice(0, count));
  return { separators, offsets: offsets.slice(), maxBlockBytes };
}
