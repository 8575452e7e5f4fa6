/** What a text is made with. */
import { type Fields, object, positive, required } from '@ds/internal';
import { replicaId } from '../arguments.ts';
import type { Forgetting } from './forgetting.ts';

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
   * `forgetting` lets this copy {@link Text.forget}, and understand others that do. Without it all
   * history is kept. @default undefined
   */
  readonly forgetting?: Forgetting | undefined;
}

export const DEFAULT_MAX_PENDING_BYTES: number = 16 * 2 ** 20;
export const FIELDS: Fields<TextOptions> = {
  replica: required(replicaId),
  maxPendingBytes: positive,
  forgetting: /* @__PURE__ */ object<Forgetting>(
    'what `forgetting` is',
    'forget',
    'receive',
    'readBase',
  ),
};
