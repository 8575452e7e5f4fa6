/** `openBtree` with its defaults, apart from the encoding. */
import { openBtree } from '@ds/storage-btree';
import { ownVersion } from '../contender.ts';
import { databaseOf } from './typed-store.ts';
import { type Customer, ENCODING, keyOf, runTyped } from './workload.ts';

await runTyped({
  name: '@ds/storage-btree',
  version: ownVersion('@ds/storage-btree'),
  configuration: `encoding '${ENCODING}'`,
  startup: {
    cwd: import.meta.dirname,
    open: `(await import('@ds/storage-btree')).openBtree(path, { encoding: '${ENCODING}' })`,
    key: keyOf(0),
  },
  open: async (path, { durable }) =>
    databaseOf(await openBtree<Customer>(path, { encoding: ENCODING, durable })),
});
