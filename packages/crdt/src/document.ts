export { anchorAt, type PlaceInText, positionOf } from './document/anchor.ts';
export * from './document/deprecated.ts';
export { Document } from './document/document.ts';
export type { DocumentChange, Path } from './document/document-change.ts';
export { type ListDraft, list, type Which } from './document/list.ts';
export { type MapDraft, map, type SetDraft, set } from './document/map.ts';
export { mergeUpdates } from './document/merge-updates.ts';
export type {
  ChangeOptions,
  DocumentListener,
  DocumentOptions,
  DocumentSchema,
  Store,
} from './document/options.ts';
export { type Pruning, pruning } from './document/prune.ts';
export {
  type CounterDraft,
  counter,
  lww,
  type MultiValueDraft,
  max,
  multiValue,
} from './document/registers.ts';
export {
  type MarkExpansion,
  type RichTextDraft,
  richText,
  type Span,
} from './document/rich-text.ts';
export type { DraftOf, GivenOf, Schema, Type, ValueOf } from './document/schema.ts';
export { type TextDraft, text } from './document/text-field.ts';
export {
  type GivenNode,
  type NodeDraft,
  type TreeDraft,
  type TreeNode,
  tree,
} from './document/tree.ts';
export { CrdtError, type CrdtErrorCode } from './errors.ts';
export type { Reports, VersionVector } from './text/update.ts';
