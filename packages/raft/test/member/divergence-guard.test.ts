import { ManualClock } from '@ds/clock/memory';
import { SimDisk, seededRandom } from '@ds/sim';
import { StorageError } from '@ds/storage';
import { describe, expect, it, onTestFinished } from 'vitest';
import { MemoryRaftLog } from '../../src/log/memory-log.ts';
import { fingerprintOf } from '../../src/member/determinism.ts';
import { DivergenceGuard } from '../../src/member/divergence-guard.ts';
import type { PeerRequest, Report } from '../../src/member/peer-protocol.ts';
import { SnapshotSource } from '../../src/member/state-transfer.ts';
import {
  add,
  addWithFee,
  effectOf,
  type MachineOptions,
  openMachine,
  type Rule,
  settled,
} from './machine.ts';

const HEARTBEAT_MS = 100;
const digest = effectOf({ isDigest: true });

/** Guards that call each other directly. The first member leads, and the test commits the entries. */
function group(...ids: string[]) {
  const clock = new ManualClock();
  const members = new Map<string, Member>();
  const state = { leader: ids[0]!, voters: ids, older: [] as string[], down: [] as string[] };
  const transfers: string[] = [];
  type Member = Awaited<ReturnType<typeof build>>;

  async function build(self: string, options: MachineOptions & { accepts?: boolean }) {
    const opened = await openMachine({ ...options, clock });
    const { machine, entries } = opened;
    const closed = new AbortController();
    onTestFinished(() => closed.abort());
    const alerts = new Map<string, string>();
    const reports = new Map<string, Report>();
    const failures: unknown[] = [];
    const read = (first: number, last: number) =>
      entries.filter(({ index }) => index >= first && index <= last);
    const configuration = () => ({ voters: state.voters, outgoing: [], learners: [] });
    const node = {
      ...{ self, maxCommandBytes: 50 },
      get core() {
        return { leader: state.leader, role: state.leader === self ? 'leader' : 'follower' };
      },
      status: () => ({
        members: ids,
        configuration: configuration(),
        firstIndex: 1,
        state: 'open',
      }),
      transferLeadership: async (to: string) => void transfers.push(to),
    };
    const parts = { node, machine, clock, log: Object.assign(new MemoryRaftLog(), { read }) };
    const ask = async (id: string, request: PeerRequest) => {
      const peer = members.get(id);
      if (!peer || state.down.includes(id) || state.older.includes(id)) return undefined;
      if (request.kind === 'snapshot') return peer.source.part(self, request.index, request.offset);
      reports.set(id, peer.guard.report);
      return peer.guard.checked(Object(request).index);
    };
    const start = () =>
      new DivergenceGuard({
        ...{ ...parts, apply: add, heartbeatIntervalMs: HEARTBEAT_MS, signal: closed.signal },
        peers: {
          ask,
          reportOf: (id: string) => reports.get(id),
          isOlder: (id: string) => state.older.includes(id),
        },
        alerts: { raise: alerts.set.bind(alerts), clear: alerts.delete.bind(alerts) },
        acceptsNewOutcomes: options.accepts === true,
        onChange() {},
        fail: (cause: unknown) => failures.push(cause),
      } as never);
    const guard: DivergenceGuard = start();
    const source: SnapshotSource = new SnapshotSource(parts as never);
    const alert = () => [...alerts.values()].join();
    return { ...opened, guard, source, alert, failures };
  }

  const start = async (id: string, options: Parameters<typeof build>[1] = {}) => {
    const member = await build(id, options);
    members.set(id, member);
    return member;
  };
  /** Advances the clock until `call` has settled. */
  const finish = async <T>(call: Promise<T>) => {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    for (await settled(); !isSettled && clock.pendingTimers > 0; await settled())
      clock.advance(clock.nextDeadline - clock.monotonic());
    return call;
  };
  const wait = async (ms: number) => {
    await settled();
    clock.advance(ms);
    await settled();
  };
  /** Starts a member for each rule, which applies two commands and vouches as given. */
  const ran = (...members: [rule: Rule, vouched?: number][]) =>
    Promise.all(
      members.map(async ([rule, vouched = 0], at) => {
        const member = await start(ids[at]!, { rule, code: rule === add ? 1 : 2 });
        await member.commit(5, 5);
        member.firstRuns.vouched = vouched;
        return member;
      }),
    ) as Promise<[Member, Member, Member, ...Member[]]>;
  return { ...{ clock, state, start, ran, finish, wait, transfers, members } };
}

const other: Rule = (count, change) => count + change + 1;

describe("a former leader's checksum", () => {
  it.each([
    ['stops a leader with other outcomes', other, 0, false, false],
    ['admits a leader with the same outcomes', add, 0, false, true],
    ['yields to outcomes that were acknowledged since', other, 2, false, true],
    ['yields to acceptNewOutcomes', other, 0, true, true],
  ])('%s', async (_, rule, vouched, accepts, mayAnswer) => {
    const { ran, finish, state } = group('a', 'b', 'c');
    const [a, b, former] = await ran([rule, vouched], [rule], [add]);
    state.down = ['c'];
    a.machine.acceptsNewOutcomes = accepts;
    b.guard.noteAcknowledged(former.machine.lineage.checksum);
    a.guard.receiveReport(b.guard.report);
    expect(await finish(a.guard.verifyAsLeader())).toBe(mayAnswer);
    expect(a.alert().includes('that of the former leader')).toBe(!mayAnswer);
  });

  it('stays overruled after a crash, once new outcomes have been accepted', async () => {
    const { ran, finish, state, start } = group('a', 'b', 'c');
    const [a, b, former] = await ran([other], [other], [add]);
    state.down = ['c'];
    for (const { guard } of [a, b]) guard.noteAcknowledged(former.machine.lineage.checksum);
    a.machine.acceptsNewOutcomes = true;
    a.machine.isAnswering = await finish(a.guard.verifyAsLeader());
    await finish(b.guard.confirm());
    state.down = ['a', 'b', 'c'];
    for (const [id, { disk }] of Object.entries({ a, b })) {
      const restarted = await start(id, { disk, rule: other, code: 2 });
      await restarted.commit(5, 5);
      expect(await finish(restarted.guard.verifyAsLeader()), id).toBe(true);
    }
  });

  it('survives a restart, and is not replaced by an earlier one', async () => {
    const { ran, start } = group('a', 'b');
    const [a] = await ran([add]);
    const acknowledged = { index: 9, origin: 3, sum: 2 ** 32 - 1 };
    a.guard.noteAcknowledged(acknowledged);
    a.guard.noteAcknowledged({ index: 8, origin: 3, sum: 1 });
    const restarted = await start('a', { disk: a.disk, store: a.store });
    expect(restarted.guard.report.acknowledged).toEqual(acknowledged);
  });
});

describe('a follower', () => {
  it('confirms and vouches for what the answering leader has too, and no more', async () => {
    const { ran, finish } = group('a', 'b');
    const [a, b] = await ran([add], [add]);
    await finish(b.guard.confirm());
    expect([b.guard.isConfirmed(), b.guard.report.vouched]).toEqual([false, 0]);
    a.machine.isAnswering = true;
    await b.commit(1);
    await finish(b.guard.confirm());
    expect([b.guard.isConfirmed(2), b.guard.isConfirmed()]).toEqual([true, false]);
    expect(b.guard.report).toMatchObject({ standing: 'following', vouched: 2, isOnTrust: false });
    await a.commit(1);
    b.guard.tick();
    await settled();
    expect([a.guard.isConfirmed(), b.guard.isConfirmed()]).toEqual([true, true]);
  });

  it('confirms nothing at first, also not the state before any command, and waits between attempts', async () => {
    const { start, clock, state } = group('a', 'b');
    const { guard } = await start('b');
    for (const leader of ['a', 'b', undefined]) {
      state.leader = leader!;
      const confirming = guard.confirm();
      await settled();
      expect([guard.isConfirmed(0), clock.pendingTimers]).toEqual([false, 1]);
      clock.advance(HEARTBEAT_MS);
      await confirming;
    }
  });

  it('takes a checksum that either side no longer knows for neither equal nor different', async () => {
    for (const [forgetful, origin] of [
      [0, 0],
      [1, 0],
      [0, 1],
      [1, 1],
    ] as const) {
      const { ran, finish, state } = group('a', 'b');
      const members = await ran([add], [add]);
      const [a, b] = members;
      a.machine.isAnswering = true;
      b.machine.lineage.origin = origin;
      members[forgetful].machine.lineage.sumAt = () => undefined;
      const confirming = b.guard.confirm();
      state.down = ['a'];
      await finish(confirming);
      expect([b.guard.isConfirmed(), b.guard.isSound, b.machine.lineage.origin]).toEqual([
        false,
        true,
        origin,
      ]);
    }
  });

  it('confirms nothing if its state is replaced while it asks', async () => {
    const { ran, finish } = group('a', 'b');
    const [a, b] = await ran([add], [add]);
    a.machine.isAnswering = true;
    await finish(b.guard.confirm());
    const [checked, snapshot] = [a.guard.checked(2), a.machine.snapshot()];
    a.guard.checked = () =>
      b.machine.restore(snapshot, snapshot.chunks()).then(() => checked) as never;
    await finish(b.guard.confirm());
    expect(b.guard.isConfirmed(0)).toBe(false);
  });

  it('confirms nothing without the leader, but trusts one of 0.7.0', async () => {
    const { ran, finish, state } = group('a', 'b');
    const [, b] = await ran([add], [add]);
    state.down = ['a'];
    await finish(b.guard.confirm());
    expect(b.guard.isConfirmed()).toBe(false);
    state.older = ['a'];
    await finish(b.guard.confirm());
    expect([b.guard.isConfirmed(), b.guard.report.vouched]).toEqual([true, 0]);
  });

  it('does not confirm a state that has replaced the one that it compared', async () => {
    const { ran, finish, state } = group('a', 'b', 'c');
    const [a, b, c] = await ran([add], [add], [other]);
    a.machine.isAnswering = true;
    await finish(b.guard.confirm());
    state.older = ['a'];
    const snapshot = c.machine.snapshot();
    await b.machine.restore(snapshot, snapshot.chunks());
    expect(b.guard.isConfirmed()).toBe(false);
  });

  it('that differs has diverged, also after a restart, until it has copied the leader', async () => {
    const { ran, finish, state, start, wait } = group('a', 'b');
    const [a, b] = await ran([add], [addWithFee]);
    a.machine.isAnswering = true;
    const confirming = b.guard.confirm();
    state.down = ['a'];
    await finish(confirming);
    expect([b.guard.isConfirmed(0), b.guard.report.standing]).toEqual([false, 'diverged']);
    expect([b.alert(), b.guard.hopeless]).toEqual([expect.stringContaining('diverged'), undefined]);
    const again = await start('b', { disk: b.disk, store: b.store });
    expect(again.guard.isSound).toBe(false);
    state.down = [];
    await wait(0);
    again.guard.tick();
    await wait(0);
    expect([again.count(), again.guard.isSound, again.alert()]).toEqual([10, true, '']);
    expect(again.guard.isConfirmed()).toBe(false);
  });

  it('copies no voter that does not answer callers, and repairs at most three times in a row', async () => {
    const { ran, wait, finish } = group('a', 'b');
    const [a, b] = await ran([add], [addWithFee]);
    const round = async () => {
      for (let i = 0; i < 2; i += 1) await Promise.all([b.guard.tick(), wait(2_000)]);
      return b.count() === a.count();
    };
    a.machine.isAnswering = true;
    const confirming = b.guard.confirm();
    a.machine.isAnswering = false;
    await finish(confirming);
    expect(await round()).toBe(false);
    a.machine.isAnswering = true;
    for (const isRepaired of [true, true, true, false]) {
      expect(await round()).toBe(isRepaired);
      for (const { commit } of [a, b]) await commit(1);
    }
    await wait(600_000);
    expect(await round()).toBe(true);
  });

  it('takes over a checksum that began at an upgrade, but copies if its own is whole', async () => {
    const { ran, finish, wait } = group('a', 'b', 'c');
    const [a, b, c] = await ran([add], [other], [other]);
    Object.assign(a.machine.lineage, { origin: 1 });
    Object.assign(b.machine.lineage, { origin: 2 });
    a.machine.isAnswering = true;
    await finish(b.guard.confirm());
    expect([b.guard.isConfirmed(), b.guard.report.isOnTrust]).toEqual([true, true]);
    await a.commit({ kind: 'no-op' });
    await finish(c.guard.confirm());
    expect([c.guard.hasDiverged, c.firstRuns.isWrong, c.alert()]).toEqual([true, false, '']);
    await c.commit({ kind: 'no-op' });
    await wait(100);
    expect([c.count(), c.guard.isSound]).toEqual([10, true]);
  });
});

describe('a member', () => {
  it('that cannot apply an entry has diverged, also at its start or after a snapshot', async () => {
    const { start } = group('a', 'b');
    const [leader, member] = [await start('a'), await start('b', { rule: null })];
    member.machine.isAnswering = true;
    const applying = member.commit(1);
    expect(member.guard.isSound).toBe(false);
    await applying;
    expect([member.alert(), member.machine.isAnswering]).toEqual([
      expect.stringContaining('only execute'),
      false,
    ]);
    await leader.commit(effectOf({ id: { term: 1, serial: 1 } }));
    await member.machine.restore({ index: 5, term: 1 }, leader.machine.snapshot().chunks());
    for (const { guard, alert } of [member, await start('b', { store: member.store })])
      expect([guard.hasDiverged, alert()]).toEqual([
        true,
        expect.stringContaining('skipped the effects'),
      ]);
  });

  it('reports what it had recorded up to a digest, but nothing on top of a wrong state', async () => {
    const { start } = group('a', 'b');
    const before = await start('a');
    await before.commit(1, 1, digest, 1);
    const after = await start('a', { disk: before.disk });
    expect(after.guard.checked(9)).toMatchObject({ index: 2, isRecorded: true });
    Object.assign(after.firstRuns, { isWrong: true }).flush(true);
    const wrong = await start('a', { disk: before.disk });
    expect(wrong.guard.checked(9)).toMatchObject({ index: 0, isRecorded: false });
  });

  it('relies only on peers that are sound, and knows which of them have other code', async () => {
    const { ran, start, members } = group('a', 'b', 'c', 'd', 'e');
    const [a, , , d] = await ran([add], [add], [other], [other]);
    Object.assign(d!.firstRuns, { isWrong: true }).flush(true);
    await start('d', { disk: d!.disk, store: d!.store, code: 2 });
    for (const id of members.keys()) await a.guard.check(id);
    expect([a.guard.soundPeers, a.guard.hopeless]).toEqual([['b', 'c'], undefined]);
    expect([...'bcde'].filter((id) => a.guard.hasOtherCode(id))).toEqual(['c', 'd']);
    expect((await group('a').start('a')).guard.hopeless).toBeUndefined();
  });

  it('names the members to start while all that it reaches as leader have diverged', async () => {
    const { ran, start, state, finish, transfers } = group('a', 'b', 'c');
    const [first, second] = await ran([other], [other], [add]);
    state.down = ['c'];
    const restartWrong = (id: string, { firstRuns, disk, store }: typeof first) => {
      Object.assign(firstRuns, { isWrong: true }).flush(true);
      return start(id, { disk, store, code: 2 });
    };
    const b = await restartWrong('b', second);
    const a = await restartWrong('a', first);
    await finish(a.guard.close());
    expect(a.alert()).toMatch(/calls wait .* Start 'c', .* acceptNewOutcomes/);
    expect(b.alert()).not.toContain('calls wait');
    state.down = [];
    a.guard.tick();
    await finish(a.guard.close());
    expect(a.alert()).not.toContain('calls wait');
    expect(transfers).toEqual(['c']);
  });

  it.each(['sync', 'close'] as const)(
    'keeps its standing after %s and a power loss',
    async (call) => {
      for (let seed = 0; seed < 8; seed += 1) {
        const { start } = group('a', 'b');
        const device = new SimDisk({ random: seededRandom(seed) });
        const disk = device.fileSystem();
        disk.mkdir('data');
        await disk.syncDirectory('.');
        const { machine, firstRuns, commit, store } = await start('a', { disk });
        await commit(5);
        Object.assign(firstRuns, { isWrong: true }).flush(true);
        await machine[call]();
        device.crash();
        const restarted = await start('a', { disk: device.fileSystem(), store });
        expect(restarted.guard.hasDiverged).toBe(true);
        for (const accepts of [true, false]) {
          await settled();
          device.crash();
          const { guard } = await start('a', { disk: device.fileSystem(), store, accepts });
          expect(guard.hasDiverged).toBe(false);
        }
      }
    },
  );

  it('writes its first runs at each tick, and stops if that or a repair fails for a cause other than space', async () => {
    const { ran, finish, wait } = group('a', 'b');
    const [a, b] = await ran([add], [other]);
    a.machine.isAnswering = true;
    let error: Error = new StorageError('STORAGE_FULL', 'no space');
    a.firstRuns.flush = b.machine.repair = () => {
      throw error;
    };
    await finish(b.guard.confirm());
    for (const failures of [[], [new Error('broken')]]) {
      await wait(0);
      error = failures[0] ?? error;
      for (const { guard } of [a, b]) guard.tick();
      await b.guard.close();
      expect([a.failures, b.failures]).toEqual([failures, failures]);
    }
  });

  it('raises an alert if it accepts a new outcome', async () => {
    const { start } = group('a');
    const before = await start('a');
    await before.commit(1);
    const after = await start('a', { rule: other, disk: before.disk, accepts: true });
    await after.commit(1);
    expect([after.guard.isSound, after.alert()]).toEqual([
      true,
      expect.stringContaining('accepted new'),
    ]);
  });
});

describe('a new leader', () => {
  type Members = [rule: Rule, vouched?: number][];
  // biome-ignore format: a table
  const ELECTIONS: [string, Members, boolean][] = [
    ['all agree', [[add], [add], [add]], true],
    ['it has one ally in a tie', [[add], [add], [other]], true],
    ['all differ in a tie', [[add], [other], [addWithFee]], true],
    ['two others agree in a tie', [[add], [other], [other]], false],
    ['as many agree with it as with another', [[add], [add], [other], [other]], true],
    ['it vouches for more than the majority', [[add, 2], [other, 1], [other, 1]], true],
    ['one other vouches for more', [[add, 1], [add, 1], [other, 2]], false],
    ['its ally vouches for as much as a rival', [[add], [add, 2], [other, 2]], true],
    ['its ally vouches only beyond what was compared', [[add], [add, 9], [other, 3]], false],
  ];

  it.each(ELECTIONS)('finds out whether it is right if %s', async (_, members, isRight) => {
    const { ran, finish } = group(...members.map((_, at) => `m${at}`));
    const [leader] = await ran(...members);
    expect(await finish(leader.guard.verifyAsLeader())).toBe(isRight);
    expect([leader.guard.isConfirmed(), leader.guard.hasDiverged]).toEqual([isRight, !isRight]);
  });

  it('that is wrong vouches for nothing, and hands over to the voter that vouches for most', async () => {
    const { ran, finish, state, transfers, wait } = group('a', 'b', 'c', 'd');
    const [a] = await ran([add, 1], [other, 1], [other, 2], [other, 3]);
    state.voters = ['a', 'b', 'c'];
    await finish(a.guard.verifyAsLeader());
    await wait(0);
    const stored = (await openMachine({ disk: a.disk })).firstRuns;
    expect([stored.vouched, stored.isWrong, transfers, a.count()]).toEqual([0, true, ['c'], 10]);
    expect(await a.guard.verifyAsLeader()).toBe(false);
    state.voters = ['a'];
    await Promise.all([a.guard.tick(), wait(0)]);
    expect(a.count()).toBe(12);
  });

  it('waits briefly for a slow member, and without limit for a majority', async () => {
    for (const [slow, delayMs] of [
      [['c'], HEARTBEAT_MS],
      [['b', 'c'], 10 * HEARTBEAT_MS],
    ] as const) {
      const { ran, wait, members } = group('a', 'b', 'c');
      const [a] = await ran([add], slow.length === 1 ? [add] : [other, 2], [other, 2]);
      let release = () => {};
      const gate = new Promise<void>((resolve) => (release = resolve));
      for (const id of slow) {
        const { guard } = members.get(id)!;
        const checked = guard.checked.bind(guard);
        guard.checked = (index) => gate.then(() => checked(index)) as never;
      }
      const verdict = a.guard.verifyAsLeader();
      await wait(delayMs);
      release();
      expect(await verdict).toBe(false);
    }
  });

  it('decides once a majority has answered, without those that are behind or lack the origin', async () => {
    const { ran, finish, start } = group('a', 'b', 'c');
    const [a, b, c] = await ran([add], [add, 9], [add]);
    b.machine.lineage.sumAt = () => undefined;
    c.guard.checked = () => new Promise(() => {}) as never;
    expect(await finish(a.guard.verifyAsLeader())).toBe(true);
    const [whole, upgraded] = [await start('a'), await start('b')];
    Object.assign(upgraded.machine.lineage, { origin: 1 });
    upgraded.firstRuns.vouched = 1;
    expect([await finish(whole.guard.verifyAsLeader()), whole.firstRuns.isWrong]).toEqual([
      false,
      false,
    ]);
    const another = await start('a');
    another.machine.lineage.origin = 2;
    expect(await finish(another.guard.verifyAsLeader())).toBe(true);
  });

  it('does not count a member that has diverged', async () => {
    const { ran, finish, start } = group('a', 'b', 'c');
    const [a, , c] = await ran([add], [add], [other, 2]);
    Object.assign(c.firstRuns, { isWrong: true }).flush(true);
    await start('c', { rule: other, disk: c.disk, store: c.store });
    expect(await finish(a.guard.verifyAsLeader())).toBe(true);
  });

  describe('whose peer has recorded a command, and cannot replay it', () => {
    async function restarted(vouched: number, own: number, accepts = false) {
      const cluster = group('a', 'b');
      const [, before] = await cluster.ran([other], [add, vouched]);
      before.firstRuns.flush(true);
      const a = await cluster.start('a', { rule: other, accepts });
      const b = await cluster.start('b', { rule: other, disk: before.disk });
      for (const { commit } of [a, b]) await commit(5, 5);
      a.firstRuns.vouched = own;
      expect(b.guard.report.standing).toBe('unsure');
      await cluster.wait(2_000);
      return { ...cluster, a, b, isRight: await cluster.finish(a.guard.verifyAsLeader()) };
    }

    it('is wrong, and if no member is right, the error names the remedy', async () => {
      const { a, b, isRight, wait } = await restarted(1, 1);
      await wait(0);
      expect([isRight, b.firstRuns.isWrong]).toEqual([false, false]);
      expect(a.guard.hopeless).toMatchObject({ code: 'RAFT_DIVERGED' });
      expect(a.alert()).toContain('acceptNewOutcomes');
    });

    it('is right if it vouches for that command, the peer for none, or it accepts new outcomes', async () => {
      for (const [vouched, own, accepts] of [
        [1, 2, false],
        [0, 0, false],
        [1, 1, true],
      ] as const)
        expect((await restarted(vouched, own, accepts)).isRight).toBe(true);
    });
  });

  it('waits for the digests that could outvote its own, but not for long', async () => {
    const { ran, finish, wait, state } = group('a', 'b', 'c');
    const [a, b, c] = await ran([add], [other], [add]);
    for (const { commit } of [a, b]) await commit(digest);
    state.down = ['c'];
    expect([await finish(a.guard.verifyAsLeader()), a.guard.isSound]).toEqual([false, true]);
    await wait(10_000);
    expect(await finish(a.guard.verifyAsLeader())).toBe(true);
    [state.down, state.leader] = [['b'], 'c'];
    await c.commit(digest);
    expect(await finish(c.guard.verifyAsLeader())).toBe(true);
  });
});

describe('an apply whose replay differs', () => {
  async function replayed(rule: Rule, firstRule = rule) {
    const cluster = group('a');
    const before = await cluster.start('a', { rule: firstRule });
    await before.commit(5);
    const after = await cluster.start('a', { rule, disk: before.disk });
    await after.commit(5, 5);
    return { ...cluster, ...after };
  }
  const changed =
    (by: () => number): Rule =>
    (count, change) =>
      count + change + by();

  it('has changed if it repeats itself, and the date and Math.random are as before', async () => {
    const real = [Date, Math.random];
    const { guard, wait, count } = await replayed(
      changed(() => Math.sign(Date.now())),
      add,
    );
    await wait(2_000);
    expect([guard.hasDiverged, guard.isVariable, count()]).toEqual([true, false, undefined]);
    expect([Date, Math.random]).toEqual(real);
  });

  const DAY_MS = 86_400_000;
  const nowMs = Date.now();
  const PAST = new Date(nowMs - 300 * DAY_MS).toISOString();
  let calls = 0;
  it.each<[string, () => number]>([
    ['a counter', () => ++calls],
    ['a future date', () => Number(Date.now() > nowMs + 300 * DAY_MS)],
    ['a past date', () => Number(new Date().toISOString() < PAST)],
    ['a recent day', () => Number(Math.abs(Date.now() - (nowMs - 3 * DAY_MS)) < DAY_MS)],
    ['a rare low draw', () => Number(Math.random() < 1e-9)],
    ['a rare high draw', () => Number(Math.random() > 1 - 1e-9)],
  ])('is not deterministic if it depends on %s, and keeps running', async (_, by) => {
    const { guard, wait, machine, alert, start, disk } = await replayed(changed(by), addWithFee);
    await wait(0);
    guard.tick();
    expect([guard.isVariable, guard.isConfirmed(), machine.appliedIndex]).toEqual([true, true, 2]);
    expect(alert()).toContain('not deterministic');
    expect((await start('a', { disk })).alert()).toContain('not deterministic');
  });

  it('has changed if it uses fixed dates, and draws until it has two numbers', async () => {
    const { guard, wait } = await replayed(
      changed(() => {
        for (const first = Math.random(); Math.random() === first; );
        return Number(new Date(Date.UTC(1970, 0, 2)));
      }),
      add,
    );
    await wait(2_000);
    expect([guard.hasDiverged, guard.isVariable]).toEqual([true, false]);
  });

  it('is not deterministic if it differs a second later', async () => {
    let seconds = 1;
    const { guard, wait } = await replayed(
      changed(() => seconds),
      add,
    );
    seconds += 1;
    await wait(2_000);
    expect(guard.isVariable).toBe(true);
  });

  it("is not deterministic if one of a follower's commands does not repeat, without a repair", async () => {
    const { start, finish, state, wait } = group('a', 'b');
    const rule: Rule = (count, change) => count + (change === 7 ? ++calls : change);
    const [a, b] = [await start('a', { rule }), await start('b', { rule })];
    for (const { commit } of [a, b]) await commit(1, 7, 1);
    a.machine.isAnswering = true;
    const confirming = b.guard.confirm();
    state.down = ['a'];
    await finish(confirming);
    await wait(0);
    const stored = (await openMachine({ disk: b.disk })).firstRuns;
    expect([b.guard.isSound, stored.isVariable, stored.isWrong]).toEqual([true, true, false]);
  });

  it('is not deterministic if the commands since a recent repair do not repeat', async () => {
    for (const [sinceRepairMs, isVariable] of [
      [500_000, true],
      [700_000, false],
    ] as const) {
      const { start, finish, wait } = group('a', 'b');
      let luck = 1;
      // Only the state right after the repair shows it.
      const rule: Rule = (count, change) =>
        count + change + (count % 5 === 0 && count < 10 ? luck : 0);
      const [a, b] = [await start('a'), await start('b', { rule })];
      a.machine.isAnswering = true;
      const differ = async (...commands: number[]) => {
        for (const { commit } of [a, b]) await commit(...commands);
        luck += 1;
        await finish(b.guard.confirm());
        await wait(2_000);
      };
      await differ(3);
      await wait(sinceRepairMs);
      b.guard.tick();
      await wait(100);
      await differ(2, 100);
      await b.guard.close();
      expect([b.guard.isVariable, b.store.status().snapshots]).toEqual([isVariable, 0]);
    }
  });

  it('does not end a repair by being found not deterministic', async () => {
    const { guard, machine, commit } = await group('a').start('a');
    machine.pause = { reason: 'repair' };
    await commit(1);
    guard.receiveReport({ code: 1, isVariable: true } as Report);
    await settled();
    expect([machine.appliedIndex, guard.isSound]).toEqual([0, false]);
  });

  it('has a fingerprint that follows its source text', () => {
    expect(new Set([add, add, other, undefined].map(fingerprintOf)).size).toBe(3);
  });

  it('is taken as not deterministic from a peer only if that has the same code', async () => {
    const { guard, commit } = await group('a').start('a');
    const receive = (code: number, isVariable: boolean) => {
      guard.receiveReport({ code, isVariable } as Report);
      return guard.isVariable;
    };
    expect([receive(2, true), receive(1, false), receive(1, true)]).toEqual([false, false, true]);
    await commit(effectOf({ id: { term: 1, serial: 1 } }));
    expect(guard.isVariable).toBe(false);
  });
});
