/** The rules of linearizable reads and of leases (thesis 6.4). */
import { describe, expect, it } from 'vitest';
import { configurationOf, LoneCore } from './lone-core.ts';
import { append, at, heartbeat, heartbeatResponse } from './messages.ts';

const request = (term: number) => ({ kind: 'read', term, context: 7 }) as const;
const response = (term: number, context: number, index: number) =>
  ({ kind: 'read-response', term, context, index }) as const;

describe("a follower's request", () => {
  it('needs no round if that follower and the leader are a quorum', () => {
    const a = new LoneCore().lead().receive('b', request(1));
    expect(a.sent()).toEqual([{ to: 'b', ...response(1, 7, 1) }]);
  });

  it('needs a round among five voters', () => {
    const a = new LoneCore({ voters: 'abcde' }).lead();
    const confirmation = heartbeatResponse(1, at(1, 1), 1);
    expect(a.receive('b', request(1)).sent('read-response')).toEqual([]);
    expect(a.receive('b', confirmation).sent('read-response')).toEqual([]);
    expect(a.receive('c', confirmation).sent()).toEqual([{ to: 'b', ...response(1, 7, 1) }]);
  });

  it.each(['d', 'e'])('needs a round if it comes from %s, which is no voter', (from) => {
    const a = new LoneCore({ learners: 'd' }).lead().receive(from, request(1));
    expect(a.sent().map(({ kind }) => kind)).toEqual(['heartbeat', 'heartbeat', 'heartbeat']);
  });

  it('waits until the leader has committed in its term', () => {
    expect(new LoneCore({ terms: [1] }).win().receive('b', request(2)).sent()).toEqual([]);
  });

  it('is not answered by another follower', () => {
    const a = new LoneCore().receive('b', append(1, at(0, 0), [1], 1));
    expect(a.receive('c', request(1)).sent()).toEqual([]);
  });

  it('is dropped by a deposed leader, which forwards only its own reads', () => {
    const a = new LoneCore({ voters: 'abcde' }).lead();
    // The first eight are in rounds, and the others wait for one.
    for (let count = 0; count < 10; count += 1) a.receive('b', request(1));
    a.read(1).receive('c', heartbeat(2));
    expect(a.receive('c', response(2, 1, 1)).effects('reads')).toEqual([{ id: 1, index: 1 }]);
  });
});

describe('a read on a follower', () => {
  const following = () => new LoneCore().receive('b', append(1, at(0, 0), [1], 1));

  it('takes only the response to its request, from its present leader', () => {
    const a = following().read(1);
    expect(a.receive('b', response(1, 2, 1)).effects('reads')).toEqual([]);
    expect(a.receive('c', response(1, 1, 1)).effects('reads')).toEqual([]);
    a.receive('c', heartbeat(2));
    for (const from of 'bc')
      expect(a.receive(from, response(2, 1, 1)).effects('reads')).toEqual([]);

    expect(a.tick(1).sent()).toEqual([{ to: 'c', kind: 'read', term: 2, context: 1 }]);
    expect(a.receive('c', response(2, 1, 1)).effects('reads')).toEqual([{ id: 1, index: 1 }]);
  });

  it('waits for its own index, also when a later read is served first', () => {
    const a = following()
      .read(1)
      .read(2)
      .receive('b', response(1, 1, 2));
    expect(a.receive('b', response(1, 2, 1)).effects('reads')).toEqual([{ id: 2, index: 1 }]);
    a.receive('b', append(1, at(1, 1), [1], 2));
    expect(a.effects('reads')).toEqual([{ id: 1, index: 2 }]);
  });

  it('waits while a snapshot is restored', () => {
    const a = following().read(1);
    a.step({ kind: 'staged', base: { ...at(5, 1), configuration: configurationOf() } });
    expect(a.receive('b', response(1, 1, 1)).effects('reads')).toEqual([]);
    expect(a.step({ kind: 'restored', position: at(5, 1) }).effects('reads')).toHaveLength(1);
  });

  it('is served when that member is elected', () => {
    const a = following().read(1).lead();
    a.receive('b', heartbeatResponse(2, at(2, 2), 1));
    expect(a.effects('reads')).toEqual([{ id: 1, index: 2 }]);
  });
});

it('a response for a round that has not begun confirms no read', () => {
  const a = new LoneCore().lead().receive('b', heartbeatResponse(1, at(1, 1), 1));
  expect(a.read(1).effects('reads')).toEqual([]);
});

describe('a lease', () => {
  /** Has sent round 1 as the time begins, and round 2 after 50 ms. A lease lasts about 82 ms. */
  const leading = () => new LoneCore({ settings: { leaseReads: true } }).lead().tick(50);
  const confirm = (a: LoneCore, round: number) =>
    a.receive('b', heartbeatResponse(1, at(1, 1), round));

  it('begins with the last round that a quorum has confirmed', () => {
    expect(confirm(leading(), 1).read(1).effects('reads')).toHaveLength(1);
    expect(confirm(leading(), 1).tick(40).read(1).effects('reads')).toEqual([]);
    expect(confirm(leading(), 2).tick(40).read(1).effects('reads')).toHaveLength(1);
  });

  it('ends when the host may have been suspended, as do the rounds that were sent before', () => {
    const a = confirm(leading(), 1).read(1).step({ kind: 'resumed' });
    expect(confirm(a, 2).read(2).effects('reads')).toEqual([]);
  });

  it('does not pass to the next term of the same leader', () => {
    const a = confirm(leading(), 2).read(1).receive('b', heartbeat(2));
    a.receive('b', { kind: 'timeout-now', term: 2 });
    a.receive('b', { ...a.sent('vote')[0]!, kind: 'vote-response', granted: true } as never);
    expect(a.acknowledgeAll('b').core).toMatchObject({ role: 'leader', commitIndex: 2 });
    expect(a.read(2).effects('reads')).toEqual([]);
  });
});
