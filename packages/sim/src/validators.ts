/**
 * The options of the simulator by name and kind. A misspelt option would be ignored, the run would
 * be milder than intended, and nobody would notice.
 */
import {
  arrayOf,
  callable,
  type Fields,
  flag,
  name,
  number,
  object,
  type RequiredValidator,
  recordOf,
  required,
  signal,
  type Validator,
  validator,
} from '@ds/internal';
import type { Floor } from './checkers/history-quality.ts';
import type { KeyValueModelOptions } from './checkers/models.ts';
import type { SearchLimits } from './checkers/search-limits.ts';
import type { DiskOptions } from './disk/disk-options.ts';
import type { BudgetOptions } from './faults/fault-budget.ts';
import type { ClockFaults, Tolerance } from './faults/faults.ts';
import type { LivenessOptions } from './liveness.ts';
import type { ExploreSettings } from './runner/explore.ts';
import type { ScheduleOptions } from './runner/schedule.ts';
import type { SoakOptions } from './runner/soak.ts';
import type { WorldOptions } from './world-options.ts';

/** What it may be is looked at elsewhere. */
const plain = object<object>('an object');
/** The range is looked at elsewhere. */
export const anyNumber: Validator<number> = validator<number>(
  'a number',
  (value) => typeof value === 'number',
  'number',
);

/** The floor itself is looked at where it counts. */
export const FLOORS: Validator<Floor> = plain;

export const FLOOR: Fields<Floor> = {
  minOperations: anyNumber,
  minContention: anyNumber,
  maxAmbiguousShare: anyNumber,
};

export const SEARCH: Fields<Partial<SearchLimits> & { floor?: Floor; partition?: boolean }> = {
  maxBytes: anyNumber,
  maxSteps: anyNumber,
  floor: plain,
  partition: flag,
};

export const KEY_VALUE: Fields<KeyValueModelOptions> = {
  absent: validator('what a read of an absent key answers', () => true),
};

export const DISK: Fields<Partial<DiskOptions>> = {
  sync: plain,
  bytesPerMs: anyNumber,
  slowdown: anyNumber,
  failSync: anyNumber,
  failCall: anyNumber,
  staleTail: anyNumber,
  capacityBytes: anyNumber,
};

export const BUDGET: Fields<BudgetOptions> = {
  nodes: arrayOf(name),
  maxDown: anyNumber,
  maxDamaged: anyNumber,
};

export const TOLERANCE: Fields<Tolerance> = {
  staleTails: flag,
  failingDisks: flag,
  damage: flag,
  lostDisks: flag,
};

export const CLOCKS: Fields<ClockFaults> = {
  maxOffsetMs: required(number(0)),
  maxDriftPpm: required(number(0)),
};

export const EXPLORE: Fields<ExploreSettings<unknown>> = {
  seeds: anyNumber,
  firstSeed: number(0),
  environment: plain,
  maxFailures: number(0, Number.POSITIVE_INFINITY),
  command: name,
  shrinkRuns: number(0),
  onArtifact: callable,
  onRun: callable,
  onProgress: callable,
  signal,
};

export const SOAK: Fields<SoakOptions> = {
  firstSeed: required(number(0)),
  seeds: required(number(0, Number.POSITIVE_INFINITY)),
  signal: required(signal),
  progress: required(callable),
};

export const PROGRESS: Fields<LivenessOptions> = {
  progress: required(recordOf(callable)) as RequiredValidator,
  by: anyNumber,
  withinMs: required(number(0)),
  without: arrayOf(name),
  signal,
};

export const SCHEDULE: Fields<ScheduleOptions> = {
  only: object<ReadonlySet<string>>('a Set', 'has'),
  trace: flag,
};

export const WORLD: Fields<Omit<WorldOptions, 'allowRealWorld' | 'leavesNothing'>> = {
  seed: required(anyNumber),
  schedule: object<{ govern: unknown; takes: unknown }>('a Schedule', 'govern', 'takes'),
  network: plain,
  disk: plain,
  trace: flag,
  maxTraceEvents: anyNumber,
  wallMs: anyNumber,
  maxEventsPerInstant: anyNumber,
  maxEvents: anyNumber,
  maxVirtualMs: anyNumber,
  allowNondeterminism: flag,
  checkLeaks: flag,
  onNodeError: callable,
};
