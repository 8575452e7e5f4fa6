/** What a document is made of. Which of it is to be seen, and how, the schema says. */
import type { Key } from '../keys.ts';
import type { Plain } from '../plain.ts';

/** Something done, which may be taken back: of each kind the latest in force counts. */
export interface Revertible {
  readonly event: number;
  isActive: boolean;
}

/** One, or several in order: most lists never hold more than one, and an array takes its room. */
export type OneOrMany<Of> = Of | Of[];

export function all<Of extends object>(few: OneOrMany<Of> | undefined): readonly Of[] {
  if (few === undefined) return [];
  return Array.isArray(few) ? few : [few];
}

/** A value that a field was given, or a number added to it. */
export interface Write extends Revertible {
  readonly value: Plain;
  readonly isAddition: boolean;
  /** Of fields that keep what was written at once: the writes in whose place it came. */
  readonly replaced: readonly number[] | undefined;
}

/** An entry of a map or element of a set that came or went. */
export interface Entry extends Revertible {
  readonly exists: boolean;
  /** What it came after. Two who make one entry at once make the same. */
  readonly after: number;
  readonly item: Item | undefined;
}

/** Where an item was put. */
export interface Placement extends Revertible {
  readonly item: Item;
  readonly list: Container;
  /** The item would be inside of itself there (places.ts). */
  skipped: boolean;
}

/** One end of a mark: before or behind an element; without one, at that end of the text. */
export interface Gap {
  readonly element: number;
  readonly isBefore: boolean;
}

/** A mark that was put on part of a text; with the value null it was taken away. */
export interface Mark extends Revertible {
  readonly name: string;
  readonly value: Plain;
  readonly from: Gap;
  readonly to: Gap;
}

/** Whatever has fields: the document, an item of a list, an entry of a map. */
export class Item {
  /** The event that made it, as this copy has heard first. */
  readonly id: number;
  /** Of all that have made the same entry of a map the first: others are told of this one. */
  name: number;
  /** The map that it is an entry of, or the list that it was last shown in. */
  container: Container | undefined;
  /** Its key in the map. */
  readonly key: Key | undefined;
  /** Where it was ever put, in order; an entry of a map has none. */
  places: OneOrMany<Placement> | undefined;
  /** The one of these that counts (places.ts), and the one in which it is seen. */
  winner: Placement | undefined;
  place: Placement | undefined;
  /** Whether items were ever put into it. */
  isParent = false;
  /** How many edits in force remove it. */
  removals = 0;
  /** As what it was last read. */
  type: object | undefined;
  /** What it was then, and whether nothing in it has changed since. */
  value: unknown;
  isFresh = false;

  constructor(id: number, container: Container | undefined, key?: Key) {
    this.id = id;
    this.name = id;
    this.container = container;
    this.key = key;
  }
}

/** Those of all lists and texts; nothing is ever added. */
const NO_ENTRIES: Map<Key, OneOrMany<Entry>> = new Map();

/** A list, text, map or set. */
export class Container {
  readonly item: Item;
  readonly key: string;
  /**
   * Behind which its elements stand (elements.ts), and how many of them are seen. A map or set has
   * none: it is less than 0.
   */
  readonly head: number;
  length = 0;
  /** Of a text; and what it was read as with them, while that is the same. */
  marks: OneOrMany<Mark> | undefined;
  spans: unknown;
  /** Of a list, what is seen, while that is the same. */
  order: readonly Item[] | undefined;
  /** Of a map or set, what became of each key. */
  readonly entries: Map<Key, OneOrMany<Entry>>;
  value: unknown;
  isFresh = false;

  constructor(item: Item, key: string, head: number) {
    this.item = item;
    this.key = key;
    this.head = head;
    this.entries = head < 0 ? new Map() : NO_ENTRIES;
  }
}

/** Characters of one text whose events follow on each other. */
export class Characters {
  readonly event: number;
  readonly container: Container;
  text: string;

  constructor(event: number, container: Container, text: string) {
    this.event = event;
    this.container = container;
    this.text = text;
  }
}

/** The latest in force of what was done, which is in order. */
export function latest<Of extends Revertible>(done: OneOrMany<Of> | undefined): Of | undefined {
  if (Array.isArray(done)) return done.findLast(({ isActive }) => isActive);
  return done?.isActive ? done : undefined;
}
