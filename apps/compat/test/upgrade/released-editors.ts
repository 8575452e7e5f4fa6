/** The entry that is bundled against a release, for editors.heavy.test.ts. */
import { Document } from '@ds/crdt/document';
import * as binding from '@ds/crdt/prosemirror';
// @boundaries-ignore the package's own property test runs the same histories
import {
  type TableLibrary,
  tableLibrary,
} from '../../../../packages/crdt/test/generated/table-editor.ts';

export const tables: TableLibrary = tableLibrary({ Document, ...binding });

export { Document, list, map, pruning } from '@ds/crdt/document';
export { content, exportContent, sharedContent } from '@ds/crdt/prosemirror';
// The bundle has its own copy of ProseMirror, whose nodes do not mix with those of another.
export { Schema } from 'prosemirror-model';
export { EditorState } from 'prosemirror-state';
