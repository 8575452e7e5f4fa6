/** Yjs with one merged update in IndexedDB, which is the best case of y-indexeddb. */
import type { Yjs } from '../../crdt-apps/yjs-types.ts';
import { visit } from './visit.ts';

const LIBRARY = '/library.js';
const Y = (await import(LIBRARY)) as Yjs;

function resultOf<Result>(request: IDBRequest<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

async function updates(mode: IDBTransactionMode): Promise<IDBObjectStore> {
  const request = indexedDB.open('a');
  request.onupgradeneeded = () => request.result.createObjectStore('updates');
  return (await resultOf(request)).transaction('updates', mode).objectStore('updates');
}

await visit(
  async (history) => {
    await resultOf((await updates('readwrite')).put(history, 1));
    // This read follows the write, which is then complete.
    await resultOf((await updates('readonly')).count());
  },
  async () => {
    const document = new Y.Doc();
    Y.applyUpdate(document, await resultOf((await updates('readonly')).get(1)));
    const shown = document.getText().toString();
    document.getText().insert(300, 'x');
    return shown;
  },
);
