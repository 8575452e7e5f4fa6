/**
 * The dot stores DotSet (dots) and DotFun (dots with values). Dots are (replica, counter) pairs in
 * a flat array, which rarely has more than one.
 */
import type { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { malformed } from '../errors.ts';
import type { StoreType } from './causal.ts';
import { inOrder, MAX_COUNTER } from './causal-context.ts';
import { readReplica } from './crdt.ts';

/** A flat array of (replica, counter) pairs. */
export type Dots = number[];

/** A dot store with one value per dot. */
export interface ValuedDots<Value> {
  /** The dots, in the order of `values`. */
  readonly dots: Dots;
  /** The value of each dot. */
  readonly values: Value[];
}

function hasDot(dots: Dots, replica: number, counter: number): boolean {
  for (let at = 0; at < dots.length; at += 2) {
    if (dots[at] === replica && dots[at + 1] === counter) return true;
  }
  return false;
}

function eachDot(dots: Dots, visit: (replica: number, counter: number) => void): void {
  for (let at = 0; at < dots.length; at += 2) visit(dots[at] as number, dots[at + 1] as number);
}

/**
 * Writes each dot as twice its counter, plus 1 if another follows, then its replica and the output
 * of `write`. An empty store is a single 0.
 */
function writeDots(writer: ByteWriter, dots: Dots, write?: (index: number) => void): void {
  if (dots.length === 0) writer.byte(0);
  let rest = dots.length;
  for (const at of inOrder(dots)) {
    rest -= 2;
    writer.integer(2 * (dots[at + 1] as number) + (rest > 0 ? 1 : 0));
    writer.integer(dots[at] as number);
    write?.(at / 2);
  }
}

function readDots(reader: ByteReader, read?: () => void): Dots {
  const dots: Dots = [];
  for (let more = true; more;) {
    const head = reader.atMost(2 * MAX_COUNTER + 1, 'a counter');
    if (head === 0 && dots.length === 0) break;
    more = head % 2 === 1;
    const counter = Math.floor(head / 2);
    const replica = readReplica(reader);
    const before = dots.at(-2) ?? -1;
    const isOlder = replica === before && counter <= (dots.at(-1) as number);
    if (counter === 0 || replica < before || isOlder) throw malformed('invalid dot');
    dots.push(replica, counter);
    read?.();
  }
  return dots;
}

/** Returns the values sorted by dot, in the same order on all replicas. */
export function valuesInOrder<Value>({ dots, values }: ValuedDots<Value>): Value[] {
  return inOrder(dots).map((at) => values[at / 2] as Value);
}

/** The dot store that holds bare dots, as the flags do and an OR-Set does per element. */
export const dotSet: StoreType<Dots> = {
  empty: () => [],
  copy: (dots) => dots.slice(),
  isEmpty: (dots) => dots.length === 0,
  hollow: () => [],
  each: eachDot,
  absorb(mine, theirs, joining) {
    const [replica, counter] = theirs as [number, number];
    // Fast path for the first add of an element: allocate an array of the exact size.
    if (mine.length === 0 && theirs.length === 2) {
      return joining.mine.has(replica, counter) ? mine : [replica, counter];
    }
    let size = 0;
    for (let at = 0; at < mine.length; at += 2) {
      const replica = mine[at] as number;
      const counter = mine[at + 1] as number;
      if (!hasDot(theirs, replica, counter) && joining.theirs.has(replica, counter)) continue;
      mine[size] = replica;
      mine[size + 1] = counter;
      size += 2;
    }
    if (size < mine.length) mine.length = size;
    for (let at = 0; at < theirs.length; at += 2) {
      const replica = theirs[at] as number;
      const counter = theirs[at + 1] as number;
      if (!joining.mine.has(replica, counter)) mine.push(replica, counter);
    }
    return mine;
  },
  write: writeDots,
  read: (reader) => readDots(reader),
};

/** Creates a DotFun store type whose values are encoded by `write` and `read`. */
export function dotFunction<Value>(
  write: (writer: ByteWriter, value: Value) => void,
  read: (reader: ByteReader) => Value,
): StoreType<ValuedDots<Value>> {
  return {
    empty: () => ({ dots: [], values: [] }),
    copy: ({ dots, values }) => ({ dots: dots.slice(), values: values.slice() }),
    isEmpty: ({ dots }) => dots.length === 0,
    hollow: () => ({ dots: [], values: [] }),
    each: ({ dots }, visit) => eachDot(dots, visit),

    absorb(mine, theirs, joining) {
      const kept: ValuedDots<Value> = { dots: [], values: [] };
      const keep = (from: ValuedDots<Value>, isKept: (id: number, nth: number) => boolean): void =>
        from.values.forEach((value, index) => {
          const [replica, counter] = from.dots.slice(2 * index) as [number, number];
          if (!isKept(replica, counter)) return;
          kept.dots.push(replica, counter);
          kept.values.push(value);
        });

      // A dot that one side has seen, but no longer holds, was removed there.
      keep(mine, (id, nth) => hasDot(theirs.dots, id, nth) || !joining.theirs.has(id, nth));
      keep(theirs, (id, nth) => !joining.mine.has(id, nth));
      return kept;
    },

    write(writer, { dots, values }) {
      writeDots(writer, dots, (index) => write(writer, values[index] as Value));
    },
    read(reader) {
      const values: Value[] = [];
      const dots = readDots(reader, () => void values.push(read(reader)));
      return { dots, values };
    },
  };
}
