/** A handle that tracks a `content()` field across moves of its item and snapshot replacement. */
import type { Schema } from 'prosemirror-model';
import { ANY_STEP, type Document, partsOf } from '../../document/api/document.ts';
import type { DocumentSchema } from '../../document/api/options.ts';
import { fieldAt } from '../../document/bindings/anchor.ts';
import { fieldScope, type UndoScope } from '../../document/bindings/field-scope.ts';
import { ItemBinding } from '../../document/bindings/item-binding.ts';
import type { StepFilter } from '../../document/changes/undo-stack.ts';
import type { Path } from '../../document/state/document-change.ts';
import { type Content, contentOf } from './content.ts';
import { firstBlocks, isNew } from './initial-blocks.ts';

export class BoundContent {
  readonly document: Document<DocumentSchema>;
  /** Selects the steps that the editor's undo reverts. */
  readonly undoable: StepFilter;
  readonly #owner: ItemBinding;
  readonly #name: string;

  constructor(document: Document<DocumentSchema>, path: Path, undoScope: UndoScope = 'field') {
    const { item, key } = fieldAt(partsOf(document).state, path);
    this.document = document;
    this.#owner = new ItemBinding(document, item);
    this.#name = key.slice(1);
    this.undoable =
      undoScope === 'field' ? fieldScope(document, this.#owner, this.#name) : ANY_STEP;
    if (this.content === undefined) {
      throw new RangeError(`${path.join('.')} is not a content() field`);
    }
  }

  /** The field, or undefined while its item is removed. */
  get content(): Content | undefined {
    const { item, path } = this.#owner;
    if (item === undefined || path === undefined) return undefined;
    // Reading the document's value opens its content fields.
    if (contentOf(item, this.#name) === undefined) void this.document.value;
    return contentOf(item, this.#name);
  }

  /** Creates the blocks that the schema requires, if the document is still empty. */
  begin(schema: Schema): boolean {
    const isOurs = this.#owner.item === partsOf(this.document).state.root;
    const isDue = isOurs && !schema.topNodeType.inlineContent && isNew(this.document);
    const blocks = isDue ? firstBlocks(this.#name.split('/'), schema) : undefined;
    if (blocks) this.document.apply(blocks);
    return blocks !== undefined;
  }
}
