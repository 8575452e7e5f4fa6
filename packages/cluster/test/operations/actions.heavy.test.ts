/** What single actions of an operator do to a connected service, and what they report. See grants-scenario.ts for their mixtures. */
import { saga } from '@ds/saga';
import { expect, it, vi } from 'vitest';
import { tokensOf } from '../../src/admin.ts';
import { collection, openCollections } from '../../src/index.ts';
import { accessControls } from '../../src/member/access/access-control.ts';
import { browse } from '../../src/operator/admin/store-browser.ts';
import { explain } from '../../src/operator/cli/exit-codes.ts';
import { openCache, openQueue, openSagas } from '../../src/services.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import { codesOf, connectLimited, LEASE_MS } from './limited-client.ts';

const JSON_VALUES = { encoding: 'json' } as const;

async function open(grants: readonly string[]) {
  const cluster = new SimulatedCluster({ members: ['a'] });
  const member = await cluster.member('a');
  const client = await connectLimited(cluster, member, 'service', grants);
  const failure = (call: Promise<unknown>): Promise<unknown> =>
    cluster.run(call.then(() => 'no error').catch((error) => error));
  const close = () => cluster[Symbol.asyncDispose]();
  return {
    cluster,
    member,
    client,
    failure,
    tokens: tokensOf(member),
    [Symbol.asyncDispose]: close,
  };
}

it('a refused call keeps the code of its layer, and has the denial as its last cause', async () => {
  await using site = await open(['read:store:raft', 'read:store:chain']);
  const { cluster, member, client, failure } = site;
  for (const topology of ['raft', 'chain'] as const) {
    await cluster.run(member.store(topology, { topology }));
  }
  const [raft, chain] = await cluster.run(
    Promise.all([client.store('raft'), client.store('chain')]),
  );
  const calls = [
    ['RAFT_REFUSED', () => client.put('k', 1)],
    ['RAFT_REFUSED', () => client.lockHolder('cron')],
    ['RAFT_REFUSED', () => client.lock('cron', () => {})],
    ['JOURNAL_FAILED', () => client.journal.head('stream')],
    ['CLUSTER_PERMISSION_DENIED', () => openCache(client, 'prices')],
    ['KV_REJECTED', () => client.kv.get('k')],
    ['KV_REJECTED', () => raft.put('k', 'v')],
    ['KV_REJECTED', () => chain.put('k', 'v')],
    ['TXN_FAILED', () => raft.transaction((tx) => tx.put('k', Uint8Array.of(1)))],
  ] as const;
  for (const [code, call] of calls) {
    const error = await failure(call());
    const codes = codesOf(error);
    expect([codes[0], codes.at(-1)], `${call}`).toEqual([code, 'CLUSTER_PERMISSION_DENIED']);
    expect(`${error}`).toContain("permission denied: token 'service'");
  }
});

it('a holder without its grant releases the lock, and keeps its other locks', async () => {
  await using site = await open(['write:lock:cron', 'write:lock:report']);
  const { cluster, member, client, tokens } = site;
  let terms = 0;
  client.lead('cron', () => (terms += 1), { holdUntilAborted: true }).catch(() => {});
  await cluster.until(() => terms === 1);
  await cluster.run(client.lock('report', () => tokens.ungrant('service', ['write:lock:report'])));
  expect(await cluster.run(member.lockHolder('report'))).toBeUndefined();
  await cluster.world.runFor(3 * LEASE_MS);
  expect(await cluster.run(member.lockHolder('cron'))).toMatchObject({ owner: client.self });
  expect(terms).toBe(1);
});

it('a call to sagas fails while their grant is absent, and works once it has returned', async () => {
  await using site = await open(['write:saga:*', 'read:key:k']);
  const { cluster, client, failure, tokens } = site;
  const trip = saga('trip').step('book', { run: () => 'booked', compensate: null });
  const sagas = await cluster.run(openSagas(client, [trip]));
  await cluster.run(sagas.start(trip, 'first').then(() => sagas.result('first')));
  await cluster.run(tokens.ungrant('service', ['write:saga:*']));
  for (const call of [() => sagas.start(trip, 'second'), () => sagas.result('first')]) {
    expect(codesOf(await failure(call())).at(-1)).toBe('CLUSTER_PERMISSION_DENIED');
  }
  await cluster.run(tokens.grant('service', ['write:saga:*']));
  await cluster.run(sagas.start(trip, 'second'));
  expect(await cluster.run(sagas.result('second'))).toEqual({ book: 'booked' });
});

it('work that a revocation interrupts has the revocation as its last cause', async () => {
  await using site = await open(['write:lock:*', 'create:store:s']);
  const { cluster, client, tokens } = site;
  const store = await cluster.run(client.store('s', { topology: 'raft' }));
  const untilFailure = async (call: () => Promise<unknown>): Promise<never> => {
    for (;;) await call();
  };
  let reason: unknown;
  const held = client.lock('held', async ({ signal }) => {
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    reason = signal.reason;
  });
  // A failed request for another lock ends the lease that both share.
  const others = Array.from({ length: 8 }, (_, i) => [
    untilFailure(() => client.lock(`other${i}`, () => {})),
    untilFailure(() => store.put(`k${i}`, 'v')),
  ]);
  const outcomes = [held, ...others.flat()].map((call) => call.catch((error) => error));
  await cluster.world.runFor(200);
  await cluster.run(tokens.revoke('service'));
  const errors = [...(await cluster.run(Promise.all(outcomes))), reason];
  for (const error of errors) {
    expect(codesOf(error).at(-1)).toMatch(/^CLUSTER_(UNAUTHENTICATED|PERMISSION_DENIED)$/);
  }
});

it('no error about tokens quotes one that was passed in place of a name or a grant', async () => {
  await using site = await open([]);
  const secret = '0123abcd'.repeat(8);
  const token = `dst_service_${secret}`;
  const { tokens, failure } = site;
  const errors = [
    await failure(tokens.revoke(token)),
    await failure(tokens.grant('service', [token])),
    await failure(tokens.ungrant('service', [`${token}\n`])),
  ];
  for (const error of errors) expect(`${error}`).toMatch(/must not be a token.* the id service$/);
  const shown = explain(new RangeError(`there is no store '${token.slice(0, 40)}'`)).message;
  expect(shown).toBe("there is no store 'dst_service_(secret)'");
});

it('the audit log says what an alteration or a promotion has changed', async () => {
  await using site = await open([]);
  const { cluster, member } = site;
  const changed = vi.spyOn(accessControls.get(member)!.parts.audit, 'changed');
  await cluster.run(member.store('s', { topology: 'raft' }));
  const indexes = { byName: { fields: 'name' } };
  await cluster.run(member.store('s', { topology: 'raft', indexes }, { buildIndexes: true }));
  await cluster.run(member.stores.alter('s', { indexes: { byName: null } }));
  await cluster.run(member.stores.promote('s', 'a', { shard: 0 }));
  expect(changed.mock.calls.map(([action]) => action)).toEqual([
    expect.stringMatching(/^create store 's' {"topology":"raft"/),
    expect.stringMatching(/^alter store 's' {"indexes":{"byName":{"fields"/),
    `alter store 's' {"indexes":{"byName":null}}`,
    `promote a replica of store 's' {"member":"a","shard":0}`,
  ]);
});

it('the data browser lists the number and the texts that a search may mean', async () => {
  await using site = await open([]);
  const { cluster, member } = site;
  const definition = { topology: 'raft', indexes: { zip: { fields: 'zip' } } } as const;
  const store = await cluster.run(member.store('s', definition, JSON_VALUES));
  const zips = [10, 11, '20', ...Array.from({ length: 60 }, (_, i) => `10${100 + i}`)];
  await cluster.run(Promise.all(zips.map((zip) => store.put(`${zip}`, { zip }))));
  const found: string[] = [];
  let from: string | undefined;
  do {
    const call = { call: 'entries', store: 's', index: 'zip', search: '10', from };
    const page = Object(await cluster.run(browse(member, call, new AbortController().signal)));
    found.push(...page.entries.map(({ key }: { key: string }) => key));
    from = page.next;
  } while (from !== undefined);
  expect(found).toEqual(['10', ...zips.slice(3)]);
});

it('a reader of a queue looks up finished jobs, and changes nothing', async () => {
  await using site = await open(['read:queue:exports']);
  const { cluster, member, client, failure } = site;
  const options = { retentionMs: 600_000 };
  const queue = await cluster.run(openQueue(member, 'exports', options));
  const id = await cluster.run(queue.add('march'));
  queue.work(() => 'march.csv');
  await cluster.run(queue.waitFor(id));
  const reader = await cluster.run(openQueue(client, 'exports', options));
  const version = await cluster.run(member.journal.head('ds-completed/exports'));
  expect(await cluster.run(reader.get(id))).toMatchObject({ state: 'completed' });
  expect(await cluster.run(reader.get('unknown'))).toBeUndefined();
  const write = { stream: 'ds-completed/exports', records: [{ type: 'end' }] };
  const refusal = await failure(client.journal.append([{ ...write, expectedVersion: version }]));
  expect(codesOf(refusal)).toContain('CLUSTER_PERMISSION_DENIED');
  expect(await cluster.run(member.journal.head(write.stream))).toBe(version);
});

it('a service opens its own collection, but builds and redefines no index', async () => {
  await using site = await open(['write:store:shop:orders/']);
  const { cluster, member, client, failure } = site;
  const users = collection<{ email: string }>().index('byEmail', 'email', { unique: true });
  const plain = collection<{ user: string; day: number }>();
  const orders = plain.index('byUser', 'user');
  await cluster.run(openCollections(member, 'shop', { users, orders }));
  for (const buildIndexes of [false, true]) {
    const shop = await cluster.run(openCollections(client, 'shop', { orders }, { buildIndexes }));
    await cluster.run(shop.orders.put('7', { user: 'ada', day: 1 }));
  }
  const more = { orders: orders.index('byDay', 'day') };
  expect(
    await failure(openCollections(client, 'shop', more, { buildIndexes: true })),
  ).toMatchObject({
    code: 'CLUSTER_PERMISSION_DENIED',
  });
  for (const other of [plain, plain.index('byUser', 'day')]) {
    expect(await failure(openCollections(client, 'shop', { orders: other }))).toMatchObject({
      code: 'CLUSTER_STORE_CONFLICT',
    });
  }
});

it("a change that stops a token's writes is reported until it is undone", async () => {
  await using site = await open(['write:store:orders:eu/']);
  const { cluster, member, tokens } = site;
  const problems = async () => (await cluster.run(member.stores.status())).stores[0]!.problems;
  const stopped = expect.stringMatching(/token 'service' cannot use its grant .*index 'number'/);
  await cluster.run(member.store('orders', { topology: 'raft' }, JSON_VALUES));
  const indexes = { number: { fields: 'number', unique: true } };
  await cluster.run(member.stores.alter('orders', { indexes }));
  expect(await problems()).toEqual([stopped]);
  await cluster.run(tokens.grant('service', ['write:store:orders']));
  await cluster.world.runFor(500);
  expect(await problems()).toEqual([]);
  await cluster.run(tokens.ungrant('service', ['write:store:orders']));
  await cluster.world.runFor(500);
  expect(cluster.alerts.filter((alert) => alert.includes('token'))).toEqual([stopped, stopped]);
});
