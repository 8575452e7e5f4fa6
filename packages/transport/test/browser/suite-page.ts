/** Runs the conformance suite, and the tests with a peer in a second tab and in a worker. */
import { runSuite } from '@ds/clock/conformance';
import { transportConformance } from '../../src/conformance.ts';
import { tabMedium } from '../../src/local/tab-medium.ts';
import { openTabTransport } from '../../src/tabs.ts';
import { networkOn } from '../local/network.ts';
import { remotePeerTests } from '../local/remote-peer.ts';

declare function report(value: unknown): Promise<unknown>;

// Only the twin is meant to time out.
const open = (self: string) =>
  openTabTransport({ self, joinTimeoutMs: self === 'twin' ? 3_000 : 120_000 });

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
});
await report(results.map(({ title, error }) => ({ title, error: error && String(error) })));
