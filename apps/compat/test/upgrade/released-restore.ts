/** What the ledger of a restore takes from a release. */
export { connectCluster, openCluster } from '@ds/cluster';
export { restoreStores } from '@ds/cluster/admin';
export { openQueue } from '@ds/cluster/services';
