/**
 * Finds the route of a request by its host and path.
 *
 * A pattern is a path prefix, optionally after a host: `/api`, `shop.example/api` or
 * `*.example/`. The routes of the exact host come first, then those of each wildcard that covers
 * it, from the longest, and then those without a host. Within each, the longest prefix wins.
 */
import { isBelow, prefixOf } from './target.ts';

export interface Pattern {
  /** In lower case. Empty for every host. */
  readonly host: string;
  readonly prefix: string;
}

export interface Match<Route> {
  readonly route: Route;
  /** The routes that have precedence over it for this host. */
  readonly earlier: readonly Route[];
}

/** Splits a pattern before its path. */
export function splitPattern(pattern: string): [host: string, path: string] {
  const start = Math.max(0, pattern.indexOf('/'));
  return [pattern.slice(0, start), pattern.slice(start)];
}

export function parsePattern(pattern: string): Pattern {
  const [host, path] = splitPattern(pattern);
  return { host: host.toLowerCase(), prefix: prefixOf(path) };
}

/**
 * Returns the host name in a `Host` header as a lenient backend would read it: percent-decoded, in
 * lower case, cut at the first character that no name has, and without final dots. With a stricter
 * reading, `admin.example:x` would miss the route of `admin.example`, and so its key check, but
 * still reach that host at the backend.
 */
export function hostnameOf(host: string): string {
  const decoded = host.replace(/%([0-7][\da-f])/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  const name = /^(\[[^\]]*\]|[\w.~\u0080-\uffff-]*)/.exec(decoded.toLowerCase())![0];
  let end = name.length;
  while (name[end - 1] === '.') end--;
  return name.slice(0, end);
}

export class RouteTable<Route extends Pattern> {
  /** For each host pattern, all routes that apply, in order of precedence. */
  readonly #byHost = new Map<string, readonly Match<Route>[]>();

  constructor(routes: readonly Route[]) {
    const sorted = routes.toSorted((a, b) => b.prefix.length - a.prefix.length);
    for (const host of new Set(['', ...routes.map((route) => route.host)])) {
      const ordered = covering(host).flatMap((each) => sorted.filter((it) => it.host === each));
      const matches = ordered.map((route, index) => ({ route, earlier: ordered.slice(0, index) }));
      this.#byHost.set(host, matches);
    }
  }

  /** @param path normalized */
  find(host: string | undefined, path: string): Match<Route> | undefined {
    const byHost = this.#byHost;
    const hostname = byHost.size === 1 ? '' : hostnameOf(host ?? '').slice(-MAX_HOSTNAME_LENGTH);
    const matches =
      byHost.get(hostname) ?? byHost.get(covering(hostname).find(byHost.has, byHost)!);
    return matches!.find(({ route }) => isBelow(path, route.prefix));
  }
}

/** No longer name exists in DNS, and the cost of {@link covering} is quadratic. */
const MAX_HOSTNAME_LENGTH = 255;

/** The host patterns that cover a host or a wildcard, from the most specific. */
function covering(host: string): string[] {
  const labels = host.split('.');
  const wildcards = labels.slice(1).map((_, index) => `*.${labels.slice(index + 1).join('.')}`);
  return [...new Set([host, ...wildcards, ''])];
}
