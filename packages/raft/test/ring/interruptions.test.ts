/** Joins and removals that meet a failure, a restart or each other. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { RaftClient } from '../../src/index.ts';
import { MemberMachine } from '../../src/member/state/member-machine.ts';
import type { RingOptions } from '../../src/ring/open-ring.ts';
import { ringWorld, simulate } from './ring-world.ts';

it('a removal waits for the first ring, before which no node has a view', async () => {
  const { world, start, on, ownersOn, settle } = ringWorld('ab');
  start('a');
  await world.runFor(100);
  const removal = on('a').remove('b');
  world.always('a view has owners', () => (ownersOn('a') === '' ? 'none' : undefined));
  start('b');
  await settle(removal);
  expect(on('a').status().nodes).toEqual(['a']);
});

it.each([0, 100])(
  'a removal that loses its majority after %i ms ends with its signal',
  async (ms) => {
    const { world, on, settle } = await simulate('ab');
    const controller = new AbortController();
    const removal = on('a').remove('unknown', { signal: controller.signal });
    if (ms > 0) await world.runFor(ms);
    world.crash('b');
    world.after(400, () => controller.abort(new Error('too late')));
    await expect(settle(removal)).rejects.toThrow('too late');
  },
);

it('a node that was removed does not join again when it restarts', async () => {
  const { world, start, on, settle } = await simulate('ab');
  await settle(on('b').remove('a'));
  await world.runFor(100);
  world.crash('a');
  start('a');
  const { lastIndex } = on('b').status().raft;
  await world.runFor(6_500);
  expect(on('b').status()).toMatchObject({ nodes: ['b'], raft: { members: ['b'], lastIndex } });
});

it('a node whose admission is lost with the leader asks the next one', async () => {
  const { world, start, on, until, settle } = await simulate('abc');
  start('d');
  world.partition([
    ['a', 'd'],
    ['b', 'c'],
  ]);
  await world.runFor(100);
  await until(() => on('d').status().raft.lastIndex > 0);
  world.crash('a');
  world.heal();
  expect(on('b').status().raft.members).toEqual(['a', 'b', 'c']);
  await settle(on('d').ready());
  expect(on('d').status().nodes).toEqual(['a', 'b', 'c', 'd']);
});

it('a request to join is withdrawn in time, so that it cannot undo a later removal', async () => {
  const { world, start, on, until } = await simulate('ab');
  const propose = vi.spyOn(RaftClient.prototype, 'propose');
  onTestFinished(() => propose.mockRestore());
  start('c');
  world.partition([['a', 'c'], ['b']]);
  await world.runFor(100);
  await until(() => on('c').status().raft.lastIndex > 0);
  for (const id of 'ab') world.crash(id);
  await until(() => propose.mock.calls.length > 0);
  await world.runFor(5_001);
  expect(propose.mock.settledResults[0]!.type).toBe('rejected');
});

it('a node that is removed while mayJoin runs is not admitted by that answer', async () => {
  const answers: ((mayJoin: boolean) => void)[] = [];
  const mayJoin = () => new Promise((resolve) => answers.push(resolve));
  const { world, start, on, until } = await simulate('a', { mayJoin: mayJoin as never });
  start('b');
  await world.runFor(100);
  const readiness = vi.fn();
  on('b').ready().then(readiness, readiness);
  await world.runFor(3_500);
  expect([answers.length, readiness.mock.calls]).toEqual([1, []]);
  void Promise.allSettled([on('a').remove('b')]);
  await until(() => on('a').status().leaving.includes('b'));
  answers[0]!(true);
  world.always('b is no member', () =>
    on('a')
      .status()
      .raft.members.find((id) => id === 'b'),
  );
  await world.runFor(1_000);
});

it('a node whose disk has failed says so, instead of waiting for a ring', async () => {
  const { world, on, until, settle } = await simulate('a');
  world.configureDisks({ failSync: 1 });
  void Promise.allSettled([on('a').remove('unknown')]);
  await until(() => on('a').view() === undefined);
  await expect(settle(on('a').ready())).rejects.toMatchObject({ code: 'RAFT_FAILED' });
});

it('a node whose state is being repaired confirms no ring', async () => {
  const apply = vi.spyOn(MemberMachine.prototype, 'apply');
  onTestFinished(() => apply.mockRestore());
  const { world, ownersOn } = await simulate('a');
  (apply.mock.contexts[0] as MemberMachine).pause = { reason: 'repair' };
  await world.runFor(1_001);
  expect(ownersOn('a')).toBeUndefined();
});

it('a ring closes with its transport', async () => {
  const { transports, on, until } = await simulate('a');
  void transports.get('a')!.close();
  await until(() => on('a').view() === undefined);
  await expect(on('a').ready()).rejects.toMatchObject({ code: 'RAFT_CLOSED' });
});

it('without onProblem, a problem is a warning', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const mayJoin: RingOptions['mayJoin'] = () => {
    throw new Error('no list');
  };
  const { start, until } = await simulate('a', { mayJoin, onProblem: undefined as never });
  start('b');
  await until(() => warn.mock.calls.length > 0);
  expect(warn).toHaveBeenCalledWith("@ds/raft: a: the ring cannot add 'b' yet: no list");
});
