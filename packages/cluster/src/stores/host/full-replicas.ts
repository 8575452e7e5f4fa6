/**
 * Rebuilds a replica that a full disk has stopped, once its shard has become much smaller.
 *
 * A replica applies its leader's log in order. If it has no space for a put, it never reaches the
 * deletions after that put, which are what would free its space. A fresh copy skips both.
 *
 * Invariant: it runs the operator's `rebuild`, which refuses unless other replicas have the data.
 */
import { scan } from '@ds/kv';
import type { ReplicaStatus } from '../../interfaces/store.ts';
import { isTransient, messageOf } from '../../member/polling.ts';
import { shardKey } from '../control-plane/move-progress.ts';
import { hasLeader } from '../definition.ts';
import { isFull } from '../topologies/raft.ts';
import type { StoreHost } from './host.ts';

const CHECK_EVERY_MS = 4_000;
/** A copy takes twice its size while it is installed. */
const MIN_SHRINKAGE = 2;
/** An engine does not bother to shrink a few megabytes, so a shard that small is measured by a scan. */
const MAX_SCAN_BYTES = 2 * 2 ** 20;

export class FullReplicas {
  readonly #host: StoreHost;
  /** The shards that were due at the last check. A replica that still applies deletions shrinks by the next. */
  #due: ReadonlySet<string> = new Set();
  /** By shard: the most data that a scan has found since the replica became full. */
  #peaks: ReadonlyMap<string, number> = new Map();
  #checkDueMs = Number.NEGATIVE_INFINITY;
  #reportedFailure = '';

  constructor(host: StoreHost) {
    this.#host = host;
  }

  tick(isAnyFull: boolean): void {
    const { parts, closed } = this.#host;
    if (!isAnyFull) {
      if (this.#peaks.size > 0) [this.#peaks, this.#due] = [new Map(), new Set()];
      return;
    }
    if (parts.clock.monotonic() < this.#checkDueMs) return;
    this.#checkDueMs = Number.POSITIVE_INFINITY;
    void this.#check()
      .catch((error) => {
        const problem = `a replica on a full disk was not rebuilt, and is tried again: ${messageOf(error)}`;
        if (problem !== this.#reportedFailure && !closed.aborted) parts.onProblem(problem);
        this.#reportedFailure = problem;
      })
      .finally(() => {
        this.#checkDueMs = parts.clock.monotonic() + CHECK_EVERY_MS;
      });
  }

  async #check(): Promise<void> {
    const { parts, administration, closed: signal } = this.#host;
    const outgrown = await this.#findOutgrown();
    const confirmed = outgrown.find(({ store, shard }) => this.#due.has(shardKey(store, shard)));
    this.#due = new Set(outgrown.map(({ store, shard }) => shardKey(store, shard)));
    if (confirmed === undefined) return;
    const { store, shard, member } = confirmed;
    [this.#peaks, this.#due] = [new Map(), new Set()];
    await administration.rebuild(store, member, { shard, signal });
    parts.access.parts.audit.changed(`rebuild shard ${shard} of store '${store}' on a full disk`);
  }

  async #findOutgrown(): Promise<ReplicaStatus[]> {
    const { catalog, calls, heartbeats, parts, closed } = this.#host;
    const full = this.#host.localStatus().filter(({ store, role, problems }) => {
      const definition = catalog.stores.get(store)?.definition;
      return definition && hasLeader(definition) && role !== 'leader' && isFull(problems);
    });
    const holders = full.flatMap(
      ({ store, shard }) => catalog.stores.get(store)?.shards[shard]?.members ?? [],
    );
    const asked = [...new Set(holders)].filter(
      (member) => member !== parts.node.self && heartbeats.isAlive(member),
    );
    // A member that does not answer shows no smaller copy.
    const reports = await Promise.allSettled(asked.map((member) => calls.report(member, closed)));
    const others = reports.flatMap((each) =>
      each.status === 'fulfilled' ? each.value.replicas : [],
    );
    const outgrown: ReplicaStatus[] = [];
    const peaks = new Map<string, number>();
    for (const own of full) {
      const key = shardKey(own.store, own.shard);
      const leader = others.find(
        ({ store, shard, role }) => store === own.store && shard === own.shard && role === 'leader',
      );
      const liveBytes = leader && (await this.#liveBytes(own));
      peaks.set(key, Math.max(this.#peaks.get(key) ?? 0, liveBytes ?? 0));
      if (leader === undefined || liveBytes === undefined) continue;
      const hasShrunk = liveBytes * MIN_SHRINKAGE < peaks.get(key)!;
      if (hasShrunk || leader.bytes * MIN_SHRINKAGE < own.bytes) outgrown.push(own);
    }
    this.#peaks = peaks;
    return outgrown;
  }

  /** The size of the shard's data, up to `MAX_SCAN_BYTES`. Undefined while it cannot be read. */
  async #liveBytes({ store, shard }: ReplicaStatus): Promise<number | undefined> {
    const host = this.#host;
    const route = host.hosted(host.catalog.stores.get(store)?.id ?? '')?.routes[shard];
    if (route === undefined) return undefined;
    let bytes = 0;
    try {
      for await (const { key, value } of scan(route, {}, { signal: host.closed })) {
        bytes += key.length + value.length;
        if (bytes >= MAX_SCAN_BYTES) return MAX_SCAN_BYTES;
      }
    } catch (error) {
      if (isTransient(error)) return undefined;
      throw error;
    }
    return bytes;
  }
}
