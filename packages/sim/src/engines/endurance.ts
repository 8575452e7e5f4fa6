/**
 * One store over a long life: it holds as much data as its options are made for, is opened again
 * and again with other options, and must not grow with its history.
 *
 * The same keys are written, deleted and written again all the time, so the data stay about as
 * large as they are. So its size on disk, its memory, its open files and the bytes it reads to open
 * have to stay about the same, too. Time is not measured: it depends more on the machine.
 *
 * Cost: a few microseconds for each operation, and a scan of everything at the end of each life.
 */
import {
  name as aName,
  callable,
  checkOptions,
  type Fields,
  integer,
  object,
  recordOf,
  required,
  signal,
} from '@ds/internal';
import type { File, FileSystem, KeyValueStore, Operation } from '@ds/storage';
import { SimulationError } from '../errors.ts';
import { drawInteger, type Random, seededRandom } from '../kernel/random.ts';
import { Violation } from './oracle.ts';
import { alteredFileSystem } from './planted.ts';
import { checkedStore } from './validators.ts';

export interface EnduranceOptions {
  readonly seed: number;
  /** Where the store is to live: `directory` has to be empty or absent. */
  readonly fileSystem: FileSystem;
  readonly directory: string;
  /** Opens it for the next of its lives, the first being 0, with options that differ each time. */
  open(fileSystem: FileSystem, life: number): Promise<KeyValueStore>;
  /** How often it is opened. @default 12 */
  readonly lives?: number;
  /** How many keys there are; values have 100 bytes on average. @default 50000 */
  readonly keys?: number;
  /** Operations in each life. @default 100000 */
  readonly operations?: number;
  /** What else must not grow, looked at when the store has been closed, such as memory in use. */
  readonly watched?: Readonly<Record<string, () => number>>;
  readonly signal?: AbortSignal;
}

/** What was measured, by name, a figure for each life. */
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
 * The last third of the lives may need this many times as much as the second third, plus some
 * bytes.
 */
const TOLERATED_GROWTH = 1.25;
const TOLERATED_BYTES = 4 * 1024 * 1024;
/** With fewer lives there is nothing to compare. */
const MIN_LIVES = 6;

/**
 * Resolves with what was measured.
 * @throws {SimulationError} `SIM_ENGINE_BROKEN` when data are wrong, or something grows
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
    const message = cause instanceof Error ? cause.message : String(cause);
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

/** Measures what the store does to the disk: it lies between the two. */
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
    const open: FileSystem['open'] = (path, options) => this.#watched(inner.open(path, options));
    this.fileSystem = alteredFileSystem(inner, { clock, memoryBytes, open });
  }

  bytesOnDisk(): number {
    let sum = 0;
    for (const name of this.#inner.list(this.#directory)) {
      // What the lock keeps there may be a directory.
      if (name.includes('lock')) continue;
      const file = this.#inner.open(`${this.#directory}/${name}`, { mode: 'read' });
      sum += file.size();
      file.close();
    }
    return sum;
  }

  #watched(file: File): File {
    let isOpen = true;
    this.openFiles += 1;
    return {
      path: file.path,
      read: (position, target) => {
        const read = file.read(position, target);
        this.bytesRead += read;
        return read;
      },
      write: (position, data) => file.write(position, data),
      truncate: (size) => file.truncate(size),
      preallocate: (size) => file.preallocate(size),
      size: () => file.size(),
      datasync: () => file.datasync(),
      close: () => {
        if (isOpen) this.openFiles -= 1;
        isOpen = false;
        file.close();
      },
    };
  }
}

/** What the store has to hold: for each key the operation that wrote it last; 0 for none. */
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
      const found = Number(String.fromCharCode(...key));
      if (found !== next) throw new Violation(`key ${found} instead of ${next}`);
      const expected = valueBy(this.#writtenBy[next]!);
      if (value.length !== expected.length || value[0] !== expected[0]) {
        throw new Violation(`key ${next} has another value than was written last`);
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
  const digits = String(index).padStart(10, '0');
  return Uint8Array.from(digits, (digit) => digit.charCodeAt(0));
}

/** Its length and its bytes tell which operation wrote it, nearly always. */
function valueBy(operation: number): Uint8Array {
  return new Uint8Array((operation * 7919) % MAX_VALUE_BYTES).fill(operation % 251);
}
