/**
 * The draft of an array, as a piece table, so that no insertion or removal moves or copies items.
 *
 * Every item has a slot, which it keeps. An item of the base has its index there as its slot, and an
 * inserted item gets an unused one. Their order is kept in piece-table.ts.
 *
 * An array may have holes while the command runs, as after `length = 3` and before `fill(0)`.
 *
 * Invariant: the pieces of the base stay in ascending order, so the gaps between them are the patches.
 */
import { countWhile } from '@ds/internal';
import { DRAFT, Draft, draftOf, invalidKey, storedValue } from './draft.ts';
import { arrayIndex, arrayKeys } from './offset-array.ts';
import type { Patch } from './patches.ts';
import { PieceTable } from './piece-table.ts';

const HOLE = /* @__PURE__ */ Symbol('hole');
const MAX_LENGTH = 2 ** 32 - 1;

export class ArrayDraft extends Draft<readonly unknown[]> {
  /** Undefined until the first insertion or removal. */
  #table: PieceTable | undefined;
  /** The written items by slot. An inserted slot without an entry is a hole too. */
  #written: Map<number, unknown> | undefined;

  get length(): number {
    return (this.#table ?? this.base).length;
  }

  get(_: object, key: string | symbol): unknown {
    if (key === 'length') return this.length;
    const index = arrayIndex(key);
    if (index !== undefined) return this.#item(index);
    if (key === DRAFT) return this;
    return key === '__proto__'
      ? undefined
      : (METHODS.get(key) ?? Reflect.get(Array.prototype, key));
  }

  has(_: object, key: string | symbol): boolean {
    return this.owns(key) || (key !== '__proto__' && key in Array.prototype);
  }

  ownKeys(): string[] {
    return arrayKeys(this.length).filter((key) => key === 'length' || this.owns(key));
  }

  override getOwnPropertyDescriptor(
    target: object,
    key: string | symbol,
  ): PropertyDescriptor | undefined {
    if (key === 'length') return { value: this.length, writable: true };
    return super.getOwnPropertyDescriptor(target, key);
  }

  set(_: object, key: string | symbol, value: unknown): boolean {
    this.beforeWrite();
    if (key === 'length') {
      this.#resize(Number(value));
      return true;
    }
    const index = arrayIndex(key);
    if (index === undefined) throw invalidKey(key);
    if (index >= this.length) this.#resize(index + 1);
    this.#write(this.#slotAt(index), value);
    return true;
  }

  deleteProperty(_: object, key: string | symbol): boolean {
    this.beforeWrite();
    const index = arrayIndex(key);
    if (index === undefined) throw invalidKey(key);
    if (index < this.length) this.#write(this.#slotAt(index), HOLE);
    return true;
  }

  /** As `Array.prototype.splice`. */
  splice(from: unknown, howMany: unknown, items: readonly unknown[]): unknown[] {
    this.beforeWrite();
    const { length } = this;
    const at = Math.trunc(Number(from)) || 0;
    const start = at < 0 ? Math.max(length + at, 0) : Math.min(at, length);
    const count = Math.min(Math.max(Math.trunc(Number(howMany)) || 0, 0), length - start);
    const removed: unknown[] = [];
    for (let i = 0; i < count; i += 1) removed.push(this.#item(start + i));
    const slot = this.#replace(start, count, items.length);
    for (let i = 0; i < items.length; i += 1) this.#write(slot + i, items[i]);
    return removed;
  }

  /**
   * As `Array.prototype.sort`, but leaves as many items in place as it can, so that only the others
   * are in the patches. Returns false, and does nothing, in a case that needs the built-in method.
   */
  sort(compare: unknown = byText): boolean {
    const items = Array.from({ length: this.length }, (_, index) => this.#item(index));
    if (typeof compare !== 'function' || items.length < 2 || items.includes(undefined)) {
      return false;
    }
    const order = [...items.keys()].sort((a, b) => compare(items[a], items[b]));
    this.beforeWrite();
    /** The next position in `order`, and the next of the old indexes. */
    let position = 0;
    let index = 0;
    for (const kept of [...longestAscending(order), order.length]) {
      const moved = order.slice(position, kept).map((from) => items[from]);
      const end = order[kept] ?? items.length;
      if (moved.length > 0 || end > index) this.splice(position, end - index, moved);
      position = kept + 1;
      index = end + 1;
    }
    return true;
  }

  addPatches(patches: Patch[], store: typeof storedValue = storedValue): void {
    const { base } = this;
    const path = this.path();
    const replaced = [...(this.#written ?? [])]
      .filter(([slot, value]) => slot < base.length && !this.isSame(base[slot], value))
      .map(([slot]) => slot)
      .sort((a, b) => b - a);
    const splices: Patch[] = [];
    /** The base's items before this index are kept, or are covered by a splice. */
    let done = 0;
    let index = 0;
    let items: unknown[] = [];
    const insert = (slot: number): void => {
      const value = this.#valueOf(slot);
      if (value === HOLE) {
        throw new TypeError(`an array of the state must have no holes, got one at ${index}`);
      }
      items.push(store(index++, value));
    };
    const keep = (start: number, end: number): void => {
      if (start > done || items.length > 0) splices.push([path, done, start - done, items]);
      items = [];
      done = end;
      index += end - start;
    };
    for (const { slot, length } of this.#table?.pieces ?? [{ slot: 0, length: base.length }]) {
      const end = slot + length;
      if (slot > base.length) {
        for (let at = slot; at < end; at += 1) insert(at);
        continue;
      }
      let start = slot;
      while (replaced.length > 0 && replaced.at(-1)! < end) {
        const at = replaced.pop()!;
        if (at < slot) continue;
        if (start < at) keep(start, at);
        insert(at);
        start = at + 1;
      }
      if (start < end) keep(start, end);
    }
    keep(base.length, base.length);
    // Last to first, so that each splice's indexes are still those of the base.
    for (const splice of splices.reverse()) patches.push(splice);
  }

  discardWrites(): void {
    this.#table = this.#written = undefined;
  }

  protected owns(key: string | symbol): boolean {
    const index = arrayIndex(key);
    if (index === undefined || index >= this.length) return false;
    return this.#valueOf(this.#slotAt(index)) !== HOLE;
  }

  #item(index: number): unknown {
    const value = index < this.length ? this.#valueOf(this.#slotAt(index)) : HOLE;
    return value === HOLE ? undefined : value;
  }

  #valueOf(slot: number): unknown {
    if (this.#written?.has(slot)) return this.#written.get(slot);
    return slot < this.base.length ? this.scope.view(this.base[slot], this, slot) : HOLE;
  }

  #write(slot: number, value: unknown): void {
    this.scope.adopt(value);
    (this.#written ??= new Map()).set(slot, value);
  }

  /** `index` must be less than the length. */
  #slotAt(index: number): number {
    return this.#table?.slotAt(index) ?? index;
  }

  #resize(length: number): void {
    if (!Number.isInteger(length) || length < 0 || length > MAX_LENGTH) {
      throw new RangeError(`an array's length must be an integer below 2^32, got ${length}`);
    }
    const start = Math.min(length, this.length);
    this.#replace(start, this.length - start, length - start);
  }

  #replace(start: number, count: number, added: number): number {
    return (this.#table ??= new PieceTable(this.base.length)).replace(start, count, added);
  }
}

function byText(a: unknown, b: unknown): number {
  const one = `${a}`;
  const other = `${b}`;
  return one < other ? -1 : one > other ? 1 : 0;
}

/** The positions of a longest ascending subsequence, by patience sorting. */
function longestAscending(values: readonly number[]): number[] {
  /** For each length, the position of the least value that ends a subsequence of that length. */
  const ends: number[] = [];
  const previous = values.map((value, position) => {
    const length = countWhile(ends, (end) => values[end]! < value);
    ends[length] = position;
    return ends[length - 1];
  });
  const positions: number[] = [];
  for (let at = ends.at(-1); at !== undefined; at = previous[at]) positions.push(at);
  return positions.reverse();
}

/** These make few splices, where the built-in methods would write every item that they move. */
const METHODS: ReadonlyMap<string | symbol, unknown> = /* @__PURE__ */ new Map([
  /* @__PURE__ */ method('shift', (draft) => draft.splice(0, 1, [])[0]),
  /* @__PURE__ */ method('unshift', (draft, items) => {
    draft.splice(0, 0, items);
    return draft.length;
  }),
  /* @__PURE__ */ method('splice', (draft, args) =>
    draft.splice(args[0], args.length === 1 ? draft.length : args[1], args.slice(2)),
  ),
  /* @__PURE__ */ method('sort', (draft, args, proxy) =>
    draft.sort(args[0]) ? proxy : Reflect.apply(Array.prototype.sort, proxy, args),
  ),
]);

function method(
  name: 'shift' | 'unshift' | 'splice' | 'sort',
  call: (draft: ArrayDraft, args: unknown[], proxy: unknown) => unknown,
): [name: string, method: unknown] {
  return [
    name,
    function (this: unknown, ...args: unknown[]): unknown {
      const draft = draftOf(this);
      if (draft instanceof ArrayDraft) return call(draft, args, this);
      return Reflect.apply(Array.prototype[name], this, args);
    },
  ];
}
