import { describe, expect, it } from 'vitest';
import { Group } from './group.ts';

const three = { a: {}, b: {}, c: {} };

describe('elections (paper 5.2, 5.4.1; thesis 9.6)', () => {
  it('elects one leader, which immediately commits an entry of its term', () => {
    const group = new Group(three);
    group.elect('a');
    expect(group.core('a').commitIndex).toBe(1);
    for (const id of ['b', 'c']) expect(group.core(id).leader).toBe('a');
  });

  it.each([
    [false, 502],
    [true, 2],
  ])(
    'with consecutiveTerms %s, a first candidacy after term 1 has term %i',
    (consecutiveTerms, term) => {
      const start = { terms: [1], settings: { consecutiveTerms } };
      const group = new Group({ a: start, b: start, c: start });
      group.timeout('a', 0.5);
      group.settle();
      expect(group.core('a').status()).toMatchObject({ role: 'leader', term });
    },
  );

  it('campaigns at the deadline that it reports, and reports none as leader', () => {
    const group = new Group(three);
    group.tick('a', group.core('a').electionDeadlineMs! - 1);
    expect(group.core('a').role).toBe('follower');
    group.tick('a', 1);
    expect(group.core('a').role).toBe('pre-candidate');
    group.settle();
    expect(group.core('a').role).toBe('leader');
    expect(group.core('a').electionDeadlineMs).toBeUndefined();
  });

  it('lets two candidates of one term split the votes, and neither lead', () => {
    const group = new Group({ a: {}, b: {}, c: {}, d: {} });
    group.timeout('a');
    group.timeout('b');
    group.deliver(({ message }) => message.kind === 'pre-vote');
    group.deliver(({ message }) => message.kind === 'pre-vote-response');
    group.deliver(({ from, to }) => (from === 'a' && to === 'c') || (from === 'b' && to === 'd'));
    group.settle();
    expect(group.core('a').term).toBe(1);
    expect(group.core('b').term).toBe(1);
    expect([...group.members.values()].some(({ core }) => core.role === 'leader')).toBe(false);
  });

  it('does not elect a member whose log lacks possibly committed entries', () => {
    const group = new Group({ a: { terms: [1] }, b: { terms: [1, 2] }, c: { terms: [1, 2] } });
    group.timeout('a');
    group.settle();
    expect(group.core('a').role).not.toBe('leader');
    group.elect('b');
    expect(group.member('a').terms).toEqual([1, 2, 3]);
  });

  it('is not disrupted by a member that rejoins after a partition', () => {
    const group = new Group(three);
    group.elect('a');
    const pass = (): void => {
      for (let i = 0; i < 50; i += 1) {
        group.tick('c', 10);
        group.tick('a', 10);
        group.settle();
      }
    };
    group.cut('c');
    pass();
    expect(group.core('c').role).toBe('pre-candidate');
    expect(group.core('c').term).toBe(1);
    group.heal();
    pass();
    expect(group.core('a').term).toBe(1);
    expect(group.core('c').leader).toBe('a');
  });

  it('makes a leader without a quorum step down', () => {
    const group = new Group(three);
    group.elect('a');
    group.cut('a');
    group.tick('a', 50);
    expect(group.core('a').role).toBe('leader');
    group.tick('a', 60);
    expect(group.core('a').role).toBe('follower');
  });

  it('neither sends nor counts a vote before it is durable', () => {
    const group = new Group(three);
    for (const id of ['a', 'b', 'c']) group.slowDisks.add(id);
    group.timeout('a');
    group.settle();
    expect(group.core('a').role).toBe('candidate');
    expect(group.inFlight).toEqual([]);
    group.persist('a');
    group.deliver();
    expect(group.core('b').status().votedFor).toBe('a');
    expect(group.inFlight).toEqual([]);
    group.persist('b');
    group.settle();
    expect(group.core('a').role).toBe('leader');
  });

  it('transfers leadership to an up-to-date member (thesis 3.10)', () => {
    const group = new Group(three);
    group.elect('a');
    group.propose('a');
    group.core('a').step({ kind: 'transfer', to: 'b' });
    group.propose('a');
    expect(group.member('a').refusals).toEqual(['RAFT_NOT_LEADER']);
    group.settle();
    expect(group.core('b').role).toBe('leader');
    expect(group.core('a').leader).toBe('b');
  });
});

describe('replication (paper 5.3)', () => {
  it('commits by heartbeat the unacknowledged entries that a follower has received', () => {
    const group = new Group(three);
    group.elect('a');
    group.slowDisks.add('c');
    group.propose('a');
    group.settle();
    group.cut('c');
    group.propose('a');
    group.settle();
    group.heal();
    group.core('a').step({ kind: 'read', id: 1, nowMs: 0 });
    group.tick('a', 0);
    group.deliver(({ message }) => message.kind === 'heartbeat');
    expect(group.core('a').commitIndex).toBe(3);
    expect(group.core('c').commitIndex).toBe(2);
  });

  it('brings every follower of figure 7 to the log of its leader', () => {
    const figure7 = {
      leader: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
      a: [1, 1, 1, 4, 4, 5, 5, 6, 6],
      b: [1, 1, 1, 4],
      c: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
      d: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
      e: [1, 1, 1, 4, 4, 4, 4],
      f: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    };
    const starts = Object.entries(figure7).map(([id, terms]) => {
      return [id, { terms, hardState: { term: 7, votedFor: undefined } }] as const;
    });
    const group = new Group(Object.fromEntries(starts));
    group.elect('leader');
    for (const { terms } of group.members.values()) expect(terms).toEqual([...figure7.leader, 8]);
    expect(group.core('leader').commitIndex).toBe(11);
  });

  it('skips whole terms of a follower that differs in thousands of entries', () => {
    const mine = [...Array<number>(3000).fill(1), ...Array<number>(10).fill(4)];
    const other = [...Array<number>(1000).fill(1), ...Array<number>(2000).fill(2)];
    const group = new Group({ a: { terms: mine }, b: { terms: other }, c: { terms: mine } });
    group.timeout('a');
    let rejections = 0;
    while (group.inFlight.length > 0) {
      rejections += group.inFlight.filter(
        ({ message }) => message.kind === 'append-rejected',
      ).length;
      group.deliver();
    }
    expect(group.member('b').terms).toEqual([...mine, 5]);
    expect(rejections).toBeLessThan(5);
  });

  it('does not truncate on a delayed, duplicated append', () => {
    const group = new Group(three);
    group.elect('a');
    group.propose('a');
    const late = group.inFlight.filter(
      ({ to, message }) => to === 'b' && message.kind === 'append',
    );
    group.propose('a');
    group.settle();
    for (const { to, from, message } of late) group.receive(to, from, message);
    expect(group.member('b').terms).toEqual([1, 1, 1]);
  });

  it('retransmits lost entries without waiting for new commands', () => {
    const group = new Group(three);
    group.elect('a');
    group.propose('a');
    group.propose('a');
    group.drop(({ message }) => message.kind === 'append');
    expect(group.core('a').commitIndex).toBe(1);
    for (let i = 0; i < 3; i += 1) {
      group.tick('a', 10);
      group.settle();
    }
    expect(group.core('a').commitIndex).toBe(3);
  });

  it('keeps appends in flight within the window', () => {
    const group = new Group(three);
    group.elect('a');
    group.cut('b');
    for (let i = 0; i < 20; i += 1) group.propose('a');
    const appends = group.inFlight.filter((p) => p.to === 'b' && p.message.kind === 'append');
    expect(appends.length).toBe(8);
  });

  it('rejects proposals beyond maxUncommittedBytes, and accepts them again later', () => {
    const group = new Group(three);
    group.elect('a');
    group.propose('a', 900);
    group.propose('a', 900);
    expect(group.member('a').refusals).toEqual(['RAFT_OVERLOADED']);
    group.settle();
    group.propose('a', 900);
    expect(group.member('a').refusals.length).toBe(1);
  });
});

describe('commitment (paper 5.4.2)', () => {
  it('does not commit an older entry by counting: figure 8', () => {
    const group = new Group({
      s1: { terms: [1, 2], hardState: { term: 3, votedFor: undefined } },
      s2: { terms: [1, 2], hardState: { term: 3, votedFor: undefined } },
      s3: { terms: [1], hardState: { term: 3, votedFor: undefined } },
      s4: { terms: [1], hardState: { term: 3, votedFor: undefined } },
      s5: { terms: [1, 3], hardState: { term: 3, votedFor: undefined } },
    });
    group.cut('s5');
    group.timeout('s1');
    for (let i = 0; i < 4; i += 1) group.deliver(({ message }) => message.kind !== 'append');
    expect(group.core('s1').role).toBe('leader');
    // The entry of term 2 reaches s3, the one of term 4 reaches no follower: figure 8 (c).
    const previous = { previousIndex: 1, previousTerm: 1, commitIndex: 0 };
    const [entry] = group.member('s1').entries.slice(1, 2);
    group.drop();
    group.receive('s3', 's1', { kind: 'append', term: 4, ...previous, entries: [entry!] });
    group.receive('s2', 's1', { kind: 'append', term: 4, ...previous, entries: [entry!] });
    group.deliver(({ message }) => message.kind === 'append-response');
    expect(group.core('s1').status().peers.s3!.matchIndex).toBe(2);
    expect(group.core('s1').commitIndex).toBe(0);
    // Now also the one of term 4: figure 8 (e).
    for (let i = 0; i < 4; i += 1) {
      group.tick('s1', 10);
      group.settle();
    }
    expect(group.core('s1').commitIndex).toBe(3);
  });
});

describe('appends and the disk', () => {
  it('sends while its own disk is syncing, and counts itself only afterwards', () => {
    const group = new Group(three);
    group.elect('a');
    group.slowDisks.add('a');
    group.cut('c');
    group.propose('a');
    expect(group.inFlight.some(({ message }) => message.kind === 'append')).toBe(true);
    group.settle();
    expect(group.core('a').commitIndex).toBe(1);
    group.persist('a');
    expect(group.core('a').commitIndex).toBe(2);
  });

  it("commits without the leader's disk, and the leader applies only durable entries", () => {
    const group = new Group(three);
    group.elect('a');
    group.slowDisks.add('a');
    group.propose('a');
    group.settle();
    expect(group.core('a').commitIndex).toBe(2);
    expect(group.member('a').applied).toEqual([1]);
    group.persist('a');
    expect(group.member('a').applied).toEqual([1, 2]);
  });

  it('acknowledges an append when it is on disk, and not before', () => {
    const group = new Group(three);
    group.elect('a');
    group.slowDisks.add('b');
    group.propose('a');
    group.settle();
    expect(group.core('a').status().peers.b!.matchIndex).toBe(1);
    group.persist('b');
    group.settle();
    expect(group.core('a').status().peers.b!.matchIndex).toBe(2);
  });

  it('restores a snapshot only after the log reset is durable', () => {
    const group = new Group({ a: {}, b: {}, c: {} });
    group.elect('a');
    const core = group.core('c');
    const base = { index: 50, term: 1, configuration: core.configuration };
    core.step({ kind: 'staged', base });
    const { write, restore } = core.ready()!;
    expect(write!.reset).toEqual(base);
    expect(restore).toBeUndefined();
    const { sequence, term, index } = write!;
    core.step({ kind: 'persisted', sequence, term, index });
    expect(core.ready()!.restore).toEqual(base);
  });

  it('does not treat an overwritten and rewritten entry as durable (ABA)', () => {
    const group = new Group({ a: { terms: [1] }, b: { terms: [1] }, c: { terms: [1] } });
    group.slowDisks.add('a');
    const at = { previousIndex: 1, previousTerm: 1, commitIndex: 0 };
    const entry = (term: number) => {
      return { index: 2, term, kind: 'no-op', command: new Uint8Array(0) } as const;
    };
    group.receive('a', 'b', { kind: 'append', term: 2, ...at, entries: [entry(2)] });
    group.receive('a', 'c', { kind: 'append', term: 3, ...at, entries: [entry(3)] });
    group.receive('a', 'b', { kind: 'append', term: 4, ...at, entries: [entry(2)] });
    // The first write is done: entry 2 of term 2 was on disk, and the second is overwriting it.
    group.persist('a', 1);
    expect(group.core('a').status().durableIndex).toBe(1);
    group.persist('a', 1);
    expect(group.core('a').status().durableIndex).toBe(1);
    group.persist('a', 1);
    expect(group.core('a').status().durableIndex).toBe(2);
  });
});

describe('reads (thesis 6.4)', () => {
  it('waits until the leader has committed in its own term', () => {
    const group = new Group({ a: { terms: [1] }, b: { terms: [1] }, c: { terms: [1] } });
    group.timeout('a');
    for (let i = 0; i < 4; i += 1) group.deliver(({ message }) => message.kind !== 'append');
    group.read('a', 1);
    group.deliver(({ message }) => message.kind !== 'append');
    group.deliver(({ message }) => message.kind !== 'append');
    expect(group.member('a').reads).toEqual([]);
    group.settle();
    expect(group.member('a').reads).toEqual([1]);
  });

  it('is not served by a leader that finds no majority, and is served by the next', () => {
    const group = new Group(three);
    group.elect('a');
    group.cut('a');
    group.read('a', 7);
    group.settle();
    expect(group.member('a').reads).toEqual([]);
    group.elect('b');
    group.tick('a', 0);
    group.heal();
    for (let i = 0; i < 3; i += 1) {
      group.tick('b', 10);
      group.settle();
    }
    expect(group.core('a').leader).toBe('b');
    expect(group.member('a').reads).toEqual([7]);
  });

  it("is served by a follower once it has applied the leader's commit index", () => {
    const group = new Group(three);
    group.elect('a');
    group.propose('a');
    group.settle();
    group.read('c', 3);
    group.settle();
    expect(group.member('c').reads).toEqual([3]);
    expect(group.member('c').applied).toEqual([1, 2]);
  });

  it('is resent to the leader when the response is lost', () => {
    const group = new Group(three);
    group.elect('a');
    group.read('c', 3);
    group.drop();
    group.tick('c', 30);
    group.settle();
    expect(group.member('c').reads).toEqual([3]);
  });
});

describe('leases (thesis 6.4.1)', () => {
  const leases = { settings: { leaseReads: true, maxClockDrift: 0.1 } };
  const group = (): Group => {
    const started = new Group({ a: leases, b: leases, c: leases });
    started.elect('a');
    started.tick('a', 10);
    started.settle();
    return started;
  };

  it('let a leader with an acknowledged heartbeat read locally', () => {
    const leased = group();
    leased.read('a', 1);
    expect(leased.inFlight).toEqual([]);
    expect(leased.member('a').reads).toEqual([1]);
  });

  it('expire before followers may vote, by the allowed clock drift', () => {
    const leased = group();
    leased.cut('b', 'c');
    leased.nowMs += 81;
    leased.read('a', 1);
    expect(leased.member('a').reads).toEqual([1]);
    leased.nowMs += 1;
    leased.read('a', 2);
    expect(leased.member('a').reads).toEqual([1]);
  });

  it('begin when the heartbeat was sent, however late its response', () => {
    const leased = group();
    leased.tick('a', 10);
    leased.deliver(({ from }) => from === 'a');
    leased.nowMs += 80;
    leased.deliver(({ to }) => to === 'a');
    leased.cut('a');
    leased.nowMs += 21;
    // 101 ms after the heartbeat, the followers may vote again.
    leased.tick('b', 0);
    leased.settle();
    expect(leased.core('b').role).toBe('leader');
    leased.read('a', 1);
    expect(leased.member('a').reads).toEqual([]);
  });

  it('withhold a vote in a term that the follower learned from a delayed response', () => {
    const leased = group();
    const standing = { lastIndex: 0, lastTerm: 0, watermarks: [] };
    const late = { kind: 'pre-vote-response', term: 2, granted: false, ...standing } as const;
    leased.tick('a', 10);
    leased.settle();
    leased.receive('b', 'c', late);
    expect(leased.core('b').term).toBe(2);
    const lastIndex = leased.core('b').end.index;
    const ask = { kind: 'vote', term: 2, lastIndex, lastTerm: 1, transfer: false } as const;
    leased.receive('b', 'c', { ...ask, watermarks: [] });
    expect(leased.core('b').status().votedFor).toBe(undefined);
  });

  it('are void after a leadership transfer begins', () => {
    const leased = group();
    leased.core('a').step({ kind: 'transfer', to: 'b' });
    leased.tick('a', 0);
    leased.read('a', 1);
    expect(leased.member('a').reads).toEqual([]);
  });

  it('keep a member that restarts from voting for an election timeout', () => {
    const restarted = { hardState: { term: 1, votedFor: undefined } };
    const reborn = new Group({ a: leases, b: { ...leases, ...restarted }, c: leases });
    const standing = { lastIndex: 0, lastTerm: 0, watermarks: [] };
    const ask = { kind: 'vote', term: 2, transfer: false, ...standing } as const;
    reborn.receive('b', 'a', ask);
    expect(reborn.core('b').term).toBe(1);
    reborn.nowMs += 100;
    reborn.receive('b', 'a', ask);
    expect(reborn.core('b').status().votedFor).toBe('a');
  });
});

it('low-priority members campaign only if no other member does', () => {
  const low = { settings: { electionPriority: 0 } };
  const group = new Group({ a: {}, b: low, c: low });
  expect(group.core('a').deadline).toBe(100);
  expect(group.core('b').deadline).toBe(300);
});

it('a leader with a hung disk transfers leadership, unless all disks are equally slow', () => {
  const group = new Group({ a: {}, b: {}, c: {} });
  group.elect('a');
  group.slowDisks.add('a');
  group.propose('a');
  group.settle();
  expect(group.core('a').commitIndex).toBe(2);
  for (let ms = 0; ms < 60; ms += 10) {
    group.tick('a', 10);
    group.settle();
  }
  const next = ['b', 'c'].find((id) => group.core(id).role === 'leader');
  expect(next).toBeDefined();
  group.propose(next!);
  group.settle();
  expect(group.core(next!).appliedIndex).toBe(group.core(next!).end.index);

  const slow = new Group({ a: {}, b: {}, c: {} });
  slow.elect('a');
  for (const id of ['a', 'b', 'c']) slow.slowDisks.add(id);
  slow.propose('a');
  for (let ms = 0; ms < 200; ms += 10) {
    slow.tick('a', 10);
    slow.settle();
  }
  expect(slow.core('a').role).toBe('leader');
});
