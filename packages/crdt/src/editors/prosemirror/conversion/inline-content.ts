/**
 * Converts between the stored text of one block, its *line*, and ProseMirror's inline nodes and marks.
 * `inlineContent` renders a line. `charactersOf` gives the characters to store for an edited block, and
 * `writeMarks` then stores its formatting.
 *
 * A line is read as *spans*: runs of text with the same marks, each mark a name and a value.
 *
 * | In ProseMirror | Stored as |
 * |---|---|
 * | a mark | the name of its type, with its attributes or `true` as the value |
 * | a mark that may overlap, such as a comment | the same, with the attributes appended to the name |
 * | an inline leaf, such as an image | the character `LEAF`, whose `NODE_MARK` has its type and attributes |
 * | an inline node with content | that content between `INLINE_OPEN`, with that mark, and `INLINE_CLOSE` |
 *
 * Invariant: each stored character takes exactly one editor position. A node that the schema does not
 * know or allow is therefore rendered as the text U+FFFC, and stays stored (unknown-nodes.ts).
 */
import {
  type Attrs,
  Fragment,
  Mark,
  type Node,
  type NodeType,
  type Schema,
} from 'prosemirror-model';
import { isRecord } from '../../../document/fields/schema.ts';
import type { Span } from '../../../document/fields/spans.ts';
import { type Plain, plainCopy } from '../../../encoding/plain.ts';
import type { Line } from '../sequence/block-tree.ts';
import { changeInlineNode, inlineNodeOf, isNodeMark } from '../sequence/inline-nodes.ts';
import { asValues } from '../sequence/separate-values.ts';
import {
  BLOCK_MARKS,
  INLINE_CLOSE,
  INLINE_OPEN,
  isEqual,
  LEAF,
  NODE_MARK,
  withoutReserved,
} from '../sequence/sequence.ts';
import type { NamedMark, SequenceWriter } from '../writing/sequence-writer.ts';

type Attributes = { readonly [name: string]: Plain };

/** Returns the attributes that a type defines, with defaults for missing values. */
export function attributesFor(
  type: { spec: NodeType['spec'] | Mark['type']['spec'] },
  stored: unknown,
): Attrs {
  if (type.spec.attrs === undefined) return {};
  const given = (isRecord(stored) ? stored : {}) as Attributes;
  return Object.fromEntries(
    Object.entries(type.spec.attrs).map(([name, spec]) => {
      const usual = 'default' in spec ? spec.default : null;
      return [name, Object.hasOwn(given, name) ? given[name] : usual];
    }),
  );
}

/** Returns the attributes that differ from their defaults, and the marks of a block. */
export function givenAttributes({
  type,
  attrs,
  marks,
  isBlock,
}: Pick<Node, 'type' | 'attrs' | 'marks' | 'isBlock'>): Record<string, Plain> {
  const given: Record<string, Plain> = {};
  for (const [name, value] of Object.entries(attrs)) {
    const spec = type.spec.attrs?.[name];
    const usual = spec && 'default' in spec ? spec.default : null;
    if (value !== undefined && !isEqual(value, usual)) given[name] = plainCopy(value);
  }
  if (isBlock && marks.length > 0) {
    given[BLOCK_MARKS] = Object.fromEntries(
      marks.map(storedMark).map(({ name, value }) => [name, value]),
    );
  }
  return given;
}

/**
 * Returns the stored marks that the schema knows and `parent` allows. They are added in the order of
 * their names, so that all editors show the same one of two marks that exclude each other.
 */
export function marksFor(parent: NodeType, marks: unknown): readonly Mark[] {
  let set = Mark.none;
  if (!isRecord(marks)) return set;
  const values = marks as Attributes;
  for (const name of Object.keys(values).sort()) {
    const mark = markOf(parent.schema, name, values[name]);
    if (mark && parent.allowsMarkType(mark.type)) set = mark.addToSet(set);
  }
  return set;
}

/** The name of an overlapping mark is its type's name, a space, and its attributes as JSON. */
function markOf({ marks }: Schema, name: string, value: Plain | undefined): Mark | undefined {
  const type = marks[name] ?? marks[name.replace(/ \{.*/s, '')];
  return type?.create(attributesFor(type, value));
}

/** A character has one value for each mark name, so marks that may overlap each need their own name. */
function storedMark({ type, attrs }: Mark): NamedMark {
  const defined = Object.entries(attrs).filter(([, value]) => value !== undefined);
  const value = defined.length === 0 ? true : plainCopy(Object.fromEntries(defined));
  const overlaps = value !== true && !type.excludes(type);
  const name = overlaps ? `${type.name} ${JSON.stringify(value)}` : type.name;
  return { name, value, expansion: type.spec.inclusive === false ? 'none' : 'expand' };
}

/** Adds to a changed mark the attributes that a newer schema has given the one that it replaces. */
function withUnknownAttributes({ marks }: Schema, mark: NamedMark, span: Span): NamedMark {
  const known = marks[mark.name]?.spec.attrs ?? {};
  const unknown = Object.entries(asValues(span.marks[mark.name])).filter(
    ([name]) => !Object.hasOwn(known, name),
  );
  if (unknown.length === 0) return mark;
  return { ...mark, value: { ...Object.fromEntries(unknown), ...asValues(mark.value) } };
}

function inlineTypeOf(schema: Schema, span: Span): { type: NodeType; attrs: Attrs } | undefined {
  const { type: name, attrs } = inlineNodeOf(span);
  const type = typeof name === 'string' ? schema.nodes[name] : undefined;
  // An inline node, such as a footnote, may contain blocks.
  return type && !type.isText ? { type, attrs: attributesFor(type, attrs) } : undefined;
}

/** Text, an inline leaf, or an inline node with its content. */
interface Part {
  readonly span: Span;
  readonly inner?: Part[];
}

/** Captures a character that stands for an inline leaf, or for an end of another inline node. */
const INLINE_NODE = /([\uFFFC\uFDD3\uFDD4])/;

/** Renders the content of a text block. */
export function inlineContent(parent: NodeType, spans: readonly Span[]): Fragment {
  if (!spans.some(({ text }) => INLINE_NODE.test(text))) {
    const { schema } = parent;
    return Fragment.fromArray(
      spans.map(({ text, marks }) => schema.text(text, marksFor(parent, marks))),
    );
  }

  const parts: Part[] = [];
  // The indexes in `parts` of the inline nodes that have not been closed yet.
  const opens: number[] = [];
  for (const { text, marks } of spans) {
    for (const each of text.split(INLINE_NODE)) {
      const open = each === INLINE_CLOSE ? opens.pop() : undefined;
      if (each === INLINE_OPEN) opens.push(parts.length);
      if (open !== undefined) {
        const [first, ...inner] = parts.splice(open);
        parts.push({ span: (first as Part).span, inner });
      } else if (each !== '') parts.push({ span: { text: each, marks } });
    }
  }
  return Fragment.fromArray(nodesOf(parent, parts));
}

/** Renders parts as children of `parent`. A node that does not fit there becomes text. */
function nodesOf(parent: NodeType, parts: readonly Part[]): Node[] {
  const { schema } = parent;
  let match = parent.contentMatch;
  return parts.flatMap(({ span, inner }) => {
    const marks = marksFor(parent, span.marks);
    const found = inner || span.text === LEAF ? inlineTypeOf(schema, span) : undefined;
    const isStoredAsLeaf = inner === undefined;
    // The type must be a leaf exactly if the node is stored as one, and must be allowed at this place.
    const next = found?.type.isLeaf === isStoredAsLeaf ? match.matchType(found.type) : null;
    if (found && next) {
      const content = Fragment.fromArray(nodesOf(found.type, inner ?? []));
      if (found.type.validContent(content)) {
        match = next;
        return [found.type.create(found.attrs, content, marks)];
      }
    }

    // Plain text, or a node that does not fit. Both ends of such a node take one character each.
    const text = schema.text(span.text.replace(/[\uFDD3\uFDD4]/, LEAF), marks);
    match = match.matchType(text.type) ?? match;
    return inner ? [text, ...nodesOf(parent, inner), text] : [text];
  });
}

/** Returns the stored characters for inline content. */
export function charactersOf(content: Fragment): string {
  let text = '';
  content.forEach((node) => {
    if (node.isText) text += withoutReserved(node.text as string);
    else text += node.isLeaf ? LEAF : INLINE_OPEN + charactersOf(node.content) + INLINE_CLOSE;
  });
  return text;
}

/** Writes the marks and inline nodes in which a line differs from the text block `block`. */
export function writeMarks(writer: SequenceWriter, line: Line, block: Node): void {
  const { schema } = block.type;
  const edits: { from: number; to: number; mark: NamedMark }[] = [];
  const latest = new Map<string, (typeof edits)[number]>();
  // Adjacent equal edits become one, so that a link over several spans is one range. Each inline node
  // keeps its own mark.
  const edit = (from: number, to: number, mark: NamedMark): void => {
    const last = latest.get(mark.name);
    if (last?.to === from && !isNodeMark(mark.name) && isEqual(last.mark.value, mark.value)) {
      last.to = to;
      return;
    }
    const made = { from, to, mark };
    edits.push(made);
    latest.set(mark.name, made);
  };

  // Collects the edits that give the offsets [`from`, `to`) of a span the marks of `node`.
  const compare = (span: Span, node: Node, parent: NodeType, from: number, to: number): void => {
    const shown = marksFor(parent, span.marks);
    const added = node.marks.filter((mark) => !mark.isInSet(shown)).map(storedMark);
    for (const [name, value] of Object.entries(span.marks)) {
      const mark = markOf(schema, name, value);
      if (!mark || !parent.allowsMarkType(mark.type) || mark.isInSet(node.marks)) continue;
      // This stored mark is missing from the node. It may only be hidden by a mark that excludes it, so
      // it stays unless the user has changed the marks here. Nor does one need removing if a new value
      // is about to replace it.
      if (Mark.sameSet(shown, node.marks) || added.some((each) => each.name === name)) continue;
      edit(from, to, { ...storedMark(mark), name, value: null });
    }
    for (const mark of added) edit(from, to, withUnknownAttributes(schema, mark, span));

    // An inline node also needs its type and attributes, unless the stored ones are right.
    const old = node.isText ? undefined : inlineTypeOf(schema, span);
    if (node.isText || (old && node.hasMarkup(old.type, old.attrs, node.marks))) return;
    const marks: [string, Plain][] =
      old?.type === node.type
        ? changeInlineNode(
            span,
            givenAttributes({ ...old, marks: [], isBlock: false }),
            givenAttributes(node),
          )
        : [[NODE_MARK, [node.type.name, givenAttributes(node)]]];
    for (const [name, value] of marks) edit(from, to, { name, value, expansion: 'none' });
  };

  // Walk the nodes and the spans together, and compare them wherever they overlap.
  let nth = 0;
  let start = 0;
  block.descendants((node, position, parent) => {
    const end = position + (node.isText ? node.nodeSize : 1);
    for (let span = line.spans[nth]; span && start < end; span = line.spans[nth]) {
      const stop = start + span.text.length;
      const from = Math.max(start, position);
      const to = Math.min(stop, end);
      if (from < to) compare(span, node, (parent ?? block).type, from, to);
      if (stop > end) break;
      [nth, start] = [nth + 1, stop];
    }
  });

  for (const { from, to, mark } of edits) writer.mark(line, from, to, mark);
}
