/** Fills the quota and empties it, and then logs out. Two connections stand for two tabs. */
// @boundaries-ignore both engines are tested on the one set of pages
import { connectBtree, serveBtree } from '../../../storage-btree/src/tabs.ts';

declare function report(value: unknown): Promise<unknown>;

const codeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'ok',
    ({ code }) => code,
  );
function worker(): Worker {
  const started = new Worker('/life.js', { type: 'module' });
  // The application's own messages, which the store must ignore.
  started.addEventListener('message', ({ data }) => {
    if (data?.type === 'ready' || data?.type === 'welcome') started.postMessage({ type: 'stop' });
  });
  return started;
}
const connect = () => connectBtree('photos', { worker, encoding: 'bytes', timeoutMs: 200_000 });

const missing = () => new Worker('/missing.js');

/** The host leaves while a guest cannot load its worker: first with another tab, then without. */
async function loseWorkerFile(): Promise<unknown[]> {
  let failures = 0;
  const unreliable = () => (failures++ < 2 ? missing() : worker());
  const first = await connect();
  const guest = await connectBtree('photos', {
    worker: unreliable,
    encoding: 'bytes',
    timeoutMs: 200_000,
  });
  const last = await connect();
  await first.close();
  const withOtherTab = await codeOf(guest.has(0));
  await last.close();
  const alone = await codeOf(guest.has(0));
  await codeOf(guest.close());
  return [withOtherTab, alone, failures];
}

/** After a logout, a page loaded since then shares a store with this one, whichever hosts. */
async function shareWithNewPage(): Promise<unknown[]> {
  const frame = Object.assign(document.createElement('iframe'), { src: '/life?frame' });
  const offered = new Promise<typeof connect>((offer) => Object.assign(window, { offer }));
  document.body.append(frame);
  const connectThere = await offered;
  const values = [];
  for (const [connectHost, connectGuest] of [
    [connect, connectThere],
    [connectThere, connect],
  ] as const) {
    const [host, guest] = [await connectHost(), await connectGuest()];
    values.push(await guest.has('absent'));
    await host.close();
    values.push(await guest.has('absent'));
    await guest.close();
  }
  return values;
}

/** Holds the tabs' lock and starts no worker, as a tab with an open dialog does. */
function connectBesideBlockedTab(): Promise<unknown> {
  return navigator.locks.request('@ds/storage tabs /photos', () =>
    codeOf(connect().then((db) => db.close())),
  );
}

/** Counts the locks that a connection requests before its page is shown. */
async function prerender(): Promise<number> {
  Object.defineProperty(document, 'prerendering', { value: true, configurable: true });
  const connecting = connect();
  const { held = [], pending = [] } = await navigator.locks.query();
  Object.defineProperty(document, 'prerendering', { value: false });
  document.dispatchEvent(new Event('prerenderingchange'));
  await (await connecting).close();
  return held.length + pending.length;
}

if (location.search === '?frame')
  (parent as unknown as { offer(it: unknown): void }).offer(connect);
else if ('document' in globalThis) {
  const locksWhilePrerendering = await prerender();
  const besideBlockedTab = await connectBesideBlockedTab();
  const [host, guest] = [await connect(), await connect()];
  // As when Chromium evicts the sentinel's bucket, and keeps the files.
  const { storageBuckets } = navigator as { storageBuckets?: { delete(name: string): unknown } };
  await storageBuckets?.delete('ds-sentinels');
  let count = 0;
  const add = () => codeOf(guest.put(count++, crypto.getRandomValues(new Uint8Array(10_000))));
  let refusal = await add();
  while (refusal === 'ok') refusal = await add();
  for (let key = 0; key < count / 2; key += 1) await host.delete(key);
  const afterDeleting = await add();

  const lastEvent = new Promise((resolve) => guest.watch({}, resolve));
  await guest.has(0);
  await fetch('/clear-site-data');
  const afterClearing = [
    await codeOf(guest.put('new', Uint8Array.of(1), { durable: true })),
    await codeOf(host.sync()),
    await codeOf(guest.get(count - 1)),
  ];
  await Promise.all([host.close(), guest.close()]);
  const fresh = await connect();
  const keys = await fresh.keys();
  await fresh.close();
  const root = await navigator.storage.getDirectory();
  const removal = await codeOf(root.removeEntry('ds-%2Fphotos', { recursive: true }));
  const withoutWorker = await codeOf(connectBtree('other', { worker: missing }));
  await report({
    refusal,
    afterDeleting,
    afterClearing,
    keys,
    removal,
    withoutWorker,
    locksWhilePrerendering,
    besideBlockedTab,
    withNewPage: await shareWithNewPage(),
    afterLosingWorkerFile: await loseWorkerFile(),
    ...((await lastEvent) as object),
  });
} else {
  // A worker loses the messages that arrive during a top-level await.
  await new Promise((resolve) => setTimeout(resolve, 50));
  postMessage({ from: 'the application' });
  postMessage(null);
  serveBtree();
}
