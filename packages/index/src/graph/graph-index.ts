/**
 * A property graph: one record per element, and for each edge one adjacency key at either end.
 *
 * Invariant: the adjacency keys are a function of the edge records alone. Deleting a vertex
 * therefore keeps its edges, and the order of changes does not matter.
 */
import { checkOptions, flag, integer } from '@ds/internal';
import type { Transaction, WithTypedView } from '@ds/storage';
import type { EntrySpans } from '@ds/storage/internal';
import {
  compareText,
  decodeJson,
  encodeJson,
  floatAt,
  RecordReader,
  RecordWriter,
  textOf,
} from '../encoding.ts';
import { corrupt } from '../errors.ts';
import { Budget } from '../query-budget.ts';
import { forEachEntry } from '../scan.ts';
import {
  checkId,
  INDEX_FIELDS,
  type Index,
  type IndexOptions,
  type Prepared,
  StoredIndex,
} from '../stored-index.ts';
import {
  checkElement,
  type Direction,
  EDGE_FIELDS,
  type Edge,
  type EdgeOptions,
  type GraphElement,
  isEdge,
  type Neighbor,
} from './elements.ts';
import {
  type Adjacency,
  fewestEdges,
  nearestFirst,
  type Path,
  pathTo,
  type Reached,
  type TraversalOptions,
} from './traversal.ts';

const GRAPH = { element: 16, out: 17, in: 18 } as const;
const SPACES = { out: [GRAPH.out], in: [GRAPH.in], both: [GRAPH.out, GRAPH.in] } as const;
const OPPOSITE = { out: 'in', in: 'out', both: 'both' } as const;
const TRAVERSAL_FIELDS = { ...EDGE_FIELDS, weighted: flag, maxDepth: integer(0) };
export const DEFAULT_MAX_EDGES = 250_000;

/** A directed property graph, with adjacency in both directions. */
export interface GraphIndex extends Index<GraphElement> {
  /** The vertex or edge with this id, or `undefined`. */
  get(id: string): GraphElement | undefined;
  /** One item per edge: outgoing before incoming, then by label and edge id. */
  neighbors(vertex: string, options?: EdgeOptions): Neighbor[];
  /** The reachable vertices, nearest first, starting with `start`. */
  traverse(start: string, options?: TraversalOptions): Reached[];
  /**
   * A shortest path, or `undefined` if there is none. Searches from both ends, or by Dijkstra's
   * algorithm if `weighted`.
   */
  shortestPath(from: string, to: string, options?: TraversalOptions): Path | undefined;
  /** The ids of all vertices that have a record or an edge, in order. Reads every element. */
  vertices(options?: Pick<EdgeOptions, 'maxEdges'>): string[];
}

/**
 * Opens or creates a graph.
 *
 * @example
 * ```ts
 * const graph = await openGraphIndex({ store, name: 'routes' });
 * await graph.put('flight/1', { from: 'SFO', to: 'ORD', weight: 1_846 });
 * graph.shortestPath('SFO', 'ORD', { weighted: true });
 * ```
 */
export async function openGraphIndex(options: WithTypedView<IndexOptions>): Promise<GraphIndex> {
  return new PropertyGraph(checkOptions('openGraphIndex', options, INDEX_FIELDS)).open('graph', {});
}

class PropertyGraph extends StoredIndex<GraphElement, string, GraphElement> implements GraphIndex {
  get(id: string): GraphElement | undefined {
    this.checkNotDropped();
    const stored = this.store.get(this.keys.of(GRAPH.element, checkId(id)));
    return stored && decodeJson<GraphElement>(stored);
  }

  neighbors(vertex: string, options?: EdgeOptions): Neighbor[] {
    const [adjacent] = this.#adjacency(checkOptions('neighbors', options, EDGE_FIELDS));
    return adjacent(checkId(vertex)) as Neighbor[];
  }

  traverse(start: string, options?: TraversalOptions): Reached[] {
    const given = checkOptions('traverse', options, TRAVERSAL_FIELDS);
    const steps = nearestFirst(checkId(start), this.#adjacency(given)[0], given);
    return Array.from(steps, ({ id, depth, distance }) => ({ id, depth, distance }));
  }

  shortestPath(from: string, to: string, options?: TraversalOptions): Path | undefined {
    const given = checkOptions('shortestPath', options, TRAVERSAL_FIELDS);
    const ends = [checkId(from), checkId(to)] as const;
    const adjacency = this.#adjacency(given);
    if (!given.weighted)
      return fewestEdges(ends, adjacency, given.maxDepth ?? Number.POSITIVE_INFINITY);
    for (const step of nearestFirst(from, adjacency[0], given))
      if (step.id === to) return pathTo(step);
    return undefined;
  }

  vertices(options?: Pick<EdgeOptions, 'maxEdges'>): string[] {
    const given = checkOptions('vertices', options, { maxEdges: integer(1) });
    this.checkNotDropped();
    const { store, keys } = this;
    const budget = new Budget('maxEdges', given.maxEdges ?? DEFAULT_MAX_EDGES);
    const ids = new Set<string>();
    for (const { key, value } of store.range({ prefix: keys.of(GRAPH.element), views: true })) {
      budget.spend(1);
      const element = decodeJson<GraphElement>(value);
      if (isEdge(element)) ids.add(element.from).add(element.to);
      else ids.add(textOf(key, keys.start, key.length - 1));
    }
    return [...ids].sort(compareText);
  }

  /** Functions that follow edges with and against `direction`, and share one budget. */
  #adjacency(options: EdgeOptions): [forward: Adjacency, backward: Adjacency] {
    this.checkNotDropped();
    const { direction = 'out', label, maxEdges = DEFAULT_MAX_EDGES } = options;
    const labels = label === undefined ? [] : [checkId(label, 'a label')];
    const budget = new Budget('maxEdges', maxEdges);
    const along = (way: Direction) => (vertex: string) => {
      const found: Neighbor[] = [];
      for (const space of SPACES[way]) {
        const prefix = this.keys.of(space, vertex, ...labels);
        forEachEntry(this.store, { prefix, views: true }, (entry) => {
          budget.spend(1);
          found.push(decodeNeighbor(entry));
        });
      }
      return found;
    };
    return [along(direction), along(OPPOSITE[direction])];
  }

  protected prepareId(id: unknown): string {
    return checkId(id);
  }

  protected prepareValue(value: unknown, id: string): GraphElement {
    return checkElement(value, id);
  }

  apply(tx: Transaction, changes: readonly Prepared<string, GraphElement>[]): void {
    const writer = new RecordWriter();
    for (const { id, entry: element } of changes) {
      const key = this.keys.of(GRAPH.element, id);
      const stored = tx.get(key);
      const former = stored && decodeJson<GraphElement>(stored);
      if (former && isEdge(former)) for (const [end] of this.#ends(id, former)) tx.delete(end);
      if (element === undefined) {
        if (stored) tx.delete(key);
        continue;
      }
      tx.put(key, encodeJson(element));
      if (!isEdge(element)) continue;
      for (const [end, neighbor] of this.#ends(id, element)) {
        writer.text(neighbor);
        if (element.weight !== undefined) writer.float(element.weight);
        tx.put(end, writer.take());
      }
    }
  }

  #ends(id: string, { from, to, label = '' }: Edge): [key: Uint8Array, neighbor: string][] {
    return [
      [this.keys.of(GRAPH.out, from, label, id), to],
      [this.keys.of(GRAPH.in, to, label, id), from],
    ];
  }
}

/** Decodes an adjacency entry. Its key ends with the edge's id, and its value is as in `apply`. */
function decodeNeighbor(entry: EntrySpans): Neighbor {
  const { keyBytes, keyEnd, valueBytes, valueStart, valueEnd } = entry;
  let edgeStart = keyEnd - 1;
  while (edgeStart > entry.keyStart && keyBytes[edgeStart - 1] !== 0) edgeStart -= 1;

  const reader = new RecordReader(valueBytes, valueStart);
  const idLength = reader.integer();
  const idStart = valueBytes.length - reader.remaining;
  const idEnd = idStart + idLength;
  if (idEnd > valueEnd) throw corrupt('unexpected end of data');
  return {
    id: textOf(valueBytes, idStart, idEnd),
    edge: textOf(keyBytes, edgeStart, keyEnd - 1),
    weight: idEnd < valueEnd ? floatAt(valueBytes, idEnd, valueEnd) : 1,
  };
}
