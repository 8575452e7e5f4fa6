/** The blocks of a `content()` field, as programs read and edit them. */
import type { ListDraft } from '../../../document/fields/list.ts';
import type { MapDraft } from '../../../document/fields/map.ts';
import type { RichTextDraft } from '../../../document/fields/rich-text.ts';
import type { Span } from '../../../document/fields/spans.ts';
import type { Plain } from '../../../encoding/plain.ts';

/** A block as read from `document.value`. */
export interface Block {
  /** The name of the node type in the ProseMirror schema. */
  readonly type: string;
  /** The attributes that differ from their defaults. */
  readonly attrs: { readonly [name: string]: Plain };
  /** The inline content of a text block. Empty for other blocks. */
  readonly text: readonly Span[];
  /** The nested blocks of a container. Empty for a leaf. */
  readonly children: readonly Block[];
}

/** The draft of a {@link Block} inside `change`. */
export interface BlockDraft {
  /** The name of the node type in the ProseMirror schema. */
  type: string;
  /** The attributes that differ from their defaults. */
  readonly attrs: MapDraft<Plain, Plain>;
  /** The inline content of a text block. */
  readonly text: RichTextDraft<string>;
  /** The nested blocks of a container. */
  readonly children: BlocksDraft;
}

/** The assignable form of a block. Omitted fields keep their values. */
export interface GivenBlock {
  readonly type?: string;
  readonly attrs?: { readonly [name: string]: Plain };
  readonly text?: string;
  readonly children?: readonly GivenBlock[];
}

/** The draft of a {@link content} field, or of a container's children: a list of blocks. */
export interface BlocksDraft extends ListDraft<Block, BlockDraft, GivenBlock> {}
