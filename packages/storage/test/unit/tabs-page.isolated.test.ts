/** The life of a page, in a fake browser whose workers host one store in memory. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { MemoryStore } from '../../src/memory.ts';
import { StoreHost } from '../../src/tabs/host.ts';
import { connectTabStore, type TabWorker } from '../../src/tabs/page.ts';
import { type ClientMessage, PROTOCOL_VERSION, START } from '../../src/tabs/protocol.ts';
import { settle } from '../simulation/tabs-world.ts';

const KIND = { version: PROTOCOL_VERSION, engine: 'memory', encoding: 'json' } as const;

const codeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'ok',
    ({ code }) => code,
  );

/** A window or document, with one target for each phase of an event. */
function eventTarget() {
  const [capture, bubble] = [new EventTarget(), new EventTarget()];
  const addEventListener = (
    type: string,
    listener: () => void,
    options?: AddEventListenerOptions,
  ) => (options?.capture ? capture : bubble).addEventListener(type, listener, options);
  return { capture, bubble, addEventListener };
}

async function openPage() {
  const store = new MemoryStore();
  const host = await StoreHost.open({
    store,
    kind: KIND,
    clock: new ManualClock(),
    newId: () => crypto.randomUUID(),
    confirm: async () => {},
    onFailure: () => expect.unreachable(),
  });
  const window = eventTarget();
  const document = { ...eventTarget(), hidden: false };
  const worker = vi.fn((): TabWorker => {
    let listener: ((event: object) => void) | undefined;
    const post = (data: unknown) => queueMicrotask(() => listener?.({ data }));
    post({ type: 'ready' });
    return {
      addEventListener(type, added) {
        if (type === 'message') listener = added;
      },
      postMessage(message) {
        if (Object(message).type === START) host.admit('page', post);
        else host.receive('page', message as ClientMessage);
      },
      terminate: () => host.forget('page'),
    };
  });
  const page = {
    window,
    document,
    worker,
    /** Resolves when no other tab holds the tabs' lock. */
    turn: Promise.resolve(),
    query: vi.fn(async (): Promise<LockManagerSnapshot> => ({ held: [{ name: 'unrelated' }] })),
    connect: () =>
      connectTabStore(
        'd',
        { worker },
        { who: 'connect', engine: 'memory', workerSource: () => '' },
      ),
    targetOf: (type: string) => (/^page|unload$/.test(type) ? window : document),
    fire(...types: string[]): void {
      for (const type of types) {
        if (type === 'visibilitychange') document.hidden = !document.hidden;
        for (const phase of [window.capture, page.targetOf(type).bubble]) {
          phase.dispatchEvent(new Event(type));
        }
      }
    },
  };
  const request = async (name: string, _options: unknown, hold: () => unknown) => {
    await (name === '@ds/storage tabs /d' ? page.turn : undefined);
    return hold();
  };
  class SilentChannel {
    readonly name: string;
    constructor(name: string) {
      this.name = name;
    }
    postMessage(): void {}
    close(): void {}
  }
  vi.stubGlobal('window', window).stubGlobal('document', document);
  vi.stubGlobal('navigator', { locks: { request, query: page.query } });
  vi.stubGlobal('BroadcastChannel', SilentChannel);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals());
  return page;
}

/** The result of a call that needs no timer. */
const outcomeOf = (call: Promise<unknown> | undefined): Promise<unknown> =>
  Promise.race([call, settle().then(() => 'unanswered')]);

it.each([
  ['beforeunload', 'pagehide', 'pageshow'],
  ['visibilitychange', 'pagehide', 'pageshow'],
  ['pagehide', 'freeze', 'resume'],
  ['freeze', 'visibilitychange', 'resume'],
])(
  'if the host counts no writes, neither a save from %s nor another is applied late',
  async (...types) => {
    const page = await openPage();
    const writes: Promise<unknown>[] = [];
    const write = (key: string) => writes.push(codeOf(db.put(key, 1)));
    page.targetOf(types[0]).addEventListener(types[0], () => write('save'));
    const db = await page.connect();
    write('earlier');
    page.fire(types[0], types[1]);
    write('while away');
    page.fire(types[2]);
    expect(await outcomeOf(Promise.all(writes))).toEqual([
      'STORAGE_ABORTED',
      'STORAGE_ABORTED',
      'STORAGE_ABORTED',
    ]);
    expect(await db.keys()).toEqual([]);
  },
);

it.each(['resume', 'visibilitychange', 'pageshow'])(
  'a write from the %s of a returning page is applied',
  async (type) => {
    const page = await openPage();
    page.document.hidden = true;
    let writing: Promise<unknown> | undefined;
    page.targetOf(type).addEventListener(type, () => {
      writing ??= codeOf(db.put('k', 1));
    });
    const db = await page.connect();
    page.fire('pagehide', type, 'pageshow');
    expect(await outcomeOf(writing)).toBe('ok');
  },
);

it('a save from a page that is only hidden and shown again is applied', async () => {
  const page = await openPage();
  const db = await page.connect();
  const writes: Promise<unknown>[] = [];
  page.document.addEventListener('visibilitychange', () => writes.push(codeOf(db.put('k', 1))));
  page.fire('visibilitychange', 'visibilitychange');
  expect(await outcomeOf(Promise.all(writes))).toEqual(['ok', 'ok']);
});

/** Another tab holds the tabs' lock, and shows a dialog. */
async function besideBlockedTab() {
  const page = await openPage();
  let unblock!: () => void;
  page.turn = new Promise((resolve) => (unblock = resolve));
  return { page, unblock, connecting: codeOf(page.connect()) };
}

it('beside a blocked tab, a page starts one worker once no other has the files', async () => {
  const { page, unblock, connecting } = await besideBlockedTab();
  page.query.mockResolvedValueOnce({ held: [{ name: 'unrelated' }, { name: '@ds/storage /d' }] });
  await vi.advanceTimersByTimeAsync(2_500);
  expect(page.worker).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(await outcomeOf(connecting)).toBe('ok');
  unblock();
  await settle();
  expect(page.worker).toHaveBeenCalledOnce();
});

it.each(['answered', 'refused'])(
  'a page that has left ignores a query of the locks that is %s',
  async (how) => {
    const { page, connecting } = await besideBlockedTab();
    page.query.mockImplementation(async () => {
      page.fire('pagehide');
      if (how === 'refused') throw new Error('the document is not active');
      return {};
    });
    await vi.advanceTimersByTimeAsync(3_500);
    expect(await outcomeOf(connecting)).toBe('unanswered');
    expect(page.query).toHaveBeenCalledOnce();
    expect(page.worker).not.toHaveBeenCalled();
  },
);

it('a page that cannot query the locks reports that', async () => {
  const { page, connecting } = await besideBlockedTab();
  page.query.mockRejectedValue(new Error('no storage'));
  await vi.advanceTimersByTimeAsync(2_500);
  expect(await outcomeOf(connecting)).toBe('STORAGE_IO');
});
