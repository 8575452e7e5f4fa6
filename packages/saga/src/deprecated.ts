/** Deprecated aliases of renamed exports. */
import type { Trigger } from './choreography/choreography.ts';
import type { SagaProgress } from './definition/mermaid.ts';
import { NonRetryableError } from './non-retryable-error.ts';

/** @deprecated Use {@link NonRetryableError}. */
export const Refusal: typeof NonRetryableError = NonRetryableError;
/** @deprecated Use {@link NonRetryableError}. */
export type Refusal = NonRetryableError;

/** @deprecated Use {@link Trigger}. */
export type Cue<On, Emits> = Trigger<On, Emits>;

/** @deprecated Use {@link SagaProgress}. */
export type Progressed = SagaProgress;
