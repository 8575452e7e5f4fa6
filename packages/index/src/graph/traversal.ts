/** Traversals and shortest paths, over a function that lists the edges of a vertex. */

import { MinHeap } from '@ds/internal';
import { compareText } from '../encoding.ts';
import type { EdgeOptions, Neighbor } from './elements.ts';

/** The options of {@link GraphIndex.traverse} and {@link GraphIndex.shortestPath}. */
export interface TraversalOptions extends EdgeOptions {
  /** Minimize the sum of the weights instead of the number of edges. @default false */
  readonly weighted?: boolean | undefined;
  /** Only paths of at most this many edges. @default no limit */
  readonly maxDepth?: number | undefined;
}

/** A vertex that {@link GraphIndex.traverse} reached. */
export interface Reached {
  /** The id of the vertex. */
  readonly id: string;
  /** The number of edges of the best path. */
  readonly depth: number;
  /** The sum of its weights if `weighted`, otherwise equal to `depth`. */
  readonly distance: number;
}

/** The result of {@link GraphIndex.shortestPath}. */
export interface Path {
  /** Includes both ends. */
  readonly vertices: string[];
  /** The ids of the edges between consecutive vertices. */
  readonly edges: string[];
  /** The sum of the weights if `weighted`, otherwise the number of edges. */
  readonly distance: number;
}

export type Adjacency = (vertex: string) => readonly Neighbor[];

/** The end of a path, linked to its start. */
export interface Step extends Reached {
  readonly edge?: string;
  readonly previous?: Step;
}

const origin = (id: string): Step => ({ id, depth: 0, distance: 0 });

/**
 * Dijkstra's algorithm: yields each reachable vertex once, nearest first.
 *
 * Under a depth limit, a longer path with fewer edges may reach vertices that the shortest cannot.
 * A vertex is therefore expanded again whenever it is reached with fewer edges than before.
 */
export function* nearestFirst(
  start: string,
  adjacent: Adjacency,
  { weighted, maxDepth }: TraversalOptions,
): Generator<Step> {
  const queue = new MinHeap<Step>(
    (a, b) => a.distance - b.distance || a.depth - b.depth || compareText(a.id, b.id),
  );
  const fewestEdges = new Map<string, number>();
  const isUseful = (id: string, depth: number): boolean =>
    !fewestEdges.has(id) || (maxDepth !== undefined && depth < fewestEdges.get(id)!);
  queue.push(origin(start));
  for (let step = queue.pop(); step; step = queue.pop()) {
    if (!isUseful(step.id, step.depth)) continue;
    if (!fewestEdges.has(step.id)) yield step;
    fewestEdges.set(step.id, step.depth);
    if (step.depth === maxDepth) continue;
    const depth = step.depth + 1;
    for (const { id, edge, weight } of adjacent(step.id)) {
      if (!isUseful(id, depth)) continue;
      queue.push({
        id,
        depth,
        distance: step.distance + (weighted ? weight : 1),
        edge,
        previous: step,
      });
    }
  }
}

export function pathTo(end: Step): Path {
  const steps: Step[] = [];
  for (let step: Step | undefined = end; step; step = step.previous) steps.push(step);
  steps.reverse();
  const edges = steps.slice(1).map(({ edge }) => edge!);
  return { vertices: steps.map(({ id }) => id), edges, distance: end.distance };
}

/**
 * Breadth-first search from both ends, which reads about the square root of the edges that one
 * search would. Each round extends the smaller frontier by a whole level. The two sides share no
 * vertex before a round, so the first meeting is on a shortest path.
 */
export function fewestEdges(
  ends: readonly [from: string, to: string],
  adjacency: readonly [forward: Adjacency, backward: Adjacency],
  maxDepth: number,
): Path | undefined {
  if (ends[0] === ends[1]) return pathTo(origin(ends[0]));
  const frontiers = ends.map((id) => [origin(id)]);
  const seen = frontiers.map(([step]) => new Map([[step!.id, step!]]));
  for (
    let length = 1;
    length <= maxDepth && frontiers.every((each) => each.length > 0);
    length += 1
  ) {
    const side = frontiers[0]!.length <= frontiers[1]!.length ? 0 : 1;
    const next: Step[] = [];
    for (const previous of frontiers[side]!) {
      for (const { id, edge } of adjacency[side](previous.id)) {
        if (seen[side]!.has(id)) continue;
        const depth = previous.depth + 1;
        const step = { id, depth, distance: depth, edge, previous };
        seen[side]!.set(id, step);
        next.push(step);
        if (!seen[1 - side]!.has(id)) continue;
        const [head, tail] = [pathTo(seen[0]!.get(id)!), pathTo(seen[1]!.get(id)!)];
        return {
          vertices: head.vertices.concat(tail.vertices.reverse().slice(1)),
          edges: head.edges.concat(tail.edges.reverse()),
          distance: length,
        };
      }
    }
    frontiers[side] = next;
  }
  return undefined;
}
