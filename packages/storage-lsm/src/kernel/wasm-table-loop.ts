/**
 * Runs the loop of a flush or compaction in WebAssembly. JavaScript passes whole blocks in and out.
 *
 * A loop keeps its state between slices, so each has an instance of its own, whose buffers are sized
 * for the worst that its blocks could contain. It normally touches a few hundred KiB of them.
 */
import { isErrorOf } from '@ds/internal';
import type { EncodedBlocks, EntrySummary, LoopJob, TableLoop } from './kernel.ts';
import { type Exports, type Host, WasmInstance } from './wasm-instance.ts';

const MIB = 1024 * 1024;
/** Enough for the default block size and some 35 sorted runs. Only such instances are reused. */
const USUAL_MEMORY_BYTES = 4 * MIB;
const MAX_MEMORY_BYTES = 32 * MIB;
/** A store has at most a flush and a compaction in progress. */
const MAX_SPARES = 2;

export class WasmTableLoops {
  readonly #module: WebAssembly.Module;
  /** Of an instance that runs no loop, for measuring layouts. */
  readonly #idle: Exports;
  readonly #spares: WasmInstance[] = [];

  constructor(module: WebAssembly.Module, idle: Exports) {
    this.#module = module;
    this.#idle = idle;
  }

  begin(job: LoopJob): TableLoop | undefined {
    if (job.maxBlockBytes > MAX_MEMORY_BYTES) return undefined;
    const neededBytes = layOut(this.#idle, job);
    if (neededBytes > MAX_MEMORY_BYTES) return undefined;
    const isUsual = neededBytes <= USUAL_MEMORY_BYTES;
    const spare = isUsual ? this.#spares.pop() : undefined;
    const instance = spare ?? this.#instantiate(Math.max(neededBytes, USUAL_MEMORY_BYTES));
    if (instance === undefined) return undefined;
    return new WasmTableLoop(instance, job, () => {
      if (isUsual && this.#spares.length < MAX_SPARES) this.#spares.push(instance);
    });
  }

  #instantiate(memoryBytes: number): WasmInstance | undefined {
    try {
      return new WasmInstance(this.#module, memoryBytes);
    } catch (error) {
      // Each memory reserves gigabytes of address space, which `ulimit -v` may refuse.
      if (isErrorOf(error, RangeError)) return undefined;
      throw error;
    }
  }
}

function layOut(exports: Exports, job: LoopJob): number {
  const { sources, maxBlockBytes, snapshots, blockBytes, compresses } = job;
  return exports.layOut(sources.length, maxBlockBytes, snapshots.length, blockBytes, +compresses);
}

class WasmTableLoop implements TableLoop, Host {
  readonly #instance: WasmInstance;
  readonly #job: LoopJob;
  readonly #onRelease: () => void;
  readonly #inbox: number;
  #hasStarted = false;
  #add: ((encoded: EncodedBlocks) => void) | undefined;

  constructor(instance: WasmInstance, job: LoopJob, onRelease: () => void) {
    const { exports, buffer } = instance;
    this.#instance = instance;
    this.#job = job;
    this.#onRelease = onRelease;
    instance.host = this;
    layOut(exports, job);
    this.#inbox = exports.inbox.value;
    new Float64Array(buffer, exports.snapshots.value, job.snapshots.length).set(job.snapshots);
  }

  get isDone(): boolean {
    return this.#hasStarted && this.#instance.exports.liveSources.value === 0;
  }

  get entriesRead(): number {
    return this.#instance.exports.entriesRead.value;
  }

  get entriesDropped(): number {
    return this.#instance.exports.entriesDropped.value;
  }

  run(sliceBytes: number, fullBytes: number, add: (encoded: EncodedBlocks) => void): boolean {
    const { exports } = this.#instance;
    this.#add = add;
    if (!this.#hasStarted) exports.start();
    this.#hasStarted = true;
    return exports.run(sliceBytes, fullBytes) !== 0;
  }

  finishTable(add: (encoded: EncodedBlocks) => void): EntrySummary | undefined {
    const { exports, bytes } = this.#instance;
    if (exports.entries.value === 0) return undefined;
    this.#add = add;
    exports.finishTable();
    const first = exports.firstKey.value;
    const last = exports.lastKey.value;
    const summary = {
      smallest: bytes.slice(first, first + exports.firstLength.value),
      largest: bytes.slice(last, last + exports.lastLength.value),
      tombstones: exports.tombstones.value,
      keyBytes: exports.keyBytes.value,
      valueBytes: exports.valueBytes.value,
      minSequence: Number(exports.minSequence.value),
      maxSequence: Number(exports.maxSequence.value),
    };
    exports.beginTable();
    return summary;
  }

  release(): void {
    this.#instance.host = undefined;
    this.#onRelease();
  }

  nextBlock(source: number): number {
    return this.#job.sources[source]!.next(this.#instance.bytes, this.#inbox);
  }

  rejectBlock(source: number): never {
    throw this.#job.sources[source]!.corruption();
  }

  mayDropTombstone(key: number, length: number, seenByAllSnapshots: number): boolean {
    const bytes = new Uint8Array(this.#instance.buffer, key, length);
    return this.#job.mayDropTombstone(bytes, seenByAllSnapshots !== 0);
  }

  emit(
    blocks: number,
    blocksEnd: number,
    index: number,
    indexEnd: number,
    hashes: number,
    hashesEnd: number,
  ): void {
    const { bytes, buffer } = this.#instance;
    this.#add!({
      blocks: bytes.subarray(blocks, blocksEnd),
      index: bytes.subarray(index, indexEnd),
      hashes: new Uint32Array(buffer, hashes, (hashesEnd - hashes) / 4),
    });
  }
}
