/**
 * Checks what both engines hold, and then writes numbered batches until it is killed. Every second
 * batch is durable. A kill leaves the operating system's cache, so the others must survive too.
 *
 * Each acknowledgement is noted synchronously in a plain file, outside the file system under test.
 * The next start therefore knows exactly which batches must have survived.
 */
import { openBtree } from '@ds/storage-btree';
import { openLsm } from '@ds/storage-lsm';

declare function report(value: unknown): Promise<unknown>;

/** TypeScript declares these only for workers. */
interface SyncFileHandle {
  createSyncAccessHandle(): Promise<
    Record<'read' | 'write', (bytes: Uint32Array, options: { at: number }) => number>
  >;
}

/** Batch n overwrites key n modulo this, so that files are replaced and slots are reused. */
const KEYS = 500;
/** Enough to flush the LSM tree's memtable, so that every start also adds and removes files. */
const BATCHES_BEFORE_KILL = 50;
/** Ends the writes if the test is interrupted and leaves the browser running. */
const MAX_BATCHES = 100_000;
const payloadOf = (batch: number): string => `${batch} `.repeat(100);

const root = await navigator.storage.getDirectory();
const file = await root.getFileHandle('acknowledged', { create: true });
const notes = await (file as unknown as SyncFileHandle).createSyncAccessHandle();
const acknowledged = new Uint32Array(2);
notes.read(acknowledged, { at: 0 });

const stores = [
  await openLsm<string, string | number>('lsm', { memtableBytes: 16_384, tableBytes: 32_768 }),
  await openBtree<string, string | number>('btree'),
];
const recovered = stores.map((store) => Number(store.get('last') ?? 0));
for (const [i, store] of stores.entries()) {
  const last = recovered[i]!;
  if (last < acknowledged[i]!) {
    throw new Error(`store ${i} ends at batch ${last}, but had acknowledged ${acknowledged[i]}`);
  }
  for (let batch = Math.max(1, last - KEYS + 1); batch <= last; batch += 1) {
    if (store.get(batch % KEYS) !== payloadOf(batch))
      throw new Error(`store ${i} lost batch ${batch}`);
  }
}
await report([...acknowledged]);

await Promise.all(
  stores.map(async (store, i) => {
    for (let count = 1; count <= MAX_BATCHES; count += 1) {
      const batch = recovered[i]! + count;
      const put = (key: string | number, value: string) => ({ type: 'put', key, value }) as const;
      await store.write([put(batch % KEYS, payloadOf(batch)), put('last', `${batch}`)], {
        durable: batch % 2 === 0,
      });
      acknowledged[i] = batch;
      notes.write(acknowledged, { at: 0 });
      // Not awaited, so that the writes never pause.
      if (count === BATCHES_BEFORE_KILL) void report(i);
    }
  }),
);
