/** Prometheus metrics. A separate entry point, so that other programs do not load prom-client. */
export { ClusterMetrics } from './cluster-metrics.ts';
export { HistogramBuffer } from './histogram-buffer.ts';
export { addRaftMetrics, type RaftMetricsSource } from './raft-metrics.ts';
