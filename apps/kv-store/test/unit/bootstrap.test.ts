/** An empty node that listens for others founds a cluster only with `--bootstrap`. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRaftLog } from '@ds/raft';
import { nodeFileSystem } from '@ds/storage/node';
import { afterAll, expect, it } from 'vitest';
import { foundingOf } from '../../src/server/bootstrap.ts';

const root = mkdtempSync(join(tmpdir(), 'ds-kv-founders-'));
afterAll(() => rmSync(root, { recursive: true }));

const listen = { host: '127.0.0.1', port: 7201 };
const flags = { id: 'n1', cluster: 'kv', join: false, bootstrap: false, listen, peers: {} };

async function nodeWithLog(name: string, entries: number) {
  const data = join(root, name);
  const location = { fileSystem: nodeFileSystem(), directory: join(data, 'raft') };
  const log = await openRaftLog({
    ...location,
    self: 'n1',
    clusterId: 'kv',
    segmentBytes: 2 ** 16,
  });
  const noOp = { term: 1, kind: 'no-op', command: new Uint8Array(0) } as const;
  log.write({
    hardState: { term: 1, votedFor: undefined },
    entries: Array.from({ length: entries }, (_, at) => ({ ...noOp, index: at + 1 })),
  });
  await log.sync();
  await log.close();
  return { ...flags, data };
}

it('an empty node without peers requires --bootstrap or --join', async () => {
  const node = { ...flags, data: join(root, 'n1') };
  const alone = { members: ['n1'], bootstrap: true };
  const peers = { n0: 'ws://x' };
  await expect(foundingOf(node)).rejects.toThrow(/n1 is empty: .* --bootstrap; .* --join/);
  expect(await foundingOf({ ...node, bootstrap: true })).toEqual(alone);
  expect(await foundingOf({ ...node, listen: undefined })).toEqual(alone);
  for (const bootstrap of [false, true]) {
    const founding = { members: ['n0', 'n1'], bootstrap };
    expect(await foundingOf({ ...node, peers, bootstrap })).toEqual(founding);
  }
  expect(await foundingOf({ ...node, peers, join: true })).toEqual({
    members: [],
    bootstrap: false,
  });

  // A log directory whose files were deleted also counts as empty.
  mkdirSync(join(node.data, 'raft'), { recursive: true });
  await expect(foundingOf(node)).rejects.toThrow('n1 is empty');
});

it('a node that has only waited for others founds a cluster with --bootstrap, and none without', async () => {
  const node = await nodeWithLog('waited', 0);
  expect(await foundingOf(node)).toEqual({ members: ['n1'], bootstrap: false });
  expect(await foundingOf({ ...node, bootstrap: true })).toEqual({
    members: ['n1'],
    bootstrap: true,
  });
});

it('--bootstrap is rejected once data exists, so it cannot stay in a start command', async () => {
  const node = await nodeWithLog('used', 1);
  expect(await foundingOf(node)).toEqual({ members: ['n1'], bootstrap: false });
  await expect(foundingOf({ ...node, bootstrap: true })).rejects.toThrow(
    'start it without --bootstrap',
  );
});
