import { orAborted } from '@ds/internal';
import { expect, it } from 'vitest';
import { FOUNDERS, groupWorld } from '../clients/group-world.ts';

/** Gives every member a task that lasts until its signal aborts. */
async function running() {
  const group = await groupWorld();
  const runners: string[] = [];
  const tasks = FOUNDERS.map((id) =>
    group.members[id]!.whileLeading(async (signal) => {
      runners.push(id);
      try {
        await orAborted(new Promise(() => {}), signal);
      } finally {
        runners.splice(runners.indexOf(id), 1);
      }
    }),
  );
  await group.world.runFor(1_000);
  expect(runners).toEqual(['a']);
  return { ...group, runners, tasks };
}

it('the task moves when its leader is cut off, and returns with the leadership', async () => {
  const { world, members, runners, problems, settle, until } = await running();
  world.partition([['a'], ['b', 'c']]);
  await until(() => runners.length === 1 && runners[0] !== 'a');
  world.heal();
  await world.runFor(2_000);
  await settle(members[runners[0]!]!.node.transferLeadership('a'));
  await until(() => runners.join() === 'a');
  expect(problems.filter((problem) => problem.includes('whileLeading'))).toEqual([]);
});

it('the task ends when its member closes', async () => {
  const { members, runners, settle, until } = await running();
  await settle(members.a!.close());
  expect(runners).not.toContain('a');
  await until(() => runners.length === 1);
});

it('closing a task waits for its end, and it is never called again', async () => {
  const { world, runners, tasks, settle } = await running();
  await settle(Promise.all(tasks.map((task) => task.close())), 1);
  expect(runners).toEqual([]);
  await world.runFor(2_000);
  expect(runners).toEqual([]);
});

it('a task that throws is repeated twice a second, and reported once', async () => {
  const { world, members, problems } = await groupWorld();
  const signals: AbortSignal[] = [];
  members.a!.whileLeading((signal) => {
    signals.push(signal);
    throw new Error('a bug');
  });
  await world.runFor(2_200);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true, true, true]);
  expect(problems).toEqual(['a: the task of whileLeading has failed: a bug']);
});
