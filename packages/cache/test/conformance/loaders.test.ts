import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ClusterCache } from '../../src/cluster.ts';
import { Cache, type Loader } from '../../src/index.ts';
import { type LoaderRig, testLoaders } from './loader-suite.ts';

function timeOf(clock: ManualClock): Omit<LoaderRig, 'caches'> {
  return { after: (ms, act) => clock.setTimer(ms, act), pass: (ms) => clock.run(ms) };
}

/** Three nodes, of which the second owns every key. */
async function startCluster(optionsOf: (node: string) => object = () => ({})) {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock, latencyMs: 2 });
  const view = { epoch: 1, nodes: ['a', 'owner', 'c'], ownerOf: () => ({ node: 'owner' }) };
  const open = (node: string): ClusterCache<string> => {
    const ports = { transport: network.join(node), view, clock };
    const cache = new ClusterCache<string>({ maxEntries: 9, ...ports, ...optionsOf(node) });
    onTestFinished(() => cache.close());
    return cache;
  };
  const [a, owner, c] = [open('a'), open('owner'), open('c')];
  await clock.run(5_000);

  /** Fetches a key, and resolves after `ms` to the outcome by then. */
  async function fetchFor(ms: number, cache: ClusterCache<string>, load: Loader<string, string>) {
    const caller = new AbortController();
    const outcome = cache.fetch('key', load, { signal: caller.signal }).catch(() => 'no value');
    await clock.run(ms);
    caller.abort();
    return outcome;
  }
  const taking = (ms: number, value: string) => () => sleep(clock, ms).then(() => value);
  return { clock, a, owner, c, fetchFor, taking };
}

describe('Cache', () => {
  testLoaders(async (options) => {
    const clock = new ManualClock();
    return { caches: [new Cache<string, string>({ ...options, clock })], ...timeOf(clock) };
  });
});

describe('ClusterCache', () => {
  testLoaders(async (options) => {
    const { clock, a, owner, c } = await startCluster(() => options);
    return { caches: [a, owner, c], ...timeOf(clock) };
  });

  it.each([
    ['ignores', 1],
    ['reads', 2],
  ])(
    'a loader that outlasts its callers and %s its signal fills the cache in run %i',
    async (use, runs) => {
      const { clock, a, owner, fetchFor, taking } = await startCluster();
      for (let run = 0; run < runs; run += 1) {
        expect(owner.get('key')).toBeUndefined();
        await fetchFor(250, a, (_, context) => {
          if (use === 'reads') context.signal.throwIfAborted();
          return taking(1_000, 'whole')();
        });
        await clock.run(2_000);
      }
      expect(owner.get('key')).toBe('whole');
    },
  );

  it.each([
    ['a', false, 'load 0'],
    ['owner', false, 'load 0'],
    ['a', true, undefined],
  ] as const)(
    'a slow load on %s that a later one has replaced fills the cache (deleted meanwhile: %s)',
    async (node, isDeleted, cached) => {
      const { clock, fetchFor, taking, ...caches } = await startCluster();
      for (let run = 0; run < 2; run += 1) {
        await fetchFor(1_000, caches[node], taking(5_000, `load ${run}`));
        await clock.run(1_000);
      }
      if (isDeleted) void caches.c.delete('key');
      await clock.run(1_500);
      expect(caches.owner.get('key')).toBe(cached);
    },
  );

  it('a loader that reads its signal and exceeds the timeout loses only its first result', async () => {
    const { clock, a, owner, fetchFor, taking } = await startCluster();
    for (const cached of [undefined, 'whole', 'whole']) {
      await fetchFor(41_000, a, (_, { signal }) =>
        sleep(clock, 10, signal).then(taking(40_000, 'whole')),
      );
      expect(owner.get('key')).toBe(cached);
      await Promise.all([owner.delete('key'), clock.run(100)]);
    }
  });

  it('an extended load that hangs is aborted, and its partial result is discarded', async () => {
    const { clock, a, owner, fetchFor } = await startCluster();
    for (const allowedMs of [30_000, 60_000]) {
      let hasEnded = false;
      await fetchFor(allowedMs + 1_000, a, async (_, { signal }) => {
        await Promise.allSettled([sleep(clock, 1e9, signal)]);
        hasEnded = true;
        return 'part';
      });
      expect([hasEnded, owner.get('key')]).toEqual([true, undefined]);
    }
  });

  it.each([
    ['fills the cache', false, 'first'],
    ['is revoked by a deletion', true, undefined],
  ])('an overdue load that gave way to a failing one %s', async (_, isDeleted, cached) => {
    const { clock, a, owner, c, fetchFor, taking } = await startCluster();
    await fetchFor(31_000, a, taking(40_000, 'first'));
    await fetchFor(100, c, () => Promise.reject(new Error('busy')));
    if (isDeleted) await Promise.all([owner.delete('key'), clock.run(100)]);
    await clock.run(10_000);
    expect(owner.get('key')).toBe(cached);
  });

  it('a loader that keeps its aborted results out of the cache stays cancellable', async () => {
    const { clock, a, fetchFor } = await startCluster();
    for (let run = 0; run < 2; run += 1) {
      await fetchFor(250, a, async (_, { signal, keep }) => {
        await Promise.allSettled([sleep(clock, 60_000, signal)]);
        keep({ ttlMs: 0 });
        return 'part';
      });
      await clock.run(10);
    }
    expect(await fetchFor(250, a, () => 'whole')).toBe('whole');
  });

  it.each([
    ['fills the cache if it ends first', false, 'first'],
    ['is revoked by a deletion', true, undefined],
  ])('an overdue load that gave way %s', async (_, isDeleted, cached) => {
    const { clock, a, owner, c, fetchFor, taking } = await startCluster();
    await fetchFor(31_000, a, taking(40_000, 'first'));
    await fetchFor(100, c, taking(40_000, 'second'));
    expect(c.status().loads).toBe(1);

    if (isDeleted) await Promise.all([owner.delete('key'), clock.run(100)]);
    await fetchFor(10_000, c, taking(40_000, 'third'));
    expect(owner.get('key')).toBe(cached);
  });

  it('a slow key keeps its extension across expiries, until a load is quick', async () => {
    const { clock, a, owner, fetchFor, taking } = await startCluster(() => ({ ttlMs: 5_000 }));
    const cached = [];
    for (const ms of [1_000, 1_000, 1_000, 1_000, 20, 1_000]) {
      await fetchFor(250, a, (_, { signal }) => sleep(clock, 10, signal).then(taking(ms, 'whole')));
      await clock.run(2_000);
      cached.push(owner.get('key') !== undefined);
      await clock.run(5_000);
    }
    expect(cached).toEqual([false, true, true, true, true, false]);
  });

  it('an extended load is discarded if a stall lets its own timer fire first', async () => {
    const { clock, a, owner, fetchFor } = await startCluster(() => ({ loadTimeoutMs: 200 }));
    const partial: Loader<string, string> = (_, { signal }) =>
      Promise.allSettled([sleep(clock, 1e9, signal)]).then(() => 'part');
    await fetchFor(110, owner, partial);
    await clock.run(10);

    const extended = owner.fetch('key', partial).catch((error) => error.code);
    await clock.run(10);
    clock.advance(300);
    await clock.run(100);
    expect(await extended).toBe('CACHE_LOAD_TIMEOUT');
    expect(await fetchFor(100, a, () => 'whole')).toBe('whole');
  });

  it.each([
    ['has cancelled', 250],
    ['has timed out', 31_000],
  ])('close aborts an extended load whose caller %s', async (_, waitMs) => {
    const { clock, a, fetchFor } = await startCluster();
    const signals: AbortSignal[] = [];
    for (let run = 0; run < 2; run += 1) {
      await fetchFor(waitMs, a, (_, { signal }) => {
        signals.push(signal);
        return Promise.allSettled([sleep(clock, 1e9, signal)]).then(() => 'part');
      });
      await clock.run(10);
    }
    expect(signals[1]!.aborted).toBe(false);
    await Promise.all([a.close(), clock.run(10)]);
    expect(signals[1]!.reason).toMatchObject({ code: 'CACHE_CLOSED' });
  });

  it('a caller that waits during close still gets its value', async () => {
    const { clock, a } = await startCluster();
    const value = a.fetch('key', (_, { signal }) => sleep(clock, 500, signal).then(() => 'whole'));
    await clock.run(100);
    await Promise.all([a.close(), clock.run(1_000)]);
    expect(await value).toBe('whole');
  });

  it('an extended load that has ended is not aborted later', async () => {
    const { a, fetchFor, taking } = await startCluster(() => ({ loadTimeoutMs: 300 }));
    const signals: AbortSignal[] = [];
    for (const ms of [400, 10]) {
      await fetchFor(1_000, a, (_, { signal }) => {
        signals.push(signal);
        return taking(ms, 'whole')();
      });
    }
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
  });

  it.each(['lifetime', 'tag'])("the %s that a loader chose ends the owner's copy", async (end) => {
    const { clock, a, owner, fetchFor } = await startCluster();
    await fetchFor(100, a, (_, { keep }) => {
      keep({ ttlMs: 1_000 });
      keep({ tags: ['menu'] });
      return 'value';
    });
    expect(owner.get('key')).toBe('value');

    if (end === 'tag') await Promise.all([owner.deleteTag('menu'), clock.run(100)]);
    else await clock.run(1_000);
    expect(owner.get('key')).toBeUndefined();
  });

  it.each([undefined, null])('a result of %s is cached only for missingTtlMs', async (missing) => {
    const { a, c, fetchFor } = await startCluster(() => ({ missingTtlMs: 500 }));
    await fetchFor(100, a, () => missing as never);
    expect(await fetchFor(500, c, () => 'created')).toBe(missing);
    expect(await fetchFor(100, c, () => 'created')).toBe('created');
  });

  it("a load is overdue by its own node's timeout, and not by the owner's", async () => {
    const patient = (node: string) => (node === 'a' ? { loadTimeoutMs: 60_000 } : {});
    const { a, c, fetchFor, taking } = await startCluster(patient);
    await fetchFor(35_000, a, taking(40_000, 'first'));
    expect(await fetchFor(10_000, c, () => 'second')).toBe('first');
  });
});
