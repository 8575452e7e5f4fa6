/** The rules of core/durable-watermarks.ts, which detect disks that were restored from older copies. */
import { describe, expect, it } from 'vitest';
import { LoneCore } from './lone-core.ts';
import { append, at, heartbeat, vote, voteResponse, watermark } from './messages.ts';

it("a leader reports the last committed entry on each member's disk", () => {
  const a = new LoneCore({ voters: 'abcde' }).win().acknowledgeAll('b').acknowledgeAll('c');
  a.hasSlowDisk = true;
  a.propose().acknowledgeAll('b').acknowledgeAll('c').acknowledgeAll('d');
  a.propose().acknowledgeAll('b');

  const committed = [...'bcd'].map((id) => watermark(id, at(2, 1)));
  const watermarks = [watermark('a', at(1, 1)), ...committed];
  expect(a.tick(10).sent('heartbeat')[0]).toMatchObject({ watermarks });
});

describe('a follower', () => {
  const known = [watermark('b', at(2, 1)), watermark('c', at(1, 1))];
  const informed = () => new LoneCore({ terms: [1, 1] }).receive('b', heartbeat(1, 0, known));

  it('stores the watermarks with its next write, or on the event save-watermarks', () => {
    expect(informed().stored).toBeUndefined();
    expect(informed().receive('b', append(1, at(2, 1), [1])).stored?.holdings).toEqual(known);

    const a = informed().step({ kind: 'save-watermarks' });
    expect(a.stored?.holdings).toEqual(known);
    a.receive('b', heartbeat(1, 0, known));
    expect(a.step({ kind: 'save-watermarks' }).effects('write')).toEqual([]);
  });

  it('only raises a watermark, and keeps none of a disk outside the configuration', () => {
    const a = new LoneCore({ terms: [1, 1], holdings: [...known, watermark('e', at(1, 1))] });
    const [lower, higher] = [watermark('b', at(1, 1)), watermark('c', at(2, 1))];
    a.receive('b', heartbeat(1, 0, [lower, higher, watermark('d', at(9, 1))]));
    expect(a.step({ kind: 'save-watermarks' }).stored?.holdings).toEqual([known[0], higher]);
  });

  it('keeps a committed entry that only a watermark tells of, as after a restart', () => {
    const a = new LoneCore({ terms: [1, 1], holdings: known });
    a.receive('c', append(2, at(1, 1), [2]));
    expect(a.core).toMatchObject({ end: at(2, 1), contradictedBy: 'c' });
  });

  it('replaces an entry of its own that differs from a watermark', () => {
    const a = new LoneCore({ terms: [1, 1], term: 2, holdings: [watermark('b', at(2, 2))] });
    expect(a.receive('b', append(2, at(1, 1), [2])).core.end).toEqual(at(2, 2));
  });
});

describe('in an election', () => {
  const holdings = [watermark('c', at(2, 1))];

  it('a node that lacks a committed entry never gets past the pre-vote', () => {
    const a = new LoneCore({ terms: [1], holdings }).timeout();
    const request = { kind: 'pre-vote', watermarks: holdings };
    expect(a.sent()).toMatchObject([request, request]);

    for (const id of 'bc') a.receive(id, voteResponse('pre-vote-response', 2, at(1, 1)));
    expect(a.core.status()).toMatchObject({ role: 'pre-candidate', term: 1 });
    expect(a.core.missing).toMatchObject(at(2, 1));
  });

  it('a candidate that lacks one gets no vote, whichever of the two knows of it', () => {
    const knowing = new LoneCore({ terms: [1], holdings }).receive('b', vote(2, at(1, 1)));
    const told = new LoneCore({ terms: [1] }).receive('b', vote(2, at(1, 1), holdings));
    for (const a of [knowing, told]) expect(a.sent()).toMatchObject([{ granted: false }]);
  });

  it('a candidate that learns of one from the deciding vote does not lead', () => {
    const a = new LoneCore({ terms: [1] }).campaign();
    a.receive('b', voteResponse('vote-response', 2, at(1, 1), holdings));
    expect(a.core.role).toBe('candidate');
  });

  it.each([
    ['c', at(1, 1), 'candidate'],
    ['c', at(2, 1), 'leader'],
    ['b', at(1, 1), 'leader'],
  ])('a vote counts unless its voter is behind its own watermark: %s at %j', (id, end, role) => {
    const a = new LoneCore({ terms: [1, 1], holdings }).campaign();
    expect(a.receive(id, voteResponse('vote-response', 2, end)).core.role).toBe(role);
  });
});
