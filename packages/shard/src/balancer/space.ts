/**
 * Decides which data to move off a shard that is low on disk space, as a pure function. The
 * balancer takes these steps before it balances load or size.
 */
import type { KvHealth } from '@ds/kv';
import { roomOf } from '../backpressure.ts';

export interface Space {
  readonly health: KvHealth;
  /** Whether the shard may receive data. */
  readonly isTarget: boolean;
}

/** By shard id. */
export type Spaces = ReadonlyMap<string, Space>;

export interface Shed {
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
  readonly reason: string;
}

/**
 * Chooses a move from the shard with the least free space to the one with the most.
 *
 * The target must have over twice as much free space, and receives only part of the difference.
 * Data therefore never moves back, and shards that share a volume exchange nothing. Each step is
 * small, because writers may fill another shard in the meantime.
 */
export function nextShed(
  spaces: Spaces,
  pieceBytes: number,
  skipped: ReadonlySet<string>,
): Shed | undefined {
  const shards = [...spaces]
    .map(([id, space]) => ({ id, ...space, free: space.health.freeBytes ?? Number.MAX_VALUE }))
    .sort((a, b) => a.free - b.free);
  const source = shards.find(({ id, health }) => roomOf(health) < 0 && !skipped.has(id));
  const target = shards.findLast(({ isTarget }) => isTarget);
  if (!source || !target || target.free <= 2 * source.free) return undefined;
  const wanted = Math.max(4 * pieceBytes, -roomOf(source.health) / 4);
  const most = Math.min(target.free - source.free, source.health.usedBytes ?? 0) / 3;
  const reason = `shard ${source.id} has only ${source.free} bytes free; move data to shard ${target.id}`;
  return { from: source.id, to: target.id, bytes: Math.min(wanted, most), reason };
}
