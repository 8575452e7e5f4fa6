/** What the application's thread and the member's thread agree on. Both run the same release. */
import type { MessagePort } from 'node:worker_threads';
import type { ReplicatedObjectsStatus } from '@ds/objects';
import type { CurrentRing } from '@ds/raft/internal';
import type { TransportStatus } from '@ds/transport';
import type { ClusterStatus, Members } from '../../interfaces/cluster.ts';
import type { ReplicaStatus, StoresHandle } from '../../interfaces/store.ts';
import type { AnyOptions } from '../embedded/default-stack.ts';
import type { ClonedError } from './cloned-errors.ts';

/** The `workerData` of the member's thread. */
export interface Ports {
  /** See cross-thread-calls.ts. */
  readonly calls: MessagePort;
  /** See client-link.ts. */
  readonly client: MessagePort;
  /** See transport-bridge.ts. */
  readonly transport: MessagePort;
  /** Carries each {@link MemberState}. */
  readonly state: MessagePort;
}

export interface OpenRequest {
  readonly options: Omit<AnyOptions, 'thread' | 'merges' | 'onProblem' | 'onAudit'>;
  /** The URL of the user's module. */
  readonly module: string | undefined;
  /** The node id of the application's client. */
  readonly client: string;
  readonly wantsAudit: boolean;
}

/** The answers to the member's synchronous methods. */
export interface MemberState {
  readonly status: ClusterStatus;
  readonly members: Members;
  readonly replicas: readonly ReplicaStatus[];
  readonly dropped: TransportStatus['dropped'];
  /** The wall time on which the members agree, minus {@link processTimeMs}. */
  readonly agreedOffsetMs: number;
  /** The same for the host's wall clock, unless the member is in doubt about a jump of that clock. */
  readonly certainOffsetMs: number | undefined;
  /** Of each object store that the application has opened. */
  readonly objects: ReadonlyMap<string, ReplicatedObjectsStatus & { repairError: ClonedError }>;
  /** Absent before the first call of `ring`, and while the member has none. */
  readonly ring: { readonly history: CurrentRing['history']; readonly until: Instant } | undefined;
}

/** A time on both clocks, because the monotonic one stops in a suspend. */
export interface Instant {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

/** The monotonic clock of the process. The origin of `systemClock` may differ by thread. */
export function processTimeMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

export function currentInstant(): Instant {
  return { monotonicMs: processTimeMs(), wallMs: Date.now() };
}

/** The methods of `stores` that take options, with the number of arguments before those. */
export const STORES_METHODS: Readonly<
  Record<Exclude<keyof StoresHandle, 'localStatus' | 'lostWrites' | 'clearLostWrites'>, number>
> = {
  list: 0,
  status: 0,
  alter: 2,
  cancelAlteration: 1,
  checkIndexes: 1,
  drop: 1,
  drain: 1,
  undrain: 1,
  settle: 0,
  promote: 2,
  repair: 1,
  rebuild: 2,
  handOver: 0,
};
