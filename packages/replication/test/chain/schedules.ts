/** Scripted faults and bad input. Each schedule throws if the chain misbehaves. */
import assert from 'node:assert/strict';
import { Bookmark, type Kv, textKv } from '@ds/kv';
import { World } from '@ds/sim';
import type { ChainOptions } from '../../src/index.ts';
import { AUTHORITY, LEASE_MS, SimulatedChain } from './cluster.ts';

export type Schedule = () => Promise<{ events: number }>;

/** Runs `script` on a settled chain of a, b and c in which key `k` is `old`. */
export function schedule(
  script: (cluster: SimulatedChain, world: World) => Promise<void>,
  options: Partial<ChainOptions> = {},
): Schedule {
  return async () => {
    const world = new World({ seed: 1, network: { delay: { kind: 'constant', ms: 2 } } });
    const cluster = new SimulatedChain(world, ['a', 'b', 'c'], () => options);
    try {
      await cluster.settled();
      await cluster.run(cluster.node('a').put('k', 'old'));
      await script(cluster, world);
      return world.counts();
    } finally {
      await cluster.close();
    }
  };
}

export async function read(cluster: SimulatedChain, id: string): Promise<string | undefined> {
  return (await cluster.run(textKv(cluster.node(id)).get('k')))?.value;
}

export async function expectEverywhere(cluster: SimulatedChain, value: string): Promise<void> {
  await cluster.settled();
  for (const id of cluster.ids) assert.equal(await read(cluster, id), value);
}

/** Writes `new` at a, and reads at `id` in the instant of the acknowledgement. */
function readAfterWrite(cluster: SimulatedChain, id: string): Promise<string | undefined> {
  const written = cluster.node('a').put('k', 'new');
  return cluster.run(
    written.then(async () => {
      await new Promise<void>((resolve) => cluster.world.after(0, resolve));
      const entry = textKv(cluster.node(id)).get('k');
      return entry.then(
        (found) => found?.value,
        (error) => error.code,
      );
    }),
  );
}

/** Repeats a write that was on its way to a failed head. */
function retryAt(cluster: SimulatedChain, id: string) {
  return (error: { code: string }): Promise<string> => {
    assert.equal(error.code, 'KV_UNCERTAIN');
    return cluster.node(id).put('k', 'new');
  };
}

export const FAULTS: Readonly<Record<string, Schedule>> = {
  'a joining node serves no read before it has caught up': schedule(async (cluster, world) => {
    cluster.start('d');
    await world.runFor(LEASE_MS);
    const added = cluster.node('a').addNode('d');
    await world.reaches(() => cluster.node('d').status().leased, { withinMs: 5_000 });
    assert.equal(await read(cluster, 'd'), 'old');
    await cluster.run(added);
  }),

  'a removed node with a slow clock serves no stale read': schedule(
    async (cluster, world) => {
      world.node('c').clock.setDrift(-400_000);
      for (const id of ['a', 'b']) world.node(id).clock.setDrift(400_000);
      await world.runFor(1_000);
      world.partition([['c'], ['a', 'b', AUTHORITY]]);
      assert.equal(await readAfterWrite(cluster, 'c'), 'KV_UNAVAILABLE');
      world.heal();
      await expectEverywhere(cluster, 'new');
    },
    { maxClockDrift: 0.4, leaseMs: 1_000, failureTimeoutMs: 120, timeoutMs: 5_000 },
  ),

  'a node that was removed while its host was suspended serves no stale read': schedule(
    async (cluster, world) => {
      world.suspend('c');
      await world.runFor(20 * LEASE_MS);
      await cluster.run(cluster.node('a').put('k', 'new'));
      world.partition([['c'], ['a', 'b', AUTHORITY]]);
      world.resume('c');
      await assert.rejects(read(cluster, 'c'), { code: 'KV_UNAVAILABLE' });
      world.heal();
      await expectEverywhere(cluster, 'new');
    },
  ),

  'a dirty key is read at the version that the tail has committed': schedule(
    async (cluster, world) => {
      const written = cluster.node('a').put('k', 'new');
      assert.equal(await read(cluster, 'a'), 'old');
      await cluster.run(written);
      const { committed } = cluster.node('c').status();
      const again = cluster.node('a').put('k', 'newer');
      await world.reaches(() => cluster.node('c').status().committed > committed, {
        withinMs: 100,
      });
      assert.equal(await read(cluster, 'a'), 'newer');
      await cluster.run(again);
      assert.equal(cluster.node('a').status().dirtyReads, 2);
    },
  ),

  'a node without the authority forwards reads and keeps relaying': schedule(
    async (cluster, world) => {
      world.partition([['b'], [AUTHORITY]]);
      await world.runFor(3 * LEASE_MS);
      assert.equal(cluster.node('b').status().leased, false);
      assert.equal(await readAfterWrite(cluster, 'b'), 'new');
    },
  ),

  'writes continue while the authority is down, and linearizable reads stop': schedule(
    async (cluster, world) => {
      world.crash(AUTHORITY);
      await world.runFor(2 * LEASE_MS);
      const bookmark = new Bookmark();
      await cluster.run(cluster.node('b').put('k', 'new', { bookmark }));
      await assert.rejects(read(cluster, 'c'), { code: 'KV_UNAVAILABLE' });
      const session = textKv(cluster.node('c')).get('k', { consistency: 'session', bookmark });
      assert.equal((await cluster.run(session))?.value, 'new');
    },
  ),

  'a head that lost its disk rejoins at the tail, from a snapshot': schedule(
    async (cluster) => {
      for (let i = 0; i < 20; i += 1)
        await cluster.run(cluster.node('a').put(`${i}`, 'x'.repeat(400)));
      cluster.replaceDisk('a');
      await expectEverywhere(cluster, 'old');
      assert.deepEqual(cluster.node('a').status().nodes, ['b', 'c', 'a']);
      assert.equal((await cluster.run(cluster.node('a').range())).entries.length, 21);
    },
    { maxLogBytes: 2_048 },
  ),

  'writes resume within 4 s of losing the head, with the default lease': schedule(
    async (cluster, world) => {
      const crashedAt = world.now;
      world.crash('a');
      await cluster.run(cluster.node('b').put('k', 'new').catch(retryAt(cluster, 'b')));
      assert.ok(world.now - crashedAt < 4_000, `writes paused for ${world.now - crashedAt} ms`);
      assert.equal(await read(cluster, 'c'), 'new');
    },
    { leaseMs: 1_000, timeoutMs: 10_000 },
  ),

  'a head whose disk hangs is removed, and rejoins when it recovers': schedule(
    async (cluster) => {
      cluster.setHung('a', true);
      await cluster.run(cluster.node('b').put('k', 'new').catch(retryAt(cluster, 'b')));
      assert.deepEqual(cluster.node('b').status().nodes, ['b', 'c']);
      cluster.setHung('a', false);
      await expectEverywhere(cluster, 'new');
    },
    { timeoutMs: 10_000 },
  ),

  'a head restored from a backup does not roll the chain back': schedule(async (cluster) => {
    const backup = cluster.backUp('a');
    await cluster.run(cluster.node('a').put('k', 'new'));
    cluster.replaceDisk('a', backup);
    await expectEverywhere(cluster, 'new');
  }),

  'no write is acknowledged on fewer than minNodes disks': schedule(async (cluster, world) => {
    for (const id of ['b', 'c']) world.crash(id);
    await assert.rejects(cluster.run(cluster.node('a').put('other', 'x')), {
      code: 'KV_UNCERTAIN',
    });
    world.restart('c');
    await cluster.settled(['a', 'c']);
    assert.equal(await readAfterWrite(cluster, 'c'), 'new');
  }),

  'a standby node replaces a failed member of a minimal chain': schedule(async (cluster, world) => {
    world.crash('c');
    await cluster.settled(['a', 'b']);
    await cluster.run(cluster.node('a').put('k', 'new'));
    world.crash('b');
    world.restart('c');
    await cluster.settled(['a', 'c']);
    assert.equal(await read(cluster, 'c'), 'new');
  }),

  'a removed member takes over when the last one loses its disk': schedule(
    async (cluster, world) => {
      world.crash('c');
      await cluster.settled(['a', 'b']);
      await cluster.run(cluster.node('a').put('k', 'new'));
      world.crash('b');
      world.restart('c');
      await cluster.until(() => cluster.node('a').status().nodes.length === 1, 'b is not removed');
      cluster.replaceDisk('a');
      world.restart('b');
      await expectEverywhere(cluster, 'new');
    },
  ),

  'an added node joins at the tail, and a removed one stays out': schedule(
    async (cluster, world) => {
      cluster.start('d');
      await world.runFor(LEASE_MS);
      assert.equal(cluster.node('d').status().role, 'removed');
      await cluster.run(cluster.node('b').addNode('d'));
      await cluster.run(cluster.node('b').removeNode('a'));
      await world.runFor(5 * LEASE_MS);
      const roles = cluster.ids.map((id) => cluster.node(id).status().role);
      assert.deepEqual(roles, ['removed', 'head', 'middle', 'tail']);
      assert.equal(await readAfterWrite(cluster, 'd'), 'new');
    },
  ),
};

const VIEW_KEY = 'ds.chain/simulated';

/** Restarts b while the authority holds `damage(view)`, and then restores the view. */
function withView(damage: (view: string) => string | undefined): Schedule {
  return schedule(async (cluster, world) => {
    const authority = textKv(world.node<Kv>(AUTHORITY).handle);
    const { value } = (await cluster.run(authority.get(VIEW_KEY)))!;
    const damaged = damage(value);
    await cluster.run<unknown>(
      damaged ? authority.put(VIEW_KEY, damaged) : authority.delete(VIEW_KEY),
    );
    world.crash('b');
    world.restart('b');
    await world.runFor(5 * LEASE_MS);
    await assert.rejects(read(cluster, 'b'), { code: 'KV_REJECTED' });
    assert.equal((cluster.node('a').status().error as { code?: string }).code, 'KV_REJECTED');
    assert.equal((await cluster.run(authority.get(VIEW_KEY)))?.value, damaged);
    await cluster.run(authority.put(VIEW_KEY, value));
    await expectEverywhere(cluster, 'old');
  });
}

export const BAD_INPUT: Readonly<Record<string, Schedule>> = {
  'a view that is not JSON': withView(() => 'hello'),
  'a view in a newer format': withView((view) => view.replace('ds.chain/1', 'ds.chain/2')),
  'a view of another cluster': withView((view) => view.replace('simulated', 'other')),
  'a view of another chain': withView((view) => view.replace('"chain":"', '"chain":"x')),
  'a view without members': withView((view) =>
    JSON.stringify({ ...JSON.parse(view), members: [] }),
  ),
  'a view from before the log': withView((view) => view.replace(/"epoch":\d+/, '"epoch":1')),
  'an authority that lost the view': withView(() => undefined),

  'removing a node that minNodes needs': schedule(async (cluster) => {
    await cluster.run(cluster.node('a').removeNode('c'));
    await assert.rejects(cluster.run(cluster.node('a').removeNode('b')), RangeError);
    assert.equal(await readAfterWrite(cluster, 'b'), 'new');
  }),

  'adding a node that does not exist': schedule(async (cluster) => {
    await assert.rejects(cluster.run(cluster.node('a').addNode('x')), { code: 'KV_UNAVAILABLE' });
    assert.equal(await readAfterWrite(cluster, 'c'), 'new');
  }),
};
