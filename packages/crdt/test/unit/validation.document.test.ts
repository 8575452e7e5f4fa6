import { sweepValidation } from '@ds/internal/sweep';
import * as documents from '../../src/document.ts';

const { Document, forgetting, list, text } = documents;

const schema = { todos: list({ title: '' }), note: text() };
const none = { args: () => [] };

function written(): documents.Document<typeof schema> {
  const document = new Document({ replica: 8, schema });
  document.change(({ todos }) => todos.push({ title: 'milk' }));
  return document;
}

const update = written().updateSince();
const saved = written().save();

sweepValidation(documents, {
  CrdtError: 'says what whoever throws it has to say',
  anchorAt: { args: () => [written(), ['note'], 0, 'left'] },
  positionOf: { args: () => [written(), '<  note'] },
  list: { args: () => [{ title: '' }], anyKey: ['0'] },
  map: { args: () => [{ title: '' }], anyKey: ['0'] },
  tree: { args: () => [{ title: '' }], anyKey: ['0'] },
  richText: { args: () => [{ bold: 'grows' }], anyKey: ['0'] },
  set: none,
  text: none,
  sum: { args: () => [1] },
  highest: { args: () => [1] },
  last: { args: () => [1] },
  both: { args: () => [1] },
  Document: {
    args: () => [{ replica: 7, schema, maxUndoSteps: 9, maxPendingBytes: 1000, forgetting }],
    anyKey: ['0.schema', '0.schema.todos', '0.schema.note', '0.forgetting'],
    methods: {
      change: { args: () => [() => {}, { joins: true }] },
      undo: none,
      redo: none,
      apply: { args: () => [update] },
      renewed: { args: () => [{ replica: 9 }] },
      known: none,
      updateSince: { args: () => [new Map([[7, 3]]), 100] },
      at: { args: () => [new Map()] },
      forget: { args: () => [new Map()] },
      onChange: { args: () => [() => {}] },
      save: none,
    },
  },
});

sweepValidation(
  { load: Document.load },
  {
    load: {
      args: () => [saved, { replica: 7, schema }],
      call: (bytes, options) => Document.load(bytes, options),
      anyKey: ['1.schema', '1.schema.todos', '1.schema.note'],
    },
  },
);
