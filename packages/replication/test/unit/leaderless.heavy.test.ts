import { connectKv, serveKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { HintedHandoff } from '../../src/leaderless/hinted-handoff.ts';
import { Cluster } from './cluster.ts';

const STALE = { consistency: 'stale' } as const;
const ALL = { ack: 'all' } as const;
const keys = Array.from({ length: 40 }, (_, at) => `key-${String(at).padStart(2, '0')}`);

describe('a leaderless store', () => {
  it('starts without a minority, and hands it the missed writes later', () =>
    new Cluster('abc').run('ab', async (c) => {
      await c.text('a').put('k', 'v');
      expect((await c.text('b').get('k'))?.value).toBe('v');
      expect(c.node('a').status().hints).toBe(1);
      await c.start('c');
      await c.until(() => c.node('a').status().hints === 0);
      expect((await c.text('c').get('k', STALE))?.value).toBe('v');
    }));

  it('hands over a hint that a write leaves after the node was removed', () =>
    new Cluster('abc').run('ab', async (c) => {
      const add = vi.spyOn(HintedHandoff.prototype, 'add').mockReturnValueOnce(true);
      onTestFinished(() => add.mockRestore());
      await c.text('a').put('k', 'v');
      for (const id of 'cd') await c.start(id);
      await c.node('b').setView({ epoch: 2, nodes: [...'bcd'] });
      await c.until(() => c.node('a').status().keys === 0);
      // The write's request to 'c' fails only now.
      (add.mock.contexts[0] as HintedHandoff).add(...add.mock.calls[0]!);
      expect(c.node('a').status().hints).toBe(1);
      await c.until(() => c.node('a').status().hints === 0);
      expect(c.node('a').status()).toMatchObject({ state: 'removed', problems: [] });
    }));

  it('replaces exactly the given version, through any node', () =>
    new Cluster('abcde').run('abcde', async (c) => {
      const versions: string[] = [];
      for (const id of 'abcde') versions.push(await c.text(id).put('k', id));
      await c.text('a').put('k', 'f', { replaces: versions[2]! });
      const entry = (await c.text('e').get('k'))!;
      expect([...entry.siblings!].sort()).toEqual([...'abdef']);
      await expect(c.text('a').put('other', 'x', { replaces: entry.version })).rejects.toThrow(
        RangeError,
      );
      const version = await c.text('d').put('k', 'g', { replaces: entry.version });
      expect(await c.text('b').get('k')).toEqual({ key: 'k', value: 'g', version });
    }));

  it('grows from one node to its replicas, and then needs a quorum of them', () =>
    new Cluster('a', { minReplicas: 1 }).run('a', async (c) => {
      for (const nodes of ['ab', 'abc', 'abcd']) {
        await c.text('a').put(nodes, nodes, ALL);
        await c.start(nodes.at(-1)!);
        await c.node('a').setView({ epoch: nodes.length, nodes: [...nodes] });
      }
      await c.stop('a');
      const { entries } = await c.text('d').range();
      expect(entries.map(({ value }) => value)).toEqual(['ab', 'abc', 'abcd']);
      for (const id of 'bc') await c.stop(id);
      await expect(c.text('d').put('k', 'v')).rejects.toThrow();
    }));

  it('copies every write to the nodes that stay when it shrinks below its replicas', () =>
    new Cluster('abc', { minReplicas: 1, maxHintBytes: 0 }).run('abc', async (c) => {
      await c.stop('a');
      await c.text('b').put('k', 'v');
      await c.start('a');
      await c.node('b').setView({ epoch: 2, nodes: ['a'] });
      for (const id of 'bc') await c.stop(id);
      expect((await c.text('a').get('k'))?.value).toBe('v');
    }));

  it('takes its replicas and quorums from a view, also after a restart', () =>
    new Cluster('abcde', { replicas: 1 }).run('abcde', async (c) => {
      const nodes = [...'abcde'];
      const copies = (): number => nodes.reduce((sum, id) => sum + c.node(id).status().keys, 0);
      for (const key of keys) await c.text('a').put(key, 'v');
      await c.node('a').setView({ epoch: 2, nodes, replicas: 5 });
      expect(copies()).toBe(5 * keys.length);
      for (const id of 'abc') await c.stop(id);
      await expect(c.text('d').get(keys[0]!)).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
      await c.start('c');
      await c.text('c').put('late', 'v');
      for (const id of 'ab') await c.start(id);
      await c.node('e').setView({ epoch: 3, nodes, replicas: 2 });
      expect((await c.text('a').range()).entries).toHaveLength(keys.length + 1);
      await c.until(() => copies() === 2 * (keys.length + 1));
    }));

  it('keeps its size limit with more replicas, even if their siblings exceed a message', () =>
    new Cluster('abcde', { replicas: 1 }, 2 ** 16).run('abcde', async (c) => {
      const nodes = [...'abcde'];
      const largest = (id: string): string => id.repeat(c.node(id).guarantees.maxBatchBytes - 1);
      await c.node('a').setView({ epoch: 2, nodes, replicas: 5 });
      await Promise.all(nodes.map((id) => c.text(id).put('k', largest(id), ALL)));
      const siblings = nodes.map(largest);
      expect(siblings.join('').length).toBeGreaterThan(2 ** 16);
      expect((await c.text('a').get('k'))?.siblings?.toSorted()).toEqual(siblings);
      expect((await c.text('b').range()).entries[0]?.siblings?.toSorted()).toEqual(siblings);

      // The new replica fetches the state, and the former ones push it before they drop it.
      await c.start('f');
      await c.node('a').setView({ epoch: 3, nodes: ['e', 'f'], replicas: 2 });
      await c.until(() => c.node('a').status().keys === 0);
      const entry = (await c.text('f').get('k', STALE))!;
      expect(entry.siblings?.toSorted()).toEqual(siblings);
      await c.text('f').put('k', 'merged', { replaces: entry.version });
      expect((await c.text('e').get('k'))?.value).toBe('merged');
    }));

  it('rejects more replicas than an engine has room for, before the view changes', () => {
    const cluster = new Cluster('abc', { replicas: 1 });
    cluster.stores.set('c', new MemoryStore({ maxValueBytes: 1.5 * 2 ** 20 }));
    return cluster.run('abc', async (c) => {
      const grow = (replicas: number) =>
        c.node('a').setView({ epoch: 2, nodes: [...'abc'], replicas });
      await expect(grow(3)).rejects.toThrow(/engine of c .* 2 replicas/);
      expect(c.node('a').status()).toMatchObject({ epoch: 1, pendingEpoch: undefined });
      await grow(2);
    });
  });

  it('bounds siblings', () =>
    new Cluster('abc', { maxSiblings: 2 }).run('abc', async (c) => {
      for (const value of 'xy') await c.text('a').put('k', value);
      await expect(c.text('a').put('k', 'z')).rejects.toMatchObject({ code: 'KV_TOO_LARGE' });
      expect((await c.text('a').get('k'))?.siblings).toEqual(['x', 'y']);
    }));

  it('lets a remote client read and resolve the largest conflict that it accepts', () =>
    new Cluster('abc', { maxHintBytes: 0 }).run('abc', async (c) => {
      const value = new Uint8Array(c.node('a').guarantees.maxBatchBytes - 100);
      // Each replica reaches the size limit on its own.
      for (const [from, to] of ['ab', 'ac', 'bc']) c.network.cut(from!, to!);
      for (const id of 'aabbcc') await c.node(id).put('k', value, { ack: 'one' });
      for (const [from, to] of ['ab', 'ac', 'bc']) c.network.heal(from!, to!);
      await c.until(() => c.node('a').status().unavailable.length === 0);
      await c.node('a').repair();
      const server = serveKv(c.node('a'), { transport: c.network.join('server'), clock: c.clock });
      const transport = c.network.join('app');
      const remote = await connectKv({ transport, servers: ['server'], clock: c.clock });
      const entry = (await remote.get('k'))!;
      expect(entry.siblings).toHaveLength(6);
      await remote.put('k', 'resolved', { replaces: entry.version });
      expect(await c.text('b').get('k')).toMatchObject({ value: 'resolved' });
      await remote.close();
      server.close();
    }));

  it('compacts merged values without restoring one whose delete it missed', () => {
    const merge = (a: Uint8Array, b: Uint8Array) => Uint8Array.from(new Set([...a, ...b])).sort();
    return new Cluster('abc', { conflicts: { merge }, maxSiblings: 2, maxHintBytes: 0 }).run(
      'abc',
      async (c) => {
        for (const value of 'xy') await c.text('a').put('k', value, ALL);
        await c.stop('a');
        await c.text('b').delete('k');
        await c.start('a');
        for (const value of '12345') await c.text('a').put('k', value);
        expect((await c.text('c').get('k'))?.value).toBe('12345');
      },
    );
  });

  it('lets the later write win through a node whose clock is behind', () =>
    new Cluster('abc', { conflicts: 'last-wins', maxHintBytes: 0 }).run('abc', async (c) => {
      c.skewMs.set('a', 60_000);
      c.network.cut('a', 'c');
      await c.text('a').put('k', 'first');
      await c.text('c').put('k', 'second');
      expect((await c.text('a').get('k'))?.value).toBe('second');
    }));

  it('rejects a write through a node whose clock is years ahead', () =>
    new Cluster('abc', { conflicts: 'last-wins' }).run('abc', async (c) => {
      c.skewMs.set('a', 1e11);
      await expect(c.text('a').put('k', 'x')).rejects.toMatchObject({ code: 'KV_REJECTED' });
      await c.text('b').put('k', 'y', ALL);
      expect((await c.text('a').get('k'))?.value).toBe('y');
    }));

  it('does not count a replica that lost its disk until it is rebuilt', () =>
    new Cluster('abc', { maxHintBytes: 0 }).run('abc', async (c) => {
      await c.stop('c');
      await c.text('a').put('k', 'v');
      for (const id of 'ab') await c.stop(id);
      c.stores.delete('a');
      for (const id of 'ac') await c.start(id);
      await expect(c.text('c').get('k')).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
      expect(c.node('a').status().state).toBe('rebuilding');
      await c.start('b');
      await c.until(() => c.node('a').status().state === 'ready');
      expect((await c.text('a').get('k', STALE))?.value).toBe('v');
    }));

  it('collects a tombstone only with every node, and a disk from before that restores nothing', () =>
    new Cluster('abc').run('abc', async (c) => {
      for (const key of ['gone', 'kept']) await c.text('a').put(key, 'v', ALL);
      await c.stop('c');
      const old = await c.copyOf('c');
      await c.text('a').delete('gone');
      await c.node('a').repair();
      expect(c.node('a').status().tombstones).toBe(1);
      await c.start('c');
      await c.until(() => [...'abc'].every((id) => c.node(id).status().unavailable.length === 0));
      await c.node('a').repair();
      expect([...'abc'].map((id) => c.node(id).status().tombstones)).toEqual([0, 0, 0]);
      await c.stop('c');
      c.stores.set('c', old);
      await c.start('c');
      await c.until(() => c.node('c').status().state === 'ready');
      await c.node('c').repair();
      expect((await c.text('c').range({}, STALE)).entries.map(({ key }) => key)).toEqual(['kept']);
    }));

  it('moves data to a new view and pages through it', () =>
    new Cluster('abc').run('abc', async (c) => {
      await Promise.all(keys.map((key) => c.text('a').put(key, key)));
      await Promise.all(keys.slice(0, 10).map((key) => c.text('b').delete(key)));
      const view = { epoch: 2, nodes: [...'bcde'] };
      await c.start('d');
      await c.start('e', { view });
      await c.node('d').setView(view);
      await c.until(() => c.node('a').status().keys === 0);
      expect(c.node('a').status()).toMatchObject({ state: 'removed', epoch: 2 });
      await c.stop('b');
      const page = await c.text('e').range({ limit: 5 });
      expect([page.entries.map(({ key }) => key), page.more]).toEqual([keys.slice(10, 15), true]);
      const rest = await c.text('d').range({ reverse: true, limit: 30 });
      expect([rest.entries.map(({ key }) => key), rest.more]).toEqual([
        keys.slice(10).reverse(),
        false,
      ]);
    }));

  it('rejects a peer and an engine of another cluster', () =>
    new Cluster('abc').run('ab', async (c) => {
      await c.start('c', { cluster: 'other' });
      await expect(c.text('c').put('k', 'v')).rejects.toMatchObject({ code: 'KV_REJECTED' });
      await c.stop('a');
      await expect(c.start('a', { cluster: 'other' })).rejects.toMatchObject({
        code: 'KV_REJECTED',
      });
    }));
});
