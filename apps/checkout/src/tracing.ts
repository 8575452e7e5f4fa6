/** Optional tracing. Without `startTelemetry`, the SDK is not loaded and spans do nothing. */
import {
  type Context,
  context,
  type Span,
  type SpanOptions,
  SpanStatusCode,
  trace,
} from '@opentelemetry/api';

/** Exports the remaining telemetry. Resolves even if the collector is unreachable. */
export type StopTelemetry = () => Promise<void>;

/** @param collector the base URL of an OTLP/HTTP collector; without it, nothing is started */
export async function startTelemetry(
  service: string,
  collector: string | undefined,
): Promise<StopTelemetry> {
  if (collector === undefined) return async () => {};
  const { startSdk } = await import('./telemetry-sdk.ts');
  return startSdk(service, collector);
}

/** Runs `work` in a new span. Error messages name customers, so only their code or class is kept. */
export function inSpan<T>(
  name: string,
  options: SpanOptions,
  work: (span: Span) => Promise<T>,
  parent: Context = context.active(),
): Promise<T> {
  return trace.getTracer('checkout').startActiveSpan(name, options, parent, async (span) => {
    try {
      return await work(span);
    } catch (error) {
      const { code, name } = error as Error & { readonly code?: unknown };
      markFailed(span, typeof code === 'string' ? code : name);
      throw error;
    } finally {
      span.end();
    }
  });
}

export function markFailed(span: Span, type: string): void {
  span.setAttribute('error.type', type).setStatus({ code: SpanStatusCode.ERROR });
}
