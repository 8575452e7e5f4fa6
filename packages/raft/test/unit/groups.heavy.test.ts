import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ManualClock } from '@ds/clock/memory';
import { textKv } from '@ds/kv';
import { SimDisk } from '@ds/sim';
import { type FileSystem, StorageError } from '@ds/storage';
import { crc32, readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { openCoordinationMachine } from '../../src/coordination.ts';
import { openRaftLog } from '../../src/index.ts';
import { createRaftGroups, type RaftGroup } from '../../src/kv.ts';
import { isSegmentName } from '../../src/log/log-names.ts';
import { forceNewReplica, openReplica } from '../../src/server.ts';

const members = ['a', 'b', 'c'];

/** Three nodes with a member of each named group, in virtual time. */
async function start(names: string[], timeoutMs?: number, wrapFirst = (first: Transport) => first) {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  let seed = 1;
  const random = () => {
    seed = (seed * 48_271) % 2_147_483_647;
    return seed / 2_147_483_647;
  };
  const transports = members.map(
    (id, i): Transport => (i === 0 ? wrapFirst(network.join(id)) : network.join(id)),
  );
  const disks = members.map(() => new SimDisk({ random }));
  /** While `isOn`, the syncs of the shared log on node a fail. */
  const fault = { isOn: false, error: new Error('EIO') };
  const createHost = (i: number) =>
    createRaftGroups({
      clusterId: 'test',
      bootstrap: true,
      transport: transports[i]!,
      clock,
      random,
      onProblem: () => {},
      fileSystem: failingSharedSyncs(disks[i]!.fileSystem(), () =>
        i === 0 && fault.isOn ? fault.error : undefined,
      ),
      directory: '/groups',
      timeoutMs,
      openStore: async () => new MemoryStore(),
    });
  const hosts = members.map((_, i) => createHost(i));
  const pass = async (durationMs: number) => {
    for (let at = 0; at < durationMs; at += 5) {
      clock.advance(5);
      await new Promise(setImmediate);
    }
  };
  const run = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    while (!isSettled) await pass(5);
    return promise;
  };
  onTestFinished(async () => void (await run(Promise.all(hosts.map((host) => host.close())))));
  const groups: RaftGroup[][] = [];
  for (const name of names) {
    groups.push(await run(Promise.all(hosts.map((host) => host.open(name, { members })))));
  }
  await run(Promise.all(groups.flat().map(({ node }) => node.readIndex())));
  const putAll = (value: string) =>
    run(Promise.all(groups.map((group) => leaderOf(group).kv.put('k', value))));
  return { clock, disks, network, transports, hosts, groups, pass, run, putAll, createHost, fault };
}

function failingSharedSyncs(fileSystem: FileSystem, failure: () => Error | undefined): FileSystem {
  const open = fileSystem.open.bind(fileSystem);
  fileSystem.open = (path, options) => {
    const file = open(path, options);
    const datasync = file.datasync.bind(file);
    if (path.includes('/shared.')) {
      file.datasync = () => (failure() ? Promise.reject(failure()) : datasync());
    }
    return file;
  };
  return fileSystem;
}

/** Like a node of release 0.4.0, which has no such channel. */
function withoutNodeHeartbeats(transport: Transport): Transport {
  const channel = transport.channel.bind(transport);
  transport.channel = (name, decode) => channel(name.replace('idle.', 'none.'), decode);
  return transport;
}

/** The logs below `directory`, as a killed process leaves them. */
function copyOf(
  source: FileSystem,
  directory: string,
  copy: FileSystem = new MemoryFileSystem(),
  root = '',
): FileSystem {
  for (const name of source.list(directory)) {
    const log = name.includes('.') ? `${directory}/${name}` : `${directory}/${name}/log`;
    copy.mkdir(root + log);
    for (const segment of source.list(log).filter(isSegmentName)) {
      const file = copy.open(`${root}${log}/${segment}`, { mode: 'create' });
      file.write(0, readWholeFile(source, `${log}/${segment}`));
      file.close();
    }
  }
  return copy;
}

const leaderOf = (group: RaftGroup[]) => group.find(({ node }) => node.status().role === 'leader')!;

describe('createRaftGroups', () => {
  it('keeps groups apart, forwards writes, and recovers a reopened group', async () => {
    const { hosts, groups, run } = await start(['x', 'y']);
    for (const [i, group] of groups.entries()) {
      for (const { kv, node } of group) await run(kv.put(node.self, `group ${i}`));
    }
    await run(groups[0]![0]!.close());
    expect(Object.keys(hosts[0]!.status())).toEqual(['y']);
    const reopened = await run(hosts[0]!.open('x', { members }));
    for (const [i, { kv }] of [reopened, groups[1]![0]!].entries()) {
      const { entries } = await run(textKv(kv).range({}));
      expect(entries.map(({ value }) => value)).toEqual(members.map(() => `group ${i}`));
    }
  });

  it('sends one heartbeat per pair of nodes while idle, and keeps its leaders', async () => {
    const { transports, hosts, groups, pass } = await start([...'stuvwxyz']);
    await pass(1_500);
    const terms = () => Object.values(hosts[0]!.status()).map(({ term }) => term);
    const sent = () => transports.reduce((sum, each) => sum + each.status().sent, 0);
    const before = { terms: terms(), sent: sent() };
    let flushes = 0;
    for (const transport of transports) transport.flush = () => void (flushes += 1);
    await pass(4_000);
    // 10 rounds, in which each node that leads a group sends two heartbeats and gets two responses.
    const leaders = new Set(groups.map((group) => leaderOf(group).node.self));
    expect(sent() - before.sent).toBe(10 * leaders.size * 4);
    expect(flushes).toBe(0);
    expect(terms()).toEqual(before.terms);
  });

  it('flushes early for a group that is busy alone', async () => {
    const { transports, groups, run } = await start(['x', 'y']);
    const { kv, node } = leaderOf(groups[0]!);
    const flush = vi.fn();
    transports[members.indexOf(node.self)]!.flush = flush;
    for (const value of '12345') await run(kv.put('k', value));
    expect(flush.mock.calls.length).toBeGreaterThanOrEqual(3);
  });

  it('serves the timeouts of concurrent calls with one timer per node', async () => {
    const { clock, putAll } = await start([...'stuvwxyz']);
    const setTimer = vi.spyOn(clock, 'setTimer');
    await putAll('v');
    const timeouts = setTimer.mock.calls.filter(([delayMs]) => delayMs >= 5_000);
    expect(timeouts.length).toBeGreaterThan(0);
    expect(timeouts.length).toBeLessThanOrEqual(members.length);
  });

  it.each([100, 1_000])('ends a call at most 11%% after a timeout of %i ms', async (timeoutMs) => {
    const { clock, network, groups, run } = await start(['x'], timeoutMs);
    const { kv, node } = leaderOf(groups[0]!);
    for (const id of members) if (id !== node.self) network.cut(node.self, id);
    const startMs = clock.monotonic();
    await expect(run(kv.get('k'))).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
    expect(clock.monotonic() - startMs).toBeGreaterThanOrEqual(timeoutMs);
    expect(clock.monotonic() - startMs).toBeLessThanOrEqual(timeoutMs * 1.11);
  });

  it('covers the concurrent writes of all groups with a few syncs per node', async () => {
    const { disks, pass, putAll } = await start([...'stuvwxyz']);
    await putAll('v');
    await pass(50);
    const syncs = () => disks.reduce((sum, disk) => sum + disk.status().reached.datasync!, 0);
    const before = syncs();
    await putAll('v');
    // Without sharing, each of the 8 groups would sync on each of the 3 nodes.
    expect(syncs() - before).toBeLessThanOrEqual(12);
  });

  it('releases its directory when the last group closes', async () => {
    const { disks, hosts, groups, run, putAll, createHost } = await start([...'wxyz']);
    await putAll('kept');
    expect(disks[0]!.fileSystem().list('/groups').join()).toContain('shared.');
    await run(Promise.all(groups.map((group) => group[0]!.close())));
    hosts[0] = createHost(0);
    const { kv } = await run(hosts[0].open('x', { members }));
    expect((await run(textKv(kv).get('k')))?.value).toBe('kept');
  });

  it('stops idle groups too when the shared log fails, so that their owner reopens all', async () => {
    const { hosts, groups, pass, putAll, fault } = await start([...'vwxyz']);
    await putAll('kept');
    await pass(2_500);
    fault.isOn = true;
    const puts = groups.slice(1).map((group) => leaderOf(group).kv.put('other', 'v'));
    void Promise.allSettled(puts);
    await pass(200);
    fault.isOn = false;
    const states = Object.values(hosts[0]!.status()).map(({ state }) => state);
    expect(states).toEqual(groups.map(() => 'failed'));
  });

  it.each([
    { error: new Error('EIO'), remedy: /close every group/ },
    {
      error: new StorageError('STORAGE_IO', 'full; restart', {
        cause: new StorageError('STORAGE_FULL', 'ENOSPC'),
      }),
      remedy: /failed: ENOSPC; free space(?!.*restart)/,
    },
  ])(
    'the shared log recovers from $error.message once all groups have closed',
    async ({ error, remedy }) => {
      const { hosts, groups, pass, run, putAll, fault } = await start([...'wxyz']);
      fault.error = error;
      await putAll('kept');
      fault.isOn = true;
      for (const group of groups)
        leaderOf(group)
          .kv.put('other', 'v')
          .catch(() => {});
      await pass(50);
      fault.isOn = false;
      const [first, ...others] = groups.map((group) => group[0]!);
      await run(Promise.allSettled([first!.close()]));
      await expect(run(hosts[0]!.open('w', { members }))).rejects.toThrow(remedy);
      await run(Promise.allSettled(others.map((group) => group.close())));
      const { kv } = await run(hosts[0]!.open('w', { members }));
      expect((await run(textKv(kv).get('k')))?.value).toBe('kept');
    },
  );

  it('writes no file of a group for a shared sync, and a single replica finds the entries', async () => {
    const { disks, groups, pass, run, putAll } = await start([...'wxyz']);
    for (const value of '123') await putAll(value);
    await pass(100);
    const written: string[] = [];
    disks[0]!.onCall(({ operation, path }) => {
      if (operation === 'write') written.push(path);
      return 'ok';
    });
    await run(Promise.all(groups.map((group) => group[0]!.kv.get('k'))));
    await putAll('last');
    await pass(100);
    expect(written.filter((path) => path.includes('/shared.')).length).toBeGreaterThan(0);
    const quiet = [...'wxyz'].findIndex((name) => !written.join().includes(`/groups/${name}/`));
    expect(quiet).not.toBe(-1);

    const { lastIndex } = groups[quiet]![0]!.node.status();
    const fileSystem = copyOf(disks[0]!.fileSystem(), '/groups');
    const replica = { fileSystem, self: 'a', clusterId: `test/${'wxyz'[quiet]}` };
    const directory = `/groups/${'wxyz'[quiet]}`;
    const openStore = async () => new MemoryStore();
    await forceNewReplica({ ...replica, directory: `${directory}/`, openStore });
    const log = await openRaftLog({ ...replica, directory: `${directory}/log` });
    onTestFinished(() => log.close());
    expect(log.read(lastIndex, lastIndex, 1)[0]).toMatchObject({ kind: 'command' });

    const clock = new ManualClock();
    const { node } = await openReplica({
      ...replica,
      directory,
      fileSystem: copyOf(disks[0]!.fileSystem(), '/groups'),
      openStore: async () => new MemoryStore(),
      openMachine: (store) => openCoordinationMachine({ store }),
      raft: { members, bootstrap: true, clock, transport: new MemoryNetwork({ clock }).join('a') },
    });
    onTestFinished(() => node.close());
    expect(node.status().lastIndex).toBe(lastIndex);

    // The call that comes second must not take the first one's lock for that of running groups.
    const crashed = copyOf(disks[0]!.fileSystem(), '/groups');
    const open = crashed.open.bind(crashed);
    crashed.open = (path, options) => {
      const file = open(path, options);
      const datasync = file.datasync.bind(file);
      if (path.includes('/shared.')) file.datasync = () => nextTurn().then(datasync);
      return file;
    };
    const force = (name: string, fileSystem = crashed) =>
      forceNewReplica({
        fileSystem,
        self: 'a',
        clusterId: `test/${name}`,
        directory: `/groups/${name}`,
        openStore: async () => new MemoryStore(),
      });
    const ofOtherProcess = new Proxy(crashed, {
      get: (target, name) => Reflect.get(target, name)?.bind(target),
    });
    await Promise.all([
      force('wxyz'[(quiet + 1) % 4]!),
      force('wxyz'[quiet]!),
      expect(force('wxyz'[quiet]!, ofOtherProcess)).rejects.toThrow("in the node's shared log"),
    ]);
    const second = await openRaftLog({
      ...replica,
      fileSystem: crashed,
      directory: `${directory}/log`,
    });
    onTestFinished(() => second.close());
    expect(second.read(lastIndex, lastIndex + 1, 2 ** 20).map(({ kind }) => kind)).toEqual([
      'command',
      'configuration',
    ]);
  });

  it.skipIf(process.platform === 'win32')(
    'refuses a link to a group whose last entries are in the shared log',
    async () => {
      const { disks, pass, putAll } = await start([...'wxyz']);
      for (const value of '123') await putAll(value);
      await pass(100);
      const folder = mkdtempSync(join(tmpdir(), 'linked-group-'));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const fileSystem = copyOf(disks[0]!.fileSystem(), '/groups', nodeFileSystem(), folder);
      const force = (path: string) =>
        forceNewReplica({
          fileSystem,
          self: 'a',
          clusterId: 'test/x',
          directory: `${folder}/${path}`,
          openStore: async () => new MemoryStore(),
        });

      for (const link of ['current', 'x']) {
        symlinkSync(`${folder}/groups/x`, `${folder}/${link}`);
        await expect(force(link)).rejects.toThrow('pass <directory>/x');
      }
      await force('groups/x');
      await force('current');
    },
  );

  it.skipIf(process.platform === 'win32')(
    'keeps every acknowledged entry of a linked group in the target of the link',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'linked-group-'));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      for (const path of ['groups', 'disk/x']) mkdirSync(`${folder}/${path}`, { recursive: true });
      symlinkSync(`${folder}/disk/x`, `${folder}/groups/x`);
      // As after a copy of the whole directory, the target has a shared log's namesake beside it.
      const name = `shared.${crc32(new TextEncoder().encode('test\0a')).toString(36)}`;
      mkdirSync(`${folder}/disk/${name}`);
      const fileSystem = nodeFileSystem();
      const host = createRaftGroups({
        clusterId: 'test',
        bootstrap: true,
        transport: new MemoryNetwork().join('a'),
        fileSystem,
        directory: `${folder}/groups`,
        openStore: async () => new MemoryStore(),
      });
      onTestFinished(() => host.close());
      const groups = await Promise.all(
        [...'xyz'].map((name) => host.open(name, { members: ['a'] })),
      );
      for (const value of '123456789') {
        await Promise.all(groups.map(({ kv }) => kv.put('k', value)));
      }

      // What a kill would leave in the target.
      const directory = `${folder}/copy`;
      const filter = (from: string) => from.endsWith('/log') || isSegmentName(basename(from));
      cpSync(`${folder}/disk/x/log`, directory, { recursive: true, filter });
      const { commitIndex } = groups[0]!.node.status();
      const log = await openRaftLog({ fileSystem, directory, self: 'a', clusterId: 'test/x' });
      onTestFinished(() => log.close());
      expect(log.recovered().lastIndex).toBe(commitIndex);
      expect(readdirSync(`${folder}/groups`)).toContain(name);
    },
  );

  it('keeps the heartbeats of each group with a peer that ignores those of the node', async () => {
    const { transports, hosts, pass } = await start(['x', 'y'], undefined, withoutNodeHeartbeats);
    await pass(1_000);
    const terms = () => Object.values(hosts[0]!.status()).map(({ term }) => term);
    const before = terms();
    await pass(2_500);
    expect(terms()).toEqual(before);
    for (const host of hosts) {
      for (const { leader } of Object.values(host.status())) expect(leader).toBeDefined();
    }
    expect(transports[0]!.status().dropped.rejected).toBe(0);
  });

  it('tells the followers of an idle group about a commit on the next tick', async () => {
    const { groups, pass, run } = await start(['x']);
    for (const value of '12345') {
      await pass(430);
      await run(leaderOf(groups[0]!).kv.put('key', value));
      await pass(60);
      for (const { kv } of groups[0]!) {
        expect((await textKv(kv).get('key', { consistency: 'stale' }))?.value).toBe(value);
      }
    }
  });

  it('replaces the leader of an idle group that is cut off', async () => {
    const { network, groups, pass, run } = await start(['x']);
    await pass(1_000);
    const old = leaderOf(groups[0]!);
    for (const id of members) if (id !== old.node.self) network.cut(old.node.self, id);
    await pass(4_000);
    expect(leaderOf(groups[0]!)).not.toBe(old);
    await run(leaderOf(groups[0]!).kv.put('key', 'value'));
  });

  it('rejects a bad name, a second open and an open after close', async () => {
    const { hosts, run } = await start(['x']);
    const host = hosts[0]!;
    for (const name of ['', '../x', 'X', 'x']) {
      await expect(host.open(name, { members })).rejects.toThrow(RangeError);
    }
    await expect(run(host.open('y', { members: ['b'] }))).rejects.toThrow(TypeError);
    await run(host.open('y', { members: ['a'] }));
    await run(host.close());
    await expect(host.open('z', { members })).rejects.toMatchObject({ code: 'RAFT_CLOSED' });
  });
});
