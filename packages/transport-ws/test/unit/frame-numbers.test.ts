/** A connection never delivers past a lost, repeated or reordered frame. */
import { ManualClock } from '@ds/clock/memory';
import { nodeCodec } from '@ds/internal/node-codec';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { ProtocolError } from '../../src/connection/close-reason.ts';
import { Link } from '../../src/connection/link.ts';
import { openWebSocketTransport } from '../../src/index.ts';
import { openClient, openListener } from '../support/clients.ts';
import { FakeSocket } from '../support/fake-network.ts';

function link() {
  const [clock, socket] = [new ManualClock(), new FakeSocket()];
  const received: string[] = [];
  const ignore = (): void => {};
  const subject = new Link({
    ...{ codec: nodeCodec, socket, clock, heartbeatIntervalMs: 100, deadAfterMs: 900 },
    ...{ maxMessageBytes: 1_000, maxQueuedBytes: 1e6, drained: ignore, silent: ignore },
    stuck: ignore,
    deliver: (channel, plain) => received.push(`${channel} ${plain}`),
  });
  return { clock, socket, received, subject };
}

/** Sends one frame per channel and then a heartbeat, and receives the frames at `order`. */
function deliversOnlyPrefixes() {
  const channels = fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 6, maxLength: 6 });
  const orders = fc.array(fc.nat(6), { minLength: 1, maxLength: 8 });
  return fc.property(channels, orders, (names, order) => {
    const [from, to] = [link(), link()];
    for (const [index, name] of names.entries()) {
      from.subject.submit(name, index, 1);
      from.subject.flush();
    }
    from.clock.advance(200);
    const receive = (): void => {
      for (const index of order) to.subject.receive(from.socket.sent[index]!);
    };
    if (order.every((index, position) => index === position)) receive();
    else expect(receive).toThrow(ProtocolError);
    const sent = names.map((name, index) => `${name} ${index}`);
    expect(to.received).toEqual(sent.slice(0, to.received.length));
  });
}

/** Relays whole frames, and drops those towards `port` that contain the text 'lost'. */
async function lossyProxy(port: number): Promise<string> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  onTestFinished(() => server.close());
  server.on('connection', (near) => {
    const far = new WebSocket(`ws://127.0.0.1:${port}`);
    near.pause();
    far.on('open', () => near.resume());
    near.on('message', (frame: Buffer) => frame.includes('lost') || far.send(frame));
    far.on('message', (frame: Buffer) => near.send(frame));
    for (const end of ['close', 'error']) {
      near.on(end, () => far.terminate());
      far.on(end, () => near.terminate());
    }
  });
  await new Promise((resolve) => server.once('listening', resolve));
  return `ws://127.0.0.1:${(server.address() as { port: number }).port}`;
}

describe('frame numbers', () => {
  it('stop a link at the first frame that is out of sequence, heartbeats included', async () => {
    await fc.assert(deliversOnlyPrefixes(), { seed: 1 });
  });

  it.each(['node', 'client'])('close the connection of a %s that loses a frame', async (kind) => {
    const options = {
      key: new Uint8Array(32).fill(7),
      onProblem: () => {},
      heartbeatIntervalMs: 20,
    };
    const node = await (kind === 'node'
      ? openWebSocketTransport({ self: 'a', listen: { port: 0 }, ...options })
      : openListener('a'));
    onTestFinished(() => node.close());
    const nodes = { a: await lossyProxy(node.port!) };
    const sender = await (kind === 'node'
      ? openWebSocketTransport({ self: 'b', peers: nodes, ...options })
      : openClient('b', nodes, { heartbeatIntervalMs: 20 }));
    onTestFinished(() => sender.close());
    const received: string[] = [];
    const down = new Promise((resolve) => node.onPeer((it) => it.kind === 'down' && resolve(it)));
    const channel = sender.channel('c', String);
    node.channel('c', String).onMessage((_, text) => {
      received.push(text);
      if (text === 'first') channel.send('a', 'lost');
    });
    const stop = sender.onPeer(() => {
      stop();
      channel.send('a', 'first');
    });
    // The next heartbeat exposes the loss.
    await down;
    expect(received).toEqual(['first']);
    expect(node.status().refused['bad-frame']).toBe(1);
  });
});
