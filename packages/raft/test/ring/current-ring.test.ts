/** The rules that bound a ring's staleness, on a node whose reads take as long as the test says. */
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { missedViews } from '@ds/internal';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { RaftStatus } from '../../src/interfaces/node.ts';
import type { Roster } from '../../src/ring/confirmed-ring.ts';
import { CurrentRing } from '../../src/ring/current-ring.ts';

const NEVER_MS = 1e9;

/** Changes of `group` take effect at the next read. */
function open(given: { readMs?: number; role?: string; roster?: Roster | undefined } = {}) {
  const clock = new ManualClock({ wallMs: 1e12 });
  const group = {
    roster: { epoch: 1, nodes: ['a', 'b', 'c'], down: [] } as Roster | undefined,
    role: 'follower',
    peers: { b: { active: true }, c: { active: true } } as Record<string, { active: boolean }>,
    readMs: 0,
    hasMajority: true,
    ...given,
  };
  const readsAtMs: number[] = [];
  const written: (readonly string[])[] = [];
  const ring = new CurrentRing({
    clock,
    node: {
      self: 'a',
      status: () => group as unknown as RaftStatus,
      async readIndex(options) {
        readsAtMs.push(clock.monotonic());
        if (group.readMs > 0) await sleep(clock, group.readMs, options?.signal);
        if (!group.hasMajority) throw new Error('no leader');
        return 1;
      },
    },
    readRoster: () => group.roster,
    async writeDown(down) {
      written.push(down);
      group.roster = { ...group.roster!, epoch: group.roster!.epoch + 1, down };
    },
  });
  onTestFinished(() => ring.close());
  const owners = () => ring.current?.nodes.map(({ id }) => id).join('');
  return { clock, group, ring, owners, readsAtMs, written };
}

describe('the age of a ring', () => {
  it.each([
    ['hang', { readMs: NEVER_MS }],
    ['fail', { hasMajority: false }],
    ['find no roster', { roster: undefined }],
  ])('ends it a second after its confirmation, if later reads %s', async (_, change) => {
    const { clock, group, ring, owners } = open();
    await clock.run(0);
    Object.assign(group, change);
    await clock.run(1_000);
    expect([owners(), ring.leftMs]).toEqual(['abc', 0]);
    await clock.run(1);
    expect(owners()).toBeUndefined();
  });

  it('starts before the read that confirms it', async () => {
    const { clock, group, ring, owners } = open({ readMs: 700 });
    group.readMs = NEVER_MS;
    await clock.run(699);
    expect(owners()).toBeUndefined();
    await clock.run(1);
    expect([owners(), ring.leftMs]).toEqual(['abc', 300]);
  });

  it('starts before the read on the monotonic clock, while the wall clock is set back', async () => {
    const { clock, ring } = open({ readMs: 700 });
    clock.setWall(0);
    await clock.run(700);
    expect(ring.leftMs).toBe(300);
  });

  it('leaves no time to a ring whose read took over a second', async () => {
    const { clock, owners } = open({ readMs: 1_001 });
    await clock.run(1_001);
    expect(owners()).toBeUndefined();
  });

  it('counts a suspend, in which only the wall clock runs', async () => {
    const { clock, owners } = open();
    await clock.run(100);
    clock.setWall(clock.now() + 901);
    expect(owners()).toBeUndefined();
    await clock.run(200);
    expect(owners()).toBe('abc');
  });

  it('counts a suspend during the read', async () => {
    const { clock, owners } = open({ readMs: 100 });
    clock.setWall(clock.now() + 60_000);
    await clock.run(100);
    expect(owners()).toBeUndefined();
  });
});

it('reads start 300 ms apart, or at the end of a slower one, until the ring closes', async () => {
  const { clock, group, ring, readsAtMs } = open({ readMs: 100 });
  group.readMs = 500;
  group.hasMajority = false;
  await clock.run(900);
  ring.close();
  await clock.run(0);
  expect([readsAtMs, clock.pendingTimers]).toEqual([[0, 300, 800], 0]);
});

it('a ring is one object per epoch, and carries the rings that a node has missed', async () => {
  const { clock, group, ring, owners } = open();
  expect(ring.history).toEqual([]);
  await clock.run(0);
  const first = ring.current!;
  await clock.run(600);
  expect(ring.current).toBe(first);
  expect(ring.history).toEqual([{ epoch: 1, nodes: ['a', 'b', 'c'] }]);

  const nodes = ['a', 'b', 'c'];
  const earlier = [group.roster!, { epoch: 2, nodes, down: ['b'] }];
  group.roster = { epoch: 3, nodes, down: ['c'], earlier };
  await clock.run(300);
  expect([ring.current!.epoch, owners()]).toEqual([3, 'ab']);
  expect(missedViews(first, ring.current!)).toMatchObject([
    { epoch: 2, nodes: [{ id: 'a' }, { id: 'c' }] },
  ]);
});

it('keys have owners even if every node is listed as down', async () => {
  const { clock, owners } = open({ roster: { epoch: 1, nodes: ['b', 'c'], down: ['b', 'c'] } });
  await clock.run(0);
  expect(owners()).toBe('bc');
});

describe('the list of down nodes', () => {
  /** Node c is silent from the first read on. */
  function openWithSilentPeer(role = 'leader') {
    const opened = open({ role });
    delete opened.group.peers.c;
    return opened;
  }

  it('changes once a node has been silent, or back, for three seconds', async () => {
    const { clock, group, written } = openWithSilentPeer();
    await clock.run(2_999);
    expect(written).toEqual([]);
    await clock.run(301);
    expect(written).toEqual([['c']]);
    group.peers.c = { active: true };
    await clock.run(3_299);
    expect(written).toEqual([['c']]);
    await clock.run(1);
    expect(written).toEqual([['c'], []]);
  });

  it('is written only by the leader', async () => {
    const { clock, group, written } = openWithSilentPeer('follower');
    group.roster = { ...group.roster!, down: ['removed'] };
    await clock.run(6_000);
    expect(written).toEqual([]);
  });

  it.each([
    ['the node responds', { peers: { b: { active: true }, c: { active: true } } }],
    ['another node leads', { role: 'follower' }],
    ['the node is no member', { roster: { epoch: 1, nodes: ['a', 'b'], down: [] } }],
  ])('waits three seconds again after a moment in which %s', async (_, change) => {
    const { clock, group, written } = openWithSilentPeer();
    await clock.run(2_400);
    const before = { ...group };
    Object.assign(group, change);
    await clock.run(300);
    Object.assign(group, before);
    await clock.run(3_299);
    expect(written).toEqual([]);
    await clock.run(1);
    expect(written).toEqual([['c']]);
  });
});
