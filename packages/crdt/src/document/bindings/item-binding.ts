/** A handle for editors that tracks one item across moves and snapshot replacement. */

import { type Document, type DocumentParts, partsOf } from '../api/document.ts';
import type { DocumentSchema } from '../api/options.ts';
import { NONE } from '../history/operation.ts';
import type { Item } from '../state/contents.ts';

export class ItemBinding {
  readonly #document: Document<DocumentSchema>;
  /**
   * The state in which the item was last resolved. Receiving a base snapshot replaces the
   * document's state, and the item must then be looked up again.
   */
  #parts: DocumentParts;
  #item: Item | undefined;

  constructor(document: Document<DocumentSchema>, item: Item) {
    this.#document = document;
    this.#parts = partsOf(document);
    this.#item = item;
  }

  /** The item, or undefined if it was removed and then pruned. */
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
}
