/** The rules of snapshots and compaction (paper 7), and of the term history that guards them. */
import { describe, expect, it } from 'vitest';
import { isTermHistory } from '../../src/core/term-history.ts';
import type { LogPosition } from '../../src/log/raft-log.ts';
import { configurationOf, LoneCore } from './lone-core.ts';
import {
  acknowledgement,
  append,
  at,
  heartbeat,
  history,
  snapshot,
  watermark,
} from './messages.ts';

const configuration = configurationOf();
const chunk = (term: number, position: LogPosition) => snapshot(term, position, configuration);
const staged = (position: LogPosition) =>
  ({ kind: 'staged', base: { ...position, configuration } }) as const;
const compaction = (index: number, tailEntries = 0) =>
  ({ kind: 'compact', index, tailEntries }) as const;
const storedHistory = (a: LoneCore) => a.stored?.holdings?.filter(isTermHistory) ?? [];

describe('a follower with two committed entries of four', () => {
  const following = () =>
    new LoneCore().receive('b', append(1, at(0, 0), [1, 1, 1, 1], 2)).receive('b', heartbeat(1));

  it('acknowledges its commit index instead of receiving an older snapshot', () => {
    const a = following().receive('b', chunk(1, at(2, 1)));
    expect(a.effects('snapshotChunks')).toEqual([]);
    expect(a.sent()).toMatchObject([{ kind: 'append-response' }]);
    expect([2, 3].map((index) => a.core.isWanted(at(index, 1)))).toEqual([false, true]);
  });

  it.each([
    [1, 2],
    [2, 2],
    [3, 3],
  ])('keeps its log when a snapshot at %i matches it, and commits up to %i', (index, commit) => {
    const a = following().step(staged(at(index, 1)));
    expect(a.effects('discardStaged')).toEqual([true]);
    expect(a.core).toMatchObject({ end: at(4, 1), commitIndex: commit, restoring: false });
  });

  it('restores once, after the write that resets its log and not after an earlier one', () => {
    const a = following();
    a.hasSlowDisk = true;
    a.receive('b', append(1, at(4, 1), [1])).step(staged(at(9, 1)));
    expect(a.persist().effects('restore')).toEqual([]);
    expect(a.sent()).toEqual([]);
    expect(a.persist().effects('restore')).toMatchObject([at(9, 1)]);
    expect(a.sent()).toMatchObject([{ matchIndex: 9 }]);

    a.receive('b', append(1, at(9, 1), [1], 10)).persist();
    expect([...a.effects('restore'), ...a.effects('apply')]).toEqual([]);
  });

  it('takes no second snapshot during a restore', () => {
    const a = following().step(staged(at(9, 1)));
    expect(a.core.isWanted(at(20, 1))).toBe(false);
    expect(a.receive('b', chunk(1, at(20, 1))).effects('snapshotChunks')).toEqual([]);
    expect(a.step(staged(at(20, 1))).effects('discardStaged')).toEqual([true]);
    expect(a.core.end).toEqual(at(9, 1));
  });

  it('discards a snapshot that is complete only after its own election', () => {
    const a = following()
      .win()
      .step(staged(at(9, 1)));
    expect(a.effects('discardStaged')).toEqual([true]);
    expect(a.core.end).toEqual(at(5, 2));
  });

  it('sends no snapshot as a leader before its own restore has ended', () => {
    const a = following()
      .step(staged(at(9, 1)))
      .win();
    a.receive('c', {
      kind: 'append-rejected',
      term: 2,
      rejectedIndex: 9,
      hintIndex: 0,
      hintTerm: 0,
    });
    expect(a.effects('snapshotsWanted')).toEqual([]);
    a.step({ kind: 'restored', position: at(9, 1) });
    expect(a.effects('snapshotsWanted')).toEqual(['c']);
  });

  it('compacts what it has applied, apart from the tail', () => {
    expect(following().step(compaction(2, 2)).effects('write')).toEqual([]);
    expect(following().step(compaction(2, 1)).effects('write')).toMatchObject([
      { compact: at(1, 1) },
    ]);
    expect(following().step(compaction(1)).core.baseIndex).toBe(1);
  });
});

describe('a follower that has committed the terms 2, 2 (compacted), 3, 3', () => {
  const committed = () =>
    new LoneCore({ base: at(2, 2), terms: [3, 3], settings: { appliedIndex: 4 } });
  const takes = (a: LoneCore, from: string, term: number, position = at(20, 9)) =>
    a.receive(from, chunk(term, position)).effects('snapshotChunks').length === 1;

  it.each([
    ['no history', [], true],
    ['the same terms', [at(0, 0), at(2, 2), at(4, 3), at(20, 9)], true],
    ['a longer term 3', [at(2, 2), at(6, 3), at(20, 9)], true],
    ['a history that begins at entry 4', [at(4, 3), at(20, 9)], true],
    ['a history that begins later', [at(5, 3), at(20, 9)], true],
    ['a history that ends earlier', [at(1, 1), at(2, 2), at(3, 3)], true],
    ['a history that ends within the compacted entries', [at(0, 0), at(1, 2)], true],
    ['another term at entry 4', [at(0, 0), at(3, 3), at(20, 9)], false],
    ['a lower term at a later entry', [at(5, 2), at(20, 9)], false],
    ['another term at entry 3', [at(2, 2), at(3, 2)], false],
    ['a higher term among the compacted entries', [at(0, 0), at(1, 3)], false],
  ])(
    'takes a snapshot only if the history may contain its entries: %s',
    (_, positions, isTaken) => {
      const a = committed().receive('b', heartbeat(9, 0, history(...positions)));
      expect(a.core.contradictedBy).toBe(isTaken ? undefined : 'b');
      // A heartbeat for a read has no history.
      expect(takes(a.receive('b', heartbeat(9)), 'b', 9)).toBe(isTaken);
    },
  );

  it('refuses a snapshot that ends in an older term than its own entries', () => {
    const a = committed().receive('b', heartbeat(9));
    expect(takes(a, 'b', 9, at(20, 2))).toBe(false);
    expect(a.core.contradictedBy).toBe('b');
  });

  it('refuses the snapshot of a leader whose entries have conflicted', () => {
    const a = committed().receive('b', heartbeat(9));
    expect(takes(a.receive('b', append(9, at(3, 3), [9])), 'b', 9)).toBe(false);
  });

  it('checks the history again if it has committed more since', () => {
    const a = committed();
    for (const positions of [[], history(at(4, 3), at(20, 9)), []]) {
      a.receive('b', heartbeat(9, 0, positions));
    }
    expect(takes(a.receive('b', append(9, at(4, 3), [3], 5)), 'b', 9)).toBe(false);
  });

  it('waits for the history of each leader, and keeps it through a timeout', () => {
    const a = committed();
    expect(takes(a, 'b', 9)).toBe(false);
    expect(takes(a.receive('b', heartbeat(9)).timeout(), 'b', 9)).toBe(true);
    expect(takes(a.timeout(), 'c', 9)).toBe(false);
    expect(takes(a.receive('c', heartbeat(9)), 'c', 10)).toBe(false);
  });

  it.each([
    [at(10, 9), [at(2, 2), at(6, 3), at(10, 9)]],
    [at(6, 3), [at(2, 2), at(6, 3)]],
    [at(30, 10), [at(2, 2), at(6, 3), at(20, 9)]],
  ])("adopts the leader's history up to a snapshot at %j", (base, expected) => {
    const leaders = [watermark('b', at(1, 1)), ...history(at(2, 2), at(6, 3), at(20, 9))];
    const a = committed()
      .receive('b', heartbeat(10, 0, leaders))
      .step(staged(base));
    expect(a.stored?.holdings).toEqual([leaders[0], ...history(...expected)]);
  });
});

describe('the term history', () => {
  const TERMS = [1, 1, 2, 2, 3, 3];
  const compacting = (terms: readonly number[], ...peers: LogPosition[]) => {
    const holdings = peers.map((position, nth) => watermark('bc'[nth]!, position));
    holdings.unshift(watermark('a', at(1, 1)));
    return new LoneCore({ terms, holdings, settings: { appliedIndex: terms.length } });
  };

  it.each([
    ['that has no watermark', [at(6, 3)], [at(0, 0), at(2, 1), at(4, 2), at(5, 3)]],
    ['within a term', [at(6, 3), at(3, 2)], [at(2, 1), at(4, 2), at(5, 3)]],
    ['at the end of a term', [at(4, 2), at(6, 3)], [at(4, 2), at(5, 3)]],
    ['that keeps up', [at(6, 3), at(5, 3)], []],
  ])('reaches back to the slowest peer, %s', (_, peers, expected) => {
    for (const steps of [[5], [1, 2, 5]]) {
      const a = compacting(TERMS, ...peers);
      for (const index of steps) a.step(compaction(index));
      expect(storedHistory(a)).toEqual(history(...expected));
    }
  });

  it('begins at the base of a log that has none', () => {
    const a = new LoneCore({ base: at(3, 2), terms: [2, 3], settings: { appliedIndex: 5 } });
    expect(storedHistory(a.step(compaction(5)))).toEqual(history(at(3, 2), at(4, 2), at(5, 3)));
  });

  it('keeps its oldest terms when it is full, and has no gap afterwards', () => {
    const terms = Array.from({ length: 50 }, (_, nth) => nth + 1);
    const oldest = history(...Array.from({ length: 32 }, (_, nth) => at(nth, nth)));
    const a = compacting(terms).step(compaction(40));
    expect(storedHistory(a)).toEqual(oldest);

    const holdings = [...oldest, watermark('b', at(20, 20)), watermark('c', at(20, 20))];
    const start = { base: at(40, 40), terms: terms.slice(40), holdings };
    const restarted = new LoneCore({ ...start, settings: { appliedIndex: 50 } });
    expect(storedHistory(restarted.step(compaction(50)))).toEqual(oldest.slice(20));
  });

  it('is sent, up to the commit index, to a follower that may need a snapshot', () => {
    const holdings = history(at(0, 0), at(2, 1), at(3, 2));
    const a = new LoneCore({ base: at(3, 2), terms: [2, 3], holdings }).win().acknowledgeAll('b');
    const historySent = () =>
      a
        .tick(10)
        .sent()
        .flatMap((message) =>
          message.kind === 'heartbeat' ? [message.watermarks.filter(isTermHistory)] : [],
        );
    a.propose();
    const whole = history(at(0, 0), at(2, 1), at(4, 2), at(5, 3), at(6, 4));
    expect(historySent()).toEqual([[], whole]);

    a.receive('c', acknowledgement(4, at(3, 2)));
    expect(historySent()).toEqual([[], []]);
  });
});
