/** Adds, drains and moves shards in a running experiment. Any node can coordinate a change. */
import { DemoError } from '@ds/demo';
import { retry } from './retry.ts';
import { isApplied, type ShardChange, type SlotMap } from './shards.ts';
import type { Supervisor } from './supervisor.ts';

const MAP_TIMEOUT_MS = 2_000;

export function describeChange(change: ShardChange): string {
  if (change.type === 'move') return `Slot ${change.slot} moves to ${change.shard}`;
  return `Shard ${change.shard} is being ${change.type === 'add' ? 'added' : 'drained'}`;
}

/** A divided slot counts for the shard that has its end. */
export function describeMap({ shards, owners }: SlotMap): string {
  const slotsOf = (id: string): number => owners.filter((ids) => ids.at(-1) === id).length;
  return `Slots per shard: ${shards.map(({ id }) => `${id} ${slotsOf(id)}`).join(', ')}`;
}

export async function readMap(supervisor: Supervisor): Promise<SlotMap> {
  return coordinator(supervisor).call('shardMap', MAP_TIMEOUT_MS);
}

/** Repeats `change`, which also resumes an interrupted plan, until the map shows it. */
export async function applyChange(supervisor: Supervisor, change: ShardChange): Promise<SlotMap> {
  const before = await retry(supervisor.signal, () => readMap(supervisor));
  const others = before.shards.filter(({ id, state }) => id !== change.shard && state === 'active');
  if (change.type === 'drain' && others.length === 0) {
    throw new DemoError(`${change.shard} is the last shard: add another before draining it.`);
  }
  return retry(supervisor.signal, async () => {
    await coordinator(supervisor).call('reshard', change, 'done');
    const map = await readMap(supervisor);
    if (isApplied(change, map)) return map;
    throw new DemoError(`The map does not show this change: ${describeChange(change)}.`);
  });
}

/** The last reachable node, so that another node resumes the plan of a killed leader. */
function coordinator(supervisor: Supervisor) {
  return supervisor.nodes.get(supervisor.reachable().at(-1)!)!;
}
