/**
 * Everything that `ds-cluster status` and the status page show: the health report, with each member's
 * measurements and the inventory.
 *
 * A problem concerns the cluster, and makes `status` fail. A warning, such as a dead letter, concerns
 * the application's work, announces a problem, or is a gap in this report.
 */
import type { Clock } from '@ds/clock';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import type { MemberStatus, ReplicaStatus, StoreStatus } from '../../interfaces/store.ts';
import type { DiskUsage } from '../../stores/host/disk-usage.ts';
import type { Vitals } from '../../stores/host/vitals.ts';
import { type ClusterReport, reportOf, stallsOf } from './health.ts';
import { bytesIn, type Inventory, inventoryOf, type ObjectStoreReport } from './inventory.ts';
import type { WorkReport } from './journal-inspector.ts';
import { showBytes } from './tables.ts';

/** A position in a Raft log. */
interface LogPosition {
  readonly appliedIndex?: number;
  /** The entries by which it trails the most advanced member that answered. */
  readonly lag?: number;
}

export interface MemberOverview extends MemberStatus, LogPosition {
  readonly disk?: Omit<DiskUsage, 'stores' | 'objects'>;
}

export interface StoreOverview extends StoreStatus {
  readonly replicas: readonly (ReplicaStatus & LogPosition)[];
  /** All its files, logs included, on the members that answered. */
  readonly diskBytes?: number;
}

export interface Overview extends ClusterReport, Partial<WorkReport> {
  readonly members: readonly MemberOverview[];
  readonly stores: readonly StoreOverview[];
  readonly objectStores?: readonly ObjectStoreReport[];
  readonly warnings?: readonly string[];
}

/** A repair report lists no more keys than this. */
const MAX_LOST = 1_000;
const SAGA_REQUEST_WAIT_MS = 30_000;
/** A disk is nearly full while less than this share of it is free, and less than `AMPLE_BYTES`. */
const LOW_SHARE = 0.1;
const AMPLE_BYTES = 5e9;

/** Needs no quorum. Problems and warnings quote no key, because the status page needs no token. */
export async function overviewOf(
  cluster: MemberHandle,
  clock: Clock,
  signal: AbortSignal,
): Promise<Overview> {
  // In this order, because the report waits until the members that are up are known.
  const report = await reportOf(cluster, clock, signal);
  const inventory = await inventoryOf(cluster, signal);
  const { vitals, objectStores, work } = inventory;
  return {
    ...report,
    members: report.members.map((member) => describeMember(member, vitals)),
    stores: report.stores.map((store) => describeStore(store, vitals)),
    objectStores,
    ...work,
    problems: [...report.problems, ...problemsOf(inventory)],
    warnings: [...warningsOf(inventory), ...stallsOf(cluster)],
  };
}

function describeMember(member: MemberStatus, vitals: Inventory['vitals']): MemberOverview {
  const own = vitals.get(member.name);
  if (own === undefined) return member;
  const { appliedIndex, disk } = own;
  const newest = Math.max(...[...vitals.values()].map((each) => each.appliedIndex));
  const usage = disk && {
    disk: { bytes: disk.bytes, freeBytes: disk.freeBytes, volumeBytes: disk.volumeBytes },
  };
  return { ...member, appliedIndex, lag: newest - appliedIndex, ...usage };
}

function describeStore(store: StoreStatus, vitals: Inventory['vitals']): StoreOverview {
  const indexIn = (own: Vitals | undefined, shard: number): number | undefined =>
    own?.logs.find((log) => log.store === store.name && log.shard === shard)?.appliedIndex;
  const all = [...vitals.values()];
  const replicas = store.replicas.map((replica) => {
    const appliedIndex = indexIn(vitals.get(replica.member), replica.shard);
    if (appliedIndex === undefined) return replica;
    const newest = Math.max(...all.map((own) => indexIn(own, replica.shard) ?? 0));
    return { ...replica, appliedIndex, lag: newest - appliedIndex };
  });
  const measured = all.reduce((sum, { disk }) => sum + bytesIn(disk?.stores, store.id), 0);
  // For a member without a measurement, the engines' figures are the best estimate.
  const unmeasured = store.replicas.filter(({ member }) => !vitals.get(member)?.disk);
  const diskBytes = unmeasured.reduce((sum, { bytes }) => sum + bytes, measured);
  return { ...store, replicas, diskBytes };
}

function problemsOf({ objectStores, work }: Inventory): string[] {
  const problems: string[] = [];
  for (const { name, lastRepair } of objectStores) {
    const lost = lastRepair?.lost.length ?? 0;
    if (lost === 0) continue;
    const count = lost < MAX_LOST ? lost : `at least ${lost}`;
    problems.push(
      `object store '${name}' has no intact copy of ${count} of its objects; \`ds-cluster status --json\` lists them. Restore a member's disk, or put or delete them`,
    );
  }
  for (const { name, error } of work?.queues ?? []) {
    if (error !== undefined) problems.push(`queue '${name}' cannot be read: ${error}`);
  }
  return problems;
}

/**
 * The alert about a full disk ends as soon as writes succeed, which a compaction of the member's own
 * files can achieve. This depends only on the free space, so it also lasts through a restart.
 */
function isNearlyFull({ bytes, freeBytes, volumeBytes }: DiskUsage): boolean {
  if (freeBytes === undefined) return false;
  return freeBytes < Math.min(LOW_SHARE * (volumeBytes ?? bytes + freeBytes), AMPLE_BYTES);
}

function warningsOf({ vitals, objectStores, work, workError }: Inventory): string[] {
  const warnings: string[] = [];
  for (const [member, { disk, diskError }] of vitals) {
    if (disk && isNearlyFull(disk)) {
      const free = showBytes(disk.freeBytes!);
      warnings.push(
        `${member}: its disk is nearly full, with ${free} free; delete data or enlarge it`,
      );
    }
    if (diskError) warnings.push(`${member}: its directory was not measured: ${diskError}`);
  }
  for (const { name, repairErrors } of objectStores) {
    warnings.push(...repairErrors.map((each) => `object store '${name}': repair failed ${each}`));
  }
  if (work === undefined)
    return [...warnings, `queues, topics and sagas are unknown: ${workError}`];
  for (const { name, counts, isPaused } of work.queues) {
    if (isPaused) warnings.push(`queue '${name}' is paused; \`ds-broker resume\` continues it`);
    if (!counts?.dead) continue;
    const letters = counts.dead === 1 ? '1 dead letter' : `${counts.dead} dead letters`;
    warnings.push(`queue '${name}' has ${letters}; see \`ds-broker dead\``);
  }
  const { parked = 0 } = work.sagas;
  const sagas = parked === 1 ? '1 saga is' : `${parked} sagas are`;
  if (parked > 0) warnings.push(`${sagas} parked; see \`ds-saga list\``);
  const { refusedLately, waitingMs } = work.sagaRequests;
  if (refusedLately) {
    warnings.push(
      "sagas have refused a request of a transaction within the last day; the journal's stream 'saga-refused/requests' has the reasons",
    );
  }
  if (waitingMs >= SAGA_REQUEST_WAIT_MS) {
    warnings.push(
      `a transaction's request for a saga has waited for ${Math.floor(waitingMs / 1_000)} s; check that a saga worker is running, and that every store is available`,
    );
  }
  return warnings;
}
