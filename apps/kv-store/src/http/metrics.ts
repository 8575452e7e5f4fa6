/**
 * Prometheus metrics for `/metrics`.
 *
 * The node's own counters are copied at scrape time, so a request costs only one buffered sample.
 */

import { addRaftMetrics, HistogramBuffer } from '@ds/cluster/internal';
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import type { KvNode } from '../node/kv-node.ts';

const BUCKETS_SECONDS = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5,
];

export type RequestKind = 'read' | 'write' | 'scan' | 'other';

export class Metrics {
  readonly contentType: string;
  readonly #registry = new Registry();
  readonly #seconds: Readonly<Record<RequestKind, HistogramBuffer>>;
  readonly #responses: Counter<'status'>;
  readonly #endRaft: () => void;
  #watchesProcess = false;

  constructor(node: KvNode) {
    this.contentType = this.#registry.contentType;
    const histogram = new Histogram({
      name: 'ds_kv_request_seconds',
      help: 'Latency from the request line to the last byte of the response.',
      labelNames: ['kind'],
      buckets: BUCKETS_SECONDS,
      registers: [this.#registry],
      collect: () => {
        for (const times of Object.values(this.#seconds)) times.flush();
      },
    });
    const observe = (kind: RequestKind): HistogramBuffer => {
      const child = histogram.labels(kind);
      return new HistogramBuffer((seconds) => child.observe(seconds));
    };
    this.#seconds = {
      read: observe('read'),
      write: observe('write'),
      scan: observe('scan'),
      other: observe('other'),
    };
    this.#responses = new Counter({
      name: 'ds_kv_problems_total',
      help: 'Error responses, by HTTP status.',
      labelNames: ['status'],
      registers: [this.#registry],
    });
    this.#addNodeMetrics(node);
    this.#endRaft = addRaftMetrics(this.#registry, {
      status: () => node.raftStatus(),
      transportStatus: () => node.status().transport,
    });
  }

  close(): void {
    this.#endRaft();
  }

  observe(kind: RequestKind, elapsedMs: number): void {
    this.#seconds[kind].add(elapsedMs / 1_000);
  }

  countProblem(status: number): void {
    this.#responses.inc({ status: String(status) });
  }

  text(): Promise<string> {
    // Deferred to the first scrape: the event-loop monitor wakes the process 100 times a second.
    if (!this.#watchesProcess) collectDefaultMetrics({ register: this.#registry });
    this.#watchesProcess = true;
    return this.#registry.metrics();
  }

  #addNodeMetrics(node: KvNode): void {
    const registers = [this.#registry];
    const operations = new Counter({
      name: 'ds_kv_operations_total',
      help: 'Client operations served by this node, by kind.',
      labelNames: ['kind'],
      registers,
      collect: () => {
        operations.reset();
        for (const [kind, count] of Object.entries(node.status().counters)) {
          operations.inc({ kind }, count);
        }
      },
    });
    const bytes: Gauge = new Gauge({
      name: 'ds_store_bytes',
      help: 'Disk usage of the storage engine.',
      registers,
      collect: () => void bytes.set(node.status().store.bytes),
    });
    const { quota } = node.parts;
    if (quota === undefined) return;
    const used: Gauge = new Gauge({
      name: 'ds_kv_quota_used_ratio',
      help: 'Size of keys and values divided by --quota; at 1 the store rejects puts.',
      registers,
      collect: () => void used.set(quota.usedBytes / quota.maxBytes),
    });
  }
}
