/** What a leader sends when: windows, snapshots, deferred appends, transfers and repeated reads. */
import { describe, expect, it } from 'vitest';
import { LoneCore } from './lone-core.ts';
import { acknowledgement, append, at, heartbeatResponse } from './messages.ts';

const recipients = (a: LoneCore) =>
  a
    .sent('append')
    .map(({ to }) => to)
    .join('');
const stateOf = (a: LoneCore, peer: string) => a.core.status().peers[peer]?.state;
const rejection = (term: number, rejectedIndex: number, hintIndex = 0, hintTerm = 0) =>
  ({ kind: 'append-rejected', term, rejectedIndex, hintIndex, hintTerm }) as const;

describe('appends', () => {
  it('stop at maxInFlightBytes, and continue with each acknowledgement', () => {
    const a = new LoneCore({ settings: { maxInFlightBytes: 1 } }).lead();
    expect(recipients(a.propose())).toBe('bc');
    expect(recipients(a.propose())).toBe('');
    expect(recipients(a.receive('b', acknowledgement(1, at(1, 1))))).toBe('');
    expect(recipients(a.receive('b', acknowledgement(1, at(2, 1))))).toBe('b');
  });

  it('stay within maxBatchBytes, but a larger entry is sent alone', () => {
    const a = new LoneCore({ voters: 'ab', settings: { maxBatchBytes: 1 } }).lead().propose(2);
    expect(a.sent()).toMatchObject([{ entries: [at(2, 1)] }, { entries: [at(3, 1)] }]);
  });

  it('pause when the transport refuses one, and resume after the last acknowledged entry', () => {
    const a = new LoneCore().lead().propose().step({ kind: 'undelivered', peer: 'b' });
    expect(recipients(a.propose())).toBe('c');
    expect(a.step({ kind: 'reachable', peer: 'b' }).sent()).toMatchObject([{ previousIndex: 1 }]);
  });

  it('are not repeated for the rejection of an earlier probe', () => {
    const a = new LoneCore({ terms: [1, 1, 1] }).win();
    expect(a.receive('b', rejection(2, 2)).effects('loads')).toEqual([]);
    expect(a.receive('b', rejection(2, 3, 2, 1)).effects('loads')).toMatchObject([
      { firstIndex: 3 },
    ]);
  });

  it('are repeated only if a heartbeat has overtaken them', () => {
    const a = new LoneCore().lead().propose();
    const response = heartbeatResponse(1, at(1, 1));
    expect(a.receive('b', response).sent()).toEqual([]);
    a.receive('b', { ...response, sentIndex: 2 } as never);
    expect(a.sent()).toMatchObject([{ previousIndex: 1 }]);
  });
});

describe('a follower that needs a snapshot', () => {
  /** The log is compacted up to 3 and applied up to 6, and 'c' is being sent a snapshot at 4. */
  function sending(): LoneCore {
    const a = new LoneCore({ base: at(3, 1), terms: [1, 1] }).win().acknowledgeAll('b');
    expect(a.receive('c', rejection(2, 5, 2, 1)).effects('snapshotsWanted')).toEqual(['c']);
    return a.step({ kind: 'snapshot-sending', peer: 'c', index: 4 });
  }
  const compaction = { kind: 'compact', index: 6, tailEntries: 0 } as const;
  const reply = { kind: 'snapshot-response', term: 2, id: 1, offset: 9 } as const;

  it('gets no appends until it has acknowledged the snapshot', () => {
    const a = sending().receive('c', rejection(2, 5)).step({ kind: 'undelivered', peer: 'c' });
    a.receive('c', heartbeatResponse(2, at(2, 1)));
    expect(a.core.needsSnapshot('c')).toBe(true);
    expect(a.effects('snapshotsWanted')).toEqual([]);

    a.receive('c', acknowledgement(2, at(4, 1)));
    expect(a.core.needsSnapshot('c')).toBe(false);
    expect(a.effects('loads')).toMatchObject([{ peer: 'c', firstIndex: 5 }]);
  });

  it('holds back compaction while it responds', () => {
    const a = sending().tick(90).acknowledgeAll('b').receive('c', reply);
    expect(a.effects('snapshotReplies')).toEqual([{ from: 'c', id: 1, offset: 9 }]);
    expect(a.tick(90).acknowledgeAll('b').step(compaction).core.baseIndex).toBe(4);
    expect(a.tick(10).step(compaction).core.baseIndex).toBe(6);
  });

  it('gets another one with the next heartbeat if the transfer ends without success', () => {
    const a = sending().step({ kind: 'snapshot-ended', peer: 'b' });
    expect(a.step({ kind: 'snapshot-ended', peer: 'c' }).effects('snapshotsWanted')).toEqual([]);
    expect([stateOf(a, 'b'), stateOf(a, 'c')]).toEqual(['replicate', 'probe']);
    expect(a.tick(10).effects('snapshotsWanted')).toEqual(['c']);
  });
});

describe('a voter that no quorum needs', () => {
  /** 'c' has answered last, so it is deferred until 205 ms. It has all entries, up to 2. */
  function deferring(settings = {}): LoneCore {
    const a = new LoneCore({ settings: { deferredAppendIntervalMs: 5, ...settings } }).lead();
    expect(recipients(a.propose())).toBe('bc');
    return a.acknowledgeAll('b').acknowledgeAll('c');
  }

  it('gets one append per interval', () => {
    const a = deferring();
    expect(a.core.deadline).toBe(210);
    expect(recipients(a.propose())).toBe('b');
    expect(a.propose().core.deadline).toBe(205);
    expect(recipients(a.tick(4))).toBe('');
    expect(a.tick(1).sent()).toMatchObject([{ to: 'c', entries: [at(3, 1), at(4, 1)] }]);
  });

  it('gets the entries immediately for its read, for a transfer, and for a backlog', () => {
    const behind = () => deferring({ maxUncommittedBytes: 1e6 }).propose();
    expect(recipients(behind().receive('c', { kind: 'read', term: 1, context: 1 }))).toBe('c');
    expect(recipients(behind().step({ kind: 'transfer', to: 'c' }))).toBe('c');
    expect(recipients(behind().propose(2_000))).toContain('c');
  });

  it('is not forced into a snapshot by a compaction', () => {
    const a = deferring().propose().acknowledgeAll('b');
    expect(a.step({ kind: 'compact', index: 3, tailEntries: 0 }).core.baseIndex).toBe(2);
  });

  it('takes the place of a follower that has missed eight commits in a row', () => {
    const a = deferring().propose().tick(5).acknowledgeAll('c');
    const rounds = Array.from({ length: 8 }, () => {
      const sent = recipients(a.propose());
      a.acknowledgeAll('c');
      return sent;
    });
    expect(rounds).toEqual([...new Array(7).fill('bc'), 'c']);
  });

  it('is chosen afresh once per quorumChoiceIntervalMs', () => {
    const a = deferring({ quorumChoiceIntervalMs: 201 }).tick(1).propose();
    expect(recipients(a)).toBe('b');
    expect(recipients(a.acknowledgeAll('b'))).toBe('c');
  });

  it('is left out of the rounds of reads until the next periodic heartbeat', () => {
    const asked = (a: LoneCore) => a.sent('heartbeat').map(({ to }) => to);
    const a = deferring()
      .read(1)
      .receive('b', heartbeatResponse(1, at(2, 1), 1));
    expect(asked(a.read(2))).toEqual(['b']);
    expect(asked(a.tick(10).read(3))).toEqual(['b', 'c']);
  });
});

describe('a transfer of leadership', () => {
  it('goes to the responsive voter with the longest log', () => {
    const a = new LoneCore({ voters: 'abcd', learners: 'e' }).lead().propose();
    a.acknowledgeAll('c').propose().acknowledgeAll('d').acknowledgeAll('e').tick(60);
    for (const from of 'bce') a.receive(from, acknowledgement(1, at(1, 1)));
    expect(a.tick(60).step({ kind: 'transfer', to: undefined }).core.transferringTo).toBe('c');
  });

  it('keeps its target, and ends after an election timeout', () => {
    const a = new LoneCore().lead().step({ kind: 'transfer', to: 'b' });
    a.step({ kind: 'transfer', to: 'c' }).tick(99).acknowledgeAll('c');
    expect(a.core.transferringTo).toBe('b');
    expect(a.tick(1).core.transferringTo).toBeUndefined();
  });

  it("begins once the leader's own disk has lagged for a quarter of an election timeout", () => {
    const a = new LoneCore().lead();
    a.hasSlowDisk = true;
    a.propose().acknowledgeAll('b').acknowledgeAll('c').tick(1).tick(24).persist();
    a.propose().acknowledgeAll('b').acknowledgeAll('c').tick(1).tick(24);
    expect(a.core.transferringTo).toBeUndefined();
    expect(a.tick(1).core.status().slowDiskTransfers).toBe(1);
  });
});

it('a follower repeats its read after two heartbeat intervals', () => {
  const a = new LoneCore().receive('b', append(1, at(0, 0), [1], 1));
  expect(a.core.deadline).toBe(100);
  expect(a.tick(5).read(1).tick(5).read(2).core.deadline).toBe(25);
  expect(a.tick(14).sent()).toEqual([]);
  expect(a.tick(1).sent()).toEqual([{ to: 'b', kind: 'read', term: 1, context: 1 }]);
});
