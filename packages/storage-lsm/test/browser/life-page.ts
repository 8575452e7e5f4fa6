/** Fills the quota and empties it, and then logs out. Two connections stand for two tabs. */
// @boundaries-ignore both engines are tested on the one set of pages
import { connectBtree, serveBtree } from '../../../storage-btree/src/tabs.ts';

declare function report(value: unknown): Promise<unknown>;

const codeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'ok',
    ({ code }) => code,
  );
const worker = (): Worker => new Worker('/life.js', { type: 'module' });
const connect = () => connectBtree('photos', { worker, encoding: 'bytes', timeoutMs: 200_000 });

if ('document' in globalThis) {
  const [host, guest] = [await connect(), await connect()];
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
  const missing = () => new Worker('/missing.js');
  const withoutWorker = await codeOf(connectBtree('other', { worker: missing }));
  await report({
    refusal,
    afterDeleting,
    afterClearing,
    keys,
    removal,
    withoutWorker,
    ...((await lastEvent) as object),
  });
} else serveBtree();
