export {
  BoundedClock,
  type BoundedClockOptions,
  compareIntervals,
  type TimeInterval,
  type TimeMeasurement,
} from './bounded-clock.ts';
export type { Clock, Timer } from './clock.ts';
export {
  decodeCausalContext,
  decodeDottedVersionVector,
  decodeLamport,
  decodeSiblingSet,
  decodeVersionVector,
  encodeCausalContext,
  encodeDottedVersionVector,
  encodeLamport,
  encodeSiblingSet,
  encodeVersionVector,
} from './encodings.ts';
export { ClockError, type ClockErrorCode } from './errors.ts';
export {
  HybridLogicalClock,
  type HybridLogicalClockOptions,
  type HybridLogicalClockStatus,
} from './hybrid/hybrid-logical-clock.ts';
export {
  compareTimestamps,
  earlierTimestamp,
  floorPreviousTimestamp,
  type HybridTimestamp,
  laterTimestamp,
  nextTimestamp,
  nextWall,
  previousTimestamp,
  previousWall,
  readTimestamp,
  timestampFromBigInt,
  timestampToBigInt,
  writeTimestamp,
} from './hybrid/hybrid-timestamp.ts';
export { SortableIds, type SortableIdsOptions, timestampOfId } from './hybrid/sortable-ids.ts';
export {
  formatDecimalTimestamp,
  formatSortableTimestamp,
  formatTimestamp,
  type NodeTimestamp,
  parseDecimalTimestamp,
  parseSortableTimestamp,
  parseTimestamp,
  type WallUnit,
} from './hybrid/timestamp-text.ts';
export { CausalContext } from './logical/causal-context.ts';
export {
  CausalDelivery,
  type CausalDeliveryOptions,
  type Receipt,
} from './logical/causal-delivery.ts';
export { CausalStability } from './logical/causal-stability.ts';
export type { Causality } from './logical/causality.ts';
export { compareDots, type Dot, equalDots } from './logical/dot.ts';
export { DottedVersionVector } from './logical/dotted-version-vector.ts';
export { IntervalTreeClock } from './logical/interval-tree-clock.ts';
export { decodeIntervalTreeClock, encodeIntervalTreeClock } from './logical/interval-tree-codec.ts';
export {
  compareLamport,
  LamportClock,
  type LamportClockOptions,
  type LamportTimestamp,
} from './logical/lamport-clock.ts';
export { type SiblingEntry, SiblingSet } from './logical/sibling-set.ts';
export { VectorClock, type VectorClockOptions } from './logical/vector-clock.ts';
export { type DotRange, VersionVector } from './logical/version-vector.ts';
export { systemClock } from './system.ts';
export { type Deadline, deadline, sleep } from './wait.ts';
