/** An item of a document, wherever it goes, for editors of what is in it. */
import type { Item } from './contents.ts';
import { type Document, type DocumentParts, partsOf } from './document.ts';
import { type Path, pathOf } from './document-change.ts';
import { NONE } from './operation.ts';
import type { DocumentSchema } from './options.ts';

export class ItemBinding {
  readonly #document: Document<DocumentSchema>;
  /** Where the item was found last: another one after the document has caught up with others who
   * forget, and is made of new parts. */
  #parts: DocumentParts;
  #item: Item | undefined;

  constructor(document: Document<DocumentSchema>, item: Item) {
    this.#document = document;
    this.#parts = partsOf(document);
    this.#item = item;
  }

  /** The item; undefined when it was removed, and what was removed forgotten. */
  get item(): Item | undefined {
    const { state, commits } = this.#parts;
    const now = partsOf(this.#document);
    if (now.state === state || this.#item === undefined) return this.#item;
    const { name } = this.#item;
    const { graph } = commits;
    const isRoot = this.#item === state.root;
    const maker = isRoot
      ? NONE
      : now.commits.graph.eventOf(graph.replicaOf(name), graph.sequenceOf(name));
    this.#parts = now;
    this.#item = maker === NONE && !isRoot ? undefined : now.state.itemOf(maker);
    return this.#item;
  }

  /** Where it is to be seen now; undefined when it is not. */
  get path(): Path | undefined {
    const { item } = this;
    return item && pathOf(this.#parts.state, item);
  }
}
