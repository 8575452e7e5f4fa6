/**
 * Replicas take turns setting fields and undoing. The oracle: a field holds its last write that was
 * not undone.
 */
import { seededRandom } from '@ds/sim';
import { Document, type DocumentSchema, lww } from '../../src/document.ts';

const FIELDS = ['a', 'b', 'c'];
const schema: DocumentSchema = Object.fromEntries(FIELDS.map((name) => [name, lww(0)]));

interface Action {
  readonly field: string;
  readonly value: number;
  isActive: boolean;
}

export type UndoOf = (document: Document<DocumentSchema>) => {
  /** Called before a field is set. */
  note(): void;
  undo(): Uint8Array;
};

const ownUndo: UndoOf = (document) => ({ note: () => {}, undo: () => document.undo() });

/** A faulty undo that restores a snapshot of the whole document. */
export const undoBySnapshot: UndoOf = (document) => {
  const before: (typeof document.value)[] = [];
  return {
    note: () => void before.push(document.value),
    undo() {
      const value = before.pop();
      return document.change((draft) => Object.assign(draft, value));
    },
  };
};

/** Runs one history. Returns a description of its first violation, if any. */
export function undoneWrongly(seed: number, undoOf: UndoOf = ownUndo): string | undefined {
  const random = seededRandom(seed, 'undo in turn');
  const below = (count: number): number => Math.floor(random() * count);
  const people = [1, 2].map((replica) => {
    const document = new Document({ replica, schema });
    return { document, undo: undoOf(document), done: [] as Action[] };
  });
  const all: Action[] = [];
  for (let step = 1; step < 20; step += 1) {
    const { document, undo, done } = people[below(2)] as (typeof people)[number];
    const isUndo = below(3) === 0 && done.length > 0;
    let update: Uint8Array;
    if (isUndo) {
      (done.pop() as Action).isActive = false;
      update = undo.undo();
    } else {
      const action = { field: FIELDS[below(3)] as string, value: step, isActive: true };
      all.push(action);
      done.push(action);
      undo.note();
      update = document.change((draft) => Object.assign(draft, { [action.field]: step }));
    }
    for (const other of people) other.document.apply(update);
    for (const field of FIELDS) {
      const expected =
        all.findLast((action) => action.field === field && action.isActive)?.value ?? 0;
      for (const { document: each } of people) {
        const shown = each.value[field];
        if (shown !== expected) return `step ${step}: ${field} is ${shown}, not ${expected}`;
      }
    }
  }
  return undefined;
}
