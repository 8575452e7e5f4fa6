/**
 * A follower that goes on where it was: after an error, after a crash, in another process.
 *
 * Its checkpoint never passes a record that was not handled. What it does outside of the journal's
 * store it may do twice, when a crash comes between the deed and the checkpoint; what it writes by
 * `update` is in one commit with the checkpoint, and so there exactly once.
 */
import { argument, callable, checkOptions, object, required, signal } from '@ds/internal';
import type { Journal, JournalRecord } from './journal.ts';
import { categoryName, shortWord } from './validate.ts';

export interface FollowOptions<Tx> {
  /** Names the checkpoint. One follower works under a name at a time. */
  readonly name: string;
  /** @default all records */
  readonly category?: string | undefined;
  /** Handles one record: sends a mail, calls a service. Records come one after the other. */
  readonly handle?: ((record: JournalRecord) => unknown) | undefined;
  /** Brings own data up to date with a page of records; as `with` of `append`. */
  readonly update?: ((own: Tx, records: readonly JournalRecord[]) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Follows a journal until it is aborted or something throws, and rejects with that. The record that
 * was not handled comes again at the next call.
 */
export async function follow<Tx>(journal: Journal<Tx>, options: FollowOptions<Tx>): Promise<never> {
  argument('follow: the journal', journal, JOURNAL);
  const given = checkOptions('follow', options as FollowOptions<never>, {
    name: required(shortWord),
    category: categoryName,
    handle: callable,
    update: callable,
    signal,
  }) as FollowOptions<Tx>;
  const { name, category, handle, update, signal: ending } = given;
  if ((handle === undefined) === (update === undefined)) {
    throw new TypeError('follow: give either handle or update');
  }
  let from = await journal.checkpoint(name);
  const move = async (to: number, run?: (own: Tx) => void): Promise<void> => {
    if (to !== from) await journal.moveCheckpoint(name, { from, to, category }, { with: run });
    from = to;
  };
  const after = from === 0 ? undefined : from;
  for await (const page of journal.read({ category, after, follow: true, signal: ending })) {
    const last = page[page.length - 1]!.position;
    if (update !== undefined) await move(last, (own) => update(own, page));
    else await handleAll(page, handle!, move, ending);
  }
  throw new Error('a journal ended what should have followed it');
}

/**
 * The checkpoint moves beside the handling, one move at a time, so that a crash makes few records
 * come again. On the way out it moves to the last record that was handled.
 */
async function handleAll(
  page: readonly JournalRecord[],
  handle: (record: JournalRecord) => unknown,
  move: (to: number) => Promise<void>,
  ending: AbortSignal | undefined,
): Promise<void> {
  let handled: number | undefined;
  let moving: Promise<void> | undefined;
  let isRefused = false;
  const refuse = (): void => {
    isRefused = true;
  };
  try {
    for (const record of page) {
      ending?.throwIfAborted();
      if (isRefused) break;
      await handle(record);
      handled = record.position;
      if (moving !== undefined) continue;
      moving = move(handled).then(() => {
        moving = undefined;
      });
      moving.catch(refuse);
    }
  } finally {
    await moving;
    if (handled !== undefined) await move(handled);
  }
}

const JOURNAL = object<Journal<never>>('a Journal', 'read', 'checkpoint', 'moveCheckpoint');
