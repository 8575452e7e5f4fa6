import { ManualClock } from '@ds/clock/memory';
import { openClientTransport, openWebSocketTransport } from '@ds/transport-ws';
import { expect, it, vi } from 'vitest';
import { CLIENT, clientUrl, listenForClients } from '../../src/member/clients/client-listener.ts';

const token = 'a token of the clients, 32 characters or more';

it.each(['the member is ready', 'its handshake is about to time out'])(
  'a starting member admits a client only when %s',
  async (event) => {
    const clock = new ManualClock();
    const listen = { host: '127.0.0.1', port: 0 };
    const key = new TextEncoder().encode('a key of the members, 32 characters or more');
    await using transport = await openWebSocketTransport({ self: 'a', key, listen, clock });
    let start = (): void => {};
    const ready = new Promise<void>((resolve) => (start = resolve));
    const awaited = vi.spyOn(ready, 'then');
    await using listener = await listenForClients(transport, [token], { ready, clock });
    const nodes = { a: clientUrl(`ws://127.0.0.1:${listener.port}`) };
    const self = `${CLIENT}/1`;
    await using client = openClientTransport({ self, nodes, token, clock: new ManualClock() });
    const connected = new Promise((resolve) => client.onPeer(resolve));
    await vi.waitUntil(() => awaited.mock.calls.length > 0, { timeout: 60_000, interval: 1 });
    expect([...listener.peers()]).toEqual([]);
    if (event === 'the member is ready') start();
    else clock.advance(4_999);
    expect(await connected).toMatchObject({ kind: 'up' });
  },
);
