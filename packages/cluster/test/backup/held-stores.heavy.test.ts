/** Programs can use a store of a backup only when it is restored or dropped. */
import { sleep } from '@ds/clock';
import type { NodeEnvironment } from '@ds/sim';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { backupStores, restoreStores } from '../../src/admin.ts';
import { RemoteClient } from '../../src/api/client/remote-client.ts';
import type { ClusterHandle, MemberHandle, StoreHandle } from '../../src/index.ts';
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
async function restored(from = backup, startsC = true) {
  const cluster = new SimulatedCluster({ members: [] });
  const open = cluster.opener({ members: MEMBERS, bootstrap: false });
  const replication = { delayMs: 0 };
  const startC = () => cluster.world.addNode('c', (given) => open(delayed(given, replication)));
  cluster.world.addNode('b', open);
  if (startsC) startC();
  const b = await cluster.member('b');
  cluster.world.addNode('a', async (environment) => {
    const options = { file: 'backup', name: 'simulated', directory: 'data', members: MEMBERS };
    await restoreClusterFrom(() => from, environment.fileSystem, options, environment);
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

const countKeys = async (opening: Promise<StoreHandle<Uint8Array, Uint8Array>>) =>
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
    await using site = await restored(ledger);
    const { cluster, b } = site;
    const c = await cluster.member('c');
    await site.elapse(3_000);
    const counting = countAtOnce(c);
    await cluster.run(restoreWith(b, () => (site.replication.delayMs = 300)));
    expect(await cluster.run(counting)).toBe(KEYS);
  });

  it('lets a member that stops meanwhile read no key as absent when it returns', async () => {
    await using site = await restored(ledger);
    const { cluster, b } = site;
    await site.elapse(3_000);
    let hasEnded = false;
    const restoring = restoreWith(b, () => cluster.world.crash('c')).then(() => (hasEnded = true));
    await site.elapse(45_000);
    // Only where one replica answers a read does the restore wait.
    const waits = definition.topology === 'multi-leader' || 'mode' in definition;
    expect(hasEnded).toBe(!waits);
    expect(/waits until shard \d on 'c'/.test(cluster.alerts.join())).toBe(waits);

    site.replication.delayMs = 300;
    cluster.world.restart('c');
    const store = await cluster.run((await cluster.member('c')).store('ledger'));
    const reads = Array.from({ length: KEYS }, (_, i) => store.get(`k${i}`));
    expect(await cluster.run(Promise.all(reads))).not.toContain(undefined);
    await cluster.run(restoring);
  });

  it('ends without a member that starts later, which never reads a key as absent', async () => {
    await using site = await restored(ledger, false);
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

it('a restore that waits for a member ends when that member is removed', async () => {
  await using site = await restored(ledger);
  const { cluster, b } = site;
  await site.elapse(3_000);
  const read = withFault(() => cluster.world.crash('c'));
  const restoring = restoreStores(b, { read, definitions: { ledger: TOPOLOGIES[0] } });
  await site.elapse(15_000);
  await cluster.run(Promise.all([b.remove('c'), restoring]));
  expect(await cluster.run(countAtOnce(b))).toBe(KEYS);
});

it('a member that the restore has waited for opens the store while the others are down', async () => {
  await using site = await restored(ledger);
  const { cluster, b } = site;
  await site.elapse(3_000);
  const read = withFault(() => cluster.world.crash('c'));
  const restoring = restoreStores(b, { read, definitions: { ledger: TOPOLOGIES[0] } });
  await site.elapse(5_000);
  cluster.world.restart('c');
  const c = await cluster.member('c');
  await cluster.run(restoring);
  await site.elapse(1_000);
  for (const id of 'ab') cluster.world.crash(id);
  expect(await cluster.run(countAtOnce(c))).toBe(KEYS);
});

/** Starts a restore, and resolves when it is about to write its first page. */
async function paused(cluster: SimulatedCluster, member: MemberHandle, from: Uint8Array[]) {
  let resume: (() => void) | undefined;
  let readings = 0;
  async function* read(): AsyncGenerator<Uint8Array> {
    if ((readings += 1) === 2) await new Promise<void>((resolve) => (resume = resolve));
    yield* from;
  }
  const outcome = restoreStores(member, { read }).then(() => 'restored', String);
  await cluster.until(() => resume !== undefined);
  return {
    finish(): Promise<string> {
      resume!();
      return cluster.run(outcome);
    },
  };
}

function gate() {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

describe('a restore into a running cluster', () => {
  it('holds the stores that it creates', async () => {
    await using cluster = new SimulatedCluster();
    const [a, b] = [await cluster.member('a'), await cluster.member('b')];
    const restore = await paused(cluster, a, backup);
    const counts = [countKeys(b.store('accounts', RAFT)), countObjects(b)];
    await cluster.world.runFor(3_000);
    expect(await restore.finish()).toBe('restored');
    expect(await cluster.run(Promise.all(counts))).toEqual([1, 1]);
  });

  it.each([RAFT, { topology: 'multi-leader' }, { topology: 'single-leader' }] as const)(
    'keeps the open handles of %j from the store until it is complete',
    async (definition) => {
      await using cluster = new SimulatedCluster();
      const [a, b] = [await cluster.member('a'), await cluster.member('b')];
      const open = (handle: ClusterHandle) =>
        cluster.run(handle.store('accounts', definition, { encoding: 'text' }));
      const [own, remote] = [await open(b), await open(await clientOf(cluster))];
      const files = await cluster.run(b.objects('files'));
      const restore = await paused(cluster, a, backup);

      const reads = [
        own.get('ada').then((entry) => entry?.value),
        own.range().then(({ entries }) => entries[0]?.value),
        files.get('tariff').then((file) => file?.text()),
      ];
      if (definition === RAFT) reads.push(own.transaction((tx) => tx.get('ada')));
      const refused = { code: 'KV_UNAVAILABLE' };
      await expect(cluster.run(own.put('ada', '5', { timeoutMs: 500 }))).rejects.toMatchObject(
        refused,
      );
      await expect(cluster.run(remote.get('ada'))).rejects.toMatchObject(refused);
      await expect(cluster.run(remote.put('ada', '5'))).rejects.toMatchObject(refused);

      expect(await restore.finish()).toBe('restored');
      reads.push(remote.get('ada').then((entry) => entry?.value));
      const values = await cluster.run(Promise.all(reads));
      expect(values).toEqual(reads.map((_, at) => (at === 2 ? '5' : '100')));
    },
  );

  it.each([RAFT, { topology: 'chain' }] as const)(
    'fails a transaction of %j that began before the hold, or whose timeoutMs has passed',
    async (definition) => {
      await using cluster = new SimulatedCluster();
      const [a, b] = [await cluster.member('a'), await cluster.member('b')];
      const store = await cluster.run(b.store('accounts', definition, { encoding: 'json' }));
      await cluster.run(store.put('busy', 0));
      const [conflict, hold] = [gate(), gate()];
      // Its second attempt may lock the key that the restore must write.
      const booking = store.transaction(async (tx) => {
        const balance = Number((await tx.get('ada')) ?? 0);
        await ((await tx.get('busy')) === undefined ? hold : conflict).opened;
        await tx.put('ada', balance + 5);
      });
      const booked = booking.catch((error: unknown) => error);
      await cluster.world.runFor(500);
      await cluster.run(store.delete('busy'));
      conflict.open();
      await cluster.world.runFor(500);
      const restore = await paused(cluster, a, backup);
      await cluster.world.runFor(500);
      hold.open();
      expect(await cluster.run(booked)).toMatchObject({ code: 'TXN_UNAVAILABLE' });

      const body = vi.fn();
      await expect(cluster.run(store.transaction(body, { timeoutMs: 500 }))).rejects.toMatchObject({
        code: 'TXN_UNAVAILABLE',
      });
      expect(body).not.toHaveBeenCalled();

      const later = store.transaction((tx) => tx.get('ada'));
      expect(await restore.finish()).toBe('restored');
      expect(await cluster.run(later)).toBe(100);
    },
  );

  it('that was dropped writes nothing into the restore of another backup', async () => {
    await using cluster = new SimulatedCluster({ members: ['a'] });
    const a = await cluster.member('a');
    await cluster.run((await cluster.run(a.store('ledger', RAFT))).put('later', 'v'));
    const later = await cluster.run(collect(a.backup()));
    await cluster.run(a.stores.drop('ledger'));

    const first = await paused(cluster, a, ledger);
    await cluster.run(a.stores.drop('ledger'));
    const second = await paused(cluster, a, later);
    expect(await first.finish()).toMatch(/overwritten nothing/);
    expect(await second.finish()).toBe('restored');
    expect(await cluster.run(countKeys(a.store('ledger')))).toBe(1);
  });

  it('writes no object into the restore of another backup', async () => {
    await using cluster = new SimulatedCluster({ members: ['a'] });
    const a = await cluster.member('a');
    const files = await cluster.run(a.objects('files'));
    const backUp = async (key: string) => {
      await cluster.run(files.put(key, 'content'));
      const chunks = await cluster.run(collect(a.backup()));
      await cluster.run(files.delete(key));
      return chunks;
    };
    const [monday, tuesday] = [await backUp('monday'), await backUp('tuesday')];

    const [first, second] = [await paused(cluster, a, monday), await paused(cluster, a, tuesday)];
    expect(await first.finish()).toMatch(/overwritten nothing/);
    expect(await second.finish()).toBe('restored');
    expect((await cluster.run(files.list())).objects).toMatchObject([{ key: 'tuesday' }]);
  });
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
  await expect(cluster.run(collect(b.backup()))).rejects.toThrow('not restored yet');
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
  await using site = await restored(namesakes);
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

it('a restore gives way to a write that came just before its hold, and leaves nothing held', async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const a = await cluster.member('a');
  const files = await cluster.run(a.store('files', RAFT));
  const { holds } = await storeHostOf(a);
  const add = holds.add.bind(holds);
  vi.spyOn(holds, 'add').mockImplementation(async (...given) => {
    await files.put('k', 'v');
    await add(...given);
  });

  const restoring = restoreStores(a, { read: () => namesakes, objects: false });
  await expect(cluster.run(restoring)).rejects.toThrow(/'files', because it is not empty/);
  expect(holds.list()).toEqual([]);
  expect(await cluster.run(a.stores.list())).toMatchObject([{ name: 'files' }]);
  expect(await cluster.run(countKeys(a.store('files')))).toBe(1);
});

it('a rejected restore keeps the hold of a store that another has just dropped', async () => {
  await using site = await restored(namesakes);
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
