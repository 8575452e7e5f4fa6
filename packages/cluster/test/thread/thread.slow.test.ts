/** Members on worker threads, which run from a build. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { openWebSocketTransport } from '@ds/transport-ws';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import {
  backupStores,
  createAdminHandler,
  restoreStores,
  tokensOf,
  verifyBackup,
} from '../../src/admin.ts';
import {
  type AuditEntry,
  ClusterError,
  connectCluster,
  type MemberHandle,
  type OpenClusterOptions,
} from '../../src/index.ts';
import { ClusterMetrics } from '../../src/metrics.ts';
import { openQueue } from '../../src/services.ts';
import { freeAddress } from '../free-address.ts';
import type { Request } from './application.ts';
import { Application, buildPrograms, OUT } from './applications.ts';
import { collect, outcomesOn } from './member-suite.ts';

const MODULE = join(OUT, 'beside-member.js');
const PATIENT = { timeout: 120_000 };
const key = 'a secret of more than 32 characters';
const token = 'a token of more than 32 characters';
const data = mkdtempSync(join(tmpdir(), 'ds-cluster-'));
let built: typeof import('../../src/index.ts');

beforeAll(async () => {
  await buildPrograms();
  built = await import(pathToFileURL(join(OUT, 'index.js')).href);
});

afterAll(() => {
  for (const folder of [OUT, data]) rmSync(folder, { recursive: true, force: true });
});

async function open(folder: string, more: Partial<OpenClusterOptions> = {}): Promise<MemberHandle> {
  const options = { name: 'shop', directory: join(data, folder), onProblem: () => {} };
  const cluster = await built.openCluster({ ...options, bootstrap: true, thread: true, ...more });
  onTestFinished(() => cluster.close());
  return cluster;
}

it('every call has the same outcome with a thread as without one', async () => {
  const expected = await outcomesOn(await open('suite', { thread: false }));
  expect(expected).toMatchObject({
    'a queue': { value: 'job' },
    'a conflict': { code: 'CLUSTER_CONFLICT' },
    'get after close': { code: 'CLUSTER_CLOSED' },
  });
  const actual = await outcomesOn(await open('threaded-suite'));
  expect(actual).toEqual(expected);
});

it('applications that block for 3 s cause no election, and the calls of others go on', async () => {
  const members = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
  const applications = new Map<string, Application>();
  for (const self of Object.keys(members)) {
    // A busy machine causes no election at this timeout, but a block of the member would.
    const timing = { electionTimeoutMs: 1_500, leaseMs: self === 'a' ? 1_000 : 60_000 };
    const options = { name: 'shop', directory: join(data, self), self, members, key, token };
    const application = new Application({ ...options, ...timing, thread: true });
    applications.set(self, application);
    onTestFinished(() => application.kill());
  }
  const next = (self: string): Promise<unknown> => applications.get(self)!.next();
  const ask = (self: string, ...request: Request) => applications.get(self)!.ask(...request);
  const all = [...applications.keys()];
  await Promise.all(all.map(next));
  await using client = await connectCluster({ members, token, onProblem: () => {} });
  const notes = await client.store('notes', undefined, { encoding: 'text' });
  await notes.put('note', 'first');
  const statuses = () => Promise.all(all.map((self) => ask(self, 'status')));
  const before = (await statuses()) as { leader: string }[];
  expect(before).toEqual(all.map(() => before[0]));

  for (const blocked of [[before[0]!.leader], all]) {
    await Promise.all(blocked.map((self) => ask(self, 'block', 'sleeping')));
    let isBlocked = true;
    const resumed = blocked.map((self) => next(self).finally(() => (isBlocked = false)));
    let rounds = 0;
    for (; isBlocked; rounds += 1) {
      await Promise.all([client.put('key', rounds), notes.put('note', `${rounds}`)]);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    await Promise.all(resumed);
    // The last round may have waited for the end of the block.
    expect(rounds).toBeGreaterThan(2);
    // A lock survives a block that is short against its lease, and no other.
    expect(await Promise.all(blocked.map(next))).toEqual(
      blocked.map((self) => ({ lock: self === 'a' ? 'CLUSTER_LOCK_LOST' : 'kept' })),
    );
    expect(await statuses()).toEqual(before);
  }
});

it.for(['built-in', 'own'])(
  'without a token, the application reaches the replicas of another member, over the %s transport',
  async (kind) => {
    const members = { a: await freeAddress(), b: await freeAddress() };
    let [a, b]: object[] = ['a', 'b'].map((self) => ({ self, members, key }));
    if (kind === 'own') {
      vi.stubEnv('DS_TEST_PEERS', JSON.stringify(members));
      const listen = { host: '127.0.0.1', port: Number(new URL(members.b).port) };
      const options = { self: 'b', peers: members, listen, key: new Uint8Array(32) };
      const transport = await openWebSocketTransport({ ...options, onProblem() {} });
      onTestFinished(() => transport.close().finally(() => vi.unstubAllEnvs()));
      a = { members: ['a', 'b'], thread: { module: join(OUT, 'own-transport.js') } };
      b = { members: ['a', 'b'], transport };
    }
    const [threaded, plain] = await Promise.all([
      open(`${kind}-a`, { ...a }),
      open(`${kind}-b`, { thread: false, ...b }),
    ]);
    await threaded.stores.drain('a');
    // No member forwards the calls of this topology.
    const notes = await threaded.store('notes', { topology: 'single' }, { encoding: 'text' });
    await notes.put('note', 'text');
    expect((await notes.get('note'))?.value).toBe('text');
    expect(threaded.stores.localStatus()).toEqual([]);
    expect(await threaded.lock('job', () => plain.lockHolder('job'))).toMatchObject({ owner: 'a' });
  },
);

it('a member on a thread has the calls of a member', async () => {
  const audit: AuditEntry[] = [];
  const options = { thread: { module: MODULE }, onAudit: (entry: AuditEntry) => audit.push(entry) };
  const cluster = await open('calls', options);
  await cluster.put('key', 1);
  expect(cluster.status()).toMatchObject({ self: 'a', isHealthy: true, leader: 'a' });
  expect(cluster.members().nodes).toEqual(['a']);
  expect(await cluster.lock('job', () => cluster.lockHolder('job'))).toMatchObject({ owner: 'a' });
  await vi.waitFor(() => expect(cluster.ring()?.ownerOf('key').node).toBe('a'), PATIENT);
  expect((await collect(cluster.backup())).length).toBeGreaterThan(0);

  const notes = await cluster.store('notes', { topology: 'raft' }, { encoding: 'json' });
  const jobs = await openQueue(cluster, 'jobs');
  await notes.transaction((tx) => tx.put('ada', { age: 36 }));
  await new Promise((resolve) => {
    jobs.work(resolve);
    void jobs.add('job');
  });
  await cluster.store('carts', { topology: 'multi-leader', conflicts: { merge: 'longest' } });
  expect(await collect(cluster.stores.lostWrites('carts'))).toEqual([]);
  await cluster.stores.drop('carts');
  expect(audit).toContainEqual(expect.objectContaining({ action: "drop store 'carts'" }));
  const onProgress = vi.fn();
  await cluster.stores.alter('notes', { indexes: { age: { fields: 'age' } } }, { onProgress });
  expect(onProgress).toHaveBeenCalled();
  expect(cluster.stores.localStatus()).toContainEqual(expect.objectContaining({ store: 'notes' }));

  await expect(cluster.stores.drop('absent')).rejects.toBeInstanceOf(ClusterError);
  await expect(cluster.stores.list({ unknown: 1 } as object)).rejects.toBeInstanceOf(TypeError);

  const files = await cluster.objects('files');
  const pieces = [new Uint8Array(300_000).fill(97), 'end'];
  await files.put('file', pieces, { annotation: () => 'late' });
  const file = await files.get('file', { start: 299_999 });
  expect([await file!.text(), file!.annotation]).toEqual(['aend', 'late']);
  const stream = ['text'].values();
  await files.put('once', stream);
  await expect(files.put('once', stream)).rejects.toThrow('already read');
  expect(files.status()).toMatchObject({ self: 'a', repairError: undefined });

  const channel = cluster.transport.channel('chat', String);
  const received = new Promise((resolve) => channel.onMessage((...all) => resolve(all)));
  expect([channel.send('a', 'hello'), channel.send('b', '')]).toEqual(['queued', 'unreachable']);
  expect(await received).toEqual(['a', 'hello']);

  await cluster.put('command', 'back up');
  await vi.waitFor(async () => expect(await cluster.get('backed-up')).toBe(1), PATIENT);

  const aborting = new AbortController();
  const adding = cluster.add('absent', { signal: aborting.signal });
  aborting.abort('enough');
  await expect(adding).rejects.toBe('enough');

  await cluster.close();
  expect(cluster.status()).toMatchObject({ isHealthy: false, raft: { state: 'closed' } });
  await expect(cluster.stores.list()).rejects.toMatchObject({ code: 'CLUSTER_CLOSED' });
  expect(await (await open('calls', { thread: false })).get('key')).toBe(1);
});

it('a crash of the thread is reported, ends the calls and locks, and frees the directory', async () => {
  const onProblem = vi.fn();
  const cluster = await open('crash', { thread: { module: MODULE }, onProblem, leaseMs: 1_000 });
  const holding = cluster.lead('job', async ({ signal }) => {
    void Promise.allSettled([cluster.put('command', 'crash')]);
    await once(signal, 'abort');
  });
  await holding;
  expect(onProblem).toHaveBeenCalledWith(expect.stringContaining('crashed: planted crash'));
  expect(cluster.status()).toMatchObject({ isHealthy: false, raft: { state: 'failed' } });
  await expect(cluster.get('key')).rejects.toMatchObject({ code: 'CLUSTER_CLOSED' });
  await expect(cluster.stores.list()).rejects.toThrow(/planted crash/);
  expect(await (await open('crash', { thread: false })).get('command')).toBe('crash');
});

it('an error at start-up keeps its class, code and message', async () => {
  const members = { a: await freeAddress() };
  await open('taken', { members, key, token, thread: false });
  for (const options of [
    { members, key, token },
    { members, token },
  ]) {
    const expected = await open('second', { ...options, thread: false }).catch((error) => error);
    const error = await open('second', options).catch((error) => error);
    expect([error.code, error.message]).toEqual([expected.code, expected.message]);
    expect(error).toBeInstanceOf(expected.constructor);
  }
});

it.for<[object, RegExp]>([
  [{ merges: { first: (a: Uint8Array) => a } }, /merges cannot be passed/],
  [{ transport: { channel() {}, peers() {}, onPeer() {}, status() {} } }, /transport cannot be/],
  [{ thread: { program: 'file.js' } }, /thread must be a boolean, or \{ module \}/],
])('an option that cannot work on a thread is rejected: %j', async ([options, message]) => {
  await expect(open('refused', options)).rejects.toThrow(message);
});

it("the operator's tools work on the application's thread", async () => {
  const audit: AuditEntry[] = [];
  const cluster = await open('operated', { onAudit: (entry) => audit.push(entry) });
  using metrics = new ClusterMetrics(cluster);
  const tokens = tokensOf(cluster);
  await tokens.create('billing', ['write:queue:emails']);
  await expect(tokens.grant('billing', ['nonsense'])).rejects.toBeInstanceOf(RangeError);
  expect(await tokens.list()).toMatchObject([{ name: 'billing' }]);

  const store = await cluster.store('s', { topology: 'raft' }, { encoding: 'text' });
  for (const name of 'abc') await store.put(name, name.repeat(200_000));
  await (await cluster.objects('files')).put('file', 'text');
  const backup = await collect(backupStores(cluster, { encryptionKey: key }));
  const rename = { s: 'copy', files: 'more' };
  await restoreStores(cluster, { read: () => backup, rename, encryptionKey: key });
  const copy = await cluster.store('copy', undefined, { encoding: 'text' });
  expect((await copy.get('c'))?.value).toBe('c'.repeat(200_000));
  expect(await (await (await cluster.objects('more')).get('file'))!.text()).toBe('text');
  const syncs = /ds_raft_sync_seconds_count [1-9]/;
  await vi.waitFor(async () => expect(await metrics.text()).toMatch(syncs), PATIENT);

  const handler = createAdminHandler(cluster, { token: 'a'.repeat(32) });
  const server = createServer(handler).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const post = (operation: string, body: object, secret = 'a'.repeat(32)) =>
    fetch(`${url}/admin/v1/${operation}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${secret}` },
      body: JSON.stringify(body),
    });
  expect(await (await fetch(url)).text()).toContain('</html>');
  expect((await post('drop', { store: 's' }, 'wrong')).status).toBe(401);
  expect(await (await post('drop', { store: 's' })).text()).toContain('{"result":null}');
  const request = { action: 'request drop {"store":"s"}', address: '127.0.0.1' };
  expect(audit).toContainEqual(expect.objectContaining(request));
  // A reader that leaves must not hold up the next backup.
  await (await post('backup', {})).body!.cancel();
  const sent = new Uint8Array(await (await post('backup', {})).arrayBuffer());
  expect((await verifyBackup([sent])).stores).toMatchObject([{ name: 'copy', records: 3 }]);
  expect((await fetch(`${url}/ready`)).status).toBe(200);
  handler.close();
  await vi.waitFor(async () => expect((await fetch(`${url}/ready`)).status).toBe(503), PATIENT);
  await cluster.close();
  expect((await fetch(`${url}/live`)).status).toBe(503);
});

it("bootstrap reaches the member's thread", async () => {
  const alone = { members: { a: await freeAddress() }, key };
  const waiting = await open('founding', { ...alone, bootstrap: undefined });
  expect(waiting.members().nodes).toEqual([]);
  await waiting.close();

  const founder = await open('founding', { ...alone, bootstrap: true });
  await founder.put('order', 'placed');
  expect(founder.members().nodes).toEqual(['a']);
});
