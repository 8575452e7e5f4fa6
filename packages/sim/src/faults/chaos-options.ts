/** Options of `chaos`: the frequency, severity and targets of injected faults. */
import { anyNumber, arrayOf, callable, checkOptions, type Fields, name } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { PartitionKind } from '../network/partitions.ts';
import type { NodeFactory } from '../node.ts';
import type { BudgetOptions } from './fault-budget.ts';

/** Mean interval between faults of each kind, in ms. `Infinity` disables the kind. */
export interface ChaosPace {
  /** Power losses and process kills. @default 2000 */
  readonly crashEveryMs: number;
  /** Simultaneous power loss on as many nodes as the budget allows. @default Infinity */
  readonly blackoutEveryMs: number;
  /** Process pauses. @default 3000 */
  readonly pauseEveryMs: number;
  /** Slow nodes. @default Infinity */
  readonly slowEveryMs: number;
  /** Network partitions, in the shapes listed in `partitions`. @default 2000 */
  readonly partitionEveryMs: number;
  /** Clogged links, which hold back their messages for a while. @default Infinity */
  readonly clogEveryMs: number;
  /** Flapping links. @default Infinity */
  readonly flapEveryMs: number;
  /**
   * Temporary loss, high latency and low bandwidth in one direction of a link. @default Infinity
   */
  readonly badLinkEveryMs: number;
  /** Slow disks. @default Infinity */
  readonly slowDiskEveryMs: number;
  /** Wall-clock steps and changes of clock drift. @default Infinity */
  readonly clockEveryMs: number;
  /** Full disks. Space is later restored and the process restarted. @default Infinity */
  readonly fullDiskEveryMs: number;
  /** Failed disk calls, including short writes, followed by a process restart. @default Infinity */
  readonly failDiskEveryMs: number;
  /** Bit rot in synced data, at rest or on read. Counts against `maxDamaged`. @default Infinity */
  readonly rotEveryMs: number;
  /** Misdirected writes. Counts against `maxDamaged`. @default Infinity */
  readonly misdirectEveryMs: number;
  /** Restarts with an empty disk. Counts against `maxDamaged`. @default Infinity */
  readonly loseDiskEveryMs: number;
}

/** The options of {@link chaos}. */
export interface ChaosOptions extends Partial<ChaosPace>, BudgetOptions {
  /** Time after which fault injection stops automatically. @default 10000 */
  readonly durationMs?: number;
  /** Mean downtime of a crashed node. @default 500 */
  readonly downMs?: number;
  /** Probability that a crash occurs inside one of the next disk calls. @default 0.3 */
  readonly crashInDiskCall?: number;
  /** Probability that any other crash kills only the process, not the page cache. @default 0.2 */
  readonly crashProcess?: number;
  /** Mean duration of a pause. @default 300 */
  readonly pauseMs?: number;
  /** Mean duration of a partition. @default 800 */
  readonly partitionMs?: number;
  /** The shapes of partitions. @default all */
  readonly partitions?: readonly PartitionKind[];
  /** Mean duration of all other temporary faults. @default 500 */
  readonly spellMs?: number;
  /** Maximum processing time per event on a slow node. @default 10 */
  readonly maxEventMs?: number;
  /** Maximum wall-clock step in either direction. @default 10000 */
  readonly maxClockStepMs?: number;
  /** Maximum clock drift in either direction, in parts per million. @default 1000 */
  readonly maxDriftPpm?: number;
  /**
   * Other versions of a node's code. Half of its restarts upgrade or downgrade to one of them.
   * @default none
   */
  readonly versions?: (id: NodeId) => readonly NodeFactory<unknown>[];
}

export type ChaosSettings = ChaosPace &
  Required<Omit<ChaosOptions, keyof ChaosPace | keyof BudgetOptions | 'partitions' | 'versions'>> &
  Pick<ChaosOptions, 'versions' | 'partitions'>;

const PACE: ChaosPace = {
  crashEveryMs: 2_000,
  blackoutEveryMs: Number.POSITIVE_INFINITY,
  pauseEveryMs: 3_000,
  slowEveryMs: Number.POSITIVE_INFINITY,
  partitionEveryMs: 2_000,
  clogEveryMs: Number.POSITIVE_INFINITY,
  flapEveryMs: Number.POSITIVE_INFINITY,
  badLinkEveryMs: Number.POSITIVE_INFINITY,
  slowDiskEveryMs: Number.POSITIVE_INFINITY,
  clockEveryMs: Number.POSITIVE_INFINITY,
  fullDiskEveryMs: Number.POSITIVE_INFINITY,
  failDiskEveryMs: Number.POSITIVE_INFINITY,
  rotEveryMs: Number.POSITIVE_INFINITY,
  misdirectEveryMs: Number.POSITIVE_INFINITY,
  loseDiskEveryMs: Number.POSITIVE_INFINITY,
};

const SPANS = {
  durationMs: 10_000,
  downMs: 500,
  pauseMs: 300,
  partitionMs: 800,
  spellMs: 500,
  maxEventMs: 10,
  maxClockStepMs: 10_000,
};

const NUMBERS = ['crashInDiskCall', 'crashProcess', 'maxDriftPpm', 'maxDown', 'maxDamaged'];
const FIELDS = {
  ...Object.fromEntries(
    [...Object.keys({ ...PACE, ...SPANS }), ...NUMBERS].map((each) => [each, anyNumber]),
  ),
  nodes: arrayOf(name),
  partitions: arrayOf(name),
  versions: callable,
} as unknown as Fields<ChaosOptions>;

/** @throws {RangeError} if an option is out of range */
export function resolveChaosOptions(options: ChaosOptions): ChaosSettings {
  checkOptions('chaos', options, FIELDS);
  const { crashInDiskCall = 0.3, crashProcess = 0.2, maxDriftPpm = 1_000 } = options;
  const pace = withDefaults(PACE, options);
  const spans = withDefaults(SPANS, options);
  for (const [name, value] of Object.entries({ ...pace, ...spans })) {
    if (!(value > 0)) throw new RangeError(`${name} must be positive, got ${value}`);
  }
  for (const [name, value] of Object.entries(spans)) {
    if (!Number.isFinite(value)) throw new RangeError(`${name} must be finite, got ${value}`);
  }
  if (!(maxDriftPpm >= 0 && maxDriftPpm <= 500_000)) {
    throw new RangeError(`maxDriftPpm must be between 0 and 500000, got ${maxDriftPpm}`);
  }
  const { versions, partitions } = options;
  return {
    ...pace,
    ...spans,
    crashInDiskCall,
    crashProcess,
    maxDriftPpm,
    ...(versions && { versions }),
    ...(partitions && { partitions }),
  };
}

function withDefaults<T extends object>(defaults: T, options: Partial<T>): T {
  const result = { ...defaults };
  for (const name of Object.keys(defaults) as (keyof T)[]) {
    const given = options[name];
    if (given !== undefined) result[name] = given;
  }
  return result;
}
