/** Services between the primary of `node:cluster` and its workers, all played by this process. */

import { EventEmitter } from 'node:events';
import { ManualClock } from '@ds/clock/memory';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import {
  openPrimaryTransport,
  openWorkerTransport,
  PRIMARY,
} from '../../src/internal-processes.ts';
import { openProcessTransport, ProcessRelay } from '../../src/processes.ts';
import { Requests } from '../../src/requests.ts';
import { settle } from '../local/endpoint.ts';
import { type IpcEnd, ipcPair } from '../local/ipc.ts';

const realProcess = process;
afterEach(() => void vi.unstubAllGlobals());

/** Makes `channel` the global `process`, in which `node:cluster` is `cluster`. */
function become(channel: IpcEnd, cluster: object): void {
  const getBuiltinModule = (name: string) =>
    name === 'node:cluster' ? cluster : realProcess.getBuiltinModule(name);
  const { env, nextTick } = realProcess;
  vi.stubGlobal('process', Object.assign(channel, { env, nextTick, getBuiltinModule }));
}

function startCluster() {
  const workers: Record<string, IpcEnd> = {};
  const cluster = Object.assign(new EventEmitter(), { isWorker: false, workers });
  const serve = async (service: string, limits = {}) => {
    become(ipcPair().inChild, cluster);
    const primary = await openPrimaryTransport('serve', service, limits);
    onTestFinished(() => primary.close());
    return primary;
  };
  const fork = () => {
    const { inParent, inChild } = ipcPair();
    workers[Object.keys(workers).length] = inParent;
    const connect = (service: string, limits = {}) => {
      become(inChild, { isWorker: true });
      return openWorkerTransport('connect', service, 'serve', limits);
    };
    return { inParent, inChild, connect, announce: () => cluster.emit('fork', inParent) };
  };
  return { cluster, serve, fork };
}

it('a service reaches earlier and later workers, and delivers each message once', async () => {
  const { serve, fork } = startCluster();
  const earlier = fork();
  const { transport } = await serve('cache', { maxMessageBytes: 500 });
  const later = fork();
  for (const worker of [earlier, later]) worker.announce();
  const heard: unknown[] = [];
  transport.channel('chat', String).onMessage((_, message) => void heard.push(message));
  for (const [name, worker] of Object.entries({ earlier, later })) {
    const own = await worker.connect('cache', { maxMessageBytes: 600 });
    own.channel('chat', String).send(PRIMARY, name);
    await settle();
    expect([transport.maxMessageBytes, own.maxMessageBytes]).toEqual([500, 600]);
  }
  expect(heard).toEqual(['earlier', 'later']);
});

it("services see neither each other's nodes nor the application's", async () => {
  const { serve, fork } = startCluster();
  const worker = fork();
  const application = new ProcessRelay();
  application.add(worker.inParent);
  const [cache, limiter] = [await serve('cache'), await serve('limiter')];
  const parent = await application.join({ self: 'parent' });
  const { self } = await worker.connect('cache');
  await openProcessTransport({ self: 'child' });
  await settle();
  const peers = [cache.transport, limiter.transport, parent].map((each) => [...each.peers()]);
  expect(peers).toEqual([[self], [], ['child']]);
});

it('a service has one server at a time, which leaves no listener behind', async () => {
  const { cluster, serve, fork } = startCluster();
  const { inParent } = fork();
  const primary = await serve('cache');
  await expect(serve('cache')).rejects.toThrow("serve was called twice for 'cache'");
  await primary.close();
  expect([cluster.listenerCount('fork'), inParent.listenerCount('message')]).toEqual([0, 0]);
  expect(() => primary.transport.channel('chat', String)).toThrow('closed');
  await serve('cache');
  await primary.close();
  await expect(serve('cache')).rejects.toThrow('twice');
});

it('each end of a service refuses the wrong process', async () => {
  become(ipcPair().inChild, { isWorker: true });
  await expect(openPrimaryTransport('serve', 'cache')).rejects.toThrow('in the primary process');
  become(ipcPair().inChild, { isWorker: false });
  await expect(openWorkerTransport('connect', 'cache', 'serve')).rejects.toThrow('in a worker');
  Object.assign(process, { send: undefined });
  await expect(openProcessTransport({ self: 'a' })).rejects.toMatchObject({
    code: 'TRANSPORT_UNAVAILABLE',
  });
});

it.each([true, false])(
  'a disconnect closes the channels of a cluster worker only, and send does not throw (isWorker: %s)',
  async (isWorker) => {
    const { inParent, inChild } = ipcPair();
    new ProcessRelay().add(inParent);
    become(inChild, { isWorker });
    const transport = await openProcessTransport({ self: 'a' });
    const chat = transport.channel('chat', String);
    expect(chat.isClosed()).toBe(false);
    inChild.end('disconnect');
    expect([chat.isClosed(), inChild.eventNames()]).toEqual([isWorker, []]);
    expect(chat.send('b', 'half done')).toBe('unreachable');

    const codecs = { decodeRequest: String, decodeResponse: String };
    const requests = new Requests({ transport, name: 'late', clock: new ManualClock(), ...codecs });
    await expect(requests.request('b', 'done', { timeoutMs: 1_000 })).rejects.toMatchObject({
      code: isWorker ? 'TRANSPORT_CLOSED' : 'REQUEST_UNREACHABLE',
    });
    await transport.close();
    expect(() => chat.send('b', 'done')).toThrow('closed');
  },
);

it("the primary's clock fires no timer early, and none that is cancelled", async () => {
  const { clock } = await startCluster().serve('cache');
  vi.unstubAllGlobals();
  const fired: string[] = [];
  const [startMs, wallMs] = [clock.monotonic(), Date.now()];
  clock.setTimer(1, () => fired.push('cancelled')).cancel();
  clock.setTimer(0, () => fired.push('next tick'));
  await new Promise<void>((resolve) => clock.setTimer(5, resolve));
  await settle();
  expect(clock.monotonic() - startMs).toBeGreaterThanOrEqual(5);
  expect(clock.now()).toBeGreaterThanOrEqual(wallMs);
  expect(fired).toEqual(['next tick']);
});
