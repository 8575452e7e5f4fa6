/** Adapts the engine to the rules for read-only stores. */
// @boundaries-ignore one suite for all engines of the repository
import type { SharedEngine } from '../../sim/test/engine-suites/reader-model.ts';
import { type LsmStore, openLsmStore } from '../src/index.ts';
import { TINY } from './tiny.ts';

export const sharedEngine: SharedEngine<LsmStore> = {
  openWriter: (place) => openLsmStore({ ...TINY, ...place }),
  openReader: (place) => openLsmStore({ ...TINY, ...place, readOnly: true }),
  compact: (store) => store.compactRange(),
};
