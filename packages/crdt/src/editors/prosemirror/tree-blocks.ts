/**
 * Edits the blocks of a `content()` field that only drafts have built (block-store.ts).
 *
 * Such content is an ordinary `tree()` field. Each block is a list item with the fields `type`,
 * `attrs`, `text` and `children`, and that item is the block's id. Every edit is therefore a plain
 * operation on an item, after which nothing needs to be parsed.
 */
import type { Transaction } from '../../document/changes/transaction.ts';
import { indexInList, type ListField, readItem } from '../../document/fields/list.ts';
import type { RichTextDraft } from '../../document/fields/rich-text.ts';
import type { Field } from '../../document/fields/schema.ts';
import type { Container, Item } from '../../document/state/contents.ts';
import type { BlockId, Blocks, ParentId } from './block-store.ts';
import type { Block, BlockDraft, Content, GivenBlock } from './content.ts';
import { leafSpans } from './leaf-text.ts';
import { isRecord } from './sequence.ts';

export class TreeBlocks implements Blocks {
  readonly #content: Content;
  readonly #transaction: Transaction;
  /** The field type of one block's item. */
  readonly #blockField: Field;

  constructor(content: Content, transaction: Transaction) {
    this.#content = content;
    this.#transaction = transaction;
    this.#blockField = (content.layout.fields.tree as ListField).items();
  }

  /** The id may come from anywhere in the document, because a draft can move a block between fields. */
  currentIdOf(id: BlockId): BlockId | undefined {
    // `id.type` is the field type with which the item was last read, if it was.
    const isBlock = id.type === undefined || id.type === this.#blockField;
    const isRemoved = id.place === undefined;
    // A record is a block of another field's sequence, in which its text would stay behind.
    return isBlock && !isRemoved && !isRecord(id) ? id : undefined;
  }

  contains(outer: BlockId, inner: ParentId): boolean {
    let each = inner;
    while (each && each !== outer) each = each.container?.item;
    return each === outer;
  }

  countChildren(parent: ParentId): number {
    return this.#listOf(parent)?.length ?? 0;
  }

  childAt(parent: ParentId, index: number): BlockId {
    return this.#transaction.state.itemAt(this.#listOf(parent) as Container, index);
  }

  indexOf(parent: ParentId, id: BlockId): number {
    const isChild = id.place !== undefined && id.place.list === this.#listOf(parent);
    return isChild ? indexInList(this.#transaction.state, id) : -1;
  }

  /** Returns copies. The objects of `document.value` would take a parse for each assigned container. */
  childrenToCompare(parent: BlockId): Block[] {
    const { state } = this.#transaction;
    const markNames = [...this.#content.expansions.keys()];
    const list = this.#listOf(parent);
    return (list ? state.itemsOf(list) : []).map((id) => {
      const { type, attrs } = readItem(state, id, this.#blockField) as Block;
      const text = leafSpans(state, id, markNames);
      const block = { type, attrs, text, children: this.childrenToCompare(id) };
      // The comparison finds the item of a block by its object, so the copy is registered too.
      state.show(block, id);
      return block;
    });
  }

  insert(parent: ParentId, index: number, blocks: readonly GivenBlock[]): void {
    const [owner, field] = this.#childrenFieldOf(parent);
    field.insert(this.#transaction, owner, index, blocks);
  }

  move(id: BlockId, parent: ParentId, index: number): void {
    const [owner, { key }] = this.#childrenFieldOf(parent);
    this.#transaction.move(id, owner, key, index);
  }

  delete(_: ParentId, ids: readonly BlockId[]): void {
    for (const id of ids) this.#transaction.remove(id);
  }

  typeOf(id: BlockId): string {
    return this.#draftOf(id).type;
  }

  /** Like any assignment of a single value, this writes even an unchanged type, and makes an undo step. */
  setType(id: BlockId, type: string): void {
    this.#draftOf(id).type = type;
  }

  attrsForReading(id: BlockId): BlockDraft['attrs'] {
    return this.#draftOf(id).attrs;
  }

  attrsForWriting(id: BlockId): BlockDraft['attrs'] {
    return this.#draftOf(id).attrs;
  }

  assignAttrs(id: BlockId, attrs: unknown): void {
    Object.assign(this.#draftOf(id), { attrs });
  }

  textOf(id: BlockId): RichTextDraft<string> {
    return this.#draftOf(id).text;
  }

  assignText(id: BlockId, text: unknown): void {
    Object.assign(this.#draftOf(id), { text });
  }

  #draftOf(id: BlockId): BlockDraft {
    return this.#blockField.draft(this.#transaction, id) as BlockDraft;
  }

  /** Returns the item and the list field that hold the children of `parent`. */
  #childrenFieldOf(parent: ParentId): readonly [Item, ListField] {
    const { state, owner, fields } = this.#content.layout;
    if (parent === undefined) return [owner, fields.tree as ListField];
    return this.#blockField.step?.(state, parent, 'children') as [Item, ListField];
  }

  /** Returns the stored list of the children of `parent`. Undefined if it never had any. */
  #listOf(parent: ParentId): Container | undefined {
    const [owner, { key }] = this.#childrenFieldOf(parent);
    return this.#transaction.state.container(owner, key);
  }
}
