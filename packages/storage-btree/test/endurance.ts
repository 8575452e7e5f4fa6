/** Endurance run at default sizes, with different options on each reopen. */
import { type EnduranceFigures, type EnduranceOptions, runEndurance } from '@ds/sim/engines';
import { type BtreeStoreOptions, openBtreeStore } from '../src/index.ts';

const MIB = 1024 * 1024;

const CHANGES: readonly Partial<BtreeStoreOptions>[] = [
  {},
  { bufferBytes: MIB, cacheBytes: 0 },
  { pageBytes: 512, extentBytes: 0, maxValueBytes: 200 },
  { bufferBytes: 64 * MIB, logPreallocateBytes: 0 },
  { cacheBytes: MIB, logPreallocateBytes: 8 * MIB },
];

export function longLife(options: Omit<EnduranceOptions, 'open'>): Promise<EnduranceFigures> {
  const { directory } = options;
  return runEndurance({
    ...options,
    open: (fileSystem, life) =>
      openBtreeStore({ directory, fileSystem, ...CHANGES[life % CHANGES.length] }),
  });
}
