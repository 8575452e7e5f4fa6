import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryFileSystem } from '@ds/storage/memory';
import { afterAll } from 'vitest';
import * as btree from '../../src/index.ts';
import { emptyMeta } from '../../src/persistence/data-file.ts';
import { encodeMeta } from '../../src/persistence/meta.ts';

const key = new Uint8Array([1]);
const batch = [
  { type: 'put', key, value: key },
  { type: 'delete', key },
  { type: 'deleteRange', gte: key, lt: new Uint8Array([2]) },
];
const bounds = { gte: key, lt: new Uint8Array([9]), reverse: true, limit: 2 };
const options = (): object => ({
  directory: 'd',
  fileSystem: new MemoryFileSystem(),
  pageBytes: 1_024,
  maxValueBytes: 1_000,
  cacheBytes: 65_536,
  bufferBytes: 4_096,
});

function withEmptyStore(): MemoryFileSystem {
  const fileSystem = new MemoryFileSystem();
  fileSystem.mkdir('d');
  const file = fileSystem.open('d/tree.data', { mode: 'create' });
  file.write(0, encodeMeta(emptyMeta({ storeId: 1, isForest: false, pageBytes: 512 })));
  file.close();
  return fileSystem;
}

// The sweep also leaves out `fileSystem`, and the store is then opened on the real disk.
const scratch = mkdtempSync(join(tmpdir(), 'ds-validation-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

sweepValidation(btree, {
  openBtree: {
    args: () => [
      mkdtempSync(join(scratch, 'store-')),
      { fileSystem: new MemoryFileSystem(), encoding: 'text', maxValueBytes: 100 },
    ],
    close: (db: { close(): Promise<void> }) => db.close(),
  },
  openBtreeStore: {
    args: () => [options()],
    close: (store: btree.BtreeStore) => store.close(),
    methods: {
      write: { args: () => [batch, { durable: true }] },
      get: { args: () => [key] },
      getMany: { args: () => [[key]] },
      range: { args: () => [bounds], close: (range: Iterable<unknown>) => [...range] },
      snapshot: { args: () => [] },
      checkpoint: { args: () => [] },
      verify: { args: () => [] },
      status: { args: () => [] },
    },
  },
  salvageBtreeStore: {
    args: () => [{ directory: 'd', target: 't', fileSystem: withEmptyStore() }],
  },
  openBtreeForest: {
    args: () => [options()],
    close: (forest: btree.BtreeForest) => forest.close(),
  },
});
