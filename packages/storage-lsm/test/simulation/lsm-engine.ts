/** Adapts the engine to the fault injection tests of `@ds/sim/engines`. */
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { alteredFiles, type Engine, type OpenContext } from '@ds/sim/engines';
import type { FileSystem } from '@ds/storage';
import { parseFileName } from '../../src/files/file-names.ts';
import {
  type LsmStore,
  type LsmStoreOptions,
  openLsmStore,
  type ReadOnlyLsmStore,
  snappyCodec,
} from '../../src/index.ts';
import { JAVASCRIPT_KERNEL } from '../../src/kernel/javascript-kernel.ts';
import type { Kernel } from '../../src/kernel/kernel.ts';
import { WasmKernel } from '../../src/kernel/wasm-kernel.ts';
import { deflateCodec } from '../../src/node.ts';
import { openWithSettings } from '../../src/open.ts';
import { resolveOptions } from '../../src/options.ts';
import { text } from '../text.ts';
import { TINY } from '../tiny.ts';
import { type JobFate, TIMEOUT_TURNS, UnreliableCompactor } from './unreliable-compactor.ts';

/** Unlike the default, this WebAssembly also runs the smallest flushes and compactions. */
export const KERNELS: Readonly<Record<'WebAssembly' | 'JavaScript', Kernel>> = {
  WebAssembly: new WasmKernel(0),
  JavaScript: JAVASCRIPT_KERNEL,
};

/** Like `openLsmStore`, which always takes the fastest kernel. */
export async function openWithKernel(options: LsmStoreOptions, kernel: Kernel): Promise<LsmStore> {
  return openWithSettings(options, { ...resolveOptions(options), kernel });
}

/** Changes to the engine's surroundings. */
export interface Plant {
  wrap?(fileSystem: FileSystem): FileSystem;
  /** Possible outcomes of each remote compaction. @default a mix, in half of the seeds */
  readonly fates?: readonly JobFate[];
  /** Uses this kernel, and Snappy. @default each kernel in half of the seeds */
  readonly kernel?: Kernel;
}

/** Per-seed limits, small enough that flushes and compactions are frequent. */
function limitsOf(seed: number): Partial<LsmStoreOptions> {
  const random = seededRandom(seed, 'limits');
  const memtableBytes = drawOne(random, [1024, 1536, 2048]);
  return {
    ...TINY,
    memtableBytes,
    tableBytes: drawOne(random, [1024, 2048]),
    blockBytes: drawOne(random, [128, 256, 512]),
    levelOneBytes: drawOne(random, [1024, 3072]),
    levelZeroTrigger: drawOne(random, [1, 2]),
    maxImmutableMemtables: drawInteger(random, 1, 2),
    logPreallocateBytes: drawOne(random, [0, 512, 2048]),
    manifestGrowthBytes: drawOne(random, [0, 1024]),
    mergeSliceBytes: drawOne(random, [1024, 4096]),
    compression: random() < 0.3 ? [deflateCodec, snappyCodec][seed % 2]!() : undefined,
  };
}

function compactorOf(
  { fileSystem, seed }: OpenContext,
  { fates }: Plant,
): Partial<LsmStoreOptions> {
  const random = seededRandom(seed, 'compactor');
  if (random() < 0.5 && fates === undefined) return {};
  const compactor = new UnreliableCompactor(fileSystem, random, fates);
  return { compactor, compactorTimeoutMs: TIMEOUT_TURNS };
}

/** With `'alternating'`, the store is created with one strategy and reopened with the other. */
export type Strategy = 'leveled' | 'tiered' | 'alternating';

export function lsmEngine(plant: Plant = {}, strategy: Strategy = 'leveled'): Engine<LsmStore> {
  const { wrap } = plant;
  return {
    open(place) {
      const { directory, seed } = place;
      // As on a real disk, a store at rest then continues in its files.
      const fileSystem = alteredFiles(place.fileSystem, () => ({ hasOtherName: () => false }));
      const compaction = strategy === 'alternating' ? alternate(place) : strategy;
      const options = { ...limitsOf(seed), ...compactorOf(place, plant), compaction, directory };
      if (plant.kernel !== undefined) options.compression = snappyCodec();
      return openWithKernel(
        { ...options, fileSystem: wrap?.(fileSystem) ?? fileSystem },
        plant.kernel ?? (seed % 4 < 2 ? KERNELS.WebAssembly : KERNELS.JavaScript),
      );
    },
    fileKind,
    verify: (store) => store.verify(),
    actions: {
      compact: {
        afterSnapshot: true,
        run: (store) => store.compactRange({ gte: text('key 03'), lt: text('key 19') }),
      },
    },
    copy: {
      make: (store, directory) => store.checkpoint(directory),
      open: ({ fileSystem, directory, seed }) =>
        openLsmStore({ ...limitsOf(seed), directory, fileSystem, readOnly: true }),
      verify: (copy: ReadOnlyLsmStore) => copy.verify(),
    },
  };
}

/** Even seeds switch from tiered to leveled, and odd seeds the other way. */
function alternate({ fileSystem, directory, seed }: OpenContext): 'leveled' | 'tiered' {
  return (seed + Number(exists(fileSystem, directory))) % 2 === 0 ? 'tiered' : 'leveled';
}

function exists(fileSystem: FileSystem, directory: string): boolean {
  try {
    return fileSystem.list(directory).length > 0;
  } catch (error) {
    if ((error as { code?: string }).code === 'STORAGE_NOT_FOUND') return false;
    throw error;
  }
}

export function fileKind(path: string): string | undefined {
  return parseFileName(path.slice(path.lastIndexOf('/') + 1))?.kind;
}
