import { describe, expect, it } from 'vitest';
import * as documents from '../../src/document.ts';
import { mergeUpdates, pruning, Text, Undo } from '../../src/index.ts';

describe.each([
  ['the name of its replica', 'b'],
  ['the name of a node whose replica has another name', 'b/1'],
  ['the name of a node whose replica has a number', 2],
])('a report under %s', (_title, replica) => {
  it('keeps the edits of a document undoable, and lets older ones be pruned', () => {
    const schema = { todos: documents.list({ title: '' }) };
    const options = { schema, pruning: documents.pruning, maxUndoSteps: 1 };
    const a = new documents.Document({ replica: 'a', ...options });
    const b = new documents.Document({ replica, ...options });
    for (const title of 'wxyz') a.apply(b.change(({ todos }) => todos.push({ title })));
    a.apply(b.change(({ todos }) => todos.delete(0)));
    expect(a.prune(new Map([['b', b.version()]]))).toBeGreaterThan(0);
    a.apply(b.undo());
    expect(a.value).toEqual(b.value);
  });

  it('keeps the edits of a text undoable', () => {
    const a = new Text({ replica: 'a', pruning });
    const b = new Text({ replica, pruning });
    a.apply(b.insert(0, 'milk and tea'));
    const undo = new Undo(b);
    a.apply(undo.delete(0, 9));
    expect(a.prune(new Map([['b', b.version()]]))).toBeGreaterThan(0);
    a.apply(mergeUpdates(undo.undo()));
    expect(a.toString()).toBe('milk and tea');
  });

  it('prunes nothing while an edit of that replica is in flight', () => {
    const a = new Text({ replica: 'a', pruning });
    const b = new Text({ replica, pruning });
    a.apply(b.insert(0, 'milk'));
    const inFlight = b.insert(0, 'no ');
    b.apply(a.insert(4, '!'));
    expect(a.prune(new Map([['b', b.version()]]))).toBe(0);
    a.apply(inFlight);
    expect(a.toString()).toBe('no milk!');
  });
});
