/** The rows of a cluster, its stores and collections, and its administration. */
import { collection, openCollections } from '@ds/cluster';
import { backupStores, restoreStores } from '@ds/cluster/admin';
import { openMemoryCluster } from '@ds/cluster/memory';
import { openCache } from '@ds/cluster/services';
import { afterAll } from 'vitest';
import { closedLater } from '../names/entrances.ts';
import { MISSING, on, type Rows, refused } from './row.ts';

const INDEX = 'users.byTenant';

async function open() {
  const cluster = await openMemoryCluster({ members: ['a'] });
  const member = cluster.members.a!;
  const definitions = { users: collection<{ tenant: string }>().index('byTenant', 'tenant') };
  const { users, store } = await openCollections(member, 'shop', definitions, { changes: true });
  await Promise.all([member.put('a', 1), users.put('ada', { tenant: 'acme' })]);
  return { cluster, member, users, store };
}

/** No row may change anything, so all share one cluster. */
let opening: ReturnType<typeof open> | undefined;
afterAll(async () => (await opening)?.cluster.close());

const shop = on(
  () => (opening ??= open()),
  ({ member, store }) => Promise.all([member.entries(''), store.query(INDEX)]),
);

export const CLUSTER: Rows = {
  'Cluster: put without a value': refused(
    /got undefined/,
    shop(({ member }) => member.put('a', MISSING)),
  ),
  'Cluster: entries without a prefix': refused(
    /the prefix must be/,
    shop(({ member }) => member.entries(MISSING)),
  ),
  'Cluster: delete without its version': refused(
    /ifVersion is undefined/,
    shop(({ member }) => member.delete('a', { ifVersion: MISSING })),
  ),
  'Cluster: batch without its condition': refused(
    /if is undefined/,
    shop(({ member }) => member.batch([{ type: 'delete', key: 'a', if: MISSING }])),
  ),

  'Collection: count without eq': refused(
    /eq is undefined/,
    shop(({ users }) => users.count('byTenant', { eq: MISSING })),
  ),
  'Collection: delete without an id': refused(
    /the id must be/,
    shop(({ users }) => users.delete(MISSING)),
  ),

  'StoresHandle: alter without the definition of an index': refused(
    /index '.*' takes its options as an object/,
    shop(({ member }) => member.stores.alter('shop', { indexes: { [INDEX]: MISSING } })),
  ),
  'backupStores: an empty list of stores': refused(
    /stores is empty/,
    shop(({ member }) => backupStores(member, { stores: [] })),
  ),
  'restoreStores: an empty list of stores': refused(
    /stores is empty/,
    shop(({ member }) => restoreStores(member, { read: () => member.backup(), stores: [] })),
  ),

  'TieredCache: set without a value': refused(
    /use delete/,
    shop(async ({ member }) => closedLater(await openCache(member, 'pages')).set('a', MISSING)),
  ),
};
