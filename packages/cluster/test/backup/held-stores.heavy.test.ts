/** After a restore with `holdStores`, a store of the backup opens only when it is restored or dropped. */
import { sleep } from '@ds/clock';
import type { NodeEnvironment } from '@ds/sim';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { backupStores, restoreStores } from '../../src/admin.ts';
import { RemoteClient } from '../../src/api/client/remote-client.ts';
import type { ClusterHandle, MemberHandle } from '../../src/index.ts';
import { view } from '../../src/member/transport-view.ts';
import { reportOf } from '../../src/operator/admin/health.ts';
import { restoreClusterFrom } from '../../src/operator/backup/restore-cluster.ts';
import * as storesModule from '../../src/stores/client/client-stores.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { apart, MEMBERS } from '../simulated-member.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import { collect } from './contents.ts';

const RAFT = { topology: 'raft' } as const;
const KEYS = 40;
let backup: Uint8Array[];
/** Also has a store that is named like the object store. */
let namesakes: Uint8Array[];
/** Of the store 'ledger', which has `KEYS` keys. */
let ledger: Uint8Array[];

beforeAll(async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const a = await cluster.member('a');
  await cluster.run((await cluster.run(a.store('accounts', RAFT))).put('ada', '100'));
  await cluster.run((await cluster.run(a.objects('files'))).put('tariff', '5'));
  backup = await cluster.run(collect(backupStores(a)));
  await cluster.run(a.store('files', RAFT));
  namesakes = await cluster.run(collect(backupStores(a)));
});

beforeAll(async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const a = await cluster.member('a');
  const store = await cluster.run(a.store('ledger', RAFT));
  await cluster.run(Promise.all(Array.from({ length: KEYS }, (_, i) => store.put(`k${i}`, 'v'))));
  ledger = await cluster.run(collect(backupStores(a)));
});

function delayed(environment: NodeEnvironment, replication: { delayMs: number }): NodeEnvironment {
  const { clock, transport } = environment;
  const slow = view(transport, (name, decode) => {
    const channel = transport.channel(name, decode);
    if (!/\.\d+\/r/.test(name)) return channel;
    return {
      name,
      send: (peer, message) => channel.send(peer, message),
      onDrain: (listener) => channel.onDrain(listener),
      isClosed: () => channel.isClosed(),
      close: () => channel.close(),
      onMessage: (handle) =>
        channel.onMessage((from, message) => {
          clock.setTimer(replication.delayMs, () => channel.isClosed() || handle(from, message));
        }),
    };
  });
  return { ...environment, transport: slow as NodeEnvironment['transport'] };
}

/** `b` and `c` start empty, and have not copied the state yet. */
async function restored(holdStores = true, from = backup, startsC = true) {
  const cluster = new SimulatedCluster({ members: [] });
  const open = cluster.opener({ members: MEMBERS, bootstrap: false });
  const replication = { delayMs: 0 };
  const startC = () => cluster.world.addNode('c', (given) => open(delayed(given, replication)));
  cluster.world.addNode('b', open);
  if (startsC) startC();
  const b = await cluster.member('b');
  cluster.world.addNode('a', async (environment) => {
    const options = { file: 'backup', name: 'simulated', directory: 'data', members: MEMBERS };
    const { fileSystem, random } = environment;
    await restoreClusterFrom(() => from, fileSystem, { ...options, holdStores }, random);
    return open(environment);
  });
  const { clock } = (await storeHostOf(b)).parts;
  return {
    cluster,
    b,
    startC,
    /** Applies to what the replicas on `c` receive. */
    replication,
    elapse: (ms: number) => cluster.run(sleep(clock, ms)),
    async problems() {
      return (await cluster.run(reportOf(b, clock, new AbortController().signal))).problems;
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

async function clientOf(cluster: SimulatedCluster): Promise<ClusterHandle> {
  cluster.world.addNode('client', ({ clock, random, transport }) => {
    const onProblem = (problem: string) => void cluster.alerts.push(problem);
    const parts = { clock, random, onProblem, storesModule };
    return new RemoteClient({ ...parts, servers: MEMBERS, transport: apart(transport) });
  });
  return cluster.member('client');
}

const countKeys = async (opening: ReturnType<ClusterHandle['store']>) =>
  (await (await opening).range({})).entries.length;
const countObjects = async (member: MemberHandle) =>
  (await (await member.objects('files')).list()).objects.length;

/** A backup whose second reading ends after the stores have been created. */
function failingBackup() {
  let readings = 0;
  return () => ((readings += 1) === 1 ? backup : []);
}

it('every entrance waits, says why, and then finds the data', async () => {
  await using site = await restored();
  const { cluster, b } = site;
  const found: Record<string, number> = {};
  const enter = (name: string, counting: Promise<number>) =>
    counting.then((count) => (found[name] = count));
  const calls = [
    enter('a member creates', countKeys(b.store('accounts', RAFT))),
    enter('a member opens', countKeys(b.store('accounts'))),
    enter('a member builds', countKeys(b.store('accounts', RAFT, { buildIndexes: true }))),
    enter('objects', countObjects(b)),
  ];
  const client = await clientOf(cluster);
  calls.push(enter('a client creates', countKeys(client.store('accounts', RAFT))));
  calls.push(enter('a client opens', countKeys(client.store('accounts'))));

  await site.elapse(15_000);
  await expect(cluster.run(restoreStores(b, { read: failingBackup() }))).rejects.toThrow();
  await site.elapse(2_000);
  expect(found).toEqual({});
  const alerts = cluster.alerts.filter((text) => /^(b: )?(store|objects)\(/.test(text));
  expect(alerts).toHaveLength(calls.length);
  for (const alert of alerts) {
    expect(alert).toContain('has not been restored from the backup yet');
    expect(alert).not.toContain('majority');
  }

  await cluster.run(restoreStores(b, { read: () => backup }));
  expect(await cluster.run(Promise.all(calls))).toEqual(calls.map(() => 1));
  expect(await site.problems()).toEqual([]);
});

/** Reads each key as weakly as the store allows, as soon as it opens. */
async function countAtOnce(member: MemberHandle) {
  const store = await member.store('ledger');
  const reads = Array.from({ length: KEYS }, (_, i) =>
    store.get(`k${i}`, { consistency: 'stale' }),
  );
  return (await Promise.all(reads)).filter((entry) => entry !== undefined).length;
}

/** Reads `ledger`. The fault comes when the replicas exist, before the first record is written. */
function withFault(fault: () => void) {
  let readings = 0;
  return () => {
    if ((readings += 1) === 2) fault();
    return ledger;
  };
}

const TOPOLOGIES = [
  { topology: 'multi-leader' },
  { topology: 'multi-leader', shards: 2 },
  { topology: 'single-leader', mode: 'asynchronous' },
  { topology: 'single-leader' },
  { topology: 'leaderless' },
  { topology: 'chain' },
  { topology: 'raft' },
] as const;

describe.each(TOPOLOGIES)('a hold of %j', (definition) => {
  const options = { read: () => ledger, definitions: { ledger: definition } };

  const restoreWith = (member: MemberHandle, fault: () => void) =>
    restoreStores(member, { ...options, read: withFault(fault) });

  it('ends when a slow replica has the data', async () => {
    await using site = await restored(true, ledger);
    const { cluster, b } = site;
    const c = await cluster.member('c');
    await site.elapse(3_000);
    const counting = countAtOnce(c);
    const { stores } = await cluster.run(restoreWith(b, () => (site.replication.delayMs = 300)));
    expect(stores[0]).not.toHaveProperty('laggingMembers');
    expect(await cluster.run(counting)).toBe(KEYS);
    expect(cluster.alerts.join()).not.toContain('may lack');
  });

  it('ends without a member that stops, and names it in the result', async () => {
    await using site = await restored(true, ledger);
    const { cluster, b } = site;
    await site.elapse(3_000);
    const { stores } = await cluster.run(restoreWith(b, () => cluster.world.crash('c')));
    expect(stores[0]!.laggingMembers).toEqual(['c']);
    expect(await cluster.run(countAtOnce(b))).toBe(KEYS);
    expect(cluster.alerts.join()).toContain("'c' is down or does not catch up");

    cluster.world.restart('c');
    const c = await cluster.member('c');
    await site.elapse(10_000);
    expect(await cluster.run(countAtOnce(c))).toBe(KEYS);
  });

  it('ends without a member that starts later, which never reads a key as absent', async () => {
    await using site = await restored(true, ledger, false);
    const { cluster, b } = site;
    await cluster.run(restoreStores(b, options));
    site.replication.delayMs = 300;
    site.startC();
    const c = await cluster.member('c');
    for (let round = 0; round < 20; round += 1) {
      expect(await cluster.run(countAtOnce(c))).toBe(KEYS);
      await site.elapse(100);
    }
  });
});

it('a replica that is up and receives nothing delays neither the restore nor a program forever', async () => {
  await using site = await restored(true, ledger);
  const { cluster, b } = site;
  await site.elapse(3_000);
  const read = withFault(() => (site.replication.delayMs = 600_000));
  await cluster.run(restoreStores(b, { read, definitions: { ledger: TOPOLOGIES[0] } }));
  expect(cluster.alerts.join()).toContain("'c' is down or does not catch up");
  await cluster.run((await cluster.member('c')).store('ledger'));
});

it('a member that was left out and has caught up opens the store while the others are down', async () => {
  await using site = await restored(true, ledger);
  const { cluster, b } = site;
  await site.elapse(3_000);
  const read = withFault(() => cluster.world.crash('c'));
  await cluster.run(restoreStores(b, { read, definitions: { ledger: TOPOLOGIES[0] } }));
  cluster.world.restart('c');
  const c = await cluster.member('c');
  await site.elapse(10_000);
  for (const id of 'ab') cluster.world.crash(id);
  expect(await cluster.run(countAtOnce(c))).toBe(KEYS);
});

it('status lists the held stores, and only backups that would lack one are refused', async () => {
  await using site = await restored();
  const { cluster, b } = site;
  await cluster.run(b.store('other', RAFT));
  expect(await site.problems()).toEqual([
    expect.stringMatching(/^files: programs wait for it/),
    expect.stringMatching(/^accounts: programs wait for it/),
  ]);

  const backUp = (options: object) => cluster.run(collect(backupStores(b, options)));
  for (const options of [{}, { allowStale: true }, { objects: false }, { stores: ['files'] }]) {
    await expect(backUp(options)).rejects.toThrow('not restored yet');
  }
  await backUp({ stores: ['other'] });
  await cluster.run(collect(b.backup()));
  await cluster.run(restoreStores(b, { read: () => backup, objects: false }));
  await backUp({ objects: false });
});

it('dropping a store gives up its restore, but deleting a partly filled one does not', async () => {
  await using site = await restored();
  const { cluster, b } = site;
  await cluster.run(b.stores.drop('files'));
  expect(await cluster.run(countObjects(b))).toBe(0);

  const options = { read: failingBackup(), objects: false };
  await expect(cluster.run(restoreStores(b, options))).rejects.toThrow();
  await cluster.run(b.stores.drop('accounts'));
  expect(await site.problems()).toEqual([expect.stringMatching(/^accounts: programs wait/)]);
  await cluster.run(b.stores.drop('accounts'));
  expect(await cluster.run(countKeys(b.store('accounts', RAFT)))).toBe(0);
});

it.each(['held', 'restored'])('dropping a %s store keeps its namesake held', async (state) => {
  await using site = await restored(true, namesakes);
  const { cluster, b } = site;
  const options = { read: () => namesakes, objects: false };
  if (state === 'restored') await cluster.run(restoreStores(b, options));
  await cluster.run(b.stores.list());
  expect(await site.problems()).toContainEqual(expect.stringMatching(/^files: .* store first$/));

  await cluster.run(b.stores.drop('files'));
  await expect(cluster.run(b.store('files'))).rejects.toMatchObject({
    code: 'CLUSTER_STORE_NOT_FOUND',
  });
  expect(await site.problems()).toContainEqual(expect.stringMatching(/^files: .* drop it$/));
  await cluster.run(b.stores.drop('files'));
  expect(await cluster.run(countObjects(b))).toBe(0);
});

describe('a restore that has stalled before its first page', () => {
  async function stalled() {
    const site = await restored();
    const { cluster, b } = site;
    let resume!: () => void;
    const resumed = new Promise<void>((resolve) => (resume = resolve));
    let readings = 0;
    async function* read(): AsyncGenerator<Uint8Array> {
      if ((readings += 1) === 2) await resumed;
      yield* backup;
    }
    const failure = restoreStores(b, { read, objects: false }).then(() => 'none', String);
    while (readings < 2) await site.elapse(100);

    function resumeUntilFailure(): Promise<string> {
      resume();
      return cluster.run(failure);
    }
    return { ...site, resumeUntilFailure };
  }

  it.each<[string, (member: MemberHandle) => Promise<unknown>]>([
    ['another has finished', (b) => restoreStores(b, { read: () => backup })],
    ['was given up', (b) => b.stores.drop('accounts').then(() => b.stores.drop('accounts'))],
  ])('overwrites nothing in a store that %s', async (_, release) => {
    await using site = await stalled();
    const { cluster, b } = site;
    await cluster.run(release(b));
    const accounts = await cluster.run(b.store('accounts', RAFT, { encoding: 'text' }));
    await cluster.run(accounts.put('ada', '105'));

    expect(await site.resumeUntilFailure()).toMatch(/overwritten nothing/);
    expect((await cluster.run(accounts.get('ada')))?.value).toBe('105');
  });

  it('leaves a store held that a program has created again after a drop', async () => {
    await using site = await stalled();
    const { cluster, b } = site;
    await cluster.run(b.stores.drop('accounts'));
    const opening = countKeys(b.store('accounts', RAFT));
    await site.elapse(2_000);

    expect(await site.resumeUntilFailure()).not.toBe('none');
    await cluster.run(restoreStores(b, { read: () => backup }));
    expect(await cluster.run(opening)).toBe(1);
  });
});

it('a rejected restore keeps a store that it has created and a program has filled', async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const a = await cluster.member('a');
  const host = await storeHostOf(a);
  const open = host.store.bind(host);
  // Before the restore creates its second store, a program writes to both.
  vi.spyOn(host, 'store').mockImplementation(async (request, signal, options) => {
    if (request.name === 'files' && options?.ignoresHold) {
      for (const name of ['accounts', 'files']) await (await a.store(name, RAFT)).put('k', 'v');
    }
    return open(request, signal, options);
  });

  const restoring = restoreStores(a, { read: () => namesakes, objects: false });
  await expect(cluster.run(restoring)).rejects.toThrow(/'files', because it is not empty/);
  expect(await cluster.run(countKeys(a.store('accounts')))).toBe(1);
});

it('a rejected restore keeps the hold of a store that another has just dropped', async () => {
  await using site = await restored(true, namesakes);
  const { cluster, b } = site;
  const host = await storeHostOf(b);
  const open = host.store.bind(host);
  vi.spyOn(host, 'store').mockImplementation((request, signal, options) =>
    request.name === 'files'
      ? Promise.reject(new Error('no room'))
      : open(request, signal, options),
  );
  // The other restore comes first with each drop, which a second call would take for giving up.
  const drop = b.stores.drop.bind(b.stores);
  vi.spyOn(b.stores, 'drop').mockImplementation((name) => drop(name).then(() => drop(name)));

  const restoring = restoreStores(b, { read: () => namesakes, objects: false });
  await expect(cluster.run(restoring)).rejects.toThrow('no room');
  expect(await cluster.run(b.stores.list())).toEqual([]);
  expect(await site.problems()).toContainEqual(expect.stringMatching(/^accounts: programs wait/));
});

it('a repeated restore names the held stores, and not a finished one to drop', async () => {
  await using site = await restored();
  const { cluster, b } = site;
  const options = { read: () => backup, objects: false };
  await cluster.run(restoreStores(b, options));
  await expect(cluster.run(restoreStores(b, options))).rejects.toThrow(/still held: files\./);
});

it('a store that is dropped after its restore is not held again', async () => {
  await using site = await restored();
  const { cluster, b } = site;
  await cluster.run(restoreStores(b, { read: () => backup }));
  await cluster.run(b.stores.drop('accounts'));
  expect(await cluster.run(countKeys(b.store('accounts', RAFT)))).toBe(0);
});

it('nothing is held without the option', async () => {
  await using site = await restored(false);
  const { cluster, b } = site;
  expect(await cluster.run(countKeys(b.store('accounts', RAFT)))).toBe(0);
  expect(await cluster.run(countObjects(b))).toBe(0);
});
