/** Converts between OpenTelemetry contexts and the fields that the packages send and store. */
import { type TraceContext, traceContextOf } from '@ds/internal';
import {
  type Context,
  defaultTextMapGetter,
  defaultTextMapSetter,
  isSpanContextValid,
  propagation,
  ROOT_CONTEXT,
  type SpanContext,
  type TextMapPropagator,
  trace,
} from '@opentelemetry/api';
import type { Guard } from './guard.ts';

export class Propagation {
  readonly #propagator: TextMapPropagator;
  readonly #includeBaggage: boolean;
  readonly #guard: Guard;

  /** @param propagator by default the API, which delegates to the current global propagator */
  constructor(propagator: TextMapPropagator | undefined, includeBaggage: boolean, guard: Guard) {
    this.#propagator = propagator ?? propagation;
    this.#includeBaggage = includeBaggage;
    this.#guard = guard;
  }

  /** A context that is too long loses its baggage, and then its `tracestate`, but not its trace. */
  inject(context: Context): TraceContext | undefined {
    return this.#guard.attempt('propagation', () => {
      const hasBaggage = this.#includeBaggage && propagation.getBaggage(context) !== undefined;
      if (!hasBaggage && !spanContextOf(context)) return undefined;
      const whole = hasBaggage ? traceContextOf(this.#fields(context)) : undefined;
      if (whole) return whole;
      const fields = this.#fields(propagation.deleteBaggage(context));
      if (Object.keys(fields).length === 0 && this.#propagator.fields().length === 0) {
        this.#guard.warnMissing('propagator', 'traces end at requests, messages and sagas');
      }
      const { tracestate: _, ...essential } = fields;
      return traceContextOf(fields) ?? traceContextOf(essential);
    });
  }

  extract(fields: TraceContext): Context {
    const extracted = this.#guard.attempt('propagation', () => {
      const context = this.#propagator.extract(ROOT_CONTEXT, fields, defaultTextMapGetter);
      return this.#includeBaggage ? context : propagation.deleteBaggage(context);
    });
    return extracted ?? ROOT_CONTEXT;
  }

  #fields(context: Context): Record<string, string> {
    const fields: Record<string, string> = {};
    this.#propagator.inject(context, fields, defaultTextMapSetter);
    return fields;
  }
}

export function spanContextOf(context: Context): SpanContext | undefined {
  const spanContext = trace.getSpanContext(context);
  return spanContext && isSpanContextValid(spanContext) ? spanContext : undefined;
}
