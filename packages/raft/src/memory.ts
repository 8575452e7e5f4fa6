/** An in-memory log and cluster for tests, demos and benchmarks. */

export { MemoryRaftLog } from './log/memory-log.ts';
export {
  type MemoryCluster,
  type MemoryClusterOptions,
  openMemoryCluster,
} from './node/memory-cluster.ts';
