/**
 * Creates the blocks that the editor's schema requires in an empty document, such as a title.
 *
 * They are stored with the first edit. Two users may make that edit concurrently, and if each created
 * the blocks as their own edit, the document would have two titles. So the blocks are made in a scratch
 * document, under a replica id that is a hash of their content. Both users thereby get the very same
 * update, which counts once, and both type into the same title.
 */
import { crc32 } from '@ds/internal';
import type { Node, Schema } from 'prosemirror-model';
import { Document } from '../../../document/api/document.ts';
import type { DocumentSchema } from '../../../document/api/options.ts';
import { type TreeDraft, tree } from '../../../document/fields/tree.ts';
import { SERVER } from '../../../rooms/document-identity.ts';

/** Whether the document is empty, apart from the one event by which a room's server identifies it. */
export function isNew(document: Document<DocumentSchema>): boolean {
  if (document.edits > 1) return false;
  return [...document.version()].every(([replica, count]) => replica === SERVER && count === 1);
}

/**
 * Returns an update that creates the schema's required blocks in the field at path `names`, or
 * undefined if it requires none.
 */
export function firstBlocks(names: readonly string[], schema: Schema): Uint8Array | undefined {
  const page = schema.topNodeType.createAndFill();
  if (page === null || page.childCount === 0) return undefined;

  // A schema with only this field. Operations name a field by its path, so they fit the real schema.
  // The blocks are a tree, and must stay one: tabs of every release must make the same update.
  const blocksType = tree({ type: '' });
  const field = names.reduceRight<unknown>((inner, name) => ({ [name]: inner }), blocksType);
  const make = (replica: number): Uint8Array =>
    new Document({ replica, schema: field as DocumentSchema }).change((draft) => {
      const blocks = names.reduce<unknown>((at, name) => (at as Fields)[name], draft);
      pushChildren(blocks as Blocks, page);
    });
  // The first run only yields the bytes to hash. The id is never 0, which is the server's.
  return make(1 + (crc32(make(1)) >>> 1));
}

type Fields = Readonly<Record<string, unknown>>;

type Blocks = TreeDraft<{ type: string }>;

function pushChildren(blocks: Blocks, parent: Node): void {
  for (const [index, child] of parent.children.entries()) {
    blocks.push({ type: child.type.name });
    if (!child.isTextblock) pushChildren(blocks.at(index).children, child);
  }
}
