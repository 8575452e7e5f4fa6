/**
 * Searches for an order of each key's chains that keeps the graph acyclic, which is NP-complete.
 *
 * 1. Keep a topological order, updated for each new edge (Pearce and Kelly, JEA 2006).
 * 2. Find two chains of one key that overlap in that order. If there are none, it is a witness.
 * 3. Put one before the other; if that closes a cycle, try the reverse.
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
  /** The depth of the choice that added an edge, by its index after the fixed edges. */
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
    for (let settled = false; !settled; ) {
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

  /** Adds an edge for the latest choice, or records the choices with which it closes a cycle. */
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

  /** The nodes between `start` and `end` that `start` reaches, each with the edge that led there. */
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
