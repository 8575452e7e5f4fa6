/** Creating, opening and using stores. */
import { describe, expect, it } from 'vitest';
import type { StoreDefinition, StoreHandle, StoreTopology } from '../../src/index.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const TOPOLOGIES: readonly StoreTopology[] = [
  ...(['single', 'raft', 'single-leader'] as const),
  ...(['chain', 'multi-leader', 'leaderless'] as const),
];
const TEXT = { encoding: 'text' } as const;
const JSON_VALUES = { encoding: 'json' } as const;

describe('a definition', () => {
  it('is created once by members that ask concurrently, and a conflicting one changes nothing', async () => {
    await using cluster = new SimulatedCluster();
    const members = [await cluster.member('a'), await cluster.member('b')];
    const client = await cluster.connect('x');
    const definition = { topology: 'raft', shards: 2 } as const;
    const all = [...members, client];
    const handles = await cluster.run(
      Promise.all(all.map((one) => one.store('s', definition, TEXT))),
    );
    await cluster.run(handles[0]!.put('k', 'v'));
    expect((await cluster.run(handles[2]!.get('k')))?.value).toBe('v');
    const before = await cluster.run(members[0]!.stores.list());
    expect(before).toMatchObject([{ name: 's', state: 'ready', definition: { replicas: 3 } }]);
    for (const one of all) {
      await expect(cluster.run(one.store('s', { topology: 'chain' }))).rejects.toMatchObject({
        code: 'CLUSTER_STORE_CONFLICT',
        message: expect.stringContaining('topology is "raft", not "chain"; shards is 2, not 1'),
      });
      await expect(cluster.run(one.store('t'))).rejects.toMatchObject({
        code: 'CLUSTER_STORE_NOT_FOUND',
      });
      const unknown = { topology: 'leaderless', conflicts: { merge: 'sum' } } as const;
      await expect(cluster.run(one.store('t', unknown))).rejects.toThrow("merge function 'sum'");
      await cluster.run(one.store('s', handles[0]!.definition));
    }
    expect(await cluster.run(members[1]!.stores.list())).toEqual(before);
  });

  it('runs on one node, and gains its replicas when members are added', async () => {
    await using cluster = new SimulatedCluster({ members: ['a'] });
    const a = await cluster.member('a');
    for (const topology of TOPOLOGIES) {
      const store = await cluster.run(a.store(topology, { topology, shards: 2 }, TEXT));
      await cluster.run(store.put('k', topology));
    }
    await cluster.add('b', a);
    const c = await cluster.add('c', a);
    await cluster.run(a.stores.settle());
    const { stores } = await cluster.run(c.stores.status());
    for (const { name, shards, problems } of stores) {
      const isAlone = name === 'single';
      expect(shards.map(({ members }) => members.length)).toEqual(isAlone ? [1, 1] : [3, 3]);
      expect(problems).toEqual([]);
      const store = await cluster.run(c.store(name, undefined, TEXT));
      expect((await cluster.run(store.get('k')))?.value).toBe(name);
    }
  });

  it('is created without a member that fails meanwhile', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    await cluster.run(a.stores.settle());
    cluster.world.pause('c');
    const store = await cluster.run(a.store('s', { topology: 'raft' }, TEXT));
    await cluster.run(store.put('k', 'v'));
    cluster.world.resume('c');
    await cluster.world.runFor(3_000);
    await cluster.run(a.stores.settle());
    expect((await cluster.run(a.stores.list()))[0]!.shards[0]!.members).toHaveLength(3);
  });
});

describe.each(['leaderless', 'multi-leader'] as const)('a %s store', (topology) => {
  it('replaces values by plain puts, also concurrent ones of one process', async () => {
    await using cluster = new SimulatedCluster();
    for (const one of [await cluster.member('a'), await cluster.connect('x')]) {
      const store = await cluster.run(one.store('s', { topology }, TEXT));
      for (let i = 0; i < 70; i += 1) await cluster.run(store.put('k', `${i}`));
      await cluster.run(Promise.all(Array.from({ length: 70 }, (_, i) => store.put('k', `c${i}`))));
      const entry = await cluster.run(store.get('k'));
      expect([entry?.value, entry?.siblings]).toEqual(['c69', undefined]);
      await cluster.world.runFor(1_000);
    }
  });

  it('keeps puts on both sides of a partition as siblings', async () => {
    await using cluster = new SimulatedCluster();
    const open = async (id: string) =>
      cluster.run((await cluster.member(id)).store('s', { topology }, TEXT));
    const [a, b] = [await open('a'), await open('b')];
    await cluster.run(a.put('k', 'old'));
    await cluster.world.runFor(1_000);
    cluster.world.partition([['a'], ['b', 'c']]);
    await cluster.run(Promise.all([a.put('k', 'left', { ack: 'one' }), b.put('k', 'right')]));
    cluster.world.heal();
    await cluster.world.runFor(15_000);
    expect((await cluster.run(b.get('k')))?.siblings?.toSorted()).toEqual(['left', 'right']);
  });

  it.each([1, 3])('with %i shards serves and restarts without any voter', async (shards) => {
    const members = ['a', 'b', 'c', 'd', 'e', 'f'];
    const [voters, holders] = [members.slice(0, 3), members.slice(3)];
    await using cluster = new SimulatedCluster({
      members,
      options: () => ({ nonVoters: holders }),
    });
    const { world } = cluster;
    const a = await cluster.member('a');
    await cluster.until(() => a.status().raft.members.length === 6);
    expect(a.members().nodes).toEqual(voters);
    for (const id of voters) await cluster.run(a.stores.drain(id));
    const definition: StoreDefinition = { topology, shards };
    const before = await cluster.run((await cluster.member('d')).store('s', definition, TEXT));
    await world.runFor(1_000);
    for (const id of voters) world.crash(id);
    await world.runFor(5_000);
    await cluster.run(before.put('first', '1'));
    await world.runFor(1_000);
    for (const id of holders) world.crash(id);
    for (const id of holders) world.restart(id);
    const after = await cluster.run((await cluster.member('e')).store('s', definition, TEXT));
    await cluster.run(after.put('second', '2'));
    await world.runFor(5_000);
    const remote = await cluster.run(
      (await cluster.connect('x', members)).store('s', undefined, TEXT),
    );
    expect((await cluster.run(remote.range())).entries.map(({ value }) => value)).toEqual([
      '1',
      '2',
    ]);
  });
});

describe('transactions', () => {
  it.each<StoreDefinition>([
    { topology: 'raft', shards: 3 },
    { topology: 'single-leader', shards: 2 },
    { topology: 'chain' },
  ])('and plain writes lose no update to each other on %j', async (definition) => {
    await using cluster = new SimulatedCluster();
    const processes = [await cluster.member('a'), await cluster.connect('x')];
    const [member, client] = (await cluster.run(
      Promise.all(processes.map((one) => one.store('s', definition, JSON_VALUES))),
    )) as [StoreHandle<number>, StoreHandle<number>];
    const keys = ['p', 'q', 'r', 's'];
    for (const key of keys) await cluster.run(client.put(key, 0));
    const transact = async (): Promise<void> => {
      for (let i = 0; i < 10; i += 1) {
        await member.transaction(async (tx) => {
          for (const { key, value } of await tx.range()) await tx.put(key, value + 1);
        });
      }
    };
    const increment = async (key: string): Promise<void> => {
      for (let done = 0; done < 10;) {
        const { value, version } = (await client.get(key))!;
        await client.put(key, value + 1, { if: { version } }).then(
          () => (done += 1),
          (error) => expect(error.code).toBe('KV_CONFLICT'),
        );
      }
    };
    await cluster.run(Promise.all([transact(), ...keys.map(increment)]));
    await cluster.run(client.delete('s'));
    const { entries } = await cluster.run(client.range());
    expect(entries.map(({ key, value }) => `${key}=${value}`)).toEqual(['p=20', 'q=20', 'r=20']);
    expect(await cluster.run(member.transaction((tx) => tx.get('s')))).toBeUndefined();
  });

  it('leave values that resemble their own records intact, and reserve their keys', async () => {
    await using cluster = new SimulatedCluster({ members: ['a'] });
    const a = await cluster.member('a');
    const store = await cluster.run(a.store('s', { topology: 'raft' }));
    const value = Uint8Array.of(0xf5, 0x74, 0x78, 0x6e, 1, 1);
    await cluster.run(store.put('k', value));
    expect((await cluster.run(store.get('k')))?.value).toEqual(value);
    expect(await cluster.run(store.transaction((tx) => tx.get('k')))).toEqual(value);
    await expect(store.put('\0txn/on', '')).rejects.toThrow('reserved for transactions');
    await expect(a.store('t', TEXT as never)).rejects.toThrow('belongs in the third argument');
    const weak = await cluster.run(a.store('t', { topology: 'leaderless' }));
    await expect(weak.transaction(() => {})).rejects.toMatchObject({ code: 'TXN_UNSUPPORTED' });
  });
});

describe('a member', () => {
  it('with the disk of another installation serves and changes no store', async () => {
    await using staging = new SimulatedCluster({ world: { seed: 2 } });
    await using cluster = new SimulatedCluster();
    for (const [one, value] of [
      [staging, 'staging'],
      [cluster, 'production'],
    ] as const) {
      const c = await one.member('c');
      await one.run((await one.run(c.store('s', { topology: 'multi-leader' }))).put('k', value));
      await one.world.runFor(5_000);
    }
    cluster.world.node('c').disk.mount(staging.world.node('c').disk.copy());
    cluster.world.restart('c');
    const c = await cluster.member('c');
    await expect(cluster.run(c.store('s', { topology: 'multi-leader' }))).rejects.toMatchObject({
      code: 'CLUSTER_FOREIGN_DISK',
    });
    expect(c.stores.localStatus()).toEqual([]);
    const store = await cluster.run(
      (await cluster.connect('x', ['c', 'a'])).store('s', undefined, TEXT),
    );
    expect(await cluster.run(store.get('k'))).toMatchObject({ value: 'production' });
  });

  it('without the merge function holds no replica, and uses the store through the others', async () => {
    const max = (x: Uint8Array, y: Uint8Array): Uint8Array => (x[0]! > y[0]! ? x : y);
    const options = (self: string) => (self === 'c' ? {} : { merges: { max } });
    await using cluster = new SimulatedCluster({ options });
    const c = await cluster.member('c');
    const definition = { topology: 'multi-leader', conflicts: { merge: 'max' } } as const;
    const store = await cluster.run(c.store('s', definition, TEXT));
    for (const value of ['2', '7', '4']) await cluster.run(store.put('k', value));
    expect((await cluster.run(store.get('k')))?.value).toBe('7');
    expect(c.stores.localStatus()).toEqual([]);
  });

  it('opens its stores from a quorum if its copy of the catalog is damaged', async () => {
    await using cluster = new SimulatedCluster();
    const store = await cluster.run((await cluster.member('a')).store('s', { topology: 'raft' }));
    await cluster.run(store.put('k', 'v'));
    cluster.world.crash('a');
    cluster.world.node('a').disk.flipBit({ path: 'data/stores/catalog', position: 30, bit: 1 });
    cluster.world.restart('a');
    const reopened = await cluster.run((await cluster.member('a')).store('s', undefined, TEXT));
    expect((await cluster.run(reopened.get('k')))?.value).toBe('v');
    expect(cluster.alerts.join()).toContain('fails its checksum');
  });
});
