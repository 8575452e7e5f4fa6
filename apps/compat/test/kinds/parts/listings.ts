/** Every listing and query that has a limit by default, asked about more items than that. */
import { openBroker } from '@ds/broker';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { openKv } from '@ds/kv';
import { openSagas, saga } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
// @boundaries-ignore the index has no other test in this app
import { openTextIndex } from '../../../../../packages/index/src/text/text-index.ts';
import { closedLater } from './histories.ts';

export interface Listing {
  /** The file below `packages` that declares its default limit. */
  readonly declaredIn: string;
  readonly defaultLimit: number;
  /** Stores `keys`, and resolves to the length of the first page, and the total that the results reveal. */
  list(keys: readonly string[]): Promise<{ first: number; total: number }>;
}

async function endedSagas(ids: readonly string[]) {
  const empty = saga('empty', async () => {});
  const sagas = closedLater(await openSagas({ store: new MemoryStore(), sagas: [empty] }));
  await Promise.all(ids.map(async (id) => (await sagas.start(empty, id)).result()));
  return sagas;
}

export const LISTINGS: Readonly<Record<string, Listing>> = {
  'Kv.range': {
    declaredIn: 'kv/src/kv.ts',
    defaultLimit: 1_000,
    async list(keys) {
      const kv = closedLater(await openKv({ store: new MemoryStore() }));
      await Promise.all(keys.map((key) => kv.put(key, '')));
      const { entries, more } = await kv.range({});
      const rest = more ? (await kv.range({ gt: entries.at(-1)!.key })).entries : [];
      return { first: entries.length, total: entries.length + rest.length };
    },
  },
  'Queue.list': {
    declaredIn: 'broker/src/queue/api.ts',
    defaultLimit: 100,
    async list(keys) {
      const journal = closedLater(await openJournal({ store: new MemoryStore() }));
      const broker = closedLater(await openBroker({ journal, clock: new ManualClock() }));
      const queue = await broker.queue('mails');
      await queue.addMany(keys.map((data) => ({ data })));
      const { jobs, next } = await queue.list({ state: 'waiting' });
      const rest = next ? (await queue.list({ state: 'waiting', after: next })).jobs : [];
      return { first: jobs.length, total: jobs.length + rest.length };
    },
  },
  'Sagas.find': {
    declaredIn: 'saga/src/api/find.ts',
    defaultLimit: 100,
    async list(ids) {
      const sagas = await endedSagas(ids);
      const { sagas: found, next } = await sagas.find({});
      const rest = next ? (await sagas.find({ after: next })).sagas : [];
      return { first: found.length, total: found.length + rest.length };
    },
  },
  'TextIndex.search': {
    declaredIn: 'index/src/text/bm25-ranking.ts',
    defaultLimit: 10,
    async list(ids) {
      const store = new MemoryStore();
      const text = await openTextIndex({ store, name: 'notes', fields: { body: 1 } });
      await text.write(ids.map((id) => ({ type: 'put', id, value: { body: `word${id}` } })));
      const { hits, total } = text.search('word*');
      return { first: hits.length, total };
    },
  },
};
