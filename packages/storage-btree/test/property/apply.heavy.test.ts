/** Applying changes in slices of any size leaves a valid, correct tree after each slice. */
import type { Batch, Operation } from '@ds/storage';
import { bounded, Memtable, Yielder } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { resolveOptions } from '../../src/options.ts';
import type { TreeReference } from '../../src/pages/tree-reference.ts';
import { openDataFile } from '../../src/persistence/data-file.ts';
import { TreeCursor } from '../../src/read/tree-cursor.ts';
import { verifyTree } from '../../src/read/verify.ts';
import { applyChanges } from '../../src/write/apply.ts';
import { changesOf } from '../../src/write/memtable-changes.ts';
import { seedsFrom } from '../seeds.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';
import { Model } from './model.ts';

/** Greater than every key in these tests. */
const END = new Uint8Array(200).fill(0xff);

function memtableOf(batch: Batch): Memtable {
  const memtable = new Memtable(1, 4096);
  bounded(batch, () => END).forEach((operation, i) => {
    if (operation.type === 'put') memtable.insert(i + 1, operation.key, operation.value);
    else if (operation.type === 'delete') memtable.insert(i + 1, operation.key, undefined);
    else memtable.deleteRange(i + 1, operation.gte, operation.lt, 0);
  });
  return memtable;
}

/** A tree in a file, together with its expected contents. */
class Subject {
  readonly #data: Awaited<ReturnType<typeof openDataFile>>;
  #tree: TreeReference;
  #version: number;
  #model = new Model();

  constructor(data: Awaited<ReturnType<typeof openDataFile>>) {
    this.#data = data;
    this.#tree = data.meta.root;
    this.#version = data.meta.version;
  }

  static async open(): Promise<Subject> {
    const fileSystem = new MemoryFileSystem();
    fileSystem.mkdir('d');
    return new Subject(
      await openDataFile(resolveOptions({ ...TINY, fileSystem, directory: 'd' }), () => 1),
    );
  }

  /** Applies the batch in slices and returns the number of slices. */
  async take(batch: Batch, maxPages: number): Promise<number> {
    const { writer, checkpoints } = this.#data;
    const changes = changesOf(memtableOf(batch));
    let slices = 0;
    for (; !changes.isDone; slices += 1) {
      this.#tree = applyChanges(this.#tree, changes, writer, maxPages);
      this.#version += 1;
      const log = { logNumber: 1, appliedSequence: 0, syncedSequence: 0 };
      await checkpoints.write(this.#tree, this.#version, log, async () => {});
      await this.#verify();
    }
    this.#model = this.#model.with(batch);
    return slices;
  }

  async check(): Promise<void> {
    const { pager } = this.#data;
    const found: string[] = [];
    const cursor = new TreeCursor(this.#tree, pager);
    for (cursor.first(); cursor.valid; cursor.next()) {
      found.push(`${toText(cursor.key())}=${toText(cursor.value())}`);
    }
    const { entries } = this.#model;
    expect(found).toEqual(entries.map(({ key, value }) => `${toText(key)}=${toText(value)}`));
    expect((await this.#verify()).entries).toBe(entries.length);
  }

  #verify(): ReturnType<typeof verifyTree> {
    const { pager, writer, checkpoints } = this.#data;
    return verifyTree(this.#tree, pager, writer.space, checkpoints, new Yielder(undefined));
  }
}

const key = fc.nat(600).map((n) => text(`key-${String(n).padStart(3, '0')}`));
const operation: fc.Arbitrary<Operation> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      type: fc.constant('put' as const),
      key,
      value: fc.oneof(fc.nat(60), fc.nat(60), fc.nat(1200)).map((n) => text('v'.repeat(n))),
    }),
  },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('delete' as const), key }) },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('deleteRange' as const), gte: key, lt: key }),
  },
);
const slice = fc.record({
  batch: fc.array(operation, { minLength: 1, maxLength: 150 }),
  maxPages: fc.integer({ min: 1, max: 12 }),
});

for (const seed of seedsFrom(1, 1)) {
  it(`sliced application gives the same tree as a single pass (seed ${seed})`, async () => {
    await fc.assert(
      fc.property(fc.array(slice, { minLength: 1, maxLength: 8 }), async (slices) => {
        const subject = await Subject.open();
        for (const { batch, maxPages } of slices) await subject.take(batch, maxPages);
        await subject.check();
      }),
      { seed, numRuns: 60 },
    );
  });
}

it('a range deletion does not remove thousands of later puts in an empty tree', async () => {
  const subject = await Subject.open();
  const puts: Batch = Array.from({ length: 9000 }, (_, i) => ({
    type: 'put',
    key: text(`k${String(i).padStart(6, '0')}`),
    value: text('new'),
  }));
  const range = { type: 'deleteRange', gte: text('k000100'), lt: text('k000200') } as const;
  const last = { type: 'deleteRange', gte: text('k008000'), lt: text('l') } as const;
  expect(await subject.take([range, last, ...puts], 400)).toBeGreaterThan(1);
  await subject.check();
});

it('thousands of changes to one leaf are split into several slices', async () => {
  const subject = await Subject.open();
  const numbered = (count: number, mark: string): Batch =>
    Array.from({ length: count }, (_, i) => ({
      type: 'put',
      key: text(`k${String(i).padStart(6, '0')}${mark}`),
      value: text(mark),
    }));
  const ends: Batch = ['k', 'l'].map((name) => ({ type: 'put', key: text(name), value: text('') }));
  await subject.take(ends, 4);
  expect(await subject.take(numbered(9000, 'a'), Number.POSITIVE_INFINITY)).toBeGreaterThan(1);
  expect(await subject.take(numbered(3000, 'b'), 10)).toBeGreaterThan(5);
  await subject.take([{ type: 'deleteRange', gte: text('k000100'), lt: text('k008000') }], 3);
  await subject.check();
});

it('thousands of deletions are split into several slices, however few their leaves', async () => {
  const subject = await Subject.open();
  const keys = Array.from({ length: 12_000 }, (_, i) => text(`k${String(i).padStart(6, '0')}`));
  const puts: Batch = keys.map((key) => ({ type: 'put', key, value: text('') }));
  await subject.take(puts, Number.POSITIVE_INFINITY);
  const range = { type: 'deleteRange', gte: text('k011000'), lt: text('k011500') } as const;
  const deletions: Batch = keys.filter((_, i) => i % 7 > 0).map((key) => ({ type: 'delete', key }));
  expect(await subject.take([range, ...deletions], Number.POSITIVE_INFINITY)).toBe(2);
  await subject.check();
});
