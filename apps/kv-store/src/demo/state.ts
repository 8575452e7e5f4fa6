/**
 * The supervisor's state as plain data, the only types shared with the dashboard.
 *
 * All times are milliseconds since the demo started (`atMs`), never wall time, so a page that loads
 * late or sleeps renders the same charts.
 */

export type NodeRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/**
 * The state of a node's process. `silent` means that it exists but does not answer, as after
 * `kill -STOP`, and `stopped` that it exited by itself.
 */
export type NodeState = 'starting' | 'running' | 'cut off' | 'silent' | 'killed' | 'stopped';

/** A membership change in progress. Its node can be killed, cut off and restarted meanwhile. */
export interface MembershipChange {
  readonly kind: 'joining' | 'leaving';
  /** Why the latest attempt failed. The change is retried until it succeeds. */
  readonly problem?: string;
}

/** The `problem` of a change that waits for the user to bring a node back. */
export const TOO_FEW_NODES = 'too few nodes are up';

/** As many as fit on the page. */
export const MAX_NODES = 5;
/** The smallest cluster that tolerates one failure. */
export const MIN_NODES = 3;

/** The part of a server's `GET /status` that the demo reads. */
export interface NodeStatus {
  readonly id: string;
  readonly role: NodeRole;
  readonly term: number;
  readonly leader?: string | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly pid: number;
  readonly isolated?: boolean;
  /** The voting members. */
  readonly voters?: readonly string[];
  /** During a membership change, the voters of the old configuration. */
  readonly outgoing?: readonly string[];
  readonly snapshotsInstalled?: number;
  /** Requests that this process has served to its own clients. */
  readonly counters?: { readonly writes: number; readonly reads: number };
}

export interface NodeView {
  readonly id: string;
  readonly state: NodeState;
  readonly httpUrl: string;
  readonly pid?: number;
  /** The last polled status, retained while the node is down. */
  readonly status?: NodeStatus;
  readonly change?: MembershipChange;
  /** Whether the import or the verification cannot go on without this node. */
  readonly isAwaited: boolean;
}

/** One sample: throughput by request kind, and put latency. */
export interface Sample {
  readonly atMs: number;
  readonly putsPerSecond: number;
  readonly readsPerSecond: number;
  readonly batchesPerSecond: number;
  /** `null` if no put was acknowledged in this sample, which the chart draws as a gap. */
  readonly putP50Ms: number | null;
  readonly putP99Ms: number | null;
}

export type EventKind =
  | 'note'
  | 'kill'
  | 'cut'
  | 'restart'
  | 'rejoin'
  | 'join'
  | 'joined'
  | 'left'
  | 'caught-up'
  | 'leader'
  | 'resumed'
  | 'verified'
  | 'trouble';

export interface DemoEvent {
  readonly sequence: number;
  readonly atMs: number;
  readonly kind: EventKind;
  readonly node?: string;
  readonly text: string;
}

export type Phase = 'starting' | 'importing' | 'verifying' | 'ready' | 'failed';

/** A fault or membership change, with the import position at which it happened. */
export interface PlanMark {
  readonly records: number;
  readonly node: string;
  readonly what: 'leader killed' | 'follower killed' | 'joined' | 'removed';
}

export interface ImportView {
  readonly source: string;
  readonly total: number;
  /** Records whose write was acknowledged. */
  readonly records: number;
  readonly perSecond: number;
  readonly marks: readonly PlanMark[];
  /** Records verified so far over all nodes, and the total to verify. */
  readonly readBack: number;
  readonly copies: number;
  readonly verdict?: { readonly lost: number; readonly wrong: number };
}

/** The level of background load, in addition to the import. */
export type Load = 'off' | 'light' | 'heavy';

export interface Elections {
  readonly count: number;
  readonly p50Ms: number;
  readonly maxMs: number;
}

/** Everything that changes from tick to tick. */
export interface DemoTick {
  readonly nowMs: number;
  readonly phase: Phase;
  readonly load: Load;
  readonly nodes: readonly NodeView[];
  readonly import: ImportView;
  readonly elections: Elections;
}

/** `GET /api/state`, and the first event of `GET /api/events`. */
export interface DemoState extends DemoTick {
  readonly sampleEveryMs: number;
  readonly samples: readonly Sample[];
  readonly events: readonly DemoEvent[];
}

/** Later events of `GET /api/events`: the tick, plus new samples and events. */
export interface DemoUpdate extends DemoTick {
  readonly samples: readonly Sample[];
  readonly events: readonly DemoEvent[];
}
