// Runs in a project that has installed `@ds/kit`, as ESM and converted to CommonJS.
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { exploreInWorkers } from '@ds/kit/sim/workers';
import { StorageError } from '@ds/kit/storage';
import { nodeFileSystem } from '@ds/kit/storage/node';
import { openLsmStore } from '@ds/kit/storage-lsm';
import { workerCompactor } from '@ds/kit/storage-lsm/node';

// The store compacts by itself when its worker fails, so watch the worker's events.
const events = [];
const compactor = workerCompactor({ minJobBytes: 0 });
const listen = compactor.listen.bind(compactor);
compactor.listen = (listener) =>
  listen((event) => {
    events.push(event);
    listener(event);
  });
const directory = mkdtempSync('store-');
const store = await openLsmStore({ directory, fileSystem: nodeFileSystem(), compactor });
const put = (byte) =>
  store.write([{ type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(byte) }]);
for (const byte of [1, 2, 3]) {
  await put(byte);
  await store.compactRange({});
}
await store.close();
assert.notDeepEqual(events, []);
assert.deepEqual(
  events.filter(({ type }) => type === 'failed'),
  [],
);

// `instanceof` also accepts errors of another copy, so compare the prototypes.
await assert.rejects(
  async () => put(4),
  (error) => Object.getPrototypeOf(error) === StorageError.prototype,
);

const seeds = [];
const onRun = (_seed, result) => seeds.push(result);
const scenario = pathToFileURL('scenario.mjs');
await exploreInWorkers({ scenario, firstSeed: 1, seeds: 2, workers: 1, onRun });
assert.deepEqual(seeds, [1, 2]);
console.log('ok');
