/**
 * Request targets and route patterns.
 *
 * A target is matched in normalized form, but forwarded as it arrived (RFC 9110, 7.7), because
 * signed URLs depend on their exact spelling. Only dot segments are resolved, so that a backend
 * cannot see a path outside the matched route.
 */
import { Problem } from './problem.ts';

export interface Target {
  /** The path to forward. */
  readonly pathname: string;
  /** The query with its `?`, or the empty string. */
  readonly search: string;
  /** The host of a target in absolute form, which overrides `Host` (RFC 9112, 3.2.2). */
  readonly host: string | undefined;
}

const TARGET = /^(?:https?:\/\/(?:[^/?#]*@)?([^/?#]+)|(?=\/))([^?#]*)(\?[^#]*)?/i;
const NEEDS_RESOLVING = /\\|\/(\.|%2e){1,2}(\/|$)/i;

/** @throws {Problem} 400 */
export function parseTarget(url: string): Target {
  if (isPlain(url)) return { pathname: url, search: '', host: undefined };
  const [isValid, host, path, search = ''] = TARGET.exec(url) ?? [];
  if (!isValid) throw new Problem(400, 'the request target must be a path or an HTTP URL');
  return { pathname: NEEDS_RESOLVING.test(path!) ? resolve(path!) : path || '/', search, host };
}

/** The host of a target in absolute form. */
export function hostOfTarget(url: string): string | undefined {
  return url.startsWith('/') ? undefined : TARGET.exec(url)?.[1];
}

/** Whether a path has only unreserved characters, and no empty or dot segment. */
export function isPlain(path: string): boolean {
  return /^(?:\/[\w~-][\w.~-]*)*\/?$/.test(path) && path !== '';
}

/** Gives equivalent paths one spelling (RFC 9110, 4.2.3). */
export function normalizePath(path: string): string {
  if (isPlain(path)) return path;
  return resolve(path).replace(/%[\da-f]{2}/gi, (encoded) => {
    const character = decodeByte(encoded);
    return /[\w.~-]/.test(character) ? character : encoded.toUpperCase();
  });
}

/**
 * The path as the most lenient backend reads it: decoded, in lower case, and without empty segments
 * or `;` parameters.
 */
export function lenientPath(path: string): string {
  const decoded = path.replace(/%[\da-f]{2}/gi, decodeByte).toLowerCase();
  return decoded.replace(/;[^/\\]*/g, '').replace(/[/\\]+/g, '/');
}

/** The normalized prefix of a route pattern, without a final `/` or `/*`. The root's is empty. */
export function prefixOf(pattern: string): string {
  return normalizePath(pattern).replace(/\/\*{0,2}$/, '');
}

/** Whether the path is at or below the prefix: `/a` covers `/a/b` but not `/ab`. */
export function isBelow(path: string, prefix: string): boolean {
  return path.startsWith(prefix) && (path[prefix.length] ?? '/') === '/';
}

/** Replaces a prefix that covers the path, and keeps the spelling of the rest. */
export function replacePrefix(path: string, from: string, to: string): string {
  return [to, ...path.split('/').slice(from.split('/').length)].join('/') || '/';
}

/** Not relative to a base URL, which would read `//a/b` as the host `a`. */
function resolve(path: string): string {
  return new URL(`http://gateway${path}`).pathname;
}

function decodeByte(encoded: string): string {
  return String.fromCharCode(Number.parseInt(encoded.slice(1), 16));
}

/** Splits a target before its query or fragment. */
export function splitTarget(target: string): [path: string, rest: string] {
  const end = target.search(/[?#]|$/);
  return [target.slice(0, end), target.slice(end)];
}
