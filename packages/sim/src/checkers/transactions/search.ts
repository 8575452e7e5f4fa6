/**
 * Searches for an order of each key's versions under which the dependency graph has no cycle. The
 * problem is NP-complete. Versions that are known to follow each other directly form a chain, so
 * only the chains need to be ordered.
 *
 * 1. Keep a topological order of the graph, updated for each new edge (Pearce and Kelly, JEA 2006).
 * 2. Find two chains of one key that overlap in that order. If there are none, the order is a
 *    solution.
 * 3. Put one chain before the other. If that closes a cycle, try the reverse.
 * 4. If both fail, jump back to the latest choice that contributed an edge to one of the cycles.
 */
import type { Chain } from './dependencies.ts';
import type { Graph } from './graph.ts';

/** The remaining steps of a search. */
export interface Budget {
  steps: number;
}

interface Choice {
  readonly first: Chain;
  readonly second: Chain;
  /** The number of edges before this choice. */
  readonly edges: number;
  reversed: boolean;
  /** Depths of the earlier choices that ruled out an alternative. */
  readonly conflicts: Set<number>;
}

export class VersionOrderSearch {
  readonly #graph: Graph;
  readonly #position: Int32Array;
  readonly #budget: Budget;
  readonly #choices: Choice[] = [];
  /**
   * For each edge that the search has added to the graph, the index in `#choices` of the choice
   * that added it.
   */
  readonly #depths: number[] = [];
  readonly #fixedEdges: number;
  /** Nodes of the chains on which the search failed. */
  readonly blamed: Set<number> = new Set();

  constructor(graph: Graph, position: Int32Array, budget: Budget) {
    this.#graph = graph;
    this.#position = position;
    this.#budget = budget;
    this.#fixedEdges = graph.from.length;
  }

  run(keys: readonly Chain[][]): boolean | 'unknown' {
    const position = this.#position;
    for (let settled = false; !settled;) {
      settled = true;
      for (const chains of keys) {
        chains.sort((a, b) => position[a.firstCommit]! - position[b.firstCommit]!);
        for (let index = 1; index < chains.length; index++) {
          const first = chains[index - 1]!;
          const second = chains[index]!;
          if (this.#precedes(first, second)) continue;
          settled = false;
          if (this.#precedes(second, first)) continue;
          const outcome = this.#choose(first, second);
          if (outcome !== true) return outcome;
        }
      }
    }
    return true;
  }

  #precedes({ lastCommit, readers }: Chain, { entry, firstCommit }: Chain): boolean {
    const position = this.#position;
    this.#budget.steps -= 1 + readers.length;
    return (
      position[lastCommit]! < position[entry]! &&
      readers.every((node) => position[node]! < position[firstCommit]!)
    );
  }

  #choose(first: Chain, second: Chain): boolean | 'unknown' {
    const choices = this.#choices;
    let choice: Choice = {
      first,
      second,
      edges: this.#graph.from.length,
      reversed: false,
      conflicts: new Set(),
    };
    choices.push(choice);
    while (this.#budget.steps > 0) {
      const [before, after] = choice.reversed
        ? [choice.second, choice.first]
        : [choice.first, choice.second];
      const added =
        this.#insert(before.lastCommit, after.entry, choice) &&
        before.readers.every((node) => this.#insert(node, after.firstCommit, choice));
      if (added) return true;
      this.blamed.clear();
      for (;;) {
        this.blamed.add(choice.first.firstCommit).add(choice.second.firstCommit);
        if (!choice.reversed) break;
        const { conflicts } = choice;
        if (conflicts.size === 0) return false;
        this.#budget.steps -= conflicts.size;
        let depth = 0;
        for (const each of conflicts) depth = Math.max(depth, each);
        choices.length = depth + 1;
        choice = choices[depth]!;
        for (const each of conflicts) if (each < depth) choice.conflicts.add(each);
      }
      this.#graph.truncate(choice.edges);
      choice.reversed = true;
    }
    return 'unknown';
  }

  /**
   * Adds an edge that the latest choice implies. If the edge would close a cycle, it returns false
   * instead, and notes in `choice` which earlier choices added the cycle's other edges.
   */
  #insert(from: number, to: number, choice: Choice): boolean {
    const graph = this.#graph;
    const position = this.#position;
    const depth = this.#choices.length - 1;
    if (position[from]! > position[to]!) {
      const later = this.#reach(to, from, graph.firstOut, graph.nextOut, graph.to);
      if (later.has(from)) {
        for (let edge = later.get(from)!; edge >= 0; edge = later.get(graph.from[edge]!)!) {
          const cause = edge < this.#fixedEdges ? depth : this.#depths[edge - this.#fixedEdges]!;
          if (cause < depth) choice.conflicts.add(cause);
        }
        return false;
      }
      const earlier = this.#reach(from, to, graph.firstIn, graph.nextIn, graph.from);
      const nodes = [earlier, later].flatMap((reached) =>
        [...reached.keys()].sort((a, b) => position[a]! - position[b]!),
      );
      const slots = Int32Array.from(nodes, (node) => position[node]!).sort();
      for (const [index, node] of nodes.entries()) position[node] = slots[index]!;
    }
    this.#depths[graph.from.length - this.#fixedEdges] = depth;
    graph.add(from, to);
    return true;
  }

  /**
   * Finds the nodes that are reachable from `start` and lie between `start` and `end` in the
   * topological order. Maps each to the edge by which it was reached.
   */
  #reach(
    start: number,
    end: number,
    first: number[],
    next: number[],
    target: number[],
  ): Map<number, number> {
    const position = this.#position;
    const low = Math.min(position[start]!, position[end]!);
    const high = Math.max(position[start]!, position[end]!);
    const reached = new Map([[start, -1]]);
    for (const node of reached.keys()) {
      for (let edge = first[node]!; edge >= 0; edge = next[edge]!) {
        this.#budget.steps--;
        const other = target[edge]!;
        if (position[other]! < low || position[other]! > high || reached.has(other)) continue;
        reached.set(other, edge);
        if (other === end) return reached;
      }
    }
    return reached;
  }
}
