/** Byte strings and half-open intervals of them. */
import { show } from '@ds/internal';

export { concat, prefixEnd, showKey, successor } from '@ds/internal';

/** The keys from `start` up to `end`. Without `end` the span is unbounded. */
export interface Span {
  readonly start: Uint8Array;
  readonly end?: Uint8Array | undefined;
}

export const EMPTY: Uint8Array = /* @__PURE__ */ new Uint8Array(0);
const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

/** Returns a private copy of a string or of bytes. */
export function toBytes(what: string, input: unknown): Uint8Array {
  if (input instanceof Uint8Array) return new Uint8Array(input);
  if (typeof input === 'string' && input.isWellFormed()) return encoder.encode(input);
  throw new TypeError(`${what} must be a well-formed string or a Uint8Array, got ${show(input)}`);
}

export function compare(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i += 1) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return a.length - b.length;
}

/** Compares the ends of spans, where undefined is greater than every key. */
export function compareEnds(a: Uint8Array | undefined, b: Uint8Array | undefined): number {
  return a && b ? compare(a, b) : Number(!a) - Number(!b);
}

export function contains({ start, end }: Span, key: Uint8Array): boolean {
  return compare(start, key) <= 0 && compareEnds(key, end) < 0;
}

/** The keys in both spans; undefined if there are none. */
export function intersect(a: Span, b: Span): Span | undefined {
  const start = compare(a.start, b.start) > 0 ? a.start : b.start;
  const end = compareEnds(a.end, b.end) < 0 ? a.end : b.end;
  return compareEnds(start, end) < 0 ? { start, end } : undefined;
}

export function isSameSpan(a: Span, b: Span): boolean {
  return compare(a.start, b.start) === 0 && compareEnds(a.end, b.end) === 0;
}

/** The parts of `span` that none of `others` covers, in order. */
export function subtract(span: Span, others: readonly Span[]): Span[] {
  const parts: Span[] = [];
  let { start } = span;
  for (const other of others.toSorted((a, b) => compare(a.start, b.start))) {
    const shared = intersect({ start, end: span.end }, other);
    if (!shared) continue;
    if (compare(start, shared.start) < 0) parts.push({ start, end: shared.start });
    if (!shared.end) return parts;
    start = shared.end;
  }
  return compareEnds(start, span.end) < 0 ? [...parts, { start, end: span.end }] : parts;
}

export function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  for (let i = 0; i < prefix.length; i += 1) if (bytes[i] !== prefix[i]) return false;
  return true;
}

export function toText(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
