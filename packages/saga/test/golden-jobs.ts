/** The sagas of `golden/jobs-1.json`, which `play` generated. */
import { type Definition, type StepCall, saga } from '../src/index.ts';
import { sharedJournal } from './unit/shared-journal.ts';

export interface StoredRecord {
  readonly stream: string;
  readonly type: string;
  readonly data: unknown;
}

/** One place, which is given by priority. */
export function video(run: (call: StepCall) => unknown): Definition {
  const concurrency = { limit: 1, order: 'priority' } as const;
  return saga('video', { concurrency }, (ctx) => ctx.step('encode', { run }));
}

/** Returns the journal of a worker that has closed in a long step, with a free and a paid job waiting. */
export async function play(): Promise<StoredRecord[]> {
  const { join, pass, until, journal } = await sharedJournal();
  const worker = await join([
    video(({ progress }) => progress({ frame: 7 }).then(() => new Promise(() => {}))),
  ]);
  for (const [id, priorityMs] of [
    ['long', 0],
    ['free', 0],
    ['paid', 600_000],
  ] as const) {
    await until(worker.startByName('video', id, null, { priorityMs }));
    await pass(1);
  }
  await until(worker.close({ graceMs: 0 }));

  const records: StoredRecord[] = [];
  for await (const page of journal.read()) {
    records.push(...page.map(({ stream, type, data }) => ({ stream, type, data })));
  }
  return records;
}
