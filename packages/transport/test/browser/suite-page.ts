/** Runs the conformance suite, and the tests with a peer in a second tab and in a worker. */
import { runSuite } from '@ds/clock/conformance';
import { transportConformance } from '../../src/conformance.ts';
import { tabMedium } from '../../src/local/tab-medium.ts';
import { openTabTransport } from '../../src/tabs.ts';
import { ThreadRelay } from '../../src/threads.ts';
import { networkOn, pause } from '../local/network.ts';
import { remotePeerTests } from '../local/remote-peer.ts';

declare function report(value: unknown): Promise<unknown>;

// Only the twin is meant to time out.
const open = (self: string) =>
  openTabTransport({ self, network: 'default', joinTimeoutMs: self === 'twin' ? 3_000 : 120_000 });

/** The messages with a frame that the browser has delivered to any channel of this page. */
let deliveredFrames = 0;
globalThis.BroadcastChannel = class extends BroadcastChannel {
  constructor(name: string) {
    super(name);
    this.addEventListener('message', ({ data }) => {
      if (ArrayBuffer.isView(data)) deliveredFrames += 1;
    });
  }
};

const results = await runSuite((runner) => {
  transportConformance({ ...runner, create: () => networkOn(() => tabMedium) });
  remotePeerTests(runner, () => ({
    open,
    start() {
      const tab = window.open('/echo')!;
      return () => tab.close();
    },
  }));
  remotePeerTests(runner, () => ({
    open,
    start() {
      const worker = new Worker('/echo.js', { type: 'module' });
      return () => worker.terminate();
    },
  }));

  const { it, expect } = runner;
  it('nodes that start together all connect, and a frame reaches only its addressee', async () => {
    const nodes = await Promise.all(['p', 'q', 'r', 's', 't'].map(open));
    while (nodes.some((node) => [...node.peers()].length < 4)) await pause();
    const channels = nodes.map((node) => node.channel('ring', (plain) => plain));
    const arrivals = channels.map((each) => new Promise((resolve) => each.onMessage(resolve)));
    deliveredFrames = 0;
    for (const [i, each] of channels.entries()) each.send(nodes[(i + 1) % 5]!.self, i);
    expect(await Promise.all(arrivals)).toEqual(['t', 'p', 'q', 'r', 's']);
    expect(deliveredFrames).toBe(5);
    await Promise.all(nodes.map((node) => node.close()));
  });

  it('a tab that follows a link goes down, with its node in the page or in a worker', async () => {
    await using node = await openTabTransport({ self: 'staying', network: 'links' });
    for (const place of ['page', 'worker']) {
      // Without an opener, or the browser would not cache the page.
      window.open(`/leaving?${place}`, '_blank', 'noopener');
      while ([...node.peers()].length === 0) await pause();
      localStorage.setItem('leave', place);
      while ([...node.peers()].length > 0) await pause();
    }
  });

  it("the relay of Node's threads names the transport for web workers", async () => {
    const refusal = await (async () => new ThreadRelay().createPort())().catch(String);
    expect(`${refusal}`.includes('openTabTransport')).toBe(true);
  });
});
await report(results.map(({ title, error }) => ({ title, error: error && String(error) })));
