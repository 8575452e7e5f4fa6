import { sweepValidation } from '@ds/internal/sweep';
import { Schema } from 'prosemirror-model';
import { Document } from '../../src/document.ts';
import * as prosemirror from '../../src/prosemirror.ts';

const nodes = { doc: { content: 'p+' }, p: { content: 'text*' }, text: {} };
const editing = new Schema({ nodes });
const schema = { body: prosemirror.content(editing) };

sweepValidation(prosemirror, {
  content: { args: () => [editing], anyKey: ['0'] },
  sharedContent: {
    args: () => [new Document({ replica: 1, schema }), ['body'], {}],
    anyKey: ['0'],
  },
  exportContent: { args: () => [[], editing], anyKey: ['1'] },
  importContent: 'takes a draft, which exists only inside a change: see prosemirror/json.test.ts',
  undo: 'a command, which ProseMirror calls',
  redo: 'a command, which ProseMirror calls',
});
