import { World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';
import { finish, openMember, PROGRAMS, runOn } from '../simulation/backup-scenario.ts';

/** A group that `a` has founded alone, and that `b` has joined. */
async function grownGroup() {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const open = (id: string, members: string[]) =>
    runOn(world, id, (host) => openMember(host, { ...PROGRAMS.object, members }));
  const done = <T>(call: Promise<T>) => finish(world, call);

  const a = await open('a', ['a']);
  const b = await open('b', []);
  await done(a.propose({ id: 1, writes: [] }));
  await done(a.node.changeMembers([{ type: 'voter', id: 'b' }]));
  return { world, open, done, a, b };
}

it("a member's first proposal never goes to a group that its wiped leader has founded", async () => {
  const { world, open, done, b } = await grownGroup();
  world.crash('a', { disk: 'lost' });
  await open('a', ['a']);
  // They are connected again, and `b` still takes `a` for its leader.
  await world.runFor(50);

  const proposal = done(b.propose({ id: 2, writes: [] }));
  await expect(proposal).rejects.toMatchObject({ code: 'RAFT_WRONG_IDENTITY' });
});

it('a removed member gets an answer that takes many election timeouts', async () => {
  const { world, done, a, b } = await grownGroup();
  await done(a.node.changeMembers([{ type: 'remove', id: 'b' }]));
  await world.runFor(3_000);

  world.configureNetwork({ delay: { minMs: 1_500, meanMs: 1_500, maxMs: 1_500 } });
  expect(await done(b.query())).toMatchObject({ history: [1] });
});
