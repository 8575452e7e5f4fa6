/**
 * Instantiates the module that is compiled from kernel/, whose files describe these functions.
 *
 * A memory has a fixed size. Growing it would detach its buffer, after which V8 checks every access
 * to a typed array on that thread. Pages that are never touched take no physical memory.
 */

export const PAGE_BYTES: number = 64 * 1024;
/** The room that the kernel needs after each buffer. */
export const OVERRUN = 64;

interface Variable<T = number> {
  readonly value: T;
}

export interface Exports {
  readonly MATCH: Variable;
  checksum(start: number, length: number, seed: number): number;
  compress(input: number, length: number, output: number): number;
  decompress(input: number, inputBytes: number, output: number, length: number): number;
  search(
    stored: number,
    storedBytes: number,
    plain: number,
    key: number,
    keyLength: number,
    newest: number,
  ): number;
  layOut(
    runs: number,
    maxBlockBytes: number,
    openSnapshots: number,
    blockBytes: number,
    isCompressed: number,
  ): number;
  start(): void;
  run(sliceBytes: number, fullBytes: number): number;
  beginTable(): void;
  finishTable(): void;
  readonly inbox: Variable;
  readonly snapshots: Variable;
  readonly liveSources: Variable;
  readonly entriesRead: Variable;
  readonly entriesDropped: Variable;
  readonly entries: Variable;
  readonly tombstones: Variable;
  readonly keyBytes: Variable;
  readonly valueBytes: Variable;
  readonly minSequence: Variable<bigint>;
  readonly maxSequence: Variable<bigint>;
  readonly firstKey: Variable;
  readonly firstLength: Variable;
  readonly lastKey: Variable;
  readonly lastLength: Variable;
}

/** The functions of kernel/host.ts. */
export interface Host {
  nextBlock(source: number): number;
  rejectBlock(source: number): never;
  mayDropTombstone(key: number, length: number, seenByAllSnapshots: number): boolean;
  emit(
    blocks: number,
    blocksEnd: number,
    index: number,
    indexEnd: number,
    hashes: number,
    hashesEnd: number,
  ): void;
}

export class WasmInstance {
  readonly exports: Exports;
  readonly buffer: ArrayBuffer;
  readonly bytes: Uint8Array;
  /** Set while a table loop uses the instance. */
  host: Host | undefined;

  /** @throws {RangeError} if the memory cannot be reserved */
  constructor(module: WebAssembly.Module, memoryBytes: number) {
    const pages = Math.ceil(memoryBytes / PAGE_BYTES);
    const memory = new WebAssembly.Memory({ initial: pages, maximum: pages });
    const host = {
      nextBlock: (source) => this.host!.nextBlock(source),
      rejectBlock: (source) => this.host!.rejectBlock(source),
      mayDropTombstone: (key, length, isSeen) => this.host!.mayDropTombstone(key, length, isSeen),
      emit: (...bounds) => this.host!.emit(...bounds),
    } satisfies Host;
    const { exports } = new WebAssembly.Instance(module, { env: { memory }, host });
    this.exports = exports as unknown as Exports;
    this.buffer = memory.buffer;
    this.bytes = new Uint8Array(this.buffer);
  }
}
