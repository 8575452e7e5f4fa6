/** The rules of terms and votes (paper 5.1, 5.2 and 5.4.1). */
import { describe, expect, it } from 'vitest';
import { MAX_TERM } from '../../src/core/message.ts';
import { configurationOf, LoneCore } from './lone-core.ts';
import {
  acknowledgement,
  append,
  at,
  heartbeat,
  preVote,
  snapshot,
  vote,
  voteResponse,
} from './messages.ts';

const fromLeader = (term: number) => [
  append(term, at(1, 1), [term], 2),
  heartbeat(term, 1),
  snapshot(term, at(9, term), configurationOf()),
];

describe('a voter', () => {
  it('stores its vote with its disk id, repeats it, and grants no second one in the term', () => {
    const a = new LoneCore({ disk: 1 });
    expect(a.receive('b', vote(1, at(0, 0))).sent()).toMatchObject([{ granted: true }]);
    expect(a.stored).toEqual({ term: 1, votedFor: 'b', disk: 1 });
    expect(a.receive('b', vote(1, at(0, 0))).sent()).toMatchObject([{ granted: true }]);
    expect(a.receive('c', vote(1, at(0, 0))).sent()).toMatchObject([{ granted: false }]);

    const restarted = new LoneCore(a.stored);
    expect(restarted.receive('c', vote(1, at(0, 0))).sent()).toMatchObject([{ granted: false }]);
  });

  it('refuses a longer log of an older term, and keeps its vote for another', () => {
    const a = new LoneCore({ terms: [1, 2] });
    expect(a.receive('b', vote(3, at(9, 1))).sent()).toMatchObject([{ granted: false }]);
    expect(a.stored).toEqual({ term: 3, votedFor: undefined });
    expect(a.receive('c', vote(3, at(2, 2))).sent()).toMatchObject([{ granted: true }]);
  });

  it('grants nothing in an older term, and tells the current one', () => {
    const a = new LoneCore({ term: 5 });
    for (const request of [vote(4, at(0, 0)), preVote(4, at(0, 0)), preVote(5, at(0, 0))]) {
      const refusal = { kind: `${request.kind}-response`, term: 5, granted: false };
      expect(a.receive('b', request).sent()).toMatchObject([refusal]);
    }
    expect(a.core.status().votedFor).toBeUndefined();
  });

  it('votes for no other member in a term whose leader it knows', () => {
    const a = new LoneCore().receive('b', heartbeat(1));
    expect(a.receive('c', vote(1, at(0, 0))).sent()).toMatchObject([{ granted: false }]);
  });

  it('votes while its own pre-vote is open', () => {
    const a = new LoneCore({ term: 1 }).timeout();
    expect(a.receive('b', vote(1, at(0, 0))).sent()).toMatchObject([{ granted: true }]);
  });

  it('sends a vote when the write that holds it completes, and not with an earlier one', () => {
    const a = new LoneCore({ term: 1 });
    a.hasSlowDisk = true;
    a.receive('b', append(1, at(0, 0), [1])).receive('c', vote(2, at(1, 1)));
    expect(a.sent()).toEqual([]);
    expect(a.persist().sent()).toEqual([]);
    expect(a.persist().sent()).toMatchObject([{ to: 'c', granted: true }]);
  });

  it('drops a vote that has waited for its disk until a later term', () => {
    const a = new LoneCore();
    a.hasSlowDisk = true;
    a.receive('b', vote(1, at(0, 0))).receive('c', vote(2, at(0, 0)));
    expect(a.persist().persist().sent()).toMatchObject([{ to: 'c', term: 2 }]);
  });
});

describe('a candidate', () => {
  it('counts only the pre-votes for its next term', () => {
    const a = new LoneCore({ term: 5 }).timeout();
    a.receive('b', voteResponse('pre-vote-response', 5, at(0, 0)));
    expect(a.core.role).toBe('pre-candidate');
  });

  it('does not count a pre-vote as a vote', () => {
    const a = new LoneCore({ voters: 'abcde' }).campaign();
    a.receive('b', voteResponse('pre-vote-response', 2, at(0, 0)));
    a.receive('c', voteResponse('vote-response', 1, at(0, 0)));
    expect(a.core.status()).toMatchObject({ role: 'candidate', term: 1 });
  });

  it('does not count a vote of an older term', () => {
    const a = new LoneCore({ term: 5 }).campaign();
    expect(a.receive('b', voteResponse('vote-response', 5, at(0, 0))).core.role).toBe('candidate');
  });

  it('withdraws its unsent requests when it receives a heartbeat of its term', () => {
    const a = new LoneCore();
    a.hasSlowDisk = true;
    a.campaign().receive('b', heartbeat(1));
    expect(a.persist().sent()).toMatchObject([{ kind: 'heartbeat-response' }]);
  });

  it('skips terms only in its first candidacy, and not in a new cluster', () => {
    const settings = { consecutiveTerms: false };
    const termAfterPreVote = (a: LoneCore) => {
      const grant = voteResponse('pre-vote-response', a.core.term + 1, at(0, 0));
      return a.timeout(0.5).receive('b', grant).core.term;
    };
    const a = new LoneCore({ term: 1, settings });
    expect([termAfterPreVote(a), termAfterPreVote(a)]).toEqual([502, 503]);
    expect(termAfterPreVote(new LoneCore({ settings }))).toBe(1);
  });

  it('skips the pre-vote only when its own leader says so', () => {
    const a = new LoneCore().receive('b', heartbeat(1));
    expect(a.receive('c', { kind: 'timeout-now', term: 1 }).core.role).toBe('follower');
    expect(a.receive('b', { kind: 'timeout-now', term: 1 }).core.role).toBe('candidate');
  });
});

describe('terms', () => {
  it.each(fromLeader(1))('a $kind of an older term is only told the current one', (message) => {
    const a = new LoneCore({ terms: [1], term: 2 }).receive('b', message);
    expect(a.sent()).toMatchObject([{ to: 'b', kind: 'append-rejected', term: 2 }]);
    expect(a.core.status()).toMatchObject({ leader: undefined, lastIndex: 1, commitIndex: 0 });
  });

  it('an acknowledgement of an older term commits nothing', () => {
    const a = new LoneCore({ term: 5 }).win();
    expect(a.receive('b', acknowledgement(5, a.core.end)).sent()).toEqual([]);
    expect(a.core.commitIndex).toBe(0);
  });

  it.each(fromLeader(2))('a $kind from a second leader of one term is refused', (message) => {
    const follower = new LoneCore({ terms: [1] }).receive('b', heartbeat(2));
    for (const a of [follower, new LoneCore({ terms: [1] }).win()]) {
      const { role, leader, end } = a.core;
      expect(a.receive('c', message).sent()).toEqual([]);
      expect(a.effects('snapshotChunks')).toEqual([]);
      expect(a.core).toMatchObject({ role, leader, end, commitIndex: 0, contradictedBy: 'c' });
    }
  });

  it('a leader ignores a candidate that it has not asked to campaign', () => {
    const a = new LoneCore().lead();
    a.receive('b', { ...vote(2, a.core.end), transfer: false });
    expect(a.core).toMatchObject({ role: 'leader', term: 1 });
  });

  it('a node outside the configuration raises the term only as a leader or candidate', () => {
    const a = new LoneCore({ term: 1 });
    a.receive('d', acknowledgement(2, at(0, 0))).receive('d', {
      kind: 'read',
      term: 2,
      context: 1,
    });
    expect(a.core.term).toBe(1);
    expect(a.receive('d', heartbeat(2)).core).toMatchObject({ term: 2, leader: 'd' });
  });

  it('a peer cannot exhaust the terms, and no member campaigns in the last ones', () => {
    const a = new LoneCore().receive('b', heartbeat(2 ** 32 + 1));
    expect(a.core.status()).toMatchObject({ term: 0, messagesRefused: 1 });
    expect(new LoneCore({ term: MAX_TERM - 1 }).timeout().core.role).toBe('follower');
  });
});

it('a bootstrap sets the configuration of an empty log only', () => {
  const event = { kind: 'bootstrap', configuration: configurationOf('ad') } as const;
  expect(new LoneCore().step(event).core.configuration.voters).toEqual(['a', 'd']);

  const used = new LoneCore({ terms: [1] }).step(event);
  expect(used.core.configuration.voters).toEqual(['a', 'b', 'c']);
  expect(used.effects('write')).toEqual([]);
});
