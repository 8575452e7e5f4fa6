import { RaftClient } from '@ds/raft';
import { type CoordinationCommand, encodeCommand } from '@ds/raft/coordination';
import { expect, it } from 'vitest';
import { nameOf } from '../../src/member/keys/value-format.ts';
import { MemberRestoreTarget } from '../../src/operator/backup/restore-stores-target.ts';
import { storesBeingRestored } from '../../src/stores/control-plane/store-status.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { apart, MEMBERS } from '../simulated-member.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

it('a client cannot administer stores, through the leader or a follower', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  const store = await cluster.run(a.store('s', { topology: 'single-leader' }));
  await cluster.run(store.put('k', 'v'));
  const { id } = (await cluster.run(a.stores.list()))[0]!;
  const { machine } = (await storeHostOf(a)).parts;
  const [lock, { lease }] = [...machine.entries('l\0store/')][0]!;
  const keys = ['sc/store/s', `sc/dropped/${id}`, 'sc/host/a', `sx/${id}/chain/0`, 'so/x', 'away'];
  const commands: CoordinationCommand[] = [
    ...[...keys, lock, 'q\0store/x', `sx/${id}/restoring`].flatMap((key): CoordinationCommand[] => [
      { kind: 'put', key, value: '' },
      {
        kind: 'batch',
        operations: [
          { type: 'delete', key: 'kown' },
          { type: 'delete', key },
        ],
      },
    ]),
    { kind: 'revoke', lease: lease! },
    { kind: 'keep-alive', lease: lease! },
    { kind: 'advance', elapsedMs: 1_000 },
  ];
  for (const server of MEMBERS) {
    cluster.world.addNode(
      `x${server}`,
      ({ transport, clock, random }) =>
        new RaftClient({ servers: [server], transport: apart(transport), clock, random }),
    );
    const node = cluster.world.node<RaftClient>(`x${server}`);
    await cluster.until(() => node.state === 'running');
    const proposals = commands.map((command) => node.handle.propose(encodeCommand(command)));
    expect(await cluster.run(Promise.allSettled(proposals))).toMatchObject(
      commands.map(() => ({ reason: { code: 'RAFT_REFUSED' } })),
    );
  }
  expect(await cluster.run(store.get('k'))).toBeDefined();
});

it("stores and restores take none of the users' keys and locks", async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  const client = await cluster.connect('x');
  const { signal } = new AbortController();
  const definition = { topology: 'single-leader' } as const;
  const plan = { name: 's', definition, maxKeyBytes: 1, maxRecordBytes: 1 };
  await cluster.run(new MemberRestoreTarget(a, signal).begin('digest', [plan]));
  const stores = await cluster.run(a.stores.list());
  expect(await cluster.run(client.entries(''))).toEqual([]);

  const { machine } = (await storeHostOf(a)).parts;
  const locks = Array.from(machine.entries('l'), ([key]) => nameOf(key));
  expect(locks).toHaveLength(1);
  const { id } = stores[0]!;
  for (const user of [a, client]) {
    await expect(user.lock(locks[0]!, () => {})).rejects.toThrow('without a NUL');
    const locked = user.lock(`ds.store/${id}.0/r`, async (fence) => {
      await user.put(`ds/restoring/${id}`, 1, { fence });
      await user.delete(`ds/restoring/${id}`);
    });
    await cluster.run(locked);
  }
  expect(await cluster.run(storesBeingRestored(await storeHostOf(a), stores, signal))).toEqual([
    's',
  ]);
});
