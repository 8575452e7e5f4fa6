/** The protocol of tabs, in schedules that a real browser (test/browser) seldom produces. */
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { tabMedium } from '../../src/local/tab-medium.ts';
import { openTabTransport } from '../../src/tabs.ts';
import { recordingEndpoint, settle } from '../local/endpoint.ts';

afterEach(() => void vi.unstubAllGlobals());

/** Installs Web Locks, broadcast channels and the databases of sentinels. Nodes notice a death only after `deathsNoticed`. */
function openBrowser() {
  const held = new Map<string, Promise<unknown>>();
  const channels = new Set<Channel>();
  const sentinels = new Map<string, { ended: Promise<void>; close(): void; onclose?(): void }>();
  const browser = {
    held,
    channels,
    deathsNoticed: Promise.resolve(),
    refuses: (_name: string) => false,
    /** Whether a peer's lock looks free, as it does across a clearing of the site's data. */
    hidesLocks: false,
    isClearing: false,
    sentinels,
    clear: () => {
      for (const sentinel of [...sentinels.values()]) {
        sentinel.close();
        sentinel.onclose!();
      }
    },
  };

  class Channel {
    onmessage: ((event: { data: unknown }) => void) | undefined;
    readonly name: string;
    constructor(name: string) {
      this.name = name;
      channels.add(this);
    }
    postMessage(data: unknown): void {
      if (!channels.has(this)) throw new Error('the channel is closed');
      for (const other of channels) {
        if (other === this || other.name !== this.name) continue;
        queueMicrotask(() => channels.has(other) && other.onmessage?.({ data }));
      }
    }
    close(): void {
      channels.delete(this);
    }
  }

  async function request(
    name: string,
    { mode, signal, ifAvailable }: LockOptions,
    granted: (lock: object | null) => unknown,
  ): Promise<unknown> {
    if (browser.refuses(name)) throw new Error('no storage');
    if (mode === 'shared' && browser.hidesLocks) return granted({});
    if (ifAvailable && held.has(name)) return granted(null);
    const aborted = new Promise((resolve) => signal?.addEventListener('abort', resolve));
    while (held.has(name) && !signal?.aborted) await Promise.race([held.get(name), aborted]);
    signal?.throwIfAborted();
    if (mode === 'shared') return browser.deathsNoticed.then(() => granted({}));
    const holding = Promise.resolve({}).then(granted);
    const released = holding.then(() => held.delete(name));
    held.set(name, released);
    return released;
  }

  type Request = { result?: object; onsuccess?(): void; onblocked?(): void };
  const indexedDB = {
    open(name: string): Request {
      if (browser.isClearing) throw new Error('being cleared');
      let end!: () => void;
      const ended = new Promise<void>((resolve) => (end = resolve));
      const close = () => void (sentinels.delete(name) && end());
      const opening: Request = { result: sentinels.set(name, { ended, close }).get(name)! };
      queueMicrotask(() => opening.onsuccess!());
      return opening;
    },
    deleteDatabase(name: string): Request {
      const deletion: Request = {};
      queueMicrotask(() => deletion.onblocked?.());
      void Promise.resolve(sentinels.get(name)?.ended).then(() => deletion.onsuccess!());
      return deletion;
    },
  };

  vi.stubGlobal('BroadcastChannel', Channel);
  vi.stubGlobal('navigator', {
    locks: { request },
    storageBuckets: { open: async () => ({ indexedDB }) },
  });
  return browser;
}

/** A tab says no goodbye, so its peers cannot tell `leave` from a crash. */
async function join(self: string, network?: string) {
  const node = recordingEndpoint(self, network);
  const medium = await tabMedium(node.endpoint);
  await settle();
  const send = (id: string, ack: number) => medium.post(node.addressOf(id), { ack });
  return { ...node, send, leave: () => medium.leave() };
}

it('tabs of one network meet once, and a packet reaches only its addressee', async () => {
  openBrowser();
  const [a, b, c] = [await join('a'), await join('b'), await join('c')];
  const other = await join('d', 'other');
  await join('a', 'third');
  a.send('b', 1);
  b.send('a', 2);
  await settle();
  expect([a, b, c, other].map(({ events }) => events)).toEqual([
    ['b joined', 'c joined', 'b {"ack":2}'],
    ['a joined', 'c joined', 'a {"ack":1}'],
    ['a joined', 'b joined'],
    [],
  ]);
});

it('a reloaded tab goes down before it comes up, and gets no packet of its predecessor', async () => {
  const browser = openBrowser();
  const [a, b] = [await join('a'), await join('b')];
  let notice!: () => void;
  browser.deathsNoticed = new Promise((resolve) => (notice = resolve));
  await b.leave();
  const successor = await join('b');
  a.send('b', 1);
  expect(a.events).toEqual(['b joined']);
  notice();
  await settle();
  a.send('b', 2);
  await settle();
  expect(a.events).toEqual(['b joined', 'b left', 'b joined']);
  expect(successor.events).toEqual(['a joined', 'a {"ack":2}']);
});

it('a tab ignores a late introduction of its own predecessor', async () => {
  const browser = openBrowser();
  await join('a');
  const [lobby] = browser.channels;
  lobby!.onmessage!({ data: { address: 'predecessor', id: 'a', isAnswer: true } });
  expect([...browser.channels]).toEqual([lobby]);
});

it('an id has one holder, for which a second tab waits until its timeout', async () => {
  openBrowser();
  const first = await join('a');
  const twin = recordingEndpoint('a');
  const [refused, patient] = [tabMedium(twin.endpoint), join('a')];
  await settle();
  twin.timeOut();
  await expect(refused).rejects.toMatchObject({ code: 'TRANSPORT_NODE_ID_IN_USE' });
  await first.leave();
  expect((await patient).events).toEqual([]);
});

it('a tab that has left holds no lock or channel, and receives and sends nothing', async () => {
  const browser = openBrowser();
  const [a, b, c] = [await join('a'), await join('b'), await join('c')];
  await a.leave();
  await settle();
  b.send('a', 1);
  await Promise.all([b.leave(), c.leave()]);
  b.send('c', 2);
  await settle();
  expect(a.events).toEqual(['b joined', 'c joined', 'b left', 'c left']);
  expect([browser.held.size, browser.channels.size, browser.sentinels.size]).toEqual([0, 0, 0]);
});

it('a tab is notified of no failure after it has left, even if the lock was granted before', async () => {
  const browser = openBrowser();
  const [a, b] = [await join('a'), await join('b')];
  let notice!: () => void;
  browser.deathsNoticed = new Promise((resolve) => (notice = resolve));
  await b.leave();
  await join('b');
  await a.leave();
  const before = [...a.events];
  notice();
  await settle();
  expect(a.events).toEqual(before);
});

/** Makes the next node that of a page. Returns the function that fires the page's events. */
function openPage({ persisted = true } = {}) {
  type Listener = (event: object) => unknown;
  const listeners = new Set<AddEventListenerOptions & { type: string; listener: Listener }>();
  const addEventListener = (type: string, listener: Listener, options: AddEventListenerOptions) =>
    listeners.add({ type, listener, capture: false, ...options });
  vi.stubGlobal('onpagehide', null).stubGlobal('window', { addEventListener });
  return (...types: string[]) => {
    const results: unknown[] = [];
    for (const type of types) {
      for (const capture of [true, false]) {
        for (const each of [...listeners]) {
          if (each.type !== type || each.capture !== capture || each.signal?.aborted) continue;
          if (each.once) listeners.delete(each);
          results.push(each.listener({ persisted }));
        }
      }
    }
    // Rejects if a listener does, but does not wait for one that waits for its id.
    return Promise.race([Promise.all(results).then(() => settle()), settle()]);
  };
}

it('a worker that defines `document` joins', async () => {
  openBrowser();
  await join('b');
  vi.stubGlobal('document', {});
  expect((await join('a')).events).toEqual(['b joined']);
});

it('a page keeps its one node through the events of loading and unloading', async () => {
  const browser = openBrowser();
  const b = await join('b');
  const fire = openPage({ persisted: false });
  await join('a');
  await fire('pageshow', 'pagehide');
  expect([b.events, browser.sentinels.size]).toEqual([['a joined'], 2]);
});

it('a page can send from every `pagehide`, and sends nothing while it is cached', async () => {
  openBrowser();
  const b = await join('b');
  const fire = openPage();
  const a = await join('a');
  await fire('pagehide');
  a.send('b', 0);
  await fire('pageshow');
  window.addEventListener('pagehide', () => a.send('b', 1));
  await fire('pagehide');
  expect(b.events.join()).toBe('a joined,a left,a joined,a {"ack":1},a left');
});

it('a page that is left again as it gets its id back keeps no lock', async () => {
  const browser = openBrowser();
  const fire = openPage();
  await join('a');
  await fire('pagehide');
  let leaving: Promise<unknown> | undefined;
  browser.refuses = (name) => {
    if (name.startsWith('@ds/transport node ')) leaving = fire('pagehide');
    return false;
  };
  await fire('pageshow');
  await leaving;
  expect([browser.held.size, browser.channels.size, browser.sentinels.size]).toEqual([0, 0, 0]);
  browser.refuses = () => true;
  await expect(fire('pageshow')).rejects.toMatchObject({ code: 'TRANSPORT_UNAVAILABLE' });
});

it('a cached page frees its id, and waits for it on its return unless it has closed', async () => {
  const browser = openBrowser();
  const b = await join('b');
  const fire = openPage();
  const a = await join('a');
  window.addEventListener('pagehide', () => a.send('b', 0), { once: true });
  await fire('pageshow', 'pagehide');
  openPage();
  const nextPage = await join('a');
  await fire('pageshow', 'pagehide', 'pageshow');
  expect(a.events).toEqual(['b joined', 'b left']);
  await nextPage.leave();
  await settle();
  a.send('b', 1);
  await settle();
  expect(b.events.join()).toBe('a joined,a {"ack":0},a left,a joined,a left,a joined,a {"ack":1}');
  await Promise.all([a.leave(), b.leave()]);
  await fire('pagehide', 'pageshow');
  expect([browser.held.size, browser.channels.size, browser.sentinels.size]).toEqual([0, 0, 0]);
});

it('a peer whose lock is hidden is alive until its sentinel ends', async () => {
  openBrowser().hidesLocks = true;
  const [a, b] = [await join('a'), await join('b')];
  expect(a.events).toEqual(['b joined']);
  await b.leave();
  await settle();
  expect(a.events).toEqual(['b joined', 'b left']);
});

it("tabs go down and meet again when the site's data is cleared", async () => {
  const browser = openBrowser();
  const [a, b] = [await join('a'), await join('b')];
  vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  browser.isClearing = true;
  browser.clear();
  await settle();
  expect(a.events).toEqual(['b joined', 'b left']);
  browser.isClearing = false;
  vi.advanceTimersByTime(100);
  await settle();
  b.send('a', 1);
  await settle();
  expect(a.events).toEqual(['b joined', 'b left', 'b joined', 'b {"ack":1}']);
});

it.each(['before', 'during'])('a tab that leaves %s its rejoining stays away', async (when) => {
  const browser = openBrowser();
  const a = await join('a');
  browser.clear();
  if (when === 'during') await Promise.resolve();
  await a.leave();
  await settle();
  expect([browser.held.size, browser.channels.size, browser.sentinels.size]).toEqual([0, 0, 0]);
});

it.each([
  ['id', { code: 'TRANSPORT_UNAVAILABLE', cause: new Error('no storage') }],
  ['node', { message: 'no storage' }],
])('a tab that is refused its %s lock keeps none', async (kind, error) => {
  const browser = openBrowser();
  browser.refuses = (name) => name.startsWith(`@ds/transport ${kind} `);
  await expect(openTabTransport({ self: 'a', network: 'default' })).rejects.toMatchObject(error);
  await settle();
  expect([browser.held.size, browser.sentinels.size]).toEqual([0, 0]);
});

it.each([undefined, {}])('a context without Web Locks is refused (%j)', async (navigator) => {
  vi.stubGlobal('navigator', navigator);
  await expect(openTabTransport({ self: 'a', network: 'default' })).rejects.toMatchObject({
    code: 'TRANSPORT_UNAVAILABLE',
    message: expect.stringContaining('HTTPS'),
  });
});
