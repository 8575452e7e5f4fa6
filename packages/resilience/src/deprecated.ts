/** Names that earlier releases exported. */
import type { Attempt } from './attempt.ts';

/** @deprecated Use {@link Attempt}. */
export type RetryAttempt = Attempt;
