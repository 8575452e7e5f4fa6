/** Endurance test setup: default sizes, and different options on each reopening. */
import { type EnduranceFigures, type EnduranceOptions, runEndurance } from '@ds/sim/engines';
import { type LsmStoreOptions, openLsmStore } from '../src/index.ts';
import { deflateCodec } from '../src/node.ts';

const MIB = 1024 * 1024;

/** Any option set can follow any other. */
const codecs = [deflateCodec()];
const CHANGES: readonly Partial<LsmStoreOptions>[] = [
  { codecs },
  { compression: deflateCodec() },
  { codecs, memtableBytes: 2 * MIB, maxKeyBytes: 64, blockBytes: 512 },
  { codecs, bloomBitsPerKey: 0, levelZeroTrigger: 1, tableBytes: MIB },
  { codecs, blockBytes: 16_384, levelOneBytes: 8 * MIB, maxOpenTables: 3, blockCacheBytes: 0 },
  {
    codecs,
    logPreallocateBytes: 0,
    manifestGrowthBytes: 0,
    maxImmutableMemtables: 1,
    maxValueBytes: 200,
  },
];

export function longLife(options: Omit<EnduranceOptions, 'open'>): Promise<EnduranceFigures> {
  const { directory } = options;
  return runEndurance({
    ...options,
    open: (fileSystem, life) =>
      openLsmStore({ directory, fileSystem, ...CHANGES[life % CHANGES.length] }),
  });
}
