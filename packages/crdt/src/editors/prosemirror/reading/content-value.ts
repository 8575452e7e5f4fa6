/** Turns the parsed entries of a `content()` field (layout.ts) into the frozen blocks of `document.value`. */
import { returnedValues, reuseIfEqual } from '../../../document/fields/frozen-arrays.ts';
import type { MarkExpansion } from '../../../document/fields/rich-text.ts';
import type { Span } from '../../../document/fields/spans.ts';
import type { Item } from '../../../document/state/contents.ts';
import type { Plain } from '../../../encoding/plain.ts';
import type { BlockData, Entry } from '../sequence/block-tree.ts';
import type { Block } from '../sequence/blocks.ts';
import { mergedInlineNode } from '../sequence/inline-nodes.ts';
import { appendSpan, isEqual, NODE_MARK } from '../sequence/sequence.ts';
import type { Layout } from './layout.ts';

/**
 * The stored form of each block and each field's value that was read. It has what they omit:
 * overlapping marks, and the attributes of the top node.
 */
export const storedForms: WeakMap<
  object,
  { readonly data: BlockData; readonly spans?: readonly Span[] | undefined }
> = new WeakMap();

const NOTHING: readonly never[] = Object.freeze([]);

/** One content field of one item. Blocks that did not change keep their object identity. */
export class Content {
  readonly layout: Layout;
  readonly expansions: ReadonlyMap<string, MarkExpansion>;
  readonly #markNames: readonly string[];
  /** Valid until the next parse, which replaces all entries. An edit raises an entry's `revision`. */
  readonly #blocksByEntry: WeakMap<Entry, { revision: number; block: Block }> = new WeakMap();
  /** Outlives a parse, so that a block with unchanged parts can stay the same object. */
  readonly #blocksByIdentity: WeakMap<Item, Block> = new WeakMap();
  readonly #texts: WeakMap<object, readonly Span[]> = new WeakMap();
  /**
   * Each field has its own empty array, because in `list(content())` that array identifies its item.
   */
  #value: readonly Block[] = Object.freeze([]);

  constructor(layout: Layout, expansions: ReadonlyMap<string, MarkExpansion>) {
    this.layout = layout;
    this.expansions = expansions;
    this.#markNames = [...expansions.keys()];
  }

  get value(): readonly Block[] {
    const { children, data } = this.layout.update().root;
    this.layout.watchTree();
    const blocks = children.map((each) => this.blockOf(each));
    // `exportContent` finds the top node's attributes by this array, so new ones need a new array.
    const hasSameAttrs = isEqual(storedForms.get(this.#value)?.data.attrs ?? {}, data.attrs);
    this.#value = hasSameAttrs ? reuseIfEqual(this.#value, blocks) : Object.freeze(blocks);
    storedForms.set(this.#value, { data });
    returnedValues.add(this.#value);
    return this.#value;
  }

  /** Returns a block as `document.value` shows it. */
  blockOf(entry: Entry): Block {
    const { record, data, line, revision } = entry;
    const known = this.#blocksByEntry.get(entry);
    if (known?.revision === revision) return known.block;

    const identity = entry.identity as Item;
    const old = this.#blocksByIdentity.get(identity);
    const type = line && !record ? this.layout.fields.textType : data.type;
    const attrs = data.attrs;
    const text = line ? this.#textOf(line.spans) : NOTHING;
    const inner = entry.children.map((each) => this.blockOf(each));
    const children = reuseIfEqual(old?.children, inner);
    if (children.length > 0) returnedValues.add(children);
    const isSame =
      old?.type === type && old.attrs === attrs && old.text === text && old.children === children;
    const block = isSame ? old : Object.freeze({ type, attrs, text, children });

    if (!isSame) storedForms.set(block, { data, spans: line?.spans });
    this.#blocksByEntry.set(entry, { revision, block });
    this.#blocksByIdentity.set(identity, block);
    // This lets `keyOf` and the drafts recognize the object.
    this.layout.state.show(block, identity);
    return block;
  }

  #textOf(stored: readonly Span[]): readonly Span[] {
    let text = this.#texts.get(stored);
    if (text === undefined) this.#texts.set(stored, (text = shownSpans(stored, this.#markNames)));
    return text;
  }
}

/**
 * Returns stored text as `document.value` shows it, with only the marks `names` of the editor's schema.
 * Marks that may overlap, such as comments, are stored under their type's name, a space and their
 * attributes. A span has one value for each type, so it shows the last of those in sorted order.
 */
function shownSpans(stored: readonly Span[], names: readonly string[]): readonly Span[] {
  const spans: Span[] = [];
  for (const span of stored) {
    const marks: Record<string, Plain> = {};
    for (const name of names) {
      const keys = Object.keys(span.marks).filter((key) => `${key} `.startsWith(`${name} `));
      const key = keys.sort().at(-1);
      if (key !== undefined) marks[name] = span.marks[key] as Plain;
    }
    const node = mergedInlineNode(span);
    if (node) marks[NODE_MARK] = node;
    appendSpan(spans, { text: span.text, marks: Object.freeze(marks) });
  }
  return Object.freeze(spans.map((span) => Object.freeze(span)));
}
