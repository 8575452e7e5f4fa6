/**
 * Lists the sagas in one state, as users see it. The index has a wait with a timeout as `asleep`, because a
 * worker must wake up for it. Here such sagas are `waiting`, and follow those without a timeout.
 */
import type { State } from '../core/index-entry.ts';
import type { Entry, RunIndex } from '../store/run-index.ts';

interface Query {
  readonly state: State;
  readonly after: Entry | undefined;
  readonly limit: number;
}

const MIN_PAGE = 100;

export async function listSagas<Tx>(index: RunIndex<Tx>, query: Query): Promise<readonly Entry[]> {
  const { state, after, limit } = query;
  // An index of the user's own does not say what a saga waits for.
  if (index.summarized === undefined || (state !== 'asleep' && state !== 'waiting')) {
    return index.list(query);
  }

  // A wait without a timeout has the time 0.
  const isWaiting = state === 'waiting';
  const found = isWaiting && !after?.atMs ? [...(await index.list(query))] : [];
  const pages = { state: 'asleep', isWaiting, limit: Math.max(limit, MIN_PAGE) } as const;
  for (let last = after; found.length < limit;) {
    const page = await index.list({ ...pages, after: last });
    for (const entry of page) {
      if (Boolean(entry.isWaiting) === isWaiting)
        found.push({ id: entry.id, state, atMs: entry.atMs });
    }
    if (page.length < pages.limit) break;
    last = page.at(-1);
  }
  return found.slice(0, limit);
}
