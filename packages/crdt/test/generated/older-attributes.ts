/**
 * A tab from before a deploy, whose schema lacks an attribute `extra` and a mark `flag`, edits the
 * attributes and marks that it knows. The model is the same edit under the newer schema.
 */
import { deepStrictEqual } from 'node:assert';
import { type Attrs, type Node, Schema } from 'prosemirror-model';
import { EditorState, type Transaction } from 'prosemirror-state';
import { start, sync, User } from '../prosemirror/user.ts';
import { Choices } from './choices.ts';

function schemaWith(extra: Attrs, marks: Attrs): Schema {
  const attrs = { known: { default: 0 }, ...extra };
  return new Schema({
    nodes: {
      doc: { content: 'p+', marks: '_' },
      p: { content: 'inline*', attrs },
      image: { group: 'inline', inline: true, attrs },
      note: { group: 'inline', inline: true, content: 'text*', attrs },
      text: { group: 'inline' },
    },
    marks: { bold: { attrs: extra }, link: { attrs }, comment: { attrs, excludes: '' }, ...marks },
  });
}

const olderSchema = schemaWith({}, {});
const newerSchema = schemaWith({ extra: { default: 0 } }, { flag: {} });
const STEPS = 20;

function randomBlock(choose: Choices): Node {
  const attrs = (): Attrs => ({ known: choose.serial(), extra: choose.serial() });
  const marks = () =>
    Object.values(newerSchema.marks)
      .filter(() => choose.oneIn(2))
      .map((type) => type.create(attrs()));
  const text = (): Node => newerSchema.text(choose.word(), marks());
  const inline = [
    text,
    () => newerSchema.node('image', attrs(), [], marks()),
    () => newerSchema.node('note', attrs(), newerSchema.text(choose.word())),
  ];
  const content = choose.several(1, 3, () => choose.of(inline)());
  return newerSchema.node('p', attrs(), content, marks());
}

/** Edits the node at a position, or its first character. It keeps the attributes that it does not name. */
type Command = (change: Transaction, at: number, value: number) => Transaction;

function setMark(name: string): Command {
  return (change, at, known) => {
    const node = change.doc.nodeAt(at)!;
    const type = node.type.schema.marks[name]!;
    const old = type.excludes(type) ? type.isInSet(node.marks) : undefined;
    const mark = type.create({ ...old?.attrs, known });
    return node.isText ? change.addMark(at, at + 1, mark) : change.addNodeMark(at, mark);
  };
}

function removeMark(name: string): Command {
  return (change, at) => {
    const node = change.doc.nodeAt(at)!;
    const mark = node.type.schema.marks[name]!.isInSet(node.marks);
    if (mark === undefined) return change;
    return node.isText ? change.removeMark(at, at + 1, mark) : change.removeNodeMark(at, mark);
  };
}

const COMMANDS: Readonly<Record<string, Command>> = {
  attribute: (change, at, known) =>
    change.doc.nodeAt(at)!.isText ? change : change.setNodeAttribute(at, 'known', known),
  markup: (change, at, known) => {
    const { isText, attrs } = change.doc.nodeAt(at)!;
    return isText ? change : change.setNodeMarkup(at, null, { ...attrs, known });
  },
  bold: setMark('bold'),
  link: setMark('link'),
  comment: setMark('comment'),
  unbold: removeMark('bold'),
  unlink: removeMark('link'),
};

/** Returns how often each command took effect. */
export async function runOlderAttributes(seed: number): Promise<Record<string, number>> {
  const choose = new Choices(seed);
  const blocks = choose.several(1, 3, () => randomBlock(choose));
  const [newer, older] = await start(blocks, new User(1, newerSchema), new User(2, olderSchema));
  const counts: Record<string, number> = {};

  for (let step = 0; step < STEPS; step += 1) {
    const { doc } = newer.state;
    const positions: number[] = [];
    doc.descendants((_, position) => void positions.push(position));
    const [name, command] = choose.of(Object.entries(COMMANDS));
    const [at, value] = [
      choose.of(positions),
      name === 'comment' ? choose.serial() : choose.upTo(2),
    ];
    const expected = command(EditorState.create({ doc }).tr, at, value).doc;
    if (expected.eq(doc)) continue;

    older.edit((change) => command(change, at, value));
    sync(older, newer);
    deepStrictEqual(described(newer.state.doc), described(expected), `${name} at ${at}`);
    counts[name] = (counts[name] ?? 0) + 1;
  }
  return counts;
}

/** Lists each character and node. The order of overlapping marks is not stored. */
function described(doc: Node): unknown[] {
  const parts: unknown[] = [];
  doc.descendants(({ type, text, attrs, marks }) => {
    const sorted = marks.map((mark) => JSON.stringify(mark)).sort();
    for (const each of text ?? [type.name]) parts.push([each, { ...attrs }, sorted]);
  });
  return parts;
}
