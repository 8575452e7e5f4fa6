/**
 * Opens one document with both releases in turn, and at the same time, on one IndexedDB. Then each release
 * joins the rooms of both servers with an empty browser database.
 */
import { openBrowserTransport } from '@ds/transport-ws/browser';
import * as current from './released-documents.ts';

declare function report(value: unknown): Promise<unknown>;
type Release = typeof current;

const RELEASED = '/released.js';
const released = (await import(RELEASED)) as Release;
const open = ({ openDocument, text }: Release, name: string) =>
  openDocument({ name, schema: { note: text() } });
type Tab = Awaited<ReturnType<typeof open>>;

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 10));
}

const append = ({ document }: Tab, words: string): unknown =>
  document.change(({ note }) => note.insert(note.length, words));

function hasImage(name: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(`crdt/${name}`);
    request.onerror = () => reject(request.error);
    request.onsuccess = () => {
      const counting = request.result.transaction('updates').objectStore('updates').count(0);
      counting.onsuccess = () => resolve(counting.result === 1);
      request.result.close();
    };
  });
}

async function shareStorage(): Promise<object> {
  const images: boolean[] = [];
  // The older tab's 201 updates make its next open compact the log, and write a new image.
  for (const [release, words, updates] of [
    [released, 'a'.repeat(2_000), 1],
    [current, 'b', 1],
    [released, 'c', 201],
    [released, 'd', 1],
    [current, 'e', 1],
  ] as const) {
    const tab = await open(release, 'tabs');
    for (let rest = updates; rest > 0; rest -= 1) {
      append(tab, words);
      await tab.settled();
    }
    await tab.close();
    images.push(await hasImage('tabs'));
  }

  const [older, newer] = [await open(released, 'tabs'), await open(current, 'tabs')];
  append(older, 'f');
  await until(() => newer.document.value.note.endsWith('f'));
  append(newer, 'g');
  await until(() => older.document.value.note.endsWith('g'));
  return { images, notes: [older, newer].map(({ document }) => document.value.note) };
}

async function joinServers(): Promise<string[]> {
  const notes: string[] = [];
  for (const port of new URLSearchParams(location.search).getAll('port')) {
    for (const release of [released, current]) {
      const name = `room-${notes.length}`;
      const nodes = { server: `ws://127.0.0.1:${port}` };
      const transport = openBrowserTransport({ self: `user/${name}`, nodes, token: 'any' });
      const tab = await open(release, name);
      const room = release.joinRoom(tab.document, { name: 'a', transport });
      await until(() => room.status.isLoaded);
      append(tab, '!');
      await until(() => room.status.isSaved);
      room.leave();
      await tab.close();

      // The other release reads what this one has stored.
      const again = await open(release === current ? released : current, name);
      notes.push(again.document.value.note);
    }
  }
  return notes;
}

await report({ storage: await shareStorage(), joined: await joinServers() });
