/** Prometheus metrics. A separate entry point, so that other programs do not load prom-client. */
export { ClusterMetrics } from './operator/metrics/cluster-metrics.ts';
