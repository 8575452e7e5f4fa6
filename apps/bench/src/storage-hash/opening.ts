/** What it costs to hold all keys in memory: the time to open and to sort, and the bytes per key. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { nodeFileSystem } from '@ds/storage/node';
import { openHashStore } from '@ds/storage-hash';
import type { RunContext } from '../bench.ts';
import { Records } from '../storage-lsm/records.ts';
import { measured } from '../storage-lsm/workload.ts';

export async function opening({ settings }: RunContext): Promise<object> {
  const records = new Records(Number(settings.records));
  const directory = mkdtempSync(join(tmpdir(), 'bench-hash-'));
  const place = { directory, fileSystem: nodeFileSystem() };
  try {
    let store = await openHashStore(place);
    const load = await measured(async () => {
      for (const batch of records.batches('random')) {
        await store.write(batch.map(({ key, value }) => ({ type: 'put', key, value })));
      }
      await store.close();
    });
    const open = await measured(async () => {
      store = await openHashStore(place);
    });
    const tableBytes = store.status().memoryBytes;
    const heapBefore = liveHeapBytes();
    const sort = await measured(() => store.snapshot().release());
    // The leaves of the tree move to the heap on first use.
    Array.from(store.range(), ({ key }) => key.length);
    const sortedBytes = liveHeapBytes() - heapBefore;
    await store.close();
    return {
      'CPU time of the load, µs per record': load.cpuUs / records.count,
      'opening the store, ms': open.wallMs,
      'sorting its keys, ms': sort.wallMs,
      'hash table, bytes per key': tableBytes / records.count,
      'sorted keys, bytes per key': sortedBytes / records.count,
    };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function liveHeapBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  return process.memoryUsage().heapUsed;
}
