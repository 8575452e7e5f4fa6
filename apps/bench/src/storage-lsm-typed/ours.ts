/** `openLsm` with its defaults, apart from the encoding. */
import { openLsm } from '@ds/storage-lsm';
import { ownVersion } from '../contender.ts';
import { databaseOf } from '../storage-btree-typed/typed-store.ts';
import { type Customer, ENCODING, runTyped } from '../storage-btree-typed/workload.ts';

await runTyped({
  name: '@ds/storage-lsm',
  version: ownVersion('@ds/storage-lsm'),
  configuration: `encoding '${ENCODING}'`,
  open: async (path) => databaseOf(await openLsm<Customer>(path, { encoding: ENCODING })),
});
