/** Samples a running experiment for the page. */
import type { Experiment } from './experiment.ts';
import type { NodeReport } from './node/protocol.ts';
import { ShardSampler } from './shard-sampler.ts';
import { BUCKET_MS, type ClusterSnapshot, type NodeSnapshot, TIMELINE_MS } from './snapshot.ts';

const PEEK_TIMEOUT_MS = 200;
/** Reading the replicas adds load, so the lag is refreshed less often than the rest. */
const SAMPLES_PER_PEEK = 3;

export class Sampler {
  readonly #experiment: Experiment;
  readonly #reports = new Map<string, { report: NodeReport; atMs: number }>();
  /** The items last seen in each node's replica. A dead node keeps its entry, so its lag grows. */
  readonly #items = new Map<string, Set<number>>();
  readonly #shards: ShardSampler | undefined;
  #samples = 0;

  constructor(experiment: Experiment) {
    this.#experiment = experiment;
    if (experiment.supervisor.topology.isSharded) this.#shards = new ShardSampler(experiment);
  }

  async sample(): Promise<ClusterSnapshot> {
    const { supervisor, faults } = this.#experiment;
    const ids = [...supervisor.nodes.keys()];
    const peeks = this.#samples++ % SAMPLES_PER_PEEK === 0;
    const sampled = await Promise.all(ids.map((id) => this.#sampleNode(id, peeks)));
    const known = new Set([...this.#items.values()].flatMap((items) => [...items]));
    const nowMs = Math.ceil(performance.now() / BUCKET_MS) * BUCKET_MS;
    const up = sampled.filter(({ state }) => state === 'up');
    return {
      sharding: this.#shards?.sample(
        new Map(up.map(({ id }) => [id, this.#reports.get(id)!.report])),
      ),
      nodes: sampled.map((node) => ({
        ...node,
        lag: known.size - (this.#items.get(node.id)?.size ?? 0),
        timeline: this.#timeline(node.id, nowMs),
      })),
      faults: faults
        .filter(({ endMs }) => endMs > nowMs - TIMELINE_MS)
        .map(({ kind, node, startMs, endMs }) => ({
          kind,
          node,
          fromMs: Math.min(nowMs - startMs, TIMELINE_MS),
          toMs: Math.max(nowMs - endMs, 0),
        })),
    };
  }

  async #sampleNode(id: string, peeks: boolean): Promise<Omit<NodeSnapshot, 'lag' | 'timeline'>> {
    const { supervisor, workload } = this.#experiment;
    const node = supervisor.nodes.get(id)!;
    // Both calls fail while the node is dead or starting, which `state` shows.
    const [report, carts] = await Promise.all([
      node.call('report').catch(() => undefined),
      peeks &&
        Promise.all(
          workload.carts.map((cart) => node.call('read', cart, 'weakest', PEEK_TIMEOUT_MS)),
        ).catch(() => undefined),
    ]);
    if (carts) this.#items.set(id, new Set(carts.flat()));
    const before = this.#reports.get(id);
    const atMs = performance.now();
    if (report) this.#reports.set(id, { report, atMs });
    const rates = Object.entries(report?.received ?? {}).map(([from, count]) => {
      const added = Math.max(count - (before?.report.received[from] ?? 0), 0);
      return [from, before ? Math.round((1_000 * added) / (atMs - before.atMs)) : 0];
    });
    const stateWithoutReport = node.isRunning ? 'starting' : 'dead';
    return {
      id,
      state: report ? 'up' : stateWithoutReport,
      isIsolated: supervisor.faults.isolated === id,
      isSlow: supervisor.faults.slow === id,
      role: (report ?? before?.report)?.role ?? '',
      counters: report?.counters ?? {},
      suspected: report?.suspected ?? [],
      messagesPerSecond: Object.fromEntries(rates),
    };
  }

  #timeline(id: string, nowMs: number): NodeSnapshot['timeline'] {
    const buckets = Array.from({ length: TIMELINE_MS / BUCKET_MS }, () => ({ ok: 0, failed: 0 }));
    for (const { type, node, startMs, ok } of this.#experiment.workload.operations) {
      if (type !== 'add' || node !== id) continue;
      const bucket = buckets[Math.floor((nowMs - startMs) / BUCKET_MS)];
      if (bucket) bucket[ok ? 'ok' : 'failed']++;
    }
    return buckets;
  }
}
