export type { Path } from './document/state/document-change.ts';
export {
  type Block,
  type BlockDraft,
  type BlocksDraft,
  content,
} from './editors/prosemirror/content.ts';
export { exportContent, importContent, type NodeJson } from './editors/prosemirror/json.ts';
export {
  redo,
  type SharedContentOptions,
  type SharedContentRoom,
  sharedContent,
  undo,
} from './editors/prosemirror/shared-content.ts';
