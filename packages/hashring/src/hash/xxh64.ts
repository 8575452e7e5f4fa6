/** XXH64 by Yann Collet, after the specification of xxHash 0.1.1. */
import { byteLength, bytesOf, type Key } from './key.ts';
import { add, multiply, rotate, toBigInt } from './uint64.ts';

/** Each prime as `[low, high]` words. */
const PRIME1 = [0x85ebca87, 0x9e3779b1] as const;
const PRIME2 = [0x27d4eb4f, 0xc2b2ae3d] as const;
const PRIME3 = [0x9e3779f9, 0x165667b1] as const;
const PRIME4 = [0xc2b2ae63, 0x85ebca77] as const;
const PRIME5 = [0x165667c5, 0x27d4eb2f] as const;

/** Offsets in `state`: the hash, a scratch lane, and the four accumulators. */
const HASH = 0;
const LANE = 2;
const LANES = [4, 6, 8, 10] as const;
const state = new Uint32Array(12);

/** The 64-bit xxHash. {@link xxh64Halves} avoids allocating the bigint. */
export function xxh64(key: Key, seed = 0): bigint {
  return toBigInt(xxh64Halves(key, seed), HASH);
}

/** {@link xxh64} as `[low, high]` words, in a shared array that the next call overwrites. */
export function xxh64Halves(key: Key, seed = 0): Uint32Array {
  const bytes = bytesOf(key, seed);
  const length = byteLength;
  const striped = length >= 32 ? length & ~31 : 0;
  if (striped > 0) {
    startLanes(seed);
    hashStripes(bytes, 0, striped);
  }
  return finish(bytes, striped, length, length, seed);
}

/** {@link xxh64} with the seed 0, of bytes that arrive in parts. It keeps fewer than 32 of them. */
export class IncrementalXxh64 {
  readonly #state: Uint32Array;
  /** The bytes after the last whole stripe. */
  readonly #rest = new Uint8Array(32);
  #length = 0;

  constructor() {
    startLanes(0);
    this.#state = state.slice();
  }

  /** Appends bytes. */
  update(bytes: Uint8Array): void {
    if (!(bytes instanceof Uint8Array)) throw new TypeError('update: bytes must be a Uint8Array');
    const kept = this.#length % 32;
    this.#length += bytes.length;
    this.#rest.set(bytes.subarray(0, 32 - kept), kept);
    if (kept + bytes.length < 32) return;
    const end = bytes.length - (this.#length % 32);
    state.set(this.#state);
    hashStripes(this.#rest, 0, 32);
    hashStripes(bytes, 32 - kept, end);
    this.#state.set(state);
    this.#rest.set(bytes.subarray(end));
  }

  /** The hash of all bytes so far. */
  digest(): bigint {
    state.set(this.#state);
    return toBigInt(finish(this.#rest, 0, this.#length % 32, this.#length, 0), HASH);
  }
}

/** Mixes the lanes, and the bytes after the last stripe, of an input with `length` bytes. */
function finish(
  bytes: Uint8Array,
  start: number,
  end: number,
  length: number,
  seed: number,
): Uint32Array {
  if (length >= 32) mergeLanes();
  else {
    set(HASH, seed, 0);
    add(state, HASH, ...PRIME5);
  }
  add(state, HASH, length >>> 0, Math.floor(length / 2 ** 32));
  let at = start;
  for (; at + 8 <= end; at += 8) {
    set(LANE, 0, 0);
    round(LANE, bytes, at);
    xor(state[LANE]!, state[LANE + 1]!);
    rotate(state, HASH, 27);
    multiply(state, HASH, ...PRIME1);
    add(state, HASH, ...PRIME4);
  }
  if (at + 4 <= end) {
    set(LANE, wordAt(bytes, at), 0);
    multiply(state, LANE, ...PRIME1);
    xor(state[LANE]!, state[LANE + 1]!);
    rotate(state, HASH, 23);
    multiply(state, HASH, ...PRIME2);
    add(state, HASH, ...PRIME3);
    at += 4;
  }
  for (; at < end; at += 1) {
    set(LANE, bytes[at]!, 0);
    multiply(state, LANE, ...PRIME5);
    xor(state[LANE]!, state[LANE + 1]!);
    rotate(state, HASH, 11);
    multiply(state, HASH, ...PRIME1);
  }
  xor(state[HASH + 1]! >>> 1, 0); // hash >> 33
  multiply(state, HASH, ...PRIME2);
  xor((state[HASH]! >>> 29) | (state[HASH + 1]! << 3), state[HASH + 1]! >>> 29); // hash >> 29
  multiply(state, HASH, ...PRIME3);
  xor(state[HASH + 1]!, 0); // hash >> 32
  return state;
}

function startLanes(seed: number): void {
  for (const lane of LANES) set(lane, seed, 0);
  const [first, second, , last] = LANES;
  add(state, first, ...PRIME1);
  add(state, first, ...PRIME2);
  add(state, second, ...PRIME2);
  // Subtracts the first prime by adding its two's complement.
  add(state, last, ~PRIME1[0] >>> 0, ~PRIME1[1] >>> 0);
  add(state, last, 1, 0);
}

function hashStripes(bytes: Uint8Array, start: number, end: number): void {
  for (let at = start; at < end; at += 32) {
    for (let i = 0; i < 4; i += 1) round(LANES[i]!, bytes, at + 8 * i);
  }
}

function mergeLanes(): void {
  set(HASH, 0, 0);
  for (let i = 0; i < 4; i += 1) {
    set(LANE, state[LANES[i]!]!, state[LANES[i]! + 1]!);
    rotate(state, LANE, [1, 7, 12, 18][i]!);
    add(state, HASH, state[LANE]!, state[LANE + 1]!);
  }
  for (const lane of LANES) {
    multiply(state, lane, ...PRIME2);
    rotate(state, lane, 31);
    multiply(state, lane, ...PRIME1);
    xor(state[lane]!, state[lane + 1]!);
    multiply(state, HASH, ...PRIME1);
    add(state, HASH, ...PRIME4);
  }
}

/** Mixes eight input bytes into an accumulator. */
function round(lane: number, bytes: Uint8Array, at: number): void {
  const low = state[lane]!;
  const high = state[lane + 1]!;
  set(lane, wordAt(bytes, at), wordAt(bytes, at + 4));
  multiply(state, lane, ...PRIME2);
  add(state, lane, low, high);
  rotate(state, lane, 31);
  multiply(state, lane, ...PRIME1);
}

function set(at: number, low: number, high: number): void {
  state[at] = low;
  state[at + 1] = high;
}

function xor(low: number, high: number): void {
  state[HASH]! ^= low;
  state[HASH + 1]! ^= high;
}

function wordAt(bytes: Uint8Array, at: number): number {
  const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
  return word >>> 0;
}
