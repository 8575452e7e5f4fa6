/**
 * A set of half-open intervals of strings: a treap ordered by start, in which each node knows the
 * greatest end in its subtree. Insertion and deletion take O(log n) expected time, and a search
 * O(log n) per result. Priorities are a hash of the id, so the shape is deterministic.
 */

export interface Interval {
  /** Unique within a tree. */
  readonly id: number;
  readonly start: string;
  readonly end: string;
}

interface Node<T> {
  readonly item: T;
  readonly priority: number;
  maxEnd: string;
  left: Tree<T>;
  right: Tree<T>;
}

type Tree<T> = Node<T> | undefined;

export class IntervalTree<T extends Interval> {
  private root: Tree<T>;

  get isEmpty(): boolean {
    return this.root === undefined;
  }

  add(item: T): void {
    const [left, right] = split(this.root, item);
    const priority = hash(item.id);
    const node = { item, priority, maxEnd: item.end, left: undefined, right: undefined };
    this.root = join(join(left, node), right);
  }

  delete(item: T): void {
    this.root = remove(this.root, item);
  }

  /** The intervals that intersect `[start, end)`, ordered by start. */
  overlapping(start: string, end: string): T[] {
    const found: T[] = [];
    const visit = (node: Tree<T>): void => {
      if (node === undefined || node.maxEnd <= start) return;
      visit(node.left);
      if (node.item.start >= end) return;
      if (node.item.end > start) found.push(node.item);
      visit(node.right);
    };
    visit(this.root);
    return found;
  }
}

/** The finalizer of MurmurHash3. */
function hash(id: number): number {
  const a = Math.imul(id ^ (id >>> 16), 0x85ebca6b);
  const b = Math.imul(a ^ (a >>> 13), 0xc2b2ae35);
  return b ^ (b >>> 16);
}

function precedes(a: Interval, b: Interval): boolean {
  return a.start === b.start ? a.id < b.id : a.start < b.start;
}

function link<T extends Interval>(node: Node<T>, left: Tree<T>, right: Tree<T>): Node<T> {
  node.left = left;
  node.right = right;
  node.maxEnd = node.item.end;
  if (left !== undefined && left.maxEnd > node.maxEnd) node.maxEnd = left.maxEnd;
  if (right !== undefined && right.maxEnd > node.maxEnd) node.maxEnd = right.maxEnd;
  return node;
}

/** Splits a tree into the intervals before `at` and the rest. */
function split<T extends Interval>(node: Tree<T>, at: T): [Tree<T>, Tree<T>] {
  if (node === undefined) return [undefined, undefined];
  if (precedes(node.item, at)) {
    const [left, right] = split(node.right, at);
    return [link(node, node.left, left), right];
  }
  const [left, right] = split(node.left, at);
  return [left, link(node, right, node.right)];
}

/** Every interval of `a` must precede every interval of `b`. */
function join<T extends Interval>(a: Tree<T>, b: Tree<T>): Tree<T> {
  if (a === undefined || b === undefined) return a ?? b;
  return a.priority > b.priority
    ? link(a, a.left, join(a.right, b))
    : link(b, join(a, b.left), b.right);
}

function remove<T extends Interval>(node: Tree<T>, item: T): Tree<T> {
  if (node === undefined) return undefined;
  if (node.item === item) return join(node.left, node.right);
  return precedes(item, node.item)
    ? link(node, remove(node.left, item), node.right)
    : link(node, node.left, remove(node.right, item));
}
