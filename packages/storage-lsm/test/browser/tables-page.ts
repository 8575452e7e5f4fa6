/** A worker keeps a table in each engine, adds an index at a second open, and waits for an expiry. */
import { sleep, systemClock } from '@ds/clock';
import { openTables, table } from '@ds/storage';
// @boundaries-ignore both engines are tested on the one set of pages
import { openBtree } from '../../../storage-btree/src/index.ts';
import { openLsm } from '../../src/index.ts';

declare function report(value: unknown): Promise<unknown>;

type Note = { id: number; title: string; until?: number };

async function useTables(open: typeof openBtree | typeof openLsm, name: string): Promise<unknown> {
  const notes = table<Note>({ key: 'id' });
  const first = await openTables(await (open as typeof openLsm)(name), { tables: { notes } });
  await first.transact((db) => {
    for (let id = 0; id < 300; id += 1) db.notes.put({ id, title: `note ${id}` });
  });
  await first.close();

  const expired: number[] = [];
  const db = await openTables(await (open as typeof openLsm)(name), {
    tables: { notes: table<Note>({ key: 'id', unique: ['title'], expires: 'until' }) },
    onExpire: { notes: (_, { id }) => void expired.push(id) },
  });
  await db.notes.put({ id: 5, title: 'soon gone', until: systemClock.now() + 50 });
  while (db.notes.get({ id: 5 }) !== undefined) await sleep(systemClock, 50);
  const found = db.notes.get({ title: 'note 299' })?.id;
  await db.close();
  return { found, expired };
}

if ('document' in globalThis) {
  new Worker('/tables.js', { type: 'module' }).onmessage = ({ data }) => report(data);
} else {
  Promise.all([useTables(openBtree, 'btree'), useTables(openLsm, 'lsm')]).then(
    (results) => postMessage(results),
    (error) => postMessage(String(error)),
  );
}
