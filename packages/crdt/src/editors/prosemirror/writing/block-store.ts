/**
 * Reads and edits the blocks of a `content()` field for its drafts (blocks-draft.ts), during one
 * transaction. The field is one sequence of characters (sequence.ts).
 *
 * A parse turns that sequence into *entries*, one for each block (layout.ts). Most edits cause a new
 * parse, which replaces all entries, so each call looks its block up again by the id. `BlockStructure`
 * does that, and inserts, moves and deletes blocks. `BlockText` edits their text.
 *
 * A block's type and attributes are stored in an item called its *record*, which is normally also its
 * id. After concurrent edits, a block may have no record or share one. Reads then use the parsed block,
 * so that they write nothing, and the first write gives the block a record of its own.
 */
import { argument, oneOf } from '@ds/internal';
import type { Transaction } from '../../../document/changes/transaction.ts';
import { assignRichText, type RichTextDraft } from '../../../document/fields/rich-text.ts';
import { strict } from '../../../document/fields/strict-draft.ts';
import { ABSENT, type Item } from '../../../document/state/contents.ts';
import { showPath } from '../../../document/state/document-change.ts';
import { isCopyOf } from '../../../encoding/plain.ts';
import type { Content } from '../reading/content-value.ts';
import { ancestryOf, type Entry } from '../sequence/block-tree.ts';
import type { Block, BlockDraft, GivenBlock } from '../sequence/blocks.ts';
import { hasPlace } from '../tables/table-keys.ts';
import { BlockStructure } from './block-structure.ts';
import { BlockText } from './block-text.ts';
import { SequenceWriter } from './sequence-writer.ts';

/** Identifies a block wherever it moves (block-identities.ts). */
export type BlockId = Item;

/** The id of a block that has children, or undefined for the top level. */
export type ParentId = BlockId | undefined;

export class BlockStore {
  readonly transaction: Transaction;
  readonly content: Content;
  readonly writer: SequenceWriter;
  readonly #structure: BlockStructure;

  constructor(content: Content, transaction: Transaction) {
    this.transaction = transaction;
    this.content = content;
    this.writer = new SequenceWriter(content.layout, transaction);
    this.#structure = new BlockStructure(this.writer);
  }

  /** The field's path, for error messages. */
  get path(): string {
    const { state, owner, fields } = this.content.layout;
    return showPath(state, owner, fields.tree.key);
  }

  /** Returns the id of an object that `document.value` has returned at any time. */
  idOf(block: Block): BlockId | undefined {
    return this.transaction.state.shownAs(block);
  }

  childIds(parent: ParentId, start: number, length: number): BlockId[] {
    const entries = this.#entriesIn(parent).slice(start, start + length);
    return entries.map(({ identity }) => identity as BlockId);
  }

  /** Returns the id that a block has now, if it exists. An edit may have replaced the given one. */
  currentIdOf(id: BlockId): BlockId | undefined {
    return this.#structure.find(id)?.identity;
  }

  contains(outer: BlockId, inner: ParentId): boolean {
    return ancestryOf(this.#structure.entryOf(inner)).includes(this.#structure.entryOf(outer));
  }

  countChildren(parent: ParentId): number {
    return this.#entriesIn(parent).length;
  }

  indexOf(parent: ParentId, id: BlockId): number {
    return this.#entriesIn(parent).indexOf(this.#structure.find(id) as Entry);
  }

  /** Returns the children of `parent` as `document.value` shows them. */
  readChildren(parent: ParentId): Block[] {
    return this.#entriesIn(parent).map((entry) => this.content.blockOf(entry));
  }

  insert(parent: ParentId, index: number, blocks: readonly GivenBlock[]): void {
    const inserted = this.#structure.insert(parent, index, blocks);

    // After a new type or attribute, the next edit of a text parses the field. Writing all of those
    // first takes one parse, instead of one for each block.
    for (const [id, block] of inserted) {
      this.#checkType(block);
      const typeAndAttrs = { ...block, text: undefined, children: undefined };
      this.writer.recordField.assign(this.transaction, id, typeAndAttrs);
    }
    for (const [id, { text }] of inserted) if (text !== undefined) this.assignText(id, text);
  }

  move(id: BlockId, parent: ParentId, index: number): void {
    this.#structure.move(id, parent, index);
  }

  delete(parent: ParentId, ids: readonly BlockId[]): void {
    if (ids.length === 0) return;
    const indexes = ids.map((id) => this.indexOf(parent, id)).sort((a, b) => a - b);
    this.#structure.delete(parent, indexes);
  }

  typeOf(id: BlockId): string {
    return (this.#hasOwnRecord(id) ? this.writer.draftOf(id) : this.#read(id)).type;
  }

  setType(id: BlockId, block: Pick<Block, 'type'>): void {
    const isChanged = block.type !== this.typeOf(id);
    if (isChanged) this.#checkType(block);
    // An unchanged type must not give the block a new record.
    if (isChanged || this.#hasOwnRecord(id)) this.#ownRecord(id).type = block.type;
  }

  attrsForReading(id: BlockId): Pick<BlockDraft['attrs'], 'size' | 'keys' | 'has' | 'get'> {
    // A cell of a rebuilt table is shown with more than its own record has (table-rebuilder.ts).
    const cell = hasPlace(this.transaction.state, id) ? this.#structure.find(id) : undefined;
    if (cell?.parent?.parent?.grid?.rebuilt) {
      const shown = new Map(Object.entries(cell.data.attrs));
      return {
        size: shown.size,
        keys: () => [...shown.keys()],
        has: (key) => shown.has(key),
        get: (key) => shown.get(key),
      };
    }

    // An earlier write may have given the block a record, and so a new id. If it still has none, its
    // current id reads as having the shared record's attributes, or none (block-identities.ts).
    if (this.#hasOwnRecord(id)) return this.writer.draftOf(id).attrs;
    const { identity, record } = this.#structure.entryOf(id);
    return this.writer.draftOf(record ? (identity as BlockId) : ABSENT).attrs;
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
    const { expansions } = this.content;
    const context = { writer: this.writer, structure: this.#structure, expansions };
    return strict(new BlockText(context, id));
  }

  assignText(id: BlockId, text: unknown): void {
    const { expansions } = this.content;
    assignRichText(this.textOf(id), expansions, () => this.#read(id).text, 'text', text);
  }

  /**
   * No editor could delete a block whose type is misspelled (unknown-nodes.ts). A block from `value` may
   * have a type of a newer schema, and can still be copied.
   */
  #checkType(block: GivenBlock): void {
    const { nodes } = this.content.layout.fields.schema;
    if (!block.type || nodes[block.type] || this.transaction.state.wasShown(block)) return;
    argument("a block's type", block.type, oneOf(...Object.keys(nodes)));
  }

  #entriesIn(parent: ParentId): readonly Entry[] {
    return this.#structure.entryOf(parent).children;
  }

  #read(id: BlockId): Block {
    return this.content.blockOf(this.#structure.entryOf(id));
  }

  #hasOwnRecord(id: BlockId): boolean {
    return this.content.layout.identities.isOwnRecord(id);
  }

  /** Returns the draft of the block's own record, which it creates if necessary. */
  #ownRecord(id: BlockId): BlockDraft {
    return this.writer.draftOf(this.#structure.recordOf(id));
  }
}
