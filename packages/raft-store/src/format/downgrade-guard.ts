/**
 * Keeps replicas of 0.14.0 from running a shard that has an index with `hasNullElements`. They would
 * ignore that field, derive other entries, and diverge. A replica learns its configuration either
 * from a stored state or from the log, so both are guarded:
 *
 * - The stored state, and hence each snapshot, has format 2, which 0.14.0 refuses to load.
 * - In the log, the operations of `GUARD` precede such a configuration, in the same command.
 *
 * 0.14.0 skips a command that it cannot decode. Only a violated invariant stops it, and then it
 * writes nothing of the batch. So `GUARD` imports a prepared part that holds no locks, and inquires
 * about it. Later releases refuse the guard's configuration, and therefore its import.
 *
 * While a part is prepared, all releases refuse the guard's configuration and the real one alike.
 */
import { type Config, hasNullElements } from './config.ts';
import { numberText, SPACE } from './keys.ts';
import type { Operation } from './operations.ts';

/** No real configuration has this epoch. */
export const GUARD_EPOCH: number = 2 ** 46;

const PART = { id: 'downgrade-guard', part: 0 };
/** A part's record: its time, its version, no participants, and a commit without flags or writes. */
const PREPARED = Uint8Array.of(0, 1, 0, 0, 0);

const FILLING: Config = {
  epoch: GUARD_EPOCH,
  layout: { epoch: 1, shards: 1, logOffsets: [] },
  isMoving: false,
  isFilling: true,
  minVersion: 0,
  indexes: [],
  lastIndexId: 0,
  indexEpoch: 1,
};

const GUARD: readonly Operation[] = [
  { type: 'configure', config: FILLING },
  {
    type: 'import',
    epoch: GUARD_EPOCH,
    items: [{ key: SPACE.transaction + PART.id + numberText(PART.part), stored: PREPARED }],
  },
  { type: 'inquire', ...PART },
  { type: 'forget', ...PART },
];
const NONE: readonly Operation[] = [];

/** The operations that must precede `operation` in its command. */
export function guardOf(operation: Operation): readonly Operation[] {
  return operation.type === 'configure' && hasNullElements(operation.config) ? GUARD : NONE;
}
