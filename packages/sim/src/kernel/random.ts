/**
 * Independent, named RNG streams (forks) derived from one seed.
 *
 * Each consumer has its own fork. An extra random number in one place therefore does not shift the
 * others, and a failing seed keeps reproducing while unrelated code changes.
 *
 * Cost: two generator steps per number. Source: sfc32 (Chris Doty-Humphrey, PractRand, 2010),
 * seeded through the MurmurHash3 finalizer (Austin Appleby, 2011).
 */

import { assertArgument, got } from '@ds/internal';

/** Returns a random number in [0, 1). */
export type Random = () => number;

/** Provides one stream per name. Requesting a name again continues its stream. */
export class Forks {
  readonly #seed: number;
  readonly #streams = new Map<string, Random>();

  /** @throws {RangeError} unless `seed` is a safe integer of 0 or more. */
  constructor(seed: number) {
    if (!Number.isSafeInteger(seed) || seed < 0) {
      throw new RangeError(`seed must be a non-negative integer, ${got(seed)}`);
    }
    this.#seed = seed;
  }

  fork(name: string): Random {
    return this.#streams.getOrInsertComputed(name, () => seededRandom(this.#seed, name));
  }
}

/** @throws {TypeError} unless `random` is a function */
export function checkRandom(random: Random): void {
  assertArgument(
    typeof random === 'function',
    'random must be a function, such as seededRandom(7)',
  );
}

/** Creates an RNG. The same `seed` and `name` give the same sequence on every platform. */
export function seededRandom(seed: number, name = ''): Random {
  assertArgument(typeof seed === 'number', `seed must be a number, ${got(seed)}`);
  assertArgument(typeof name === 'string', 'the name of a stream must be a string');
  let a = mix(seed >>> 0, 0x9e3779b9);
  let b = mix(Math.floor(seed / 2 ** 32) ^ a, 0x85ebca6b);
  let c = b;
  for (let i = 0; i < name.length; i += 1) c = mix(c ^ name.charCodeAt(i), 0xc2b2ae35 + i);
  let counter = 1;
  const next = (): number => {
    const sum = (a + b + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (((c << 21) | (c >>> 11)) + sum) | 0;
    return sum >>> 0;
  };
  for (let i = 0; i < 12; i += 1) next();
  // 53 bits: the high word and 21 bits more.
  return () => (next() * 0x200000 + (next() >>> 11)) / 2 ** 53;
}

function mix(value: number, salt: number): number {
  let h = (value + salt) | 0;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}

/** Returns a random integer from `low` to `high`, inclusive. */
export function drawInteger(random: Random, low: number, high: number): number {
  const areNumbers = typeof low === 'number' && typeof high === 'number';
  assertArgument(
    areNumbers && typeof random === 'function',
    'drawInteger: the arguments must be an RNG and two numbers',
  );
  return low + Math.floor(random() * (high - low + 1));
}

/** Returns a uniformly random element of `choices`. */
export function drawOne<T>(random: Random, choices: readonly T[]): T {
  const areRight = typeof random === 'function' && Array.isArray(choices);
  assertArgument(areRight, 'drawOne: the arguments must be an RNG and an array');
  return choices[Math.floor(random() * choices.length)]!;
}

/** Returns `true` with the given probability. A probability of 0 does not advance the RNG. */
export function drawChance(random: Random, probability: number): boolean {
  return probability > 0 && random() < probability;
}

/** @throws {RangeError} unless `probability` lies in [0, 1]. */
export function checkProbability(what: string, probability: number): void {
  if (!(typeof probability === 'number' && probability >= 0 && probability <= 1)) {
    throw new RangeError(`${what} must be a probability from 0 to 1, ${got(probability)}`);
  }
}

/** Returns a uniformly shuffled copy (Fisher-Yates). */
export function shuffled<T>(random: Random, items: readonly T[]): T[] {
  const order = [...items];
  for (let i = order.length - 1; i > 0; i -= 1) {
    const j = drawInteger(random, 0, i);
    [order[i], order[j]] = [order[j]!, order[i]!];
  }
  return order;
}
