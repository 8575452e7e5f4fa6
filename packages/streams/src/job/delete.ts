/**
 * Deletes a job or a savepoint. Its manifest, the record that lists its other streams, is first
 * marked as deleted, and is removed only after those streams. A half-deleted job therefore cannot
 * be opened, and an interrupted deletion can be repeated.
 */
import {
  checkOptions,
  object,
  required,
  signal,
  type Validator,
  validator,
  withByteStore,
  word,
} from '@ds/internal';
import type { Journal } from '@ds/journal';
import type { KeyValueStore, TypedView } from '@ds/storage';
import type { Untyped } from '../pipeline.ts';
import { lastRecord } from './context.ts';
import {
  ackStream,
  CATALOG_STREAM,
  changelogStream,
  controlStream,
  deadLetterStream,
  manifestStream,
  savepointStream,
  shuffleStream,
  toBytes,
} from './format.ts';
import { layoutOf } from './manifest.ts';
import { inputsOf, storedStages, taskName, tasksOf } from './plan.ts';
import { deleteCopies, readSavepoint } from './savepoint.ts';

/** The options of {@link deleteJob} and {@link deleteSavepoint}. */
export interface DeleteOptions {
  /** The journal that holds the job or savepoint. */
  readonly journal: Journal<Untyped>;
  /** The name of the job or savepoint. */
  readonly name: string;
  /** Interrupts the deletion, which can be repeated. */
  readonly signal?: AbortSignal | undefined;
}

/** The name of a job or a savepoint. */
export const NAME: Validator<string> = /* @__PURE__ */ validator(
  "a well-formed string of 1 to 100 bytes without '/' or NUL",
  (value) => word(100).accepts(value) && !(value as string).includes('/'),
  'string',
);

const fields = () => ({
  journal: required(object<Journal<unknown>>('a Journal', 'append', 'read', 'deleteStream')),
  name: required(NAME),
  signal,
});

/**
 * Deletes a job's offsets, state, repartition streams and own dead letters, and its cache in
 * `store`. Its output and savepoints remain. Workers that still run it fail with `STREAMS_CLOSED`,
 * so close them first. It can be repeated after an interruption.
 * @returns whether the job existed
 */
export async function deleteJob(
  options: DeleteOptions & {
    /** A worker's store, from which the job's cached state is deleted too. */
    readonly store?: KeyValueStore | TypedView | undefined;
  },
): Promise<boolean> {
  const store = object<KeyValueStore>('a KeyValueStore', 'write');
  const given = withByteStore(checkOptions('deleteJob', options, { ...fields(), store }));
  const { journal, name, signal = new AbortController().signal } = given;
  const prefix = toBytes(`\0s${changelogStream(name, '')}`);
  const record = await lastRecord(journal, manifestStream(name), signal);
  if (record) {
    const manifest = layoutOf(record, 'job', 'job-deleted');
    const mark = (stream: string, data: unknown) => ({
      stream,
      records: [{ type: 'job-deleted', data }],
    });
    const marks = [
      { ...mark(manifestStream(name), manifest), expectedVersion: record.version },
      mark(controlStream(name), null),
      mark(CATALOG_STREAM, { format: 1, name }),
    ];
    if (record.type === 'job') await journal.append(marks, { signal });
    const tasks = tasksOf(storedStages(manifest.pipeline, manifest.partitions));
    // Changelogs go first, which fences the tasks that write the other streams.
    const streams = tasks.map((task) => changelogStream(name, taskName(...task)));
    for (const [stage, to] of tasks) {
      const task = taskName(stage, to);
      if (!stage.source) streams.push(ackStream(name, task));
      for (const { edge, partition } of inputsOf(stage)) {
        streams.push(shuffleStream(name, edge.id, partition, task));
      }
    }
    streams.push(deadLetterStream(name), controlStream(name), manifestStream(name));
    for (const stream of streams) {
      signal.throwIfAborted();
      await journal.deleteStream(stream);
    }
  }
  await given.store?.write([{ type: 'deleteRange', prefix }]);
  return record !== undefined;
}

/**
 * Deletes a savepoint. A job that starts from it needs it until `caughtUp` has resolved once. It
 * can be repeated after an interruption.
 * @returns whether it existed
 */
export async function deleteSavepoint(options: DeleteOptions): Promise<boolean> {
  const given = checkOptions('deleteSavepoint', options, fields());
  const { journal, name, signal = new AbortController().signal } = given;
  const saved = await readSavepoint(journal, name, signal);
  if (saved === undefined) return false;
  const { version, tasks, ...incomplete } = saved;
  const stream = savepointStream(name);
  const records = [{ type: 'savepoint', data: incomplete }];
  if (tasks) await journal.append([{ stream, records, expectedVersion: version }], { signal });
  await deleteCopies(journal, name, saved);
  await journal.deleteStream(stream);
  return true;
}
