/** Status, metrics, backup and restore. */

import { channel } from 'node:diagnostics_channel';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stallFreeClock } from '@ds/internal/stall-free-clock';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { extractClusterState } from '../../src/admin.ts';
import { type MemberHandle, openCluster, restoreCluster } from '../../src/index.ts';
import { openMemoryCluster } from '../../src/memory.ts';
import { ClusterMetrics } from '../../src/metrics.ts';
import { collect } from '../backup/contents.ts';
import { freeAddress } from '../free-address.ts';
import { openManualCluster } from '../manual-cluster.ts';

const data = mkdtempSync(join(tmpdir(), 'ds-cluster-'));
afterAll(() => rmSync(data, { recursive: true, force: true }));

const PATIENT = { timeout: 60_000 };
const LARGE = 'x'.repeat(600_000);
const file = join(data, 'shop.backup');
const onProblem = (): void => {};
let entries: unknown;
let lastToken = 0;

async function openSingle(name: string): Promise<MemberHandle> {
  const cluster = await openCluster({ name, directory: join(data, name), onProblem });
  onTestFinished(() => cluster.close());
  return cluster;
}

async function journalOf(cluster: MemberHandle): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const page of cluster.journal.read({})) found.push(...page.map(({ data }) => data));
  return found;
}

const append = (cluster: MemberHandle, data: number) =>
  cluster.journal.append([{ stream: 'order/1', records: [{ type: 'placed', data }] }]);

// Takes the backup while every key and the journal keep changing.
beforeAll(async () => {
  await using source = await openCluster({ name: 'source', directory: join(data, 'source') });
  await source.put('a', LARGE);
  await source.put('z', 0);
  await append(source, 1);
  entries = await source.entries('');
  async function* interleaved(): AsyncGenerator<Uint8Array> {
    for await (const chunk of source.backup()) {
      yield chunk;
      // The instant is taken after the first frames, which only describe the backup.
      if (chunk.length < 1_000) continue;
      await source.put('a', 'later');
      await source.put('z', 'later');
      await append(source, 2);
    }
  }
  await writeFile(file, interleaved());
  lastToken = await source.lock('job', ({ token }) => token);
});

it('a backup restores one point in time into a new cluster of three', async () => {
  const members = { x: await freeAddress(), y: await freeAddress(), z: await freeAddress() };
  const key = 'a secret of more than 32 characters';
  const of = (self: string) => ({ name: 'copy', self, directory: join(data, self) });
  await restoreCluster({ file, ...of('y'), members, skipVersions: 10 ** 12 });
  const all = await Promise.all(
    Object.keys(members).map((self) => openCluster({ ...of(self), members, key, onProblem })),
  );
  onTestFinished(async () => void (await Promise.all(all.map((member) => member.close()))));
  await vi.waitFor(() => expect(all[0]!.members().nodes).toHaveLength(3), PATIENT);
  for (const member of all) {
    expect(await member.entries('')).toEqual(entries);
    expect(await journalOf(member)).toEqual([1]);
  }
  await append(all[0]!, 3);
  expect(await journalOf(all[2]!)).toEqual([1, 3]);
});

it('a restored cluster does not reissue fencing tokens, and is never overwritten', async () => {
  const options = { file, name: 'tokens', directory: join(data, 'tokens') };
  const { keptVersion } = await restoreCluster(options);
  expect(keptVersion).toBeLessThan(lastToken);
  const restored = await openSingle('tokens');
  await restored.put('new', 1);
  expect(await restored.lock('job', ({ token }) => token)).toBeGreaterThan(lastToken);
  await restored.close();
  await expect(restoreCluster(options)).rejects.toThrow('already holds member data');
  expect(await (await openSingle('tokens')).get('new')).toBe(1);
});

it('a backup of format 1 restores', async () => {
  const golden = join(import.meta.dirname, '../golden/format-1.backup');
  await restoreCluster({ file: golden, name: 'golden', directory: join(data, 'golden') });
  const restored = await openSingle('golden');
  expect(await restored.get('colour')).toBe('green');
  expect(await journalOf(restored)).toEqual([1]);
});

it('every truncation and every changed byte is rejected, and creates nothing', async () => {
  const small = await openSingle('small');
  await small.put('colour', 'green');
  await append(small, 1);
  const damaged = join(data, 'damaged.backup');
  await writeFile(damaged, extractClusterState(small.backup()));
  const whole = readFileSync(damaged);
  const directory = join(data, 'never');
  const rejects = async (bytes: Uint8Array, cause: RegExp): Promise<void> => {
    writeFileSync(damaged, bytes);
    await expect(restoreCluster({ file: damaged, name: 'n', directory })).rejects.toMatchObject({
      code: 'CLUSTER_INVALID_BACKUP',
      message: expect.stringMatching(cause),
    });
    expect(existsSync(directory)).toBe(false);
  };
  for (let at = 0; at < whole.length; at += 1) {
    await rejects(whole.subarray(0, at), /is truncated/);
    const flipped = whole.map((byte, i) => (i === at ? byte ^ 0x10 : byte));
    await rejects(flipped, at < 8 ? /not a cluster/ : at < 12 ? /format/ : /corrupt|truncated/);
  }
  await rejects(Buffer.concat([whole, whole]), /follow its end/);
});

it('a backup fails when it is aborted or its member closes', async () => {
  const cluster = await openSingle('aborted');
  const stop = new AbortController();
  const aborted = cluster.backup({ signal: stop.signal })[Symbol.asyncIterator]();
  const closed = cluster.backup()[Symbol.asyncIterator]();
  await Promise.all([aborted.next(), closed.next()]);
  stop.abort(new Error('enough'));
  // The frames that were already encoded may still come.
  const rest = (chunks: AsyncIterator<Uint8Array>) =>
    collect({ [Symbol.asyncIterator]: () => chunks });
  await expect(rest(aborted)).rejects.toThrow('enough');
  await cluster.close();
  await expect(rest(closed)).rejects.toMatchObject({ code: 'CLUSTER_CLOSED' });
});

it('status and metrics report the leader, leases and the loss of a quorum', async () => {
  await using cluster = await openMemoryCluster({ clock: stallFreeClock });
  const { a, b, c } = cluster.members as Record<'a' | 'b' | 'c', MemberHandle>;
  using metrics = new ClusterMetrics(a);
  const version = await a.put('key', 1, { ttlMs: 600_000 });
  await a.get('key');
  expect(a.status()).toMatchObject({ self: 'a', isHealthy: true, leases: 1 });
  expect(a.status().version).toBeGreaterThanOrEqual(version);
  expect(cluster.members[a.status().leader!]!.status().role).toBe('leader');
  const text = await metrics.text();
  expect(text.split('\n')).toEqual(
    expect.arrayContaining(['ds_cluster_healthy 1', 'ds_cluster_voters 3', 'ds_cluster_leases 1']),
  );
  expect(text).toMatch(/^ds_raft_sync_seconds_count [1-9]/m);
  expect(text).toMatch(/^ds_raft_leader_changes_total [1-9]/m);
  await Promise.all([b.close(), c.close()]);
  await vi.waitFor(() => expect(a.status().isHealthy).toBe(false), PATIENT);
  expect(await metrics.text()).toContain('\nds_raft_has_leader 0\n');
  await a.close();
  expect(await metrics.text()).toContain('\nds_cluster_healthy 0\n');
});

it('metrics count each election, including a re-election of the same leader', async () => {
  const { a } = await openManualCluster();
  using metrics = new ClusterMetrics(a);
  const status = a.status();
  const { term } = status.raft;
  const countAfterRegaining = async (term: number): Promise<string | undefined> => {
    for (const leader of [undefined, 'a']) {
      vi.spyOn(a, 'status').mockReturnValue({ ...status, raft: { ...status.raft, term, leader } });
      channel('ds:raft:change').publish({ node: 'a', role: 'follower', term, leader });
    }
    return /^ds_raft_leader_changes_total (\d+)/m.exec(await metrics.text())?.[1];
  };
  expect(await countAfterRegaining(term)).toBe('0');
  expect(await countAfterRegaining(term + 1)).toBe('1');
  expect(await countAfterRegaining(term + 2)).toBe('2');
});

it('metrics ignore the elections of another cluster with the same member names', async () => {
  await using first = await openMemoryCluster({ clock: stallFreeClock });
  await first.members.a!.close();
  using metrics = new ClusterMetrics(first.members.a!);
  await using second = await openMemoryCluster({ clock: stallFreeClock });
  await second.members.a!.put('key', 1);
  expect(await metrics.text()).toContain('\nds_raft_leader_changes_total 0\n');
});

it('metrics can be merged into another registry, and served as OpenMetrics', async () => {
  await using cluster = await openMemoryCluster({ clock: stallFreeClock });
  await cluster.members.a!.put('key', 1);
  using metrics = new ClusterMetrics(cluster.members.a!);
  const merged = Registry.merge([new Registry(), metrics.registry]);
  expect(await merged.metrics()).toContain('\nds_cluster_voters 3\n');
  metrics.registry.setContentType(Registry.OPENMETRICS_CONTENT_TYPE as never);
  expect(metrics.contentType).toBe(Registry.OPENMETRICS_CONTENT_TYPE);
  expect(await metrics.text()).toMatch(/# EOF\n$/);
});
