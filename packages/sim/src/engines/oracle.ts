/**
 * Checks the contents of a store: they have to be exactly a prefix of the workload, with at least
 * the promised steps and at most the steps it was given. Reads ranges in both directions, single
 * keys, and all other ways that the engine has. Also checks the errors that it reports.
 */
import { type Entry, type Reader, StorageError } from '@ds/storage';
import type { Engine } from './engine.ts';
import type { FaultKind } from './fault-kinds.ts';
import { COUNTER, type Contents, contentsAfter, text, toText, type Workload } from './workload.ts';

/** The store did what it must never do. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

/** How many steps a store may hold. */
export interface Expected {
  readonly atLeast: number;
  readonly atMost: number;
}

export class Oracle {
  readonly #engine: Engine;
  readonly #workload: Workload;
  readonly #refused: ReadonlySet<number>;

  /** @param refused steps that were refused, and so are nowhere */
  constructor(engine: Engine, workload: Workload, refused: ReadonlySet<number> = new Set()) {
    this.#engine = engine;
    this.#workload = workload;
    this.#refused = refused;
  }

  /**
   * How many steps `reader` holds.
   * @throws {Violation} unless they are a prefix of the workload within what is expected
   */
  prefix(reader: Reader, { atLeast, atMost }: Expected): number {
    const count = stepsIn(reader);
    if (count < atLeast) {
      throw new Violation(`step ${atLeast - 1} was promised, the last is ${count - 1}`);
    }
    if (count > atMost) throw new Violation(`step ${count - 1} was never written`);
    const expected = this.#contentsAfter(count);
    if (expected === undefined) throw new Violation(`no step has the number ${count - 1}`);
    this.#contents(reader, expected, `after ${count} steps`);
    return count;
  }

  /** @throws {Violation} unless `reader` shows exactly what there was after `count` steps */
  exactly(reader: Reader, count: number): void {
    this.prefix(reader, { atLeast: count, atMost: count });
  }

  #contentsAfter(count: number): Contents | undefined {
    const { contents, steps } = this.#workload;
    const [first = count] = [...this.#refused].sort((a, b) => a - b);
    let result = contents[Math.min(first, count)];
    for (let index = first; index < count && result !== undefined; index += 1) {
      if (!this.#refused.has(index)) result = contentsAfter(result, steps[index]!.batch);
    }
    return result;
  }

  #contents(reader: Reader, expected: Contents, when: string): void {
    const entries = [...reader.range()];
    const found = new Map(entries.map(({ key, value }) => [toText(key), toText(value)]));
    for (const key of new Set([...found.keys(), ...expected.keys()])) {
      const wanted = expected.get(key);
      if (found.get(key) !== wanted) {
        const held = found.get(key)?.slice(0, 12);
        throw new Violation(`${when} '${key}' is ${held} and not ${wanted?.slice(0, 12)}`);
      }
      const got = reader.get(text(key));
      if ((got && toText(got)) !== wanted) throw new Violation(`${when} get('${key}') is wrong`);
    }
    this.#order(reader, entries, when);
    const wrong = this.#engine.check?.(reader, entries);
    if (wrong !== undefined) throw new Violation(`${when} ${wrong}`);
  }

  #order(reader: Reader, entries: readonly Entry[], when: string): void {
    const keys = entries.map(({ key }) => toText(key));
    if (keys.join() !== [...new Set(keys)].sort().join()) {
      throw new Violation(`${when} a range is not in order`);
    }
    const reversed = [...reader.range({ reverse: true })].map(({ key }) => toText(key)).reverse();
    if (reversed.join() !== keys.join()) {
      throw new Violation(`${when} a range backwards differs from one forwards`);
    }
  }
}

/**
 * The number of steps that `reader` claims to hold. The rest of the check shows whether it is true.
 */
export function stepsIn(reader: Reader): number {
  const last = reader.get(text(COUNTER));
  return last === undefined ? 0 : Number(toText(last)) + 1;
}

/** Every code an error of a store may have while a disk fails, a process dies or data is lost. */
export function expectStorageError(error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  throw error;
}

/**
 * Damage that the background finds ends writing: then the error says so, with the damage as its
 * cause.
 * @throws {Violation} unless `error` says that there is damage, in which file, and where
 */
export function expectCorruptionReport(error: unknown): void {
  const reported = expectStorageError(error);
  const damage = reported.code === 'STORAGE_FAILED' ? expectStorageError(reported.cause) : reported;
  const { code, path, offset, message } = damage;
  if (code !== 'STORAGE_CORRUPT' && code !== 'STORAGE_FORMAT') {
    throw new Violation(`damage is reported as ${code}: ${message}`, { cause: error });
  }
  if (path === undefined || offset === undefined) {
    throw new Violation(`damage without its place: ${message}`, { cause: error });
  }
}

/** Accepts an error that the fault explains. */
export function expectExplained(error: unknown, { corrupts: damages }: FaultKind): void {
  const { code, message } = expectStorageError(error);
  if (code !== 'STORAGE_CORRUPT' && code !== 'STORAGE_FORMAT') return;
  if (damages) expectCorruptionReport(error);
  else throw new Violation(`damage without cause: ${message}`, { cause: error });
}

/** For steps that must not fail. */
export function unexpected(error: unknown): unknown {
  if (!(error instanceof StorageError)) return error;
  return new Violation(`it fails without cause: ${error.message}`, { cause: error });
}
