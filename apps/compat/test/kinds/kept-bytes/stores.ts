/** The calls of stores, logs and transports that keep bytes. */
import { openBroker } from '@ds/broker';
import { sleep } from '@ds/clock';
import { openSimulatedMember } from '@ds/cluster/sim';
import { openJournal } from '@ds/journal';
import { type Kv, openKv } from '@ds/kv';
import { openDirectoryObjects } from '@ds/objects';
import { backupRaftMember, openRaftMember, restoreRaftBackup } from '@ds/raft';
import { openChain, openLeaderless, openMultiLeader, openSingleLeader } from '@ds/replication';
import { openSharded } from '@ds/shard';
import { type KeyValueStore, openTables, table, typedStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openHashStore } from '@ds/storage-hash';
import { openLsmStore } from '@ds/storage-lsm';
import { openTransactions, type Transactions } from '@ds/txn';
import type { Host } from '../../short-lives/lives.ts';
import type { Keeper, Keepers } from './keeper.ts';

/** Short and long bytes are copied by different code. */
const VALUES = ['paid', 'x'.repeat(5_000)];

const kvOf = async ({ own, store, clock, random }: Host, name?: string) =>
  own(await openKv({ store: await store(name), clock, random }));

const journalOf = async ({ own, store, clock }: Host) =>
  own(await openJournal({ store: await store(), clock }));

async function memberOf({ own, join, disk: { fileSystem }, clock, random }: Host) {
  const node = { self: 'a', transport: join('a'), fileSystem, clock, random };
  return own(await openSimulatedMember(node, { members: ['a'], bootstrap: true }));
}

const replicaOf = async ({ join, store, clock, random }: Host) => ({
  transport: join('a'),
  store: await store(),
  cluster: 'shop',
  clock,
  random,
});

type Engine = KeyValueStore & Partial<Pick<Awaited<ReturnType<typeof openLsmStore>>, 'transact'>>;

function engineRows(name: string, open: (host: Host) => Promise<Engine>): Keepers {
  return {
    [`${name}: write and transact`]: async (host, lend) => {
      const store = host.own(await open(host));
      for (const [at, value] of VALUES.entries()) {
        await store.write([{ type: 'put', key: lend(`a${at}`), value: lend(value) }]);
        await store.transact?.((tx) => tx.put(lend(`b${at}`), lend(value)));
      }
      await store.write([{ type: 'deleteRange', gte: lend('a1'), lt: lend('a2') }]);
      return () => [...store.range()];
    },
    [`${name}: a range that has begun`]: async (host, lend) => {
      const store = host.own(await open(host));
      const keys = ['a1', 'a2', 'b1'].map((key) => Buffer.from(key));
      await store.write(keys.map((key) => ({ type: 'put', key, value: key })));
      const scans = [
        { prefix: lend('a') },
        { lt: lend('b') },
        { gte: lend('a2'), reverse: true },
      ].map((bounds) => store.range(bounds)[Symbol.iterator]());
      for (const scan of scans) scan.next();
      return () => scans.map((scan) => [...Iterator.from(scan)]);
    },
  };
}

function kvRow(open: (host: Host) => Promise<Kv>): Keeper {
  return async (host, lend) => {
    const kv = host.own(await open(host));
    await kv.put(lend('a'), lend(VALUES[0]!));
    await kv.batch([{ type: 'put', key: lend('b'), value: lend(VALUES[1]!) }]);
    const changes = kv.guarantees.watch ? kv.watch(lend('c'))[Symbol.asyncIterator]() : undefined;
    host.own({ close: () => changes?.return?.() });
    while (changes && (await changes.next()).value.type !== 'current');

    return async () => {
      await kv.put('c', 'new');
      const { entries } = await kv.range({});
      const changed = (await changes?.next())?.value.key;
      return [entries.map(({ key, value }) => [key, value]), changed];
    };
  };
}

function transactionRow(open: (host: Host) => Promise<Transactions<'bytes'>>): Keeper {
  return async (host, lend) => {
    const db = host.own(await open(host));
    for (const [at, value] of VALUES.entries()) {
      await db.run((tx) => tx.put(lend(`a${at}`), lend(value)));
    }
    return () => db.run((tx) => tx.range({}));
  };
}

export const STORES: Keepers = {
  ...engineRows('MemoryStore', ({ store }) => store()),
  ...engineRows('LsmStore', ({ disk }) => openLsmStore(disk)),
  ...engineRows('BtreeStore', ({ disk }) => openBtreeStore(disk)),
  ...engineRows('HashStore', ({ disk }) => openHashStore(disk)),
  'put of a table': async ({ own, disk, clock }, lend) => {
    const store = typedStore(await openBtreeStore(disk), { encoding: 'msgpack' });
    const tables = { files: table<{ id: number; body: Uint8Array }>({ key: 'id' }) };
    const { files } = own(await openTables(store, { tables, clock }));
    for (const [id, value] of VALUES.entries()) await files.put({ id, body: lend(value) });
    return () => files.find();
  },
  'BtreeStore.bulkLoad': async ({ own, disk }, lend) => {
    const store = own(await openBtreeStore(disk));
    await store.bulkLoad(VALUES.map((value, at) => ({ key: lend(`a${at}`), value: lend(value) })));
    return () => [...store.range()];
  },
  'TypedStore.put': async ({ store }, lend) => {
    const db = typedStore(await store(), { encoding: 'bytes' });
    await db.put(['file', lend('a')], lend('paid'));
    return () => [...db.range()];
  },
  'File.write, in memory': ({ disk: { fileSystem } }, lend) => {
    const file = fileSystem.open('note', { mode: 'create' });
    file.write(0, lend('paid'));
    return () => {
      const content = new Uint8Array(4);
      file.read(0, content);
      return content;
    };
  },

  'a single-node Kv': kvRow(kvOf),
  'a single leader': kvRow(async (host) =>
    openSingleLeader({ ...(await replicaOf(host)), bootstrap: true, replicas: ['a'], leader: 'a' }),
  ),
  'several leaders': kvRow(async (host) =>
    openMultiLeader({ ...(await replicaOf(host)), neighbors: [] }),
  ),
  'a leaderless store': kvRow(async (host) => {
    const options = { bootstrap: true, view: { epoch: 1, nodes: ['a'] }, replicas: 1 };
    return openLeaderless({ ...(await replicaOf(host)), ...options });
  }),
  'a chain': kvRow(async (host) => {
    const authority = await kvOf(host, 'authority');
    return openChain({ ...(await replicaOf(host)), authority, nodes: ['a'] });
  }),
  'a sharded store': kvRow(async (host) => {
    const shards = { a: await kvOf(host, 'a'), b: await kvOf(host, 'b') };
    const { clock, random } = host;
    return openSharded({ name: 'shop', map: shards.a, shards, splitAt: ['b'], clock, random });
  }),
  'a Raft store': kvRow(async (host) => (await memberOf(host)).store('shop', { topology: 'raft' })),
  'the keys of a cluster': async (host, lend) => {
    const member = await memberOf(host);
    await member.put('a', lend('paid'));
    return () => member.get('a');
  },
  'transactions on a store': transactionRow(async ({ store, clock, random }) =>
    openTransactions({ store: await store(), clock, random }),
  ),
  'transactions on a Kv': transactionRow(async (host) =>
    openTransactions({ kv: await kvOf(host), clock: host.clock, random: host.random }),
  ),

  'Journal.append': async (host, lend) => {
    const journal = await journalOf(host);
    const records = VALUES.map((value) => ({ type: 'file', data: lend(value) }));
    await journal.append([{ stream: 'log', records }]);
    return async () => (await Array.fromAsync(journal.read())).flat().map(({ data }) => data);
  },
  'Topic.publish': async (host, lend) => {
    const { own, clock, random } = host;
    const broker = own(await openBroker({ journal: await journalOf(host), clock, random }));
    const topic = await broker.topic('files', { partitions: 1 });
    await topic.publish({ value: lend('paid') });
    return async () => (await Array.fromAsync(topic.read(0))).flat().map(({ value }) => value);
  },
  'ObjectStore.put': async ({ own, disk }, lend) => {
    const objects = own(await openDirectoryObjects(disk));
    await objects.put('file', VALUES.map(lend));
    return async () => (await objects.get('file'))!.text();
  },
  restoreRaftBackup: async ({ own, join, disk: { fileSystem }, clock, random }, lend) => {
    const node = { members: ['a'], fileSystem, clock, random };
    const group = { ...node, transport: join('a'), openStore: openLsmStore };
    const open = (directory: string, bootstrap: boolean) =>
      openRaftMember({
        ...{ ...group, directory, bootstrap },
        execute: (store, values: string[]) => store.put('values', values),
      });
    const original = await open('original', true);
    await original.propose(VALUES);
    const backup = (await Array.fromAsync(backupRaftMember(original))).map(lend);
    await original.close();
    await restoreRaftBackup({ ...node, self: 'a', directory: 'restored', read: () => backup });
    return async () => own(await open('restored', false)).query('values');
  },
  'Channel.send': ({ join, clock }, lend) => {
    const received: unknown[] = [];
    const [sender, receiver] = ['a', 'b'].map((id) => join(id).channel('files', (plain) => plain));
    receiver!.onMessage((_, message) => void received.push(message));
    sender!.send('b', { file: lend('paid') });
    return () => sleep(clock, 10).then(() => received[0]);
  },
};
