/** Samples the shard map and the shards' loads for the page. */
import type { Experiment } from './experiment.ts';
import type { NodeReport } from './node/protocol.ts';
import { readMap } from './resharding.ts';
import { SHARDS, type SlotMap } from './shards.ts';
import type { ShardingSnapshot } from './snapshot.ts';

/** Loads are averaged over this many samples, about two seconds. */
const WINDOW = 8;

type Reports = ReadonlyMap<string, NodeReport>;

export class ShardSampler {
  readonly #experiment: Experiment;
  readonly #recent: { readonly reports: Reports; readonly atMs: number }[] = [];
  #map: SlotMap | undefined;
  #isReading = false;

  constructor(experiment: Experiment) {
    this.#experiment = experiment;
  }

  /** @param reports of the nodes that are up */
  sample(reports: Reports): ShardingSnapshot | undefined {
    if (!this.#isReading) void this.#refreshMap();
    const atMs = performance.now();
    if (this.#recent.push({ reports, atMs }) > WINDOW) this.#recent.shift();
    const oldest = this.#recent[0]!;
    const map = this.#map;
    if (map === undefined) return undefined;
    const shards = SHARDS.map((id) => {
      let requests = 0;
      const replicas: { node: string; leads: boolean }[] = [];
      for (const [node, report] of reports) {
        const { role, requests: count = 0 } = report.shards?.[id] ?? {};
        requests += Math.max(
          count - (oldest.reports.get(node)?.shards?.[id]?.requests ?? count),
          0,
        );
        if (role !== undefined) replicas.push({ node, leads: role === 'leader' });
      }
      const requestsPerSecond = Math.round((1_000 * requests) / Math.max(atMs - oldest.atMs, 1));
      const state = map.shards.find((shard) => shard.id === id)?.state ?? ('spare' as const);
      return { id, state, replicas, requestsPerSecond };
    });
    return { map, shards, isChanging: this.#experiment.isResharding };
  }

  /** Runs in the background. While the map's store is unavailable, the page keeps the last map. */
  async #refreshMap(): Promise<void> {
    this.#isReading = true;
    this.#map = await readMap(this.#experiment.supervisor).catch(() => this.#map);
    this.#isReading = false;
  }
}
