/** What a text is made with. */
import { type Fields, object, positive, required } from '@ds/internal';
import { replicaId } from '../validators.ts';
import type { Pruning } from './prune.ts';

export interface TextOptions {
  /**
   * Who edits here: a whole number below 2^32 that no other copy of the document uses at the same
   * time, and that this copy does not use again after it has lost edits that others have. Small
   * ones make small updates.
   */
  readonly replica: number;
  /** How much of early updates to keep for later. @default 16 MiB */
  readonly maxPendingBytes?: number;
  /**
   * `pruning` lets this copy {@link Text.forget}, and understand others that do. Without it all
   * history is kept. @default undefined
   */
  readonly pruning?: Pruning | undefined;
  /** @deprecated Use `pruning`. */
  readonly forgetting?: Pruning | undefined;
}

export const DEFAULT_MAX_PENDING_BYTES: number = 16 * 2 ** 20;
const PRUNING = /* @__PURE__ */ object<Pruning>(
  'the `pruning` export',
  'forget',
  'receive',
  'readBase',
);

export const FIELDS: Fields<TextOptions> = {
  replica: required(replicaId),
  maxPendingBytes: positive,
  pruning: PRUNING,
  forgetting: PRUNING,
};
