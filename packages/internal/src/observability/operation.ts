/**
 * Operations: diagnostics events that have a duration, from which a subscriber can make spans.
 *
 * The publisher announces an operation before it starts. During that synchronous call, a subscriber
 * may register an observer, which wraps the work, learns the outcome, and supplies the trace context
 * that the publisher sends or stores. Node's `TracingChannel` cannot do this: it binds only an
 * `AsyncLocalStorage`, and OpenTelemetry's API does not expose its own.
 *
 * Callers check `hasSubscribers` first, so an unobserved operation allocates nothing.
 */

import { invokeSafely } from '../concurrency/safe-callback.ts';
import { isPlainObject } from '../json/json.ts';
import type { DiagnosticsChannel } from './diagnostics.ts';

/** Propagation fields, such as W3C's `traceparent` and `tracestate`. Opaque to the packages. */
export type TraceContext = Readonly<Record<string, string>>;

/** The maximum length of a trace context's names and values together. */
export const MAX_TRACE_CONTEXT_LENGTH = 1024;

export interface OperationOutcome {
  readonly failed: boolean;
  readonly error?: unknown;
  /** Facts that are known only at the end. */
  readonly facts?: object | undefined;
}

export interface OperationObserver {
  /** The context for the operations that this one causes, on other nodes or later. */
  readonly context?: TraceContext | undefined;
  /** Must call `work` exactly once, synchronously, and return its result. */
  run?<T>(work: () => T): T;
  /** Called at most once. */
  end?(outcome: OperationOutcome): void;
}

/** The message on an operation's channel. */
export interface Operation<Facts> {
  readonly facts: Facts;
  /**
   * The contexts of the operations that caused this one: one for a request, several for a batch,
   * none if they were not traced. Undefined if the local caller is the cause.
   */
  readonly causes: readonly TraceContext[] | undefined;
  observe(observer: OperationObserver): void;
}

/** The publisher's handle on an announced operation. */
export class RunningOperation {
  readonly #observers: OperationObserver[];
  /** The valid context of the first observer that has one. */
  readonly context: TraceContext | undefined;

  constructor(observers: OperationObserver[]) {
    this.#observers = observers;
    this.context = observers.map(({ context }) => traceContextOf(context)).find(Boolean);
  }

  /** Calls `work` in the scope of every observer. */
  run<T>(work: () => T): T {
    let wrapped = work;
    for (const observer of this.#observers) {
      const inner = wrapped;
      if (observer.run) wrapped = () => observer.run!(inner);
    }
    return wrapped();
  }

  end(facts?: object): void {
    this.#finish({ failed: false, facts });
  }

  fail(error: unknown, facts?: object): void {
    this.#finish({ failed: true, error, facts });
  }

  #finish(outcome: OperationOutcome): void {
    for (const observer of this.#observers.splice(0)) {
      invokeSafely('a diagnostics observer', (event) => observer.end?.(event), outcome);
    }
  }
}

/** Announces an operation. The caller must `end` or `fail` it. */
export function startOperation<Facts>(
  channel: DiagnosticsChannel<Operation<Facts>>,
  facts: Facts,
  causes?: readonly TraceContext[],
): RunningOperation {
  const observers: OperationObserver[] = [];
  channel.publish({ facts, causes, observe: (observer) => void observers.push(observer) });
  return new RunningOperation(observers);
}

/** Runs `work` as an operation, which ends when `work` settles. `work` starts synchronously. */
export async function runOperation<Facts, T>(
  channel: DiagnosticsChannel<Operation<Facts>>,
  facts: Facts,
  work: (context: TraceContext | undefined) => T | PromiseLike<T>,
  causes?: readonly TraceContext[],
): Promise<T> {
  const operation = startOperation(channel, facts, causes);
  try {
    const result = await operation.run(() => work(operation.context));
    operation.end();
    return result;
  } catch (error) {
    operation.fail(error);
    throw error;
  }
}

/**
 * Returns a copy of an untrusted trace context, or undefined if it is empty, malformed or too long.
 * Tracing is best effort, so a bad context never fails the work that it accompanies. Only printable
 * ASCII is accepted, as in HTTP headers, which every wire and journal can carry.
 */
export function traceContextOf(plain: unknown): TraceContext | undefined {
  if (!isPlainObject(plain)) return undefined;
  const fields = Object.entries(plain);
  let length = 0;
  for (const [name, value] of fields) {
    if (typeof value !== 'string') return undefined;
    length += name.length + value.length;
    if (length > MAX_TRACE_CONTEXT_LENGTH) return undefined;
    if (!/^[a-z][\w.-]*$/i.test(name) || !/^[ -~]*$/.test(value)) return undefined;
  }
  return fields.length > 0 ? (Object.fromEntries(fields) as TraceContext) : undefined;
}
