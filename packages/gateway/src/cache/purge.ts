/** What a purge selects, in the one spelling that is compared with stored responses. */
import { checkOptions, type Fields, name, word } from '@ds/internal';
import { hostnameOf } from '../http/route-table.ts';
import { normalizePath, splitTarget } from '../http/target.ts';

/** The responses to purge. Exactly one field must be given. */
export interface PurgeTarget {
  /** One URL with its query, in all variants. A path such as `/app.js` means every host. */
  readonly url?: string | undefined;
  /** Every URL that starts with this text, such as `/assets/`. `/` purges everything. */
  readonly prefix?: string | undefined;
  /** Every response that lists this tag in `Cache-Tag` or `Surrogate-Key`. */
  readonly tag?: string | undefined;
}

export interface Purge {
  /** `path` selects a path with any query. */
  readonly kind: 'url' | 'path' | 'prefix' | 'tag';
  readonly value: string;
  /** Without a port. Empty for every host. */
  readonly hostname: string;
}

/** A URL as purges see it. */
export interface Resource {
  /** Empty for content that was preloaded for every host. */
  readonly hostname: string;
  readonly path: string;
  /** The path and the query. */
  readonly url: string;
}

/** A URL that an operator gave. `scheme` and `host` are empty if it was only a path. */
export interface PublicUrl {
  readonly scheme: string;
  readonly host: string;
  /** The path and the query, as a browser would send them. */
  readonly target: string;
}

export const MAX_PURGE_LENGTH = 2_048;

const FIELDS: Fields<PurgeTarget> = { url: name, prefix: name, tag: word(MAX_PURGE_LENGTH) };

/** @throws {TypeError | RangeError} */
export function parsePurge(target: PurgeTarget): Purge {
  const given = checkOptions('purge', target, FIELDS);
  if (Object.keys(given).length !== 1) {
    throw new TypeError('purge takes exactly one of url, prefix and tag');
  }
  if (given.tag !== undefined) {
    if (/[\s,]/.test(given.tag)) {
      throw new RangeError(
        `purge: tag must be one tag without spaces or commas, got '${given.tag}'`,
      );
    }
    return { kind: 'tag', value: given.tag, hostname: '' };
  }
  const kind = given.url === undefined ? 'prefix' : 'url';
  const { host, target: text } = parsePublicUrl(`purge: ${kind}`, given.url ?? given.prefix!);
  if (kind === 'prefix' && text.endsWith('*')) {
    throw new RangeError(`purge: prefix takes no wildcard, got '${text}'; remove the *`);
  }
  return purgeOf(kind, resourceOf(host, text));
}

export function purgeOf(kind: 'url' | 'path' | 'prefix', resource: Resource): Purge {
  const value = kind === 'path' ? resource.path : resource.url;
  // Every purge is kept in a log, so its size must be bounded. A very long URL is cut short and
  // purged as a prefix, which removes that URL and possibly some others.
  const isShort = value.length <= MAX_PURGE_LENGTH;
  const { hostname } = resource;
  return { kind: isShort ? kind : 'prefix', value: value.slice(0, MAX_PURGE_LENGTH), hostname };
}

/** @throws {RangeError} unless `text` is a path or an HTTP URL */
export function parsePublicUrl(what: string, text: string): PublicUrl {
  const isPath = text.startsWith('/');
  const whole = isPath ? `http://gateway${text}` : text;
  const url = /^https?:\/\//i.test(whole) && URL.canParse(whole) ? new URL(whole) : undefined;
  if (url === undefined || url.hostname.length > MAX_PURGE_LENGTH) {
    throw new RangeError(`${what} must be a path such as /app.js or an HTTP URL, got '${text}'`);
  }
  const target = url.pathname + url.search;
  if (isPath) return { scheme: '', host: '', target };
  return { scheme: url.protocol.slice(0, -1), host: url.host, target };
}

export function resourceOf(host: string, target: string): Resource {
  const [given, query] = splitTarget(target);
  const path = normalizePath(given);
  const url = query === '' ? path : path + new URL(`http://gateway/${query}`).search;
  return { hostname: hostnameOf(host), path, url };
}

/** Whether a purge by URL, path or prefix selects the resource. */
export function selects({ kind, value, hostname }: Purge, resource: Resource): boolean {
  if (hostname !== '' && resource.hostname !== '' && hostname !== resource.hostname) return false;
  if (kind === 'prefix') return resource.url.startsWith(value);
  return kind !== 'tag' && value === resource[kind];
}
