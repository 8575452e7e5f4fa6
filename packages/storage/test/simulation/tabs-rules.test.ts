/** One rule of src/tabs/protocol.ts in each test, with a client or a host whose peer is the test. */
import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it, vi } from 'vitest';
import { StorageError } from '../../src/index.ts';
import { MemoryStore } from '../../src/memory.ts';
import { StoreClient } from '../../src/tabs/client.ts';
import { StoreHost } from '../../src/tabs/host.ts';
import type { Call, ClientMessage, HostMessage, Reply, Write } from '../../src/tabs/protocol.ts';
import { prepareReceipts, putReceipt, readReceipt, receiptKey } from '../../src/tabs/receipts.ts';
import type { TypedKeyRange } from '../../src/typed/keys.ts';
import { settle } from './tabs-world.ts';

const HOUR_MS = 3_600_000;
const KIND = { version: 1, engine: 'memory', encoding: 'json' } as const;
const GET = { type: 'get', key: 'a' } as const;
const put = (key: string, durable = false): Write => ({
  type: 'write',
  batch: [[key, '1']],
  durable,
});
const failure = (code: StorageError['code']) => () => Promise.reject(new StorageError(code, code));

describe('a client', () => {
  function start() {
    const clock = new ManualClock();
    const posted: ClientMessage[] = [];
    const [sayHello, onEnd] = [vi.fn(), vi.fn()];
    const post = (message: ClientMessage) => void posted.push(message);
    const options = { name: 'store', kind: KIND, clock, timeoutMs: 4_000 };
    const client = new StoreClient({ ...options, post, sayHello, onEnd });
    const outcomes: unknown[] = [];
    const tab = {
      ...{ client, clock, posted, sayHello, onEnd, outcomes },
      welcome: (session: string) =>
        client.receive({ type: 'welcome', session, storeId: 'id', kind: KIND }),
      reply: (session: string, ...replies: Reply[]) =>
        client.receive({ type: 'replies', session, replies, notices: [] }),
      call(...requests: Parameters<StoreClient['call']>[0][]) {
        for (const request of requests) {
          const outcome = client.call(request).catch(({ code }) => code);
          void outcome.then((each) => outcomes.push(each));
        }
        return settle();
      },
      /** The numbers of the calls that were sent since the last look. */
      sent: () => posted.splice(0).flatMap(({ calls }) => calls.map(([number]) => number)),
      async wait(seconds: number) {
        for (let left = seconds; left > 0; left -= 1) await clock.advance(1_000);
        await settle();
      },
    };
    tab.welcome('first');
    return tab;
  }

  it('ignores the replies of an earlier session, and a repeated welcome', async () => {
    const tab = start();
    tab.welcome('second');
    await tab.call(GET);
    tab.welcome('second');
    tab.reply('first', [1, 'old']);
    tab.reply('second', [1, 'new']);
    await settle();
    expect([tab.outcomes, tab.sent()]).toEqual([['new'], [1]]);
  });

  it('holds its calls back while it is disconnected, and then sends each once', async () => {
    const tab = start();
    tab.client.disconnect();
    await tab.call(put('a'));
    expect(tab.sent()).toEqual([]);
    void tab.call(put('b'));
    tab.welcome('second');
    await settle();
    expect(tab.sent()).toEqual([1, 2]);
  });

  it('has at most 256 calls in flight, and sends the next when the oldest is answered', async () => {
    const tab = start();
    await tab.call(...Array(258).fill(GET));
    expect(tab.sent()).toHaveLength(256);
    tab.reply('first', [1, 'value']);
    expect(tab.posted).toEqual([{ session: 'first', oldestPending: 2, calls: [[257, GET]] }]);
  });

  it('sends no call that has timed out, but the watches behind it', async () => {
    const tab = start();
    await tab.call(...Array(257).fill(GET));
    tab.client.watch({}, () => {})();
    await settle();
    tab.sent();
    await tab.wait(5);
    const calls = [
      [258, { type: 'watch', range: {} }],
      [258, { type: 'unwatch' }],
    ];
    expect(tab.posted).toEqual([{ session: 'first', oldestPending: 259, calls }]);
  });

  it('times out after a silence that later calls do not prolong, and ignores late replies', async () => {
    const tab = start();
    await tab.call(GET);
    await tab.wait(4);
    await tab.call(GET);
    expect(tab.outcomes).toEqual([]);
    expect(tab.sayHello).toHaveBeenCalled();
    await tab.wait(1);
    await tab.call(GET);
    await tab.wait(4);
    tab.reply('first', [1, 'late'], [2, undefined, ['STORAGE_IO', 'late']], [3, 'value']);
    await settle();
    expect(tab.outcomes).toEqual(['STORAGE_TIMEOUT', 'STORAGE_TIMEOUT', 'value']);
  });

  it.for([
    [11, [1, 2]],
    [13, [2]],
  ] as const)('that was suspended for %i hours resends the calls %j', async ([hours, resent]) => {
    const tab = start();
    await tab.call(put('a'), GET);
    tab.sent();
    const laterMs = tab.clock.now() + hours * HOUR_MS;
    tab.clock.now = () => laterMs;
    tab.welcome('second');
    expect(tab.sent()).toEqual(resent);
  });

  it('sends nothing to a host with another encoding', async () => {
    const tab = start();
    const kind = { ...KIND, encoding: 'text' } as const;
    tab.client.receive({ type: 'welcome', session: 'second', storeId: 'id', kind });
    await tab.call(GET);
    expect([tab.outcomes, tab.sent()]).toEqual([['STORAGE_WRONG_ENCODING'], []]);
  });

  it('ends permanently when its own store is cleared', async () => {
    const tab = start();
    const listener = vi.fn();
    tab.client.watch({}, listener);
    await tab.call(put('a'));
    tab.client.receive({ type: 'cleared', storeId: 'another' });
    expect(tab.onEnd).not.toHaveBeenCalled();
    tab.client.receive({ type: 'cleared', storeId: 'id' });
    tab.client.fail(new Error('later'));
    tab.sent();
    tab.welcome('second');
    await tab.call(put('b'));
    expect([tab.outcomes, tab.sent()]).toEqual([['STORAGE_CLEARED', 'STORAGE_CLEARED'], []]);
    expect(() => tab.client.watch({}, listener)).toThrow(StorageError);
    expect([listener.mock.calls, tab.onEnd.mock.calls]).toEqual([[[{ type: 'reset' }]], [[]]]);
  });
});

describe('a host', () => {
  let sessions = 0;

  async function start(store = new MemoryStore()) {
    const [confirm, onFailure] = [vi.fn(async () => {}), vi.fn()];
    const [clock, newId] = [new ManualClock(), () => `id-${++sessions}`];
    const host = await StoreHost.open({ store, kind: KIND, clock, newId, confirm, onFailure });
    /** The messages to all clients, in order. */
    const heard: (HostMessage & { to: string })[] = [];
    const admit = async (to: string) => {
      host.admit(to, (message) => void heard.push({ ...structuredClone(message), to }));
      await settle();
      const { session } = Object(heard.pop());
      const send = (calls: Call[], oldestPending = 1) => {
        host.receive(to, { session, oldestPending, calls });
        return settle();
      };
      return Object.assign(send, { session });
    };
    const taken = (field: 'replies' | 'notices') =>
      heard.splice(0).flatMap((message) => Object(message)[field]);
    return { store, host, confirm, onFailure, heard, admit, taken, send: await admit('tab') };
  }

  it('keeps a session through a repeated hello, and ignores it once it has ended', async () => {
    const { host, admit, send, taken, onFailure } = await start();
    expect((await admit('tab')).session).toBe(send.session);
    host.forget('tab');
    await send([[1, put('a')]]);
    const later = await admit('tab');
    await send([[1, put('a')]]);
    await later([[2, GET]]);
    expect(taken('replies')).toEqual([[2, undefined]]);
    expect(onFailure).not.toHaveBeenCalled();
  });

  it('acknowledges a durable write after its sync, and syncs for no other', async () => {
    const { store, send, taken } = await start();
    let finish = () => {};
    const sync = vi.spyOn(store, 'sync').mockReturnValue(new Promise((done) => (finish = done)));
    await send([[1, put('a')]]);
    await send([[2, put('b', true)]]);
    expect(taken('replies')).toEqual([[1, undefined]]);
    finish();
    await settle();
    expect([taken('replies'), sync.mock.calls.length]).toEqual([[[2, undefined]], 1]);
  });

  it('answers a read before it applies a later write, which a repeated read would see', async () => {
    const { store, send, taken } = await start();
    store.write = () => new Promise(() => {});
    await send([
      [1, GET],
      [2, put('a')],
    ]);
    expect(taken('replies')).toEqual([[1, undefined]]);
  });

  it("repeats its predecessor's decisions, and forgets the refusals that a client knows", async () => {
    const { store, send } = await start();
    const calls = ['a', 'b', 'c', 'd'].map((key, at): Call => [at + 1, put(key)]);
    vi.spyOn(store, 'write')
      .mockImplementationOnce(failure('STORAGE_IO'))
      .mockImplementationOnce(failure('STORAGE_FULL'));
    await send(calls.slice(0, 3));
    const next = await start(store);
    await next.send(calls.slice(1), 2);
    const full = ['STORAGE_FULL', 'STORAGE_FULL'];
    expect(next.taken('replies')).toEqual([
      [2, undefined, full],
      [3, undefined],
      [4, undefined],
    ]);
    expect(readReceipt(store, receiptKey('tab'))).toMatchObject({ last: 4, refused: [[2, full]] });
  });

  it('that is stopped acknowledges no write in progress, and starts no other', async () => {
    const { store, host, send, heard } = await start();
    const write = vi.spyOn(store, 'write').mockImplementation(async () => host.stop());
    await Promise.all([send([[1, put('a')]]), send([[2, put('b')]])]);
    host.stopAsCleared();
    expect([heard, write.mock.calls.length]).toEqual([[], 1]);
  });

  it.for(['a hello', 'a refused write'])(
    'reports a clearing at %s, to its page last',
    async (at) => {
      const { store, host, confirm, admit, send, heard, onFailure } = await start();
      await admit('other');
      confirm.mockImplementation(failure('STORAGE_CLEARED'));
      store.write = failure('STORAGE_IO');
      if (at === 'a hello') host.admit('new', () => {});
      else await send([[1, put('a')]]);
      await send([[2, GET]]);
      expect(heard.map(({ to, type }) => `${to} ${type}`)).toEqual([
        'other cleared',
        'tab cleared',
      ]);
      expect(onFailure).not.toHaveBeenCalled();
    },
  );

  it('resigns after any other fault, and answers no more', async () => {
    const { host, confirm, send, heard, onFailure } = await start();
    confirm.mockImplementationOnce(failure('STORAGE_IO'));
    host.admit('new', () => {});
    await send([[1, GET]]);
    expect([heard, onFailure.mock.calls]).toEqual([[], [[]]]);
  });

  it('answers a read that fails with its error, and continues', async () => {
    const { store, send, taken } = await start();
    vi.spyOn(store, 'get').mockImplementationOnce(() => {
      throw new Error('unreadable');
    });
    await send([
      [1, GET],
      [2, GET],
    ]);
    expect(taken('replies')).toEqual([
      [1, undefined, ['STORAGE_IO', 'unreadable']],
      [2, undefined],
    ]);
  });

  it('notifies exactly the open watches whose range a batch touches', async () => {
    const { send, taken } = await start();
    const ranges: TypedKeyRange[] = [{}, { gte: 'b' }, { lt: 'b' }, { gt: 'c' }, { lte: 'b' }, {}];
    await send(ranges.map((range, at): Call => [at, { type: 'watch', range }]));
    await send([[5, { type: 'unwatch' }]]);
    const notified = async (number: number, operation: Write['batch'][0]) => {
      await send([[number, { type: 'write', batch: [operation], durable: false }]]);
      return taken('notices').map(([watch]) => watch);
    };
    expect(await notified(6, ['b'])).toEqual([0, 1, 4]);
    expect(await notified(7, { gte: 'b', lte: 'c' })).toEqual([0, 1, 4]);
    expect(await notified(8, { lt: 'b' })).toEqual([0, 2, 4]);
  });
});

it('a receipt outlasts the 12 hours of resending, and is then deleted even on a full disk', async () => {
  const store = new MemoryStore();
  const [key, atMs] = [receiptKey('tab'), 1_000 * HOUR_MS];
  await prepareReceipts(store, 'id', 0);
  const data = { type: 'put', key: Uint8Array.of(9), value: Uint8Array.of(0xc1) } as const;
  await store.write([putReceipt(key, { last: 1, refused: [] }, atMs), data]);
  await prepareReceipts(store, 'other', atMs + 23 * HOUR_MS);
  expect(readReceipt(store, key).last).toBe(1);
  const write = vi.spyOn(store, 'write');
  await prepareReceipts(store, 'other', atMs + 25 * HOUR_MS);
  expect(write.mock.calls).toEqual([[[{ type: 'delete', key }], { useReserve: true }]]);
});
