/**
 * The conflict graph of serializable snapshot isolation: a commit is refused only if it would close
 * a cycle (Revilak, O'Neil and O'Neil, "Precisely Serializable Snapshot Isolation", ICDE 2011).
 *
 * Nodes are committed transactions. An edge A -> B means that A precedes B in every serial order:
 * B read or overwrote a write of A, or B overwrote a key that A had read. Edges are derived at
 * commit, so open transactions cost nothing and cannot abort each other. Edges that follow from the
 * order of a key's writes are omitted.
 *
 * Invariant: the graph is acyclic. A node gains an incoming edge only from a transaction whose
 * snapshot is older than the node's writes. It is pruned when no such snapshot is open and it has no
 * incoming edge, because no cycle can pass through it any more.
 *
 * Cost of a commit: O(keys read and written + edges), plus a search if one of its reads is stale.
 * Range reads add a logarithmic factor. Keys are strings with one character per byte.
 */
import { type Interval, IntervalTree } from './locks/interval-tree.ts';

/** Sorts after every key. */
const OPEN_END = '\uffff';

/** The keys from `from` up to, but excluding, `to`. Without `to` the range has no upper bound. */
export interface ReadRange {
  readonly from: string;
  readonly to: string | undefined;
}

/** The keys and ranges that a transaction has read from the store. */
export class ReadSet {
  readonly keys: Set<string> = new Set();
  readonly ranges: ReadRange[] = [];

  /** Records a read of a key, present or absent. */
  addKey(key: string): void {
    this.keys.add(key);
  }

  /** Records a scan. For one that `limit` cut short, pass only the part that it covered. */
  addRange(from: string, to: string | undefined): void {
    if (to === undefined || from < to) this.ranges.push({ from, to });
  }
}

/** The retained accesses to one key, which is the interval's start. */
interface KeyHistory extends Interval {
  latest: Write | undefined;
  /** The transactions that read the key since its latest write. */
  readers: Set<Node> | undefined;
}

interface Write {
  readonly node: Node;
  readonly history: KeyHistory;
  older: Write | undefined;
  newer: Write | undefined;
}

interface RangeRead extends Interval {
  readonly node: Node;
  readonly snapshot: number;
}

class Node {
  successors: Node[] = [];
  readonly writes: Write[] = [];
  readonly reads: KeyHistory[] = [];
  readonly ranges: RangeRead[] = [];
  /** Incoming edges, plus one while an open snapshot is older than the writes. 0: pruned. */
  references = 0;
  /** Whether it had an edge to a node that was dropped to bound memory. */
  truncated = false;
  /** The last search that visited it. */
  visited = 0;
  /** The next commit, while this one is recent. */
  next: Node | undefined = undefined;
  readonly version: number;

  constructor(version: number) {
    this.version = version;
  }
}

/** The other ends of a committing transaction's edges, each with a key that causes the edge. */
type Edges = Map<Node, string>;

export class ConflictGraph {
  readonly #maxOld: number;
  #version = 0;
  #searches = 0;
  #size = 0;
  #intervals = 0;
  /** The number of open snapshots of each version, oldest first. */
  readonly #snapshots = new Map<number, number>();
  readonly #histories = new Map<string, KeyHistory>();
  /** `#histories` in key order, maintained from the first range read until it is empty. */
  #ordered: IntervalTree<KeyHistory> | undefined;
  readonly #ranges = new IntervalTree<RangeRead>();
  /** The list of recent commits: those after the oldest open snapshot. */
  #first: Node | undefined;
  #last: Node | undefined;
  /** The other nodes, in commit order. Each is reachable from a recent one. */
  readonly #old = new Set<Node>();

  /**
   * @param maxOld The most nodes to keep that are older than every open snapshot. A chain of
   * overlapping transactions, each of which misses the previous one's write, would keep them all.
   * Beyond this number they are dropped, and a commit whose search would have reached one is
   * rejected.
   */
  constructor(maxOld = 10_000) {
    this.#maxOld = maxOld;
  }

  /** The number of committed transactions that are retained. */
  get size(): number {
    return this.#size;
  }

  /** Whether a snapshot is open. Otherwise the graph is empty and records nothing. */
  get active(): boolean {
    return this.#snapshots.size > 0;
  }

  /** Opens a snapshot of all commits so far. Pass the result to `commit`, and once to `end`. */
  begin(): number {
    this.#snapshots.set(this.#version, (this.#snapshots.get(this.#version) ?? 0) + 1);
    return this.#version;
  }

  /** Closes a snapshot, and prunes the transactions that only it kept. */
  end(snapshot: number): void {
    const count = this.#snapshots.get(snapshot) ?? 0;
    if (count > 1) {
      this.#snapshots.set(snapshot, count - 1);
      return;
    }
    this.#snapshots.delete(snapshot);
    const oldest = this.#snapshots.keys().next().value ?? this.#version;
    for (let node = this.#first; node && node.version <= oldest; node = this.#first) {
      this.#first = node.next;
      node.next = undefined;
      if (node.writes.length > 0) this.#release(node);
      if (node.references > 0) this.#old.add(node);
    }
    if (!this.#first) this.#last = undefined;
    if (this.#old.size > this.#maxOld) this.#truncate();
  }

  /**
   * Adds a committing transaction to the graph. If that would close a cycle, it adds nothing and
   * returns keys of the cycle. `at` is the transaction's snapshot. Omit it if the reads are known
   * to be current, as they are under locks; such a commit always succeeds.
   */
  commit(
    reads: ReadSet | undefined,
    writtenKeys: Iterable<string>,
    at?: number,
  ): string[] | undefined {
    if (!this.active) return undefined;
    // No other transaction is concurrent with this one, so it would be pruned immediately.
    const alone = this.#snapshots.size === 1 && this.#snapshots.get(this.#version) === 1;
    if (alone && at !== undefined) return undefined;
    const snapshot = at ?? this.#version;
    const written = [...writtenKeys];
    const before: Edges = new Map();
    const after: Edges = new Map();
    const current: string[] = [];
    for (const key of reads?.keys ?? []) {
      if (this.#readEdges(key, snapshot, before, after)) current.push(key);
    }
    for (const range of reads?.ranges ?? []) {
      for (const { start } of this.#historiesIn(range))
        this.#readEdges(start, snapshot, before, after);
    }
    for (const key of written) this.#writeEdges(key, before);
    const cycle = after.size > 0 ? this.#findCycle(before, after) : undefined;
    if (cycle) return cycle;
    // A read-only transaction never gains an incoming edge.
    if (written.length === 0 && before.size === 0) return undefined;

    const node = new Node(++this.#version);
    node.references = before.size + (written.length > 0 ? 1 : 0);
    for (const predecessor of before.keys()) predecessor.successors.push(node);
    for (const successor of after.keys()) {
      node.successors.push(successor);
      successor.references++;
    }
    for (const key of written) {
      const history = this.#history(key);
      const write: Write = { node, history, older: history.latest, newer: undefined };
      if (history.latest) history.latest.newer = write;
      history.latest = write;
      history.readers = undefined;
      node.writes.push(write);
    }
    for (const key of current) {
      const history = this.#history(key);
      if (history.latest?.node === node) continue;
      history.readers ??= new Set();
      history.readers.add(node);
      node.reads.push(history);
    }
    for (const { from, to = OPEN_END } of reads?.ranges ?? []) {
      const range = { id: ++this.#intervals, start: from, end: to, node, snapshot };
      this.#ranges.add(range);
      node.ranges.push(range);
    }
    if (this.#last) this.#last.next = node;
    else this.#first = node;
    this.#last = node;
    this.#size++;
    return undefined;
  }

  /**
   * Adds the edges for one read: the reader comes after the writer of the version that it saw, and
   * before the writer of the next version. Returns true if there is no next version.
   */
  #readEdges(key: string, snapshot: number, before: Edges, after: Edges): boolean {
    let seen = this.#histories.get(key)?.latest;
    let missed: Write | undefined;
    for (; seen && seen.node.version > snapshot; seen = seen.older) missed = seen;
    if (seen) before.set(seen.node, key);
    if (missed) after.set(missed.node, key);
    return !missed;
  }

  /** A write follows the key's latest write and all reads of that write. */
  #writeEdges(key: string, before: Edges): void {
    const history = this.#histories.get(key);
    const latest = history?.latest?.node;
    if (latest) before.set(latest, key);
    if (history?.readers) for (const reader of history.readers) before.set(reader, key);
    if (this.#ranges.isEmpty) return;
    for (const { node, snapshot } of this.#ranges.overlapping(key, `${key}\0`)) {
      if (!latest || latest.version <= snapshot) before.set(node, key);
    }
  }

  /** Searches for a path from a successor to a predecessor, and returns the keys at its ends. */
  #findCycle(before: Edges, after: Edges): string[] | undefined {
    const direct: string[] = [];
    for (const [node, key] of after)
      if (before.has(node)) direct.push(key, before.get(node) ?? key);
    if (direct.length > 0) return [...new Set(direct)];
    const search = ++this.#searches;
    for (const [start, staleKey] of after) {
      const stack = [start];
      for (let node = stack.pop(); node; node = stack.pop()) {
        if (node.visited === search) continue;
        node.visited = search;
        const key = before.get(node);
        if (key !== undefined || node.truncated) return [...new Set([staleKey, key ?? staleKey])];
        for (const successor of node.successors) stack.push(successor);
      }
    }
    return undefined;
  }

  #history(key: string): KeyHistory {
    let history = this.#histories.get(key);
    if (!history) {
      const id = ++this.#intervals;
      history = { id, start: key, end: `${key}\0`, latest: undefined, readers: undefined };
      this.#histories.set(key, history);
      this.#ordered?.add(history);
    }
    return history;
  }

  #historiesIn({ from, to = OPEN_END }: ReadRange): KeyHistory[] {
    if (this.#histories.size === 0) return [];
    if (!this.#ordered) {
      this.#ordered = new IntervalTree();
      for (const history of this.#histories.values()) this.#ordered.add(history);
    }
    return this.#ordered.overlapping(from, to);
  }

  /** Drops one reference to a node, and prunes all nodes that this leaves without any. */
  #release(start: Node): void {
    const stack = [start];
    for (let node = stack.pop(); node; node = stack.pop()) {
      if (--node.references > 0) continue;
      this.#remove(node);
      for (const successor of node.successors) stack.push(successor);
    }
  }

  /** The writers of a key are removed in commit order, since each has an edge to the next. */
  #remove(node: Node): void {
    this.#size--;
    this.#old.delete(node);
    for (const range of node.ranges) this.#ranges.delete(range);
    for (const { history, newer } of node.writes) {
      if (newer) newer.older = undefined;
      else history.latest = undefined;
      this.#dropIfUnused(history);
    }
    for (const history of node.reads) {
      if (history.readers?.delete(node)) this.#dropIfUnused(history);
    }
  }

  #dropIfUnused(history: KeyHistory): void {
    if (history.latest || history.readers?.size) return;
    this.#histories.delete(history.start);
    if (this.#histories.size === 0) this.#ordered = undefined;
    this.#ordered?.delete(history);
  }

  /**
   * Drops all nodes that are older than every open snapshot. Each remaining node that had an edge
   * to one is marked `truncated`, so a search that reaches it assumes a cycle.
   */
  #truncate(): void {
    const old = new Set(this.#old);
    for (let node = this.#first; node; node = node.next) {
      const kept = node.successors.filter((successor) => !old.has(successor));
      if (kept.length < node.successors.length) node.truncated = true;
      node.successors = kept;
    }
    for (const node of old) this.#remove(node);
    for (const node of old) {
      for (const successor of node.successors) if (!old.has(successor)) this.#release(successor);
    }
  }
}
