/**
 * Handles pages of requests so that a busy lane (store/request-receipts.ts) holds up no other.
 *
 * Each lane takes its requests in order, and may be many pages ahead of another lane. The checkpoint
 * follows the slowest: it passes a page when that page and all earlier ones are handled.
 */
import { eitherSignal } from '@ds/internal';
import type { JournalRecord } from '@ds/journal';
import { laneOf } from '../../store/request-receipts.ts';

export interface Pipeline {
  pages(signal: AbortSignal): AsyncIterable<readonly JournalRecord[]>;
  handle(lane: string, record: JournalRecord): Promise<void>;
  /** Called when all requests up to `last` are handled, and never concurrently. */
  checkpoint(last: JournalRecord, count: number): Promise<void>;
}

/** Bounds the memory of a backlog. */
const MAX_PAGES = 64;

/** Runs until the first failure. It rejects only when every lane has stopped, so no retry overlaps. */
export async function runPipeline(pipeline: Pipeline, closing: AbortSignal): Promise<void> {
  const failed = new AbortController();
  const signal = eitherSignal(failed.signal, closing);
  const after = (earlier: Promise<unknown> | undefined, step: () => Promise<void>): Promise<void> =>
    Promise.resolve(earlier)
      .then(() => (signal.aborted ? undefined : step()))
      .catch((error: unknown) => failed.abort(error));

  /** The pages that are handled while a checkpoint is being written share the next one. */
  let unsaved: { readonly last: JournalRecord; readonly count: number } | undefined;
  let saving: Promise<void> | undefined;
  const save = async (): Promise<void> => {
    if (unsaved === undefined) return;
    const { last, count } = unsaved;
    unsaved = undefined;
    await pipeline.checkpoint(last, count);
  };

  const lanes = new Map<string, Promise<void>>();
  const openPages: Promise<void>[] = [];
  try {
    for await (const page of pipeline.pages(signal)) {
      for (const record of page) {
        if (record.type !== 'requested') continue;
        const lane = laneOf(Object(record.data).id);
        const handle = (): Promise<void> => pipeline.handle(lane, record);
        lanes.set(lane, after(lanes.get(lane), handle));
      }

      const handled = after(Promise.all([openPages.at(-1), ...lanes.values()]), async () => {
        unsaved = { last: page.at(-1)!, count: (unsaved?.count ?? 0) + page.length };
        saving = after(saving, save);
      });
      openPages.push(handled);
      if (openPages.length >= MAX_PAGES) await openPages.shift();
    }
  } catch (error) {
    failed.abort(error);
  }

  await openPages.at(-1);
  await saving;
  failed.signal.throwIfAborted();
}
