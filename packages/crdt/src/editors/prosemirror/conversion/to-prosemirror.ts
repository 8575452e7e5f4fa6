/**
 * Renders the parsed blocks of a `content()` field as a ProseMirror document. An `Entry` is one such
 * block (block-tree.ts): a leaf has a `line` of text, and a container has children.
 *
 * Two edits that are each valid can together violate the editor's schema, for example by creating two
 * titles. Every editor must still show the same valid document, without changing the field. So `#fit`
 * tries these for each child, in order:
 *
 * 1. Add it as it is, after any *placeholders*: blank nodes that the schema requires before it.
 * 2. Wrap it in the containers that the schema requires, as a list item needs a list.
 * 3. Of a container, show only the children. Show a text as another type of text block.
 *
 * A leaf that fits in none of these ways is *surplus*, and is shown after its container. It is left out
 * only if the top node has no place for it either. Placeholders are stored once the user edits them.
 *
 * Cost: unchanged blocks reuse their nodes.
 */
import {
  type ContentMatch,
  Fragment,
  type Node,
  type NodeType,
  type Schema,
} from 'prosemirror-model';
import { type BlockData, type Entry, NO_DATA } from '../sequence/block-tree.ts';
import { BLOCK_MARKS } from '../sequence/sequence.ts';
import { spanOf } from '../tables/table-geometry.ts';
import { attributesFor, inlineContent, marksFor } from './inline-content.ts';
import { nextUnshared } from './shared-nodes.ts';

/** A rendered node with its stored block, by which from-prosemirror.ts writes an edit of that node. */
export interface Shown {
  node: Node;
  /** Undefined for a placeholder or wrapper that the schema requires. */
  entry: Entry | undefined;
  readonly children: readonly Shown[];
  /** The revision of `entry` that the node shows. */
  revision?: number;
  /** The leaves inside `entry` for which the node has no place. */
  readonly surplus?: readonly Entry[];
}

/** A rendered block, and what it was rendered from. An entry's `revision` rises when it is edited. */
interface Cached {
  readonly shown: Shown;
  readonly parent: NodeType | undefined;
  readonly data: BlockData;
  readonly revision: number;
}

const NO_SURPLUS: readonly Entry[] = [];
const TABLE_LISTS: readonly unknown[] = ['table', 'row'];

export class Renderer {
  readonly #schema: Schema;
  readonly #padsTables: boolean;
  readonly #textTypes: readonly NodeType[];
  /**
   * A new parse replaces all entries, but an unchanged leaf keeps its array of spans. So leaves are
   * cached by that array, and containers by their entry.
   */
  readonly #cache: WeakMap<object, Cached> = new WeakMap();

  /** @param padsTables whether the editor has the plugin of prosemirror-tables (see `padRows`) */
  constructor(schema: Schema, padsTables: boolean) {
    this.#padsTables = padsTables;
    this.#schema = schema;
    this.#textTypes = Object.values(schema.nodes).filter(
      (type) => type.isTextblock && type !== schema.topNodeType,
    );
  }

  render(root: Entry): Shown {
    const top = this.#schema.topNodeType;
    if (!top.inlineContent) return this.#draw(root, top, undefined);

    // A schema for a single line has text directly in its top node. That text is stored as one leaf.
    const content = inlineContent(top, root.children[0]?.line?.spans ?? []);
    const node = top.create(attributesFor(top, root.data.attrs), content);
    return { node, entry: root.children[0], children: [] };
  }

  /** Renders a block as a node of `type`, from the cache if possible. */
  #draw(entry: Entry, type: NodeType, parent: NodeType | undefined): Shown {
    const { line, data, revision } = entry;
    const known = this.#cache.get(line?.spans ?? entry);
    const isCurrent = known?.data === data && (line !== undefined || known.revision === revision);
    if (isCurrent && known.shown.node.type === type && known.parent === parent) {
      // The node is still right, but the entry may be from a newer parse.
      known.shown.entry = entry;
      known.shown.revision = revision;
      return known.shown;
    }

    const needsPadding = this.#padsTables && type.spec.tableRole === 'table' && !entry.grid;
    const patched =
      !line &&
      !needsPadding &&
      known?.data === data &&
      known.shown.node.type === type &&
      (this.#patchOneChild(known, entry) ?? this.#patch(known.shown, entry));
    if (patched) {
      this.#cache.set(entry, { shown: patched, parent, data, revision });
      return patched;
    }

    const surplus: Entry[] = [];
    const fitted = type.isTextblock || type.isLeaf ? [] : this.#fit(type, entry.children, surplus);
    const children = needsPadding ? padRows(fitted) : fitted;
    const content = type.isTextblock ? inlineContent(type, line?.spans ?? []) : nodesOf(children);
    const marks = parent && marksFor(parent, data.attrs[BLOCK_MARKS]);
    const node = type.create(attributesFor(type, data.attrs), content, marks);
    const shown = { node, entry, children, revision, surplus };
    this.#cache.set(line?.spans ?? entry, { shown, parent, data, revision });
    return shown;
  }

  /** Like `#patch`, if all edits were within one child. It does not visit the others. */
  #patchOneChild({ shown, revision }: Cached, entry: Entry): Shown | undefined {
    const { node, children: before, surplus = NO_SURPLUS } = shown;
    const child = entry.editedChild;
    if (!child || entry.editedSince > revision || before.length !== entry.children.length) {
      return undefined;
    }
    const index = entry.children.indexOf(child);
    const old = before[index];
    if (old?.entry !== child || old.surplus?.length) return undefined;

    const { type } = old.node;
    const drawn = this.#typeOf(child) === type && this.#draw(child, type, node.type);
    if (!drawn || drawn.surplus?.length) return undefined;
    const children = before.slice();
    children[index] = drawn;
    const content = node.content.replaceChild(index, drawn.node);
    return { node: node.copy(content), entry, children, revision: entry.revision, surplus };
  }

  /**
   * The fast path for a container that was rendered before: redraws only its edited and new children.
   * Returns undefined if a child was removed or retyped, or if `#fit` had to adjust or leave out one.
   */
  #patch({ node, children: before }: Shown, entry: Entry): Shown | undefined {
    const children: Shown[] = [];
    let kept = 0;
    for (const child of entry.children) {
      const old = before[kept]?.entry === child ? before[kept++] : undefined;
      // The surplus of a child is among the children that were shown, or belongs further out.
      if (old?.surplus?.length) return undefined;
      if (old?.revision === child.revision) {
        children.push(old);
        continue;
      }
      const type = this.#typeOf(child);
      // If more children look new than the container has gained, an old one was removed or adjusted.
      const unmatchedSoFar = children.length + 1 - kept;
      const gained = entry.children.length - before.length;
      const isExtra = unmatchedSoFar > gained;
      if (type === undefined || isExtra || (old && type !== old.node.type)) return undefined;
      const drawn = this.#draw(child, type, node.type);
      if (drawn.surplus?.length) return undefined;
      children.push(drawn);
    }
    if (kept < before.length) return undefined;
    const content = Fragment.fromArray(nodesOf(children));
    const hasGrown = children.length > kept;
    if (hasGrown && !node.type.contentMatch.matchFragment(content)?.validEnd) return undefined;
    return {
      node: node.copy(content),
      entry,
      children,
      revision: entry.revision,
      surplus: NO_SURPLUS,
    };
  }

  /** Renders children so that they satisfy the content expression of `parent`. Fills `surplus`. */
  #fit(parent: NodeType, entries: readonly Entry[], surplus: Entry[]): Shown[] {
    const children: Shown[] = [];
    // ProseMirror's state of matching: which types may follow the children so far.
    let match = parent.contentMatch;
    const add = (shown: Shown): void => {
      match = match.matchType(shown.node.type) as ContentMatch;
      children.push(shown);
      // As a cell or row of its own, the surplus of a cell would shift the table's other values.
      if (TABLE_LISTS.includes(parent.spec.tableRole)) surplus.push(...(shown.surplus ?? []));
      else shown.surplus?.forEach(place);
    };

    const tryAdd = (entry: Entry, type: NodeType): boolean => {
      if (match.matchType(type) === null) {
        const missing = match.fillBefore(Fragment.from(type.create(attributesFor(type, {}))));
        if (!missing) return false;
        for (const node of missing.content) add(placeholder(node));
      }
      add(this.#draw(entry, type, parent));
      return true;
    };

    const tryWrap = (entry: Entry, type: NodeType): boolean => {
      const [outer] = match.findWrapping(type) ?? [];
      if (outer === undefined) return false;
      const refused: Entry[] = [];
      const inner = this.#fit(outer, [entry], refused);
      surplus.push(...refused);
      add({ node: outer.create(null, nodesOf(inner)), entry: undefined, children: inner });
      return true;
    };

    // Prefer a text block type that needs neither placeholders nor a wrapper.
    const tryRetype = (entry: Entry): boolean =>
      this.#textTypes.some((each) => match.matchType(each) && tryAdd(entry, each)) ||
      this.#textTypes.some((each) => tryAdd(entry, each)) ||
      this.#textTypes.some((each) => tryWrap(entry, each));

    const place = (entry: Entry): void => {
      const type = this.#typeOf(entry);
      if (type && (tryAdd(entry, type) || tryWrap(entry, type))) return;
      const isText = !type || type.isTextblock;
      // A vacant cell has no line yet, but must look like the blank leaf that an edit stores for it.
      if (entry.children.length > 0) entry.children.forEach(place);
      // What is neither text nor a leaf node is an empty container, which has nothing to show.
      else if (isText ? !tryRetype(entry) : type.isLeaf) surplus.push(entry);
    };

    entries.forEach(place);
    for (const node of match.fillBefore(Fragment.empty, true)?.content ?? []) {
      add(placeholder(node));
    }
    return children;
  }

  /**
   * Returns a block's node type. Undefined if the block has none, if the schema lacks it, or if it does
   * not suit the content, as when a horizontal rule has concurrently got text.
   */
  #typeOf({ data, line, children }: Entry): NodeType | undefined {
    const type = data === NO_DATA ? undefined : this.#schema.nodes[data.type];
    if (!type?.isBlock) return undefined;
    if (children.length > 0) return type.isTextblock || type.isLeaf ? undefined : type;
    return type.isTextblock || !line?.spans.length ? type : undefined;
  }
}

/**
 * Fills the short rows of a table without keys (table-keys.ts) with placeholders. The plugin of
 * prosemirror-tables would otherwise repair the table in every editor. Those repairs would all be stored,
 * and make the other rows short, without end.
 */
function padRows(rows: readonly Shown[]): Shown[] {
  const widths = rows.map(() => 0);
  for (const [nth, { node }] of rows.entries()) {
    for (const { attrs } of node.children) {
      const end = Math.min(nth + spanOf(attrs.rowspan), rows.length);
      for (let row = nth; row < end; row += 1) {
        widths[row] = (widths[row] as number) + spanOf(attrs.colspan);
      }
    }
  }
  const widest = widths.reduce((a, b) => Math.max(a, b), 0);
  return rows.map((row, nth) => {
    const length = widest - (widths[nth] as number);
    const type = row.node.lastChild?.type ?? row.node.type.contentMatch.defaultType;
    const cell = length > 0 && type?.createAndFill(attributesFor(type, {}));
    if (!cell) return row;
    const children = [...row.children, ...Array.from({ length }, () => placeholder(cell))];
    return { ...row, node: row.node.copy(Fragment.from(nodesOf(children))), children };
  });
}

function placeholder(node: Node): Shown {
  const children = node.isTextblock ? [] : node.children.map(placeholder);
  return { node, entry: undefined, children };
}

function nodesOf(children: readonly Shown[]): Node[] {
  return children.map(({ node }) => node);
}

/** Makes `shown` refer to the nodes of an equal document, so that later comparisons are cheap. */
export function adopt(shown: Shown, node: Node): void {
  if (shown.node === node) return;
  const before = shown.node.children;
  const after = node.children;
  shown.node = node;
  // A text block has nodes for its text, but no `children` here.
  const { children } = shown;
  let index = nextUnshared(before, after, 0);
  for (; index < children.length; index = nextUnshared(before, after, index + 1)) {
    adopt(children[index] as Shown, after[index] as Node);
  }
}
