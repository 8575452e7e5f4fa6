/** The options that the three protocols share, and their validation. */
import type { Clock } from '@ds/clock';
import {
  arrayOf,
  callable,
  type Fields,
  flag,
  integer,
  keyValueStore,
  MONOTONIC_CLOCK,
  required,
  TRANSPORT,
  word,
} from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import type { NodeId, Transport } from '@ds/transport';

/** A fixed group of nodes, and this node's connection to it. */
export interface GroupOptions {
  /** Connects the members. It stays open after `close`. */
  readonly transport: Transport;
  /** The ids of 1 to 32 members, this one included. Equal on all members, in any order. */
  readonly members: readonly NodeId[];
  /**
   * The prefix of the channel names, of up to 48 bytes. Groups that share a transport need
   * different names.
   * @default 'paxos', 'paxos-kv' or 'bully'
   */
  readonly name?: string | undefined;
  /** The source of timers. The wall clock is never read. @default systemClock */
  readonly clock?: Clock | undefined;
}

/** The options of a member that keeps an acceptor's state. */
export interface PaxosOptions extends GroupOptions {
  /** An engine that is empty or belongs to this member. It stays open after `close`. */
  readonly store: KeyValueStore;
  /**
   * Whether this member may found a new group, once all members are up and empty. An empty member
   * cannot tell a first start from a lost disk, so pass `true` for the first start, and never again. It
   * has no effect on an engine with data. @default false
   */
  readonly bootstrap?: boolean | undefined;
  /** Told when an empty member opens without `bootstrap`, and so waits. @default console.warn */
  readonly onProblem?: ((problem: string) => void) | undefined;
  /** The timeout of a call, including its retries. @default 5000 */
  readonly timeoutMs?: number | undefined;
  /** Returns a number in [0, 1), for ids and backoff. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** The timing of bully election. */
export interface ElectionOptions {
  /** The interval at which the leader announces itself. @default 100 */
  readonly heartbeatIntervalMs?: number | undefined;
  /**
   * The silence after which the leader counts as failed. An election takes half of this
   * time. Must be at least twice `heartbeatIntervalMs`, and should exceed four round trips.
   * @default five times `heartbeatIntervalMs`
   */
  readonly electionTimeoutMs?: number | undefined;
}

export interface Timing {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
}

const MAX_MEMBERS = 32;
const duration = /* @__PURE__ */ integer(1, 2 ** 31 - 1);

export const STORE: Fields<{ store: KeyValueStore }> = {
  store: required(keyValueStore('snapshot')),
};

export const GROUP_FIELDS: Fields<GroupOptions> = {
  transport: required(TRANSPORT),
  members: required(arrayOf(word(128))),
  name: word(48),
  clock: MONOTONIC_CLOCK,
};

export const PAXOS_FIELDS: Fields<PaxosOptions> = {
  ...GROUP_FIELDS,
  ...STORE,
  bootstrap: flag,
  onProblem: callable,
  timeoutMs: duration,
  random: callable,
};

export const ELECTION_FIELDS: Fields<ElectionOptions> = {
  heartbeatIntervalMs: duration,
  electionTimeoutMs: duration,
};

/** The members in the order that all of them share. */
export function sortedMembers(who: string, { members, transport }: GroupOptions): NodeId[] {
  const sorted = [...new Set(members)].sort();
  const isValid = sorted.length === members.length && sorted.length <= MAX_MEMBERS;
  if (isValid && sorted.includes(transport.self)) return sorted;
  throw new RangeError(
    `${who}: members must be up to ${MAX_MEMBERS} different ids that include '${transport.self}', got ${JSON.stringify(members)}`,
  );
}

export function timingOf(who: string, options: ElectionOptions): Timing {
  const { heartbeatIntervalMs = 100, electionTimeoutMs = 5 * heartbeatIntervalMs } = options;
  if (electionTimeoutMs >= 2 * heartbeatIntervalMs) {
    return { heartbeatIntervalMs, electionTimeoutMs };
  }
  throw new RangeError(
    `${who}: electionTimeoutMs must be at least twice heartbeatIntervalMs (${heartbeatIntervalMs}), got ${electionTimeoutMs}`,
  );
}
