/**
 * Inserts, deletes and moves the blocks of a sequence (sequence.ts), and changes no other block.
 *
 * The text of all blocks is one sequence of characters, which layout.ts parses into a tree:
 *
 * - A *record* is a CRDT item with a block's type, its attributes and the record of its parent.
 * - A *line* is the text of a leaf block, between an opening and a closing *delimiter* character.
 *   The opening delimiter identifies the leaf's record.
 * - An *entry* is a block of the parsed tree (block-tree.ts).
 *
 * A leaf is normally a record and a line with both delimiters, and a container is a record that its
 * children name as their parent. The place of such a block does not depend on its neighbours.
 * Concurrent edits can leave blocks whose place does:
 *
 * - A line without a record is a sibling of the line before it, unless a mark names its container.
 * - A line without a closing delimiter takes in any text that follows it.
 * - Two blocks with one record become one as soon as they are adjacent.
 * - A block whose record names a leaf with text as its parent is shown after that leaf.
 * - A tree item with both text and children has its implicit delimiters only while it has text.
 * - A container that was once a leaf still has its delimiters. They become a blank block once they
 *   are apart from its children.
 *
 * An edit changes which lines are neighbours at some *gaps*; gap n lies before line n. So it first
 * *pins* the blocks at those gaps: it writes the record, delimiter or parent that they lack.
 *
 * Pinning changes nothing that `value` shows, so the indexes of lines stay valid. But it reparses the
 * field, so entries must be looked up again. Blocks are therefore passed by their identity
 * (block-identities.ts), and the top level as undefined.
 *
 * Other blocks are left as they are, because two replicas that both give a line a record create a
 * blank block.
 *
 * An edit in a table first makes the stored table equal the shown one (table-writer.ts).
 *
 * Cost: one parse of the field for each block that is pinned.
 */
import { anyArray, argument } from '@ds/internal';
import { record as anObject } from '../../../document/fields/schema.ts';
import type { Item } from '../../../document/state/contents.ts';
import type { Layout } from '../reading/layout.ts';
import {
  ancestryOf,
  descendantsOf,
  type Entry,
  type Line,
  linesOf,
  trailingDelimiters,
} from '../sequence/block-tree.ts';
import type { GivenBlock } from '../sequence/blocks.ts';
import { type Address, CLOSE, FIRST, LAST } from '../sequence/sequence.ts';
import { hasPlace } from '../tables/table-keys.ts';
import type { SequenceWriter } from './sequence-writer.ts';
import { TableWriter } from './table-writer.ts';

/** The records of emptied containers, by the records of the blank leaves that took their places. */
const emptied: WeakMap<Item, Item> = new WeakMap();

export class BlockStructure {
  readonly #writer: SequenceWriter;

  constructor(writer: SequenceWriter) {
    this.#writer = writer;
  }

  find(block: Item | undefined): Entry | undefined {
    const { root, identities, entries } = this.#layout;
    return block ? identities.find(block, entries) : root;
  }

  entryOf(block: Item | undefined): Entry {
    const entry = this.find(block);
    if (entry === undefined) throw new RangeError('the block was deleted');
    return entry;
  }

  /** Returns a record that only this block has, and creates it if necessary. */
  recordOf(block: Item): Item {
    const { identities, state } = this.#writer.layout;
    // A new span changes the place of a table's cell.
    const mayBeInTable = !identities.isOwnRecord(block) || hasPlace(state, block);
    if (mayBeInTable && this.find(block)) this.#prepareTables(block);
    if (identities.isOwnRecord(block)) return block;
    const entry = this.entryOf(block);
    if (entry.record === undefined) this.#recordLine(entry.line as Line);
    else if (identities.isShared(entry.record)) this.#separateAll();
    return this.entryOf(block).record as Item;
  }

  /** Returns the line of a leaf, with both delimiters. Undefined for a container. */
  lineOf(block: Item): Line | undefined {
    const entry = this.entryOf(block);
    if (isInRebuiltTable(entry) && !entry.line?.isContiguous) this.#prepareTables(block);

    const { line } = this.entryOf(block);
    if (line === undefined || (line.open && line.close)) return line;
    this.#close(line);
    this.recordOf(block);
    return this.entryOf(block).line;
  }

  /** Makes sure that a leaf stays when it loses all its text. */
  pinBlank(block: Item): void {
    const { open } = this.entryOf(block).line ?? {};
    // Only a tree item with both text and children would vanish: it has a line only while it has text.
    if (open?.element !== FIRST) return;
    if (!this.#layout.state.container(open.strand.item, 'lchildren')?.length) return;

    this.#separateAll();
    const line = this.entryOf(block).line as Line;
    this.#recordLine(line);
    // The edit of the text then closes the line with a stored delimiter.
    if (line.close?.element === LAST) this.#writer.erase([line.close]);
  }

  /** Inserts blocks with their descendants, but without content. Returns them all by their records. */
  insert(
    parent: Item | undefined,
    index: number,
    blocks: readonly GivenBlock[],
  ): Map<Item, GivenBlock> {
    const inserted = new Map<Item, GivenBlock>();
    if (blocks.length === 0) return inserted;
    const writer = this.#writer;
    this.#prepareTables(parent);
    const gap = this.#gapAt(parent, index);
    this.#separateAround(gap, gap);
    this.#pinBefore(gap);
    let container = parent && this.recordOf(parent);
    this.#pinAfter(gap, blocks.at(-1)?.children?.length ? undefined : this.entryOf(parent));

    const blank = this.#eraseIfBlank(parent, gap);
    if (blank) container = this.#recordToFill(blank);
    let after = this.#addressOf(blank ? gap - 1 : gap);
    const add = (block: GivenBlock, around: Item | undefined): void => {
      const { children = [] } = argument('an item', block, anObject) as GivenBlock;
      argument<readonly unknown[]>('children', children, anyArray);
      const leaf = children.length === 0 ? writer.open(after) : undefined;
      if (leaf) after = writer.insert(leaf.open, CLOSE);
      const record = leaf?.record ?? writer.createRecord();
      if (around) writer.setParent(record, around);
      inserted.set(record, block);
      TableWriter.of(writer).add(record);
      for (const child of children) add(child, record);
    };
    for (const block of blocks) add(block, container);
    return inserted;
  }

  /**
   * Deletes the children of `parent` at the ascending `indexes`. A container that loses all becomes a
   * blank leaf.
   */
  delete(parent: Item | undefined, indexes: readonly number[]): void {
    const writer = this.#writer;
    const siblings = this.entryOf(parent).children;
    this.#prepareTables(
      parent,
      indexes.map((index) => siblings[index] as Entry),
    );
    const isEmptied =
      parent !== undefined && indexes.length === this.entryOf(parent).children.length;
    if (isEmptied) this.#insertSuccessor(parent);
    for (const { from, to } of runsOf(indexes)) {
      const start = this.#gapAt(parent, from);
      const end = this.#gapAt(parent, to);
      this.#separateAround(start, end);
      this.#pinBefore(start);
      // The line before the deleted ones becomes the neighbour of the line after them.
      const previous = isEmptied ? this.entryOf(parent) : this.#layout.lines[start - 1]?.entry;
      this.#pinAfter(end, previous?.parent ?? this.#layout.root);
    }

    const { children } = this.entryOf(parent);
    const blocks = indexes.map((index) => children[index] as Entry);
    const lines = blocks.flatMap(linesOf);
    const addresses = lines.flatMap((line) => this.#writer.addressesOf(line));
    const strays = straysOf(blocks);
    const previous = this.#layout.lines[this.#gapAt(parent, indexes[0] as number) - 1];
    writer.markDeleted(lines, previous);
    writer.erase([...strays, ...addresses]);
    for (const { entry } of lines) writer.removeRecord(entry.record);

    if (!isPatchable(blocks, strays)) return;
    writer.layout.updateBy((patcher) => {
      for (const block of blocks) patcher.drop(block);
    });
  }

  /** Moves a block in front of the child of `parent` that is at `place` now. */
  move(block: Item, parent: Item | undefined, place: number): void {
    this.#prepareTables(block, [this.entryOf(block)]);
    this.#prepareTables(parent);
    // Only an insertion gives an emptied container its old record back, so a placeholder goes first.
    const isRefill = this.#formerRecord(this.entryOf(parent)) !== undefined;
    if (isRefill) this.insert(parent, 0, [{}]);
    this.#move(block, parent, place);
    if (isRefill) this.delete(parent, [1]);
  }

  #move(block: Item, parent: Item | undefined, place: number): void {
    const writer = this.#writer;
    const index = place + this.#prepareToLeave(block, parent, place);
    const target = this.#gapAt(parent, index);
    // For a leaf, `#gapAt` gives the gap after its line.
    const start = this.#gapAt(block, 0) - (this.entryOf(block).line ? 1 : 0);
    const end = start + linesOf(this.entryOf(block)).length;
    this.#separateAround(start, end);
    this.#separateAround(target, target);
    for (const gap of [start, end, target]) this.#pinBefore(gap);
    for (const gap of [start, end, target]) this.#pinAfter(gap);
    const container = parent && this.recordOf(parent);

    const entry = this.entryOf(block);
    const to = { parent: this.entryOf(parent), index, gap: target };
    const lines = linesOf(entry).map((line) => this.#writer.addressesOf(line));
    let after = this.#addressOf(target);
    const strays = straysOf([entry]);
    const slots = lines.map((addresses) => (after = writer.move(addresses, after)));
    writer.erase(strays);
    if (entry.parent !== to.parent) writer.setParent(entry.record as Item, container);

    if (!isPatchable([entry], strays) || to.parent.line) return;
    writer.layout.updateBy((patcher) => patcher.move(entry, to, slots));
  }

  get #layout(): Layout {
    this.#writer.transaction.check();
    return this.#writer.layout.update();
  }

  /** Begins an edit of the tables around `block`, and of those in the blocks `inner`. */
  #prepareTables(block: Item | undefined, inner: readonly Entry[] = []): void {
    const blocks = [...ancestryOf(this.entryOf(block)), ...inner.flatMap(descendantsOf)];
    TableWriter.of(this.#writer).prepare(blocks);
  }

  /** Returns the gap before a child of `parent`. The first child of a leaf goes after its line. */
  #gapAt(parent: Item | undefined, index: number): number {
    const { lines } = this.#layout;
    const entry = this.entryOf(parent);
    const previous = entry.children[index - 1] ?? (entry.line && entry);
    if (previous) return lines.indexOf(linesOf(previous).at(-1) as Line) + 1;
    return parent ? lines.indexOf(linesOf(entry)[0] as Line) : 0;
  }

  /** Returns the address after which blocks are inserted into a gap. */
  #addressOf(gap: number): Address {
    const { lines, start } = this.#layout;
    return lines[gap - 1]?.after ?? start;
  }

  /**
   * A blank leaf that gets children becomes a container, which has no line. Erases that line, which lies
   * before `gap`, and returns the leaf if there was one.
   */
  #eraseIfBlank(block: Item | undefined, gap: number): Entry | undefined {
    const { line } = this.entryOf(block);
    if (!line?.isContiguous || line.spans.length > 0 || line.strays.length > 0) return undefined;
    this.#separateAround(gap - 1, gap);
    this.#pinBefore(gap - 1);

    const entry = this.entryOf(block);
    this.#writer.erase(this.#writer.addressesOf(entry.line as Line));
    this.#writer.layout.updateBy((patcher) => patcher.drop(entry));
    return entry;
  }

  /**
   * Returns the record that the children of a blank leaf must name. A container that one transaction
   * empties and refills gets its old record back, because concurrent edits still name that one.
   */
  #recordToFill(blank: Entry): Item {
    const { record, data, parent } = blank;
    const writer = this.#writer;
    const { layout, transaction } = writer;
    const old = this.#formerRecord(blank);
    if (old === undefined) return record as Item;

    // The transaction may have edited or moved the blank leaf meanwhile.
    writer.recordField.assign(transaction, old, { type: data.type, attrs: data.attrs });
    if (layout.ancestorsOf(old).at(-1) !== parent?.record) writer.setParent(old, parent?.record);
    layout.identities.replace(record as Item, old);
    return old;
  }

  /** Returns the record that a blank leaf had as a container, if this transaction has emptied it. */
  #formerRecord({ record, line }: Entry): Item | undefined {
    const isNewBlank =
      record && line?.spans.length === 0 && this.#writer.transaction.hasCreated(record);
    return isNewBlank ? emptied.get(record) : undefined;
  }

  /**
   * A container exists only through its children, but must stay as a blank leaf when it loses them all.
   * That takes delimiters, which only a new record can get. So this inserts that leaf in front of it.
   */
  #insertSuccessor(container: Item): void {
    const entry = this.entryOf(container);
    const { identity, children } = entry.parent as Entry;
    const [record] = this.insert(identity, children.indexOf(entry), [{}]).keys();
    const old = this.entryOf(container);
    emptied.set(record as Item, old.record as Item);
    this.#writer.adopt(old, record as Item);
  }

  /** Keeps the container that a move will empty. Returns by how much that shifts the destination. */
  #prepareToLeave(block: Item, parent: Item | undefined, index: number): number {
    const container = this.entryOf(block).parent as Entry;
    const target = this.entryOf(parent);
    if (!container.identity || container.children.length > 1 || container === target) return 0;
    const isBefore = container.parent === target && target.children.indexOf(container) < index;
    this.#insertSuccessor(container.identity);
    return isBefore ? 1 : 0;
  }

  /** Makes the blocks that end at a gap independent of what follows them. */
  #pinBefore(gap: number): void {
    const line = this.#layout.lines[gap - 1];
    if (line === undefined) return;
    const trailing = trailingDelimiters(line);
    this.#close(line);
    this.#writer.erase(trailing);
  }

  /**
   * Makes the line after a gap independent of what precedes it.
   * @param parent the parent of the line that will precede it, if known. If both lines have that
   *   parent, this one stays in place without a record.
   */
  #pinAfter(gap: number, parent?: Entry): void {
    const line = this.#layout.lines[gap];
    if (!line || line.entry.record || line.entry.parent === parent) return;
    // The edit lies outside this table, or it would have stored it. There, a mark names the line's cell.
    if (!isInRebuiltTable(line.entry)) this.#recordLine(line);
  }

  /**
   * Gives lines the closing delimiter that they lack. A line may end only because the next text has another
   * container mark, and would reach to the new delimiter (block-builder.ts). So that line is closed too.
   */
  #close(...given: readonly Line[]): void {
    const unclosed = new Set(given.filter(({ close }) => close === undefined));
    const { lines } = this.#layout;
    for (const line of unclosed) {
      const previous = line.open ? undefined : lines[lines.indexOf(line) - 1];
      if (previous && previous.close === undefined) unclosed.add(previous);
    }
    for (const { after } of unclosed) this.#writer.insert(after, CLOSE);
  }

  /** Gives a line that has no record its own. */
  #recordLine(unrecorded: Line): void {
    this.#close(unrecorded);
    const entry = this.entryOf(unrecorded.entry.identity);
    const line = entry.line as Line;
    const after = this.#addressOf(this.#layout.lines.indexOf(line));
    this.#writer.adopt(entry, this.#reopen(line, after), entry.parent?.record);
  }

  /**
   * Replaces the opening delimiter of a line, and returns the record of the new one. The line must be closed,
   * or the container mark on its text would begin another (block-builder.ts).
   */
  #reopen({ open, strays }: Line, after: Address): Item {
    const { record } = this.#writer.open(after);
    this.#writer.erase(open ? [...strays, open] : strays);
    return record;
  }

  /** Calls {@link #separateAll} if a block between or next to the gaps shares a record or is astray. */
  #separateAround(start: number, end: number): void {
    const { lines, identities } = this.#layout;
    const isEntangled = (entry: Entry): boolean =>
      entry.record !== undefined && (identities.isShared(entry.record) || this.#isAstray(entry));
    const near = lines.slice(Math.max(start - 1, 0), end + 1);
    if (near.some(({ entry }) => ancestryOf(entry).some(isEntangled))) this.#separateAll();
  }

  /** Whether a block is shown under another parent than its record names. */
  #isAstray({ record, parent }: Entry): boolean {
    return this.#writer.layout.ancestorsOf(record as Item).at(-1) !== parent?.record;
  }

  /**
   * Ends all sharing of records: the first block keeps a shared one, and the others get new ones. It
   * also makes every record name the parent under which its block is shown.
   */
  #separateAll(): void {
    const writer = this.#writer;
    this.#close(...this.#layout.lines.filter(({ entry }) => needsNewRecord(entry)));
    const { root, lines, start } = this.#layout;
    const blocks = root.children.flatMap(descendantsOf);
    const astray = new Set(blocks.filter((entry) => entry.record && this.#isAstray(entry)));

    // Parents come before their children.
    const renewed = new Map<Entry | undefined, Item>();
    for (const entry of blocks) {
      const { record, line } = entry;
      const parent = renewed.get(entry.parent) ?? entry.parent?.record;
      if (needsNewRecord(entry)) {
        const after = (line && lines[lines.indexOf(line) - 1]?.after) ?? start;
        const own = line ? this.#reopen(line, after) : writer.createRecord();
        this.#writer.adopt(entry, own, parent);
        renewed.set(entry, own);
      } else if (record && (astray.has(entry) || renewed.has(entry.parent))) {
        writer.setParent(record, parent);
      }
    }
    writer.erase([...renewed.keys()].flatMap((entry) => entry?.delimiters ?? []));
  }
}

/**
 * Whether a block shares the record of an earlier one. A line without a record needs one if its container
 * does, because its mark would still name the shared record.
 */
function needsNewRecord({ identity, record, line, parent }: Entry): boolean {
  if (record) return identity !== record;
  return line !== undefined && parent?.identity !== parent?.record;
}

function isInRebuiltTable(entry: Entry): boolean {
  return ancestryOf(entry).some(({ grid }) => grid?.rebuilt);
}

/** Returns the delimiters that would be left behind without a purpose if these siblings were gone. */
function straysOf(blocks: readonly Entry[]): Address[] {
  const parent = (blocks[0] as Entry).parent as Entry;
  return [
    ...blocks.flatMap(linesOf).flatMap((line) => line.strays),
    ...blocks.flatMap(descendantsOf).flatMap((each) => each.delimiters),
    ...(blocks.length === parent.children.length ? parent.delimiters : []),
  ];
}

/**
 * Whether taking out these siblings leaves all other blocks as they are, so that a loop of deletions or
 * moves needs no parse. Their neighbours must be pinned.
 */
function isPatchable(blocks: readonly Entry[], strays: readonly Address[]): boolean {
  return strays.length === 0 && blocks.flatMap(linesOf).every((line) => line.isContiguous);
}

/** Groups ascending integers into ranges [`from`, `to`) without holes. */
function runsOf(indexes: readonly number[]): { from: number; to: number }[] {
  const runs: { from: number; to: number }[] = [];
  for (const index of indexes) {
    const last = runs.at(-1);
    if (last?.to === index) last.to += 1;
    else runs.push({ from: index, to: index + 1 });
  }
  return runs;
}
