/** Describes what transactions have read in a bounded size, for a claim in the queue. */
import { type Claim, Claims, LockNames } from '@ds/kv/internal';
import type { Key, Span } from '../keys.ts';

const MAX_KEYS = 256;
const MAX_SPANS = 8;
const MAX_BOUND_BYTES = 64;

type Summary = Pick<Claim, 'keys' | 'spans'>;

/**
 * Summarizes what `readers` have read. To stay small, the result may cover more keys than they
 * read. Ordinary keys and lock names are summarized separately, since one span cannot cover both.
 */
export function summarize(
  readers: Iterable<{ readonly reads: ReadonlySet<Key>; readonly spans: readonly Span[] }>,
): Summary {
  const spans = [...readers].flatMap((reader) => reader.spans);
  const keys = [...new Set([...readers].flatMap(({ reads }) => [...reads]))];
  const parts = [false, true].map((areLockNames) =>
    bounded(
      keys.filter((key) => LockNames.is(key) === areLockNames),
      spans.filter(({ lower }) => LockNames.is(lower) === areLockNames),
    ),
  );
  return { keys: parts.flatMap((part) => part.keys), spans: parts.flatMap((part) => part.spans) };
}

function bounded(allKeys: readonly Key[], given: readonly Span[]): Summary {
  let spans = [...new Map(given.map((span) => [JSON.stringify(span), span])).values()];
  let keys = allKeys.filter((key) => !spans.some((span) => LockNames.isIn(key, span)));
  if (keys.length > MAX_KEYS) {
    spans.push(hull(keys.map((key) => ({ lower: key, upper: `${key}\0` }))));
    keys = [];
  }
  if (spans.length > MAX_SPANS) spans = [hull(spans)];
  return { keys: keys.map(Claims.hash), spans: spans.map(shorten) };
}

function hull(spans: readonly Span[]): Span {
  const uppers = spans.map(({ upper }) => upper);
  return {
    lower: spans.map(({ lower }) => lower).sort()[0]!,
    upper: uppers.includes(undefined) ? undefined : uppers.sort().at(-1),
  };
}

function shorten({ lower, upper }: Span): Span {
  // No byte is as large as this character.
  const isLong = upper !== undefined && upper.length > MAX_BOUND_BYTES;
  return {
    lower: lower.slice(0, MAX_BOUND_BYTES),
    upper: isLong ? `${upper.slice(0, MAX_BOUND_BYTES)}\u0100` : upper,
  };
}
