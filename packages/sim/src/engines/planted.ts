/**
 * Engines with one mistake each, which the trials have to notice, although they see a store only
 * from outside. Also a file system with some calls replaced: most mistakes are planted like this.
 */

import {
  argument,
  checkOptions,
  type Fields,
  object,
  recordOf,
  required,
  text,
} from '@ds/internal';
import type { BasicFileSystem, File, FileSystem } from '@ds/storage';
import { completeFileSystem } from '@ds/storage/engine';
import { SimulationError } from '../errors.ts';
import { type CaughtBug, findPlantedBug } from '../runner/mutation-test.ts';
import type { SoakOptions } from '../runner/soak.ts';
import type { Coverage } from './coverage.ts';
import type { Engine } from './engine.ts';
import { SEEDS_PER_WORKLOAD, sweep, sweepPrefix } from './sweep.ts';
import { checkEngine } from './validators.ts';

const engine = object<Engine>('an engine', 'open');
const BUG: Fields<PlantedEngine> = { planted: required(engine), sound: required(engine) };
const BUGS = recordOf(object<PlantedEngine>('an object with planted and sound'));

/** An engine with a mistake, and the same without, by which the catch is checked. */
export interface PlantedEngine {
  readonly planted: Engine;
  readonly sound: Engine;
}

/**
 * Sweeps with each bug until a point reveals it. Then the sound engine goes through the same
 * points, and has to pass. Each seed takes other calls of another workload.
 * @throws {SimulationError} `SIM_ENGINE_BROKEN` when the sound engine fails too
 */
export async function findEngineBugs(
  bugs: Readonly<Record<string, PlantedEngine>>,
  options: SoakOptions,
): Promise<{ bugs: CaughtBug[] }> {
  for (const [name, bug] of Object.entries(argument('findEngineBugs', bugs, BUGS))) {
    checkBug(name, bug);
  }
  const caught: CaughtBug[] = [];
  for (const [name, bug] of Object.entries(bugs)) {
    caught.push(await findEngineBug(name, bug, options));
  }
  return { bugs: caught };
}

/** {@link findEngineBugs} for one bug; its events are points. */
export async function findEngineBug(
  name: string,
  bug: PlantedEngine,
  options: SoakOptions,
): Promise<CaughtBug> {
  const { planted, sound } = checkBug(name, bug);
  const coverage: Coverage = {};
  return findPlantedBug(name, options, async (number) => {
    const seed = number * (SEEDS_PER_WORKLOAD + 1);
    const { points: before = 0 } = coverage;
    try {
      await sweep(planted, seed, { coverage });
      return undefined;
    } catch (error) {
      if (!(error instanceof SimulationError)) throw error;
      const { points = 0 } = coverage;
      await sweepPrefix(sound, seed, points - before);
      return { events: points, message: error.message };
    }
  });
}

function checkBug(name: string, bug: PlantedEngine): PlantedEngine {
  argument('the name of the bug', name, text);
  const { planted, sound } = checkOptions(`the bug '${name}'`, bug, BUG);
  checkEngine('planted', planted);
  checkEngine('sound', sound);
  return bug;
}

/** `inner`, with some of its calls replaced. */
export function alteredFileSystem(
  basic: BasicFileSystem,
  replaced: Partial<FileSystem>,
): FileSystem {
  const inner = completeFileSystem(basic);
  return {
    resolve: (path) => inner.resolve(path),
    open: (path, options) => inner.open(path, options),
    rename: (from, to) => inner.rename(from, to),
    link: (existing, added) => inner.link(existing, added),
    remove: (path) => inner.remove(path),
    list: (directory) => inner.list(directory),
    mkdir: (directory) => inner.mkdir(directory),
    lock: (path) => inner.lock(path),
    syncDirectory: (directory) => inner.syncDirectory(directory),
    ...replaced,
  };
}

/** `inner`, with what `replaced` gives for a file in the place of that file's own calls. */
export function alteredFiles(
  inner: BasicFileSystem,
  replaced: (file: File) => Partial<File>,
): FileSystem {
  return alteredFileSystem(inner, {
    open: (path, options) => {
      const file = inner.open(path, options);
      return {
        path,
        read: (position, target) => file.read(position, target),
        write: (position, data) => file.write(position, data),
        truncate: (size) => file.truncate(size),
        preallocate: (size) => file.preallocate(size),
        size: () => file.size(),
        datasync: () => file.datasync(),
        close: () => file.close(),
        ...replaced(file),
      };
    },
  });
}
