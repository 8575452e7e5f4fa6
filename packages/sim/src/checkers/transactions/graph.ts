/**
 * The graph of dependencies between transactions. Every edge says "happens before", so a history
 * satisfies an isolation level only if the graph has no cycle.
 *
 * Snapshot isolation allows a cycle with two adjacent read-write dependencies. For the snapshot
 * levels, each transaction is therefore split into a snapshot node and a commit node, which breaks
 * exactly those cycles.
 *
 * Helper nodes keep dense relations, such as real-time order, linear in size. One dependency is
 * thus a labelled edge out of a transaction, followed by any unlabelled edges through helper nodes.
 */
import type { Label, Step } from './report.ts';

const NONE = -1;

export class Graph {
  /** By edge. The edges of a node form linked lists that end with -1. */
  readonly from: number[] = [];
  readonly to: number[] = [];
  readonly nextOut: number[] = [];
  readonly nextIn: number[] = [];
  readonly #labels: (Label | undefined)[] = [];
  /** By node. */
  readonly firstOut: number[] = [];
  readonly firstIn: number[] = [];
  readonly #transactions: number;
  readonly #width: number;

  constructor(transactions: number, split: boolean) {
    this.#transactions = transactions;
    this.#width = split ? 2 : 1;
    for (let node = 0; node < transactions * this.#width; node++) this.addNode();
    for (let id = 0; split && id < transactions; id++) this.add(this.snapshot(id), this.commit(id));
  }

  snapshot(transaction: number): number {
    return transaction * this.#width;
  }

  commit(transaction: number): number {
    return (transaction + 1) * this.#width - 1;
  }

  addNode(): number {
    this.firstIn.push(NONE);
    return this.firstOut.push(NONE) - 1;
  }

  add(from: number, to: number, label?: Label): void {
    this.nextOut.push(this.firstOut[from]!);
    this.nextIn.push(this.firstIn[to]!);
    this.firstOut[from] = this.firstIn[to] = this.from.length;
    this.from.push(from);
    this.to.push(to);
    this.#labels.push(label);
  }

  /** Removes the newest edges until `count` remain. */
  truncate(count: number): void {
    while (this.from.length > count) {
      this.firstOut[this.from.pop()!] = this.nextOut.pop()!;
      this.firstIn[this.to.pop()!] = this.nextIn.pop()!;
      this.#labels.pop();
    }
  }

  /**
   * Tarjan's algorithm over incoming edges. Numbers the strongly connected components in
   * topological order, following `preferred`, a list of transactions, where the edges allow it.
   * In an acyclic graph, `position` is therefore a topological order of the nodes.
   */
  sort(preferred: readonly number[]): { position: Int32Array; acyclic: boolean } {
    const size = this.firstIn.length;
    const position = new Int32Array(size).fill(NONE);
    const index = new Int32Array(size);
    const low = new Int32Array(size);
    const cursor = Int32Array.from(this.firstIn);
    const path: number[] = [];
    const open: number[] = [];
    let visited = 0;
    let components = 0;
    const enter = (node: number) => {
      index[node] = low[node] = ++visited;
      path.push(node);
      open.push(node);
    };
    const visit = (root: number) => {
      if (!index[root]) enter(root);
      while (path.length > 0) {
        const node = path[path.length - 1]!;
        const edge = cursor[node]!;
        if (edge === NONE) {
          path.pop();
          if (low[node] !== index[node]) continue;
          while (position[node] === NONE) position[open.pop()!] = components;
          components++;
        } else if (index[this.from[edge]!]) {
          const other = this.from[edge]!;
          if (position[other] === NONE) low[node] = Math.min(low[node]!, low[other]!);
          cursor[node] = this.nextIn[edge]!;
        } else enter(this.from[edge]!);
      }
    };
    for (const transaction of preferred) visit(this.commit(transaction));
    for (let node = 0; node < size; node++) visit(node);
    return { position, acyclic: components === size };
  }

  /** The length of the longest path to each node, given a topological order. */
  depths(position: Int32Array): Int32Array {
    const nodes = new Int32Array(position.length);
    for (const [node, at] of position.entries()) nodes[at] = node;
    const depths = new Int32Array(position.length);
    for (const node of nodes) {
      for (let edge = this.firstIn[node]!; edge !== NONE; edge = this.nextIn[edge]!) {
        depths[node] = Math.max(depths[node]!, depths[this.from[edge]!]! + 1);
      }
    }
    return depths;
  }

  /**
   * Searches breadth-first from each transaction on a cycle, for a cycle with fewer dependencies
   * than the best so far. That is quadratic at worst, so it stops after a linear amount of work.
   */
  shortestCycle(component: Int32Array): Step[] {
    const size = component.length;
    const members = new Int32Array(size);
    for (const each of component) members[each]!++;
    const starts: number[] = [];
    for (let node = this.#transactions * this.#width - 1; node >= 0; node--) {
      if (members[component[node]!]! > 1) starts.push(node);
    }
    const searched = new Uint8Array(size);
    const reachedFrom = new Int32Array(size).fill(NONE);
    const via = new Int32Array(size);
    let work = 2_000_000 + 20 * this.from.length;
    let best: number[] = [];
    let bestLength = Number.POSITIVE_INFINITY;

    const search = (start: number): number | undefined => {
      let frontier = this.#edgesOut(start, component, [], []);
      for (let length = 0; length < bestLength; length++) {
        const [current, next] = frontier;
        for (const edge of current) {
          work--;
          const node = this.to[edge]!;
          if (searched[node] || reachedFrom[node] === start) continue;
          reachedFrom[node] = start;
          via[node] = edge;
          if (node === start) return length;
          this.#edgesOut(node, component, current, next);
        }
        work -= next.length;
        if (next.length === 0) break;
        frontier = [next, []];
      }
      return undefined;
    };
    while (starts.length > 0 && bestLength > 2 && (work > 0 || best.length === 0)) {
      const start = starts.pop()!;
      if (searched[start]) continue;
      const length = search(start);
      searched[start] = 1;
      if (length === undefined) continue;
      bestLength = length;
      best = [];
      let node = start;
      do {
        const edge = via[node]!;
        node = this.from[edge]!;
        if (!this.#labels[edge]) continue;
        best.push(edge);
        // A shorter cycle most likely shares a transaction with this one.
        starts.push(node);
      } while (node !== start);
    }
    const owners = best.reverse().map((edge) => Math.floor(this.from[edge]! / this.#width));
    return best.map((edge, index) => ({
      from: owners[index]!,
      to: owners[(index + 1) % owners.length]!,
      label: this.#labels[edge]!,
    }));
  }

  /** Adds the edges from `node` into its own component to the two lists. */
  #edgesOut(
    node: number,
    component: Int32Array,
    unlabelled: number[],
    labelled: number[],
  ): [number[], number[]] {
    for (let edge = this.firstOut[node]!; edge !== NONE; edge = this.nextOut[edge]!) {
      if (component[this.to[edge]!] !== component[node]) continue;
      (this.#labels[edge] ? labelled : unlabelled).push(edge);
    }
    return [unlabelled, labelled];
  }
}
