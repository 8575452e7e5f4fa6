/** A node's router over the shards of a sharded topology. The map is in a Raft group of its own. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Kv, KvError } from '@ds/kv';
import { type MapView, openSharded, type ShardedKv } from '@ds/shard';
import { INITIAL_SHARDS, SHARDS, SLOTS, type SlotMap } from '../shards.ts';
import type { Member, NodeContext, Sharding } from '../topology.ts';
import { openAuthority } from './coordination.ts';

/** Tiny, so that the page can show a move of a few kilobytes. */
const MOVES = { pieceBytes: 512, maxMoveBytesPerSecond: 2_048 };
const RETRY_MS = 50;

interface Shard {
  readonly kv: Kv;
  /** The role of this node's replica. Absent if `kv` is a client of other nodes. */
  role?(): string;
}

export async function openRouter(
  context: NodeContext,
  openShard: (id: string, index: number) => Promise<Shard>,
): Promise<Member> {
  const [map, ...opened] = await Promise.all([
    untilAvailable(() => openAuthority(context)),
    ...SHARDS.map((id, index) => untilAvailable(() => openShard(id, index))),
  ]);
  const shard = (id: string): Shard => opened[SHARDS.indexOf(id)]!;
  const kv = await untilAvailable(() =>
    openSharded({
      name: 'carts',
      map,
      by: 'hash',
      slots: SLOTS,
      ...MOVES,
      shards: Object.fromEntries(INITIAL_SHARDS.map((id) => [id, shard(id).kv])),
      connect: async (id) => shard(id).kv,
    }),
  );
  return {
    kv,
    sharding: shardingOf(kv, (id) => shard(id).kv),
    status() {
      const { epoch, shards: routed } = kv.status();
      const shards = SHARDS.map((id) => {
        const requests = routed.find((known) => known.id === id)?.requests ?? 0;
        return [id, { role: shard(id).role?.(), requests }] as const;
      });
      // Faults hit the leader of the first shard, which the scenario also drains.
      const role = shards[0]![1].role === 'leader' ? 's1 leader' : 'router';
      return { role, counters: { epoch }, shards: Object.fromEntries(shards) };
    },
  };
}

function shardingOf(kv: ShardedKv, handle: (id: string) => Kv): Sharding {
  return {
    shardOf: (key) => kv.shardOf(key),
    map: async (signal) => slotMapOf(await kv.map({ signal })),
    async change(change, onProgress) {
      const { shard } = change;
      await kv.recover();
      if (change.type === 'move') {
        await kv.move({ slots: [change.slot, change.slot] }, shard, { onProgress });
      } else if (change.type === 'add') {
        await kv.addShard(shard, { kv: handle(shard), onProgress });
      } else if ((await kv.map()).shards.some(({ id }) => id === shard)) {
        await kv.drainShard(shard, { onProgress });
      }
    },
  };
}

/** A restarted node may have to wait for the other nodes. */
async function untilAvailable<T>(open: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await open();
    } catch (error) {
      const code = error instanceof KvError && error.code;
      if (code !== 'KV_UNAVAILABLE' && code !== 'KV_UNCERTAIN') throw error;
    }
    await sleep(RETRY_MS);
  }
}

function slotMapOf({ epoch, shards, ranges, plan }: MapView): SlotMap {
  const touches = ({ slots }: { slots?: [number, number] }, slot: number): boolean =>
    slots![0] <= slot && slot <= slots![1];
  const owners = Array.from({ length: SLOTS }, (_, slot) =>
    ranges.filter((range) => touches(range, slot)).map(({ shard }) => shard),
  );
  const moving = owners.flatMap((ids, slot) =>
    (plan?.moves ?? [])
      .filter((move) => touches(move, slot) && ids.some((id) => id !== move.to))
      .map(({ to }) => ({ slot, to })),
  );
  return { epoch, shards, owners, moving, hasPlan: plan !== undefined };
}
