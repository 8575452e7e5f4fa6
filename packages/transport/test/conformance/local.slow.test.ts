/** The suite runs both nodes here and the relay elsewhere, so every message leaves this thread. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { transportConformance } from '../../src/conformance.ts';
import { processMedium } from '../../src/local/process-medium.ts';
import { threadMedium } from '../../src/local/thread-medium.ts';
import { openProcessTransport, ProcessRelay } from '../../src/processes.ts';
import { openThreadTransport, ThreadRelay } from '../../src/threads.ts';
import { networkOn } from '../local/network.ts';
import { forkProgram, startThread } from '../local/programs.ts';
import { remotePeerTests } from '../local/remote-peer.ts';

const runner = { describe, it, expect };
const patiently = { timeout: 60_000 };

describe('threads', () => {
  let thread: Worker;
  beforeAll(() => {
    thread = startThread('relay');
  });
  afterAll(() => void thread.terminate());
  const medium = async () => {
    thread.postMessage('port');
    return threadMedium((await once(thread, 'message'))[0]);
  };
  transportConformance({ ...runner, create: () => networkOn(medium) });

  remotePeerTests(runner, () => {
    const relay = new ThreadRelay();
    return {
      open: (self) => openThreadTransport({ self, port: relay.createPort() }),
      start() {
        const worker = startThread('echo', relay.createPort());
        return () => worker.terminate();
      },
    };
  });

  it('a port that leads to no relay is reported with the remedy', async () => {
    const port = new MessageChannel().port1 as never;
    await expect(openThreadTransport({ self: 'a', port, joinTimeoutMs: 1 })).rejects.toMatchObject({
      code: 'TRANSPORT_UNAVAILABLE',
      message: expect.stringContaining('createPort'),
    });
  });
});

describe('processes', () => {
  let child: ChildProcess;
  beforeAll(() => {
    child = forkProgram('relay');
  });
  afterAll(() => void child.kill());
  transportConformance({ ...runner, create: () => networkOn(() => processMedium(child)) });

  remotePeerTests(runner, () => {
    const relay = new ProcessRelay();
    return {
      open: (self) => relay.join({ self }),
      start() {
        const peer = relay.add(forkProgram('echo'));
        return () => peer.kill('SIGKILL');
      },
    };
  });

  it('networks are separate, and the application keeps its own messages', async () => {
    const a = await openProcessTransport({ self: 'a', relay: child, network: 'one' });
    const b = await openProcessTransport({ self: 'b', relay: child, network: 'two' });
    for (const message of [{ type: 'leave' }, 7, [null], { ping: 0 }]) child.send(message);
    expect((await once(child, 'message'))[0]).toEqual({ pong: 0 });
    expect([...a.peers(), ...b.peers()]).toEqual([]);
    await Promise.all([a.close(), b.close()]);
  });

  it('messages that arrive before the application listens reach it once, and in order', async (test) => {
    const relay = forkProgram('relay');
    test.onTestFinished(() => void relay.kill());
    const open = (self: string) =>
      openProcessTransport({ self, relay, joinTimeoutMs: patiently.timeout });
    const transports = [await open('a'), await open('b')];
    for (const ping of [1, 2, 3]) relay.send({ ping });
    // The channel keeps its order, so the three answers arrive before this join ends.
    transports.push(await open('c'));

    expect((await once(relay, 'message'))[0]).toEqual({ pong: 1 });
    const later: object[] = [];
    relay.on('message', (message: object) => 'pong' in message && later.push(message));
    relay.send({ ping: 4 });
    transports.push(await open('d'));
    expect(later).toEqual([{ pong: 2 }, { pong: 3 }, { pong: 4 }]);
    await Promise.all(transports.map((each) => each.close()));
  });

  it('a child gets the messages that were sent before it opened its transport', async (test) => {
    const peer = new ProcessRelay().add(forkProgram('echo'));
    test.onTestFinished(() => void peer.kill());
    peer.send({ ping: 1 });
    const received: unknown[] = [];
    peer.on('message', (message) => received.push(message));
    await vi.waitFor(() => expect(received).toContainEqual({ pong: 1 }), patiently);
  });

  it('all peers go down when the relay dies', async () => {
    const relay = forkProgram('relay');
    const settings = { relay, joinTimeoutMs: patiently.timeout };
    const a = await openProcessTransport({ ...settings, self: 'a' });
    const b = await openProcessTransport({ ...settings, self: 'b' });
    expect([...b.peers()]).toEqual(['a']);
    relay.kill('SIGKILL');
    await vi.waitFor(() => expect([...a.peers(), ...b.peers()]).toEqual([]), patiently);
    await Promise.all([a.close(), b.close()]);
  });
});
