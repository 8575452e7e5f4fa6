import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryFileSystem } from '@ds/storage/memory';
import { afterAll } from 'vitest';
import * as hash from '../../src/index.ts';

const key = new Uint8Array([1]);
const batch = [
  { type: 'put', key, value: key },
  { type: 'delete', key },
  { type: 'deleteRange', gte: key, lt: new Uint8Array([2]) },
];
const bounds = { gte: key, lt: new Uint8Array([9]), reverse: true, limit: 2 };

// The sweep also leaves out `fileSystem`, and the store is then opened on the real disk.
const scratch = mkdtempSync(join(tmpdir(), 'ds-validation-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

sweepValidation(hash, {
  openHash: {
    args: () => [
      mkdtempSync(join(scratch, 'store-')),
      { fileSystem: new MemoryFileSystem(), encoding: 'text', maxValueBytes: 100 },
    ],
    close: (db: { close(): Promise<void> }) => db.close(),
  },
  openHashStore: {
    args: () => [
      {
        directory: 'd',
        fileSystem: new MemoryFileSystem(),
        maxKeyBytes: 100,
        maxValueBytes: 1_000,
        fileBytes: 4_096,
        maxDeadRatio: 0.5,
      },
    ],
    close: (store: hash.HashStore) => store.close(),
    methods: {
      write: { args: () => [batch, { durable: true }] },
      get: { args: () => [key] },
      has: { args: () => [key] },
      getMany: { args: () => [[key]] },
      range: { args: () => [bounds], close: (range: Iterable<unknown>) => [...range] },
      snapshot: { args: () => [] },
      compact: { args: () => [{ signal: new AbortController().signal }] },
      verify: { args: () => [{ signal: new AbortController().signal }] },
      sync: { args: () => [] },
      status: { args: () => [] },
    },
  },
});
