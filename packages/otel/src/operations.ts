/** Records an operation as a span and a duration. */
import type { Clock } from '@ds/clock';
import type { Operation, OperationOutcome, TraceContext } from '@ds/internal';
import {
  type Attributes,
  propagation as baggage,
  type Context,
  context as contexts,
  createContextKey,
  type HrTime,
  type Link,
  ROOT_CONTEXT,
  type Span,
  SpanStatusCode,
  type TracerProvider,
  trace,
} from '@opentelemetry/api';
import { ATTR_ERROR_TYPE } from '@opentelemetry/semantic-conventions';
import { attributesOf, errorType, type Facts, isError } from './attributes.ts';
import type { CardinalityLimit } from './cardinality-limit.ts';
import type { Guard } from './guard.ts';
import { type Instruments, SCOPE } from './instruments.ts';
import type { OperationMapping } from './operation-table.ts';
import { type Propagation, spanContextOf } from './propagation.ts';

/**
 * How long a span remains a parent after its end. Work that directly follows a response belongs to
 * the trace. A timer or socket that merely inherited the span's async context does not.
 */
const PARENT_GRACE_MS = 1000;

/** The context of `suppressTracing` in `@opentelemetry/core`, in which the SDK records no span. */
const SUPPRESSED = ROOT_CONTEXT.setValue(
  createContextKey('OpenTelemetry SDK Context Key SUPPRESS_TRACING'),
  true,
);

export interface OperationSettings {
  readonly tracerProvider: TracerProvider | undefined;
  readonly includeKeys: boolean;
  readonly includeErrorMessages: boolean;
  readonly requireParentSpan: boolean;
  readonly clock: Clock;
  readonly guard: Guard;
  readonly instruments: Instruments;
  readonly limit: CardinalityLimit;
  readonly propagation: Propagation;
}

export class OperationRecorder {
  readonly #settings: OperationSettings;
  /** The end times of our spans. An unsampled span does not keep its own. */
  readonly #endedAtMs = new WeakMap<Span, number>();
  #hasContextManager = false;

  constructor(settings: OperationSettings) {
    this.#settings = settings;
  }

  start(mapping: OperationMapping, { facts, causes, observe }: Operation<Facts>): void {
    const { clock, guard, limit, propagation } = this.#settings;
    const startedMs = clock.monotonic();
    const dimensions = {
      ...mapping.constants,
      ...limit.apply(attributesOf(facts, mapping.dimensions)),
    };
    const { parent, links } = causes
      ? this.#causedBy(causes)
      : { parent: guard.attempt('tracing', () => this.#ambient()) ?? ROOT_CONTEXT, links: [] };
    const span = guard.attempt('tracing', () => {
      if (this.#needsParent(mapping) && !spanContextOf(parent)) return undefined;
      const attributes = { ...mapping.constants, ...this.#spanAttributes(mapping, facts) };
      // The messaging conventions ask for a link also to the parent.
      const isLinked = links.length > 1 || mapping.messages;
      const options = { kind: mapping.kind, attributes, links: isLinked ? links : [] };
      const provider = this.#settings.tracerProvider ?? trace.getTracerProvider();
      return provider.getTracer(SCOPE).startSpan(mapping.name(dimensions), options, parent);
    });
    const active = span ? trace.setSpan(parent, span) : parent;
    if (span) guard.attempt('tracing', () => this.#checkSetup(parent, active));
    observe({
      // An unsampled context is propagated too, or the receiver would start a trace of its own.
      context: propagation.inject(active),
      run: (work) => this.#runIn(active, work),
      end: (outcome) => {
        const seconds = (clock.monotonic() - startedMs) / 1000;
        const type = outcome.failed && guard.attempt('message', () => errorType(outcome.error));
        const failure = outcome.failed ? { [ATTR_ERROR_TYPE]: type || '_OTHER' } : {};
        if (span) this.#endSpan(span, mapping, outcome, failure);
        guard.attempt('metrics', () => {
          const attributes = { ...dimensions, ...limit.apply(failure) };
          // Within the span's context, so that exemplars refer to it.
          this.#runIn(active, () => {
            const { instruments } = this.#settings;
            instruments.record(mapping.duration, seconds, attributes);
            if (mapping.messages) instruments.record(mapping.messages, facts.count, attributes);
          });
        });
      },
    });
  }

  /**
   * Runs work that serves many callers outside the trace of the caller that started it. For a poll,
   * also suppresses tracing, so that other instrumentations start no trace for it.
   */
  detach({ facts, observe }: Operation<Facts>): void {
    const context = facts.isPolling ? SUPPRESSED : ROOT_CONTEXT;
    observe({ run: (work) => this.#runIn(context, work) });
  }

  #checkSetup(parent: Context, active: Context): void {
    const { guard } = this.#settings;
    if (!spanContextOf(active)) {
      // Any other context may suppress tracing on purpose.
      if (parent === ROOT_CONTEXT) guard.warnMissing('tracer provider', 'there are no spans');
    } else if (!this.#hasContextManager) {
      this.#hasContextManager = contexts.with(active, () => contexts.active()) !== ROOT_CONTEXT;
      if (!this.#hasContextManager) guard.warnMissing('context manager', 'spans do not nest');
    }
  }

  #needsParent({ needsParent }: OperationMapping): boolean {
    return needsParent === 'optional' ? this.#settings.requireParentSpan : needsParent === 'always';
  }

  /** The active context, without its span and baggage if the span ended long ago. */
  #ambient(): Context {
    const active = contexts.active();
    const span = trace.getSpan(active);
    if (!span || span.isRecording()) return active;
    // The API does not tell when a span ended, but the SDK's `ReadableSpan` does.
    const { ended, endTime } = span as { ended?: boolean; endTime?: HrTime };
    const endedAtMs =
      this.#endedAtMs.get(span) ??
      (ended && endTime ? endTime[0] * 1000 + endTime[1] / 1e6 : Number.POSITIVE_INFINITY);
    const isStale = this.#settings.clock.now() - endedAtMs > PARENT_GRACE_MS;
    return isStale ? baggage.deleteBaggage(trace.deleteSpan(active)) : active;
  }

  /**
   * Chooses the parent of an operation from the trace contexts that arrived with its request or
   * messages. A single context becomes the parent. With several, the span starts a new trace that
   * links to each.
   */
  #causedBy(causes: readonly TraceContext[]): { parent: Context; links: Link[] } {
    const extracted = causes.map((cause) => this.#settings.propagation.extract(cause));
    const traced = extracted.filter(spanContextOf);
    // A cause without a span may still have baggage.
    const parents = traced.length > 0 ? traced : extracted;
    return {
      parent: parents.length === 1 ? parents[0]! : ROOT_CONTEXT,
      links: traced.map((context) => ({ context: spanContextOf(context)! })),
    };
  }

  #spanAttributes(mapping: OperationMapping, facts: Facts): Attributes {
    // The conventions forbid a batch size on the span of a single message or write.
    const batchSize = facts.count === 1 ? undefined : facts.count;
    return {
      ...attributesOf(facts, mapping.dimensions),
      ...attributesOf({ ...facts, batchSize }, mapping.details),
      ...(this.#settings.includeKeys && attributesOf(facts, mapping.keys)),
    };
  }

  /** Calls `work` exactly once and passes on its outcome, whatever the context manager does. */
  #runIn<T>(context: Context, work: () => T): T {
    let outcome: { value: T } | { error: unknown } | undefined;
    const once = (): { value: T } | { error: unknown } => {
      try {
        return (outcome ??= { value: work() });
      } catch (error) {
        return (outcome = { error });
      }
    };
    this.#settings.guard.attempt('tracing', () => contexts.with(context, once));
    const settled = once();
    if ('error' in settled) throw settled.error;
    return settled.value;
  }

  #endSpan(
    span: Span,
    mapping: OperationMapping,
    { failed, error, facts }: OperationOutcome,
    failure: Attributes,
  ): void {
    const { clock, guard, includeErrorMessages } = this.#settings;
    this.#endedAtMs.set(span, clock.now());
    guard.attempt('tracing', () => {
      if (facts) span.setAttributes(this.#spanAttributes(mapping, facts as Facts));
      if (!failed) return;
      span.setAttributes(failure);
      const isDescribed = includeErrorMessages && isError(error);
      span.setStatus({
        code: SpanStatusCode.ERROR,
        ...(isDescribed && { message: error.message }),
      });
      if (isDescribed) span.recordException(error);
    });
    guard.attempt('tracing', () => span.end());
  }
}
