/** The record that binds a job's name to its pipeline and partitioning. */
import { show } from '@ds/internal';
import type { Journal, JournalRecord } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import { codeOf, corrupt, FORMAT, manifestStream } from './format.ts';

export interface Layout {
  readonly pipeline: string;
  /** The number of tasks of each stage. */
  readonly partitions: readonly number[];
  /** The `name` of each source, if it has one, in the pipeline's order. */
  readonly sources: readonly (string | null)[];
}

interface Manifest extends Layout {
  readonly format: number;
  readonly id: string;
}

/** Creates or verifies the manifest, and returns the job's id. */
export async function claimName(
  journal: Journal<unknown>,
  name: string,
  layout: Layout,
  id: string,
  signal: AbortSignal,
): Promise<string> {
  const stream = manifestStream(name);
  for (;;) {
    const record = await lastRecord(journal, stream, signal);
    if (record) return verify(record, name, layout);
    const records = [{ type: 'job', data: { format: FORMAT, id, ...layout } }];
    try {
      await journal.append([{ stream, records, expectedVersion: 0 }], { signal });
    } catch (error) {
      if (codeOf(error) !== 'JOURNAL_CONFLICT') throw error;
    }
  }
}

export async function lastRecord(
  journal: Journal<unknown>,
  stream: string,
  signal: AbortSignal,
): Promise<JournalRecord | undefined> {
  for await (const page of journal.read({ stream, reverse: true, limit: 1, signal }))
    return page[0];
  return undefined;
}

function verify(record: JournalRecord, name: string, layout: Layout): string {
  const stored = record.data as Manifest | null;
  if (record.type !== 'job' || stored?.format !== FORMAT) throw corrupt(record);
  for (const field of ['pipeline', 'partitions'] as const) {
    if (String(stored[field]) === String(layout[field])) continue;
    const message = `the state of job ${show(name)} belongs to the ${field} ${stored[field]}, got ${layout[field]}; use the original ${field}, or a new job name to process the input again`;
    throw new StreamsError('STREAMS_PIPELINE_CHANGED', message);
  }
  for (const [index, source] of layout.sources.entries()) {
    const original = stored.sources[index];
    if (source === null || original === null || source === original) continue;
    const message = `the offsets of job ${show(name)} belong to the source '${original}', got '${source}'; use the original source, or a new job name`;
    throw new StreamsError('STREAMS_PIPELINE_CHANGED', message);
  }
  return stored.id;
}
