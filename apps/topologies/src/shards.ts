/** The shards of the sharded topologies, as the nodes, the supervisor and the page see them. */

export const INITIAL_SHARDS: readonly string[] = ['s1', 's2', 's3'];
/** Its replicas run from the start, but it is not in the first map. */
export const SPARE_SHARD = 's4';
export const SHARDS: readonly string[] = [...INITIAL_SHARDS, SPARE_SHARD];
/** Few enough to draw each as a button. */
export const SLOTS = 16;

export type ShardChange =
  | { readonly type: 'add' | 'drain'; readonly shard: string }
  | { readonly type: 'move'; readonly shard: string; readonly slot: number };

/** The shard map, by hash slot. */
export interface SlotMap {
  readonly epoch: number;
  readonly shards: readonly { readonly id: string; readonly state: 'active' | 'draining' }[];
  /** The shards that own each slot: several if a range ends inside it. */
  readonly owners: readonly (readonly string[])[];
  readonly hasPlan: boolean;
  /** The slots that the current plan has yet to move, and their targets. */
  readonly moving: readonly { readonly slot: number; readonly to: string }[];
}

export function isApplied(change: ShardChange, { shards, owners, hasPlan }: SlotMap): boolean {
  const { shard } = change;
  if (hasPlan) return false;
  if (change.type === 'move') return owners[change.slot]!.every((id) => id === shard);
  return change.type === 'add'
    ? owners.flat().includes(shard)
    : !shards.some(({ id }) => id === shard);
}
