/** Options of `KvNode` and of its operations. */
import type { CoreParts } from '@ds/cluster/internal';
import type { SessionTag } from '@ds/raft';
import type { Condition } from '@ds/raft/internal';
import type { Quota } from './quota.ts';

export interface KvNodeOptions extends CoreParts, KvLimits {
  /** @default no quota */
  readonly quota?: Quota | undefined;
}

export interface KvLimits {
  /** Timeout per operation, including elections and retries. @default 5_000 */
  readonly timeoutMs?: number;
  /** Maximum operations in flight; further ones get `KV_OVERLOADED`. @default 8_192 */
  readonly maxInFlight?: number;
  /** Maximum bytes of writes in flight; further ones get `KV_OVERLOADED`. @default 64 MiB */
  readonly maxInFlightBytes?: number;
  /** Maximum command size, in bytes. @default the transport's message limit minus 4 KiB */
  readonly maxCommandBytes?: number;
}

export interface WriteOptions {
  /** Deduplicates a retried write; see "Sessions" in docs/api.md. */
  readonly tag?: SessionTag | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Attaches the written keys to this lease, so that they expire with it. */
  readonly lease?: number | undefined;
}

export interface ConditionalWriteOptions extends WriteOptions {
  readonly condition?: Condition | undefined;
}

export interface PutOptions extends ConditionalWriteOptions {
  /** Reports whether the key existed, at the cost of one read on every node. @default false */
  readonly look?: boolean | undefined;
}

export interface ReadOptions {
  /** `stale` reads the local state without contacting a quorum. @default 'linearizable' */
  readonly consistency?: 'linearizable' | 'stale';
  readonly signal?: AbortSignal | undefined;
}
