/** Checks what both engines hold, and then writes numbered durable batches until it is killed. */
import { openBtree } from '@ds/storage-btree';
import { openLsm } from '@ds/storage-lsm';

declare function report(value: unknown): Promise<unknown>;

/** Batch n overwrites key n modulo this, so that files are replaced and slots are reused. */
const KEYS = 500;
const payloadOf = (batch: number): string => `${batch} `.repeat(100);

const stores = [
  await openLsm<string, string | number>('lsm', { memtableBytes: 16_384, tableBytes: 32_768 }),
  await openBtree<string, string | number>('btree'),
];
const last = stores.map((store) => Number(store.get('last') ?? 0));
for (const [i, store] of stores.entries()) {
  for (let batch = Math.max(1, last[i]! - KEYS + 1); batch <= last[i]!; batch += 1) {
    if (store.get(batch % KEYS) !== payloadOf(batch))
      throw new Error(`store ${i} lost batch ${batch}`);
  }
}
await report([...last]);

await Promise.all(
  stores.map(async (store, i) => {
    for (let batch = last[i]! + 1; ; batch += 1) {
      const put = (key: string | number, value: string) => ({ type: 'put', key, value }) as const;
      await store.write([put(batch % KEYS, payloadOf(batch)), put('last', `${batch}`)], {
        durable: true,
      });
      last[i] = batch;
      // While one store waits for its report, the other keeps writing.
      if (batch % 20 === 0) await report(last);
    }
  }),
);
