/** The form in which `document.value` shows the text of a block. */
import type { Span } from '../../document/fields/spans.ts';
import type { Plain } from '../../encoding/plain.ts';
import { appendSpan } from './sequence.ts';

/**
 * Returns stored text as `document.value` shows it, with only the marks `names` of the editor's schema.
 * Marks that may overlap, such as comments, are stored under their type's name, a space and their
 * attributes. A span has one value for each type, so it shows the last of those in sorted order.
 */
export function shownSpans(stored: readonly Span[], names: readonly string[]): readonly Span[] {
  const spans: Span[] = [];
  for (const span of stored) {
    const marks: Record<string, Plain> = {};
    for (const name of names) {
      const keys = Object.keys(span.marks).filter((key) => `${key} `.startsWith(`${name} `));
      const key = keys.sort().at(-1);
      if (key !== undefined) marks[name] = span.marks[key] as Plain;
    }
    appendSpan(spans, { text: span.text, marks: Object.freeze(marks) });
  }
  return Object.freeze(spans.map((span) => Object.freeze(span)));
}
