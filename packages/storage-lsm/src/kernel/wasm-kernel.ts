/**
 * The kernel in WebAssembly.
 *
 * All stores of a thread share one small instance for single blocks. Each call copies its block in
 * and its result out, so the instance holds no state, and the block cache can be ordinary memory.
 * The copy costs little, because it fetches the block's cache lines in parallel.
 */
import { fromBase64 } from '@ds/internal';
import { viewOf } from '@ds/storage/internal';
import type { BlockBytes } from '../block/block-cache.ts';
import { MAX_EXPANSION } from '../block/snappy.ts';
import { rangeOf, type Words } from '../block/xxhash32.ts';
import { JAVASCRIPT_KERNEL } from './javascript-kernel.ts';
import {
  FOUND,
  type Kernel,
  type LoopJob,
  MAX_SEARCHED_BYTES,
  type Match,
  type SearchResult,
  type TableLoop,
} from './kernel.ts';
import { WASM_CODE } from './wasm-code.ts';
import { type Exports, OVERRUN, PAGE_BYTES, WasmInstance } from './wasm-instance.ts';
import { WasmTableLoops } from './wasm-table-loop.ts';

/** Longer blocks and keys are left to JavaScript. */
const MAX_INPUT_BYTES = 128 * 1024;
const MAX_KEY_BYTES = 16 * 1024;
/** Also more than Snappy makes of the longest input. */
const MAX_OUTPUT_BYTES = MAX_SEARCHED_BYTES * MAX_EXPANSION;
/** The addresses of the buffers. The first page holds the kernel's own data. */
const KEY = PAGE_BYTES;
const INPUT = KEY + MAX_KEY_BYTES + OVERRUN;
const OUTPUT = INPUT + MAX_INPUT_BYTES + OVERRUN;
const MEMORY_BYTES = OUTPUT + MAX_OUTPUT_BYTES + OVERRUN;

/** Smaller jobs, such as those of a simulation, thus allocate no memory for a loop. */
const MIN_LOOP_BYTES = 256 * 1024;

let fastest: Kernel | undefined;

/** Returns the kernel in WebAssembly if the host allows it, and otherwise that in JavaScript. */
export function fastestKernel(): Kernel {
  try {
    fastest ??= new WasmKernel(MIN_LOOP_BYTES);
  } catch {
    // WebAssembly or its SIMD is absent, a policy forbids compiling, or address space is limited.
    fastest = JAVASCRIPT_KERNEL;
  }
  return fastest;
}

export class WasmKernel implements Kernel {
  readonly minLoopBytes: number;
  readonly #exports: Exports;
  readonly #bytes: Uint8Array;
  readonly #words: DataView;
  readonly #match: number;
  readonly #loops: WasmTableLoops;

  constructor(minLoopBytes: number) {
    this.minLoopBytes = minLoopBytes;
    const module = new WebAssembly.Module(fromBase64(WASM_CODE) as Uint8Array<ArrayBuffer>);
    const { exports, bytes, buffer } = new WasmInstance(module, MEMORY_BYTES);
    this.#exports = exports;
    this.#bytes = bytes;
    this.#words = new DataView(buffer);
    this.#match = exports.MATCH.value;
    this.#loops = new WasmTableLoops(module, exports);
  }

  checksum(memory: Words, start: number, end: number, seed: number): number {
    if (end - start > MAX_INPUT_BYTES) return JAVASCRIPT_KERNEL.checksum(memory, start, end, seed);
    this.#bytes.set(rangeOf(memory, start, end), INPUT);
    return this.#exports.checksum(INPUT, end - start, seed) >>> 0;
  }

  compress(input: Words, length: number, output: Words, start: number): number {
    if (length > MAX_INPUT_BYTES) return JAVASCRIPT_KERNEL.compress(input, length, output, start);
    this.#bytes.set(rangeOf(input, 0, length), INPUT);
    const end = this.#exports.compress(INPUT, length, OUTPUT);
    output.bytes.set(viewOf(this.#bytes, OUTPUT, end), start);
    return start + end - OUTPUT;
  }

  decompress(
    input: Words,
    inputStart: number,
    inputEnd: number,
    output: Words,
    start: number,
    end: number,
  ): boolean {
    const inputBytes = inputEnd - inputStart;
    const length = end - start;
    if (inputBytes > MAX_INPUT_BYTES || length > MAX_OUTPUT_BYTES) {
      return JAVASCRIPT_KERNEL.decompress(input, inputStart, inputEnd, output, start, end);
    }
    this.#bytes.set(rangeOf(input, inputStart, inputEnd), INPUT);
    if (this.#exports.decompress(INPUT, inputBytes, OUTPUT, length) === 0) return false;
    output.bytes.set(viewOf(this.#bytes, OUTPUT, OUTPUT + length), start);
    return true;
  }

  search(block: BlockBytes & Words, key: Uint8Array, newest: number, match: Match): SearchResult {
    const { start, length } = block;
    const keyLength = key.length;
    if (keyLength > MAX_KEY_BYTES || length > MAX_SEARCHED_BYTES) {
      return JAVASCRIPT_KERNEL.search(block, key, newest, match);
    }
    const bytes = this.#bytes;
    bytes.set(rangeOf(block, start, start + length), INPUT);
    bytes.set(key, KEY);
    const result = this.#exports.search(INPUT, length, OUTPUT, KEY, keyLength, newest);
    if (result !== FOUND) return result as SearchResult;
    const words = this.#words;
    const lengthAndKind = words.getInt32(this.#match + 12, true);
    match.sequence = words.getFloat64(this.#match, true);
    match.isTombstone = (lengthAndKind & 1) === 1;
    match.valueBytes = bytes;
    match.valueWords = words;
    match.valueStart = words.getInt32(this.#match + 8, true);
    match.valueEnd = match.valueStart + (lengthAndKind >> 2);
    return FOUND;
  }

  tableLoop(job: LoopJob): TableLoop | undefined {
    return this.#loops.begin(job);
  }
}
