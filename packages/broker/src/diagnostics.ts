/** The broker's diagnostics channels; see docs/tracing.md. */
import { type DiagnosticsChannel, diagnosticsChannel, type Operation } from '@ds/internal';

export interface SendFacts {
  readonly kind: 'queue' | 'topic';
  readonly destination: string;
  readonly count: number;
  /** Only if `count` is 1. */
  readonly key: string | undefined;
  /**
   * Set if the broker has only prepared the records, and has not appended them. They are appended
   * later, by the caller or in a consumer's commit.
   */
  readonly deferred?: true;
}

export interface ProcessFacts extends Omit<SendFacts, 'deferred'> {
  readonly group?: string;
  readonly partition?: number;
  /** The first offset of the batch. */
  readonly offset?: number;
  readonly id?: string;
  readonly attempt?: number;
}

export const sent: DiagnosticsChannel<Operation<SendFacts>> =
  /* @__PURE__ */ diagnosticsChannel('ds:broker:send');
export const processed: DiagnosticsChannel<Operation<ProcessFacts>> =
  /* @__PURE__ */ diagnosticsChannel('ds:broker:process');

export type JobEvent = 'completed' | 'failed' | 'dead' | 'rejected';

export const jobEvents: Readonly<Record<JobEvent, DiagnosticsChannel>> = {
  completed: /* @__PURE__ */ diagnosticsChannel('ds:broker:job-completed'),
  failed: /* @__PURE__ */ diagnosticsChannel('ds:broker:job-failed'),
  dead: /* @__PURE__ */ diagnosticsChannel('ds:broker:job-dead'),
  rejected: /* @__PURE__ */ diagnosticsChannel('ds:broker:job-rejected'),
};

const rareEvents = {
  assigned: /* @__PURE__ */ diagnosticsChannel('ds:broker:assigned'),
  revoked: /* @__PURE__ */ diagnosticsChannel('ds:broker:revoked'),
  evicted: /* @__PURE__ */ diagnosticsChannel('ds:broker:evicted'),
  error: /* @__PURE__ */ diagnosticsChannel('ds:broker:error'),
};

/** Publishes a rare event on `ds:broker:<event>`. */
export function emit(event: 'assigned' | 'revoked' | 'evicted' | 'error', message: object): void {
  rareEvents[event].publish(message);
}
