/** The format of key names and entries in Redis. See docs/format.md. */

/** Each tag of an entry, with the version that the tag had before the value was loaded. */
export type TagVersions = readonly (readonly [tag: string, version: string])[];

export interface Entry {
  /** On the server's clock. */
  readonly expiresAtMs: number;
  readonly versions: TagVersions;
  readonly text: string;
}

/** The first character of an entry distinguishes a value from a load claim. */
export const VALUE = '=';
export const CLAIM = '?';
/** Precedes the expiry of an entry with tags. Readers without tags see such an entry as expired. */
const TAGGED = 'v2/';

/** Half of a surrogate pair, which UTF-8 cannot encode. */
export const LONE_SURROGATE: RegExp = /\p{Surrogate}/u;

/**
 * Starts a durable key, which lies outside the namespace, and so survives `clear` and a restart of
 * Redis. A failed write keeps its old value. That is safe only for a value that never falls and is
 * never deleted, so that an older one is still true. Other tiers treat it as an ordinary key.
 */
export const DURABLE = '@ds/durable:';

/** The part of a key's name after the namespace. */
export function keySuffix(key: string): string {
  return LONE_SURROGATE.test(key) ? `/key:${JSON.stringify(key)}` : `:${key}`;
}

export function tagSuffix(tag: string): string {
  return `/tag:${JSON.stringify(tag)}`;
}

export function parseSuffix(suffix: string): { key?: string; tag?: string } {
  if (suffix.startsWith(':')) return { key: suffix.slice(1) };
  const [, kind, quoted] = /^\/(key|tag):(".*")$/s.exec(suffix) ?? [];
  return kind === undefined ? {} : { [kind]: JSON.parse(quoted!) };
}

export function encodeEntry(key: string, { expiresAtMs, versions, text }: Entry): string {
  const head = `${Math.round(expiresAtMs)}${headOf(key)}`;
  return versions.length === 0
    ? `${VALUE}${head}${text}`
    : `${VALUE}${TAGGED}${head}${JSON.stringify(versions)}\n${text}`;
}

/** Returns undefined if the entry belongs to another key. */
export function decodeEntry(key: string, entry: string): Entry | undefined {
  const head = headOf(key);
  const colon = entry.indexOf(':');
  if (!entry.startsWith(head, colon)) return undefined;
  const body = colon + head.length;
  if (!entry.startsWith(TAGGED, VALUE.length)) {
    const expiresAtMs = Number(entry.slice(VALUE.length, colon));
    return { expiresAtMs, versions: [], text: entry.slice(body) };
  }
  const newline = entry.indexOf('\n', body);
  return {
    expiresAtMs: Number(entry.slice(VALUE.length + TAGGED.length, colon)),
    versions: JSON.parse(entry.slice(body, newline)),
    text: entry.slice(newline + 1),
  };
}

/** The header that embeds the key in an entry, to detect mismatched replies. */
function headOf(key: string): string {
  const written = LONE_SURROGATE.test(key) ? JSON.stringify(key) : key;
  return `:${written.length}:${written}`;
}
