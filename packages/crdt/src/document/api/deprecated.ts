/** Deprecated names of `@ds/crdt/document`. */

import {
  type CounterDraft,
  counter,
  lww,
  type MultiValueDraft,
  max,
  multiValue,
} from '../fields/registers.ts';
import { type Pruning, pruning } from '../snapshots/prune.ts';

export type { Growth } from '../fields/rich-text.ts';

/** @deprecated Use {@link pruning}. */
export const forgetting: typeof pruning = pruning;

/** @deprecated Use {@link Pruning}. */
export type Forgetting = Pruning;

/** @deprecated Use {@link lww}. */
export const last: typeof lww = lww;

/** @deprecated Use {@link max}. */
export const highest: typeof max = max;

/** @deprecated Use {@link counter}. */
export const sum: typeof counter = counter;

/** @deprecated Use {@link multiValue}. */
export const both: typeof multiValue = multiValue;

/** @deprecated Use {@link CounterDraft}. */
export type SumDraft = CounterDraft;

/** @deprecated Use {@link MultiValueDraft}. */
export type BothDraft<T> = MultiValueDraft<T>;
