/** When a leader saves heartbeats: core/heartbeat.ts and core/quiescence.ts. */
import { describe, expect, it } from 'vitest';
import type { CoreOptions } from '../../src/core/core.ts';
import { LoneCore } from './lone-core.ts';
import { append, at, heartbeat, heartbeatResponse } from './messages.ts';

const recipients = (a: LoneCore) =>
  a
    .sent('heartbeat')
    .map(({ to }) => to)
    .join('');

/** At 215 ms, both followers have answered a heartbeat with the final commit index. */
function idleLeader(settings: Partial<CoreOptions> = {}): LoneCore {
  const a = new LoneCore({ settings: { idleHeartbeatIntervalMs: 50, ...settings } }).lead();
  a.tick(10).tick(5);
  for (const from of 'bc') a.receive(from, heartbeatResponse(1, at(1, 1)));
  return a;
}

const agree = (a: LoneCore, peer: string, untilMs: number, term = 1) =>
  a.step({ kind: 'agreement', peer, term, untilMs, nowMs: 215 });

describe('a follower gets heartbeats', () => {
  it('once per idle interval while it has the whole log', () => {
    const a = idleLeader();
    expect([10, 10, 10, 10].map((ms) => recipients(a.tick(ms)))).toEqual(['', '', '', 'bc']);
  });

  it('at the normal rate until it answers one', () => {
    const a = idleLeader()
      .tick(40)
      .tick(1)
      .receive('b', heartbeatResponse(1, at(1, 1)));
    expect(a.core.idleFollowers()).toEqual(['b']);
    expect(recipients(a.tick(8))).toBe('');
    expect(recipients(a.tick(1))).toBe('c');
  });

  it('unless it keeps acknowledging a stream of appends', () => {
    const a = idleLeader().propose().acknowledgeAll('b').propose();
    expect(recipients(a.tick(10))).toBe('c');
    expect(recipients(a.tick(10))).toBe('bc');
    expect(recipients(a.acknowledgeAll('b').tick(10))).toBe('bc');
  });

  it('at the normal rate while a read or a lease needs them', () => {
    expect(recipients(idleLeader().read(1).tick(10))).toBe('bc');
    const leasing = idleLeader({ leaseReads: true });
    expect(leasing.core.idleFollowers()).toEqual([]);
    expect(recipients(leasing.tick(10))).toBe('bc');
  });
});

describe('a leader whose followers agree with its claim', () => {
  const quiescent = () => agree(agree(idleLeader(), 'b', 400), 'c', 300);

  it('sleeps until the first agreement lapses', () => {
    const a = quiescent();
    expect(a.core.deadline).toBe(300);
    expect(recipients(a.tick(84))).toBe('');
    expect(recipients(a.tick(10))).toBe('c');
  });

  it.each<[string, (a: LoneCore) => unknown]>([
    ['a proposal', (a) => a.propose()],
    ['a read', (a) => a.read(1)],
    ['a transfer', (a) => a.step({ kind: 'transfer', to: 'b' })],
    ['a disagreement', (a) => agree(a, 'c', 0)],
  ])('wakes for %s', (_, act) => {
    const a = quiescent();
    act(a);
    expect(a.core.deadline).toBe(220);
  });

  it('confirms no read by an agreement', () => {
    expect(agree(quiescent().read(1), 'b', 500).effects('reads')).toEqual([]);
  });

  it.each([
    ['b', 1, 999, 'leader'],
    ['b', 1, 300, 'follower'],
    ['b', 0, 999, 'follower'],
    ['e', 1, 999, 'follower'],
  ])(
    'counts a current agreement as contact: %s, term %i, until %i',
    (peer, term, untilMs, role) => {
      const a = idleLeader().tick(85).step({ kind: 'agreement', peer, term, untilMs, nowMs: 300 });
      expect(a.tick(50).core.role).toBe(role);
    },
  );
});

describe('a claim postpones the election of a follower', () => {
  const following = () => new LoneCore().receive('b', append(1, at(0, 0), [1, 1], 2));
  const deadlineAfter = (a: LoneCore, from: string, end = at(2, 1)) =>
    a.step({ kind: 'claim', from, end, nowMs: 50 }).core.electionDeadlineMs;

  it('that has committed the same log under that leader', () => {
    expect(following().core.agreesWith('b', at(2, 1))).toBe(true);
    expect(deadlineAfter(following(), 'b')).toBe(150);
  });

  it('in no other case', () => {
    expect(deadlineAfter(following(), 'c')).toBe(100);
    expect(deadlineAfter(following(), 'b', at(3, 1))).toBe(100);
    expect(deadlineAfter(following(), 'b', at(2, 2))).toBe(100);
    expect(deadlineAfter(following().receive('c', heartbeat(1)), 'b')).toBe(100);
  });
});
