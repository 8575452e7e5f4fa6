import type { KeyValueStore } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { limitsOf } from '../../src/log/limits.ts';
import { Shipping, type ShippingOptions } from '../../src/log/shipping.ts';
import { SnapshotSender } from '../../src/log/snapshot-sender.ts';
import { openReplicaLog } from '../../src/log/stored-log.ts';
import { FaultyNetwork } from './faulty-network.ts';

type Options = Partial<ShippingOptions> & { store?: KeyValueStore; maxLogBytes?: number };
type Node = Awaited<ReturnType<typeof start>>;

async function start(net: FaultyNetwork, id: string, options: Options = {}) {
  const { store = new MemoryStore(), maxLogBytes, ...rest } = options;
  const common = { cluster: 'test', clock: net.clock, random: net.random };
  const log = await net.settle(openReplicaLog({ ...common, store, kind: 'test', maxLogBytes }));
  const transport = net.join(id);
  const fence = { epoch: 0 };
  const hooks = { accepts: () => true, epoch: () => fence.epoch };
  const shipping = new Shipping({ ...common, log, transport, ...hooks, ...rest });
  const put = (key: string, bytes = 10): void => {
    const value = new Uint8Array(bytes).fill(log.last.position);
    log.append([{ type: 'put', key: Buffer.from(key), value }], []);
  };
  const data = (): string[] =>
    log
      .range({ gte: new Uint8Array(), lt: undefined, limit: 10_000, reverse: false }, [])
      .entries.map(
        ({ key, value, version }) => `${Buffer.from(key)} ${version} ${value.length} ${value[0]}`,
      );
  const commit = (): void => log.commit(log.last.position);
  const stop = async (): Promise<void> => {
    shipping.close();
    await net.settle(log.close());
    await transport.close();
  };
  return { log, shipping, transport, store, fence, put, commit, data, stop };
}

async function pair(net: FaultyNetwork, leader: Options = {}, follower: Options = {}) {
  const [a, b] = [await start(net, 'a', leader), await start(net, 'b', follower)];
  a.log.startEpoch(1);
  return { a, b };
}

async function level(net: FaultyNetwork, leader: Node, follower: Node): Promise<void> {
  leader.commit();
  await net.until(() => follower.log.ready && follower.log.committed === leader.log.committed);
  expect(follower.log.last).toEqual(leader.log.last);
  expect(follower.data()).toEqual(leader.data());
}

/** Writes about 300 kB, which is more than a log of `SHORT_LOG` retains. */
async function fill(net: FaultyNetwork, node: Node): Promise<void> {
  for (let i = 0; i < 300; i += 1) {
    node.put(`k${i}`, 1000);
    node.commit();
    if (i % 10 === 9) await net.settle(node.log.sync());
  }
  expect(node.log.first).toBeGreaterThan(1);
}
const SHORT_LOG = { maxLogBytes: 64 * 1024 };

describe('log shipping', () => {
  it('lets an LSM leader feed a B+tree follower, by snapshot and then by log', async () => {
    const net = new FaultyNetwork();
    const lsm = await openLsmStore({ directory: 'a', fileSystem: new MemoryFileSystem() });
    const btree = await openBtreeStore({ directory: 'b', fileSystem: new MemoryFileSystem() });
    onTestFinished(async () => void (await Promise.all([lsm.close(), btree.close()])));
    const { a, b } = await pair(net, { store: lsm, ...SHORT_LOG }, { store: btree });
    await fill(net, a);
    const feed = a.shipping.feed('b', 1);
    await level(net, a, b);
    a.log.append([{ type: 'delete', key: Buffer.from('k1') }], []);
    await level(net, a, b);
    await net.until(() => feed.lag === 0);
    expect(feed).toMatchObject({ state: 'streaming', replicaId: b.log.replicaId });
    expect(b.data()).toHaveLength(299);
  });

  it.each([1, 2, 3, 4])(
    'converges despite loss, duplication and reordering (seed %i)',
    async (seed) => {
      const net = new FaultyNetwork(seed);
      const { a, b } = await pair(net, seed % 2 ? SHORT_LOG : {});
      if (seed % 2) await fill(net, a);
      net.faultRate = 0.15;
      const feed = a.shipping.feed('b', 1);
      for (let i = 0; i < 100; i += 1) {
        a.put(`k${Math.floor(net.random() * 300)}`, 200);
        a.commit();
        await net.pass(10);
        if (b.log.ready) expect(feed.durable).toBeLessThanOrEqual(b.log.durable);
      }
      await level(net, a, b);
      expect([feed.error, b.shipping.error, b.log.lostCount]).toEqual([undefined, undefined, 0]);
    },
  );

  it.each(['a', 'b'])('resumes a snapshot after %s restarts', async (restarted) => {
    const net = new FaultyNetwork();
    let { a, b } = await pair(net, SHORT_LOG);
    await fill(net, a);
    net.drops = ({ message }) => message[0] === 'chunk' && (message[2] as number) >= 30;
    a.shipping.feed('b', 1);
    await net.until(() => net.messages('installed').length === 30);
    expect(b.log.ready).toBe(false);
    await (restarted === 'a' ? a : b).stop();
    net.sent.length = 0;
    if (restarted === 'b') b = await start(net, 'b', { store: b.store });
    else {
      a = await start(net, 'a', { store: a.store, ...SHORT_LOG });
      a.shipping.feed('b', 1);
    }
    a.put('k0');
    await level(net, a, b);
    expect(net.messages('chunk').length).toBeLessThan(15);
  });

  it('fits the largest write in a message, in the log and in a snapshot', async () => {
    const net = new FaultyNetwork();
    const { a, b } = await pair(net, SHORT_LOG);
    const { maxBatchBytes, maxBatchWrites } = limitsOf(a.transport, a.log);
    await fill(net, a);
    const feed = a.shipping.feed('b', 1);
    const value = new Uint8Array(maxBatchBytes / maxBatchWrites - 2);
    const keys = Array.from({ length: maxBatchWrites }, (_, i) => Uint8Array.of(1, i));
    for (let i = 0; i < 30; i += 1) {
      a.put('a', 7000);
      if (i % 2) a.put('b', maxBatchBytes - 1);
      else
        a.log.append(
          keys.map((key) => ({ type: 'put', key, value })),
          [],
        );
      a.commit();
      await net.pass(15);
      expect(feed.error).toBeUndefined();
    }
    await level(net, a, b);
  });

  it('stops sending when the window is full', async () => {
    const net = new FaultyNetwork();
    const { a, b } = await pair(net);
    const feed = a.shipping.feed('b', 1);
    await net.until(() => feed.lag === 0);
    net.drops = ({ from }) => from === 'b';
    for (let i = 0; i < 300; i += 1) a.put('k', 8000);
    await net.pass(1800);
    expect(b.log.last.position).toBe(257);
    net.drops = () => false;
    await level(net, a, b);
  });

  it('ignores a replayed handshake', async () => {
    const net = new FaultyNetwork();
    const { a, b } = await pair(net);
    a.shipping.feed('b', 1);
    await level(net, a, b);
    a.put('k');
    a.shipping.feed('b', 1);
    await level(net, a, b);
    for (const { replay } of [...net.sent]) replay();
    await net.pass(20);
    expect([b.log.last.position, b.shipping.error]).toEqual([2, undefined]);
  });

  it('fences a former leader, then truncates its tail and lists it', async () => {
    const net = new FaultyNetwork();
    const { a, b } = await pair(net);
    const onFenced = vi.fn();
    const feed = a.shipping.feed('b', 1, { onFenced });
    await level(net, a, b);
    await net.settle(feed.confirm());
    b.fence.epoch = 2;
    a.put('lost');
    await expect(net.settle(feed.confirm())).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
    expect([feed.state, onFenced.mock.calls, b.log.last.position]).toEqual(['fenced', [[2]], 1]);
    b.log.startEpoch(2);
    b.put('kept');
    b.shipping.feed('a', 2);
    await level(net, b, a);
    expect(a.log.lostWrites()).toMatchObject([{ epoch: 1, position: 2 }]);
  });

  it('does not confirm with a reply from before the call', async () => {
    const net = new FaultyNetwork();
    const { a } = await pair(net);
    const feed = a.shipping.feed('b', 1);
    await net.settle(feed.confirm());
    net.drops = ({ from }) => from === 'a';
    await net.pass(10);
    const abort = new AbortController();
    const confirmed = feed.confirm(abort.signal);
    for (const { replay } of net.messages('ack')) replay();
    await net.pass(50);
    abort.abort(new Error('gave up'));
    await expect(confirmed).rejects.toThrow('gave up');
  });

  it('relays durable entries down a chain and commits upstream', async () => {
    const net = new FaultyNetwork();
    const chain = { durableOnly: true, followsCommit: false, heartbeatIntervalMs: 1e6 };
    const { a, b } = await pair(net, chain, chain);
    const c = await start(net, 'c', chain);
    const first = a.shipping.feed('b', 1);
    await net.until(() => first.lag === 0);
    const second = b.shipping.feed('c', 1, { onProgress: () => b.log.commit(second.committed) });
    c.log.onChange(() => c.log.commit(c.log.durable));
    a.put('k');
    await net.until(() => first.committed === 2);
    expect([c.data().length, a.log.committed]).toEqual([1, 0]);
  });

  it.each(['cluster', 'history', 'protocol', 'ahead'])('refuses a sender: %s', async (problem) => {
    const net = new FaultyNetwork();
    const accepts = vi.fn(() => true);
    const { a, b } = await pair(net, problem === 'cluster' ? { cluster: 'other' } : {}, {
      accepts,
    });
    if (problem === 'history') b.log.startEpoch(1);
    else b.log.accept(a.log.read(1, 1000));
    b.put('mine');
    b.commit();
    const before = b.data();
    net.drops = ({ message }) => {
      if (problem === 'protocol' && message[0] === 'probe') message[3] = 3;
      return false;
    };
    const feed = a.shipping.feed('b', 1);
    await net.until(() => feed.state === 'rejected');
    const error = { code: 'KV_REJECTED', message: expect.stringContaining(problem) };
    expect([feed.error, b.shipping.error]).toMatchObject([error, error]);
    expect(b.data()).toEqual(before);
    if (problem !== 'ahead') expect(accepts).not.toHaveBeenCalled();
  });

  it('rejects a damaged batch, and recovers', async () => {
    const net = new FaultyNetwork();
    const { a, b } = await pair(net);
    a.put('k');
    net.drops = ({ message }) => {
      if (message[0] === 'append') (message[6] as Uint8Array | null)?.fill(7, 3, 4);
      return false;
    };
    const feed = a.shipping.feed('b', 1);
    await net.until(() => feed.state === 'rejected');
    expect([b.shipping.error, b.log.last.position]).toMatchObject([{ code: 'KV_CORRUPT' }, 0]);
    net.drops = () => false;
    await level(net, a, b);
  });

  it('paces a snapshot only while the log is written', async () => {
    const net = new FaultyNetwork();
    const a = await start(net, 'a', SHORT_LOG);
    a.log.startEpoch(1);
    await fill(net, a);
    const sender = new SnapshotSender(a.log, net.clock, 4096, undefined);
    sender.sendNext(() => true);
    sender.acknowledge(0, 10);
    sender.sendNext(() => true);
    expect(sender.delayMs()).toBe(0);
    a.put('k');
    sender.sendNext(() => true);
    expect(sender.delayMs()).toBe(12.5);
  });
});
