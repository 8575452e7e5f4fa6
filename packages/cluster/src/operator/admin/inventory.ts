/** What a cluster holds besides its stores' replicas: disks, object stores, queues, topics and sagas. */
import { deadline } from '@ds/clock';
import { orAborted } from '@ds/internal';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import { messageOf } from '../../member/polling.ts';
import type { StoreHost } from '../../stores/host/host.ts';
import type { RepairFindings, Vitals } from '../../stores/host/vitals.ts';
import { storeHostOf } from '../../stores/lazy-stores.ts';
import { inspectorOf, type WorkReport } from './journal-inspector.ts';

export interface ObjectStoreReport {
  readonly name: string;
  readonly replicas: number;
  /** On the members that answered. */
  readonly diskBytes: number;
  /** The newest repair pass of any member. Absent during the first minute after a start. */
  readonly lastRepair?: RepairFindings['last'] & { readonly ageMs: number };
  /** Why background passes fail, by member. */
  readonly repairErrors: readonly string[];
}

export interface Inventory {
  /** By member. Members that did not answer are absent. */
  readonly vitals: ReadonlyMap<string, Vitals>;
  readonly objectStores: readonly ObjectStoreReport[];
  /** Absent if the journal could not be read, and then `workError` says why. */
  readonly work?: WorkReport;
  readonly workError?: string;
}

const WORK_TIMEOUT_MS = 2_000;

/** Needs no quorum, and takes at most about two seconds. */
export async function inventoryOf(cluster: MemberHandle, signal: AbortSignal): Promise<Inventory> {
  const host = await storeHostOf(cluster);
  const [vitals, work] = await Promise.all([
    askMembers(host, signal),
    surveyWork(cluster, host, signal),
  ]);
  signal.throwIfAborted();
  const objectStores = [...host.objects.definitions()].map(([name, replicas]) =>
    describeObjectStore(name, replicas, vitals),
  );
  return { vitals, objectStores, ...work };
}

async function askMembers(host: StoreHost, signal: AbortSignal): Promise<Map<string, Vitals>> {
  const { self } = host.parts.node;
  const asked = [...new Set([self, ...host.layout().members.filter(host.heartbeats.isAlive)])];
  const answers = await Promise.allSettled(asked.map((id) => host.calls.vitals(id, signal)));
  // The report on the members says which are unreachable.
  return new Map(
    answers.flatMap((answer, i) =>
      answer.status === 'fulfilled' ? [[asked[i]!, answer.value] as const] : [],
    ),
  );
}

async function surveyWork(
  cluster: MemberHandle,
  host: StoreHost,
  signal: AbortSignal,
): Promise<Pick<Inventory, 'work' | 'workError'>> {
  if (cluster.status().leader === undefined) return { workError: 'there is no leader' };
  using limit = deadline(host.parts.clock, WORK_TIMEOUT_MS, signal);
  try {
    return { work: await orAborted(inspectorOf(cluster).survey(), limit.signal) };
  } catch (error) {
    const late = `the journal was not read within ${WORK_TIMEOUT_MS} ms; ask again`;
    return { workError: limit.signal.aborted ? late : messageOf(error) };
  }
}

/** An own property, because a store may be named `constructor`. */
export function bytesIn(sizes: Readonly<Record<string, number>> | undefined, key: string): number {
  return sizes !== undefined && Object.hasOwn(sizes, key) ? sizes[key]! : 0;
}

function describeObjectStore(
  name: string,
  replicas: number,
  vitals: ReadonlyMap<string, Vitals>,
): ObjectStoreReport {
  let diskBytes = 0;
  let lastRepair: ObjectStoreReport['lastRepair'];
  const repairErrors: string[] = [];
  for (const [member, { disk, repairs }] of vitals) {
    diskBytes += bytesIn(disk?.objects, name);
    const { last, ageMs = 0, error } = repairs.find((each) => each.name === name) ?? {};
    // A pass covers the whole store, so the newest supersedes those of other members.
    if (last && ageMs < (lastRepair?.ageMs ?? Infinity)) lastRepair = { ...last, ageMs };
    if (error !== undefined) repairErrors.push(`on '${member}': ${error}`);
  }
  return { name, replicas, diskBytes, ...(lastRepair && { lastRepair }), repairErrors };
}
