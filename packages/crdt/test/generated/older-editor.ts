/**
 * A tab from before a deploy, whose schema has no rules, lists or tables, edits concurrently with a tab
 * that has them. None of its edits may delete or split one of those nodes.
 */
import { deepStrictEqual, ok } from 'node:assert';
import { Schema } from 'prosemirror-model';
import { EditorState } from 'prosemirror-state';
import { Document } from '../../src/document.ts';
import { type Block, content, importContent, sharedContent } from '../../src/prosemirror.ts';
import { HeadlessEditor } from '../prosemirror/user.ts';
import { Choices } from './choices.ts';
import { COMMANDS, COMMON_COMMANDS, editorSchema, randomBlocks } from './editor-commands.ts';
import { syncAll } from './replicas.ts';

const KNOWN = ['doc', 'p', 'heading', 'quote', 'text'];
const olderSchema = new Schema({
  nodes: Object.fromEntries(KNOWN.map((name) => [name, editorSchema.nodes[name]!.spec])),
  marks: editorSchema.spec.marks,
});
/** The commands that name no node type. */
const OLDER_COMMANDS = [...Object.keys(COMMON_COMMANDS), 'delete', 'cut', 'lift', 'joinUp'];
const STEPS = 40;

function unknownBlocksIn(blocks: readonly Block[]): Block[] {
  const all = blocks.flatMap((block) => [block, ...unknownBlocksIn(block.children)]);
  return all.filter(({ type }) => !KNOWN.includes(type));
}

function outline(blocks: readonly Block[]): string {
  const inside = ({ text, children }: Block) =>
    outline(children) || text.map((it) => it.text).join('');
  return blocks.map((block) => `${block.type}(${inside(block)})`).join(' ');
}

export async function runOlderEditor(seed: number): Promise<{ stored: number; refused: number }> {
  const choose = new Choices(seed);
  const counts = { stored: 0, refused: 0 };
  const open = (replica: number, schema: Schema) => {
    const document = new Document({ replica, schema: { body: content(schema) } });
    const plugin = sharedContent(document, ['body'], { onUnknownNode: () => counts.refused++ });
    return { document, editor: new HeadlessEditor(schema, [plugin]) };
  };
  const [older, newer] = [open(1 + 2 * (seed % 2), olderSchema), open(2, editorSchema)];
  const sync = (): void => syncAll([older.document, newer.document]);
  const blocks = [...randomBlocks(choose), ...randomBlocks(choose)];
  newer.document.change(({ body }) =>
    importContent(body, editorSchema.node('doc', null, blocks).toJSON()),
  );
  sync();
  await Promise.resolve();

  const changeOf = ({ state }: HeadlessEditor, name: string) => {
    try {
      const change = COMMANDS[name]!(EditorState.create({ doc: state.doc }), choose);
      change?.doc.check();
      return change?.docChanged ? change : undefined;
    } catch {
      // ProseMirror itself fails at times, as in a ragged table. This state has no plugin of ours.
      return undefined;
    }
  };

  // The halves of a container that concurrent edits have split share the start of their keys. They
  // become one again when the blocks between them go.
  const nodesOf = (blocks: readonly Block[]): Set<string> =>
    new Set(
      blocks.map((block) => `${block.type} ${older.document.keyOf(block).match(/\d+\.\d+/)}`),
    );

  for (let step = 0; step < STEPS; step += 1) {
    if (choose.oneIn(4)) sync();
    const concurrent = choose.oneIn(2) && changeOf(newer.editor, choose.of(Object.keys(COMMANDS)));
    if (concurrent) newer.editor.dispatch(concurrent);

    const name = choose.of(OLDER_COMMANDS);
    const change = changeOf(older.editor, name);
    if (change === undefined) continue;
    const { value, edits } = older.document;
    const { refused } = counts;
    older.editor.dispatch(change);

    const message = `${name} turned ${outline(value.body)} into ${outline(older.document.value.body)}`;
    const [before, after] = [value, older.document.value].map(({ body }) => unknownBlocksIn(body));
    deepStrictEqual(nodesOf(after!), nodesOf(before!), message);
    ok(after!.length <= before!.length, message);
    if (counts.refused === refused) counts.stored += 1;
    else ok(older.document.edits === edits && older.editor.state.doc.eq(change.before), message);
  }
  sync();
  deepStrictEqual(older.document.value, newer.document.value);
  return counts;
}
