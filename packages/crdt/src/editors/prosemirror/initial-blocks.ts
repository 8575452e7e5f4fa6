/**
 * Creates the blocks that the editor schema requires in an empty document, such as a title.
 *
 * The first writer creates them, and two may do so concurrently. Their replica id is therefore a
 * hash of their content: both writers create identical blocks, and type into the same title.
 */
import { crc32 } from '@ds/internal';
import type { Node, Schema } from 'prosemirror-model';
import { Document } from '../../document/api/document.ts';
import type { DocumentSchema } from '../../document/api/options.ts';
import { SERVER } from '../../rooms/document-identity.ts';
import { type BlocksDraft, content, type GivenBlock } from './content.ts';

/** Whether the document has no events other than the server's identity event. */
export function isNew(document: Document<DocumentSchema>): boolean {
  return [...document.version()].every(([replica, count]) => replica === SERVER && count === 1);
}

/**
 * Returns an update that creates the schema's required blocks in the field at path `names`, or
 * undefined if it requires none.
 */
export function firstBlocks(names: readonly string[], schema: Schema): Uint8Array | undefined {
  const page = schema.topNodeType.createAndFill();
  if (page === null || page.childCount === 0) return undefined;
  const field = names.reduceRight<unknown>((inner, name) => ({ [name]: inner }), content(schema));
  const make = (replica: number): Uint8Array =>
    new Document({ replica, schema: field as DocumentSchema }).change((draft) => {
      const blocks = names.reduce<unknown>((at, name) => (at as Fields)[name], draft);
      (blocks as BlocksDraft).push(...page.children.map(given));
    });
  return make(1 + (crc32(make(1)) >>> 1));
}

type Fields = Readonly<Record<string, unknown>>;

function given({ type, children }: Node): GivenBlock {
  return { type: type.name, children: type.isTextblock ? [] : children.map(given) };
}
