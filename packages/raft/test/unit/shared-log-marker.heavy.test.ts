import { cpSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { MemoryStore } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { openCoordinationMachine } from '../../src/coordination.ts';
import { openRaftLog } from '../../src/index.ts';
import { createRaftGroups } from '../../src/kv.ts';
import { LOCK_NAME } from '../../src/log/log-names.ts';
import { unmarkLog } from '../../src/log/shared-log-marker.ts';
import { forceNewReplica, openReplica } from '../../src/server.ts';

const fileSystem = nodeFileSystem();
const openStore = async () => new MemoryStore();
const replica = { fileSystem, self: 'a', clusterId: 'shop/x' };
const members = ['a'];
const REFUSED = { code: 'RAFT_CORRUPT', message: expect.stringContaining("node's shared log") };

function groupsIn(directory: string, bootstrap = false) {
  const transport = new MemoryNetwork().join('a');
  const options = { clusterId: 'shop', fileSystem, openStore, onProblem() {} };
  const groups = createRaftGroups({ ...options, bootstrap, transport, directory });
  onTestFinished(() => groups.close());
  return groups;
}

/** What a killed process would leave. */
function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !basename(path).startsWith(LOCK_NAME) });
}

/** Opens the groups x and y in `directory`, and lets them share syncs. */
async function write(directory: string, bootstrap: boolean) {
  const host = groupsIn(directory, bootstrap);
  const groups = await Promise.all([...'xy'].map((name) => host.open(name, { members })));
  for (const value of '123456789') await Promise.all(groups.map(({ kv }) => kv.put('k', value)));
  return { host, lastIndex: groups[0]!.node.status().lastIndex };
}

async function start() {
  const root = mkdtempSync(join(tmpdir(), 'shared-log-marker-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  return { root, ...(await write(`${root}/live`, true)) };
}

async function lastIndexIn(directory: string): Promise<number> {
  const log = await openRaftLog({ ...replica, directory: `${directory}/x/log` });
  const { lastIndex } = log.recovered();
  await log.close();
  return lastIndex;
}

const entrances: Record<string, (directory: string) => Promise<unknown>> = {
  openRaftLog: lastIndexIn,
  forceNewReplica: (directory) =>
    forceNewReplica({ ...replica, directory: `${directory}/x`, openStore }),
  openReplica: (directory) =>
    openReplica({
      ...replica,
      directory: `${directory}/x`,
      openStore,
      openMachine: (store) => openCoordinationMachine({ store }),
      raft: { members, transport: new MemoryNetwork().join('a') },
    }),
  createRaftGroups: (directory) => groupsIn(directory).open('x', { members }),
};

it.each(Object.keys(entrances))(
  '%s refuses a killed group without its shared log',
  async (name) => {
    const { root } = await start();
    copy(`${root}/live/x`, `${root}/rescue/x`);
    await expect(entrances[name]!(`${root}/rescue`)).rejects.toMatchObject(REFUSED);
  },
);

it('the opening of one group completes the logs of all', async () => {
  const { root, lastIndex } = await start();
  copy(`${root}/live`, `${root}/killed`);
  await expect(lastIndexIn(`${root}/killed`)).rejects.toMatchObject(REFUSED);
  await groupsIn(`${root}/killed`).open('y', { members });
  expect(await lastIndexIn(`${root}/killed`)).toBe(lastIndex);
});

it('the log of an open group is locked, and that of a closed one needs nothing', async () => {
  const { root, host, lastIndex } = await start();
  await expect(lastIndexIn(`${root}/live`)).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
  await host.close();
  copy(`${root}/live/x`, `${root}/rescue/x`);
  expect(await lastIndexIn(`${root}/rescue`)).toBe(lastIndex);
});

it.each(['another', 'an older copy of the'])('%s shared log does not count', async (kind) => {
  const { root, host } = await start();
  await host.close();
  copy(`${root}/live`, `${root}/wrong`);
  // Without its shared log, the node creates a new one. The old one is then the longer of the two.
  const shared = readdirSync(`${root}/live`).find((name) => name.startsWith('shared.'));
  if (kind === 'another') rmSync(`${root}/live/${shared}`, { recursive: true });
  await write(`${root}/live`, false);

  rmSync(`${root}/wrong/x`, { recursive: true });
  copy(`${root}/live/x`, `${root}/wrong/x`);
  await expect(entrances.createRaftGroups!(`${root}/wrong`)).rejects.toMatchObject(REFUSED);
});

it.skipIf(process.platform === 'win32')('a killed group may be moved behind a link', async () => {
  const { root, lastIndex } = await start();
  copy(`${root}/live`, `${root}/killed`);
  copy(`${root}/killed/x`, `${root}/disk/x`);
  rmSync(`${root}/killed/x`, { recursive: true });
  symlinkSync(`${root}/disk/x`, `${root}/killed/x`);
  await expect(entrances.forceNewReplica!(`${root}/disk`)).rejects.toMatchObject(REFUSED);
  await groupsIn(`${root}/killed`).open('y', { members });
  expect(await lastIndexIn(`${root}/disk`)).toBe(lastIndex);
});

it('the golden marker names its shared log and its entry', async () => {
  const name = 'needs-shared-log-9fq1c-42';
  const directory = mkdtempSync(join(tmpdir(), 'shared-log-marker-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await (await openRaftLog({ ...replica, directory })).close();
  cpSync(new URL(`../golden/${name}`, import.meta.url), `${directory}/${name}`);
  await expect(openRaftLog({ ...replica, directory })).rejects.toMatchObject(REFUSED);
  const logId = Number.parseInt('9fq1c', 36);
  await unmarkLog(fileSystem, directory, { logId, index: 41 });
  expect(readdirSync(directory)).toContain(name);
  await unmarkLog(fileSystem, directory, { logId, index: 42 });
  expect(readdirSync(directory)).not.toContain(name);
});
