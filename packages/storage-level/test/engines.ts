/** The engines on which the Level suite runs. Add an engine with one line in `ENGINES`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { FileSystem } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { StoreLevel, type StoreLevelOptions } from '../src/index.ts';
import type { StoreSource } from '../src/store-level.ts';

/** Creates databases on one engine, each in its own directory. */
export interface Engine {
  create(options?: object): StoreLevel;
  /** Removes the databases' files. */
  dispose(): void;
}

type OpenStore = (place: { fileSystem: FileSystem; directory: string }) => StoreSource;

const openLsm: OpenStore = (place) => () => openLsmStore(place);
const openBtree: OpenStore = (place) => () => openBtreeStore(place);

/** How many assertions the suite makes on memory-level 3.1 and on classic-level 3.0. */
const ON_MEMORY_LEVEL = 5_120;
const ON_CLASSIC_LEVEL = 5_168;

interface Subject {
  open(): Engine;
  /** Minimum number of assertions expected on this engine. */
  readonly assertions: number;
}

export const ENGINES: Readonly<Record<string, Subject>> = {
  MemoryStore: { open: inMemory, assertions: ON_MEMORY_LEVEL },
  'the LSM tree in memory': { open: () => inFileSystem(openLsm), assertions: ON_CLASSIC_LEVEL },
  'the LSM tree on files': { open: () => onFiles(openLsm), assertions: ON_CLASSIC_LEVEL },
  'the B+tree in memory': { open: () => inFileSystem(openBtree), assertions: ON_CLASSIC_LEVEL },
  'the B+tree on files': { open: () => onFiles(openBtree), assertions: ON_CLASSIC_LEVEL },
};

function inMemory(): Engine {
  return {
    create: (options) => new StoreLevel(new MemoryStore(), { permanence: false, ...options }),
    dispose() {},
  };
}

function inFileSystem(open: OpenStore): Engine {
  return onFileSystem(new MemoryFileSystem(), 'data', open);
}

function onFiles(open: OpenStore): Engine {
  const directory = mkdtempSync(join(tmpdir(), 'ds-level-'));
  // A cross-process lock spawns a process, and the suite opens 1,500 databases.
  const locks = new MemoryFileSystem();
  const lock: FileSystem['lock'] = (path) => {
    locks.mkdir(dirname(path));
    return locks.lock(path);
  };
  const engine = onFileSystem({ ...nodeFileSystem(), lock }, directory, open);
  return { ...engine, dispose: () => rmSync(directory, { recursive: true }) };
}

function onFileSystem(fileSystem: FileSystem, root: string, open: OpenStore): Engine {
  let databases = 0;
  fileSystem.mkdir(root);
  return {
    create(options: StoreLevelOptions = {}) {
      databases += 1;
      const name = `database-${databases}`;
      const exists = (): boolean => fileSystem.list(root).includes(name);
      const source = open({ fileSystem, directory: `${root}/${name}` });
      return new StoreLevel(source, { exists, ...options });
    },
    dispose() {},
  };
}
