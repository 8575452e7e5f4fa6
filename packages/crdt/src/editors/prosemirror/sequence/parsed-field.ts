/** One `content()` field as it was last parsed, and its records. layout.ts keeps it up to date. */
import type { Schema } from 'prosemirror-model';
import type { ListField } from '../../../document/fields/list.ts';
import type { Field } from '../../../document/fields/schema.ts';
import type { Item } from '../../../document/state/contents.ts';
import type { State } from '../../../document/state/state.ts';
import { BlockIdentities } from './block-identities.ts';
import { type Entry, entryOf, type Line, NO_DATA } from './block-tree.ts';
import { type Address, FIRST, PARENT_KEY, recordsKey, registerOf } from './sequence.ts';

/** The fields that store one `content()` field. */
export interface ContentFields {
  readonly name: string;
  readonly tree: ListField;
  readonly records: ListField;
  /** The attributes of the top node. */
  readonly attrs: Field;
  /** The map in a record with the marks that edits have put on its block (block-marks.ts). */
  readonly markOverrides: Field;
  /** Says which types are text blocks, and which are the parts of a table. */
  readonly schema: Schema;
  /** The type of a block that has no record. */
  readonly textType: string;
}

const MAX_DEPTH = 200;

export class ParsedField {
  readonly state: State;
  /** The item that has the field: the document's root, a list item or a map entry. */
  readonly owner: Item;
  readonly fields: ContentFields;
  /** The address before all content. */
  readonly start: Address;
  root: Entry = entryOf(undefined, NO_DATA, undefined);
  /** The lines of all leaves, in the order in which they are shown. */
  lines: Line[] = [];
  /** The blocks by their identity, which is usually their record (block-identities.ts). */
  entries: Map<Item, Entry> = new Map();
  readonly identities: BlockIdentities = new BlockIdentities();
  /** The ids of the slots whose moves have no effect (pieces.ts). */
  voidSlots: ReadonlySet<unknown> = new Set();
  /** The tables that are not shown as they are stored, inner ones first. */
  rebuiltTables: readonly Entry[] = [];
  /** The records of the tables that a transaction is editing, which are shown as stored (table-writer.ts). */
  readonly editedTables: Set<Item> = new Set();
  /** Every item of the stored tree, with its parent item. */
  protected treeParents: ReadonlyMap<Item, Item | undefined> = new Map();

  constructor(state: State, owner: Item, fields: ContentFields) {
    this.state = state;
    this.owner = owner;
    this.fields = fields;
    this.start = { strand: { item: owner, key: `t${fields.name}` }, element: FIRST };
  }

  /**
   * Returns the record of the leaf whose `OPEN` is at an address. The event before `OPEN` created it.
   */
  recordOf({ strand, element }: Address): Item | undefined {
    if (element === FIRST) return strand.item;
    const { graph } = this.state.commits;
    return this.#record(graph.replicaOf(element), graph.sequenceOf(element) - 1);
  }

  /**
   * Returns the record of this field that an event created, if any. Other replicas may name any event.
   */
  #record(replica: number, sequence: number): Item | undefined {
    const isId = Number.isInteger(replica) && Number.isInteger(sequence) && sequence >= 0;
    const event = isId ? this.state.commits.graph.eventOf(replica, sequence) : -1;
    const item = event < 0 ? undefined : this.state.itemOf(event);
    if (item === undefined || item.id !== event) return undefined;
    const records = this.state.container(this.owner, recordsKey(this.fields));
    return this.treeParents.has(item) || (records && item.place?.list === records)
      ? item
      : undefined;
  }

  /**
   * Returns the records of a block's containers, outermost first. Concurrent edits can make those a
   * cycle, which is cut where it repeats.
   */
  ancestorsOf(record: Item, cache: Map<Item, readonly Item[]> = new Map()): readonly Item[] {
    const parent = this.#parentOf(record);
    if (parent === undefined) return [];
    let above = cache.get(parent);
    if (above === undefined) {
      const chain = new Set<Item>();
      let each: Item | undefined = parent;
      for (; each && !chain.has(each) && chain.size < MAX_DEPTH; each = this.#parentOf(each)) {
        chain.add(each);
      }
      cache.set(parent, (above = [...chain].reverse()));
    }
    return above;
  }

  #parentOf(record: Item): Item | undefined {
    const id = registerOf(this.state, record, PARENT_KEY);
    return typeof id === 'string' ? this.recordNamed(id) : this.treeParents.get(record);
  }

  /** Returns the record of this field that has an id, if any. */
  recordNamed(id: unknown): Item | undefined {
    if (typeof id !== 'string') return undefined;
    const [replica = -1, sequence = -1] = id.split('.').map(Number);
    return this.#record(replica, sequence);
  }
}
