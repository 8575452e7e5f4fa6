/**
 * Merges the watches of all shards into one. If one shard's watch restarts its listing, as after a
 * failover or a change of the layout, all of them are restarted. The consumer sees a single
 * `reset`, followed by the keys of every shard.
 */
import { eitherSignal } from '@ds/internal';
import type { Change, Kv } from '@ds/kv';
import { mergeStreams } from './merge-streams.ts';
import type { Router } from './router.ts';
import { sliced } from './sliced.ts';

export async function* watchShards(
  router: Router,
  shardKv: (shard: number) => Kv | undefined,
  prefix: Uint8Array,
  outer: AbortSignal,
): AsyncGenerator<Change> {
  const signal = eitherSignal(outer, router.closed);
  let hasYielded = false;
  for (let round = 0; !signal.aborted; round += 1) {
    if (round > 0) await router.backOff(round, { signal });
    const { epoch, shards } = router.config.layout;
    const kvs = Array.from({ length: shards }, (_, shard) => shardKv(shard));
    if (kvs.includes(undefined)) {
      router.network.directory.refresh();
      continue;
    }
    let needsReset = hasYielded;
    let listing = shards;
    const streams = kvs.map((kv) => (stop: AbortSignal) => kv!.watch(prefix, { signal: stop }));
    try {
      for await (const change of sliced(mergeStreams(streams, signal), router.clock)) {
        if (change.type === 'reset') break;
        if (change.type === 'current') {
          if (--listing > 0) continue;
          // A cutover resets only the watches that exist at the time. If one happened just before
          // these started, they cover the wrong shards, so check that the layout is still current.
          await router.describe(0);
          if (router.config.layout.epoch !== epoch) break;
          round = 0;
        }
        if (needsReset) yield { type: 'reset' };
        needsReset = false;
        hasYielded = true;
        yield change;
      }
    } catch (error) {
      if (router.closed.aborted) return;
      const isTransient = (error as { code?: unknown }).code === 'KV_UNAVAILABLE' && hasYielded;
      if (!isTransient && router.config.layout.epoch === epoch) throw error;
    }
  }
}
