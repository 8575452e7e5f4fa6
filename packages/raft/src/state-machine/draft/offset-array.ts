/**
 * Splices the arrays of a state, with a removal at the front in amortized constant time.
 *
 * V8 moves every item when one is removed from the front of a long array, so a queue would slow down
 * as it grows. Such an array is replaced by a proxy that hides the removed items behind an offset.
 * Once they outnumber the others, they are dropped together, and the array itself is put back.
 */

/** Moving this many items costs about as much as a patch does anyway. */
const MAX_MOVED_ITEMS = 1_024;
/** Bounds the arguments of one call, because a member's stack must not decide whether a patch applies. */
const MAX_SPREAD_ITEMS = 4_096;

const HANDLER = /* @__PURE__ */ Symbol('offset array');

/** Returns the index that a property key stands for, if it is one. */
export function arrayIndex(key: string | symbol): number | undefined {
  if (typeof key !== 'string') return undefined;
  const index = Number(key) >>> 0;
  return String(index) === key ? index : undefined;
}

/** Returns the own keys of an array without holes. */
export function arrayKeys(length: number): string[] {
  return [...Array.from({ length }, (_, index) => String(index)), 'length'];
}

/** Returns a shallow copy. Through the proxy of a queue, that would take a trap for each item. */
export function copyArray(array: readonly unknown[]): unknown[] {
  return (array as { [HANDLER]?: OffsetArray })[HANDLER]?.copy() ?? array.slice();
}

/** Splices `array`, and returns the array that must take its place in the state. */
export function spliceWithOffset(
  array: unknown[],
  start: number,
  count: number,
  items: readonly unknown[],
): unknown[] {
  let handler = (array as { [HANDLER]?: OffsetArray })[HANDLER];
  if (start === 0 && count > items.length && array.length > MAX_MOVED_ITEMS) {
    handler ??= new OffsetArray(array);
  }
  if (handler !== undefined) return handler.splice(start, count, items);
  spliceInPlace(array, start, count, items);
  return array;
}

export function spliceInPlace(
  array: unknown[],
  start: number,
  count: number,
  items: readonly unknown[],
): void {
  if (items.length <= MAX_SPREAD_ITEMS) {
    array.splice(start, count, ...items);
    return;
  }
  const tail = array.slice(start + count);
  array.length = start;
  for (const item of items) array.push(item);
  for (const item of tail) array.push(item);
}

class OffsetArray implements ProxyHandler<unknown[]> {
  readonly #items: unknown[];
  readonly #proxy: unknown[];
  #offset = 0;

  constructor(items: unknown[]) {
    this.#items = items;
    this.#proxy = new Proxy(items, this);
  }

  splice(start: number, count: number, added: readonly unknown[]): unknown[] {
    const items = this.#items;
    const offset = this.#offset + count - added.length;
    if (start === 0 && offset >= 0) {
      // The removed items must not stay in memory.
      for (let at = this.#offset; at < offset; at += 1) items[at] = 0;
      for (let i = 0; i < added.length; i += 1) items[offset + i] = added[i];
      this.#offset = offset;
    } else {
      spliceInPlace(items, this.#offset + start, count, added);
    }
    if (this.#offset * 2 < items.length) return this.#proxy;
    items.splice(0, this.#offset);
    this.#offset = 0;
    return items;
  }

  copy(): unknown[] {
    return this.#items.slice(this.#offset);
  }

  get(items: unknown[], key: string | symbol): unknown {
    if (key === 'length') return items.length - this.#offset;
    if (key === HANDLER) return this;
    // Spares a snapshot one trap for each item.
    if (key === 'toJSON') return () => this.copy();
    return Reflect.get(items, this.#shifted(key));
  }

  set(items: unknown[], key: string | symbol, value: unknown): boolean {
    return arrayIndex(key) !== undefined && Reflect.set(items, this.#shifted(key), value);
  }

  has(items: unknown[], key: string | symbol): boolean {
    return this.#shifted(key) in items;
  }

  ownKeys(items: unknown[]): string[] {
    return arrayKeys(items.length - this.#offset);
  }

  getOwnPropertyDescriptor(items: unknown[], key: string | symbol): PropertyDescriptor | undefined {
    if (key === 'length') return { value: items.length - this.#offset, writable: true };
    return Reflect.getOwnPropertyDescriptor(items, this.#shifted(key));
  }

  #shifted(key: string | symbol): PropertyKey {
    const index = arrayIndex(key);
    return index === undefined ? key : index + this.#offset;
  }
}
