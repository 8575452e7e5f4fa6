/**
 * A state-based list CRDT using the Fugue tree, without the FugueMax refinement for more than two
 * writers. A run that one replica inserts, forward or backward, is not interleaved with others.
 *
 * Each item is the left or right child of a neighbour, and the list is the in-order traversal. A
 * deleted item leaves a permanent tombstone without its value.
 *
 * Cost: O(items ever inserted) per positional lookup, which suits lists of thousands. Use `Text`
 * for text.
 * Source: M. Weidner and M. Kleppmann, "The Art of the Fugue", 2023.
 */

import type { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { type Plain, readPlain, writePlain } from '../encoding/plain.ts';
import { malformed } from '../errors.ts';
import { type Crdt, type ReplicaId, readReplica } from './crdt.ts';
import { checkReplica, storedValue } from './validators.ts';

/** A node in the Fugue tree of an {@link orderedList}. */
export interface Item<Value extends Plain> {
  /** The replica that inserted the item. */
  readonly replica: ReplicaId;
  /** Distinguishes the items of one replica. The item's id is `replica.counter`. */
  readonly counter: number;
  /** The id of the parent item, or '' for the root. */
  readonly parent: string;
  /** Whether the item precedes or follows its parent. */
  readonly side: 'left' | 'right';
  /** Undefined in a tombstone. */
  readonly value: Value | undefined;
}

/** Items by id. */
type State<Value extends Plain> = Map<string, Item<Value>>;

interface ListMutators<Value extends Plain> {
  insert(state: State<Value>, replica: ReplicaId, position: number, value: Value): State<Value>;
  delete(state: State<Value>, replica: ReplicaId, position: number): State<Value>;
}

const idOf = ({ replica, counter }: { replica: number; counter: number }): string =>
  `${replica}.${counter}`;

/** Returns all items in list order, including tombstones. */
function inOrder<Value extends Plain>(state: State<Value>): Item<Value>[] {
  const children = new Map<string, Item<Value>[]>();
  for (const item of state.values()) {
    const key = `${item.parent}/${item.side}`;
    const siblings = children.get(key);
    if (siblings === undefined) children.set(key, [item]);
    else siblings.push(item);
  }
  for (const siblings of children.values()) {
    siblings.sort((a, b) => b.replica - a.replica || b.counter - a.counter);
  }
  // Traverse iteratively, because sequential insertions make the tree as deep as the list is long.
  const ordered: Item<Value>[] = [];
  const open = (id: string, side: string): Item<Value>[] => children.get(`${id}/${side}`) ?? [];
  const rest: { item: Item<Value>; opened: boolean }[] = [];
  const push = (items: readonly Item<Value>[]): void => {
    for (const item of items) rest.push({ item, opened: false });
  };
  push(open('', 'right'));
  for (let next = rest.pop(); next !== undefined; next = rest.pop()) {
    const { item, opened } = next;
    if (opened) {
      ordered.push(item);
      continue;
    }
    push(open(idOf(item), 'right'));
    rest.push({ item, opened: true });
    push(open(idOf(item), 'left'));
  }
  return ordered;
}

function absorb<Value extends Plain>(state: State<Value>, delta: State<Value>): void {
  for (const [id, item] of delta) {
    if (!state.has(id) || item.value === undefined) state.set(id, item);
  }
}

function inserted<Value extends Plain>(
  state: State<Value>,
  replica: ReplicaId,
  position: number,
  given: Value,
): State<Value> {
  checkReplica(replica);
  const value = storedValue(given);
  if (!(Number.isInteger(position) && position >= 0)) {
    throw new RangeError(`the list has no position ${String(position)}`);
  }
  const ordered = inOrder(state);
  let place = 0;
  for (let seen = 0; seen < position; place += 1) {
    const item = ordered[place];
    if (item === undefined) throw new RangeError(`the list has no position ${position}`);
    if (item.value !== undefined) seen += 1;
  }
  const left = ordered[place - 1];
  const next = ordered[place];
  let counter = 0;
  for (const item of ordered) {
    if (item.replica === replica) counter = Math.max(counter, item.counter + 1);
  }
  const leftId = left === undefined ? '' : idOf(left);
  // Become the left neighbour's right child or, if it has one, the next item's left child.
  const taken = ordered.some(({ parent, side }) => parent === leftId && side === 'right');
  const parent = taken && next !== undefined ? idOf(next) : leftId;
  const side = taken && next !== undefined ? 'left' : 'right';
  const item: Item<Value> = { replica, counter, parent, side, value };
  return new Map([[idOf(item), item]]);
}

function deleted<Value extends Plain>(state: State<Value>, position: number): State<Value> {
  const shown = inOrder(state).filter(({ value }) => value !== undefined);
  const item = shown[position];
  if (item === undefined) throw new RangeError(`the list has no position ${position}`);
  return new Map([[idOf(item), { ...item, value: undefined }]]);
}

/**
 * A list with the mutators `insert` and `delete`. Concurrent runs of insertions do not interleave.
 * A deletion leaves a permanent tombstone, and an edit costs O(items ever inserted), which suits
 * lists of thousands. Use {@link Text} for text.
 */
export function orderedList<Value extends Plain>(): Crdt<
  State<Value>,
  readonly Value[],
  ListMutators<Value>
> {
  return {
    tag: 14,
    initial: () => new Map(),
    value: (state) => inOrder(state).flatMap(({ value }) => (value === undefined ? [] : [value])),

    join(left, right) {
      const joined = new Map(left);
      absorb(joined, right);
      return joined;
    },
    absorb,

    mutators: {
      insert: (state, replica, position, value) => inserted(state, replica, position, value),
      delete: (state, _replica, position) => deleted(state, position),
    },

    write: writeItems,
    read: readItems,
  };
}

/** The flags of an encoded item. */
const HAS_VALUE = 1;
const IS_LEFT = 2;
const IS_ROOT = 4;

function writeItems<Value extends Plain>(writer: ByteWriter, state: State<Value>): void {
  const items = [...state.values()];
  items.sort((a, b) => a.replica - b.replica || a.counter - b.counter);

  writer.integer(items.length);
  for (const { replica, counter, parent, side, value } of items) {
    writer.integer(replica);
    writer.integer(counter);
    const place = (side === 'left' ? IS_LEFT : 0) + (parent === '' ? IS_ROOT : 0);
    writer.byte(place + (value === undefined ? 0 : HAS_VALUE));
    if (parent !== '') {
      const [above, nth] = parent.split('.').map(Number) as [number, number];
      writer.integer(above);
      writer.integer(nth);
    }
    if (value !== undefined) writePlain(writer, value);
  }
}

function readItems<Value extends Plain>(reader: ByteReader): State<Value> {
  const state: State<Value> = new Map();
  for (let rest = reader.atMost(reader.remaining, 'a length'); rest > 0; rest -= 1) {
    const replica = readReplica(reader);
    const counter = reader.integer();
    const flags = reader.atMost(7, 'a flag');
    const side = (flags & IS_LEFT) === 0 ? 'right' : 'left';
    const isRoot = (flags & IS_ROOT) !== 0;
    const parent = isRoot ? '' : idOf({ replica: readReplica(reader), counter: reader.integer() });
    const value = (flags & HAS_VALUE) === 0 ? undefined : (readPlain(reader) as Value);

    const item: Item<Value> = { replica, counter, parent, side, value };
    if (state.has(idOf(item))) throw malformed('duplicate item');
    state.set(idOf(item), item);
  }
  return state;
}
