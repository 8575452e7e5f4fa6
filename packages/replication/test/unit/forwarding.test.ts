import { Bookmark, type CheckedWrite, KvError, type ReadCall, type WriteCall } from '@ds/kv';
import { describe, expect, it, vi } from 'vitest';
import { Forwarding, type ForwardingOptions } from '../../src/log/forwarding.ts';
import { FaultyNetwork } from './faulty-network.ts';

const KEY = Uint8Array.of(1);
const PUT: CheckedWrite[] = [{ type: 'put', key: KEY, value: KEY }];
const CALL = { fence: [], bookmark: undefined, signal: undefined };
const READ: ReadCall = { ...CALL, consistency: 'linearizable' };
const WRITE: WriteCall = { ...CALL, ack: 'quorum' };
type Backend = ForwardingOptions['serve'];

function start(net: FaultyNetwork, id: string, cluster = 'test') {
  const serve = {
    get: vi.fn<Backend['get']>(async () => undefined),
    range: vi.fn<Backend['range']>(),
    write: vi.fn<Backend['write']>(async () => 'v1'),
  };
  const transport = net.join(id);
  const options = { transport, cluster, clock: net.clock, random: net.random, timeoutMs: 400 };
  return { serve, transport, forwarding: new Forwarding({ ...options, serve }) };
}

function pair() {
  const net = new FaultyNetwork();
  return { net, client: start(net, 'a').forwarding, server: start(net, 'b') };
}

describe('forwarding', () => {
  it('carries conditions, fences, bookmarks and the facts of an error', async () => {
    const { net, client, server } = pair();
    const bookmark = new Bookmark();
    const fence = [{ key: KEY, version: 'f' }];
    const writes: CheckedWrite[] = [...PUT, { type: 'check', key: KEY, if: { version: 'v0' } }];
    server.serve.write.mockImplementationOnce(async (_, call) => {
      call.bookmark!.advance('store', 'log', { epoch: 1, position: 2 });
      return 'v2';
    });
    expect(await net.settle(client.write('b', writes, { ...WRITE, fence, bookmark }))).toBe('v2');
    expect(server.serve.write.mock.calls[0]).toMatchObject([writes, { ack: 'quorum', fence }]);
    expect(bookmark.positions('store').get('log')).toEqual({ epoch: 1, position: 2 });
    const facts = { key: KEY, version: 'v3', index: 1, leaderHint: 'c' };
    server.serve.write.mockRejectedValueOnce(new KvError('KV_CONFLICT', 'no', facts));
    const failed = net.settle(client.write('b', PUT, WRITE));
    await expect(failed).rejects.toMatchObject({ code: 'KV_CONFLICT', ...facts });
  });

  it('batches calls, and does not hold one behind a slow one', async () => {
    const { net, client, server } = pair();
    server.serve.get.mockReturnValueOnce(new Promise(() => {}));
    const slow = client.get('b', KEY, READ);
    await net.settle(Promise.all(Array.from({ length: 50 }, () => client.write('b', PUT, WRITE))));
    expect([net.messages('calls').length, net.messages('results').length]).toEqual([1, 1]);
    await expect(net.settle(slow)).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
  });

  it('holds back writes beyond its window, so that their failure is definite', async () => {
    const { net, client, server } = pair();
    const large: CheckedWrite[] = [{ type: 'put', key: KEY, value: new Uint8Array(2 ** 14 - 1) }];
    const fitting = 256;
    const write = () => client.write('b', large, WRITE).catch((error: KvError) => error.code);
    const burst = () => Promise.all(Array.from({ length: fitting + 1 }, write));
    server.serve.write.mockReturnValue(new Promise(() => {}));
    expect((await net.settle(burst())).slice(-2)).toEqual(['KV_UNCERTAIN', 'KV_UNAVAILABLE']);
    expect(server.serve.write).toHaveBeenCalledTimes(fitting);
    server.serve.write.mockResolvedValue('v1');
    expect(new Set(await net.settle(burst()))).toEqual(new Set(['v1']));
    const interrupted = burst();
    client.close();
    expect((await interrupted).at(-1)).toBe('KV_CLOSED');
  });

  it('executes a write at most once, also after the server restarts', async () => {
    const { net, client, server } = pair();
    net.drops = ({ message }) => message[0] === 'results';
    const written = net.settle(client.write('b', PUT, WRITE));
    await expect(written).rejects.toMatchObject({ code: 'KV_UNCERTAIN' });
    const replayAll = async (): Promise<void> => {
      for (const { replay } of [...net.sent]) replay();
      await net.pass(20);
    };
    await replayAll();
    expect(server.serve.write).toHaveBeenCalledOnce();
    server.forwarding.close();
    await server.transport.close();
    const restarted = start(net, 'b');
    await replayAll();
    expect(restarted.serve.write).not.toHaveBeenCalled();
  });

  it('reports a write that was never sent as unavailable, and never sends it later', async () => {
    const { net, client, server } = pair();
    net.drops = () => true;
    const written = net.settle(client.write('b', PUT, WRITE));
    await expect(written).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
    net.drops = () => false;
    expect(await net.settle(client.get('b', KEY, READ))).toBeUndefined();
    expect(server.serve.write).not.toHaveBeenCalled();
  });

  it('shortens a page to fit a message, and rejects an oversized call', async () => {
    const { net, client, server } = pair();
    const entry = { key: KEY, value: new Uint8Array(10_000), version: 'v' };
    server.serve.range.mockResolvedValue({ entries: Array(5).fill(entry), more: false });
    const request = { gte: KEY, lt: undefined, limit: 5, reverse: false };
    const page = await net.settle(client.range('b', request, READ));
    expect([page.entries.length, page.more]).toEqual([2, true]);
    const large = client.write(
      'b',
      [{ type: 'put', key: KEY, value: new Uint8Array(40_000) }],
      WRITE,
    );
    await expect(large).rejects.toMatchObject({ code: 'KV_TOO_LARGE' });
  });

  it('refuses another cluster', async () => {
    const { net, server } = pair();
    const written = net.settle(start(net, 'c', 'other').forwarding.write('b', PUT, WRITE));
    await expect(written).rejects.toMatchObject({ code: 'KV_REJECTED' });
    expect(server.serve.write).not.toHaveBeenCalled();
  });
});
