/** What a member concludes from the conditions that the others report. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type Condition, decodeCondition } from '../../src/member/health/conditions.ts';
import { MemberHealth } from '../../src/member/health/member-health.ts';

const MIB = 2 ** 20;
const HEALTHY: Condition = {
  installation: 'ours',
  appliedIndex: 5,
  tokensVersion: 0,
  revoked: [],
  roomBytes: MIB,
  largestReplicas: [],
  isFull: false,
  pausesData: false,
  alerts: [],
};

type Reports = Record<string, Partial<Condition>>;

/** The member 'a', which has applied the log up to entry 5. */
function member(voters = ['a', 'b', 'c']) {
  const clock = new ManualClock();
  const status = {
    self: 'a',
    leader: 'b',
    state: 'open',
    installationId: 'ours',
    members: voters,
    configuration: { voters },
    appliedIndex: 5,
    commitIndex: 5,
    problems: [],
  };
  const space = { freeBytes: MIB, volumeBytes: 2 * MIB, headroomBytes: MIB / 8 };
  const sent = new Map<string, Condition>();
  const channel = {
    onMessage: vi.fn(),
    send: sent.set.bind(sent),
    isClosed: () => false,
    close() {},
  };
  const health = new MemberHealth({
    clock,
    isEnabled: true,
    node: { self: 'a', status: () => status },
    transport: { channel: () => channel },
    machine: { isRestoring: true, onApplied() {} },
    store: { status: () => ({ bytes: MIB }) },
    headroom: { spaceOf: () => space, isRefusing: false },
    waitingWrites: new Set(),
    access: { tokens: { version: 0, revokedAfter: () => [] } },
    agreedClock: { now: () => 0, unconfirmedMs: () => 0 },
    gateProblem() {},
    onProblem: (problem: string) => expect(problem).not.toContain('was not checked'),
  } as never);
  onTestFinished(() => health.close());
  clock.advance(0);
  const [receive] = channel.onMessage.mock.lastCall!;
  /** The members in `reports` report once a second, and the others are down. */
  const pass = (seconds: number, reports: Reports): void => {
    for (let second = 0; second < seconds; second += 1) {
      for (const [id, report] of Object.entries(reports)) receive(id, { ...HEALTHY, ...report });
      clock.advance(1_000);
    }
  };
  return { health, status, space, sent, pass };
}

it('a member is stuck after five seconds of lag without progress, until it makes some', () => {
  const { health, status, pass } = member();
  const stuck = () => status.members.filter((id) => health.isStuck(id));
  pass(10, { b: {}, c: {} });
  const reports = { b: { appliedIndex: 9 }, c: {} };
  pass(4, reports);
  expect([stuck(), health.whyCallsWait()]).toEqual([[], undefined]);
  pass(1, reports);
  expect([stuck(), health.whyCallsWait()]).toEqual([['a', 'c'], expect.stringContaining("'a'")]);
  status.appliedIndex += 1;
  pass(1, reports);
  expect(stuck()).toEqual(['c']);
});

const ASKS = { pausesData: true };

it.each<[string, Reports, string | undefined]>([
  ['one voter asks', { b: ASKS, c: {} }, undefined],
  ['two ask', { b: ASKS, c: ASKS }, 'b'],
  ['one asks, and one is full', { b: { isFull: true }, c: ASKS }, 'c'],
  ['one asks, and one is down', { b: ASKS }, 'b'],
  ['one asks, and one is stuck', { b: ASKS, c: { appliedIndex: 4 } }, 'b'],
  ['two of four ask', { b: ASKS, c: ASKS, d: {} }, 'b'],
  ['two are full of other files', { b: { isFull: true }, c: { isFull: true } }, undefined],
])('data pauses only on request, and without a majority that has space: %s', (_, reports, by) => {
  const { health, pass } = member(reports.d && ['a', 'b', 'c', 'd']);
  pass(6, reports);
  expect(health.pausedBy).toBe(by);
  pass(1, { b: {}, c: {} });
  expect(health.pausedBy).toBeUndefined();
});

it('a full member asks for a pause until it is stuck', () => {
  const { health, space, sent, pass } = member();
  const state = () => [
    health.pausedBy,
    sent.get('b')!.pausesData,
    ...health.problems().map(({ kind }) => kind),
  ];
  space.freeBytes = 0;
  pass(1, { b: {} });
  expect(state()).toEqual(['a', true, 'disk-full']);
  pass(5, { b: { appliedIndex: 9 } });
  expect(state()).toEqual([undefined, false, 'behind']);
});

it('a stuck member asks which of its stores were dropped, and believes only members', () => {
  const { health, sent, pass } = member();
  const learned: string[] = [];
  health.stores = {
    replicas: () => ({ isFull: false, sizes: [] }),
    catalog: {
      ids: () => ['own'],
      droppedAmong: (ids) => ids.filter((id) => id !== 'kept'),
      learnOfDrops: (ids) => void learned.push(...ids),
    },
  };
  pass(1, { b: { stores: ['kept', 'gone'] } });
  expect(sent.get('b')).toMatchObject({ stores: [], dropped: ['gone'] });
  pass(5, { b: { appliedIndex: 9 } });
  expect(sent.get('b')).toMatchObject({ stores: ['own'], dropped: [] });
  pass(1, {
    b: { dropped: ['own'] },
    c: { dropped: ['of another cluster'], installation: 'theirs' },
    x: { dropped: ['of a removed member'] },
  });
  expect(learned).toEqual(['own']);
});

it.each(['stores', 'dropped'])(
  'a condition may lack `%s`, which must otherwise list ids',
  (name) => {
    expect(decodeCondition(HEALTHY)).toEqual(HEALTHY);
    expect(decodeCondition({ ...HEALTHY, [name]: ['id'] })).toMatchObject({ [name]: ['id'] });
    expect(() => decodeCondition({ ...HEALTHY, [name]: 'id' })).toThrow();
  },
);
