/**
 * The metrics of each channel that publishes plain events.
 *
 * Only the listed facts are read, so a fact that a publisher adds later cannot leak. A message with
 * an `error` also gets `error.type`. Free-text facts are not dimensions.
 */
import type { AttributeMap, Facts } from './attributes.ts';
import type { Metric } from './instruments.ts';
import { DATABASE_BUCKETS, SAGA_BUCKETS } from './operation-table.ts';

interface EventMetric extends Metric {
  /** The fact to record, in milliseconds for a duration. By default each event counts as 1. */
  readonly fact?: string;
}

export interface EventMapping {
  readonly metrics: readonly EventMetric[];
  readonly dimensions: AttributeMap;
  /** Computes further facts. */
  readonly derive?: (message: Facts) => Facts;
  /** The name of a span event. Only for events that are published in their caller's context. */
  readonly spanEvent?: string;
}

function count(name: string, unit: string, description: string, fact?: string): EventMetric {
  return {
    name: `ds.${name}`,
    unit: unit === 'By' ? unit : `{${unit}}`,
    description,
    ...(fact && { fact }),
  };
}

function time(
  name: string,
  description: string,
  fact: string,
  buckets = DATABASE_BUCKETS,
): EventMetric {
  return { name: `ds.${name}`, unit: 's', description, buckets, fact };
}

function event(dimensions: AttributeMap, ...metrics: EventMetric[]): EventMapping {
  return { dimensions, metrics };
}

const NODE = { 'ds.node': 'node' };
const PEER = { ...NODE, 'ds.peer': 'peer' };
const GROUP = { 'messaging.consumer.group.name': 'group' };
const QUEUE = { 'messaging.destination.name': 'queue' };
const MAP = { 'ds.shard.map': 'name' };
const LIMITER = { 'ds.ratelimit.name': 'name' };
const SAGA = { 'ds.saga.name': 'saga' };
const JOB = { 'ds.streams.job': 'job' };

export const EVENTS: Readonly<Record<string, EventMapping>> = {
  'ds:broker:assigned': event(
    GROUP,
    count('broker.partitions.assigned', 'partition', 'Partitions assigned to a member.'),
  ),
  'ds:broker:revoked': event(
    GROUP,
    count('broker.partitions.revoked', 'partition', 'Partitions revoked from a member.'),
  ),
  'ds:broker:evicted': event(
    GROUP,
    count('broker.members.evicted', 'member', 'Members evicted from a group.'),
  ),
  'ds:broker:error': {
    ...event(
      { ...GROUP, 'messaging.destination.name': 'destination' },
      count('broker.errors', 'error', 'Background failures.'),
    ),
    derive: ({ queue, topic }) => ({ destination: queue ?? topic }),
  },
  'ds:broker:job-completed': event(QUEUE, count('broker.jobs.completed', 'job', 'Jobs completed.')),
  'ds:broker:job-failed': event(
    QUEUE,
    count('broker.jobs.failed', 'attempt', 'Failed attempts of jobs.'),
  ),
  'ds:broker:job-dead': event(
    QUEUE,
    count('broker.jobs.dead', 'job', 'Jobs that became dead letters.'),
  ),
  'ds:broker:job-rejected': event(
    QUEUE,
    count('broker.jobs.rejected', 'job', 'Acknowledgements after the end of the lease.'),
  ),

  'ds:cache:load-failed': event(
    {},
    count('cache.load.failures', 'load', 'Failed loads and refreshes.'),
  ),
  'ds:cache:tier-away': event(
    {},
    count('cache.tier.failures', 'error', 'Failures to reach the shared tier.'),
  ),
  'ds:cache:write-failed': event(
    {},
    count('cache.write.failures', 'write', 'Failed write-behind batches.'),
  ),

  'ds:eventstore:conflict': event(
    { 'ds.eventstore.category': 'category' },
    count('eventstore.conflicts', 'conflict', 'Appends that lost to another writer.'),
  ),
  'ds:eventstore:projection-failed': event(
    { 'ds.projection': 'projection' },
    count('eventstore.projection.failures', 'error', 'Failures of projections.'),
  ),

  'ds:gossip:change': {
    ...event(
      { 'ds.node': 'self', 'ds.state': 'state' },
      count('gossip.changes', 'change', 'Changes of members, by new state.'),
    ),
    derive: ({ member }) => ({ state: (member as Facts).state }),
  },
  'ds:gossip:problem': {
    ...event({ 'ds.node': 'self' }, count('gossip.errors', 'error', 'Problems of the protocol.')),
    derive: ({ problem }) => ({ error: problem }),
  },

  'ds:journal:failed': event(
    {},
    count('journal.failures', 'error', 'Failures of the underlying store.'),
  ),

  'ds:objects:problem': event(
    { 'ds.node': 'node' },
    count('objects.errors', 'error', 'Failed replicas, repair passes and served requests.'),
  ),

  'ds:kv:commit-failed': event(
    {},
    count('kv.commit.failures', 'commit', 'Writes that the engine rejected.'),
  ),
  'ds:kv:failover': {
    ...event({ 'ds.peer': 'to' }, count('kv.failovers', 'failover', 'Changes of server.')),
    spanEvent: 'ds.kv.failover',
  },
  // The endpoints are URLs, which may contain credentials.
  'ds:kv:etcd-failover': event(
    {},
    count('kv.etcd.failovers', 'failover', 'Changes of etcd member.'),
  ),

  'ds:raft:change': event(
    { ...NODE, 'ds.state': 'role' },
    count('raft.changes', 'change', 'Changes of role, term or leader.'),
  ),
  'ds:raft:members': event(
    NODE,
    count('raft.reconfigurations', 'change', 'Changes of configuration.'),
  ),
  'ds:raft:apply': {
    ...event(NODE, count('raft.entries.applied', 'entry', 'Entries applied.', 'entries')),
    derive: ({ firstIndex, lastIndex }) => ({
      entries: Number(lastIndex) - Number(firstIndex) + 1,
    }),
  },
  'ds:raft:sync': event(NODE, time('raft.sync.duration', 'Duration of log syncs.', 'elapsedMs')),
  'ds:raft:compact': event(NODE, count('raft.compactions', 'compaction', 'Log compactions.')),
  'ds:raft:restore': event(
    NODE,
    count('raft.restores', 'snapshot', 'Snapshots restored from a leader.'),
  ),
  'ds:raft:failure': event(NODE, count('raft.failures', 'error', 'Failures that stopped a node.')),
  'ds:raft:problem': event(NODE, count('raft.problems', 'problem', 'Health problems reported.')),

  'ds:ratelimit:denied': event(
    LIMITER,
    count('ratelimit.denied', 'request', 'HTTP requests over a rate limit.'),
  ),
  'ds:ratelimit:shed': event(
    LIMITER,
    count('ratelimit.shed', 'request', 'HTTP requests shed under load.'),
  ),
  'ds:ratelimit:unavailable': event(
    { ...LIMITER, 'ds.ratelimit.source': 'source' },
    count('ratelimit.unavailable', 'call', 'Calls that found the shared state unavailable.'),
  ),
  'ds:ratelimit:save-failed': event(
    LIMITER,
    count('ratelimit.save.failures', 'error', 'Failures to save a quota.'),
  ),

  'ds:replication:conflict': event(
    NODE,
    count('replication.conflicts', 'conflict', 'Concurrent writes to one key.'),
  ),
  'ds:replication:view': event(
    NODE,
    count('replication.views', 'view', 'Leaderless views entered.'),
  ),
  'ds:replication:rebuild': event(
    NODE,
    count('replication.rebuilds', 'rebuild', 'Rebuilds of a replica.'),
  ),
  'ds:replication:hint': event(
    { ...NODE, 'ds.peer': 'target', 'ds.replication.stored': 'stored' },
    count('replication.hints', 'hint', 'Hints stored or dropped.'),
  ),
  'ds:replication:read-repair': event(
    NODE,
    count('replication.read_repairs', 'repair', 'Reads that found stale replicas.'),
  ),
  'ds:replication:anti-entropy': event(
    PEER,
    count('replication.anti_entropy.exchanges', 'exchange', 'Anti-entropy exchanges.'),
    count('replication.anti_entropy.repairs', 'key', 'Keys repaired.', 'keysRepaired'),
  ),
  'ds:replication:collect': event(
    NODE,
    count('replication.tombstones.collected', 'tombstone', 'Tombstones removed.', 'tombstones'),
  ),
  'ds:replication:snapshot': event(
    PEER,
    count('replication.snapshots', 'snapshot', 'Snapshot transfers started or resumed.'),
  ),
  'ds:replication:chain-view': event(
    { ...NODE, 'ds.state': 'role' },
    count('replication.chain.views', 'view', 'Chain views entered.'),
  ),
  'ds:replication:capture-reset': event(
    {},
    count('replication.capture.resets', 'reset', 'Resets of change capture.'),
  ),
  'ds:replication:leader': event(
    NODE,
    count('replication.leader.changes', 'change', 'Changes of leader.'),
  ),
  'ds:replication:step-down': event(
    NODE,
    count('replication.leader.step_downs', 'change', 'Leaders that stepped down.'),
  ),
  'ds:replication:error': event(PEER, count('replication.errors', 'error', 'Background failures.')),

  'ds:saga:ended': event(
    { ...SAGA, 'ds.saga.outcome': 'outcome' },
    time('saga.duration', 'Time from the start of a saga to its end.', 'durationMs', SAGA_BUCKETS),
  ),
  'ds:saga:parked': event(
    { ...SAGA, 'ds.saga.step': 'step', 'ds.saga.reason': 'reason' },
    count('saga.parked', 'saga', 'Sagas parked for an operator.'),
  ),
  'ds:saga:retry': event(
    { ...SAGA, 'ds.saga.step': 'step', 'ds.saga.action': 'action' },
    count('saga.retries', 'retry', 'Retries of steps.'),
  ),
  'ds:saga:takeover': event(
    SAGA,
    count('saga.takeovers', 'saga', 'Sagas resumed after a restart or takeover.'),
  ),

  'ds:shard:map': event(
    MAP,
    count('shard.map.updates', 'update', 'Newer maps that a router learned.'),
  ),
  'ds:shard:piece': event(
    { ...MAP, 'ds.shard.from': 'from', 'ds.shard.to': 'to' },
    count('shard.move.records', 'record', 'Records moved.', 'records'),
    count('shard.move.io', 'By', 'Bytes moved.', 'bytes'),
    time('shard.freeze.duration', 'Time for which a moving range was frozen.', 'frozenMs'),
  ),
  'ds:shard:takeover': event(
    MAP,
    count('shard.move.takeovers', 'attempt', 'Attempts to take over a plan.'),
  ),
  'ds:shard:move-failed': event(
    MAP,
    count('shard.move.failures', 'attempt', 'Failed attempts to move.'),
  ),
  'ds:shard:balance': {
    ...event(
      { ...MAP, 'ds.shard.step': 'type' },
      count('shard.balance.steps', 'step', 'Splits, merges and moves of the balancer.'),
    ),
    derive: ({ step }) => ({ type: (step as Facts).type }),
  },
  'ds:shard:check-error': event(
    MAP,
    count('shard.check.errors', 'error', 'Failed background checks of a shard.'),
  ),
  'ds:shard:load-error': event(
    MAP,
    count('shard.balance.errors', 'error', 'Failures to store a load report.'),
  ),
  'ds:shard:index': event(
    { ...MAP, 'ds.shard.index': 'index', 'ds.state': 'state' },
    count('shard.index.changes', 'change', 'Changes of the state of an index.'),
  ),
  'ds:shard:indexer-error': event(
    { ...MAP, 'ds.shard.index': 'index' },
    count('shard.index.errors', 'error', 'Failures of a global indexer.'),
  ),

  'ds:streams:commit': event(
    JOB,
    count('streams.commits', 'commit', 'Batches committed.'),
    count('streams.state.changes', 'change', 'State changes committed.', 'changes'),
  ),
  'ds:streams:restore': event(
    JOB,
    count('streams.restores', 'restore', 'Tasks restored from a changelog.'),
  ),
  'ds:streams:compact': event(
    JOB,
    count('streams.compactions', 'compaction', 'Changelog compactions.'),
  ),
  'ds:streams:evict': event(
    JOB,
    count('streams.evictions', 'eviction', 'Moves of state to its store.'),
  ),
  'ds:streams:dropped': event(
    JOB,
    count(
      'streams.dropped',
      'record',
      'Dead letters that were late or had a rejected key.',
      'count',
    ),
  ),
  'ds:streams:retry': event(JOB, count('streams.retries', 'retry', 'Retries of tasks.')),
  'ds:streams:error': event(
    JOB,
    count('streams.errors', 'error', 'Failures that stopped a worker.'),
  ),

  'ds:txn:retry': {
    ...event(
      { 'error.type': 'code' },
      count('txn.retries', 'retry', 'Attempts that are repeated.'),
    ),
    spanEvent: 'ds.txn.retry',
  },
  'ds:txn:sync': event(
    {},
    count('txn.syncs', 'sync', 'Durable batches.'),
    count('txn.sync.transactions', 'transaction', 'Transactions made durable.', 'transactions'),
    count('txn.sync.io', 'By', 'Bytes made durable.', 'bytes'),
  ),
  'ds:txn:recover': event(
    {},
    count('txn.recoveries', 'transaction', 'Transactions aborted by a waiting one.'),
  ),
  'ds:txn:error': event({}, count('txn.errors', 'error', 'Failures of the store or of a cleanup.')),
};
