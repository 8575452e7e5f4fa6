/** The blocks of a `content()` field, as layout.ts reads them from the sequence. */

import type { Span } from '../../document/fields/spans.ts';
import type { Item, Mark } from '../../document/state/contents.ts';
import type { Plain } from '../../encoding/plain.ts';
import { type Address, MOVE_MARK, type Run } from './sequence.ts';

export interface BlockData {
  readonly type: string;
  readonly attrs: { readonly [name: string]: Plain };
}

/** A block. A leaf has a `line`, and a container has `children`. */
export interface Entry {
  /** Unique to this block (block-identities.ts). Undefined only for the root. */
  readonly identity: Item | undefined;
  /** Holds the type, attributes and parent. Concurrent edits may have deleted or shared it. */
  readonly record: Item | undefined;
  readonly data: BlockData;
  readonly parent: Entry | undefined;
  readonly children: Entry[];
  line: Line | undefined;
  /** Of a container that was once a leaf, as those of drafts were: the delimiters that it had. */
  delimiters: readonly Address[];
  /** Increases when the block's text or children change. */
  revision: number;
}

/** The characters of a leaf block. Concurrent edits may have deleted either delimiter. */
export interface Line {
  readonly entry: Entry;
  readonly open: Address | undefined;
  close: Address | undefined;
  /** Delimiters before the line that have no effect. */
  readonly strays: Address[];
  runs: Run[];
  spans: Span[];
  /** The next block is inserted after this address. */
  after: Address;
  /** The slot that the line was moved to. */
  readonly slot: Plain | undefined;
  /** Whether both delimiters exist, with exactly the line's text between them. */
  isContiguous: boolean;
  /** Of a contiguous line, the marks that may cover it, or characters directly before it. */
  marks: Mark[];
}

export const NO_DATA: BlockData = Object.freeze({ type: '', attrs: Object.freeze({}) });

/** Returns the lines of a block and its descendants. */
export function linesOf({ line, children }: Entry): Line[] {
  return line ? [line] : children.flatMap(linesOf);
}

/** Returns a block and its descendants, in document order. */
export function descendantsOf(entry: Entry): Entry[] {
  return [entry, ...entry.children.flatMap(descendantsOf)];
}

/** Returns a block and the blocks around it, up to the root. */
export function ancestryOf(entry: Entry): Entry[] {
  return entry.parent ? [entry, ...ancestryOf(entry.parent)] : [entry];
}

const NO_DELIMITERS: readonly Address[] = [];

export function entryOf(
  record: Item | undefined,
  data: BlockData,
  parent: Entry | undefined,
  identity: Item | undefined = record,
): Entry {
  const delimiters = NO_DELIMITERS;
  return { identity, record, data, parent, children: [], line: undefined, delimiters, revision: 0 };
}

/** Removes the move mark from a new span, and returns its value. */
export function takeSlot({ marks }: Span): Plain | undefined {
  const slot = marks[MOVE_MARK];
  if (slot !== undefined) delete (marks as Record<string, Plain>)[MOVE_MARK];
  return slot;
}

/**
 * The delimiters that follow the last child of a container around `line`. They would become a blank
 * block if a line were put before them. Those that precede a line are among its strays instead.
 */
export function trailingDelimiters(line: Line): Address[] {
  return ancestryOf(line.entry).flatMap((entry) => {
    const [open] = entry.delimiters;
    const isTrailing = open && !linesOf(entry).some(({ strays }) => strays.includes(open));
    return isTrailing ? entry.delimiters : [];
  });
}
