/** A long life of this engine: default sizes, and other options each time that it is opened. */
import { type LifeFigures, type LongLifeOptions, liveLong } from '@ds/sim/engines';
import { type BtreeStoreOptions, openBtreeStore } from '../src/index.ts';

const MIB = 1024 * 1024;

const CHANGES: readonly Partial<BtreeStoreOptions>[] = [
  {},
  { bufferBytes: MIB, cacheBytes: 0 },
  { pageBytes: 512, extentBytes: 0, maxValueBytes: 200 },
  { bufferBytes: 64 * MIB, logPreallocateBytes: 0 },
  { cacheBytes: MIB, logPreallocateBytes: 8 * MIB },
];

export function longLife(options: Omit<LongLifeOptions, 'open'>): Promise<LifeFigures> {
  const { directory } = options;
  return liveLong({
    ...options,
    open: (fileSystem, life) =>
      openBtreeStore({ directory, fileSystem, ...CHANGES[life % CHANGES.length] }),
  });
}
