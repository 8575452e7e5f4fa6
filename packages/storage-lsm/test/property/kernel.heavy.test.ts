/** The kernels in WebAssembly and in JavaScript agree on valid input, and on damaged blocks. */
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { StorageError } from '@ds/storage';
import { Memtable, readWholeFile, setU32 } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it, vi } from 'vitest';
import { SNAPPY } from '../../src/block/block-codec.ts';
import { maxCompressedBytes } from '../../src/block/snappy.ts';
import { inWords, xxhash32 } from '../../src/block/xxhash32.ts';
import { runCompactionJob } from '../../src/compaction/compaction-job.ts';
import { tableName } from '../../src/files/file-names.ts';
import { JAVASCRIPT_KERNEL } from '../../src/kernel/javascript-kernel.ts';
import type { Kernel } from '../../src/kernel/kernel.ts';
import { fastestKernel, WasmKernel } from '../../src/kernel/wasm-kernel.ts';
import { resolveOptions } from '../../src/options.ts';
import { RunCursor } from '../../src/table/run-cursor.ts';
import { TableLookup } from '../../src/table/table.ts';
import { TableSet } from '../../src/table/table-cache.ts';
import type { TableFacts, TableFile } from '../../src/table/table-file.ts';
import { flushMemtable } from '../../src/write/flush.ts';
import { text } from '../text.ts';

const SCALE = Math.max(1, 10 * Number(process.env.DS_SEEDS ?? 0));
const seeds = (count: number): number[] =>
  Array.from({ length: count * SCALE }, (_, i) => Number(process.env.DS_FIRST_SEED ?? 0) + i + 1);

const WASM = new WasmKernel(0);
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fileOf = (facts: TableFacts): TableFile => ({ facts, versions: 0, open: undefined });

/** Runs, repeats and noise, in a mix that the seed decides. */
function drawBytes(random: () => number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  const noise = drawOne(random, [0.05, 0.5, 1]);
  for (let at = 0; at < length;) {
    const offset =
      random() < noise ? 0 : drawInteger(random, 0, Math.min(at, 2 ** (random() * 17)) | 0);
    const end = Math.min(length, at + drawInteger(random, 1, 90));
    for (; at < end; at += 1) bytes[at] = offset === 0 ? random() * 256 : bytes[at - offset]!;
  }
  return bytes;
}

/** Flushes, merges and reads the tables of one seed with one kernel. */
class Trial {
  readonly fileSystem = new MemoryFileSystem();
  readonly keys: Uint8Array[];
  readonly tables: TableFacts[] = [];
  readonly #random: () => number;
  readonly #options;
  readonly #snapshots: number[];
  #sequence: number;

  constructor(seed: number, kernel: Kernel) {
    const random = seededRandom(seed);
    this.#random = random;
    this.fileSystem.mkdir('d');
    const given = {
      directory: 'd',
      fileSystem: this.fileSystem,
      blockBytes: drawOne(random, [64, 255, 512, 2048]),
      compression: random() < 0.75 ? SNAPPY : undefined,
      mergeSliceBytes: drawOne(random, [1024, 1 << 20]),
      tableBytes: drawOne(random, [1024, 8192, 1 << 20]),
    };
    this.#options = { ...resolveOptions(given), kernel, storeId: 7 };
    const prefix = 'p'.repeat(drawOne(random, [0, 14, 200]));
    this.keys = Array.from({ length: drawOne(random, [3, 150]) }, () =>
      text(prefix + drawInteger(random, 0, 36 ** drawInteger(random, 1, 4)).toString(36)),
    );
    this.#sequence = drawOne(random, [1, 2 ** 31 - 50, 2 ** 52]);
    this.#snapshots = [40, 41, 300].slice(drawInteger(random, 0, 3)).map((n) => this.#sequence + n);
  }

  async flush(entries: number, maxValueBytes: number): Promise<void> {
    const random = this.#random;
    const memtable = new Memtable(this.#sequence, 4096);
    for (let i = 0; i < entries; i += 1) {
      const length = drawInteger(random, 0, random() < 0.02 ? maxValueBytes : 120);
      const value = random() < 0.15 ? undefined : drawBytes(random, length);
      memtable.insert(this.#sequence++, drawOne(random, this.keys), value);
    }
    const number = this.tables.length + 1;
    const context = { options: this.#options, snapshots: this.#snapshots };
    this.tables.push((await flushMemtable(memtable, { ...context, newFileNumber: () => number }))!);
  }

  /** Returns the metadata and the bytes of the output, and the progress after each slice. */
  async merge(id: number): Promise<unknown> {
    const { fileSystem, blockBytes, compression, tableBytes } = this.#options;
    const shape = { storeId: 7, blockBytes, bloomBitsPerKey: 10, codec: compression?.id ?? 0 };
    const job = { id, directory: 'd', level: 0, inputs: this.tables, below: [], shape, tableBytes };
    const beneath = [{ smallest: text('a'), largest: text('k'), openEnd: false }];
    const progress: number[] = [];
    const written = await runCompactionJob(
      { ...job, beneath, snapshots: this.#snapshots, maxTables: 6, codecIds: [] },
      {
        fileSystem,
        tables: this.open(),
        sliceBytes: this.#options.mergeSliceBytes,
        codecs: [],
        fileOf,
        onSlice: async (entriesRead) => progress.push(entriesRead) > 0,
      },
    );
    return { written, progress, files: written!.tables.map((facts) => hex(this.bytesOf(facts))) };
  }

  open(): TableSet {
    return new TableSet(this.#options);
  }

  bytesOf({ number }: TableFacts): Uint8Array {
    return readWholeFile(this.fileSystem, `d/${tableName(number)}`);
  }

  /** Changes a few bytes of one block of the first table, and gives it a matching checksum. */
  forge(intact: Uint8Array): void {
    const random = this.#random;
    const table = this.open().openOnce(this.tables[0]!);
    const block = drawInteger(random, 0, table.blockCount - 1);
    const [start, end] = [table.blockOffset(block), table.blockOffset(block + 1) - 5];
    const bytes = intact.slice();
    for (let changes = drawInteger(random, 1, 3); changes > 0; changes -= 1) {
      const near = drawOne(random, [start, end - 12, drawInteger(random, start, end)]);
      const at = Math.max(start, Math.min(end - 1, near + drawInteger(random, 0, 11)));
      const byte = drawOne(random, [0, 0x80, 0xff, bytes[at]! + 1, random() * 256]);
      bytes.fill(byte, at, Math.min(end, at + drawOne(random, [1, 1, 1, 5, 10])));
    }
    setU32(bytes, end + 1, xxhash32(inWords(bytes), start, end + 1, start));
    this.fileSystem.open(table.file.path, { mode: 'write' }).write(0, bytes);
  }

  /** The results of every lookup in the first table, and of a scan. */
  async read(): Promise<unknown[]> {
    const tables = this.open();
    const file = fileOf(this.tables[0]!);
    const lookup = new TableLookup();
    const results: unknown[] = [];
    for (const key of this.keys) {
      const newest = this.#sequence - drawOne(this.#random, [0, 30]);
      const find = (): unknown =>
        lookup.find(tables.reader(file), key, newest) &&
        `${lookup.sequence} ${lookup.isTombstone} ${hex(lookup.value())}`;
      results.push(await outcomeOf(find));
    }
    const scan = (): string => {
      const cursor = new RunCursor([file], tables);
      let seen = '';
      for (cursor.first(); cursor.valid; cursor.next()) {
        seen += hex(cursor.valueBytes.subarray(cursor.valueStart, cursor.valueEnd));
      }
      return seen;
    };
    return [...results, await outcomeOf(scan)];
  }
}

/** Any other error, such as a trap of the kernel, fails the test. */
async function outcomeOf(run: () => unknown): Promise<unknown> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof StorageError) return error.code;
    throw error;
  }
}

/** Returns what `run` returns with both kernels, which must be the same. */
async function onBoth<T>(seed: number, run: (trial: Trial) => Promise<T>): Promise<T> {
  const expected = await run(new Trial(seed, JAVASCRIPT_KERNEL));
  const replay = `DS_FIRST_SEED=${seed - 1} npx vitest run property/kernel`;
  expect(await run(new Trial(seed, WASM)), replay).toEqual(expected);
  return expected;
}

describe('both kernels', () => {
  it('give the same checksums and compressed bytes at every length', () => {
    const random = seededRandom(1);
    const lengths = [...Array.from({ length: 200 }, (_, i) => i), 2048, 70_000, 131_072, 140_000];
    for (const length of lengths) {
      const input = inWords(drawBytes(random, length));
      const [expected, actual] = [JAVASCRIPT_KERNEL, WASM].map((kernel) => {
        const output = inWords(new Uint8Array(3 + maxCompressedBytes(length)));
        const end = kernel.compress(input, length, output, 3);
        const again = inWords(new Uint8Array(length));
        expect(kernel.decompress(output, 3, end, again, 0, length)).toBe(true);
        expect(hex(again.bytes)).toBe(hex(input.bytes));
        return [hex(output.bytes.subarray(3, end)), kernel.checksum(input, 0, length, -length)];
      });
      expect(actual).toEqual(expected);
    }
  });

  it('write the same tables in flushes and compactions', async () => {
    const loops = vi.spyOn(WASM, 'tableLoop');
    for (const seed of seeds(24)) {
      await onBoth(seed, async (trial) => {
        for (let run = 0; run <= seed % 5; run += 1)
          await trial.flush(150, seed % 3 ? 900 : 30_000);
        const flushed = trial.tables.map((facts) => [facts, hex(trial.bytesOf(facts))]);
        return [flushed, await trial.merge(100), await trial.read()];
      });
    }
    expect(loops.mock.results.filter(({ value }) => value).length).toBeGreaterThan(80);
    loops.mockRestore();
  });

  it('give the same results for forged blocks, and the WebAssembly never traps', async () => {
    const counts = { rejected: 0, accepted: 0 };
    for (const seed of seeds(30)) {
      const merges = await onBoth(seed, async (trial) => {
        for (let run = 0; run < 2; run += 1) await trial.flush(25, 300);
        trial.keys.length = Math.min(trial.keys.length, 40);
        const intact = trial.bytesOf(trial.tables[0]!);
        const outcomes = [];
        for (let round = 1; round <= 12; round += 1) {
          trial.forge(intact);
          outcomes.push([await outcomeOf(() => trial.merge(10 * round)), await trial.read()]);
        }
        return outcomes;
      });
      for (const [merge] of merges)
        counts[merge === 'STORAGE_CORRUPT' ? 'rejected' : 'accepted'] += 1;
    }
    expect(Math.min(counts.rejected, counts.accepted)).toBeGreaterThan(40);
  });
});

it('a store uses WebAssembly where the host allows it', () => {
  expect(fastestKernel()).toBeInstanceOf(WasmKernel);
});
