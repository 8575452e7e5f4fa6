/**
 * The blocks that an empty page begins with, such as a title and a paragraph.
 *
 * Whoever writes first in a new document makes them, and two people may do so at once. So they are
 * made under a name that depends on nothing but what they are: both make the same blocks, write in
 * the same title, and their words come together in one line.
 */
import { crc32 } from '@ds/internal';
import type { Node, Schema } from 'prosemirror-model';
import { Document } from '../document/document.ts';
import type { DocumentSchema } from '../document/options.ts';
import { SERVER } from '../rooms/document-identity.ts';
import { type BlocksDraft, content, type GivenBlock } from './content.ts';

/** Whether nobody has done anything in a document; the server may have given it its name. */
export function isNew(document: Document<DocumentSchema>): boolean {
  return [...document.version()].every(([replica, count]) => replica === SERVER && count === 1);
}

/**
 * An update that makes what the schema of an editor asks for, in the field `names` of a document.
 * Undefined when that is nothing.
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
