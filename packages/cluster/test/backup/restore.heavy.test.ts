/** Backups and restores in a simulated cluster. */
import { scan } from '@ds/kv';
import { describe, expect, it } from 'vitest';
import { backupStores, restoreStores, verifyBackup } from '../../src/admin.ts';
import type { MemberHandle, StoreDefinition } from '../../src/index.ts';
import { storesBeingRestored } from '../../src/stores/control-plane/store-status.ts';
import { checkRequest } from '../../src/stores/definition.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { SimulatedCluster, wipeReplicas } from '../stores/simulated-cluster.ts';
import { collect, contentsOf, textOf } from './contents.ts';

const DEFINITIONS: readonly StoreDefinition[] = [
  { topology: 'single' },
  { topology: 'raft', shards: 3, engine: 'btree' },
  { topology: 'leaderless' },
  { topology: 'single-leader', splitAt: ['k2'] },
  { topology: 'multi-leader' },
  { topology: 'chain', shards: 2, partitionDelimiter: '/' },
  { topology: 'single-leader', mode: 'asynchronous', shards: 2 },
  { topology: 'leaderless', shards: 2, conflicts: 'last-wins' },
  { topology: 'multi-leader', shards: 2, replicas: 2 },
];

/** Includes the keys and values that shards and transactions must escape. */
const RECORDS: Readonly<Record<string, string>> = {
  '\0zero': 'z',
  empty: '',
  intent: '\xf5txn\x01\x01',
  envelope: '\xf5DSSH\x9c\0\xe7',
  ...Object.fromEntries(Array.from({ length: 8 }, (_, i) => [`k${i}/x`, `value ${i}`])),
};

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

async function fill(
  member: MemberHandle,
  name: string,
  definition: StoreDefinition,
): Promise<void> {
  const store = await member.store(name, definition);
  await store.put('deleted', 'gone');
  await store.delete('deleted');
  await Promise.all(Object.entries(RECORDS).map(([k, v]) => store.put(bytes(k), bytes(v))));
}

async function read(member: MemberHandle, name: string): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for await (const { key, value, siblings = [value] } of scan(await member.store(name))) {
    found[textOf(key)] = siblings.map(textOf).sort().join('|');
  }
  return found;
}

const namesOf = async (member: MemberHandle): Promise<string[]> =>
  (await member.stores.list()).map(({ name }) => name).sort();

describe('a backup', () => {
  it('gives a leaderless store more replicas, with a new definition', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    await cluster.run(fill(a, 'old', { topology: 'leaderless', replicas: 2 }));
    const old = { topology: 'leaderless', replicas: 3 } as const;
    const backup = await cluster.run(collect(backupStores(a)));
    const options = { read: () => backup, rename: { old: 'new' }, definitions: { old } };
    await cluster.run(restoreStores(a, options));
    expect(await cluster.run(read(a, 'new'))).toEqual(RECORDS);
    const restored = (await cluster.run(a.stores.list())).find(({ name }) => name === 'new');
    expect(restored?.shards[0]?.members).toHaveLength(3);
  });

  it.each([
    [{ topology: 'leaderless', replicas: 1 }, { replicas: 3 }],
    [{ topology: 'leaderless', replicas: 3 }, { replicas: 2 }],
    [{ topology: 'raft' }, { shards: 2 }],
  ] as const)(
    'keeps the limits and the first definition of %o after %o',
    async (first, changes) => {
      await using cluster = new SimulatedCluster();
      const a = await cluster.member('a');
      const old = await cluster.run(a.store('old', first));
      const largest = new Uint8Array(old.guarantees.maxBatchBytes - 1);
      await cluster.run(old.put('k', largest));
      await cluster.run(a.stores.alter('old', changes));
      const backup = await cluster.run(collect(backupStores(a)));
      await cluster.run(restoreStores(a, { read: () => backup, rename: { old: 'new' } }));
      const restored = await cluster.run(a.store('new', first));
      expect(restored.definition).toMatchObject(changes);
      expect((await cluster.run(restored.get('k')))?.value.length).toBe(largest.length);
      const stores = await cluster.run(a.stores.list());
      expect(new Set(stores.map(({ shards }) => shards[0]!.members.length)).size).toBe(1);
    },
  );

  it('is rejected before anything changes if an index cannot hold its records', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    const store = await cluster.run(a.store('old', { topology: 'single' }));
    const users = Array.from({ length: 100 }, (_, id) => ({
      id,
      email: id % 99,
      note: 'x'.repeat(6 * id),
    }));
    await cluster.run(
      Promise.all(users.map((user) => store.put(`u${user.id}`, JSON.stringify(user)))),
    );
    const backup = await cluster.run(collect(backupStores(a)));
    const restoreWith = (field: string) => {
      const old = {
        topology: 'single',
        indexes: { by: { fields: [field], unique: true } },
      } as const;
      const options = { read: () => backup, rename: { old: 'new' }, definitions: { old } };
      return cluster.run(restoreStores(a, options));
    };
    await expect(restoreWith('email')).rejects.toThrow(/"u0" and "u99" collide/);
    await expect(restoreWith('note')).rejects.toThrow(/index 'by' cannot hold/);
    expect(await cluster.run(namesOf(a))).toEqual(['old']);
    expect((await restoreWith('id')).stores[0]?.records).toBe(100);
  });

  it('omits the expired records that an index would refuse', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    const store = await cluster.run(a.store('old', { topology: 'single' }));
    const ada = JSON.stringify({ email: 'ada' });
    const long = JSON.stringify({ email: 'x'.repeat(600) });
    await cluster.run(store.put('current', ada));
    await cluster.run(store.put('former', ada, { ttlMs: 1_000 }));
    await cluster.run(store.put('long', long, { ttlMs: 1_000 }));
    const backup = await cluster.run(collect(backupStores(a)));
    await cluster.world.runFor(1_000);
    const old = { topology: 'single', indexes: { by: { fields: 'email', unique: true } } } as const;
    const options = { read: () => backup, rename: { old: 'new' }, definitions: { old } };
    expect(await cluster.run(restoreStores(a, options))).toMatchObject({
      backup: { stores: [{ records: 3 }] },
      stores: [{ records: 1 }],
    });
    expect(await cluster.run(read(a, 'new'))).toEqual({ current: ada });
  });

  it.each(DEFINITIONS.map((from, i) => [from, DEFINITIONS[(i + 1) % DEFINITIONS.length]!]))(
    'of %j restores as %j',
    async (from, to) => {
      await using cluster = new SimulatedCluster();
      const [a, b] = [await cluster.member('a'), await cluster.member('b')];
      await cluster.run(fill(a, 'old', from));
      const backup = await cluster.run(collect(backupStores(b)));
      expect(await contentsOf(backup)).toEqual({ old: RECORDS });

      const options = { read: () => backup, rename: { old: 'new' }, definitions: { old: to } };
      const { stores } = await cluster.run(restoreStores(a, options));
      expect(stores).toMatchObject([{ name: 'new', records: 12, merged: 0 }]);
      if (to.topology === 'multi-leader') await cluster.run(b.stores.repair('new'));
      // The followers of an asynchronous store may still be starting.
      await cluster.world.runFor(to.mode === 'asynchronous' ? 5_000 : 500);
      expect(await cluster.run(read(b, 'new'))).toEqual(RECORDS);
      expect(await cluster.run(a.entries(''))).toEqual([]);
    },
  );

  it('transfers pages that exceed a message', async () => {
    await using cluster = new SimulatedCluster({ members: ['a', 'b'] });
    const [a, b] = [await cluster.member('a'), await cluster.member('b')];
    const store = await cluster.run(a.store('s', { topology: 'single' }));
    const value = 'x'.repeat(Math.floor(store.guarantees.maxBatchBytes * 0.7));
    for (const key of ['1', '2', '3']) await cluster.run(store.put(key, value));
    for (const member of [a, b]) {
      const { s } = await contentsOf(await cluster.run(collect(backupStores(member))));
      expect(Object.values(s!).map((each) => each === value)).toEqual([true, true, true]);
    }
  });

  it.each(['multi-leader', 'leaderless'] as const)(
    'of a %s store has the writes of a replica that was cut off, or says that it lacks them',
    async (topology) => {
      await using cluster = new SimulatedCluster();
      const [a, c] = [await cluster.member('a'), await cluster.member('c')];
      const store = await cluster.run(c.store('s', { topology }));
      await cluster.run(store.put('shared', '1'));
      await cluster.world.runFor(5_000);
      cluster.world.partition([['a', 'b'], ['c']]);
      await cluster.run(store.put('apart', '2', { ack: 'one' }));
      const partial = await cluster.run(collect(backupStores(a)));
      expect(await contentsOf(partial)).toEqual({ s: { shared: '1' } });
      const [{ warnings }] = (await verifyBackup(partial)).stores as [never];
      expect(warnings).toEqual([expect.stringContaining("'c' did not answer")]);

      cluster.world.heal();
      await cluster.until(() => [...a.transport.peers()].includes('c'));
      const whole = await cluster.run(collect(backupStores(a)));
      expect(await contentsOf(whole)).toEqual({ s: { shared: '1', apart: '2' } });
    },
  );

  it('fails if the only replicas that answer were wiped', async () => {
    await using cluster = new SimulatedCluster();
    await cluster.run(fill(await cluster.member('a'), 's', { topology: 'multi-leader' }));
    await cluster.world.runFor(3_000);
    cluster.world.crash('c');
    for (const id of ['a', 'b']) wipeReplicas(cluster, id);
    for (const id of ['a', 'b']) cluster.world.restart(id);
    await cluster.world.runFor(5_000);
    const backup = collect(backupStores(await cluster.member('a')));
    await expect(cluster.run(backup)).rejects.toThrow("the replica on 'a' is not filled");
  });

  it('does not wait for a store whose creation is stuck', async () => {
    await using cluster = new SimulatedCluster();
    const [a, c] = [await cluster.member('a'), await cluster.member('c')];
    await cluster.run(fill(a, 's', { topology: 'raft' }));
    const creating = a.store('new', { topology: 'raft', shards: 2 });
    await cluster.until(() => c.stores.localStatus().length > 1);
    cluster.world.crash('c');
    const backup = await cluster.run(collect(backupStores(a)));
    expect(await cluster.run(a.stores.list())).toMatchObject([{ state: 'creating' }, {}]);
    expect((await verifyBackup(backup)).stores).toMatchObject([{ records: 0 }, { records: 12 }]);
    await cluster.run(creating);
  });

  it('fails and names the shard if no replica is up', async () => {
    await using cluster = new SimulatedCluster();
    await cluster.run(fill(await cluster.member('a'), 's', { topology: 'single' }));
    const [store] = await cluster.run((await cluster.member('a')).stores.list());
    const holder = store!.shards[0]!.members[0]!;
    cluster.world.crash(holder);
    const other = await cluster.member(holder === 'a' ? 'b' : 'a');
    await expect(cluster.run(collect(backupStores(other)))).rejects.toThrow("shard 0 of store 's'");
  });
});

describe('a restore', () => {
  it('keeps siblings where it can, and otherwise needs a merge function', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    const carts = await cluster.run(a.store('carts', { topology: 'leaderless' }));
    const replaces = await cluster.run(carts.put('ada', 'empty'));
    for (const item of ['milk', 'eggs']) await cluster.run(carts.put('ada', item, { replaces }));
    const backup = await cluster.run(collect(backupStores(a)));
    const restore = (name: string, topology: StoreDefinition['topology'], more = {}) =>
      cluster.run(
        restoreStores(a, {
          read: () => backup,
          rename: { carts: name },
          definitions: { carts: { topology } },
          ...more,
        }),
      );

    await expect(restore('raft', 'raft')).rejects.toThrow('pass a merge function');
    const broken = { merge: () => 'text' };
    await expect(restore('raft', 'raft', broken)).rejects.toThrow('the result of merge');
    expect(await cluster.run(namesOf(a))).toEqual(['carts']);

    const merge = (values: Uint8Array[]) => bytes(values.map(textOf).join('+'));
    expect((await restore('raft', 'raft', { merge })).stores).toMatchObject([{ merged: 1 }]);
    expect(await cluster.run(read(a, 'raft'))).toEqual({ ada: 'eggs+milk' });
    for (const topology of ['leaderless', 'multi-leader'] as const) {
      await restore(topology, topology);
      expect(await cluster.run(read(a, topology))).toEqual({ ada: 'eggs|milk' });
    }
  });

  it('changes nothing if the backup is damaged or does not fit', async () => {
    await using cluster = new SimulatedCluster({ members: ['a'] });
    const a = await cluster.member('a');
    for (const name of ['first', 'second']) await cluster.run(fill(a, name, { topology: 'raft' }));
    const second = await cluster.run(a.store('second'));
    await cluster.run(second.put('large', new Uint8Array(second.guarantees.maxBatchBytes / 2)));
    const backup = await cluster.run(collect(backupStores(a)));
    const rename = { first: 'one', second: 'two' };
    const attempts = {
      'is truncated': { rename, read: () => backup.slice(0, -1) },
      'it is not empty': { rename: { first: 'one' } },
      'a record has': { rename, definitions: { second: { topology: 'multi-leader' } } },
      'exists with another definition': { definitions: { first: { topology: 'chain' } } },
      'shards must be': { rename, definitions: { second: { topology: 'raft', shards: 0 } } },
      "no store 'third'": { stores: ['third'] },
      'two stores would get this name': { rename: { first: 'one', second: 'one' } },
    } as const;
    for (const [message, options] of Object.entries(attempts)) {
      const restoring = restoreStores(a, { read: () => backup, ...options });
      await expect(cluster.run(restoring)).rejects.toThrow(message);
      expect(await cluster.run(namesOf(a))).toEqual(['first', 'second']);
      expect(await cluster.run(a.entries(''))).toEqual([]);
    }
    expect(await cluster.run(read(a, 'first'))).toEqual(RECORDS);
  });

  it('into an asynchronous store fails if an acknowledged record has vanished', async () => {
    await using cluster = new SimulatedCluster({ members: ['a'] });
    const a = await cluster.member('a');
    await cluster.run(fill(a, 'old', { topology: 'raft' }));
    const backup = await cluster.run(collect(backupStores(a)));
    const definition = { topology: 'single-leader', mode: 'asynchronous' } as const;
    const host = await storeHostOf(a);
    const request = checkRequest('s', definition, undefined);
    const store = await cluster.run(host.store(request, host.closed, { ignoresHold: true }));
    const options = { read: () => backup, rename: { old: 's' } };
    let onWritten = (): void => {};
    const written = new Promise<void>((resolve) => (onWritten = resolve));
    /** The delete stands for a failover. */
    async function* interrupted() {
      yield* backup;
      await written;
      await store.delete('empty');
    }
    let reads = 0;
    const losing = restoreStores(a, {
      ...options,
      read: () => (++reads === 1 ? backup : interrupted()),
      onProgress: ({ phase }) => void (phase === 'writing' && onWritten()),
    });
    await expect(cluster.run(losing)).rejects.toThrow('11 of the 12 restored records');
    await cluster.run(restoreStores(a, options));
    expect(await cluster.run(read(a, 's'))).toEqual(RECORDS);
  });

  it('is reported while unfinished, and continues only from the same backup', async () => {
    await using cluster = new SimulatedCluster({ members: ['a'] });
    const a = await cluster.member('a');
    await cluster.run(fill(a, 's', { topology: 'raft' }));
    const backup = await cluster.run(collect(backupStores(a)));
    const other = await cluster.run(collect(backupStores(a, { stores: ['s'] })));
    await cluster.run(a.stores.drop('s'));
    const unfinished = async () =>
      storesBeingRestored(
        await storeHostOf(a),
        await a.stores.list(),
        new AbortController().signal,
      );

    let reads = 0;
    const failing = () => (++reads === 1 ? backup : backup.slice(0, -1));
    await expect(cluster.run(restoreStores(a, { read: failing }))).rejects.toThrow('truncated');
    expect(await cluster.run(unfinished())).toEqual(['s']);
    await expect(cluster.run(collect(backupStores(a)))).rejects.toThrow('not restored yet');
    await expect(cluster.run(restoreStores(a, { read: () => other }))).rejects.toThrow('not empty');
    await cluster.run(restoreStores(a, { read: () => backup }));
    expect(await cluster.run(unfinished())).toEqual([]);
    expect(await cluster.run(read(a, 's'))).toEqual(RECORDS);
  });
});
