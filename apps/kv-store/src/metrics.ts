/**
 * What Prometheus scrapes at `/metrics`.
 *
 * Counters the node keeps anyway are copied when scraped, so a request pays for one number that is
 * kept and nothing else.
 */
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import type { KvNode } from './kv-node.ts';
import { HistogramBuffer } from './histogram-buffer.ts';
import { addRaftMetrics } from './raft-metrics.ts';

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
      help: 'Time from the request line to the last byte of the answer.',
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
      help: 'Answers with an error, by HTTP status.',
      labelNames: ['status'],
      registers: [this.#registry],
    });
    this.#addNodeMetrics(node);
    this.#endRaft = addRaftMetrics(this.#registry, node);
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
    // From the first scrape on: watching the event loop takes a timer that wakes the process a
    // hundred times a second.
    if (!this.#watchesProcess) collectDefaultMetrics({ register: this.#registry });
    this.#watchesProcess = true;
    return this.#registry.metrics();
  }

  #addNodeMetrics(node: KvNode): void {
    const registers = [this.#registry];
    const operations = new Counter({
      name: 'ds_kv_operations_total',
      help: 'Operations this node has answered for its clients, by kind.',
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
      help: 'What the storage engine takes on disk.',
      registers,
      collect: () => void bytes.set(node.status().store.bytes),
    });
    const { quota } = node.parts;
    if (quota === undefined) return;
    const used: Gauge = new Gauge({
      name: 'ds_kv_quota_used_ratio',
      help: 'What keys and values take of --quota: from 1 on the store takes only deletes.',
      registers,
      collect: () => void used.set(quota.usedBytes / quota.maxBytes),
    });
  }
}
