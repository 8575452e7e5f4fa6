import { sweepValidation } from '@ds/internal/sweep';
import * as codemirror from '../../src/codemirror.ts';
import { Document, text } from '../../src/document.ts';

const room = () => ({ status: { others: [] }, onStatus: () => () => {}, setPresence: () => {} });

sweepValidation(codemirror, {
  sharedText: {
    args: () => [
      new Document({ replica: 1, schema: { note: text() } }),
      ['note'],
      { room: room() },
    ],
    anyKey: ['2.room', '2.room.status'],
  },
});
