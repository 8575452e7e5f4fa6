/** What the index says about a saga's round, so that `find` reads neither its history nor its input. */
import type { SagaEvent } from './history.ts';

export interface Summary {
  /** The name of its definition. */
  readonly saga: string;
  /** The start time of its current round. */
  readonly startedAtMs: number;
  /** Set if it was started with one, or has inherited it. */
  readonly priorityMs?: number;
  readonly tenant?: string;
  /** The id of the saga that has started this one as its child. */
  readonly parentId?: string;
}

export function summaryOf(started: Extract<SagaEvent, { readonly type: 'started' }>): Summary {
  const { saga, atMs: startedAtMs, priorityMs, tenant, parent } = started;
  if (!priorityMs && !tenant && !parent) return { saga, startedAtMs };
  return {
    saga,
    startedAtMs,
    ...(priorityMs ? { priorityMs } : {}),
    ...(tenant && { tenant }),
    ...(parent && { parentId: parent.id }),
  };
}
