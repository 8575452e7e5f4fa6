/** Lists of documents with a number each, and their set operations. */

const SMALL_CAPACITY = 8;
/** Spares a rare word from growing its list several times. */
const MIN_GROWN_CAPACITY = 128;

/** Columns in typed arrays, which keep a large result off the JavaScript heap. */
export class Matches {
  size = 0;
  documents: Float64Array;
  /** A weighted frequency, a place within the document, or a score, depending on the stage. */
  values: Float64Array;
  /** The documents' lengths in words. */
  lengths: Float64Array;

  constructor(capacity: number = SMALL_CAPACITY) {
    [this.documents, this.values, this.lengths] = columns(capacity);
  }

  add(document: number, value: number, length: number): void {
    if (this.size === this.documents.length) this.reserve(1);
    this.documents[this.size] = document;
    this.values[this.size] = value;
    this.lengths[this.size++] = length;
  }

  /** Like `add`, but sums the values of consecutive rows of one document. */
  accumulate(document: number, value: number, length: number): void {
    if (this.size > 0 && this.documents[this.size - 1] === document) {
      this.values[this.size - 1]! += value;
    } else this.add(document, value, length);
  }

  reserve(count: number): void {
    if (this.size + count <= this.documents.length) return;
    const [documents, values, lengths] = columns(
      Math.max(this.size + count, 2 * this.size, MIN_GROWN_CAPACITY),
    );
    documents.set(this.documents);
    values.set(this.values);
    lengths.set(this.lengths);
    [this.documents, this.values, this.lengths] = [documents, values, lengths];
  }

  /** The row with this document and value, or -1. Rows must ascend by both. */
  find(document: number, value: number): number {
    const { documents, values } = this;
    let low = 0;
    for (let high = this.size; low < high;) {
      const middle = (low + high) >>> 1;
      const order = documents[middle]! - document || values[middle]! - value;
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return -1;
  }

  /**
   * Returns the index of the first row whose document number is at least `document`, or `size` if
   * there is none. The rows must be sorted by document number.
   */
  firstFrom(document: number): number {
    let low = 0;
    for (let high = this.size; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.documents[middle]! < document) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  has(document: number): boolean {
    const row = this.firstFrom(document);
    return row < this.size && this.documents[row] === document;
  }

  /** Sorts by document and value, and drops repeated rows. */
  distinct(): Matches {
    const { size, documents, values, lengths } = this;
    const compare = (a: number, b: number): number =>
      documents[a]! - documents[b]! || values[a]! - values[b]!;
    let sorted = 1;
    while (sorted < size && compare(sorted - 1, sorted) < 0) sorted += 1;
    if (sorted >= size) return this;
    const rows = Array.from({ length: size }, (_, row) => row).sort(compare);
    const result = new Matches(size);
    for (const [at, row] of rows.entries()) {
      if (at > 0 && compare(rows[at - 1]!, row) === 0) continue;
      result.add(documents[row]!, values[row]!, lengths[row]!);
    }
    return result;
  }

  /** Sorts by document, stably, and sums the values of each. */
  grouped(): Matches {
    const { size, documents } = this;
    let sorted = 1;
    while (sorted < size && documents[sorted - 1]! < documents[sorted]!) sorted += 1;
    if (sorted >= size) return this;
    const rows = new Float64Array(size);
    let last = 0;
    for (let row = 0; row < size; row += 1) last = Math.max(last, documents[row]!);
    if ((last + 1) * size <= Number.MAX_SAFE_INTEGER) {
      // Packing document and row into one number allows the native sort, without a comparator.
      for (let row = 0; row < size; row += 1) rows[row] = documents[row]! * size + row;
      rows.sort();
      for (let row = 0; row < size; row += 1) rows[row]! %= size;
    } else {
      for (let row = 0; row < size; row += 1) rows[row] = row;
      rows.sort((a, b) => documents[a]! - documents[b]! || a - b);
    }
    const result = new Matches(size);
    for (const row of rows)
      result.accumulate(documents[row]!, this.values[row]!, this.lengths[row]!);
    return result;
  }
}

function columns(capacity: number): [Float64Array, Float64Array, Float64Array] {
  // Small arrays are allocated separately, because V8 keeps a typed array of up to 64 bytes on its
  // heap. A larger array, or any view of a shared buffer, needs a slower native allocation.
  if (capacity <= SMALL_CAPACITY) {
    return [new Float64Array(capacity), new Float64Array(capacity), new Float64Array(capacity)];
  }
  const all = new Float64Array(3 * capacity);
  return [
    all.subarray(0, capacity),
    all.subarray(capacity, 2 * capacity),
    all.subarray(2 * capacity),
  ];
}

/**
 * Combines two lists of matches that are sorted by document number. If a document is in both, its
 * two values are added. The exception is 'max', which is a union like 'or' but keeps the greater
 * value.
 */
export function combine(a: Matches, b: Matches, operator: 'and' | 'or' | 'max' | 'not'): Matches {
  const keepsLeft = operator !== 'and';
  const keepsRight = operator === 'or' || operator === 'max';
  const keepsShared = operator !== 'not';
  const result = new Matches(
    keepsLeft ? a.size + (keepsRight ? b.size : 0) : Math.min(a.size, b.size),
  );
  let i = 0;
  let j = 0;
  while (i < a.size && j < b.size) {
    const left = a.documents[i]!;
    const right = b.documents[j]!;
    if (left === right) {
      const value =
        operator === 'max' ? Math.max(a.values[i]!, b.values[j]!) : a.values[i]! + b.values[j]!;
      if (keepsShared) result.add(left, value, a.lengths[i]!);
    } else if (left < right) {
      if (keepsLeft) result.add(left, a.values[i]!, a.lengths[i]!);
    } else if (keepsRight) result.add(right, b.values[j]!, b.lengths[j]!);
    if (left <= right) i += 1;
    if (right <= left) j += 1;
  }
  for (; keepsLeft && i < a.size; i += 1) result.add(a.documents[i]!, a.values[i]!, a.lengths[i]!);
  for (; keepsRight && j < b.size; j += 1) result.add(b.documents[j]!, b.values[j]!, b.lengths[j]!);
  return result;
}
