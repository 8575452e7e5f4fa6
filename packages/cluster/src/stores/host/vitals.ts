/** What a member measures about itself for operators. No decision of the cluster depends on it. */
import type { RepairReport } from '@ds/objects';
import { messageOf } from '../../member/polling.ts';
import type { DiskUsage } from './disk-usage.ts';
import type { StoreHost } from './host.ts';

/** The outcome of the repair passes that one member has run on an object store. */
export interface RepairFindings {
  readonly name: string;
  readonly last?: Pick<RepairReport, 'chunks' | 'underReplicated' | 'lost' | 'unreachable'>;
  /** The time since `last`. Ages compare across members, whatever their clocks show. */
  readonly ageMs?: number;
  /** Why the last background pass failed. */
  readonly error?: string | undefined;
}

export interface Vitals {
  readonly disk?: DiskUsage | undefined;
  readonly diskError?: string;
  /** In the log of the cluster's own Raft group. */
  readonly appliedIndex: number;
  /** The same for each replica that is a member of a Raft group. */
  readonly logs: readonly { store: string; shard: number; appliedIndex: number }[];
  readonly repairs: readonly RepairFindings[];
}

export async function vitalsOf(host: StoreHost, signal: AbortSignal): Promise<Vitals> {
  // Before the disk is measured, so that all members read their positions at about the same time.
  const { appliedIndex } = host.parts.node.status();
  const logs = [...host.catalog.stores.values()].flatMap(({ name, id, shards }) =>
    shards.flatMap((_, shard) => {
      const index = host.localReplica(id, shard)?.state().appliedIndex;
      return index === undefined ? [] : [{ store: name, shard, appliedIndex: index }];
    }),
  );
  const disk = await host.disk.read(signal).then(
    (usage) => ({ disk: usage }),
    (error) => ({ diskError: messageOf(error) }),
  );
  return { ...disk, appliedIndex, logs, repairs: host.objects.repairs() };
}
