/** What the generated programs do with their replicas, whatever the schema. */
import type { Document, DocumentSchema } from '../../src/document.ts';

export function syncAll<S extends DocumentSchema>(documents: readonly Document<S>[]): void {
  for (const document of documents) {
    for (const other of documents) document.apply(other.updateSince(document.version()));
  }
}

/**
 * Makes the whole history stable, and prunes it on `pruner`. Returns the number of pruned events.
 * @param touch makes any change, which tells the others that the undo history was cleared
 */
export function pruneAll<S extends DocumentSchema>(
  pruner: Document<S>,
  documents: readonly Document<S>[],
  touch: (document: Document<S>) => void,
): number {
  // The first round joins the concurrent branches, and the second releases the first.
  for (const document of [...documents, ...documents]) {
    syncAll(documents);
    document.clearUndo();
    touch(document);
  }
  syncAll(documents);
  const others = documents.filter((each) => each !== pruner);
  return pruner.prune(new Map(others.map((each) => [each.replica, each.version()])));
}
