/**
 * Describes a Raft store to a client of 0.4.0, as one shard that every member serves
 * (legacy/client-view.ts of `@ds/raft-store`).
 */
import { newShard, type StoreRecord } from '../catalog-records.ts';

export function asOneShard(
  { name, id, definition, isReady, guarantees }: StoreRecord,
  members: readonly string[],
): StoreRecord {
  const { topology, replicas, engine } = definition;
  const shards = [newShard(members)];
  return {
    name,
    id,
    definition: { topology, replicas, shards: 1, engine },
    isReady,
    shards,
    guarantees: guarantees!,
  };
}
