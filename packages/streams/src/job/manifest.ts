/** The record that binds a job's name to its pipeline and partitioning, and the list of all jobs. */
import { show } from '@ds/internal';
import type { Journal, JournalRecord, StreamWrite } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import { lastRecord } from './context.ts';
import { CATALOG_STREAM, codeOf, corrupt, FORMAT, manifestStream } from './format.ts';
import { adoptIds, type Stage, storedStages } from './plan.ts';

export interface Layout {
  readonly pipeline: string;
  /** The number of tasks of each stage. */
  readonly partitions: readonly number[];
  /** The `name` of each source, if it has one, in the pipeline's order. */
  readonly sources: readonly (string | null)[];
}

export interface Manifest extends Layout {
  readonly format: number;
  readonly id: string;
  /** The savepoint from which the job started. */
  readonly savepoint?: { readonly name: string; readonly id: string } | undefined;
}

/** @throws {StreamsError} `STREAMS_CORRUPT` unless the record holds a layout that can be planned */
export function layoutOf<T extends Manifest>(record: JournalRecord, ...types: string[]): T {
  const stored = record.data as T | null;
  const isKnown = types.includes(record.type) && [1, FORMAT].includes(stored?.format as number);
  if (!isKnown || typeof stored!.id !== 'string' || !Array.isArray(stored!.sources)) {
    throw corrupt(record);
  }
  try {
    const stages = storedStages(stored!.pipeline, stored!.partitions);
    if (stages.every(({ partitions }) => Number.isInteger(partitions))) return stored!;
  } catch (cause) {
    throw corrupt(record, cause);
  }
  throw corrupt(record);
}

export function jobDeleted(name: string): StreamsError {
  const message = `job ${show(name)} is deleted, or its deletion was interrupted; let deleteJob finish before opening it again`;
  return new StreamsError('STREAMS_CLOSED', message);
}

export async function readManifest(
  journal: Journal<unknown>,
  name: string,
  signal: AbortSignal,
): Promise<Manifest | undefined> {
  const record = await lastRecord(journal, manifestStream(name), signal);
  if (record?.type === 'job-deleted') throw jobDeleted(name);
  return record && layoutOf(record, 'job');
}

/** Returns the job's manifest, after storing the result of `create` if it has none. */
export async function claimName(
  journal: Journal<unknown>,
  name: string,
  create: () => Promise<Manifest>,
  signal: AbortSignal,
): Promise<Manifest> {
  for (;;) {
    const stored = await readManifest(journal, name, signal);
    // The catalog is younger than format 1. The record's id makes this idempotent.
    if (stored?.format === 1) await journal.append([listing(name, stored)], { signal });
    if (stored) return stored;
    const data = await create();
    const records = [{ type: 'job', data }];
    const write = { stream: manifestStream(name), records, expectedVersion: 0 };
    try {
      await journal.append([write, listing(name, data)], { signal });
    } catch (error) {
      if (codeOf(error) !== 'JOURNAL_CONFLICT') throw error;
    }
  }
}

/** The catalog's record of a job, from which `@ds/broker` finds its offsets. */
function listing(
  name: string,
  { format, id, pipeline, partitions, sources }: Manifest,
): StreamWrite {
  const stages = storedStages(pipeline, partitions).map((stage, index) => ({
    id: stage.id,
    partitions: stage.partitions,
    topic: sources[index] ?? null,
  }));
  // A job of format 1 may predate the catalog, so it is added on every open, with a record id that
  // makes repeats harmless. Newer jobs are added once, in the same append as their manifest.
  const recordId = `${id.slice(-27)}/${name}`;
  const records = [
    { type: 'job', ...(format === 1 && { id: recordId }), data: { format: 1, name, stages } },
  ];
  return { stream: CATALOG_STREAM, records };
}

/**
 * Checks that the stored state fits the pipeline, and gives `stages` their stored ids.
 * @throws {StreamsError} `STREAMS_PIPELINE_CHANGED`
 */
export function adopt(
  name: string,
  stored: Layout,
  layout: Layout,
  stages: readonly Stage[],
): void {
  const changed = (field: 'pipeline' | 'partitions'): StreamsError => {
    const message = `the state of job ${show(name)} belongs to the ${field} ${stored[field]}, got ${layout[field]}; use the original ${field}, or take a savepoint and start a new job from it`;
    return new StreamsError('STREAMS_PIPELINE_CHANGED', message);
  };
  if (!adoptIds(stages, storedStages(stored.pipeline, stored.partitions)))
    throw changed('pipeline');
  if (String(stored.partitions) !== String(layout.partitions)) throw changed('partitions');
  for (const [index, source] of layout.sources.entries()) {
    checkSource(`job ${show(name)}`, stored.sources[index]!, source);
  }
}

export function checkSource(owner: string, original: string | null, source: string | null): void {
  if (source === null || original === null || source === original) return;
  const message = `the offsets of ${owner} belong to the source '${original}', got '${source}'; use the original source, or a new job name`;
  throw new StreamsError('STREAMS_PIPELINE_CHANGED', message);
}
