/** The primary of `node:cluster` and its workers, all played by this process. */
import { EventEmitter } from 'node:events';
import { expect, it, onTestFinished, vi } from 'vitest';
import { connectCache, serveCache } from '../../src/processes.ts';
import { testLoaders } from '../conformance/loader-suite.ts';

const { env, nextTick, getBuiltinModule: builtin } = process;

function startCluster() {
  const cluster = Object.assign(new EventEmitter(), { isWorker: false });
  async function openIn<T extends AsyncDisposable>(isWorker: boolean, open: () => Promise<T>) {
    const [inParent, own] = [new EventEmitter(), new EventEmitter()];
    const sendTo = (end: EventEmitter) => (message: object) =>
      queueMicrotask(() => end.emit('message', JSON.parse(JSON.stringify(message))));
    if (isWorker) cluster.emit('fork', Object.assign(inParent, { send: sendTo(own) }));
    const getBuiltinModule = (name: string) =>
      name === 'node:cluster' ? Object.assign(cluster, { isWorker }) : builtin(name);
    const members = { env, nextTick, getBuiltinModule, send: sendTo(inParent) };
    vi.stubGlobal('process', Object.assign(own, members));
    const opened = await open().finally(() => vi.unstubAllGlobals());
    onTestFinished(async () => await opened[Symbol.asyncDispose]());
    return opened;
  }
  return {
    serve: (options: object) => openIn(false, () => serveCache({ name: 'users', ...options })),
    connect: (options: object) =>
      openIn(true, () => connectCache<string>({ name: 'users', ...options })),
  };
}

it('workers share the values of the cache with their name, and of no other', async () => {
  const { serve, connect } = startCluster();
  const [users, teams] = [{ maxEntries: 9 }, { maxEntries: 9, name: 'teams' }];
  for (const options of [users, teams]) await serve(options);
  const values = [];
  for (const [nth, options] of [users, users, teams].entries()) {
    values.push(await (await connect(options)).fetch('key', () => `loaded by ${nth}`));
  }
  expect(values).toEqual(['loaded by 0', 'loaded by 0', 'loaded by 2']);
});

it('a closed cache serves no value, and a closed or invalid service frees its name', async () => {
  const { serve, connect } = startCluster();
  await expect(serve({})).rejects.toThrow('must have a bound');
  await expect(serve({ maxEntries: 9, ttlMs: 1 })).rejects.toThrow('pass it to connectCache');
  const service = await serve({ maxEntries: 9 });
  const cache = await connect({ maxEntries: 9 });
  await cache.fetch('key', () => 'value');
  await cache.close();
  await expect(cache.fetch('key', () => 'value')).rejects.toMatchObject({ code: 'CACHE_CLOSED' });
  await service.close();
  await serve({ maxEntries: 9 });
});

/** The cost of fake timers grows with the square of their number. */
const SEEDS = 30;

testLoaders(async (options) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const { serve, connect } = startCluster();
  await serve({ maxEntries: options.maxEntries });
  return {
    caches: [await connect(options), await connect(options), await connect(options)],
    after: (ms, act) => setTimeout(act, ms),
    async pass(ms) {
      // The transport sends with `setImmediate`, so the event loop must turn as the time passes.
      for (let passedMs = 0; passedMs < ms; passedMs += 20) await vi.advanceTimersByTimeAsync(20);
    },
  };
}, SEEDS);
