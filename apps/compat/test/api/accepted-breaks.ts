/** An intended break of the previous release's API, which UPGRADING.md must list. */
export interface AcceptedBreak {
  /** The locations that the comparison reports. */
  readonly at: RegExp;
  /** The words by which UPGRADING.md lists it. */
  readonly listedAs: string;
}

const REMOVED_NAMES = 'the list of removed names';
const MOCKS = 'A mock lacks members that are now required';

export const ACCEPTED_BREAKS: readonly AcceptedBreak[] = [
  {
    at: /\.(repeatMs|ifHeld|forget|known|renewed|forgetting|isKept|joins|forgetAfterMs)\b/,
    listedAs: REMOVED_NAMES,
  },
  {
    at: /\.(channelName|door|foundAlone|applicants|patienceMs|whenAway|keepMs|keepEndedMs)$/,
    listedAs: REMOVED_NAMES,
  },
  {
    at: /\.(giveUp|show|allowRealWorld|leavesNothing|compactorPatienceMs|heartbeatMs)$/,
    listedAs: REMOVED_NAMES,
  },
  {
    at: /^@ds\/crdt\/document (both|last)$| bin |ClientHandshakeSignal\./,
    listedAs: REMOVED_NAMES,
  },
  { at: /whenUnavailable \| "refuse"$|DistributedLimiter\(1\)$/, listedAs: REMOVED_NAMES },
  { at: /^@ds\/storage\/engine /, listedAs: '`@ds/storage/engine`' },
  {
    at: /RoomMessage\.|RaftClient\.isOlderMember$/,
    listedAs: 'First upgrade every process to 0.14.0',
  },
  { at: /^@ds\/broker (Broker\.finishUpgrade|RunningJobContext)$/, listedAs: '`finishUpgrade`' },
  { at: /RedisTierOptions\.prefix$/, listedAs: '`new RedisTier` requires `prefix`' },
  { at: /openWriteBehind\(0\)\.store$/, listedAs: '`openWriteBehind` requires `store`' },
  { at: /^@ds\/ratelimit.*LimiterOptions\.name$/, listedAs: 'A shared limiter requires `name`' },
  {
    at: /^@ds\/cluster (Cluster|ClusterClient|Stores?(\.\w+)?)$| (QueryPage<1>|Entry<1>|IndexEntry\.key)$/,
    listedAs: '`Cluster`, `ClusterClient`, `Store` and `Stores`',
  },
  { at: /\.(holdStores|laggingMembers)$/, listedAs: '`holdStores`' },
  { at: /\.unchangedFields$/, listedAs: '`unchangedFields`' },
  { at: /\.credentialHeaders$/, listedAs: '`credentialHeaders`' },
  { at: /OpenParquetOptions\.onProblem$/, listedAs: '`openParquet` rejects `onProblem`' },
  { at: /\.keepBlankRows$/, listedAs: '`keepBlankRows`' },
  { at: /\.parkOnBug$/, listedAs: '`parkOnBug`' },
  { at: /^@ds\/raft LocalRaftNode$/, listedAs: '`LocalRaftNode`' },
  {
    at: /^@ds\/raft (ApplyingRaftMember|ObjectChange|StoreChange|TypedReader|openRaftMember)\b|openMemoryGroup\(0\)/,
    listedAs: 'A member with `apply` alone is rejected',
  },
  {
    at: /BtreeOptions\.readOnly|ReadOnlyBtreeStore\./,
    listedAs: 'A store that is opened with `readOnly`',
  },
  {
    at: /^@ds\/saga .*\.(sagaId|progress|lastProgress)$|OperatorOptions\.sagas\.(abandon|actions|describe|find)$/,
    listedAs: MOCKS,
  },
  { at: /^@ds\/saga .*Options<\d>$/, listedAs: 'have lost their last type parameter' },
  { at: /[sS]agas\.schedule\(3\)/, listedAs: '`schedule` takes options' },
  {
    at: /^@ds\/raft.* (RaftNode\.takeSnapshot|RaftStatus\.\w+|CoordinationMachine\.\w+|MachineGroup\.replayLog|RaftGroup\.machine)$/,
    listedAs: MOCKS,
  },
  { at: /^@ds\/cluster.* (ClusterStatus\.problems|ClusterMetrics\(0\)\.\w+)$/, listedAs: MOCKS },
  {
    at: / (SharedDocument|Replicated)\.version$|Aggregate\.startsAtSnapshots$|BasicFileSystem\./,
    listedAs: MOCKS,
  },
  { at: /^@ds\/streams.* (Pipeline\.nodes<0>\.create|Dataset\.join\(0\))/, listedAs: MOCKS },
  { at: /^@ds\/crdt\/document Span<0>$/, listedAs: 'the type `Span`' },
];
