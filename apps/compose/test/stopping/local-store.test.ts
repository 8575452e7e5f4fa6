/** A signal also ends the wait for a disk that does not answer. */
import { counter } from '@ds/crdt/document';
import { Rooms } from '@ds/crdt/rooms';
import { openJournal } from '@ds/journal';
import { openSagas, saga } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import type { Opened } from './subjects.ts';

const SUBJECTS: Readonly<Record<string, (store: MemoryStore) => Promise<Required<Opened>>>> = {
  journal: async (store) => {
    const part = await openJournal({ store });
    // The overloads keep `close` assignable to the type of a listener.
    part.close satisfies (event: string) => unknown;
    return {
      part,
      write: (stream) =>
        Promise.all([
          part.append([{ stream, records: [{ type: 'x', data: 1 }] }]),
          part.checkpoint('reader'),
        ]),
    };
  },
  sagas: async (store) => {
    const job = saga('job', async () => 'done');
    const part = await openSagas({ store, sagas: [job] });
    return { part, write: (id) => part.start(job, id, undefined) };
  },
  rooms: async (store) => {
    const part = new Rooms({
      store,
      transport: new MemoryNetwork().join('a'),
      access: () => 'read',
    });
    return {
      part,
      write: (room) => part.change(room, { count: counter() }, (draft) => draft.count.add(1)),
    };
  },
};

it.each(Object.entries(SUBJECTS))(
  'an aborted close of the %s counts each write once',
  async (_, open) => {
    const store = new MemoryStore();
    const { part, write } = await open(store);
    store.write = () => new Promise(() => {});
    for (const key of ['a', 'b']) {
      void Promise.allSettled([write(key)]);
      await new Promise(setImmediate);
    }

    const signal = AbortSignal.abort();
    await expect(part.close({ signal })).rejects.toMatchObject({
      unconfirmed: 2,
      cause: signal.reason,
    });
  },
);
