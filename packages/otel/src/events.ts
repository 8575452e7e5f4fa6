/** Records a plain event as metrics, and as an event of the active span. */
import { trace } from '@opentelemetry/api';
import { ATTR_ERROR_TYPE } from '@opentelemetry/semantic-conventions';
import { attributesOf, errorType, type Facts } from './attributes.ts';
import type { EventMapping } from './event-table.ts';
import type { OperationSettings } from './operations.ts';

export function recordEvent(
  { guard, instruments, limit }: OperationSettings,
  mapping: EventMapping,
  message: Facts,
): void {
  const facts = mapping.derive ? { ...message, ...mapping.derive(message) } : message;
  const attributes = attributesOf(facts, mapping.dimensions);
  if (facts.error !== undefined) attributes[ATTR_ERROR_TYPE] = errorType(facts.error);
  guard.attempt('metrics', () => {
    const bounded = limit.apply(attributes);
    for (const metric of mapping.metrics) {
      const value = metric.fact === undefined ? 1 : facts[metric.fact];
      const inUnit = metric.unit === 's' && typeof value === 'number' ? value / 1000 : value;
      instruments.record(metric, inUnit, bounded);
    }
  });
  const { spanEvent } = mapping;
  if (!spanEvent) return;
  guard.attempt('tracing', () => {
    const span = trace.getActiveSpan();
    if (span?.isRecording()) span.addEvent(spanEvent, attributes);
  });
}
