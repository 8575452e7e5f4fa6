/**
 * Edits the blocks of a `content()` field as one sequence of characters (block-store.ts).
 *
 * A parse turns that sequence into *entries*, one for each block (layout.ts). Most edits cause a new
 * parse, which replaces all entries, so each call looks its block up again by the id. `BlockStructure`
 * does that, and inserts, moves and deletes blocks. `BlockText` edits their text.
 *
 * A block's type and attributes are stored in an item called its *record*, which is normally also its
 * id. After concurrent edits, a block may have no record or share one. Reads then use the parsed block,
 * so that they write nothing, and the first write gives the block a record of its own.
 */
import { anyArray, argument } from '@ds/internal';
import type { Transaction } from '../../document/changes/transaction.ts';
import { assignRichText, type RichTextDraft } from '../../document/fields/rich-text.ts';
import { record as anObject } from '../../document/fields/schema.ts';
import { strict } from '../../document/fields/strict-draft.ts';
import { isCopyOf } from '../../encoding/plain.ts';
import type { BlockId, Blocks, ParentId } from './block-store.ts';
import { BlockStructure } from './block-structure.ts';
import { BlockText } from './block-text.ts';
import { ancestryOf, type Entry } from './block-tree.ts';
import type { Block, BlockDraft, Content, GivenBlock } from './content.ts';
import { SequenceWriter } from './sequence-writer.ts';

export class SequenceBlocks implements Blocks {
  readonly #content: Content;
  readonly #writer: SequenceWriter;
  readonly #structure: BlockStructure;

  constructor(content: Content, transaction: Transaction) {
    this.#content = content;
    this.#writer = new SequenceWriter(content.layout, transaction);
    this.#structure = new BlockStructure(this.#writer, content.textType);
  }

  currentIdOf(id: BlockId): BlockId | undefined {
    return this.#structure.find(id)?.identity;
  }

  contains(outer: BlockId, inner: ParentId): boolean {
    return ancestryOf(this.#structure.entryOf(inner)).includes(this.#structure.entryOf(outer));
  }

  countChildren(parent: ParentId): number {
    return this.#entriesIn(parent).length;
  }

  childAt(parent: ParentId, index: number): BlockId {
    return this.#entriesIn(parent)[index]?.identity as BlockId;
  }

  indexOf(parent: ParentId, id: BlockId): number {
    return this.#entriesIn(parent).indexOf(this.#structure.find(id) as Entry);
  }

  /** Returns the children of `parent` as `document.value` shows them. */
  readChildren(parent: ParentId): Block[] {
    return this.#entriesIn(parent).map((entry) => this.#content.blockOf(entry));
  }

  childrenToCompare(parent: BlockId): Block[] {
    return this.readChildren(parent);
  }

  insert(parent: ParentId, index: number, blocks: readonly GivenBlock[]): void {
    for (const block of blocks) argument<object>('an item', block, anObject);
    const ids = this.#structure.insert(parent, index, blocks.length);
    this.#content.layout.updateIsTree();

    // After a new type or attribute, the next edit of a text parses the field. Writing all of those
    // first takes one parse, instead of one for each block.
    for (const [nth, id] of ids.entries()) {
      const typeAndAttrs = { ...blocks[nth], text: undefined, children: undefined };
      this.#writer.recordField.assign(this.#writer.transaction, id, typeAndAttrs);
    }
    for (const [nth, id] of ids.entries()) {
      const { text, children = [] } = blocks[nth] as GivenBlock;
      if (text !== undefined) this.assignText(id, text);
      argument<readonly unknown[]>('children', children, anyArray);
      this.insert(id, 0, children);
    }
  }

  move(id: BlockId, parent: ParentId, index: number): void {
    this.#structure.move(id, parent, index);
    this.#content.layout.updateIsTree();
  }

  delete(parent: ParentId, ids: readonly BlockId[]): void {
    if (ids.length === 0) return;
    const indexes = ids.map((id) => this.indexOf(parent, id)).sort((a, b) => a - b);
    this.#structure.delete(parent, indexes);
    this.#content.layout.updateIsTree();
  }

  typeOf(id: BlockId): string {
    return (this.#hasOwnRecord(id) ? this.#writer.draftOf(id) : this.#read(id)).type;
  }

  setType(id: BlockId, type: string): void {
    if (type !== this.typeOf(id)) this.#ownRecord(id).type = type;
  }

  attrsForReading(id: BlockId): BlockDraft['attrs'] {
    // An earlier write may have given the block a record, and so a new id. If it still has none, its
    // current id reads as having the shared record's attributes, or none (block-identities.ts).
    const currentId = this.#hasOwnRecord(id) ? id : this.#structure.entryOf(id).identity;
    return this.#writer.draftOf(currentId as BlockId).attrs;
  }

  attrsForWriting(id: BlockId): BlockDraft['attrs'] {
    return this.#ownRecord(id).attrs;
  }

  assignAttrs(id: BlockId, attrs: unknown): void {
    // Assigning equal attributes must write nothing, not even a new record.
    if (!this.#hasOwnRecord(id) && isCopyOf(this.#read(id).attrs, attrs)) return;
    Object.assign(this.#ownRecord(id), { attrs });
  }

  textOf(id: BlockId): RichTextDraft<string> {
    const { expansions } = this.#content;
    const context = { writer: this.#writer, structure: this.#structure, expansions };
    return strict(new BlockText(context, id));
  }

  assignText(id: BlockId, text: unknown): void {
    const { expansions } = this.#content;
    assignRichText(this.textOf(id), expansions, () => this.#read(id).text, 'text', text);
  }

  #entriesIn(parent: ParentId): readonly Entry[] {
    return this.#structure.entryOf(parent).children;
  }

  #read(id: BlockId): Block {
    return this.#content.blockOf(this.#structure.entryOf(id));
  }

  #hasOwnRecord(id: BlockId): boolean {
    return this.#content.layout.identities.isOwnRecord(id);
  }

  /** Returns the draft of the block's own record, which it creates if necessary. */
  #ownRecord(id: BlockId): BlockDraft {
    return this.#writer.draftOf(this.#structure.recordOf(id));
  }
}
