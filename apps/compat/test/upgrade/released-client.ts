/** The client of a cluster. It is bundled against a release. */
export { connectCluster } from '@ds/cluster';
