/**
 * The document field for ProseMirror content: a tree of blocks, each with per-attribute registers
 * and a rich text. Concurrent edits of a paragraph's text and type both survive, and concurrent
 * moves do not duplicate a block.
 *
 * An inline leaf node, such as an image or a hard break, is one placeholder character with a mark.
 */
import { argument, object } from '@ds/internal';
import type { Schema } from 'prosemirror-model';
import type { ListDraft } from '../document/list.ts';
import { type MapDraft, map } from '../document/map.ts';
import { lww } from '../document/registers.ts';
import {
  type MarkExpansion,
  type RichTextDraft,
  richText,
  type Span,
} from '../document/rich-text.ts';
import type { Type } from '../document/schema.ts';
import { tree } from '../document/tree.ts';
import type { Plain } from '../plain.ts';

/** A block as read from `document.value`. */
export interface Block {
  /** The name of the node type in the ProseMirror schema. */
  readonly type: string;
  /** The attributes that differ from their defaults. */
  readonly attrs: { readonly [name: string]: Plain };
  /** The inline content of a text block. Empty for other blocks. */
  readonly text: readonly Span[];
  readonly children: readonly Block[];
}

export interface BlockDraft {
  type: string;
  readonly attrs: MapDraft<Plain, Plain>;
  readonly text: RichTextDraft<string>;
  readonly children: BlocksDraft;
}

/** The assignable form of a block. Omitted fields keep their values. */
export interface GivenBlock {
  readonly type?: string;
  readonly attrs?: { readonly [name: string]: Plain };
  readonly text?: string;
  readonly children?: readonly GivenBlock[];
}

export interface BlocksDraft extends ListDraft<Block, BlockDraft, GivenBlock> {}

/** The placeholder for an inline leaf node, and the reserved mark that stores the node's type. */
export const LEAF = '\uFFFC';
export const LEAF_MARK = ' node';

/**
 * Creates the document field for a ProseMirror or TipTap schema, as in `{ body: content(schema) }`.
 */
export function content(
  schema: Schema,
): Type<readonly Block[], BlocksDraft, readonly GivenBlock[]> {
  argument('content: the schema', schema, object<Schema>('a Schema', 'nodeFromJSON'));
  const marks: Record<string, MarkExpansion> = { [LEAF_MARK]: 'none' };
  for (const [name, { spec }] of Object.entries(schema.marks)) {
    marks[name] = spec.inclusive === false ? 'none' : 'expand';
  }
  const blocks = tree({ type: '', attrs: map(lww<Plain>(null)), text: richText(marks) });
  return blocks as unknown as Type<readonly Block[], BlocksDraft, readonly GivenBlock[]>;
}
