/** An in-memory log, group and cluster for tests, demos and benchmarks. */

export { MemoryRaftLog } from './log/memory-log.ts';
export {
  type MemoryGroup,
  type MemoryGroupOptions,
  openMemoryGroup,
} from './member/api/memory-group.ts';
export {
  type MemoryCluster,
  type MemoryClusterOptions,
  openMemoryCluster,
} from './node/memory-cluster.ts';
