/**
 * Converts between a `content()` field and ProseMirror's JSON, without an editor or a DOM. It uses the
 * editor binding's writer and renderer, so the results are those of an editor.
 */
import { anyArray, argument, object } from '@ds/internal';
import type { Schema } from 'prosemirror-model';
import { record } from '../../../document/fields/schema.ts';
import { storesOfDrafts } from '../content.ts';
import { storedForms } from '../reading/content-value.ts';
import { type Entry, entryOf, type Line, NO_DATA } from '../sequence/block-tree.ts';
import type { Block, BlocksDraft } from '../sequence/blocks.ts';
import type { BlockId } from '../writing/block-store.ts';
import { writeDocument } from './from-prosemirror.ts';
import { Renderer, type Shown } from './to-prosemirror.ts';

/** A node in ProseMirror's JSON, as from `node.toJSON()` or TipTap's `editor.getJSON()`. */
export interface NodeJson {
  /** The name of the node type. */
  type: string;
  /** The node's attributes, if its type has any. */
  attrs?: Record<string, unknown>;
  /** The child nodes. */
  content?: NodeJson[];
  /** The marks on the node. */
  marks?: { type: string; attrs?: Record<string, unknown> }[];
  /** The characters of a text node. */
  text?: string;
}

/**
 * Replaces the content of a `content()` field with a document in ProseMirror's JSON. Call it inside
 * `change`, and on one replica only: concurrent imports merge, and so repeat the content.
 * @throws {RangeError} if the document does not fit the field's editor schema.
 * @example
 * ```ts
 * await rooms.change(name, schema, (draft) => importContent(draft.body, json));
 * ```
 */
export function importContent(draft: BlocksDraft, json: object): void {
  const store = storesOfDrafts.get(draft);
  if (store === undefined) {
    throw new TypeError(
      'importContent: the draft must be that of a content() field, inside change',
    );
  }
  const { content, writer, transaction } = store;
  const { schema } = content.layout.fields;
  transaction.check();
  const doc = schema.nodeFromJSON(argument('importContent: the JSON', json, record));
  if (doc.type !== schema.topNodeType) {
    const wanted = schema.topNodeType.name;
    throw new RangeError(`importContent: the top node must be '${wanted}', got '${doc.type.name}'`);
  }
  doc.check();

  // An import is written like an editor's change from the current content to `doc`, with unknown steps.
  const renderer = new Renderer(schema, false);
  const render = (): Shown => renderer.render(content.layout.update().root);

  // An editor keeps the blocks for which its schema has no place, but an import replaces them too.
  const shown = new Set(entriesOf(render()));
  const hidden = content.layout.lines.filter(({ entry }) => !shown.has(entry));
  for (const { entry } of hidden) store.delete(entry.parent?.identity, [entry.identity as BlockId]);
  writeDocument(writer, render, doc, [], 'import');
}

function entriesOf({ entry, children }: Shown): (Entry | undefined)[] {
  return [entry, ...children.flatMap(entriesOf)];
}

/**
 * Returns the value of a `content()` field as ProseMirror's JSON, as an editor with `schema` shows it.
 * Pass the value itself: a copy lacks overlapping marks and the attributes of the top node.
 * @example
 * ```ts
 * const json = exportContent(rooms.value(name, schema).body, editorSchema);
 * ```
 */
export function exportContent(blocks: readonly Block[], schema: Schema): NodeJson {
  argument('exportContent: the blocks', blocks, anyArray);
  argument('exportContent: the schema', schema, object<Schema>('a Schema', 'nodeFromJSON'));
  const data = storedForms.get(blocks)?.data ?? NO_DATA;
  const root = { ...DETACHED, data, children: blocks.map(detachedEntry) };
  return new Renderer(schema, false).render(root).node.toJSON();
}

/** A blank parsed block, which belongs to no document. */
const DETACHED: Entry = entryOf(undefined, NO_DATA, undefined);

/**
 * Turns a block of `document.value` back into the parsed form that the renderer takes. `storedForms`
 * has what the value omits, such as overlapping marks. For a copy, only its visible fields are known.
 */
function detachedEntry(block: Block): Entry {
  argument<object>('exportContent: a block', block, record);
  const { type, attrs, text, children } = block;
  const { data, spans } = storedForms.get(block) ?? {
    data: { ...NO_DATA, type, attrs },
    spans: children.length === 0 ? text : undefined,
  };
  // The renderer reads only the spans of a line.
  return {
    ...DETACHED,
    data,
    line: spans && ({ spans } as Line),
    children: children.map(detachedEntry),
  };
}
