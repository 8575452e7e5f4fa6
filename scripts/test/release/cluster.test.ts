/**
 * Operates real clusters with nothing but `ds-cluster`, installed from its tarball.
 *
 * `DS_DRILL=full` runs the drill under more load, restarts every member, and adds disasters.
 * `DS_BACKUP_MB` sets the size of the store that is backed up with a small heap.
 */

import { createHash, randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import type { BackupSummary } from '../../../packages/cluster/src/admin.ts';
import type { ClusterReport } from '../../../packages/cluster/src/operator/admin/health.ts';
import { packTarballs, withDependencies } from '../../build/tarballs.mjs';
import { IS_EXTENDED } from '../../testing/extended.ts';
import { ADMIN_TOKEN, Hosts, KEY, TOKEN } from './cluster-hosts.ts';
import { type Contents, expectIntact, Load, STORES } from './cluster-load.ts';
import { run, TIMEOUT_MS, temporaryDirectory, write } from './project.ts';

const IS_FULL = process.env.DS_DRILL === 'full';
const BACKUP_MB = Number(process.env.DS_BACKUP_MB ?? 10);
const project = temporaryDirectory();

beforeAll(async () => {
  const tarballs = await packTarballs(withDependencies(['@ds/cluster']), join(project, 'tarballs'));
  write(project, 'package.json', JSON.stringify({ private: true }));
  await run(project, 'npm', 'install', ...tarballs.values());
}, TIMEOUT_MS);

async function contentsOf(hosts: Hosts): Promise<Contents> {
  const contents: Partial<Contents> = {};
  for (const store of STORES) {
    const entries = await hosts.json<{ key: string; value: string }>('scan', store);
    contents[store] = new Map(entries.map(({ key, value }) => [key, value]));
  }
  return contents as Contents;
}

/** For `status`, which reports a member as unreachable if it pauses for two seconds. */
function eventually<T>(check: () => Promise<T>): Promise<T> {
  return vi.waitFor(check, { timeout: 120_000, interval: 1_000 });
}

describe('ds-cluster', { timeout: 2 * TIMEOUT_MS }, () => {
  if (IS_EXTENDED)
    it('loses no acknowledged write in the drill', async () => {
      await using hosts = new Hosts(project, 'drill');
      await hosts.start('a', 'b', 'c');
      await hosts.ready('a', 'b', 'c');
      await hosts.json(
        'stores',
        'create',
        'bank',
        '--topology',
        'raft',
        '--shards',
        IS_FULL ? '8' : '2',
      );
      await hosts.json('stores', 'create', 'carts', '--topology', 'leaderless');
      await hosts.json(
        'stores',
        'create',
        'events',
        '--topology',
        'single-leader',
        '--engine',
        'btree',
      );
      await using client = await hosts.connect();
      await client.put('colour', 'green');
      await using load = new Load();
      await load.start(client, IS_FULL ? 4 : 1);
      const steps: Record<string, object> = {};
      async function step<T>(name: string, work: () => Promise<T>): Promise<T> {
        const [startedMs, failures] = [performance.now(), load.failures];
        load.slowestMs = 0;
        const result = await work();
        const ms = Math.round(performance.now() - startedMs);
        await load.advance(IS_FULL ? 100 : 5);
        steps[name] = {
          ms,
          slowestCallMs: Math.round(load.slowestMs),
          failed: load.failures - failures,
        };
        return result;
      }

      await step('start', async () => {});
      await step('grow to five', async () => {
        await hosts.start('d', 'e');
        for (const name of ['d', 'e']) await hosts.json('members', 'add', name);
      });
      await step('kill b and replace it', async () => {
        await hosts.destroy('b');
        await hosts.start('f');
        await hosts.json('members', 'add', 'f');
        await hosts.json('members', 'remove', 'b', '--yes');
      });
      await step('drain c', () => hosts.json('drain', 'c'));
      await step('rolling restart', async () => {
        for (const name of IS_FULL ? hosts.running : ['a']) {
          expect(await hosts.stop(name, 'SIGTERM'), hosts.host(name).log).toBe(0);
          await hosts.start(name);
          await hosts.ready(name);
        }
      });
      await eventually(async () => {
        const report: ClusterReport = JSON.parse(
          (await hosts.attempt(['status', '--json'])).stdout,
        );
        // A replica that moves away keeps the writes that its successors lack, such as those that the
        // kill left unacknowledged. The acknowledged ones are checked below.
        expect(report.problems.filter((problem) => !problem.includes('is set aside'))).toEqual([]);
        const holders = report.members.map(({ name, replicas }) => `${name}:${replicas > 0}`);
        expect(holders).toEqual(['a:true', 'c:false', 'd:true', 'e:true', 'f:true']);
      });
      const beforeBackup = structuredClone(load.acknowledged);
      const [backup] = await step('back up', () =>
        hosts.json<BackupSummary>('backup', 'all.backup'),
      );
      await load.stop();
      expectIntact(await contentsOf(hosts), load.acknowledged);
      await client.close();

      await hosts.destroy(...hosts.running);
      await hosts.configure('x', 'y', 'z');
      const seeding = ['restore-state', 'all.backup', '--config', 'x.json'];
      expect(await hosts.attempt(seeding)).toMatchObject({ code: 0 });
      await hosts.start('x', 'y', 'z');
      await hosts.ready('x', 'y', 'z');
      await hosts.json(
        ...['restore', 'all.backup', '--define', 'bank={"topology":"chain","shards":3}'],
        ...[
          '--define',
          'carts={"topology":"raft"}',
          '--define',
          'events={"topology":"leaderless"}',
        ],
      );
      expectIntact(await contentsOf(hosts), beforeBackup);
      await using restored = await hosts.connect();
      expect(await restored.get('colour')).toBe('green');
      const [{ stores }] = (await eventually(() => hosts.json('status'))) as [ClusterReport];
      expect(stores.map(({ shards }) => shards[0]!.members.length)).toEqual([3, 3, 3]);

      if (!IS_FULL) return;
      console.table(steps);
      const facts = backup!.stores.map(({ name, records, pausedMs }) => {
        return { name, acknowledged: load.acknowledged[name as 'bank'].length, records, pausedMs };
      });
      console.table(facts);
    });

  // Not registered otherwise, because CI counts a skipped test as a failure.
  if (IS_FULL)
    it('recovers from a lost disk and a lost majority as the guide says', async () => {
      await using hosts = new Hosts(project, 'disasters');
      await hosts.start('a', 'b', 'c');
      await hosts.ready('a', 'b', 'c');
      const topologies = ['raft', 'single-leader', 'chain', 'multi-leader'];
      for (const topology of topologies) {
        await hosts.json('stores', 'create', topology, '--topology', topology);
        await hosts.json('put', topology, 'key', 'value');
      }
      const expectHealthy = async (): Promise<void> => {
        const status = async () => JSON.parse((await hosts.attempt(['status', '--json'])).stdout);
        const healthy = { problems: [], stores: topologies.map(() => ({ state: 'ready' })) };
        await expect.poll(status, { timeout: 60_000, interval: 2_000 }).toMatchObject(healthy);
        for (const topology of topologies) {
          expect(await hosts.json('get', topology, 'key')).toMatchObject([{ value: 'value' }]);
        }
      };

      await hosts.destroy('c');
      expect((await hosts.attempt(['status'])).code).toBe(1);
      await hosts.json('members', 'remove', 'c', '--yes');
      await hosts.start('c');
      await hosts.json('members', 'add', 'c');
      await expectHealthy();

      await hosts.destroy('b', 'c');
      expect((await hosts.attempt(['status'])).stdout).toContain('cannot reach a majority');
      expect(await hosts.stop('a', 'SIGTERM')).toBe(0);
      const forcing = ['force-new-cluster', '--config', 'a.json', '--yes'];
      expect(await hosts.attempt(forcing)).toMatchObject({ code: 0 });
      await hosts.start('a', 'd', 'e');
      await hosts.ready('d', 'e');
      for (const topology of topologies.slice(0, 3)) {
        await hosts.json('promote', topology, 'a', '--force', '--yes');
      }
      await expectHealthy();
    });

  it(`backs up and restores ${BACKUP_MB} MB with a heap of 256 MB`, async () => {
    await using hosts = new Hosts(project, 'large', { NODE_OPTIONS: '--max-old-space-size=256' });
    await hosts.start('a', 'b');
    await hosts.ready('a', 'b');
    // Each member holds one shard, so half of the data crosses the network between them.
    await hosts.json('stores', 'create', 'large', '--topology', 'single', '--shards', '2');
    await using client = await hosts.connect();
    const sum = (value: Uint8Array): string => createHash('md5').update(value).digest('hex');
    const sums: string[] = [];
    const store = await client.store('large');
    // Ascending keys spare the load most compactions, which can stall a put beyond its timeout.
    const keyOf = (i: number): string => `key/${String(i).padStart(8, '0')}`;
    for (let i = 0; i < BACKUP_MB * 4; i += 4) {
      const values = Array.from({ length: 4 }, () => randomBytes(250_000));
      sums.push(...values.map(sum));
      await Promise.all(values.map((value, j) => store.put(keyOf(i + j), value)));
    }

    const startedMs = performance.now();
    await hosts.json('backup', 'large.backup');
    const backupMs = performance.now() - startedMs;
    await hosts.json('stores', 'drop', 'large', '--yes');
    await hosts.json(
      'restore',
      'large.backup',
      '--define',
      'large={"topology":"single","shards":3}',
    );
    const restoreMs = performance.now() - startedMs - backupMs;
    const restored = await client.store('large');
    for (const [i, expected] of sums.entries()) {
      expect(sum((await restored.get(keyOf(i)))!.value)).toBe(expected);
    }
    if (process.env.DS_BACKUP_MB === undefined) return;
    const { size } = statSync(join(hosts.directory, 'large.backup'));
    console.log({
      size,
      backupMs,
      restoreMs,
      peakBytes: hosts.running.map((m) => hosts.peakBytes(m)),
    });
  });

  it('rejects mistakes with their cause, and changes nothing', async () => {
    await using hosts = new Hosts(project, 'mistakes');
    await hosts.start('a');
    await hosts.ready('a');
    await hosts.json('stores', 'create', 's', '--topology', 'raft');
    await hosts.attempt(['put', 's', 'key\u001b[2J', '-'], {}, 'two\nlines');
    await hosts.json('backup', 'good.backup');
    const good = readFileSync(join(hosts.directory, 'good.backup'));
    writeFileSync(join(hosts.directory, 'short.backup'), good.subarray(0, -1));
    const { address, endpoint } = hosts.host('a');
    const wrongPort = { DS_CLUSTER_ENDPOINTS: address.replace('ws:', 'http:') };
    const samePort = { DS_CLUSTER_KEY: KEY, DS_CLUSTER_DIRECTORY: 'second' };
    const mistakes: [command: string, code: number, message: string, NodeJS.ProcessEnv?][] = [
      [
        'status',
        2,
        'authentication failed',
        { DS_CLUSTER_ADMIN_TOKEN: TOKEN.replaceAll(' ', '-') },
      ],
      ['status', 3, "pass the member's HTTP port", wrongPort],
      ['get s absent', 1, "no key 'absent'"],
      ['stores drop s', 2, 'Pass --yes'],
      ['stores create s --topology chain', 2, 'CLUSTER_STORE_CONFLICT'],
      ['members remove q --yes', 2, "there is no member 'q'"],
      ['backup good.backup', 2, 'Pass --yes'],
      ['backup good.backup --yes --store t', 2, "there is no store 't'"],
      ['restore short.backup --rename s=t', 2, 'is truncated'],
      ['restore good.backup', 2, 'it is not empty'],
      ['serve --config a.json', 2, 'cannot listen for HTTP', samePort],
      ['serve --config a.json', 2, 'must differ', { DS_CLUSTER_KEY: ADMIN_TOKEN }],
    ];
    for (const [command, code, message, environment] of mistakes) {
      const outcome = await hosts.attempt(command.split(' '), environment);
      expect(outcome, command).toEqual({
        code,
        stdout: '',
        stderr: expect.stringContaining(message),
      });
    }

    expect((await hosts.attempt(['scan', 's'])).stdout).toBe('"key\\u001b[2J"\t"two\\nlines"\n');
    expect(await hosts.json('stores')).toMatchObject([[{ name: 's' }]]);
    expect(readFileSync(join(hosts.directory, 'good.backup'))).toEqual(good);
    expect(readdirSync(hosts.directory).filter((file) => file.endsWith('.partial'))).toEqual([]);
    expect(existsSync(join(hosts.directory, 'second'))).toBe(false);
    const metrics = await (await fetch(`${endpoint}/metrics`)).text();
    expect(metrics).toContain('ds_replica_serving{store="s",shard="0"} 1');
    expect(metrics).toMatch(/^ds_backup_last_success_timestamp_seconds [1-9]/m);
  });
});
