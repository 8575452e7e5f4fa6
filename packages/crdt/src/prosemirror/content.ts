/**
 * What ProseMirror edits as part of a document: a tree of blocks, each with its attributes one by
 * one, and texts with marks. So of two people who change one paragraph at once, or one its words
 * and the other its kind, both are heard, and a block that two people drag is not doubled.
 *
 * What stands among the words and is none, such as an image or a line break, is one character with
 * a mark of its own.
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

/** A block as `document.value` shows it. */
export interface Block {
  /** The name of its type in the schema of ProseMirror. */
  readonly type: string;
  /** Those that are not as by default. */
  readonly attrs: { readonly [name: string]: Plain };
  /** Of a block with words: these; of others none. */
  readonly text: readonly Span[];
  readonly children: readonly Block[];
}

export interface BlockDraft {
  type: string;
  readonly attrs: MapDraft<Plain, Plain>;
  readonly text: RichTextDraft<string>;
  readonly children: BlocksDraft;
}

/** What a block may be set to; what is left out stays as it is. */
export interface GivenBlock {
  readonly type?: string;
  readonly attrs?: { readonly [name: string]: Plain };
  readonly text?: string;
  readonly children?: readonly GivenBlock[];
}

export interface BlocksDraft extends ListDraft<Block, BlockDraft, GivenBlock> {}

/** Stands for a node among words; its mark tells which. No schema can have a mark of this name. */
export const LEAF = '\uFFFC';
export const LEAF_MARK = ' node';

/**
 * A field of a document for what an editor with this schema of ProseMirror or TipTap edits, as in
 * `{ body: content(schema) }`.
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
