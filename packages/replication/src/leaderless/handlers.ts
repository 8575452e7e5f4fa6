/**
 * What a node does for its peers. `peers.ts` has checked the session and the sender.
 *
 * Invariant: a reply that reports a change is sent only after that change is durable.
 */
import { KvError } from '@ds/kv';
import { decodeState, EMPTY } from '../conflicts/key-state.ts';
import { Call } from './call.ts';
import type { LocalNode } from './node.ts';
import type { Handlers, Peers } from './peers.ts';
import { DATA } from './replica.ts';
import type { TombstoneCollector } from './tombstones.ts';
import type { Writes } from './writes.ts';

export function handlersOf(
  node: LocalNode,
  peers: Peers,
  writes: Writes,
  collector: TombstoneCollector,
): Handlers {
  const { replica, settings } = node;
  return {
    ping: () => [node.built, replica.metadata.fenced],
    sync: () => replica.save().then(() => null),
    progress: () => [node.completeThrough, node.usable],
    capacity: () => settings.maxViewReplicas,
    read(keys) {
      const states: (Uint8Array | null)[] = [];
      let bytes = 0;
      for (const key of keys) {
        const state = replica.get(DATA, key) ?? null;
        bytes += (state?.length ?? 0) + 5;
        if (bytes > settings.maxStateBytes && states.length > 0) break;
        states.push(state);
      }
      return states;
    },
    async apply(pairs) {
      const results = pairs.map(([key, state]) => node.apply(key, state));
      await replica.flushed();
      return results;
    },
    async write([key, value, replaced, ack, timeoutMs]) {
      const context = replaced === null ? EMPTY : decodeState(replaced);
      const call = new Call(node, peers, undefined, Math.min(timeoutMs, settings.timeoutMs));
      try {
        return [
          '',
          await writes.write({ key, value: value ?? undefined, context, ack }, call, true),
        ];
      } catch (error) {
        if (!(error instanceof KvError)) throw error;
        // These are thrown only before the write is issued, and concern this node alone.
        const local = ['KV_CLOSED', 'KV_FAILED', 'KV_CORRUPT'].includes(error.code);
        return [local ? 'KV_UNAVAILABLE' : error.code, error.message];
      }
    },
    range: ([gte, lt, limit, reverse]) =>
      replica.scan(DATA, { gte, lt: lt ?? undefined, limit, reverse }),
    hashes: async ([level, nodes]) =>
      (await replica.tree(node.closing.signal)).hashes(level, nodes),
    digests: ([leaves, gte]) => replica.digests(leaves, gte),
    barrier: (argument) => collector.barrier(argument),
    drop: (argument) => collector.drop(argument),
  };
}
