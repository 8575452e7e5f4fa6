/**
 * The types of a parsed `content()` field, and functions that walk them.
 *
 * The field is stored as a sequence of characters (sequence.ts), from which layout.ts builds a tree
 * with one `Entry` for each block. A *leaf*, such as a paragraph, has a `Line`: its text, and the
 * *delimiter* characters before and after that text. A *container*, such as a quote, has children and
 * no characters. A block's *record* is the stored item with its type, its attributes and its parent's
 * record. An `Address` names one stored character.
 */
import type { Span } from '../../../document/fields/spans.ts';
import type { Item, Mark } from '../../../document/state/contents.ts';
import type { Plain } from '../../../encoding/plain.ts';
import type { Address, Run } from './sequence.ts';

export interface BlockData {
  readonly type: string;
  readonly attrs: { readonly [name: string]: Plain };
}

/** A block. A leaf has a `line`, a container has `children`, and a table's vacant cell has neither. */
export interface Entry {
  /** Unique to this block (block-identities.ts). Undefined only for the root. */
  identity: Item | undefined;
  /** Holds the type, attributes and parent. Concurrent edits may have deleted or shared it. */
  readonly record: Item | undefined;
  data: BlockData;
  parent: Entry | undefined;
  readonly children: Entry[];
  line: Line | undefined;
  /** Of a container that was once a blank leaf: the delimiters that remain. */
  delimiters: readonly Address[];
  /** Increases when the block or its children change. */
  revision: number;
  /** The child in which all changes have been since the block had the revision `editedSince`. */
  editedChild: Entry | undefined;
  editedSince: number;
  /** Of a table with keys. */
  grid: Grid | undefined;
}

/** How a table relates to the keys of its rows and columns (table-keys.ts). */
export interface Grid {
  /** The key of each row and column that is shown. Undefined if a writer without keys has added it. */
  readonly rows: readonly (string | undefined)[];
  readonly columns: readonly (string | undefined)[];
  /** Whether the stored place of each cell is the one at which it is shown. */
  readonly isExact: boolean;
  /** False only if no cell spans several rows. */
  readonly hasRowspans: boolean;
  /** Set unless the table is shown as it is stored. */
  readonly rebuilt?: Rebuilt;
}

/** How a rebuilt table differs from the stored one, which table-materializer.ts must know. */
export interface Rebuilt {
  /** The lines that are stored in the order in which they are shown. */
  readonly staying: ReadonlySet<Line>;
  /** Whether any shown line is not among those, or any hidden one is stored apart from the table. */
  readonly isDisplaced: boolean;
  /** The address after which the table is shown. */
  readonly start: Address;
  /** The delimiters and records of the lines that are not shown. */
  readonly leftovers: readonly Address[];
  readonly hiddenRecords: readonly Item[];
}

/** The characters of a leaf block. Concurrent edits may have deleted either delimiter. */
export interface Line {
  entry: Entry;
  readonly open: Address | undefined;
  close: Address | undefined;
  /**
   * Delimiters directly before the line that have no effect. An edit that removes the line erases them.
   */
  readonly strays: Address[];
  /** Where the text is stored. A join or a move can spread it over several places. */
  runs: Run[];
  /** The text with its formatting. */
  spans: Span[];
  /** The next block is inserted after this address. */
  after: Address;
  /** If the line was moved, the id of the character at which it is shown instead. */
  slot: Plain | undefined;
  /** Whether both delimiters exist, with exactly the line's text between them. */
  isContiguous: boolean;
  /** Of a contiguous line, the stored marks that touch it. layout-patcher.ts rereads it with these. */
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
  return {
    identity,
    record,
    data,
    parent,
    children: [],
    line: undefined,
    delimiters,
    revision: 0,
    editedChild: undefined,
    editedSince: 0,
    grid: undefined,
  };
}

/** Removes a mark that is no formatting, such as that of a move, from a new span. Returns its value. */
export function takeMark({ marks }: Span, name: string): Plain | undefined {
  const value = marks[name];
  if (value !== undefined) delete (marks as Record<string, Plain>)[name];
  return value;
}

/**
 * Returns the leftover delimiters of the containers around `line` that are stored after all the
 * children of their container. The parser ignores them only while they directly follow those children.
 * If a block were inserted in between, they would appear as a blank block, so the caller erases them.
 */
export function trailingDelimiters(line: Line): Address[] {
  return ancestryOf(line.entry).flatMap((entry) => {
    const [open] = entry.delimiters;
    // Delimiters that are stored before one of the children are among that child's strays.
    const isTrailing = open && !linesOf(entry).some(({ strays }) => strays.includes(open));
    return isTrailing ? entry.delimiters : [];
  });
}
