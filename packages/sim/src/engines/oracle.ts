/**
 * Decides whether a store's contents are correct after a fault. They must be the result of the
 * workload's first n steps, where n includes every acknowledged step and no step that was never
 * issued.
 *
 * The contents are read by forward scan, reverse scan, point lookup and the engine's own `check`.
 * This module also validates the errors that a store reports.
 */

import { messageOf } from '@ds/internal';
import { type Entry, type Reader, StorageError } from '@ds/storage';
import { SimulationError } from '../errors.ts';
import { takeTurn } from '../kernel/scheduler.ts';
import type { Engine } from './engine.ts';
import type { FaultKind } from './fault-kinds.ts';
import { COUNTER, type Contents, contentsAfter, text, toText, type Workload } from './workload.ts';

/** The store violated one of its guarantees. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

/** Bounds on the number of workload steps that a store may contain. */
export interface Expected {
  readonly atLeast: number;
  readonly atMost: number;
}

export class Oracle {
  readonly #engine: Engine;
  readonly #workload: Workload;
  readonly #refused: ReadonlySet<number>;

  /** @param refused steps that the store rejected, which must not be visible */
  constructor(engine: Engine, workload: Workload, refused: ReadonlySet<number> = new Set()) {
    this.#engine = engine;
    this.#workload = workload;
    this.#refused = refused;
  }

  /**
   * Returns how many steps of the workload `reader` contains.
   *
   * @throws {Violation} unless its contents are the result of the first n steps, with n from
   * `atLeast` to `atMost`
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

  /** @throws {Violation} unless `reader` holds exactly the state after `count` steps */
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

/** Returns the step count stored in the counter key. The caller verifies the other keys. */
export function stepsIn(reader: Reader): number {
  const last = reader.get(text(COUNTER));
  return last === undefined ? 0 : Number(toText(last)) + 1;
}

/** Returns `error` if it is a `StorageError`, the only type allowed under faults; else rethrows. */
export function expectStorageError(error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  throw error;
}

/**
 * Checks a corruption report. Corruption found by background work fails the store, and is then the
 * `cause` of a `STORAGE_FAILED` error.
 * @throws {Violation} unless `error` reports corruption with a file and an offset
 */
export function expectCorruptionReport(error: unknown): void {
  const reported = expectStorageError(error);
  const damage = reported.code === 'STORAGE_FAILED' ? expectStorageError(reported.cause) : reported;
  const { code, path, offset, message } = damage;
  if (code !== 'STORAGE_CORRUPT' && code !== 'STORAGE_FORMAT') {
    throw new Violation(`corruption is reported as ${code}: ${message}`, { cause: error });
  }
  if (path === undefined || offset === undefined) {
    throw new Violation(`corruption is reported without file and offset: ${message}`, {
      cause: error,
    });
  }
}

/** Accepts an error only if the injected fault can explain it. */
export function expectExplained(error: unknown, { corrupts: damages }: FaultKind): void {
  const { code, message } = expectStorageError(error);
  if (code !== 'STORAGE_CORRUPT' && code !== 'STORAGE_FORMAT') return;
  if (damages) expectCorruptionReport(error);
  else
    throw new Violation(`corruption is reported although none was injected: ${message}`, {
      cause: error,
    });
}

/** Wraps a storage error from a step that must not fail in a {@link Violation}. */
export function unexpected(error: unknown): unknown {
  if (!(error instanceof StorageError)) return error;
  return new Violation(`the store failed unexpectedly: ${error.message}`, { cause: error });
}

/**
 * Runs the test of one fault point, and yields to the event loop once.
 * @throws {SimulationError} `SIM_ENGINE_BROKEN` if the test rejects or never settles; the message
 *   ends with the point
 */
export async function checkAtPoint<P extends { readonly seed: number }, R>(
  point: P,
  run: (point: P) => Promise<R>,
): Promise<R> {
  // Engines use no timers, so a promise still pending after all microtasks is deadlocked.
  const over = takeTurn();
  const stuck = over.then(() => {
    throw new Violation('deadlock: the store never settled');
  });
  try {
    return await Promise.race([run(point), stuck]);
  } catch (cause) {
    const reason = messageOf(cause);
    const message = `${reason} at ${JSON.stringify(point)}`;
    throw new SimulationError('SIM_ENGINE_BROKEN', message, { seed: point.seed, cause });
  } finally {
    await over;
  }
}
