/**
 * The `content()` field that an editor is bound to.
 *
 * The application names the field by a path, such as `['cards', key, 'body']`. Other users may then move
 * or remove that card, and a snapshot from a server may replace the document's whole state. So the path
 * is resolved only once, to a `FieldBinding` that follows the item's identity, and `content` looks the
 * field up through that.
 */
import type { Schema } from 'prosemirror-model';
import { type Document, partsOf } from '../../../document/api/document.ts';
import type { DocumentSchema } from '../../../document/api/options.ts';
import { FieldBinding } from '../../../document/bindings/field-binding.ts';
import { resolvePath } from '../../../document/bindings/field-path.ts';
import {
  type StepFilters,
  stepFilters,
  type UndoScope,
} from '../../../document/bindings/field-scope.ts';
import { namesOf, type Path } from '../../../document/state/document-change.ts';
import { ContentField, contentOf } from '../content.ts';
import type { Content } from '../reading/content-value.ts';
import { firstBlocks, isNew } from './initial-blocks.ts';

export class BoundContent {
  readonly document: Document<DocumentSchema>;
  /** Selects the undo steps that this editor's undo and redo may revert. */
  readonly revertible: StepFilters;
  readonly #field: FieldBinding;
  /** The field as last found. */
  #content: Content | undefined;

  constructor(document: Document<DocumentSchema>, path: Path, undoScope: UndoScope = 'field') {
    const { field, tail } = resolvePath(partsOf(document), path);
    this.document = document;
    this.#field = new FieldBinding(document, path, tail);
    this.revertible = stepFilters(document, this.#field, undoScope);
    // An absent item is no error, because it may still arrive, if the schema has such a field there.
    if (this.content === undefined && !(field instanceof ContentField)) {
      throw new RangeError(`${path.join('.')} is not a content() field`);
    }
  }

  /** The field, or undefined while its item is removed or has not arrived. */
  get content(): Content | undefined {
    const { state } = partsOf(this.document);
    // The root is never removed, so its field changes only with the state.
    if (this.#content?.layout.owner !== state.root) this.#content = this.#find();
    return this.#content;
  }

  #find(): Content | undefined {
    const address = this.#field.visibleAddress;
    if (address === undefined) return undefined;
    // A key is one letter for the field's type, followed by the field's name.
    const name = address.key.slice(1);
    // A field's `Content` is created when the field is first read, which reading the value does.
    if (contentOf(address.item, name) === undefined) void this.document.value;
    return contentOf(address.item, name);
  }

  /**
   * Before the first edit of a new document, creates the blocks that the editor's schema requires, such
   * as one paragraph (initial-blocks.ts). They are made in an empty scratch document, which lacks this
   * document's list items and map entries. So a field inside one of those gets no such blocks.
   */
  createRequiredBlocks(schema: Schema): void {
    if (schema.topNodeType.inlineContent || !isNew(this.document)) return;
    const { address } = this.#field;
    const isInRoot = address?.item === partsOf(this.document).state.root;
    const blocks = isInRoot ? firstBlocks(namesOf(address.key), schema) : undefined;
    if (blocks) this.document.apply(blocks);
  }
}
