export type { Path } from './document/state/document-change.ts';
export { content } from './editors/prosemirror/content.ts';
export {
  exportContent,
  importContent,
  type NodeJson,
} from './editors/prosemirror/conversion/json.ts';
export {
  redo,
  type SharedContentOptions,
  type SharedContentRoom,
  sharedContent,
  undo,
} from './editors/prosemirror/plugin/shared-content.ts';
export type {
  Block,
  BlockDraft,
  BlocksDraft,
  GivenBlock,
} from './editors/prosemirror/sequence/blocks.ts';
