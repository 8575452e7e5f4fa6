/** Adapts the engine to the fault injection tests of `@ds/sim/engines`. */
import { drawOne, seededRandom } from '@ds/sim';
import type { Engine } from '@ds/sim/engines';
import type { FileSystem } from '@ds/storage';
import { type HashStore, type HashStoreOptions, openHashStore } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

/** A bug in the file system under the engine. */
export interface Plant {
  wrap?(fileSystem: FileSystem): FileSystem;
}

function limitsOf(seed: number): Partial<HashStoreOptions> {
  const random = seededRandom(seed, 'limits');
  return {
    ...TINY,
    fileBytes: drawOne(random, [1024, 1536, 2048]),
    maxDeadRatio: drawOne(random, [0.3, 0.5, 0.8]),
    mergeSliceBytes: drawOne(random, [512, 4096]),
    logPreallocateBytes: drawOne(random, [0, 512, 2048]),
  };
}

export function hashEngine({ wrap }: Plant = {}): Engine<HashStore> {
  return {
    open: ({ fileSystem, directory, seed }) =>
      openHashStore({ ...limitsOf(seed), directory, fileSystem: wrap?.(fileSystem) ?? fileSystem }),
    fileKind,
    verify: (store) => store.verify(),
    actions: { compact: { afterSnapshot: true, run: (store) => store.compact() } },
  };
}

export function fileKind(path: string): string | undefined {
  return /hash-(data|hint|manifest-new|manifest|lock|reserve)[-\d]*$/.exec(path)?.[1];
}
