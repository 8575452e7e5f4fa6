/** Writes blocks as the items of a tree, the form that old documents are stored in (sequence.ts). */
import {
  Document,
  type DocumentSchema,
  lww,
  map,
  pruning,
  richText,
  tree,
} from '../../src/document.ts';
import type { Block, BlocksDraft } from '../../src/editors/prosemirror/sequence/blocks.ts';

const block = { type: '', attrs: map(lww<unknown>(null)), text: richText({}) };
const schema: DocumentSchema = { body: tree(block) };

type Note = Pick<Document<DocumentSchema>, 'replica' | 'save' | 'apply'>;

/**
 * Edits the field `body` on another replica, applies the update to `note`, and returns that replica.
 * Its id is below all others if that of `note` is 1, and else above them.
 */
export function changeTree(
  note: Note,
  edit: (body: BlocksDraft, blocks: readonly Block[]) => unknown,
): Document<DocumentSchema> {
  const replica = note.replica === 1 ? 0 : 1_000_000 + note.replica;
  const program = Document.load(note.save(), { replica, schema, pruning });
  note.apply(program.change(({ body }) => edit(body as never, program.value.body as never)));
  return program;
}
