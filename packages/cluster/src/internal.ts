/**
 * The member layer beneath `openCluster`, on which kv-store runs with its own keys, protocols and
 * metrics. It may change in any release.
 */

export {
  type ChannelCall,
  LeaderChannel,
  type LeaderProtocol,
} from './member/consensus/leader-channel.ts';
export { type CoreOptions, type CoreParts, openCore } from './member/consensus/open-core.ts';
export { Membership, type MembershipOptions } from './member/consensus/reconfiguration.ts';
export { HistogramBuffer } from './operator/metrics/histogram-buffer.ts';
export { addRaftMetrics, type RaftMetricsSource } from './operator/metrics/raft-metrics.ts';
