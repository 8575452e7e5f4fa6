/** Mutants of the disk's headroom, which `runHeadroom` must detect. */
import type { Plant } from '../planted.ts';
import { type HeadroomBug, runHeadroom } from './headroom-scenario.ts';

function plant(bug: HeadroomBug): Plant {
  return { spoiled: (seed) => runHeadroom(seed, bug), sound: (seed) => runHeadroom(seed) };
}

function unchecked(method: 'write' | 'preallocate'): HeadroomBug {
  return ({ fileSystem }, base) => {
    const { open } = fileSystem;
    fileSystem.open = (path, options) => {
      const file = open(path, options);
      const plain = base.open(path, { mode: 'write' });
      return Object.assign(file, { [method]: plain[method].bind(plain) });
    };
  };
}

export const HEADROOM_PLANTS: Readonly<Record<string, Plant>> = {
  'an append takes the headroom of the disk': plant(unchecked('write')),
  'a preallocation takes the headroom of the disk': plant(unchecked('preallocate')),
  'a store cannot reuse the space of a removed file': plant(({ fileSystem }, base) => {
    fileSystem.remove = (path) => base.remove(path);
  }),
  'a disk that refuses data does not count as full': plant((headroom) => {
    Object.defineProperty(headroom, 'isRefusing', { value: false });
  }),
};
