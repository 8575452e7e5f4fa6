/** The kernel in JavaScript: for hosts without WebAssembly, and for blocks too large for it. */

import { compressInto, decompressInto } from '../block/snappy.ts';
import { xxhash32 } from '../block/xxhash32.ts';
import type { Kernel } from './kernel.ts';
import { searchSnappy } from './snappy-search.ts';

export const JAVASCRIPT_KERNEL: Kernel = {
  checksum: xxhash32,
  compress: compressInto,
  decompress: decompressInto,
  search: searchSnappy,
  minLoopBytes: Number.POSITIVE_INFINITY,
  tableLoop: () => undefined,
};
