/** Tests with a peer in another thread, process or tab, which is killed and started again. */
import type { TestRunner } from '@ds/clock/conformance';
import type { Transport } from '../../src/transport.ts';
import { pause } from './network.ts';

export interface RemotePeers {
  /** Opens a transport in the test's own realm. */
  open(self: string): Promise<Transport>;
  /** Starts the node 'echo', which calls {@link echo}. Returns a function that kills it. */
  start(): () => unknown;
}

const asIs = (plain: unknown): unknown => plain;

export function echo(transport: Transport): void {
  const channel = transport.channel('echo', asIs);
  channel.onMessage((from, message) => channel.send(from, message));
}

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await pause();
}

export function remotePeerTests({ it, expect }: TestRunner, create: () => RemotePeers): void {
  it('a peer that is killed goes down, and its successor comes up and answers', async () => {
    const peers = create();
    const transport = await peers.open('test');
    const events: string[] = [];
    const replies: unknown[] = [];
    const channel = transport.channel('echo', asIs);
    channel.onMessage((_, message) => replies.push(message));
    transport.onPeer(({ kind, peer, incarnation }) => {
      events.push(`${peer} ${kind} ${incarnation}`);
      // At the earliest moment, to show that the peer has time to open its channel.
      if (kind === 'up') channel.send(peer, [incarnation, Uint8Array.of(0, 255)]);
    });
    for (const life of [1, 2]) {
      const kill = peers.start();
      await until(() => replies.length === life);
      await kill();
      await until(() => events.length === 2 * life);
      expect(channel.send('echo', 0)).toBe('unreachable');
    }
    expect(events).toEqual(['echo up 1', 'echo down 1', 'echo up 2', 'echo down 2']);
    expect(replies).toEqual([1, 2].map((life) => [life, Uint8Array.of(0, 255)]));
    await transport.close();
  });

  it('a transport that closes reports its peers as down to its own listeners', async () => {
    const peers = create();
    const [one, other] = [await peers.open('one'), await peers.open('other')];
    await until(() => [...one.peers()].length === 1);
    const events: string[] = [];
    one.onPeer(({ kind, peer }) => events.push(`${peer} ${kind}`));
    await one.close();
    expect(events).toEqual(['other down']);
    await other.close();
  });

  it('an id in use is refused, and is free once its node has closed', async () => {
    const peers = create();
    const first = await peers.open('twin');
    const refusal = await peers.open('twin').catch((error: unknown) => error);
    expect((refusal as { code?: string }).code).toBe('TRANSPORT_NODE_ID_IN_USE');
    await first.close();
    await pause();
    await (await peers.open('twin')).close();
  });
}
