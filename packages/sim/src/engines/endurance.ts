/**
 * Endurance test: reopens one realistically sized store many times with varying options, and checks
 * that its resource use does not grow with its history.
 *
 * The workload keeps overwriting and deleting the same keys, so the live data size is stable. Disk
 * usage, memory, open files and bytes read on open must therefore stay stable too. Time is not
 * measured, because it depends on the host. A "life" is one cycle from open to close.
 *
 * Cost: a few microseconds per operation, and a full scan at the start and end of each life.
 */
import {
  name as aName,
  callable,
  checkOptions,
  type Fields,
  integer,
  messageOf,
  object,
  recordOf,
  required,
  signal,
} from '@ds/internal';
import type { File, FileSystem, KeyValueStore, Operation } from '@ds/storage';
import { SimulationError } from '../errors.ts';
import { drawInteger, type Random, seededRandom } from '../kernel/random.ts';
import { Violation } from './oracle.ts';
import { alteredFileSystem, alteredFiles } from './planted.ts';
import { checkedStore } from './validators.ts';
import { text, toText } from './workload.ts';

/** The options of {@link runEndurance}. */
export interface EnduranceOptions {
  /** Seed of the workload. */
  readonly seed: number;
  /** The file system that holds the store. */
  readonly fileSystem: FileSystem;
  /** Location of the store. It must be empty or absent. */
  readonly directory: string;
  /** Opens the store for the given life, counted from 0. Use different options each time. */
  open(fileSystem: FileSystem, life: number): Promise<KeyValueStore>;
  /**
   * Number of times the store is opened. Growth is checked from 6.
   * @default 12
   */
  readonly lives?: number;
  /** Number of keys. Values average 100 bytes. @default 50000 */
  readonly keys?: number;
  /** Operations in each life. @default 100000 */
  readonly operations?: number;
  /** Further gauges that must not grow, such as memory use. Sampled after each close. */
  readonly watched?: Readonly<Record<string, () => number>>;
  /** Aborts the call, which rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** The measurements by name, with one value per life. */
export type EnduranceFigures = Readonly<Record<string, readonly number[]>>;

const OPTIONS: Fields<EnduranceOptions> = {
  seed: required(integer(0)),
  fileSystem: required(object<FileSystem>('a FileSystem', 'open', 'list')),
  directory: required(aName),
  open: required(callable),
  lives: integer(1, 100_000),
  keys: integer(1, 100_000_000),
  operations: integer(1),
  watched: recordOf(callable),
  signal,
};

const OPERATIONS_PER_BATCH = 100;
const MAX_VALUE_BYTES = 200;
const LONGEST_RANGE = 500;
/**
 * How much a measured resource may grow before it counts as a leak. Its peak in the last third of
 * the open-close cycles may be this factor times its peak in the middle third. A resource that is
 * measured in bytes may grow by `TOLERATED_BYTES` more.
 */
const TOLERATED_GROWTH = 1.25;
const TOLERATED_BYTES = 4 * 1024 * 1024;
/** Growth is checked only if there are at least this many lives. */
const MIN_LIVES = 6;

/**
 * Runs the endurance test and resolves with the measurements.
 * @throws {SimulationError} `SIM_ENGINE_BROKEN` if data is wrong or a gauge grows
 */
export async function runEndurance(options: EnduranceOptions): Promise<EnduranceFigures> {
  const given = checkOptions('runEndurance', options, OPTIONS);
  const { seed, lives = 12, watched = {}, directory } = given;
  const meter = new Meter(given.fileSystem, directory);
  const contents = new Contents(seed, given);
  const figures: Record<string, number[]> = {};
  try {
    for (let life = 0; life < lives; life += 1) {
      given.signal?.throwIfAborted();
      const store = checkedStore(await given.open(meter.fileSystem, life));
      const bytesReadToOpen = meter.bytesRead;
      contents.check(store);
      await contents.change(store);
      contents.check(store);
      await store.close();
      const measured = {
        bytesReadToOpen,
        bytesOnDisk: meter.bytesOnDisk(),
        files: meter.openFiles,
      };
      for (const [name, look] of Object.entries(watched))
        Object.assign(measured, { [name]: look() });
      for (const [name, value] of Object.entries(measured)) (figures[name] ??= []).push(value);
      meter.bytesRead = 0;
    }
    for (const [name, values] of Object.entries(figures)) expectNoGrowth(name, values);
    return figures;
  } catch (cause) {
    if (given.signal?.aborted) throw cause;
    const message = messageOf(cause);
    throw new SimulationError('SIM_ENGINE_BROKEN', message, { seed, cause });
  }
}

function expectNoGrowth(name: string, values: readonly number[]): void {
  if (values.length < MIN_LIVES) return;
  const third = Math.floor(values.length / 3);
  const before = Math.max(...values.slice(third, 2 * third));
  const after = Math.max(...values.slice(-third));
  const slack = /bytes/i.test(name) ? TOLERATED_BYTES : 0;
  if (after <= before * TOLERATED_GROWTH + slack) return;
  throw new Violation(`${name} grows from life to life: ${values.join(', ')}`);
}

/** Wraps the store's file system to measure bytes read, disk usage and open files. */
class Meter {
  readonly fileSystem: FileSystem;
  readonly #inner: FileSystem;
  readonly #directory: string;
  bytesRead = 0;
  openFiles = 0;

  constructor(inner: FileSystem, directory: string) {
    this.#inner = inner;
    this.#directory = directory;
    const { clock, memoryBytes } = inner;
    const { open } = alteredFiles(inner, (file) => this.#watched(file));
    this.fileSystem = alteredFileSystem(inner, { clock, memoryBytes, open });
  }

  bytesOnDisk(): number {
    let sum = 0;
    for (const name of this.#inner.list(this.#directory)) {
      // Skip lock entries, which may be directories.
      if (name.includes('lock')) continue;
      const file = this.#inner.open(`${this.#directory}/${name}`, { mode: 'read' });
      sum += file.size();
      file.close();
    }
    return sum;
  }

  #watched(file: File): Partial<File> {
    let isOpen = true;
    this.openFiles += 1;
    return {
      path: file.path,
      read: (position, target) => {
        const read = file.read(position, target);
        this.bytesRead += read;
        return read;
      },
      close: () => {
        if (isOpen) this.openFiles -= 1;
        isOpen = false;
        file.close();
      },
    };
  }
}

/** The expected contents: for each key, the number of its last write, or 0 if it is absent. */
class Contents {
  readonly #random: Random;
  readonly #writtenBy: Uint32Array;
  readonly #operations: number;
  #count = 0;

  constructor(seed: number, { keys = 50_000, operations = 100_000 }: EnduranceOptions) {
    this.#random = seededRandom(seed, 'long life');
    this.#writtenBy = new Uint32Array(keys);
    this.#operations = operations;
  }

  async change(store: KeyValueStore): Promise<void> {
    for (let left = this.#operations; left > 0; left -= OPERATIONS_PER_BATCH) {
      const batch = Array.from({ length: OPERATIONS_PER_BATCH }, () => this.#draw());
      await store.write(batch, { durable: this.#random() < 0.02 });
    }
  }

  /** @throws {Violation} */
  check(store: KeyValueStore): void {
    let next = 0;
    const skipAbsent = (): void => {
      while (next < this.#writtenBy.length && this.#writtenBy[next] === 0) next += 1;
    };
    skipAbsent();
    for (const { key, value } of store.range({ views: true })) {
      const found = Number(toText(key));
      if (found !== next) throw new Violation(`key ${found} instead of ${next}`);
      if (!isValueBy(this.#writtenBy[next]!, value)) {
        throw new Violation(`key ${next} does not have the value that was written last`);
      }
      next += 1;
      skipAbsent();
    }
    if (next < this.#writtenBy.length) throw new Violation(`key ${next} is missing`);
  }

  #draw(): Operation {
    const writtenBy = this.#writtenBy;
    const at = drawInteger(this.#random, 0, writtenBy.length - 1);
    const kind = this.#random();
    this.#count += 1;
    if (kind < 0.0005) {
      const end = Math.min(writtenBy.length, at + LONGEST_RANGE);
      writtenBy.fill(0, at, end);
      return { type: 'deleteRange', gte: keyOf(at), lt: keyOf(end) };
    }
    if (kind < 0.2) {
      writtenBy[at] = 0;
      return { type: 'delete', key: keyOf(at) };
    }
    writtenBy[at] = this.#count;
    return { type: 'put', key: keyOf(at), value: valueBy(this.#count) };
  }
}

function keyOf(index: number): Uint8Array {
  return text(String(index).padStart(10, '0'));
}

/** Derives a value whose length and bytes almost always identify the operation that wrote it. */
function valueBy(operation: number): Uint8Array {
  return new Uint8Array(lengthBy(operation)).fill(byteBy(operation));
}

function isValueBy(operation: number, value: Uint8Array): boolean {
  if (value.length !== lengthBy(operation)) return false;
  return value.length === 0 || value[0] === byteBy(operation);
}

function lengthBy(operation: number): number {
  return (operation * 7919) % MAX_VALUE_BYTES;
}

function byteBy(operation: number): number {
  return operation % 251;
}
