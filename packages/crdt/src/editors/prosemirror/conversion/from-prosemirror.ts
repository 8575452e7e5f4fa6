/**
 * Writes an editor's change to its `content()` field, as the fewest edits, so that concurrent edits of
 * the rest still apply.
 *
 * The field stores each leaf block as a *line*: its text between the *delimiters* `OPEN` and `CLOSE`. A
 * block's *record* is an item with its type, attributes and parent (sequence.ts). `Shown` is the field
 * as last rendered, which links each editor node to its stored block, or *entry*.
 *
 * Typing or formatting within one block takes a fast path. Any other change goes to `BlockWriter`. It
 * lists the old and new blocks as *tokens*, one for each character and delimiter. token-matching.ts
 * then pairs the tokens and blocks that both documents have as *twins*. The writer inserts the new
 * tokens without a twin, erases the old ones without, and updates the records and marks that differ.
 * table-writer.ts adds the keys of the tables that the change has touched.
 *
 * Cost: linear in the blocks that a change spans, and in the number of their ancestors' children.
 * `BlockWriter` also takes one parse of the field, except for Enter.
 */
import type { Node } from 'prosemirror-model';
import type { Transaction } from 'prosemirror-state';
import type { MapDraft } from '../../../document/fields/map.ts';
import type { Item } from '../../../document/state/contents.ts';
import type { Plain } from '../../../encoding/plain.ts';
import { writeBlockMarks } from '../sequence/block-marks.ts';
import { ancestryOf, type Entry, type Line, trailingDelimiters } from '../sequence/block-tree.ts';
import type { Values } from '../sequence/separate-values.ts';
import { type Address, BLOCK_MARKS, CLOSE, isEqual, OPEN } from '../sequence/sequence.ts';
import type { SequenceWriter } from '../writing/sequence-writer.ts';
import { TableWriter } from '../writing/table-writer.ts';
import {
  type ChangedBlocks,
  changedBlocks,
  type FlatBlock,
  type Retained,
  retainedBy,
  type Token,
} from './changed-blocks.ts';
import { charactersOf, givenAttributes, writeMarks } from './inline-content.ts';
import { isSameNode } from './shared-nodes.ts';
import { storableNode } from './storable-attributes.ts';
import { adopt, type Shown } from './to-prosemirror.ts';
import { match } from './token-matching.ts';
import { UnknownNodeError, unknownTypeIn, unknownTypeOf } from './unknown-nodes.ts';

/** An editor must keep the nodes that its schema lacks. An import replaces them like all others. */
type Source = 'editor' | 'import';

type Pass = 'first' | 'adjusting';

/**
 * Makes the field show `edited`. Returns its new rendering, and whether that equals `edited`.
 * @param render renders the field as it is now
 * @param changes the transactions that led to `edited`, if known
 * @throws {UnknownNodeError} before it writes, if an editor's edit reaches a node that it does not know.
 */
export function writeDocument(
  writer: SequenceWriter,
  render: () => Shown,
  edited: Node,
  changes: readonly Transaction[],
  source: Source = 'editor',
): { readonly root: Shown; readonly isEqual: boolean } {
  let root = render();
  const doc = storableNode(edited, root.node);
  const writeBlocks = (pass: Pass, retained: readonly Retained[]): void => {
    while (new BlockWriter(writer, pass, source).write(root, doc, retained) === 'outdated') {
      // A move is known by the nodes that it reuses, so the new rendering must have the same ones.
      const before = root.node;
      root = render();
      if (isSameNode(root.node, before)) adopt(root, before);
    }
    TableWriter.of(writer).finish();
  };

  // The transactions say what was kept only if they start from the document that the field shows.
  const steps = changes[0] && root.node.eq(changes[0].before) ? changes : [];
  const only = steps.length === 1 ? steps[0] : undefined;
  const isWritten =
    only && (writeTyping(writer, root, doc, only) || writeFormatting(writer, root, doc, only));
  if (!isWritten) writeBlocks('first', retainedBy(steps));
  root = render();
  if (isSameNode(root.node, doc)) return { root, isEqual: doc === edited };

  // Concurrent edits can leave stored blocks that the editor's schema forbids, such as a second title.
  // The renderer shows those as something else, such as a paragraph, and the first pass took that for
  // what is stored. If the user has now deleted the first title, that paragraph turns back into one. So
  // a second, *adjusting* pass compares with the stored blocks, and stores what the user sees.
  writeBlocks('adjusting', []);
  root = render();
  return { root, isEqual: doc === edited && root.node.eq(doc) };
}

/** Returns the rendered blocks that enclose a position, starting with the root. */
export function pathAt(root: Shown, position: number): Shown[] {
  const $at = root.node.resolve(position);
  const path = [root];
  for (let depth = 0; depth < Math.max(1, $at.depth); depth += 1) {
    const child = path[depth]?.children[$at.index(depth)];
    if (child) path.push(child);
  }
  return path;
}

/** The fast path for one insertion or deletion within a text block. Returns whether it applied. */
function writeTyping(
  writer: SequenceWriter,
  shown: Shown,
  doc: Node,
  change: Transaction,
): boolean {
  const ranges: number[] = [];
  change.mapping.maps[0]?.forEach((from, to, _, end) => void ranges.push(from, to, end));
  // The step has replaced [`from`, `to`) with content that now ends at `end`.
  const [from = 0, to = 0, end = 0] = ranges;
  const isReplacement = to > from && end > from;
  if (change.steps.length !== 1 || ranges.length !== 3 || isReplacement) return false;

  const line = lineAround(shown, from, to);
  const $now = doc.resolve(from);
  if (!line?.entry.record || end > $now.end()) return false;

  const offset = $now.parentOffset;
  const text = charactersOf($now.parent.content.cut(offset, offset + end - from));
  writer.replaceText(line, offset, offset + to - from, text);
  writer.layout.updateLine(line);
  const updated = writer.layout.entries.get(line.entry.record)?.line;
  if (updated && text !== '') writeMarks(writer, updated, $now.parent);
  return true;
}

/** The fast path for marks that are added or removed within one text block. */
function writeFormatting(
  writer: SequenceWriter,
  shown: Shown,
  doc: Node,
  change: Transaction,
): boolean {
  let from = doc.content.size;
  let to = 0;
  for (const step of change.steps) {
    // The classes of steps belong to prosemirror-transform, which is not a peer dependency.
    const { jsonID, ...range } = step as unknown as { jsonID: string; from: number; to: number };
    if (jsonID !== 'addMark' && jsonID !== 'removeMark') return false;
    from = Math.min(from, range.from);
    to = Math.max(to, range.to);
  }

  const line = lineAround(shown, from, to);
  if (line === undefined) return false;
  writeMarks(writer, line, doc.resolve(from).parent);
  return true;
}

/** Returns the line of the text block that holds a range, unless that block has no record yet. */
function lineAround(shown: Shown, from: number, to: number): Line | undefined {
  const $from = shown.node.resolve(from);
  if (!$from.parent.isTextblock || to > $from.end()) return undefined;
  const path = pathAt(shown, from);
  const leaf = path.at(-1);
  // A rebuilt table may show a row only for this line's text. It must not vanish while the user edits it.
  const isInRebuiltTable = path.some(({ entry }) => entry?.grid?.rebuilt);
  if (isInRebuiltTable && !leaf?.entry?.line?.isContiguous) return undefined;
  if (leaf?.node !== $from.parent || !leaf.entry?.record) return undefined;
  // `BlockWriter` refuses the edit of an unknown node.
  return unknownTypeOf(leaf.node.type.schema, leaf.entry) ? undefined : leaf.entry.line;
}

/** Makes one pass over the changed blocks. */
class BlockWriter {
  readonly #writer: SequenceWriter;
  readonly #source: Source;
  /** Whether blocks are compared with their stored form instead of their rendered form. */
  readonly #isAdjusting: boolean;
  /** Where the old tokens are stored. */
  readonly #addresses: Map<Token, Address | undefined> = new Map();
  /** The records of the new blocks. */
  readonly #records: Map<FlatBlock, Item> = new Map();
  /** The characters to erase. That comes after the insertions, which use them as positions. */
  readonly #erased: Address[] = [];

  constructor(writer: SequenceWriter, pass: Pass, source: Source) {
    this.#writer = writer;
    this.#source = source;
    this.#isAdjusting = pass === 'adjusting';
  }

  /** Writes none of the change if it has first had to store a table anew, so that `shown` is outdated. */
  write(shown: Shown, doc: Node, retained: readonly Retained[]): 'done' | 'outdated' {
    const writer = this.#writer;
    const { layout, transaction } = writer;

    const changed = changedBlocks(shown, doc, retained);
    const unknown = this.#source === 'editor' && unknownTypeIn(doc.type.schema, changed);
    // The first pass has stored the user's edit, so the adjusting one can simply be left out.
    if (unknown && this.#isAdjusting) return 'done';
    if (unknown) throw new UnknownNodeError(unknown);

    const { old, now, previous: lineBefore } = changed;
    if (this.#prepareTables(changed)) return 'outdated';
    match(old, now, retained);

    if (!shown.node.sameMarkup(doc)) {
      const attrs = layout.fields.attrs.draft(transaction, layout.owner) as MapDraft<Plain, Plain>;
      writeAttributes(attrs, givenAttributes(shown.node), givenAttributes(doc));
    }

    for (const block of old) {
      this.#locate(block);
      this.#dissolve(block);
    }

    const deleted = old.filter(
      ({ tokens }) => tokens.length > 0 && !tokens.some(({ twin }) => twin),
    );
    writer.markDeleted(
      deleted.flatMap((block) => block.shown?.entry?.line ?? []),
      lineBefore,
    );

    // A container before the change may have leftover delimiters after its last child. A line that is
    // inserted in between makes them appear as a blank block. After the first pass, the adjusting pass
    // removes that block. No pass follows the adjusting one, so it must erase them beforehand.
    if (this.#isAdjusting && lineBefore) this.#erased.push(...trailingDelimiters(lineBefore));
    this.#insert(now, lineBefore?.after ?? layout.start);
    this.#erase(old);
    for (const block of now) this.#describe(block);

    // Marks are written by their offsets in a line, so they need the layout after the edits above.
    const texts = now.filter(({ node, twin, tokens }) => {
      return node.isTextblock && (node !== twin?.node || tokens.some((each) => !each.twin));
    });
    const { entries } = layout.update();
    for (const block of texts) {
      const line = entries.get(this.#records.get(block) as Item)?.line;
      if (line) writeMarks(writer, line, block.node);
    }
    return 'done';
  }

  /** Begins the edit of the tables in and around the change. Returns whether that took a parse. */
  #prepareTables({ old, around }: ChangedBlocks): boolean {
    const entries = [around, ...old].map((block) => block?.shown?.entry);
    const blocks = new Set(entries.flatMap((entry) => (entry ? ancestryOf(entry) : [])));

    const isPadded = (table: Entry): boolean => {
      let block = old.find(({ shown }) => shown?.entry === table) ?? around;
      while (block && block.shown?.entry !== table) block = block.parent;
      const cells = block?.shown?.children.flatMap((row) => row.children) ?? [];
      return cells.some(({ entry }) => entry === undefined);
    };
    return TableWriter.of(this.#writer).prepare(blocks, isPadded);
  }

  /**
   * A concurrent insertion may have split a container into two blocks with one record. The second gets
   * a new record, or the two would merge once they meet.
   */
  #recordKeptBy({ twin }: FlatBlock): Item | undefined {
    const { record, identity } = twin?.shown?.entry ?? {};
    // The parts of a table have their keys in their records.
    const canKeep = !this.#isAdjusting || twin?.node.type.spec.tableRole !== undefined;
    return canKeep && record === identity ? record : undefined;
  }

  /** Finds the addresses of an old block's tokens. A block that the renderer made up has none. */
  #locate({ shown, tokens }: FlatBlock): void {
    const line = shown?.entry?.line;
    if (line === undefined) return;

    // An `OPEN` whose record is gone is useless, so `#insert` writes a new one with a new record.
    const open = line.entry.record && line.open;
    if (tokens.length === 0 || !open) this.#erased.push(...line.strays, ...defined(line.open));
    if (tokens.length === 0) {
      // An empty container is stored as a blank line, and shown with the children that the schema
      // requires. Those children are now written, and take the place of the line.
      this.#erased.push(...defined(line.close));
      return;
    }
    const addresses = [open, ...this.#writer.charactersOf(line), line.close];
    for (const [nth, token] of tokens.entries()) this.#addresses.set(token, addresses[nth]);
  }

  /**
   * A container that was once a blank leaf still has delimiters. Once the container loses its
   * children, they would appear as a blank block. So this erases them if the old block is going away.
   * It does the same for the containers around it that the renderer has left out.
   */
  #dissolve({ shown, twin, parent }: FlatBlock): void {
    const entry = shown?.entry;
    if (entry && (!twin || this.#isAdjusting)) this.#erased.push(...entry.delimiters);
    for (let each = entry?.parent; each && each !== parent?.shown?.entry; each = each.parent) {
      this.#erased.push(...each.delimiters);
    }
  }

  /** Inserts the new tokens, moves the moved blocks, and finds or creates each block's record. */
  #insert(now: readonly FlatBlock[], start: Address): void {
    const writer = this.#writer;
    let after = start;
    for (const block of now) {
      const { tokens, twin } = block;

      // A container has a record, but no characters.
      if (tokens.length === 0) {
        this.#records.set(block, this.#recordKeptBy(block) ?? writer.createRecord());
        continue;
      }

      const addresses = tokens.map(({ twin: old }) => old && this.#addresses.get(old));
      if (addresses[0] === undefined) {
        const made = writer.open(after);
        this.#records.set(block, made.record);
        after = made.open;
      } else this.#records.set(block, twin?.shown?.entry?.record as Item);

      // A copy would repeat the text if two users moved it, so a line moves even if it lacks a delimiter.
      if (block.isMoved) {
        after = writer.move(addresses.flatMap(defined), after);
        if (addresses.at(-1) === undefined) after = writer.insert(after, CLOSE);
        continue;
      }

      // Collect new characters up to the next retained one, and insert them as one operation.
      let text = '';
      for (const [nth, { character, twin: old }] of tokens.entries()) {
        const address = addresses[nth];
        if (address) {
          writer.insert(after, text);
          text = '';
          const line = old?.block.shown?.entry?.line as Line;
          // If the line was moved, the next block goes after its destination, and not after its `CLOSE`.
          after = character === CLOSE ? line.after : address;
        } else if (character !== OPEN) text += character;
      }
      after = writer.insert(after, text);
    }
  }

  /** Erases the old tokens that have no twin, and removes the records of deleted leaves. */
  #erase(old: readonly FlatBlock[]): void {
    for (const { tokens, twin, shown, isMoved } of old) {
      const { line, record } = shown?.entry ?? {};
      if (line === undefined || tokens.length === 0) continue;
      if (record && (!twin || isMoved)) this.#erased.push(...line.strays);
      if (!twin) this.#writer.removeRecord(record);
      for (const token of tokens) {
        if (!token.twin) this.#erased.push(...defined(this.#addresses.get(token)));
      }
    }
    this.#writer.erase(this.#erased);
  }

  /** Writes the type, attributes and parent of a block, where they changed. */
  #describe(block: FlatBlock): void {
    const writer = this.#writer;
    const { node, twin } = block;
    const record = this.#records.get(block) as Item;
    if (node.type.spec.tableRole === 'table') TableWriter.of(writer).add(record);

    // A new record is blank, so the old block counts only if its record was kept.
    const entry = twin?.shown?.entry?.record === record ? twin.shown.entry : undefined;
    const old = entry && twin?.node;
    const oldType = this.#isAdjusting ? entry?.data.type : old?.type.name;
    if (oldType !== node.type.name) writer.draftOf(record).type = node.type.name;
    if (old === undefined) writeAttributes(writer.draftOf(record).attrs, {}, givenAttributes(node));
    else if (!old.sameMarkup(node)) {
      const { [BLOCK_MARKS]: oldMarks, ...oldAttrs } = givenAttributes(old);
      const { [BLOCK_MARKS]: newMarks, ...newAttrs } = givenAttributes(node);
      writeAttributes(writer.draftOf(record).attrs, oldAttrs, newAttrs);
      if (!isEqual(oldMarks, newMarks)) writeBlockMarks(writer, record, oldMarks, newMarks);
    }

    const parent = this.#parentRecordOf(block);
    const isInPlace = entry && this.#keepsParent(block);
    if (!isInPlace && entry?.parent?.record !== parent) writer.setParent(record, parent);
  }

  /** A container around the whole change is not among the written blocks, and keeps its record. */
  #parentRecordOf({ parent }: FlatBlock): Item | undefined {
    return parent && (this.#records.get(parent) ?? parent.twin?.shown?.entry?.record);
  }

  /** Whether the editor shows a block in the same container as before, which has kept its record. */
  #keepsParent(block: FlatBlock): boolean {
    const { twin, parent } = block;
    if (this.#isAdjusting || twin === undefined || twin.parent !== parent?.twin) return false;
    return (
      parent === undefined || twin.parent?.shown?.entry?.record === this.#parentRecordOf(block)
    );
  }
}

function writeAttributes(draft: MapDraft<Plain, Plain>, oldAttrs: Values, newAttrs: Values): void {
  for (const name of Object.keys(oldAttrs)) if (!(name in newAttrs)) draft.delete(name);
  for (const [name, value] of Object.entries(newAttrs)) {
    if (!isEqual(oldAttrs[name], value)) draft.set(name, value);
  }
}

function defined(address: Address | undefined): Address[] {
  return address ? [address] : [];
}
