import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { expect, it, vi } from 'vitest';
import { Cluster, ids, message, record } from './cluster.ts';

const withCode = (code: string) => expect.objectContaining({ code });

it('a node joins a seed that starts later, and metadata spreads', async () => {
  const cluster = new Cluster();
  const [b] = await cluster.startAll(['b'], { metadata: { role: 'db' } });
  const [a, c] = await cluster.startAll(['a', 'c']);
  expect([a, b, c].map(ids)).toEqual(['abc', 'abc', 'abc']);
  expect(c.members()[1]?.metadata).toEqual({ role: 'db' });
  b.setMetadata({ role: 'api' });
  cluster.run(500);
  expect(c.members()[1]?.metadata).toEqual({ role: 'api' });
});

it('a crashed node is suspected and then dead; a departing one is never suspected', async () => {
  const cluster = new Cluster();
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c']);
  const seen: string[] = [];
  a.onChange(({ member }) => seen.push(`${member.id} ${member.state}`));
  const leaving = b.leave();
  expect(() => b.broadcast(1)).toThrow(withCode('GOSSIP_CLOSED'));
  cluster.run(1_000);
  await leaving;
  await c.close();
  cluster.run(5_000);
  expect(seen).toEqual(['b left', 'c suspect', 'c dead']);
  expect(['a', 'b', 'c', 'unknown'].map(a.isAlive)).toEqual([true, false, false, false]);
  await cluster.startAll(['b'], { transport: b.transport });
  expect(ids(a)).toBe('ab');
});

it('an aborted leave stops waiting, and the node still leaves', async () => {
  const cluster = new Cluster();
  const [a, b] = await cluster.startAll(['a', 'b']);
  const controller = new AbortController();
  const leaving = b.leave({ signal: controller.signal });
  controller.abort(new Error('enough'));
  await expect(leaving).rejects.toThrow('enough');
  cluster.run(1_000);
  expect([a.status().members.left, b.status().state]).toEqual([1, 'closed']);
});

it('a broadcast reaches every other node once, despite a listener that throws', async () => {
  const cluster = new Cluster();
  const [a, ...others] = await cluster.startAll(['a', 'b', 'c', 'd', 'e']);
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  others[0].onBroadcast(() => {
    throw new Error('from a listener');
  });
  const received: unknown[] = [];
  for (const node of [a, ...others]) node.onBroadcast((each) => received.push(each));
  const payload = { keys: ['x'] };
  a.broadcast(payload);
  payload.keys.push('added later');
  cluster.run(2_000);
  expect(received).toEqual(Array(4).fill({ from: 'a', payload: { keys: ['x'] } }));
  expect(warn).toHaveBeenCalledOnce();
  warn.mockRestore();
});

it('oversized input, a full queue and impossible timing are rejected', async () => {
  const cluster = new Cluster();
  const a = await cluster.start('a');
  expect(() => a.setMetadata({ x: 'é'.repeat(600) })).toThrow(withCode('GOSSIP_TOO_LARGE'));
  expect(() => a.broadcast(new Uint8Array(4_096))).toThrow(withCode('GOSSIP_TOO_LARGE'));
  for (let i = 0; i < 1_024; i += 1) a.broadcast(i);
  expect(() => a.broadcast(0)).toThrow(withCode('GOSSIP_QUEUE_FULL'));
  await expect(cluster.start('b', { probeTimeoutMs: 200 })).rejects.toThrow(RangeError);
});

it('a table that exceeds one message is exchanged in pages', async () => {
  const cluster = new Cluster();
  const settings = { suspicionMultiplier: 1_000, gossipIntervalMs: 60_000 };
  await cluster.start('a', settings);
  const metadata = JSON.stringify({ x: 'x'.repeat(1_000) });
  const records = Array.from({ length: 100 }, (_, i) => record(`n${i}`, { metadata }));
  cluster.network.join('z').channel<unknown>('gossip', String).send('a', message({ records }));
  cluster.run(10);
  const b = await cluster.start('b', settings);
  cluster.run(10);
  expect(b.members()).toHaveLength(102);
});

it.each<[string, unknown]>([
  ['GOSSIP_PROTOCOL_VERSION', message({ version: 2 })],
  ['GOSSIP_FOREIGN_CLUSTER', message({ cluster: 'other', records: [record('z')] })],
  ...[
    null,
    message({ body: { type: 'ping', sequence: -1 } }),
    message({ body: { type: 'ping-req', sequence: 1, target: '' } }),
    message({ body: { type: 'other' } }),
    message({ records: [record('z'), record('y', { incarnation: Number.MAX_SAFE_INTEGER })] }),
    message({ records: [record('z', { state: 'constructor' })] }),
    message({ records: [record('z', { metadata: '{' })] }),
    message({ records: [record('z', { metadata: '{"a":1}' })] }),
    message({ broadcasts: [{ origin: 'z', boot: 1, sequence: 0 }] }),
    message({ broadcasts: [{ origin: 'z', boot: 1, sequence: 0, payload: 'x'.repeat(5_000) }] }),
  ].map((each): [string, unknown] => ['GOSSIP_INVALID_MESSAGE', each]),
])('a bad message is dropped whole and reported as %s (%#)', async (code, bad) => {
  const cluster = new Cluster();
  const a = await cluster.start('a');
  const published = vi.fn();
  subscribe('ds:gossip:problem', published);
  cluster.network.join('z').channel<unknown>('gossip', String).send('a', bad);
  cluster.run(10);
  unsubscribe('ds:gossip:problem', published);
  expect(a.status()).toMatchObject({ rejected: 1, lastProblem: { code } });
  expect(published).toHaveBeenCalledOnce();
  expect(ids(a)).toBe('a');
});

it('addresses go to the transport, and are removed with their member', async () => {
  const cluster = new Cluster();
  const peers = new Map<string, string>();
  const transport = Object.assign(cluster.network.join('a'), {
    setPeer(id: string, address: string) {
      if (address === 'invalid') throw new RangeError('not an address');
      peers.set(id, address);
    },
    removePeer: (id: string) => peers.delete(id),
  });
  await expect(cluster.start('a', { transport, address: 'invalid' })).rejects.toThrow(RangeError);
  await cluster.start('a', { transport, retentionMs: 0 });
  const b = await cluster.start('b', { address: 'host-b' });
  await cluster.startAll(['c'], { address: 'invalid' });
  expect([...peers]).toEqual([['b', 'host-b']]);
  expect(cluster.problems).toEqual([withCode('GOSSIP_INVALID_ADDRESS')]);
  await b.close();
  cluster.run(90_000);
  expect([...peers]).toEqual([]);
});

it('a flood from other nodes does not block a broadcast of this node', async () => {
  const cluster = new Cluster();
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c']);
  const senders = new Set<string>();
  a.onBroadcast(({ from }) => senders.add(from));
  for (let i = 0; i < 1_024; i += 1) for (const node of [a, b]) node.broadcast(i);
  cluster.run(400);
  expect(c.status().queuedBroadcasts).toBe(1_024);
  c.broadcast('quiet');
  cluster.run(3_000);
  expect([...senders]).toEqual(['b', 'c']);
  expect(() => a.broadcast('the queue has drained')).not.toThrow();
});

it('departed members do not block a join; too many live ones do, and are reported', async () => {
  const cluster = new Cluster();
  const options = { maxMembers: 2 };
  const a = await cluster.start('a', options);
  for (const id of ['b', 'c', 'd']) {
    const [node] = await cluster.startAll([id], options);
    expect(ids(a)).toBe(`a${id}`);
    const leaving = node.leave();
    cluster.run(1_000);
    await leaving;
  }
  expect(cluster.problems).toEqual([]);
  await cluster.startAll(['e', 'f'], options);
  expect(ids(a)).toBe('ae');
  expect(cluster.problems).toContainEqual(withCode('GOSSIP_TOO_MANY_MEMBERS'));
});

it('the member table stays bounded under churn', async () => {
  const cluster = new Cluster();
  const a = await cluster.start('a', { maxMembers: 8 });
  const channel = cluster.network.join('z').channel<unknown>('gossip', String);
  for (let batch = 0; batch < 10; batch += 1) {
    const records = Array.from({ length: 500 }, (_, i) => `n${batch}-${i}`).flatMap((id) => [
      record(id),
      record(id, { state: 'left' }),
    ]);
    channel.send('a', message({ records }));
    cluster.run(2);
  }
  expect(a.status()).toMatchObject({ members: { alive: 1, left: 4_096 }, droppedMembers: 0 });
});

it.each([
  ['after', 1_000],
  ['before', 0],
])('a departed member is not redialled if it disconnects %s the news', async (_, delayMs) => {
  const cluster = new Cluster();
  const removePeer = vi.fn();
  const transport = Object.assign(cluster.network.join('a'), { setPeer() {}, removePeer });
  await cluster.start('a', { transport });
  const b = cluster.network.join('b');
  const z = cluster.network.join('z').channel<unknown>('gossip', String);
  const tell = (state: string): void => {
    z.send('a', message({ records: [record('b', { address: 'host-b', state })] }));
    cluster.run(10);
  };
  tell('alive');
  if (delayMs > 0) tell('left');
  cluster.run(delayMs);
  expect(removePeer).not.toHaveBeenCalled();
  await b.close();
  cluster.run(10);
  tell('left');
  expect(removePeer.mock.calls).toEqual([['b']]);
});

it('an invalid value is named in the error', async () => {
  const cluster = new Cluster();
  const a = await cluster.start('a');
  const metadata = { port: 80 } as never;
  expect(() => a.setMetadata(metadata)).toThrow(/metadata\.port.*80/);
  await expect(cluster.start('b', { metadata })).rejects.toThrow(/metadata\.port.*80/);
  expect(() => a.broadcast({ at: undefined })).toThrow('message.at is undefined');
});

it('a departure is heard although most listed members are unreachable', async () => {
  const cluster = new Cluster();
  const [a, b] = await cluster.startAll(['a', 'b'], { suspicionMultiplier: 1_000 });
  const records = Array.from({ length: 500 }, (_, i) => record(`gone-${i}`));
  cluster.network.join('z').channel<unknown>('gossip', String).send('b', message({ records }));
  cluster.run(2);
  const leaving = b.leave();
  cluster.run(10);
  expect(a.isAlive('b')).toBe(false);
  cluster.run(10_000);
  await leaving;
});
