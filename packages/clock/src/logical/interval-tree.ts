/**
 * The id and event trees of an interval tree clock, with operations that follow the paper's rules.
 *
 * An id is 0 (not owned), 1 (owned) or a pair for the two halves of an interval. An event tree is a
 * count, or a base count plus a subtree for each half. Trees are immutable.
 *
 * Invariants: normal form (see interval-tree-clock.ts), and a depth of at most 256, which bounds
 * recursion. Source: P. S. Almeida, C. Baquero, V. Fonte, 2008, section 5.
 */

import { ClockError } from '../errors.ts';
import { nextCounter } from '../replica-id.ts';
import { BOTH, LESS, MORE } from './causality.ts';

/** Maximum depth of a tree. */
export const MAX_DEPTH = 256;

export type Id = 0 | 1 | IdPair;
export type IdPair = readonly [left: Id, right: Id];
export type Events = number | EventNode;
export type EventNode = readonly [base: number, left: Events, right: Events];

export function idPair(left: Id, right: Id): Id {
  return left === right && typeof left === 'number' ? left : [left, right];
}

export function splitId(id: Id, depth = 0): [Id, Id] {
  if (id === 0) return [0, 0];
  if (depth === MAX_DEPTH) {
    throw new ClockError('CLOCK_LIMIT', `a share can be split at most ${MAX_DEPTH} times`);
  }
  if (id === 1) {
    return [
      [1, 0],
      [0, 1],
    ];
  }

  // A share within one half is split inside that half.
  const [left, right] = id;
  if (left === 0) {
    const [one, other] = splitId(right, depth + 1);
    return [
      [0, one],
      [0, other],
    ];
  }
  if (right === 0) {
    const [one, other] = splitId(left, depth + 1);
    return [
      [one, 0],
      [other, 0],
    ];
  }

  // A share in both halves divides between them, which keeps the trees shallow.
  return [
    [left, 0],
    [0, right],
  ];
}

export function sumIds(a: Id, b: Id): Id {
  if (a === 0) return b;
  if (b === 0) return a;
  if (a === 1 || b === 1) {
    throw new ClockError('CLOCK_AMNESIA', 'the stamps own overlapping shares: one was reused');
  }
  return idPair(sumIds(a[0], b[0]), sumIds(a[1], b[1]));
}

function baseOf(events: Events): number {
  return typeof events === 'number' ? events : events[0];
}

function lifted(events: Events, by: number): Events {
  if (by === 0) return events;
  return typeof events === 'number' ? events + by : [events[0] + by, events[1], events[2]];
}

/** Builds a normalized event node by lifting the children's minimum into the base. */
export function eventNode(base: number, left: Events, right: Events): Events {
  if (typeof left === 'number' && left === right) return base + left;
  const least = Math.min(baseOf(left), baseOf(right));
  return [base + least, lifted(left, -least), lifted(right, -least)];
}

/** Returns the maximum event count over the interval. */
function maxCount(events: Events): number {
  if (typeof events === 'number') return events;
  return events[0] + Math.max(maxCount(events[1]), maxCount(events[2]));
}

/** Compares two event trees, each offset by its base, and returns the LESS and MORE flags. */
export function compareEvents(a: Events, baseA: number, b: Events, baseB: number): number {
  if (typeof a === 'number' && typeof b === 'number') {
    const difference = baseA + a - (baseB + b);
    return difference === 0 ? 0 : difference < 0 ? LESS : MORE;
  }
  // A leaf has the same count in both halves.
  const lowA = typeof a === 'number' ? baseA : baseA + a[0];
  const lowB = typeof b === 'number' ? baseB : baseB + b[0];
  const left = compareEvents(half(a, 1), lowA, half(b, 1), lowB);
  return left === BOTH ? BOTH : left | compareEvents(half(a, 2), lowA, half(b, 2), lowB);
}

function half(events: Events, side: 1 | 2): Events {
  return typeof events === 'number' ? events : events[side];
}

export function joinEvents(a: Events, b: Events): Events {
  if (typeof a === 'number' && typeof b === 'number') return Math.max(a, b);
  if (baseOf(a) > baseOf(b)) return joinEvents(b, a);
  const [base, left, right] = typeof a === 'number' ? [a, 0, 0] : a;
  const [otherBase, otherLeft, otherRight] = typeof b === 'number' ? [b, 0, 0] : b;
  const by = otherBase - base;
  const joinedLeft = joinEvents(left, lifted(otherLeft, by));
  return eventNode(base, joinedLeft, joinEvents(right, lifted(otherRight, by)));
}

/** Records one event for `id`. Simplifies the tree if possible (fill), and otherwise grows it. */
export function eventsAfter(id: Id, events: Events): Events {
  if (id === 0) {
    throw new RangeError('an anonymous stamp cannot record events; fork one that has a share');
  }
  const filled = fill(id, events);
  const result = filled === events ? grow(id, events, 0).events : filled;
  if (maxCount(result) > Number.MAX_SAFE_INTEGER) nextCounter(Number.MAX_SAFE_INTEGER);
  return result;
}

/** The paper's fill: raises owned parts where that simplifies the tree, or returns it unchanged. */
function fill(id: Id, events: Events): Events {
  if (id === 0 || typeof events === 'number') return events;
  if (id === 1) return maxCount(events);
  const [base, left, right] = events;
  let filledLeft = left;
  let filledRight = right;
  if (id[0] === 1) {
    filledRight = fill(id[1], right);
    filledLeft = Math.max(maxCount(left), baseOf(filledRight));
  } else if (id[1] === 1) {
    filledLeft = fill(id[0], left);
    filledRight = Math.max(maxCount(right), baseOf(filledLeft));
  } else {
    filledLeft = fill(id[0], left);
    filledRight = fill(id[1], right);
  }
  const isSame = filledLeft === left && filledRight === right;
  return isSame ? events : eventNode(base, filledLeft, filledRight);
}

/** Cost of adding a node. It exceeds any depth, so incrementing an existing node is preferred. */
const NODE_COST = MAX_DEPTH * 2;

/** The paper's grow: adds one event where it enlarges the tree least. */
function grow(id: Id, events: Events, depth: number): { events: Events; cost: number } {
  if (typeof events === 'number') {
    if (id === 1) return { events: nextCounter(events), cost: depth };
    const grown = grow(id, [events, 0, 0], depth);
    return { events: grown.events, cost: grown.cost + NODE_COST };
  }
  const [left, right] = typeof id === 'number' ? ([id, id] as const) : id;
  const onLeft = left === 0 ? undefined : grow(left, events[1], depth + 1);
  const onRight = right === 0 ? undefined : grow(right, events[2], depth + 1);
  if (onLeft && (!onRight || onLeft.cost < onRight.cost)) {
    return { events: eventNode(events[0], onLeft.events, events[2]), cost: onLeft.cost };
  }
  if (!onRight) throw new RangeError('the id is not in normal form');
  return { events: eventNode(events[0], events[1], onRight.events), cost: onRight.cost };
}
