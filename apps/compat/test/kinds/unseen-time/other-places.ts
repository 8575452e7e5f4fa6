/** The options for a length of time that have no row in entrances.ts, each as `package option`. */

/** These need a group of nodes. Each names the file below `packages` that suspends a node, and the test. */
export const TESTED_ELSEWHERE: Readonly<Record<string, readonly [file: string, title: string]>> = {
  'cluster leaseMs': ['cluster/test/unit/cluster.slow.test.ts', 'detects a suspend immediately'],
  'raft ttlMs': ['cluster/test/unit/cluster.slow.test.ts', 'detects a suspend immediately'],
  'raft maxStalenessMs': ['raft/test/unit/node.test.ts', 'its lease after a host suspend'],
  'raft-store ttlMs': ['cluster/test/one-member/clocks.heavy.test.ts', 'all members are suspended'],
  'replication leaseMs': ['replication/test/chain/schedules.ts', 'while its host was suspended'],
};

const BY_WALL_CLOCK = 'it is compared with the wall clock, or with the time of a server';
const PASSED_ON = 'it is passed on to a Raft store';
const LATE_IS_SAFE =
  'it ends later after a suspend, which only keeps data or refuses calls for longer';
const FENCED = 'the others take over by their own clocks, and the former holder cannot commit';

/** The others, each with the reason why it has no row. */
export const WITHOUT_ROW: Readonly<Record<string, string>> = {
  'broker leaseMs': FENCED,
  'broker maxAgeMs': BY_WALL_CLOCK,
  'broker retentionMs': BY_WALL_CLOCK,
  'broker sessionTimeoutMs': FENCED,
  'cache maxStaleMs': 'it is a lease on both clocks, like that of a ClusterCache',
  'clock maxDriftPpm':
    'a BoundedClock must ignore the wall clock, so its user replaces it on waking',
  'cluster ttlMs': 'cluster.put counts only the time with a leader, like the leases of locks',
  'crdt maxAgeMs': BY_WALL_CLOCK,
  'gateway openMs': LATE_IS_SAFE,
  'journal maxAgeMs': BY_WALL_CLOCK,
  'kv ttlMs': PASSED_ON,
  'objects lifetimeMs': LATE_IS_SAFE,
  'objects retentionMs': LATE_IS_SAFE,
  'raft-store lifetimeMs': LATE_IS_SAFE,
  'ratelimit blockMs': LATE_IS_SAFE,
  'ratelimit leaseMs': 'the bound counts the tokens of a suspended host as on lease',
  'ratelimit maxWaitMs': LATE_IS_SAFE,
  'resilience leaseMs': FENCED,
  'resilience openMs': LATE_IS_SAFE,
  'saga retentionMs': BY_WALL_CLOCK,
  'sim maxDriftPpm': 'it describes a simulated fault',
  'txn retentionMs': LATE_IS_SAFE,
  'txn ttlMs': PASSED_ON,
};
