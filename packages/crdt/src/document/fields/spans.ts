/**
 * Splits a text into *spans*: the longest runs of characters that have the same marks.
 *
 * The ends of the marks cut the text into intervals. In each interval, the newest mark of each name
 * wins. Neighbouring intervals with equal results are then joined.
 *
 * Cost: O(m log m) for m marks, however they overlap, plus the size of the result.
 */
import { countWhile } from '@ds/internal';
import { isCopyOf, type Plain } from '../../encoding/plain.ts';
import type { Mark } from '../state/contents.ts';

/** A run of characters with the same marks. */
export interface Span<Name extends string = string> {
  /** The characters, without formatting. */
  readonly text: string;
  /** The value of each mark that covers them, by name. */
  readonly marks: { readonly [Each in Name]?: Plain };
}

export type MarkedRange = Pick<Mark, 'name' | 'value' | 'start' | 'end'>;

type MarkValues = Record<string, Plain>;

/**
 * @param marks oldest first; the array is consumed
 * @param declared the names of the marks in the schema
 */
export function spansOf(
  marks: MarkedRange[],
  content: string,
  declared: readonly string[],
): Span[] {
  const cuts = new Set([0, content.length]);
  for (const { start, end } of marks) cuts.add(start).add(end);
  const borders = [...cuts].sort((a, b) => a - b);

  const spans: Span[] = [];
  winnersBetween(borders, marks).forEach((values, index) => {
    // In V8 a slice keeps all of `content` alive. Slicing a concatenation makes a copy.
    const text = ` ${content.slice(borders[index], borders[index + 1])}`.slice(1);
    const joined = index > 0 && isCopyOf(values, spans.at(-1)?.marks) && spans.pop();
    const span = joined
      ? { text: joined.text + text, marks: joined.marks }
      : { text, marks: Object.freeze(inSchemaOrder(values, declared)) };
    spans.push(Object.freeze(span));
  });
  return spans;
}

/** Returns the marks of each interval between two borders. */
function winnersBetween(borders: readonly number[], marks: MarkedRange[]): MarkValues[] {
  const intervalAt = (index: number): number => countWhile(borders, (border) => border < index);
  const winners = borders.slice(1).map((): MarkValues => ({}));

  // The newest mark comes first. A union-find per name skips the intervals that are decided.
  const skipsByName = new Map<string, Map<number, number>>();
  for (const { name, value, start, end } of marks.reverse()) {
    const skips = skipsByName.getOrInsertComputed(name, () => new Map());
    const last = intervalAt(end);
    let at = firstUndecided(skips, intervalAt(start));
    for (; at < last; at = firstUndecided(skips, at + 1)) {
      if (value !== null) (winners[at] as MarkValues)[name] = value;
      skips.set(at, at + 1);
    }
  }
  return winners;
}

/** Returns the first interval from `at` on that has no mark of this name yet. */
function firstUndecided(skips: Map<number, number>, at: number): number {
  let end = at;
  while (skips.has(end)) end = skips.get(end) as number;
  // Path compression.
  for (let each = at; each !== end;) {
    const after = skips.get(each) as number;
    skips.set(each, end);
    each = after;
  }
  return end;
}

/** Declared marks come first, in the order of the schema, then the members of families. */
function inSchemaOrder(values: MarkValues, declared: readonly string[]): MarkValues {
  const names = Object.keys(values);
  if (names.length < 2) return values;
  // A name that occurs twice keeps its first position.
  const ordered = [...declared.filter((name) => names.includes(name)), ...names.sort()];
  return Object.fromEntries(ordered.map((name) => [name, values[name] as Plain]));
}

export function isSameSpan(a: Span | undefined, b: Span): boolean {
  return a?.text === b.text && isCopyOf(a.marks as MarkValues, b.marks);
}
