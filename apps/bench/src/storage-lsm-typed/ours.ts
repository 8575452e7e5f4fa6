/** `openLsm` with its defaults, apart from the encoding. */
import { openLsm } from '@ds/storage-lsm';
import { ownVersion } from '../contender.ts';
import { databaseOf } from '../storage-btree-typed/typed-store.ts';
import { type Customer, ENCODING, keyOf, runTyped } from '../storage-btree-typed/workload.ts';

await runTyped({
  name: '@ds/storage-lsm',
  version: ownVersion('@ds/storage-lsm'),
  configuration: `encoding '${ENCODING}'`,
  startup: {
    cwd: import.meta.dirname,
    open: `(await import('@ds/storage-lsm')).openLsm(path, { encoding: '${ENCODING}' })`,
    key: keyOf(0),
  },
  open: async (path, { durable }) =>
    databaseOf(await openLsm<Customer>(path, { encoding: ENCODING, durable })),
});
