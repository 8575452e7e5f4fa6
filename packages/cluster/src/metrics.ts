/** Prometheus metrics. A separate entry point, so that other programs do not load prom-client. */
export { ClusterMetrics } from './operator/metrics/cluster-metrics.ts';
export { HistogramBuffer } from './operator/metrics/histogram-buffer.ts';
export { addRaftMetrics, type RaftMetricsSource } from './operator/metrics/raft-metrics.ts';
