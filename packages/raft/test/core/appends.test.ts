/** The rules of appending, acknowledging, committing and applying (paper 5.3 and 5.4). */
import { describe, expect, it } from 'vitest';
import { LoneCore } from './lone-core.ts';
import { acknowledgement, append, at, heartbeat, heartbeatResponse } from './messages.ts';

const FAILED = expect.objectContaining({ code: 'RAFT_FAILED' });

describe('a follower', () => {
  it.each([
    ['overwrite', append(3, at(1, 1), [3])],
    ['follow another entry than', append(3, at(2, 2), [3])],
  ])('refuses a leader whose entries %s its last committed one', (_, message) => {
    const a = new LoneCore().receive('b', append(1, at(0, 0), [1, 1], 2));
    expect(a.receive('c', message).sent()).toEqual([]);
    expect(a.core).toMatchObject({ end: at(2, 1), contradictedBy: 'c' });
  });

  it('trusts a refused leader again only when the entries of that leader match', () => {
    const a = new LoneCore().receive('b', append(1, at(0, 0), [1], 1)).receive('c', heartbeat(1));
    expect(a.receive('b', append(1, at(1, 1), [1])).core.contradictedBy).toBe('c');
    expect(a.receive('c', append(2, at(2, 1), [2])).core.contradictedBy).toBeUndefined();
  });

  it('stores and applies the entries that replace others, and acknowledges them once durable', () => {
    const a = new LoneCore().receive('b', append(1, at(0, 0), [1, 1, 1]));
    a.hasSlowDisk = true;
    a.receive('c', heartbeat(2)).persist();
    a.receive('c', append(2, at(1, 1), [2], 2));
    expect(a.effects('write')).toMatchObject([{ entries: [at(2, 2)] }]);
    expect(a.effects('apply')).toMatchObject([{ entries: [at(1, 1)] }]);
    expect(a.sent()).toMatchObject([{ matchIndex: 1 }]);

    expect(a.persist().sent()).toMatchObject([{ matchIndex: 2, matchTerm: 2 }]);
    expect(a.effects('apply')).toMatchObject([{ entries: [at(2, 2)] }]);
  });

  it('replaces exactly the entries from the first conflict on', () => {
    const a = new LoneCore({ terms: [1, 1, 2] }).receive('b', append(3, at(1, 1), [1, 1]));
    expect(a.effects('write')).toMatchObject([{ entries: [at(3, 1)] }]);
  });

  it('does not count a write that completes after its entries were replaced in memory', () => {
    const a = new LoneCore({ term: 2 });
    const { core } = a;
    a.hasSlowDisk = true;
    a.receive('b', append(2, at(0, 0), [1, 1]));
    // Without a call of `ready`, the new entry is in no write yet.
    core.step({ kind: 'message', from: 'b', message: append(2, at(1, 1), [2]), nowMs: 0 });
    expect(a.persist().sent()).toMatchObject([{ matchIndex: 1 }]);
  });

  it('acknowledges nothing in a term that is not durable', () => {
    const a = new LoneCore({ terms: [1] });
    a.hasSlowDisk = true;
    expect(a.receive('b', append(2, at(1, 1), [])).sent()).toEqual([]);
    expect(a.persist().sent()).toMatchObject([{ term: 2, matchIndex: 1 }]);
  });

  it('commits only what it has compared with the leader, and never less than before', () => {
    const a = new LoneCore({ terms: [1, 1, 1] }).receive('b', append(2, at(2, 1), [], 3));
    expect(a.effects('apply')).toMatchObject([{ firstIndex: 1, lastIndex: 2 }]);
    expect(a.receive('b', heartbeat(2, 1)).core.commitIndex).toBe(2);
  });

  it('applies nothing again after a restart', () => {
    const a = new LoneCore({ terms: [1, 1, 1], settings: { appliedIndex: 2 } });
    a.receive('b', append(1, at(3, 1), [], 3));
    expect(a.effects('apply')).toMatchObject([{ firstIndex: 3, lastIndex: 3 }]);
    expect(a.step({ kind: 'applied', index: 1 }).effects('apply')).toEqual([]);
  });
});

describe('a follower with a compacted log', () => {
  const compacted = () => new LoneCore({ base: at(3, 2), terms: [2] });

  it('takes the new entries of an append that begins before its base', () => {
    const a = compacted().receive('b', append(3, at(1, 1), [1, 2, 2, 3, 3]));
    expect(a.effects('write')).toMatchObject([{ entries: [at(5, 3), at(6, 3)] }]);
    expect(a.sent().at(-1)).toMatchObject({ matchIndex: 6, matchTerm: 3 });
  });

  it.each([[[]], [[2]], [[1, 2]]])('acknowledges its base for the old entries %j', (terms) => {
    const a = compacted().receive('b', append(3, at(1, 1), terms));
    expect(a.sent()).toMatchObject([{ matchIndex: 3, matchTerm: 2 }]);
  });

  it.each([
    append(3, at(1, 1), [1, 1]),
    append(3, at(1, 1), [1, 3, 3]),
    append(3, at(0, 0), [1, 3]),
    append(3, at(1, 1), [3]),
    append(3, at(2, 3), []),
  ])('refuses entries that cannot lead to its base (%#)', (message) => {
    const a = compacted().receive('b', message);
    expect(a.sent()).toEqual([]);
    expect(a.core).toMatchObject({ end: at(4, 2), contradictedBy: 'b' });
  });
});

describe('a leader', () => {
  it.each([
    acknowledgement(2, at(2, 1)),
    acknowledgement(2, at(3, 2)),
    heartbeatResponse(2, at(2, 1)),
    heartbeatResponse(2, at(3, 2)),
  ])('does not count a $kind for an entry that it lacks (%#)', (message) => {
    const a = new LoneCore({ terms: [1] }).win().receive('b', message);
    expect(a.core.status()).toMatchObject({ commitIndex: 0, messagesRefused: 1 });
    expect(a.core.matchIndex('b')).toBe(0);
    expect(a.sent()).toMatchObject([{ to: 'b', previousIndex: 2, previousTerm: 2 }]);
  });

  it('forgets no acknowledgement because of a delayed response', () => {
    const a = new LoneCore().lead().propose().acknowledgeAll('b');
    const rejection = { term: 1, rejectedIndex: 2, hintIndex: 0, hintTerm: 0 };
    for (const late of [acknowledgement(1, at(1, 1)), { kind: 'append-rejected', ...rejection }]) {
      expect(a.receive('b', late as never).sent()).toEqual([]);
      expect(a.core.matchIndex('b')).toBe(2);
    }
  });

  it('keeps its commit index when a new voter lowers what a majority has', () => {
    const a = new LoneCore().lead().propose().acknowledgeAll('b');
    const changes = [{ type: 'voter', id: 'd' }] as const;
    const proposal = { kind: 'configuration', command: new Uint8Array(), tag: undefined } as const;
    a.step({ kind: 'propose', proposals: [{ ...proposal, changes }] });
    expect(a.core).toMatchObject({ configurationIndex: 3, commitIndex: 2 });
  });

  it('reports the indexes of the proposals that it has accepted', () => {
    const a = new LoneCore().lead().propose(2);
    expect(a.effects('proposed')).toMatchObject([{ firstIndex: 2, accepted: 2, term: 1 }]);
  });

  it('tells a follower to commit only what that is known to have', () => {
    const a = new LoneCore({ terms: [1] }).win().acknowledgeAll('b').tick(10);
    expect(a.sent('heartbeat')).toMatchObject([
      { to: 'b', commitIndex: 2 },
      { to: 'c', commitIndex: 0 },
    ]);
  });

  it('sends followers that are at different indexes their own entries', () => {
    const a = new LoneCore({ settings: { maxInFlightMessages: 1 } }).lead();
    a.propose().acknowledgeAll('b').propose().propose();
    for (const [from, index] of [
      ['b', 3],
      ['c', 2],
    ] as const) {
      a.core.step({ kind: 'message', from, message: acknowledgement(1, at(index, 1)), nowMs: 200 });
    }
    expect(a.tick(0).sent('append')).toMatchObject([
      { to: 'b', previousIndex: 3 },
      { to: 'c', previousIndex: 2 },
    ]);
  });

  it('lets the state machine mutate only entries that all followers have been sent', () => {
    const a = new LoneCore({ settings: { maxInFlightMessages: 1 } }).lead();
    expect(a.propose().acknowledgeAll('b').effects('apply')).toMatchObject([{ areOwn: true }]);
    expect(a.propose().acknowledgeAll('b').effects('apply')).toMatchObject([{ areOwn: false }]);
  });

  it.each([
    ['its next', at(1, 1), 1],
    ['a later', at(2, 1), 0],
    ['a replaced', at(1, 2), 0],
  ])('sends an entry from disk only if the follower needs it: %s one', (_, position, count) => {
    const a = new LoneCore({ terms: [1, 1] }).win();
    const rejection = { term: 2, rejectedIndex: 2, hintIndex: 0, hintTerm: 0 };
    a.receive('b', { kind: 'append-rejected', ...rejection });
    expect(a.effects('loads')).toEqual([{ peer: 'b', firstIndex: 1, lastIndex: 2 }]);

    const entries = [{ ...position, kind: 'no-op' as const, command: new Uint8Array() }];
    expect(a.step({ kind: 'loaded', peer: 'b', entries }).sent('append')).toHaveLength(count);
  });

  it.each(['d', 'e'])('does not transfer leadership to %s, which is no voter', (to) => {
    const a = new LoneCore({ learners: 'd' }).lead().step({ kind: 'transfer', to });
    expect(a.sent()).toEqual([]);
    expect(a.core.transferringTo).toBeUndefined();
  });
});

describe('a node stops', () => {
  it.each([
    { sequence: 2, index: 1, term: 1 },
    { sequence: 1, index: 2, term: 1 },
    { sequence: 1, index: 1, term: 2 },
  ])('when storage reports the write %j, which it never issued', (write) => {
    const a = new LoneCore();
    a.hasSlowDisk = true;
    a.receive('b', append(1, at(0, 0), [1]));
    expect(() => a.step({ kind: 'persisted', ...write })).toThrow(FAILED);
  });

  it('when a compaction includes entries that it has not applied', () => {
    const a = new LoneCore({ terms: [1] });
    expect(() => a.step({ kind: 'compact', index: 1, tailEntries: 0 })).toThrow(FAILED);
  });

  it('when its state machine is ahead of its log', () => {
    const a = new LoneCore({ terms: [1], settings: { appliedIndex: 2 } });
    expect(() => a.tick(1)).toThrow(FAILED);
  });
});
