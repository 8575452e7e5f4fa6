/** `openBtree` with its defaults, apart from the encoding. */
import { openBtree } from '@ds/storage-btree';
import { ownVersion } from '../contender.ts';
import { databaseOf } from './typed-store.ts';
import { type Customer, ENCODING, runTyped } from './workload.ts';

await runTyped({
  name: '@ds/storage-btree',
  version: ownVersion('@ds/storage-btree'),
  configuration: `encoding '${ENCODING}'`,
  open: async (path) =>
    databaseOf(await openBtree<Customer, string, typeof ENCODING>(path, { encoding: ENCODING })),
});
