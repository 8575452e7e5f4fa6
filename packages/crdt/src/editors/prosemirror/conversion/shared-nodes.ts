/**
 * Compares two versions of an editor's document. An edit copies only the nodes around it, so the two share
 * all others, and these functions skip those by identity, without reading them.
 */
import type { Node } from 'prosemirror-model';

/** Returns the first index from `start` on at which the lists have different nodes, or one has ended. */
export function nextUnshared(a: readonly Node[], b: readonly Node[], start: number): number {
  const end = Math.min(a.length, b.length);
  let index = start;
  while (index < end && a[index] === b[index]) index += 1;
  return index;
}

/** Counts the nodes that two lists share at their start, and then among the rest at their end. */
export function sharedEnds(a: readonly Node[], b: readonly Node[]): { head: number; tail: number } {
  const head = nextUnshared(a, b, 0);
  const most = Math.min(a.length, b.length) - head;
  let tail = 0;
  while (tail < most && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail += 1;
  return { head, tail };
}

/** The same as `a.eq(b)`, which calls a method of each shared child too. */
export function isSameNode(a: Node, b: Node): boolean {
  if (a === b) return true;
  if (a.content.size !== b.content.size || a.childCount !== b.childCount) return false;
  if (a.childCount === 0 || a.inlineContent) return a.eq(b);

  let index = nextUnshared(a.children, b.children, 0);
  for (; index < a.childCount; index = nextUnshared(a.children, b.children, index + 1)) {
    if (!isSameNode(a.child(index), b.child(index))) return false;
  }
  return a.sameMarkup(b);
}
