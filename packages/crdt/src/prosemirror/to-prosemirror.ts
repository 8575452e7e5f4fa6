/**
 * Converts blocks to ProseMirror nodes, and records which node renders which block.
 *
 * Concurrent edits can violate the editor schema, for example by creating two titles. A block that
 * is invalid at its position is rendered as a valid type with the same text, and missing blocks are
 * rendered as placeholders until they are edited. The document itself is not changed.
 *
 * Cost: unchanged blocks keep their identity and reuse their nodes.
 */
import { Fragment, Mark, type Node, type NodeType, type Schema } from 'prosemirror-model';
import type { Plain } from '../plain.ts';
import { type Block, LEAF, LEAF_MARK } from './content.ts';

export interface Shown {
  readonly node: Node;
  /** Undefined for a placeholder that the schema requires. */
  readonly block: Block | undefined;
  readonly children: readonly Shown[];
}

type Attributes = { readonly [name: string]: Plain };

export class ShownBlocks {
  readonly #schema: Schema;
  /** Caches rendered blocks. A hit must also match the node type, which may be substituted. */
  readonly #known: WeakMap<Block, Shown> = new WeakMap();

  constructor(schema: Schema) {
    this.#schema = schema;
  }

  /** Renders `blocks` as an editor document, reusing the equal nodes of `there`. */
  draw(blocks: readonly Block[], there: Node): Shown {
    const children = this.#fit(there.type, blocks, there);
    const node = there.type.create(there.attrs, nodesOf(children));
    return { node: there.eq(node) ? there : node, block: undefined, children };
  }

  #fit(parent: NodeType, blocks: readonly Block[], there: Node | undefined): readonly Shown[] {
    const children: Shown[] = [];
    let match = parent.contentMatch;
    const add = (node: Node, block?: Block, inner: readonly Shown[] = []): void => {
      const next = match.matchType(node.type);
      if (next === null) return;
      match = next;
      children.push({ node, block, children: inner });
    };
    const fill = (before: Fragment, isEnd = false): void => {
      for (const node of match.fillBefore(before, isEnd)?.content ?? []) {
        const old = there?.maybeChild(children.length);
        add(old?.eq(node) ? old : node);
      }
    };
    for (const block of blocks) {
      const old = there?.maybeChild(children.length) ?? undefined;
      const shown = this.#draw(block, this.#typeOf(block), old);
      if (match.matchType(shown.node.type) === null) fill(Fragment.from(shown.node));
      const fits = match.matchType(shown.node.type) !== null;
      const other = match.defaultType;
      const drawn = fits || !other?.isTextblock ? shown : this.#draw(block, other, old);
      add(drawn.node, block, drawn.children);
    }
    fill(Fragment.empty, true);
    return children;
  }

  #typeOf({ type: name }: Block): NodeType {
    const type = this.#schema.nodes[name];
    if (type?.isBlock) return type;
    // The type may come from a newer version of the application. Fall back to a text block.
    const blocks = Object.values(this.#schema.nodes).filter((each) => each.isTextblock);
    return blocks[0] as NodeType;
  }

  #draw(block: Block, type: NodeType, there: Node | undefined): Shown {
    const known = this.#known.get(block);
    // The editor may have recreated an equal node, as when a line is split at its end.
    const isAnew = known && there && there !== known.node && there.eq(known.node);
    if (known?.node.type === type && !isAnew) return known;
    const children = type.isTextblock ? [] : this.#fit(type, block.children, there);
    const inner = type.isTextblock ? this.#textOf(block, type) : nodesOf(children);
    const node = type.create(attributesFor(type, block.attrs), inner);
    const shown = { node: there?.eq(node) ? there : node, block, children };
    this.#known.set(block, shown);
    return shown;
  }

  #textOf({ text }: Block, type: NodeType): Node[] {
    return text.flatMap(({ text: words, marks }) => {
      const known = Object.entries(marks).flatMap(([name, value]) => {
        const mark = this.#schema.marks[name];
        return mark ? [mark.create(value === true ? null : (value as Attributes))] : [];
      });
      const set = type.allowedMarks(Mark.setFrom(known));
      const leaf = this.#leafOf(marks[LEAF_MARK], set);
      return leaf ? Array.from(words, () => leaf) : [this.#schema.text(words, set)];
    });
  }

  #leafOf(value: Plain | undefined, marks: readonly Mark[]): Node | undefined {
    const [name, attrs] = Array.isArray(value) ? value : [];
    const type = this.#schema.nodes[name as string];
    if (!type?.isInline || !type.isLeaf || type.isText) return undefined;
    return type.create(attributesFor(type, attrs as Attributes), null, marks);
  }
}

/** Returns the attributes that the node type defines, with defaults. Drops unknown ones. */
function attributesFor(type: NodeType, attrs: Attributes): Attributes {
  const known = Object.keys(type.spec.attrs ?? {});
  return Object.fromEntries(
    known.map((name) => [name, attrs[name] ?? type.spec.attrs?.[name]?.default ?? null]),
  );
}

function nodesOf(children: readonly Shown[]): Node[] {
  return children.map(({ node }) => node);
}

/** Returns the attributes that differ from their defaults. */
export function givenAttributes({ type, attrs }: Node): Record<string, Plain> {
  const given: Record<string, Plain> = {};
  for (const [name, value] of Object.entries(attrs)) {
    const usual = type.spec.attrs?.[name]?.default ?? null;
    if (JSON.stringify(value) !== JSON.stringify(usual)) given[name] = value;
  }
  return given;
}

/** Returns the text of a text block, with one placeholder character per inline node. */
export function wordsOf(node: Node): string {
  return node.textBetween(0, node.content.size, '', LEAF);
}
