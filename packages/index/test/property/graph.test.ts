import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Edge, openGraphIndex } from '../../src/graph.ts';
import { codeOf } from '../failure.ts';

async function open(edges: readonly Edge[]) {
  const graph = await openGraphIndex({ store: new MemoryStore(), name: 'g' });
  await graph.write(edges.map((value, at) => ({ type: 'put', id: `${at}`, value })));
  return graph;
}

it('paths are as short as those of Bellman-Ford, also under a depth limit', async () => {
  const vertex = fc.constantFrom(...'abcdefgh');
  const edges = fc.array(fc.record({ from: vertex, to: vertex, weight: fc.nat(20) }), {
    maxLength: 25,
    size: 'max',
  });
  const property = fc.property(
    edges,
    fc.boolean(),
    fc.option(fc.nat(4), { nil: undefined }),
    async (all, weighted, maxDepth) => {
      const graph = await open(all);
      const cost = ({ weight }: { weight: number }): number => (weighted ? weight : 1);
      const best = new Map([['a', 0]]);
      for (let round = 0; round < (maxDepth ?? 8); round += 1) {
        const former = new Map(best);
        for (const edge of all) {
          const distance = (former.get(edge.from) ?? Number.NaN) + cost(edge);
          if (distance < (best.get(edge.to) ?? Number.POSITIVE_INFINITY))
            best.set(edge.to, distance);
        }
      }
      const options = { weighted, maxDepth };
      expect(
        new Map(graph.traverse('a', options).map(({ id, distance }) => [id, distance])),
      ).toEqual(best);
      for (const to of 'abcdefgh') {
        const path = graph.shortestPath('a', to, options);
        expect(path?.distance).toBe(best.get(to));
        expect(graph.shortestPath(to, 'a', { ...options, direction: 'in' })?.distance).toBe(
          best.get(to),
        );
        if (path === undefined) continue;
        const taken = path.edges.map((id) => all[Number(id)]!);
        expect([
          ['a', ...taken.map((edge) => edge.to)],
          [...taken.map(({ from }) => from), to],
        ]).toEqual([path.vertices, path.vertices]);
        expect(taken.reduce((sum, edge) => sum + cost(edge), 0)).toBe(path.distance);
      }
    },
  );
  await fc.assert(property, { numRuns: 60 });
});

it('edges have labels and properties, and move when they are replaced', async () => {
  const graph = await open([
    { from: 'a', to: 'b', label: 'road' },
    { from: 'a', to: 'b', label: 'rail', properties: { km: 3 } },
  ]);
  expect(graph.neighbors('b', { direction: 'in', label: 'rail' })).toEqual([
    { id: 'a', edge: '1', weight: 1 },
  ]);
  expect(graph.get('1')).toEqual({ from: 'a', to: 'b', label: 'rail', properties: { km: 3 } });
  await graph.put('0', { from: 'c', to: 'a', weight: 2 });
  expect(graph.neighbors('a', { direction: 'both' }).map(({ id }) => id)).toEqual(['b', 'c']);
  expect(await codeOf(() => graph.traverse('c', { maxEdges: 1 }))).toBe('INDEX_QUERY_LIMIT');
  for (const value of [
    { from: 'a' },
    { from: 'a', to: 'b', weight: -1 },
    { name: 'x' },
    { properties: { at: new Date(0) } },
  ]) {
    expect(await codeOf(() => graph.put('x', value as never))).toBe('INDEX_INVALID_VALUE');
  }
  expect(await codeOf(() => graph.put('x', { properties: { text: 'x'.repeat(1e6) } }))).toBe(
    'INDEX_TOO_LARGE',
  );
});
