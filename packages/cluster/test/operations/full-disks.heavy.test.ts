/** The operator's remedies, while the disks of all members are full. */
import { openBroker } from '@ds/broker';
import { expect, it } from 'vitest';
import { tokensOf } from '../../src/admin.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { MEMBERS } from '../simulated-member.ts';
import { Operator } from '../stores/operator.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

it('every remedy succeeds while the quorum has no space', async () => {
  // A reserve is an eighth of a segment.
  await using cluster = new SimulatedCluster({
    options: () => ({ log: { segmentBytes: 2 ** 18 } }),
  });
  const { world } = cluster;
  const a = await cluster.member('a');
  const { clock, random, node } = (await cluster.run(storeHostOf(a))).parts;
  const broker = await cluster.run(openBroker({ journal: a.journal, clock, random }));
  const queue = await cluster.run(broker.queue('reports'));
  const topic = await cluster.run(broker.topic('events', { partitions: 1 }));
  await cluster.run(topic.publish([{ value: 1 }, { value: 2 }]));
  await cluster.run(tokensOf(a).create('runaway', ['write:queue:reports', 'read:key:k']));
  const indexes = { byName: { fields: 'name' } };
  for (const name of ['old', 'kept'])
    await cluster.run(a.store(name, { topology: 'raft', indexes }));

  await cluster.run(queue.add('march'));

  /** A remedy may free space, so each begins with a new shortage. */
  async function fillDisks(): Promise<void> {
    for (let round = 0; !node.isOutOfSpace; round += 1) {
      expect(round).toBeLessThan(200);
      for (const { disk } of MEMBERS.map((id) => world.node(id))) {
        disk.configure({ capacityBytes: disk.status().bytes });
      }
      // The last of these times out.
      await cluster.run(Promise.allSettled([a.put('k', 'x'.repeat(4_000), { timeoutMs: 300 })]));
    }
  }

  const remedies: Record<string, () => Promise<unknown>> = {
    ungrant: () => tokensOf(a).ungrant('runaway', ['read:key:k']),
    revoke: () => tokensOf(a).revoke('runaway'),
    retain: () => topic.retain({ maxRecords: 1 }),
    'delete a queue': () => broker.deleteQueue('reports'),
    'drop an index': () => a.stores.alter('kept', { indexes: { byName: null } }),
    'add a member': () => {
      cluster.start('d');
      return a.add('d');
    },
    drain: () => a.stores.drain('c'),
    remove: () => a.remove('c'),
    'drop a store': () => a.stores.drop('old'),
  };
  for (const [name, remedy] of Object.entries(remedies)) {
    await fillDisks();
    await expect(cluster.run(remedy()), name).resolves.not.toBeInstanceOf(Error);
  }
});

it('status reports a full quorum through the member that still has space', async () => {
  await using cluster = new SimulatedCluster({
    options: () => ({ log: { segmentBytes: 2 ** 18 } }),
  });
  const c = await cluster.member('c');
  const { node } = (await cluster.run(storeHostOf(c))).parts;
  for (let round = 0; !node.isOutOfSpace; round += 1) {
    expect(round).toBeLessThan(200);
    for (const { disk } of ['a', 'b'].map((id) => cluster.world.node(id))) {
      disk.configure({ capacityBytes: disk.status().bytes });
    }
    await cluster.run(Promise.allSettled([c.put('k', 'x'.repeat(4_000), { timeoutMs: 300 })]));
  }
  const problems = await new Operator(cluster, 'c').problems();
  expect(problems).toContainEqual(expect.stringContaining('too many voters have full disks'));
});
