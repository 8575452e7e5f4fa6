/** The entry that is bundled against a release, for editors.heavy.test.ts. */
export { Document, list, map, pruning } from '@ds/crdt/document';
export { content, exportContent, sharedContent } from '@ds/crdt/prosemirror';
// The bundle has its own copy of ProseMirror, whose nodes do not mix with those of another.
export { Schema } from 'prosemirror-model';
export { EditorState } from 'prosemirror-state';
