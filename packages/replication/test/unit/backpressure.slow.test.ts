/** Writes that exceed the backlog of a replica wait before they are issued. */
import { ManualClock } from '@ds/clock/memory';
import { type Ack, type KvError, openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { openChain, openSingleLeader } from '../../src/index.ts';
import { Peers } from '../../src/leaderless/peers.ts';
import { Reads } from '../../src/leaderless/reads-and-repair.ts';
import { Cluster } from './cluster.ts';

const VALUE = new Uint8Array(500_000);
/** The number of such values that fill the backlog. */
const ADMITTED = 17;
const KEYS = Array.from({ length: ADMITTED + 3 }, (_, n) => `k${n}`);

describe.each(['single leader', 'chain'])('an overloaded %s', (topology) => {
  /** Opens one node, whose disk then hangs until `resume`. */
  async function open() {
    const [clock, store] = [new ManualClock(), new MemoryStore()];
    const transport = new MemoryNetwork({ clock }).join('a');
    const options = { cluster: 'test', clock, store, transport, timeoutMs: 400 };
    const authority = await openKv({ store: new MemoryStore(), clock });
    const kv = await (topology === 'chain'
      ? openChain({ ...options, authority, nodes: ['a'] })
      : openSingleLeader({ ...options, bootstrap: true, replicas: ['a'], leader: 'a' }));
    const advance = (): void => {
      clock.advance(2);
      ticker = setImmediate(advance);
    };
    let ticker = setImmediate(advance);
    let resume!: () => void;
    const resumed = new Promise<void>((resolve) => (resume = resolve));
    onTestFinished(async () => {
      resume();
      await kv.close();
      await authority.close();
      clearImmediate(ticker);
    });
    await kv.put('first', '');
    const write = store.write.bind(store);
    store.write = (...args) => resumed.then(() => write(...args));
    return { kv, clock, resume };
  }

  it('rejects the excess writes without effect', async () => {
    const { kv, resume } = await open();
    const puts = KEYS.map((key) => kv.put(key, VALUE).catch((error: KvError) => error.code));
    const codes = await Promise.all(puts);
    expect(codes).toEqual(KEYS.map((_, n) => (n < ADMITTED ? 'KV_UNCERTAIN' : 'KV_UNAVAILABLE')));
    resume();
    await kv.put('last', '');
    for (const key of KEYS.slice(ADMITTED)) expect(await kv.get(key)).toBeUndefined();
  });

  it('appends waiting writes in order, except aborted ones', async () => {
    const { kv, clock, resume } = await open();
    const abort = new AbortController();
    const puts = KEYS.map((key) => kv.put(key, VALUE));
    const aborted = kv.put('aborted', '', { signal: abort.signal });
    clock.setTimer(20, () => abort.abort('cancelled'));
    await expect(aborted).rejects.toBe('cancelled');
    resume();
    const positions = (await Promise.all(puts)).map((version) => Number.parseInt(version, 10));
    expect(positions).toEqual(KEYS.map((_, n) => positions[0]! + n));
    expect(await kv.get('aborted')).toBeUndefined();
  });
});

describe('a leaderless replica whose disk hangs', () => {
  const LARGE = new Uint8Array(120_000);
  /** The number of such values that fill a coordinator's window. */
  const WINDOW = 18;
  const BURST = Array.from({ length: WINDOW + 5 }, (_, n) => `burst${n}`);
  const FAILURES = BURST.map((_, n) => (n < WINDOW ? 'KV_UNCERTAIN' : 'KV_UNAVAILABLE'));

  function burst(c: Cluster, ack: Ack): Promise<string[]> {
    const puts = BURST.map((key) => c.node('a').put(key, LARGE, { ack }));
    return Promise.all(puts.map((put) => put.catch((error: KvError) => error.code)));
  }

  /** Holds back the writes of a node, and records the size of each batch. */
  function hang(c: Cluster, id = 'a') {
    const store = c.stores.get(id)!;
    const write = store.write.bind(store);
    const batchBytes: number[] = [];
    let resume!: () => void;
    const resumed = new Promise<void>((resolve) => (resume = resolve));
    store.write = (batch, options) => {
      batchBytes.push(
        batch.reduce((sum, each) => sum + (each.type === 'put' ? each.value.length : 0), 0),
      );
      return resumed.then(() => write(batch, options));
    };
    return { batchBytes, resume };
  }

  it('bounds its backlog while the others serve its clients, and then catches up', () =>
    new Cluster('abc').run('abc', async (c) => {
      const writes = 300;
      const { batchBytes, resume } = hang(c);
      for (let n = 0; n < writes; n += 1) await c.node('a').put(`k${n}`, LARGE);
      resume();
      await c.until(() => c.node('a').status().keys === writes);
      expect(Math.max(...batchBytes)).toBeLessThan(33 * 2 ** 20);
    }));

  it('admits a burst in bounded groups, and reads each key once', () =>
    new Cluster('abc', { conflicts: 'last-wins' }).run('abc', async (c) => {
      const { batchBytes, resume } = hang(c);
      using reads = vi.spyOn(Reads.prototype, 'getBeforeWrite');
      c.clock.setTimer(50, resume);
      await Promise.all(Array.from({ length: 90 }, (_, n) => c.node('a').put(`k${n}`, LARGE)));
      await c.until(() => c.node('a').status().keys === 90);
      expect(Math.max(...batchBytes)).toBeLessThan(9 * 2 ** 20);
      expect(reads).toHaveBeenCalledTimes(90);
    }));

  it('makes a coordinator that needs it reject the excess writes without effect', () =>
    new Cluster('abc').run('abc', async (c) => {
      const disks = [hang(c, 'b'), hang(c, 'c')];
      expect(await burst(c, 'quorum')).toEqual(FAILURES);
      for (const { resume } of disks) resume();
      await c.node('a').put('last', LARGE);
      for (const key of BURST.slice(WINDOW)) expect(await c.node('a').get(key)).toBeUndefined();
    }));

  it('does not block the levels that can do without it', () =>
    new Cluster('abc').run('abc', async (c) => {
      hang(c, 'b');
      const blocked = burst(c, 'all');
      await c.node('a').put('quorum', LARGE);
      await c.node('a').put('one', LARGE, { ack: 'one' });
      expect(await blocked).toEqual(FAILURES);
    }));

  it('forwards at most a window of writes at a time', () =>
    new Cluster('abc').run('abc', async (c) => {
      hang(c);
      using calls = vi.spyOn(Peers.prototype, 'call');
      const forwarded = () => calls.mock.calls.filter(([, method]) => method === 'write').length;
      for (let n = 0; forwarded() === 0; n += 1) await c.node('a').put(`k${n}`, LARGE);
      calls.mockClear();
      hang(c, 'b');
      expect(await burst(c, 'quorum')).toEqual(FAILURES);
      expect(forwarded()).toBe(WINDOW);
    }));
});
