import { World } from '@ds/sim';
import { openDirectory } from '@ds/storage/internal';
import { expect, it } from 'vitest';

it('a directory survives a power loss, even if the process that created it had crashed', async () => {
  const world = new World({ seed: 1 });
  let opened = 0;
  const node = world.addNode('a', async ({ fileSystem }) => {
    await openDirectory(fileSystem, 'data/raft');
    opened += 1;
    return fileSystem;
  });
  // Crash the process at each of its first steps; the page cache survives.
  for (let step = 0; step < 4; step += 1) {
    world.crash('a', { disk: 'process' });
    world.restart('a');
    await world.runFor(step);
  }
  await world.runUntil(() => opened > 0 && node.state === 'running', { withinMs: 1_000 });
  world.crash('a', { disk: 'none' });
  world.restart('a', ({ fileSystem }) => fileSystem);
  expect(world.node<typeof node.handle>('a').handle.list('data')).toEqual(['raft']);
  await world.close();
});
