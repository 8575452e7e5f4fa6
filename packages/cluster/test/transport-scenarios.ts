/** The life cycle of a cluster on the caller's transport, for any kind of transport. */
import { mkdtempSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Transport } from '@ds/transport';
import { expect, it, onTestFinished, vi } from 'vitest';
import { forceNewCluster, type MemberHandle, openCluster, restoreCluster } from '../src/index.ts';
import { ClusterMetrics } from '../src/metrics.ts';
import { freeAddress } from './free-address.ts';

/** Connects a node to the network of one test. */
export type Join = (self: string) => Transport | Promise<Transport>;

const IDS = ['a', 'b', 'c'];
const PATIENT = { timeout: 60_000 };
const shop = { name: 'shop', onProblem: () => {} };

/** A temporary directory, and members in it. Everything is closed after the test. */
export function setUp(joinNetwork: Join): {
  data: string;
  open(self: string, members?: readonly string[], directory?: string): Promise<MemberHandle>;
} {
  const data = mkdtempSync(join(tmpdir(), 'ds-cluster-'));
  const transports = new Map<string, Transport>();
  const clusters: MemberHandle[] = [];
  onTestFinished(async () => {
    await Promise.all(clusters.map((cluster) => cluster.close()));
    await Promise.all([...transports.values()].map((transport) => transport.close()));
    rmSync(data, { recursive: true, force: true });
  });
  return {
    data,
    async open(self, members = IDS, directory = self) {
      const transport = transports.get(self) ?? (await joinNetwork(self));
      transports.set(self, transport);
      const options = {
        ...shop,
        bootstrap: true,
        transport,
        members,
        directory: join(data, directory),
      };
      const cluster = await openCluster(options);
      clusters.push(cluster);
      return cluster;
    },
  };
}

const closeAll = (members: readonly MemberHandle[]) =>
  Promise.all(members.map((one) => one.close()));

export function transportScenarios(newNetwork: () => Join): void {
  it('members replicate the largest value, share locks and export metrics', async () => {
    const { open } = setUp(newNetwork());
    const members = await Promise.all(IDS.map((id) => open(id)));
    const value = new Uint8Array(1_000_000).fill(7);
    for (const member of members) await member.put(member.self, value);
    for (const member of members) {
      expect(Buffer.compare((await member.get('a')) as Uint8Array, value)).toBe(0);
    }
    const [a, b] = members as [MemberHandle, MemberHandle];
    expect(await a.lock('job', () => b.tryLock('job', () => 0))).toEqual({ acquired: false });
    using metrics = new ClusterMetrics(b);
    expect(await metrics.text()).toContain('ds_cluster_voters 3');
  });

  it('a leader that closes while its transport stays connected can be replaced', async () => {
    const { open } = setUp(newNetwork());
    const members = await Promise.all(IDS.map((id) => open(id)));
    await members[0]!.put('colour', 'green');
    const isLeader = (member: MemberHandle): boolean => member.status().role === 'leader';
    const leader = await vi.waitUntil(() => members.find(isLeader), PATIENT);
    const follower = members.find((member) => member !== leader)!;
    const added = await open('d', [...IDS, 'd']);
    await leader.close();
    // Shorter than the timeout of a request to the closed leader.
    await follower.add('d', { signal: AbortSignal.timeout(50_000) });
    await follower.remove(leader.self);
    expect(await added.get('colour')).toBe('green');
    expect(added.members().nodes).toEqual([...IDS, 'd'].filter((id) => id !== leader.self));
  });

  it('empty members join after a forced recovery and after a restore', async () => {
    const { data, open } = setUp(newNetwork());
    const expectRecovery = async (directoryOf: (id: string) => string): Promise<void> => {
      const members = await Promise.all(IDS.map((id) => open(id, IDS, directoryOf(id))));
      await expect.poll(() => members[0]!.members().nodes, PATIENT).toEqual(IDS);
      expect(await members[2]!.get('colour')).toBe('green');
      await closeAll(members);
    };
    const original = await Promise.all(IDS.map((id) => open(id)));
    await original[0]!.put('colour', 'green');
    const file = join(data, 'backup');
    await writeFile(file, original[0]!.backup());
    await closeAll(original);

    await forceNewCluster({ name: 'shop', self: 'a', directory: join(data, 'a') });
    await expectRecovery((id) => (id === 'a' ? id : `forced-${id}`));
    await restoreCluster({
      file,
      name: 'shop',
      self: 'a',
      members: IDS,
      directory: join(data, 'restored-a'),
    });
    await expectRecovery((id) => `restored-${id}`);
  });

  it('a cluster moves from WebSockets to the transport and back', async () => {
    const joinNetwork = newNetwork();
    const addressed: string[] = [];
    const { data, open } = setUp(async (self) =>
      Object.assign(await joinNetwork(self), { setPeer: (id: string) => addressed.push(id) }),
    );
    const members = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
    const key = 'a secret of more than 32 characters';
    const onSockets = (self: string) =>
      openCluster({ ...shop, bootstrap: true, self, members, key, directory: join(data, self) });
    for (const [index, openOne] of [onSockets, open, onSockets].entries()) {
      const opened = await Promise.all(IDS.map((id) => openOne(id)));
      try {
        await opened[index]!.put(`stage/${index}`, index);
        for (const member of opened) expect(await member.entries('stage/')).toHaveLength(index + 1);
      } finally {
        await closeAll(opened);
      }
    }
    expect(addressed).toEqual([]);
  });
}
