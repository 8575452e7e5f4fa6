/**
 * Remembers the stored rows at the start of a scan that a transaction has overwritten or deleted.
 *
 * A loop that takes the first row of a range and deletes it would otherwise fetch all the rows of
 * its earlier rounds again, which is quadratic. A write is never taken back, and the transaction
 * has already recorded those rows as read, so a later scan may start behind them.
 */
import { after, highest, type Key, lowest, type Span } from '../format/keys.ts';

export class HiddenRows {
  /** By the direction and start of a scan: the bound up to which the buffer hides every stored row. */
  readonly #bounds = new Map<string, Key>();

  /** The part of `span` that may have rows to show. It may be empty. */
  restOf(span: Span, reverse: boolean): Span {
    const { lower, upper } = span;
    const bound = this.#bounds.get(nameOf(span, reverse));
    if (bound === undefined) return span;
    return reverse
      ? { lower, upper: lowest(upper, bound) }
      : { lower: highest(lower, bound), upper };
  }

  /** @param firstKey the first row of the scan's result; all stored rows before it were hidden */
  note(span: Span, reverse: boolean, firstKey: Key | undefined): void {
    if (firstKey === undefined) return;
    this.#bounds.set(nameOf(span, reverse), reverse ? after(firstKey) : firstKey);
  }
}

function nameOf({ lower, upper }: Span, reverse: boolean): string {
  return reverse ? `<${upper}` : `>${lower}`;
}
