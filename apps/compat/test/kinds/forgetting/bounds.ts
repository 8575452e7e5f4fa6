/** The source files that keep only a number of recent items, each with the reason why that lets nothing repeat. */

const CACHE = 'it is a cache of what can be read again';
const REPORT = 'it only serves reports';

export const BOUNDS: Readonly<Record<string, string>> = {
  'broker/src/queue/backlog-excerpt.ts': CACHE,
  'broker/src/queue/log.ts': 'it trims only the records of finished jobs',
  'cache/src/next/served-tags.ts': 'a tag is needed for one rendering',
  'cluster/src/operator/admin/rates.ts': REPORT,
  'cluster/src/services/leader-call-server.ts': CACHE,
  'crdt/src/document/state/state.ts': 'version vectors recognize repeated edits',
  'crdt/src/rooms/journal/follow-rooms.ts': 'its handler is called at least once anyway',
  'gossip/src/broadcast.ts': 'a forgotten broadcast counts as seen',
  'index/src/text/page-directory.ts': CACHE,
  'raft/src/driver/identity/peer-identity.ts': 'the bound exceeds the number of members',
  'raft/src/member/commands/executor.ts': REPORT,
  'raft/src/member/membership/removed-disks.ts':
    'a removed node stores its removal, and the others only tell one that was down',
  'raft/src/state-machine/lineage.ts': 'a peer beyond the bound is asked again',
  'ratelimit/src/key-table.ts': 'below `maxKeys`, it drops only keys without usage',
  'ratelimit/src/leases/messages.ts': 'a request is remembered for its lease in any case',
  'replication/src/chain/node.ts': 'it bounds epochs, and no requests',
  'replication/src/log/epoch-table.ts': 'a replica beyond the bound gets a snapshot',
  'saga/src/api/results.ts': 'it only lets a call wait for a start',
  'saga/src/core/inbox-cursor.ts': 'the inbox also keeps the keys of `retentionMs`',
  'saga/src/store/journal-index.ts': "a saga's last record has its entry",
  'saga/src/store/replaced-runs.ts': 'a forgotten outcome is an error, and starts no run',
  'saga/src/store/request-outcomes.ts': 'it bounds only the first search',
  'saga/src/store/request-receipts.ts': "a lane's last receipt covers all earlier requests",
  'saga/src/store/stopped-parents.ts': CACHE,
  'saga/src/workers/membership/worker-housekeeping.ts': 'it counts lease periods',
  'storage-lsm/src/levels/manifest.ts': 'it concerns files, and no requests',
  'transport-nats/src/problems.ts': REPORT,
  'txn/src/distributed/deletions.ts': 'a forgotten tombstone stays in the store',
  'txn/src/distributed/intents.ts': 'a forgotten heartbeat prolongs a wait',
};
