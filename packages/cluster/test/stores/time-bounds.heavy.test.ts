/** Bounds in simulated time, for behaviour that other tests show on real processes and disks. */
import { textKv } from '@ds/kv';
import { openSingleLeader } from '@ds/replication';
import { seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { MEMBERS, openSimulated } from '../simulated-member.ts';
import { replicaFiles, SimulatedCluster } from './simulated-cluster.ts';

const LEASE_MS = 5_000;
/** The defaults, in place of the small files and short timeouts of other simulations. */
const SHIPPED = { leaseMs: LEASE_MS, log: {}, store: {}, raft: {} };

it("after a crash of a single leader, writes resume within the lock's lease plus 3 s", async () => {
  await using cluster = new SimulatedCluster({ members: [] });
  const { world } = cluster;
  const nodes = MEMBERS.map((id) =>
    world.addNode(id, async (environment) => {
      const { transport, clock, random } = environment;
      const member = await openSimulated(environment, SHIPPED);
      const db = await openSingleLeader({
        cluster: 'failover',
        bootstrap: true,
        replicas: MEMBERS,
        store: new MemoryStore(),
        transport,
        clock,
        random,
      });
      // It rejects when the node crashes.
      void Promise.allSettled([member.lead('leader', (lock) => db.lead(lock))]);
      return db;
    }),
  );
  await cluster.until(() => nodes.every(({ state }) => state === 'running'));
  await cluster.run(textKv(nodes[0]!.handle).put('before', 'kept'));
  const leader = nodes[0]!.handle.status().leader!;
  const survivor = nodes.find(({ id }) => id !== leader)!.handle;

  const crashedAtMs = world.now;
  world.crash(leader);
  await cluster.until(() => ![leader, undefined].includes(survivor.status().leader));
  await cluster.run(textKv(survivor).put('after', 'new'));
  expect(world.now - crashedAtMs).toBeLessThan(LEASE_MS + 3_000);
  expect((await cluster.run(textKv(survivor).get('before')))?.value).toBe('kept');
});

it('within a minute, the expired keys of a Raft store free nine tenths of their tables', async () => {
  await using cluster = new SimulatedCluster({ members: [] });
  const { world } = cluster;
  world.addNode('a', (environment) => {
    // An idle engine frees space on the timers of its file system, and a simulated one has none.
    const fileSystem = Object.assign(environment.fileSystem, { clock: environment.clock });
    return cluster.opener({ ...SHIPPED, members: ['a'], fileSystem })(environment);
  });
  const member = await cluster.member('a');
  const store = await cluster.run(member.store('s', { topology: 'raft' }));
  const tableBytes = (): number => {
    const fileSystem = world.node('a').disk.fileSystem();
    const tables = replicaFiles(cluster, 'a').filter((path) => path.includes('lsm-table'));
    let bytes = 0;
    for (const path of tables) {
      const file = fileSystem.open(path, { mode: 'read' });
      bytes += file.size();
      file.close();
    }
    return bytes;
  };

  const random = seededRandom(1);
  const value = Uint8Array.from({ length: 20_000 }, () => 256 * random());
  const ttlMs = 20_000;
  for (let batch = 0; batch < 40; batch += 1) {
    const keys = Array.from({ length: 25 }, (_, at) => `session/${batch}/${at}`);
    await cluster.run(store.batch(keys.map((key) => ({ type: 'put', key, value, ttlMs }))));
  }
  await world.runFor(1_000);
  const fullBytes = tableBytes();
  expect(fullBytes).toBeGreaterThan(5e6);

  await world.runFor(ttlMs + 59_000);
  expect(tableBytes()).toBeLessThan(fullBytes / 10);
});
