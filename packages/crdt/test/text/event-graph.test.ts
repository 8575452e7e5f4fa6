import { seededRandom } from '@ds/sim';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { EventGraph, type EventRange, type Version } from '../../src/text/event-graph.ts';

const ascending = (events: Iterable<number>): number[] => [...events].sort((a, b) => a - b);

function newestFirst(ranges: readonly EventRange[]): number[] {
  return ranges.flatMap(({ start, end }) =>
    Array.from({ length: end - start }, (_, index) => end - 1 - index),
  );
}

describe('the difference of two versions', () => {
  it('has the events that only one of them contains, newest first', () => {
    for (let seed = 0; seed < 20; seed += 1) {
      const random = seededRandom(seed, 'graph');
      const below = (count: number): number => Math.floor(random() * count);
      const graph = new EventGraph();
      const ancestors: Set<number>[] = [];
      const eventsOf = (version: Version) => new Set(version.flatMap((at) => [...ancestors[at]!]));
      const anyVersion = (): Version =>
        ascending(new Set(Array.from({ length: below(4) }, () => below(graph.length))));
      while (graph.length < 60) {
        const parents = graph.length === 0 ? [] : anyVersion();
        const known = eventsOf(parents);
        let event = graph.append(below(3), 1 + below(3), parents);
        for (; event < graph.length; event += 1) ancestors.push(new Set(known.add(event)));
      }
      const only = (one: Version, other: Version): number[] => {
        const common = eventsOf(other);
        return ascending([...eventsOf(one)].filter((event) => !common.has(event))).reverse();
      };
      for (let pair = 0; pair < 20; pair += 1) {
        const [one, other] = [anyVersion(), anyVersion()];
        const { left, right } = graph.difference(one, other);
        const expected = [only(one, other), only(other, one)];
        expect([newestFirst(left), newestFirst(right)], `seed ${seed}`).toEqual(expected);
      }
    }
  });

  it('does not walk their common history, even if both have an old head', () => {
    const graph = new EventGraph();
    const old = graph.append(9, 1, []);
    let last = graph.append(0, 1, []);
    for (let run = 1; run <= 100; run += 1) last = graph.append(run % 2, 1, [last]);
    const [one, other] = [graph.append(2, 1, [last]), graph.append(3, 1, [last])];
    const steps = vi.spyOn(graph, 'runOf');
    onTestFinished(() => steps.mockRestore());
    const { left, right } = graph.difference([old, one], [old, other]);
    expect([newestFirst(left), newestFirst(right)]).toEqual([[one], [other]]);
    expect(steps).toHaveBeenCalledTimes(2);
  });
});
