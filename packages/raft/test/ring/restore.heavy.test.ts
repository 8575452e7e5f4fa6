/** Restoring the groups of a ring, as docs/runbook.md and docs/backup.md describe it. */
import { expect, it, onTestFinished } from 'vitest';
import { backupRaftMember } from '../../src/index.ts';
import { collect, restore, runOn } from '../simulation/backup-scenario.ts';
import { followingWorld, openFollowingNode } from './following-world.ts';

const FOUNDERS = ['a', 'b'];
const CURRENT = ['b', 'c', 'd'];
/** `restore` writes to this directory, which is empty on every node. */
const options = { directory: 'data' };

/** Backs up a group whose founder `a` has retired. */
async function backedUp() {
  const place = followingWorld(1, { founders: FOUNDERS });
  const { world, start, on, settle } = place;
  onTestFinished(() => world.close());
  for (const id of 'abcd') start(id);
  await world.runFor(3_000);
  await settle(on('a').group.propose('old'));
  await settle(on('b').ring.remove('a'));
  world.crash('a');
  return { ...place, backup: await settle(collect(backupRaftMember(on('c').group))) };
}

it.each(['lost', 'kept'])('a group is restored, and follows a ring that was %s', async (ring) => {
  const { world, start, on, settle, until, backup } = await backedUp();
  for (const id of CURRENT) world.crash(id, ring === 'lost' ? { disk: 'lost' } : {});
  await runOn(world, 'b', (host) => restore(host, backup, CURRENT));

  // The restored node starts last.
  const program = { founders: ring === 'lost' ? CURRENT : FOUNDERS, options };
  for (const id of 'dcb') {
    start(id, program);
    await world.runFor(1_000);
  }
  expect(await settle(on('d').group.propose('new'))).toBe(2);

  start('e', program);
  await until(() => on('d').group.status().configuration.voters.includes('e'));
  await settle(on('d').ring.remove('b'));
  world.crash('b');
  expect(await settle(on('e').group.query())).toEqual({ ids: ['old', 'new'] });
});

it.each(['b', 'd'])('a group is restored on %s, the last node of its ring', async (last) => {
  const { world, start, on, settle, backup } = await backedUp();
  for (const id of CURRENT.filter((each) => each !== last)) {
    await settle(on(last).ring.remove(id));
    world.crash(id);
  }
  await runOn(world, last, (host) => restore(host, backup, [last]));
  start(last, { options });
  await world.runFor(1_000);
  expect(await settle(on(last).group.propose('new'))).toBe(2);
});

it('a node that is no founder refuses a restore that names only itself', async () => {
  const { world, backup } = await backedUp();
  await runOn(world, 'd', (host) => restore(host, backup, ['d']));
  const opening = runOn(world, 'd', (host) =>
    openFollowingNode(host, { founders: FOUNDERS, options }),
  );
  await expect(opening).rejects.toThrow("restored for 'd' alone");
});
