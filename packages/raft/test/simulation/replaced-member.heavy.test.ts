/** The alert about a member's own disk, when the members disagree on which disk that is. */
import { World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';
import { finish, type Member, openMember, PROGRAMS, runOn } from './backup-scenario.ts';

const members = [...'abcde'];

/** The member a has been added again in the directory `second`, while d was down. */
async function replaceMember() {
  const world = new World({ seed: 1 });
  const running = new Map<string, Member>();
  const stop = (ids: string) => [...ids].forEach((id) => void world.crash(id));
  onTestFinished(async () => {
    stop('abcde');
    await world.close();
  });

  async function start(ids: string, directory = 'data') {
    const options = { ...PROGRAMS.object, members, directory };
    for (const id of ids) running.set(id, await runOn(world, id, (on) => openMember(on, options)));
    await world.runFor(4_000);
  }

  await start('abcde');
  stop('ad');
  await world.runFor(4_000);
  const leader = running.get(running.get('b')!.status().leader!)!;
  await finish(world, leader.node.changeMembers([{ type: 'remove', id: 'a' }]));
  await start('a', 'second');

  const isReportedStale = () =>
    running
      .get('a')!
      .status()
      .problems!.some(({ kind, node }) => kind === 'stale-data' && !node);
  return { start, stop, isReportedStale };
}

it('a lagging peer does not leave a replaced member reported as stale', async () => {
  const { start, stop, isReportedStale } = await replaceMember();
  stop('bce');
  await start('a', 'second');
  await start('d');
  expect(isReportedStale()).toBe(true);

  await start('bce');
  expect(isReportedStale()).toBe(false);
});

it('a member on its former disk is reported as stale, with and without a leader', async () => {
  const { start, stop, isReportedStale } = await replaceMember();
  await start('a');
  expect(isReportedStale()).toBe(true);

  stop('ce');
  await start('b');
  await start('a');
  expect(isReportedStale()).toBe(true);

  await start('ce');
  expect(isReportedStale()).toBe(true);
});

it('a replaced member that copies a long log is not told that its disk is wrong', async () => {
  const world = new World({ seed: 1 });
  onTestFinished(async () => {
    for (const id of 'abc') world.crash(id);
    await world.close();
  });
  const start = (id: string, more?: object) =>
    runOn(world, id, (on) => openMember(on, { ...PROGRAMS.object, ...more }));
  const [a, b] = [await start('a'), await start('b'), await start('c')];

  // The entries between the two configurations do not fit into one message.
  for (let id = 0; id < 30; id += 1) {
    await finish(world, a.propose({ id, writes: [['note', `${id}`.padEnd(100_000)]] }));
  }
  world.crash('c', { disk: 'lost' });
  await world.runFor(3_000);
  const leader = a.status().role === 'leader' ? a : b;
  await finish(world, leader.node.changeMembers([{ type: 'remove', id: 'c' }]));

  const alerts: string[] = [];
  await start('c', { onProblem: (alert: string) => alerts.push(alert) });
  await world.runFor(8_000);
  expect(leader.status().configuration.voters).toContain('c');
  expect(alerts).toEqual([]);
});
