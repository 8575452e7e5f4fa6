/** The union of some spans. Cost: O(n log n) to build, and O(log n) for each test. */
import { countWhile } from '@ds/internal';
import { highest, type Key, type Span } from './keys.ts';

const built = new WeakMap<readonly Span[], SpanSet>();

export class SpanSet {
  /** Sorted, and neither overlapping nor adjacent. */
  readonly #spans: Span[] = [];

  private constructor(spans: readonly Span[]) {
    for (const span of spans.toSorted((a, b) => (a.lower < b.lower ? -1 : 1))) {
      const last = this.#spans.at(-1);
      if (last === undefined || last.upper < span.lower) this.#spans.push(span);
      else this.#spans.splice(-1, 1, { lower: last.lower, upper: highest(last.upper, span.upper) });
    }
  }

  /** Builds the set once for each array, which must not change afterwards. */
  static of(spans: readonly Span[]): SpanSet {
    return built.getOrInsertComputed(spans, () => new SpanSet(spans));
  }

  has(key: Key): boolean {
    return key < this.#endFrom(key);
  }

  hasAny(keys: readonly Key[]): boolean {
    return keys.some((key) => this.has(key));
  }

  covers({ lower, upper }: Span): boolean {
    return upper <= this.#endFrom(lower);
  }

  /** The end of the last span that starts at or before `key`, or '' if there is none. */
  #endFrom(key: Key): Key {
    return this.#spans[countWhile(this.#spans, ({ lower }) => lower <= key) - 1]?.upper ?? '';
  }
}
