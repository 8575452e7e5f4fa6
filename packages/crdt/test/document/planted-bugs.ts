/** Document mutants, each with one planted bug. */

import { Transaction } from '../../src/document/changes/transaction.ts';
import { Commits } from '../../src/document/history/commits.ts';
import { NONE } from '../../src/document/history/operation.ts';
import { pruning } from '../../src/document/snapshots/prune.ts';
import { latest } from '../../src/document/state/contents.ts';
import { Elements } from '../../src/document/state/fugue-order.ts';
import { MoveResolver } from '../../src/document/state/move-resolution.ts';
import { EventGraph } from '../../src/text/event-graph.ts';
import { RevertReach } from '../../src/text/reverts.ts';
import { BEFORE } from '../../src/text/span-tree.ts';
import type { PlantedBug } from '../planted.ts';
import { documentKind } from './document-kind.ts';
import { differenceIn } from './histories.ts';
import { undoBySnapshot, undoneWrongly } from './undo-histories.ts';

/** Checks a pruning history. A rejected edit also counts as a failure. */
function wrongIn(seed: number): string | undefined {
  try {
    return differenceIn(seed, 60, { prunes: true });
  } catch (error) {
    return String(error);
  }
}

/** Returns a wrapper that runs its argument while a method is replaced. */
function replacing<Owner extends object, Name extends keyof Owner>(
  owner: Owner,
  name: Name,
  wrong: Owner[Name],
): <Result>(act: () => Result) => Result {
  return (act) => {
    const right = owner[name];
    owner[name] = wrong;
    try {
      return act();
    } finally {
      owner[name] = right;
    }
  };
}

const heardLast = replacing(Commits.prototype, 'heightOf', (event) => event);

const asTheyArrived = replacing(EventGraph.prototype, 'compareIds', (left, right) => left - right);

const intoEachOther = replacing(MoveResolver.prototype, 'settle', ({ item }) => {
  item.winner = latest(item.places);
  let around = item.winner?.list.item;
  while (around !== undefined && around !== item) {
    around = (around.winner?.list ?? around.container)?.item;
  }
  if (around === item) item.winner = undefined;
  return [item];
});

const { mark } = Transaction.prototype;
const upToTheNext = replacing(
  Transaction.prototype,
  'mark',
  function (this: Transaction, item, key, { to, ...rest }) {
    const next = to.isBefore ? to.element : this.state.elements.after(to.element);
    mark.call(this, item, key, { ...rest, to: { element: Math.max(next, NONE), isBefore: true } });
  },
);

/** Returns a wrapper that injects a bug only during pruning. */
function pruningWith(mistake: <Result>(act: () => Result) => Result) {
  const { forget } = pruning;
  return replacing(pruning, 'forget', (...given) => mistake(() => forget(...given)));
}

const { after } = Elements.prototype;
const withoutNames = pruningWith(
  replacing(Elements.prototype, 'after', function (this: Elements, element) {
    let next = after.call(this, element);
    while (next >= 0 && this.endOf(BEFORE, next) === this.indexOf(BEFORE, next)) {
      next = after.call(this, next);
    }
    return next;
  }),
);

const withoutUndo = pruningWith(replacing(RevertReach.prototype, 'add', () => {}));

export const documentBugs: readonly PlantedBug[] = [
  {
    name: 'an item of a document is moved by removing and inserting it',
    kind: () => documentKind({ movesByCopy: true }),
  },
  {
    name: 'the last write to arrive at a document wins',
    kind: () => documentKind({ run: heardLast }),
  },
  {
    name: 'concurrent items of a document are ordered by arrival',
    kind: () => documentKind({ run: asTheyArrived }),
  },
  {
    name: 'tree nodes that are moved into each other disappear',
    kind: documentKind,
    judge: (seed) => intoEachOther(() => differenceIn(seed, 40, { only: 'trees' })),
  },
  {
    name: 'a link expands over text typed after it',
    kind: documentKind,
    judge: (seed) => upToTheNext(() => differenceIn(seed, 40, { only: 'marks' })),
  },
  {
    name: 'a document prunes the tombstones that insertions reference',
    kind: documentKind,
    judge: (seed) => withoutNames(() => wrongIn(seed)),
  },
  {
    name: 'a document prunes events that a later revert refers to',
    kind: documentKind,
    judge: (seed) => withoutUndo(() => wrongIn(seed)),
  },
  {
    name: 'undo restores a document snapshot and loses remote changes',
    kind: documentKind,
    judge: (seed) => undoneWrongly(seed, undoBySnapshot),
  },
];
