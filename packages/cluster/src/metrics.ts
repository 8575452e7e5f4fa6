/** Prometheus metrics. A separate entry point, so that other programs do not load prom-client. */
export { ClusterMetrics } from './metrics/cluster-metrics.ts';
export { HistogramBuffer } from './metrics/histogram-buffer.ts';
export { addRaftMetrics, type RaftMetricsSource } from './metrics/raft-metrics.ts';
