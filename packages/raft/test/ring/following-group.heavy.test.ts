import { describe, expect, it, onTestFinished } from 'vitest';
import { openRaftMember } from '../../src/index.ts';
import { followingWorld, type Program } from './following-world.ts';

async function running(ids: string, program: Partial<Program> = {}) {
  const problems: string[] = [];
  const onProblem = (problem: string) => void problems.push(problem);
  const place = followingWorld(1, { founders: [...'abc'], onProblem, ...program });
  onTestFinished(() => place.world.close());
  for (const id of ids) place.start(id);
  await place.world.runFor(6_000);
  const voters = (id = 'a') => place.on(id).group.status().configuration.voters.toSorted().join('');
  return { ...place, problems, voters };
}

describe('a group that follows a ring', () => {
  it('has five voters, replaces one that is down, and serves calls on its learners', async () => {
    const { world, on, settle, voters, problems } = await running('abcdefg');
    const { learners } = on('a').group.status().configuration;
    expect([voters().length, learners.length]).toEqual([5, 2]);
    expect(await settle(on(learners[0]!).group.propose('x'))).toBe(1);

    world.crash('b');
    await world.runFor(8_000);
    expect(voters()).toMatch(/^[^b]{5}$/);
    expect(problems).toEqual([]);
  });

  it.each([...'abc'])('lets %s remove itself, down to the last node', async (first) => {
    const { world, on, settle, voters } = await running('abc');
    const [second, last] = [...'abc'].filter((id) => id !== first) as [string, string];
    for (const id of [first, second]) {
      await settle(on(id).group.propose(id));
      await settle(
        on(id)
          .ring.remove(id)
          .then(() => world.crash(id)),
      );
    }
    expect(await settle(on(last).group.propose(last))).toBe(3);
    expect(voters(last)).toBe(last);
  });

  it('names a node that lacks it, and keeps a retiring voter until that node has a copy', async () => {
    const { world, start, on, settle, voters, problems } = await running('abc');
    start('d', { groups: [] });
    await world.runFor(3_000);
    const removal = on('a').ring.remove('c');
    await world.runFor(12_000);
    expect(voters()).toBe('abc');
    expect(problems.join()).toContain("gets no answer from 'd'");
    expect(problems.join()).not.toContain('can be stopped');

    world.crash('d');
    start('d');
    await settle(removal);
    await world.runFor(2_000);
    expect([voters(), on('a').group.status().problem]).toEqual(['abd', undefined]);
  });

  it('takes a wiped founder back only when it is emptied after its removal', async () => {
    const { world, start, on, settle, voters, problems } = await running('abc');
    // Each delay gives the founder's requests to join another timing within the removal.
    for (const delayMs of [2_000, 2_170, 2_340]) {
      world.crash('c', { disk: 'lost' });
      start('c');
      await world.runFor(delayMs);
      expect(on('c').group.status().lastIndex).toBe(0);
      await settle(on('a').ring.remove('c'));
      await world.runFor(3_000);
      expect(voters()).toBe('ab');
      await expect(on('c').ring.ready()).rejects.toThrow('empty all its directories');

      world.crash('c', { disk: 'lost' });
      start('c');
      await world.runFor(3_000);
      expect(voters()).toBe('abc');
    }
    expect(problems.join()).toMatch(/group 'executed': 'c' has another disk.*Replace a lost disk/);
  });

  it('ends the calls of a removed node that no member answers any more', async () => {
    const { world, on, settle } = await running('abc');
    await settle(on('a').ring.remove('c'));
    world.partition([['a', 'b'], ['c']]);
    const { group, ring } = on('c');

    const calls = [group.propose('x'), group.query(), group.readIndex(), ring.remove('c')];
    const codes = (await settle(Promise.allSettled(calls))).map((each) => Object(each).reason.code);
    const [uncertain, removed] = ['RAFT_UNCERTAIN', 'RAFT_WRONG_IDENTITY'];
    expect(codes).toEqual([uncertain, removed, removed, uncertain]);

    world.heal();
    await world.runFor(2_000);
    expect(await settle(group.propose('y'))).toBeGreaterThan(0);
  });

  it('is not founded again by founders that return with empty disks', async () => {
    const { world, start, on, settle, until } = await running('abc', { founders: [...'ab'] });
    await settle(on('a').group.propose('old'));
    for (const id of 'ab') {
      await settle(on('c').ring.remove(id));
      world.crash(id, { disk: 'lost' });
    }

    // The ring admits the first before the second starts, and the group does not.
    start('a');
    await until(() => on('c').ring.status().raft.configuration.voters.includes('a'));
    start('b');
    await settle(on('a').group.propose('new'));
    expect(await settle(on('c').group.query())).toEqual({ ids: ['old', 'new'] });
  });

  it('is not founded again by a sole founder that has rejoined the ring', async () => {
    const { world, start, on, settle } = await running('ab', { founders: ['a'] });
    await settle(on('a').group.propose('old'));
    await settle(on('b').ring.remove('a'));
    world.crash('a', { disk: 'lost' });

    // The only node with the data opens the group late.
    start('b', { groups: [] });
    start('a', { founders: [], options: { members: ['a'], bootstrap: undefined } });
    await world.runFor(15_000);
    start('b');
    expect(await settle(on('a').group.propose('new'))).toBe(2);
  });

  it('is added to a ring by a sole founder, while another node still lacks it', async () => {
    const { world, start, on, settle } = await running('ab', { founders: ['a'], groups: [] });
    start('a', { groups: ['executed'] });
    await world.runFor(500);
    expect(await settle(on('a').group.propose('x'))).toBe(1);
  });

  it('stops with a second ring, which a sole founder has formed on an empty disk', async () => {
    const { world, start, on, settle } = await running('abc', { founders: ['a'] });
    world.crash('a', { disk: 'lost' });
    start('a');
    await world.runFor(4_000);

    await expect(settle(on('a').group.propose('x'))).rejects.toThrow('follows a second ring');
    await expect(settle(on('a').group.query())).rejects.toThrow('follows a second ring');
    expect(await settle(on('b').group.propose('y'))).toBe(1);
  });

  it('names a node without the option', async () => {
    const { world, start, problems } = await running('ab');
    start('c', { options: { ring: undefined } });
    await world.runFor(15_000);
    expect(problems.join()).toContain("'c' leads it, because that node lacks the option ring");
  });

  it('keeps a member that the ring has never listed, until remove names it', async () => {
    const options = { members: [...'abc'] };
    const { world, on, settle, voters, problems } = await running('ab', {
      founders: [...'ab'],
      options,
    });
    world.addNode('c', ({ transport, fileSystem, clock, random }) =>
      openRaftMember({
        bootstrap: true,
        ...options,
        transport,
        fileSystem,
        clock,
        random,
        name: 'executed',
        directory: 'data',
        initial: { ids: [] },
        execute() {},
        onProblem() {},
      }),
    );
    await world.runFor(15_000);
    expect(voters()).toBe('abc');
    expect(problems.join()).toContain("has the member 'c', which the ring lacks");

    if (on('a').group.status().leader === 'c') world.crash('c');
    await settle(on('a').ring.remove('c'));
    expect(voters()).toBe('ab');
  });
});

it.each(['leader', 'follower', 'learner'])(
  'a removed %s passes proposals and queries on, and rejects readIndex',
  async (role) => {
    const ids = role === 'learner' ? 'abcdef' : 'abc';
    const { world, on, settle, problems } = await running(ids);
    const { leader, configuration } = on('a').group.status();
    const follower = configuration.voters.find((id) => id !== leader);
    const id = { leader, follower, learner: configuration.learners[0] }[role]!;
    const { ring, group } = on(id);
    await settle(ring.remove(id));

    await settle(group.propose('x'));
    expect(await settle(group.query())).toEqual({ ids: ['x'] });
    await expect(settle(group.readIndex())).rejects.toMatchObject({ code: 'RAFT_WRONG_IDENTITY' });
    expect(await settle(group.query(undefined, { maxStalenessMs: 10 }))).toEqual({ ids: ['x'] });
    await world.runFor(12_000);
    expect(problems.filter((problem) => !problem.endsWith('ring.remove has resolved'))).toEqual([]);
    expect(problems.join()).not.toContain('offline');

    await settle(group.close());
    await expect(settle(group.query())).rejects.toMatchObject({ code: 'RAFT_CLOSED' });
  },
);

it.each(['voter', 'learner'] as const)(
  'without a ring, readIndex of a removed %s waits, with an alert, until it is added again',
  async (type) => {
    const problems: string[] = [];
    const { world, on, start, settle } = followingWorld(1, {
      founders: [...'abc'],
      options: { ring: undefined },
      onProblem: (problem) => problems.push(problem),
    });
    for (const id of 'abc') start(id);
    await world.runFor(5_000);
    const leader = on('a').group.status().leader!;
    const id = leader === 'a' ? 'b' : 'a';
    await settle(on(leader).group.node.changeMembers([{ type, id }]));
    await world.runFor(1_000);
    await settle(on(leader).group.node.changeMembers([{ type: 'remove', id }]));

    const reading = on(id).group.readIndex();
    await world.runFor(30_000);
    expect(problems.join()).toContain('it can be stopped');
    await settle(on(leader).group.node.changeMembers([{ type: 'voter', id }]));
    expect(await settle(reading)).toBeGreaterThan(0);
    await world.runFor(2_000);
    expect(on(id).group.status().problem).toBeUndefined();
  },
);
