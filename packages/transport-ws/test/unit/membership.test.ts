/** Adding, moving and removing peers at runtime. */
import { afterEach, describe, expect, it } from 'vitest';
import type { WebSocketTransport } from '../../src/index.ts';
import { closedAddress, open as openNode, until } from '../support/cluster.ts';

const opened: WebSocketTransport[] = [];

async function open(...args: Parameters<typeof openNode>): Promise<WebSocketTransport> {
  const node = await openNode(...args);
  opened.push(node);
  return node;
}

function url(node: WebSocketTransport): string {
  return `ws://127.0.0.1:${node.port}`;
}

function peersOf(node: WebSocketTransport): string[] {
  return [...node.peers()].sort();
}

afterEach(async () => {
  for (const node of opened.splice(0)) await node.close();
});

describe('a node', () => {
  it("that joins needs only one member's address, and need not be listed there", async () => {
    const [a, b] = [await open('a'), await open('b')];
    a.setPeer('b', url(b));
    const joining = await open('c', { peers: { a: url(a) } });
    await until(() => peersOf(a).length === 2 && peersOf(joining).length === 1, 'first contact');
    // The contacted member can reply, and passes the new node's address to the other members.
    expect(a.channel('x', String).send('c', 'welcome')).toBe('queued');
    b.setPeer('c', url(joining));
    await until(() => peersOf(joining).length === 2, 'the other member');
    expect([peersOf(a), peersOf(b), peersOf(joining)]).toEqual([
      ['b', 'c'],
      ['a', 'c'],
      ['a', 'b'],
    ]);
  });

  it('that moved is dialled at its new address immediately, even during a dial', async () => {
    const slowRetry = { backoff: { initialMs: 60_000, maxMs: 60_000 } };
    const a = await open('a', { ...slowRetry, peers: { b: await closedAddress() } });
    await until(() => a.status().links.b?.failures === 1, 'a failed dial');
    const old = await open('b');
    a.setPeer('b', url(old));
    await until(() => peersOf(a).length === 1, 'the connection');
    const moved = await open('b');
    a.setPeer('b', url(moved));
    await until(() => peersOf(moved).length === 1, 'the connection with the new address');
    expect(peersOf(old)).toEqual([]);
    expect(a.status().links.b).toMatchObject({ state: 'up', url: url(moved) });

    const { revision } = a.status().links.b!;
    a.setPeer('b', url(moved));
    expect(a.status().links.b).toMatchObject({ state: 'up', revision: revision! + 1 });
  });

  it('keeps its connection when setPeer changes nothing', async () => {
    const [a, b] = [await open('a'), await open('b')];
    a.setPeer('b', url(b));
    await until(() => peersOf(a).length === 1 && peersOf(b).length === 1);
    const events: string[] = [];
    for (const node of [a, b]) node.onPeer(({ kind }) => events.push(kind));
    a.setPeer('b', url(b));
    a.setPeer('a', url(a));
    // Setting an address for `a` does not affect the connection that `a` opened.
    b.setPeer('a', url(a));
    expect([peersOf(a), peersOf(b), events]).toEqual([['b'], ['a'], []]);
  });

  it('that was removed receives queued messages, is not redialled, and may reconnect', async () => {
    const [a, b] = [await open('a'), await open('b')];
    a.setPeer('b', url(b));
    await until(() => peersOf(a).length === 1 && peersOf(b).length === 1);
    const heard: string[] = [];
    b.channel('x', String).onMessage((_, message) => heard.push(message));
    a.channel('x', String).send('b', 'you are no member any more');
    a.removePeer('b');
    expect(peersOf(a)).toEqual([]);
    await until(() => peersOf(b).length === 0);
    expect(heard).toEqual(['you are no member any more']);
    expect(a.status().links).toEqual({});
    b.setPeer('a', url(a));
    await until(() => peersOf(a).length === 1);
    a.removePeer('unknown-peer');
  });

  it('rejects invalid addresses, and ignores peer changes after close', async () => {
    const a = await open('a');
    for (const address of ['http://b', 'b:7300', 'ws://::1:7300', 'ws://b/#part']) {
      expect(() => a.setPeer('b', address)).toThrow(/ws:\/\/10.0.0.1:7300/);
    }
    expect(() => a.setPeer('', 'ws://b')).toThrow(RangeError);
    expect(() => a.removePeer('')).toThrow(RangeError);
    await a.close();
    a.setPeer('b', await closedAddress());
    a.removePeer('b');
    expect(a.status().links).toEqual({});
  });
});
