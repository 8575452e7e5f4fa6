/** What health checks tell operators, and what a draining sidecar tells health checks. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { BackendClient } from '../../src/backends/backend.ts';
import { POLL_INTERVAL_MS, ServiceWatch } from '../../src/discovery/service-watch.ts';
import { openSidecar } from '../../src/index.ts';
import { HttpListener } from '../../src/listeners/http-listener.ts';
import { backend } from '../support/fixtures.ts';

it('each change of health is reported once, with its cause', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const statuses = [200, 503, 500, 200, 200];
  const ask = async () => {
    if (statuses.length === 0) throw new Error('refused');
    return { status: statuses.shift(), headers: {}, body: Buffer.alloc(0) };
  };
  const problems: string[] = [];
  const watch = new ServiceWatch('shop', { backends: ['http://shop.test:81'] }, undefined, {
    client: { ask } as unknown as BackendClient,
    gossip: undefined,
    onProblem: (problem) => problems.push(problem),
    onChange: () => {},
  });
  await watch.start();
  await vi.advanceTimersByTimeAsync(8 * POLL_INTERVAL_MS);
  watch.close();
  const subject = `service 'shop': ${watch.listed[0]!.address}`;
  expect(problems).toEqual([
    `${subject} fails its health check: status 503`,
    `${subject} passes its health check`,
    `${subject} fails its health check: refused`,
  ]);
});

it('a draining sidecar fails a custom health check, and still serves other paths', async () => {
  const app = await backend((_, response) => response.end());
  const inbound = { listen: '127.0.0.1:0', app, healthCheck: '/healthz' };
  const sidecar = await openSidecar({ settings: { inbound } });
  onTestFinished(() => sidecar.close());
  const statusOf = async (path: string) =>
    (await fetch(sidecar.inboundUrl + path, { method: 'HEAD' })).status;
  const statuses = () => Promise.all(['/healthz', '/ready', '/orders'].map(statusOf));
  expect(await statuses()).toEqual([200, 200, 200]);

  // The notice period lasts until the requests are answered, however slow the machine is.
  const { close } = HttpListener.prototype;
  onTestFinished(() => void (HttpListener.prototype.close = close));
  HttpListener.prototype.close = async function (graceMs) {
    await Promise.allSettled([whileDraining]);
    return close.call(this, graceMs);
  };
  const drained = sidecar.drainInbound(0);
  const whileDraining = statuses();
  await drained;
  expect(await whileDraining).toEqual([503, 503, 200]);
});
