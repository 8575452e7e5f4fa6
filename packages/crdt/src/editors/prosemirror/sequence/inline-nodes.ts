/**
 * Reads and writes the type and attributes of an inline node, such as an image.
 *
 * They are in the mark `NODE_MARK` on the node's character, as `[type, attributes]`. So that each
 * attribute merges separately (separate-values.ts), an edit appends the originals to that array, and
 * stores each override as a mark of its own.
 */
import { isRecord } from '../../../document/fields/schema.ts';
import type { Span } from '../../../document/fields/spans.ts';
import { type Plain, plainCopy } from '../../../encoding/plain.ts';
import { changeValues, readValues, type StoredValues, type Values } from './separate-values.ts';
import { NODE_MARK } from './sequence.ts';

/** Followed by an attribute's name, the mark with the override of that attribute. */
const OVERRIDE_MARK = ' attribute ';

export function inlineNodeOf(span: Span): { type: unknown; attrs: Values } {
  const stored = storedNode(span);
  return { type: stored.type, attrs: readValues(stored) };
}

/** Returns the `NODE_MARK` of an edited node as `document.value` shows it. Undefined for any other span. */
export function mergedInlineNode(span: Span): Plain | undefined {
  if (span.marks[NODE_MARK] === undefined) return undefined;
  const stored = storedNode(span);
  return isRecord(stored.originals) ? plainCopy([stored.type, readValues(stored)]) : undefined;
}

/** Returns the names and values of the marks that change a node's attributes from `old` to `now`. */
export function changeInlineNode(span: Span, old: Values, now: Values): [string, Plain][] {
  const stored = storedNode(span);
  const { whole, originals, overrides } = changeValues(stored, old, now);
  const marks = Object.entries(overrides).map(([name, value]): [string, Plain] => [
    OVERRIDE_MARK + name,
    value,
  ]);
  return [[NODE_MARK, [stored.type, whole, originals]], ...marks];
}

/** Whether a mark describes one inline node, so that equal ones on its neighbours must stay apart. */
export function isNodeMark(name: string): boolean {
  return name === NODE_MARK || name.startsWith(OVERRIDE_MARK);
}

function storedNode({ marks }: Span): StoredValues & { type: Plain } {
  const [type = null, whole, originals] = Array.isArray(marks[NODE_MARK]) ? marks[NODE_MARK] : [];
  const overrides = Object.entries(marks)
    .filter(([name]) => name.startsWith(OVERRIDE_MARK))
    .map(([name, value]) => [name.slice(OVERRIDE_MARK.length), value]);
  return { type, whole, originals, overrides: Object.fromEntries(overrides) };
}
