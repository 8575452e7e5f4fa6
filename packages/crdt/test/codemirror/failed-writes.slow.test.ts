// @vitest-environment jsdom
/** An editor never goes on showing what its document lacks. */
import { EditorState, type Extension, StateEffect } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { expect, it, onTestFinished } from 'vitest';
import { sharedText } from '../../src/codemirror.ts';
import { Document, text } from '../../src/document.ts';

async function open(first: Extension = []) {
  const document = new Document({ replica: 1, schema: { note: text() } });
  const errors: string[] = [];
  const sink = EditorView.exceptionSink.of(({ message }) => errors.push(message));
  const view = new EditorView({ extensions: [first, sink, sharedText(document, ['note'])] });
  onTestFinished(() => view.destroy());
  await Promise.resolve();

  const type = (insert: string) =>
    view.dispatch({ changes: { from: view.state.doc.length, insert } });
  const both = () => [view.state.sliceDoc(), document.value.note];
  return { document, view, errors, type, both };
}

it('takes back and reports an edit that the document refuses', async () => {
  const { document, errors, type, both } = await open();
  document.change(({ note }) => {
    note.insert(0, 'a');
    type('refused');
    note.insert(1, 'b');
  });
  type('c');
  expect(both()).toEqual(['abc', 'abc']);
  expect(errors).toEqual([expect.stringContaining('within a change')]);
});

it('shows what was stored when a listener of the document throws amid two transactions', async () => {
  const { document, view, errors, type, both } = await open();
  const stop = document.onChange(() => {
    stop();
    throw new Error('listener');
  });
  const first = view.state.update({ changes: { from: 0, insert: 'a' } });
  view.dispatch([first, first.state.update({ changes: { from: 1, insert: 'b' } })]);
  type('c');
  expect([both(), errors]).toEqual([['ac', 'ac'], ['listener']]);
});

it("stores an edit before the one that another extension's listener adds to it", async () => {
  const closesBracket = EditorView.updateListener.of(({ state }) => {
    if (state.sliceDoc().endsWith('(')) type(')');
  });
  const { errors, type, both } = await open(closesBracket);
  type('f');
  type('(');
  expect([both(), errors]).toEqual([['f()', 'f()'], []]);
});

it("shows a change of the document that the editor's own filter would drop", async () => {
  const limit = EditorState.transactionFilter.of((each) => (each.newDoc.length > 3 ? [] : each));
  const { document, view, both } = await open(limit);
  document.change(({ note }) => note.insert(0, 'abcd'));
  view.dispatch({ changes: { from: 1, to: 2 } });
  expect(both()).toEqual(['acd', 'acd']);
});

it('shows the edit with which a listener of the document answers a keystroke', async () => {
  const { document, type, both } = await open();
  const stop = document.onChange(() => {
    stop();
    document.change(({ note }) => note.insert(0, '# '));
  });
  type('a');
  type('b');
  expect(both()).toEqual(['# ab', '# ab']);
});

it('moves the rest of a batch past the edit of a listener', async () => {
  const { document, view, both } = await open();
  const stop = document.onChange(() => {
    stop();
    document.change(({ note }) => note.insert(0, '# '));
  });
  const first = view.state.update({ changes: { from: 0, insert: 'ab' } });
  view.dispatch([first, first.state.update({ changes: { from: 1, to: 2, insert: 'c' } })]);
  expect(both()).toEqual(['# ac', '# ac']);
});

it('keeps the caret, and a batch, between two places that a listener edits', async () => {
  const { document, view, both } = await open();
  view.dispatch({ changes: { from: 0, insert: '[]' }, selection: { anchor: 1 } });
  let isAnswering = false;
  document.onChange(() => {
    if (isAnswering) return;
    isAnswering = true;
    document.change(({ note }) => {
      note.insert(note.length, '>');
      note.insert(0, '<');
    });
    isAnswering = false;
  });

  view.dispatch(view.state.replaceSelection('a'));
  const first = view.state.update(view.state.replaceSelection('b'));
  view.dispatch([first, first.state.update(first.state.replaceSelection('c'))]);
  expect(both()).toEqual(['<<<[abc]>>>', '<<<[abc]>>>']);
});

it.each([
  ['first file', 'second'],
  ['first file', 'stale'],
  ['', 'second'],
])('writes nothing when a wrapper switches from "%s" and loads "%s"', async (first, insert) => {
  const { document, view, type } = await open();
  type(first);
  const other = new Document({ replica: 1, schema: { note: text() } });
  other.change(({ note }) => note.set('second'));

  view.dispatch({ effects: StateEffect.reconfigure.of(sharedText(other, ['note'])) });
  view.dispatch({ changes: { from: 0, to: first.length, insert } });
  await Promise.resolve();
  expect([document.value.note, other.value.note, view.state.sliceDoc()]).toEqual([
    first,
    'second',
    'second',
  ]);
});
