import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { ClusterCache } from '../../src/cluster.ts';
import type { Loader } from '../../src/index.ts';
import { LEASE_MS, SETTLED_MS, SmallCluster, VIEW_LAG_MS } from './small-cluster.ts';
import { lateCaller } from './stories.ts';

async function settled(...options: ConstructorParameters<typeof SmallCluster>) {
  const cluster = new SmallCluster(...options);
  await cluster.world.runFor(SETTLED_MS);
  return cluster;
}

const never = (): never => {
  throw new Error('this was not to be loaded');
};

describe('a cluster cache', () => {
  it('loads a value once, and caches it on each node that uses it', async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'value'));
    expect(await cluster.done(cluster.cache('c').fetch('key', never))).toBe('value');
    for (const node of ['a', 'b', 'c']) expect(cluster.cache(node).get('key')).toBe('value');
  });

  it('serves a deleted key on no node once the deletion resolves', async () => {
    const cluster = await settled();
    for (const node of ['a', 'b', 'c']) {
      await cluster.done(cluster.cache(node).fetch('key', () => 'old'));
    }
    await cluster.done(cluster.cache('c').delete('key'));
    for (const node of ['a', 'b', 'c']) expect(cluster.cache(node).get('key')).toBeUndefined();
  });

  it('pushes an update to the previous sharers only', async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'old'));
    await cluster.done(cluster.cache('a').update('key', () => 'new'));
    await cluster.world.runFor(10);
    expect(['a', 'b', 'c'].map((node) => cluster.cache(node).get('key'))).toEqual([
      ...['new', 'new', undefined],
    ]);
    expect(cluster.cache('b').status()).toMatchObject({ loads: 1 });
  });

  it('keeps serving a new value that it already has when the offer arrives', async () => {
    const cluster = await settled();
    const [a, b] = [cluster.cache<string>('a'), cluster.cache<string>('b')];
    await cluster.done(b.fetch('key', () => 'old'));
    let finish: (value: string) => void = () => {};
    const updated = a.update('key', () => {
      return new Promise((resolve) => {
        finish = resolve;
      });
    });
    await cluster.world.runFor(10);
    const asked = b.fetch('key', never);
    await cluster.world.runFor(10);
    finish('new');
    expect(await cluster.done(Promise.all([updated, asked]))).toEqual(['new', 'new']);
    for (let i = 0; i < 100; i += 1) {
      expect(b.get('key')).toBe('new');
      await cluster.world.runFor(0.1);
    }
  });

  it('stores an updated value with its new tags', async () => {
    const cluster = await settled();
    const [a, b] = [cluster.cache<string>('a'), cluster.cache<string>('b')];
    await cluster.done(b.fetch('key', () => 'old'));
    await cluster.done(a.update('key', () => 'new', { tags: ['team'] }));
    await cluster.world.runFor(10);
    expect(b.get('key')).toBe('new');
    await cluster.done(a.deleteTag('team'));
    expect([a.get('key'), b.get('key')]).toEqual([undefined, undefined]);
  });

  it('gives a value the tags of all its callers, on all nodes', async () => {
    const cluster = await settled();
    const [a, b, c] = ['a', 'b', 'c'].map((node) => cluster.cache<number>(node));
    await cluster.done(b!.fetch('k', () => 1, { tags: ['one'] }));
    expect(await cluster.done(c!.fetch('k', () => 2, { tags: ['two'] }))).toBe(2);
    expect(await cluster.done(b!.fetch('k', () => 3, { tags: ['one'] }))).toBe(2);
    await cluster.done(a!.deleteTag('two'));
    expect([a, b, c].map((cache) => cache!.get('k'))).toEqual([undefined, undefined, undefined]);
  });

  it("adds the loader's tags without loading again", async () => {
    const cluster = await settled();
    for (const tag of ['caller', 'first', 'second']) {
      for (const node of ['a', 'b']) {
        const cache = cluster.cache<string>(node);
        const { loads } = cache.status();
        const load: Loader<string, string> = (_key, { keep }) => {
          keep({ tags: ['first'], ttlMs: 5_000 });
          keep({ tags: ['second'] });
          if (cache.status().loads > loads + 5) throw new Error('loaded again and again');
          return 'value';
        };
        await cluster.done(cache.fetch('key', load, { tags: ['caller'] }));
        expect(cache.status().loads).toBe(loads + 1);
        await cluster.done(cluster.cache('c').deleteTag(tag));
        expect(cache.get('key')).toBeUndefined();
      }
    }
  });

  it('names a value that cannot be sent to other nodes', async () => {
    const cluster = await settled();
    const row = { id: 7, since: new Date(0) };
    const fetched = cluster.cache('a').fetch('user:7', () => row);
    await expect(cluster.done(fetched)).rejects.toThrow(/loaded for "user:7" .*since.* Date/);
  });

  it('counts no load for the offer of an uncached value', async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'old'));
    const failures: unknown[] = [];
    const hear = (failure: unknown): void => void failures.push(failure);
    subscribe('ds:cache:load-failed', hear);
    await cluster.done(cluster.cache('a').update('key', () => undefined));
    await cluster.world.runFor(10);
    unsubscribe('ds:cache:load-failed', hear);
    expect([cluster.cache('b').status().loads, failures]).toEqual([1, []]);
  });

  it('deletes by tag, by prefix and completely', async () => {
    const cluster = await settled();
    const [a, b, c] = ['a', 'b', 'c'].map((node) => cluster.cache<string>(node));
    const held = (): string[] => ['user:1', 'user:2', 'page'].filter((key) => b!.get(key));
    const fill = async (): Promise<void> => {
      await cluster.done(b!.fetch('user:1', () => 'Ada', { tags: ['admin'] }));
      await cluster.done(b!.fetch('user:2', () => 'Bob'));
      await cluster.done(b!.fetch('page', () => 'Hello', { tags: ['admin', 'de'] }));
    };
    await fill();
    await cluster.done(c!.deleteTag('admin'));
    expect(held()).toEqual(['user:2']);
    await fill();
    await cluster.done(a!.deletePrefix('user:'));
    expect(held()).toEqual(['page']);
    await fill();
    await cluster.done(c!.clear());
    expect(held()).toEqual([]);
  });

  it('delays a deletion until the lease of a partitioned node has expired', async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'old'));
    cluster.world.partition([['a', 'c'], ['b']]);
    const startMs = cluster.world.now;
    await cluster.done(cluster.cache('c').delete('key'));
    expect(cluster.cache('b').get('key')).toBeUndefined();
    expect(cluster.world.now - startMs).toBeGreaterThan(LEASE_MS / 2);
  });

  // facebook/mcrouter#202
  it('serves no stale value on a node that returns after its keys moved', async () => {
    const cluster = await settled();
    const { view, world } = cluster;
    await cluster.done(cluster.cache('a').fetch('key', () => 'old'));
    world.pause('a');
    cluster.view = { ...view, epoch: 2, ownerOf: () => ({ node: 'b' }) };
    await world.runFor(SETTLED_MS);
    await cluster.done(cluster.cache('c').delete('key'));
    cluster.view = { ...view, epoch: 3 };
    world.resume('a');
    expect(cluster.cache('a').get('key')).toBeUndefined();
    await world.runFor(SETTLED_MS);
    expect(await cluster.done(cluster.cache('a').fetch('key', () => 'new'))).toBe('new');
  });

  it('restarts ownership on a node that may have missed a view', async () => {
    const cluster = await settled();
    const { view, views, world } = cluster;
    const second = { ...view, epoch: 2, ownerOf: () => ({ node: 'b' }) };
    for (const node of ['b', 'c']) views.set(node, second);
    await cluster.done(cluster.cache('b').fetch('other', () => 'value'));
    await world.runFor(VIEW_LAG_MS + 2);
    await cluster.done(cluster.cache('c').fetch('key', () => 'old'));
    expect(cluster.cache('c').get('key')).toBe('old');
    // The third view makes `a` the owner once more, and reaches the others a little later.
    cluster.view = { ...view, epoch: 3 };
    world.after(VIEW_LAG_MS / 2, () => views.clear());
    await cluster.done(cluster.cache('a').delete('key'));
    expect(cluster.cache('c').get('key')).toBeUndefined();
  });

  it("keeps an owner's entries when other keys move", async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'value'));
    cluster.view = { ...cluster.view, epoch: 2 };
    await cluster.world.runFor(2 * LEASE_MS);
    expect(await cluster.done(cluster.cache('c').fetch('key', never))).toBe('value');
  });

  // ben-manes/caffeine#193
  it('returns a load from before a deletion only to earlier callers, and does not cache it', async () => {
    const cluster = await settled();
    let finish: (value: string) => void = () => {};
    const slow = cluster.cache<string>('b').fetch('key', () => {
      return new Promise((resolve) => {
        finish = resolve;
      });
    });
    await cluster.world.runFor(10);
    await cluster.done(cluster.cache('c').delete('key'));
    const later = cluster.cache<string>('b').fetch('key', () => 'new');
    finish('old');
    expect(await cluster.done(slow)).toBe('old');
    expect(await cluster.done(later)).toBe('new');
    expect(cluster.cache('b').get('key')).toBe('new');
  });

  // jaredwray/cacheable#137
  it('prevents callers from mutating shared values', async () => {
    const cluster = await settled();
    const row = { name: 'Ada', photo: Uint8Array.of(1, 2) };
    const first = await cluster.done(cluster.cache<typeof row>('b').fetch('row', () => row));
    first.photo[0] = 9;
    first.name = 'Eve';
    row.name = 'Eve';
    for (const node of ['a', 'b', 'c']) {
      const other = await cluster.done(cluster.cache<typeof row>(node).fetch('row', never));
      expect(other).toEqual({ name: 'Ada', photo: Uint8Array.of(1, 2) });
    }
    const list = await cluster.done(cluster.cache<string[]>('b').fetch('list', () => ['x']));
    expect(() => list.push('y')).toThrow(TypeError);
  });

  it('does not let a caller join a load from before a deletion', async () => {
    expect(await lateCaller()).toBeUndefined();
  });

  it('loads without caching while the owner is unreachable', async () => {
    const cluster = await settled();
    cluster.world.crash('a');
    let loads = 0;
    const load = (): number => {
      loads += 1;
      return loads;
    };
    const cache = cluster.cache<number>('b');
    expect(await cluster.done(cache.fetch('key', load))).toBe(1);
    expect(await cluster.done(cache.fetch('key', load))).toBe(2);
    expect(cache.status()).toMatchObject({
      loadsAlone: 2,
      silentOwners: { a: expect.any(String) },
    });
  });

  it('revalidates its copy after a partition without loading', async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'value'));
    await cluster.world.runFor(10);
    cluster.world.partition([['a', 'c'], ['b']]);
    await cluster.world.runFor(2 * LEASE_MS);
    expect(cluster.cache('b').get('key')).toBeUndefined();
    cluster.world.heal();
    await cluster.world.runFor(LEASE_MS);
    expect(await cluster.done(cluster.cache('b').fetch('key', never))).toBe('value');
    expect(cluster.cache('b').get('key')).toBe('value');
  });

  it('times out a hung loader while there is no owner', async () => {
    const cluster = await settled({ loadTimeoutMs: 500 });
    cluster.world.crash('a');
    const cache = cluster.cache<number>('b');
    const hanging = cluster.done(cache.fetch('key', () => new Promise(() => {})));
    await expect(hanging).rejects.toMatchObject({ code: 'CACHE_LOAD_TIMEOUT' });
    expect(await cluster.done(cache.fetch('key', () => 2))).toBe(2);
  });

  it('rejects a reentrant load while there is no owner', async () => {
    const cluster = await settled();
    const load: Loader<string, string> = () => cluster.cache<string>('b').fetch('key', load);
    const refused = { code: 'CACHE_REENTRANT' };
    await expect(cluster.done(cluster.cache<string>('b').fetch('key', load))).rejects.toMatchObject(
      refused,
    );
    cluster.world.crash('a');
    for (let i = 0; i < 2; i += 1) {
      const asked = cluster.cache<string>('b').fetch('key', load);
      await expect(cluster.done(asked)).rejects.toMatchObject(refused);
    }
  });

  it('reports unresponsive owners while they are in the view', async () => {
    const cluster = await settled();
    cluster.world.crash('a');
    await cluster.done(cluster.cache<number>('b').fetch('key', () => 1));
    expect(Object.keys(cluster.cache('b').status().silentOwners)).toEqual(['a']);
    cluster.view = { epoch: 2, nodes: ['b', 'c'], ownerOf: () => ({ node: 'c' }) };
    await cluster.world.runFor(LEASE_MS);
    expect(cluster.cache('b').status().silentOwners).toEqual({});
  });

  it('rejects when a deletion is not confirmed', async () => {
    const cluster = await settled();
    cluster.world.crash('a');
    const deletion = cluster.done(cluster.cache('b').delete('key', { timeoutMs: 500 }));
    await expect(deletion).rejects.toMatchObject({ code: 'CACHE_NOT_INVALIDATED' });
  });

  it.each(['owner', 'view'])('rejects a deletion at its timeout without the %s', async (lost) => {
    const cluster = await settled();
    if (lost === 'view') cluster.views.set('b', undefined);
    else cluster.views.set('a', { ...cluster.view, epoch: 2, ownerOf: () => ({ node: 'c' }) });
    let error: unknown;
    const method = lost === 'view' ? 'deleteTag' : 'delete';
    const deletion = cluster.cache('b')[method]('key', { timeoutMs: 100 });
    deletion.catch((reason) => {
      error = reason;
    });
    await cluster.world.runFor(90);
    expect(error).toBeUndefined();
    await cluster.world.runFor(20);
    expect(error).toMatchObject({ code: 'CACHE_NOT_INVALIDATED' });
  });

  it('deletes a key from a process that has lost its view, and raises no alert', async () => {
    const cluster = await settled();
    cluster.views.set('b', undefined);
    cluster.view = { ...cluster.view, epoch: 2 };
    for (let round = 0; round < 4; round += 1) {
      await cluster.world.runFor(LEASE_MS);
      await cluster.done(cluster.cache('c').fetch('key', () => round));
      expect(cluster.cache('c').get('key')).toBe(round);
      await cluster.done(cluster.cache('b').delete('key'));
      expect(cluster.cache('c').get('key')).toBeUndefined();
    }
    expect(cluster.problems).toEqual([]);
  });

  it('rejects the deletion of a key that has moved since the last view', async () => {
    const cluster = await settled();
    cluster.views.set('b', undefined);
    cluster.view = { ...cluster.view, epoch: 2, ownerOf: () => ({ node: 'c' }) };
    await expect(cluster.done(cluster.cache('b').delete('key'))).rejects.toThrow(
      'no confirmation from a, and this process has no current view',
    );
  });

  it('completes the deletion of a tag whose view lapses after it has begun', async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('c').fetch('key', () => 'old', { tags: ['tag'] }));
    const deletion = cluster.cache('b').deleteTag('tag');
    cluster.views.set('b', undefined);
    await cluster.done(deletion);
    expect(cluster.cache('c').get('key')).toBeUndefined();
  });

  it("lets a deletion's attempt wait out a sharer's lease beyond the timeout", async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'old'));
    cluster.world.crash('b');
    await cluster.world.runFor(0.75 * LEASE_MS);
    const deletion = cluster.cache('c').delete('key', { timeoutMs: 10 });
    await cluster.world.runFor(100);
    expect(cluster.cache('a').status().pendingDeletions).toBe(1);
    await expect(cluster.done(deletion)).resolves.toBeUndefined();
  });

  it("passes a loader's error to its own callers, and grants the load to the next node", async () => {
    const cluster = await settled();
    const failure = new Error('no connection');
    const first = cluster.cache('b').fetch('key', () => Promise.reject(failure));
    const second = cluster.cache<string>('c').fetch('key', () => 'value');
    await expect(cluster.done(first)).rejects.toBe(failure);
    expect(await cluster.done(second)).toBe('value');
  });

  it('recalls the least recently requested keys when the sharer table is full', async () => {
    const cluster = await settled({ maxTrackedKeys: 2 });
    const cache = cluster.cache<number>('b');
    for (let i = 0; i < 20; i += 1) {
      await cluster.done(cache.fetch(`${i}`, () => i));
      await cluster.world.runFor(10);
      expect(cluster.cache('a').status().trackedKeys).toBeLessThanOrEqual(2);
    }
    expect(cache.status().loadsAlone).toBeLessThan(12);
  });

  it("applies the loader's TTL on all nodes", async () => {
    const cluster = await settled();
    const load: Loader<string, string> = (_key, { keep }) => {
      keep({ ttlMs: 300 });
      return 'short-lived';
    };
    await cluster.done(cluster.cache<string>('b').fetch('key', load));
    await cluster.done(cluster.cache<string>('c').fetch('key', load));
    await cluster.world.runFor(290);
    expect(cluster.cache('a').get('key')).toBe('short-lived');
    await cluster.world.runFor(10);
    for (const node of ['a', 'b', 'c']) expect(cluster.cache(node).get('key')).toBeUndefined();
  });

  it('rejects a lease that is too short for the view lag', () => {
    const transport = new MemoryNetwork().join('n1');
    const options = { transport, view: () => undefined, maxEntries: 10 };
    expect(() => new ClusterCache({ ...options, leaseMs: 1_000 })).toThrow(/1.5 times viewLagMs/);
  });

  it('serves no copy from an owner that has lost its view and then its key', async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'old'));
    cluster.views.set('a', undefined);
    cluster.view = { epoch: 2, nodes: ['b', 'c'], ownerOf: () => ({ node: 'c' }) };
    await cluster.done(cluster.cache('c').delete('key'));
    expect(cluster.cache('b').get('key')).toBeUndefined();
  });

  it('does not wait for a closed node', async () => {
    const cluster = await settled();
    await cluster.done(cluster.cache('b').fetch('key', () => 'old'));
    await cluster.cache('b').close();
    await cluster.world.runFor(10);
    const startMs = cluster.world.now;
    await cluster.done(cluster.cache('c').delete('key'));
    expect(cluster.world.now - startMs).toBeLessThan(LEASE_MS / 4);
    await expect(cluster.cache('b').fetch('key', never)).rejects.toMatchObject({
      code: 'CACHE_CLOSED',
    });
  });
});
