import { ManualClock } from '@ds/clock/memory';
import { SimDisk, seededRandom } from '@ds/sim';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, test } from 'vitest';
import { openKvNode } from '../../src/node/open-kv-node.ts';

test('a data directory of release 0.1.0 is refused untouched, naming ds-migrate', async () => {
  const fileSystem = new SimDisk({ random: seededRandom(1) }).fileSystem();
  fileSystem.mkdir('/data/raft');
  fileSystem.open('/data/raft/0000000000000001.log', { mode: 'create' }).close();
  const opening = openKvNode({
    self: 'n1',
    members: ['n1'],
    clusterId: 'ds-kv',
    transport: new MemoryNetwork().join('n1'),
    clock: new ManualClock(),
    fileSystem,
    directory: '/data',
  });
  await expect(opening).rejects.toMatchObject({
    code: 'RAFT_FORMAT',
    message: expect.stringContaining('`ds-migrate /data`'),
  });
  expect(fileSystem.list('/data')).toEqual(['raft']);
});
