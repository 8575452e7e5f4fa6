/** Watches, leases, the quota, leadership transfer and removal on a running cluster. */
import { setTimeout as wait } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { KvClient } from '../../src/client/http-client.ts';
import { Cluster, type ClusterNode } from '../cluster.ts';
import { ask } from './ask.ts';
import { WatchView } from './watch-view.ts';

const QUOTA_BYTES = 1_000_000;
/** Long enough that a pause of a loaded machine does not expire a lease that is being renewed. */
const LEASE_TTL_MS = 4_000;
let cluster: Cluster;
let client: KvClient;
beforeAll(async () => {
  cluster = await Cluster.open({ quotaBytes: QUOTA_BYTES });
  client = new KvClient({ endpoints: cluster.urls });
});
afterAll(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

it('a watch on any node delivers the current keys and misses no change', async () => {
  let stopping = false;
  const putVersions: number[] = [];
  const write = async (worker: number): Promise<void> => {
    for (let i = 0; !stopping; i += 1) {
      const key = `w/${worker}/${i % 7}`;
      if (i % 5 === 4) await client.delete(key);
      else putVersions.push((await client.put(key, `${i}`)).version);
      await client.put(`other/${worker}`, 'x');
    }
  };
  const views: WatchView[] = [];
  onTestFinished(() => {
    stopping = true;
    for (const view of views) view[Symbol.dispose]();
  });
  const watch = async (): Promise<void> => {
    for (let round = 0; round < 3; round += 1) {
      await wait(50);
      for (const url of cluster.urls) views.push(new WatchView(url, 'w/'));
    }
    for (const view of views) await view.until('20 changes', () => view.versions.length > 20);
    stopping = true;
  };
  // Awaited together, so that a failed write fails the test instead of starving the watches.
  await Promise.all([watch(), ...[1, 2, 3].map(write)]);
  const { version: last } = await client.put('w/last', 'one');
  const truth = new Map<string, string>();
  for await (const { key, value } of client.scan({ prefix: 'w/' })) {
    truth.set(Buffer.from(key).toString(), Buffer.from(value).toString());
  }
  for (const view of views) {
    const { map, versions } = view;
    await view.until(`version ${last}`, () => versions.includes(last));
    expect(versions.at(-1), 'the last change').toBe(last);
    expect(versions, 'the order of changes').toEqual([...new Set(versions)].sort((a, b) => a - b));
    const missed = putVersions.filter((put) => put > versions[0]! && !versions.includes(put));
    expect(missed, 'missed puts').toEqual([]);
    expect(map, 'the keys').toEqual(truth);
  }
});

it('a node without a leader refuses a watch, and accepts it once it has rejoined', async () => {
  await using own = await Cluster.open({ limits: { timeoutMs: 400 } });
  await using writer = new KvClient({ endpoints: own.urls });
  const { transport, http } = await own.follower();
  transport.isolate();
  using view = new WatchView(http.url, '');
  await view.until('a refusal', () => view.refusals > 0);
  await writer.put('written', 'meanwhile');
  transport.rejoin();
  await view.until('the current keys', () => view.versions.length > 0);
  expect(view.map).toEqual(new Map([['written', 'meanwhile']]));
  await http.close(100);
  await expect(view.until('more', () => false)).rejects.toThrow('the node ended the watch');
});

// simulation/leases.heavy.test.ts checks when a lease expires.
it('keys expire with their lease, unless they were overwritten without it', {
  timeout: 120_000,
}, async () => {
  const url = (await cluster.follower()).http.url;
  const grant = async (ttl: number): Promise<string> => {
    const granted = await ask(url, 'POST', `/leases?ttl=${ttl}`);
    expect([granted.status, granted.json().ttlMs]).toEqual([201, ttl]);
    return granted.json().lease as string;
  };
  const put = (key: string, lease: string) =>
    ask(url, 'PUT', `/kv/${key}`, { body: 'x', headers: { 'DS-Lease': lease } });
  const [kept, left] = [await grant(LEASE_TTL_MS), await grant(LEASE_TTL_MS)];
  for (const key of ['mine', 'taken']) expect((await put(key, left)).status).toBe(201);
  expect((await put('kept', kept)).status).toBe(201);
  const operations = [{ op: 'put', key: 'batched', value: 'x' }];
  const batch = await ask(url, 'POST', '/kv', {
    body: JSON.stringify({ operations }),
    headers: { 'DS-Lease': left, 'Content-Type': 'application/json' },
  });
  expect(batch.status).toBe(200);
  await client.put('taken', 'by another');
  using view = new WatchView(url, '');
  await view.until('the leased key', () => view.map.has('mine'));
  // Keep one lease alive across a leader change.
  await client.transferLeadership();
  while ((await client.get('mine')) !== undefined) {
    expect((await ask(url, 'PUT', `/leases/${kept}`)).status).toBe(200);
    await wait(100);
  }
  expect(await client.get('batched')).toBeUndefined();
  expect((await client.get('taken'))?.value.toString()).toBe('by another');
  expect((await client.get('kept'))?.value.toString()).toBe('x');
  await view.until('the expiry', () => !view.map.has('mine'));
  for (const answer of [await put('late', left), await ask(url, 'PUT', `/leases/${left}`)]) {
    expect([answer.status, answer.json().code]).toEqual([410, 'KV_NO_LEASE']);
  }
  // Another cluster may have granted a lease at the same log index.
  for (const stranger of [kept.replace(/^.*-/, 'other-'), kept.replace(/^.*-/, ''), '0']) {
    const answers = [await put('late', stranger), await ask(url, 'DELETE', `/leases/${stranger}`)];
    for (const answer of answers) expect(answer.json().code).toBe('KV_NO_LEASE');
  }
  expect(await client.get('late')).toBeUndefined();
  expect((await ask(url, 'DELETE', `/leases/${kept}`)).status).toBe(200);
  expect(await client.get('kept')).toBeUndefined();
  expect((await ask(url, 'DELETE', `/leases/${kept}`)).status).toBe(410);
  expect((await ask(url, 'POST', '/leases?ttl=1')).status).toBe(400);
  const wrong = await ask(url, 'POST', '/leases?ttl=5s');
  expect([wrong.status, wrong.json().detail]).toEqual([
    400,
    "ttl must be 1000 to 86400000 ms, as in ?ttl=10000; got '5s'",
  ]);
});

it('a store at its quota serves reads and deletes, and accepts puts once below it', async () => {
  const value = 'x'.repeat(100_000);
  let written = 0;
  const full = await (async () => {
    for (; written < 20; written += 1) await client.put(`full/${written}`, value);
  })().catch((error: unknown) => error);
  expect(full).toMatchObject({ code: 'KV_QUOTA' });
  expect(written).toBeGreaterThanOrEqual(9);
  const follower = await cluster.follower();
  const refused = await ask(follower.http.url, 'PUT', '/kv/more', { body: 'x' });
  expect([refused.status, refused.json().code]).toEqual([507, 'KV_QUOTA']);
  const { node, http } = await cluster.leader();
  expect(node.parts.quota?.problem).toContain('delete some keys');
  expect((await ask(http.url, 'GET', '/metrics')).text).toMatch(/^ds_kv_quota_used_ratio 1/m);
  expect((await client.get('full/0'))?.value.toString()).toBe(value);
  expect(await client.delete('full/0')).toEqual({ deleted: true });
  await client.put('full/0', 'short');
  for (let i = 0; i < written; i += 1) await client.delete(`full/${i}`);
});

it('leadership is transferred to the named node, and never to a non-voter', async () => {
  const { id } = await cluster.follower();
  expect(await client.transferLeadership(id)).toBe(id);
  expect((await cluster.leader()).id).toBe(id);
  await expect(client.transferLeadership('n9')).rejects.toMatchObject({ code: 'KV_BAD_REQUEST' });
});

it('a removed node detects its removal; a partitioned node does not consider itself removed', {
  timeout: 120_000,
}, async () => {
  const left = ({ node }: ClusterNode): boolean => node.membership.wasRemoved;
  const follower = await cluster.follower();
  follower.transport.isolate();
  while (follower.node.leader !== undefined) await wait(10);
  await wait(1_500);
  expect(cluster.nodes.filter(left)).toEqual([]);
  follower.transport.rejoin();
  await client.changeMember(follower.id, 'removed');
  while (!left(follower)) await wait(10);
  expect(cluster.nodes.filter(left)).toEqual([follower]);
  // A leader that removes itself learns of it by another path.
  const leader = await cluster.leader();
  await client.changeMember(leader.id, 'removed');
  while (!left(leader)) await wait(10);
  expect(cluster.nodes.filter(left)).toHaveLength(2);
});
