/**
 * Trace contexts in records: `metadata.trace` of a message, and `trace` of a job.
 *
 * Tracing is best effort, so contexts are left out of an append that would be too large with them.
 */
import { startOperation, type TraceContext, traceContextOf } from '@ds/internal';
import type { NewRecord, StreamWrite } from '@ds/journal';
import { type SendFacts, sent } from './diagnostics.ts';
import type { Changes, InboxJobs, Submission } from './queue/records.ts';

/** OpenTelemetry's default limit of links per span. */
const MAX_CAUSES = 128;
/** Leaves room for an offset commit in a cluster's append of 1,000,000 bytes. */
const MAX_DEFERRED_BYTES = 960 * 1024;

/** Returns the distinct valid contexts among stored values. */
export function causesOf(stored: readonly unknown[]): TraceContext[] {
  const causes = new Map<string, TraceContext>();
  for (const plain of stored) {
    const context = traceContextOf(plain);
    if (context) causes.set(JSON.stringify(context), context);
    if (causes.size === MAX_CAUSES) break;
  }
  return [...causes.values()];
}

/**
 * Reports a send to tracing, when the broker only prepares the records and the caller appends them.
 * If that append turns out too large, the broker cannot repeat it without the trace contexts. They
 * are therefore left out in advance if the writes are near the size limit.
 */
export function deferredSend(
  facts: SendFacts,
  build: (context: TraceContext | undefined) => StreamWrite[],
): StreamWrite[] {
  const operation = startOperation(sent, { ...facts, deferred: true });
  const { context } = operation;
  const writes = build(context);
  operation.end();
  return context && bytesOf(writes) > MAX_DEFERRED_BYTES ? build(undefined) : writes;
}

function bytesOf(writes: readonly StreamWrite[]): number {
  let binaryBytes = 0;
  const json = JSON.stringify(writes, (_, value: unknown) => {
    if (!(value instanceof Uint8Array)) return value;
    binaryBytes += value.length;
    return null;
  });
  return new TextEncoder().encode(json).length + binaryBytes;
}

/**
 * Returns the writes with which to repeat an append that failed with `error`: the same without
 * contexts. Undefined unless the append had contexts and exceeded a size limit, which a journal
 * reports with a `RangeError` and without any effect.
 */
export function withoutContexts(
  writes: readonly StreamWrite[],
  error: unknown,
): StreamWrite[] | undefined {
  if (!(error instanceof RangeError)) return undefined;
  let hasContexts = false;
  const strip = <T extends { readonly trace?: unknown }>({ trace, ...rest }: T) => {
    hasContexts ||= trace !== undefined;
    return rest;
  };
  const stripRecord = (stream: string, record: NewRecord): NewRecord => {
    if (stream.startsWith('ds-topic/') && record.metadata) {
      const metadata = strip(record.metadata);
      return { ...record, metadata: Object.keys(metadata).length > 0 ? metadata : undefined };
    }
    if (stream.startsWith('ds-inbox/') && record.type === 'jobs') {
      const data = record.data as InboxJobs;
      return { ...record, data: { ...data, jobs: data.jobs.map(strip<Submission>) } };
    }
    if (stream.startsWith('ds-queue/')) {
      const data = record.data as Changes;
      const put = data.put.map((stored) => ({ ...stored, job: strip(stored.job) }));
      return { ...record, data: { ...data, put } };
    }
    return record;
  };
  const stripped = writes.map((write) => ({
    ...write,
    records: write.records.map((record) => stripRecord(write.stream, record)),
  }));
  return hasContexts ? stripped : undefined;
}
