/** A route's changes to the headers of its requests or responses. */
import { type IncomingHttpHeaders, validateHeaderName, validateHeaderValue } from 'node:http';
import { arrayOf, checkOptions, type Fields, name, recordOf, text } from '@ds/internal';
import { joinLines } from './field-lines.ts';
import { HOP_BY_HOP, trimEnd } from './forwarding.ts';

/** Changes to headers, applied in the order `remove`, `set`, `add`. Names ignore case. */
export interface HeaderRules {
  /** The headers to remove. */
  readonly remove?: readonly string[];
  /** Values that replace those of the same name. */
  readonly set?: Readonly<Record<string, string>>;
  /** Values to send on a further line. */
  readonly add?: Readonly<Record<string, string>>;
}

const FIELDS: Fields<HeaderRules> = {
  remove: arrayOf(name),
  set: recordOf(text),
  add: recordOf(text),
};

/** @throws {TypeError | RangeError} naming the header */
export function checkHeaderRules(who: string, rules: HeaderRules | undefined): void {
  const { remove = [], set = {}, add = {} } = checkOptions(who, rules, FIELDS);
  const removed = remove.map((field) => [field, ''] as const);
  for (const [field, value] of [...removed, ...Object.entries(set), ...Object.entries(add)]) {
    try {
      validateHeaderName(field);
      validateHeaderValue(field, value);
    } catch (cause) {
      throw new RangeError(`${who}: ${(cause as Error).message}`, { cause });
    }
    if (HOP_BY_HOP.has(field.toLowerCase()) || field.toLowerCase() === 'content-length') {
      throw new RangeError(`${who}: ${field} belongs to the connection; remove its rule`);
    }
  }
  if (Object.keys(add).some((field) => field.toLowerCase() === 'host')) {
    throw new RangeError(`${who}: a message has only one Host; use set instead of add`);
  }
}

/** Returns a changed copy. */
export function applyHeaderRules(
  { remove = [], set = {}, add = {} }: HeaderRules,
  given: IncomingHttpHeaders,
): IncomingHttpHeaders {
  const headers = { ...given };
  // Some servers treat `X_User` as `X-User`.
  const spelling = (field: string): string => field.toLowerCase().replaceAll('_', '-');
  const removed = [...remove, ...Object.keys(set)].map(spelling);
  for (const field in given) if (removed.includes(spelling(field))) delete headers[field];
  for (const [field, value] of [...Object.entries(set), ...Object.entries(add)]) {
    const key = field.toLowerCase();
    // HTTP/2 clients drop or reject a value with whitespace around it (RFC 9113, 8.2.1).
    const lines = [headers[key] ?? [], trimEnd(value).replace(/^[ \t]+/, '')].flat();
    headers[key] = key === 'set-cookie' ? lines : joinLines(lines);
  }
  return headers;
}
