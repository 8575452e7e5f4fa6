/**
 * What the HTTP request that opened a connection tells of a client, before the client has said
 * anything itself.
 *
 * A browser sends the visitor's cookies with every WebSocket, also when a page of another site
 * opened it. Such a page could act in the visitor's name, so its cookies are withheld: the request
 * looks like one of somebody who is not signed in.
 *
 * Source: RFC 6265, section 4.2; RFC 6455, section 10.2.
 */

export interface UpgradeRequest {
  /** The path and what follows `?`. */
  readonly url: string;
  /** With names in lower case. `cookie` is among them under the same condition as `cookies`. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** By name, as they were sent. None when a page of a site that is not trusted opened it. */
  readonly cookies: Readonly<Record<string, string>>;
  /** Where it comes from; behind a proxy, the proxy. */
  readonly address: string | undefined;
}

/** What is read of Node's request. */
export interface RawRequest {
  readonly url?: string | undefined;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly socket: { readonly remoteAddress?: string | undefined; readonly encrypted?: boolean };
}

/** `origins`: those besides the server's own whose pages are trusted with cookies. */
export function readOpeningRequest(
  { url = '/', headers, socket }: RawRequest,
  origins: readonly string[],
): UpgradeRequest {
  const isSecure = socket.encrypted === true || headers['x-forwarded-proto'] === 'https';
  const trusted = isTrusted(headers.origin, headers.host, isSecure, origins);
  const { cookie, ...others } = headers;
  return {
    url,
    headers: trusted ? headers : others,
    cookies: readCookies(trusted && typeof cookie === 'string' ? cookie : ''),
    address: socket.remoteAddress,
  };
}

function isTrusted(
  origin: unknown,
  host: unknown,
  isSecure: boolean,
  origins: readonly string[],
): boolean {
  // Only browsers send an origin, and always do.
  if (origin === undefined) return true;
  if (typeof origin !== 'string' || !URL.canParse(origin)) return false;
  const { protocol, host: own } = new URL(origin);
  // Over plain http, anybody between the visitor and us can serve a page under our own host's name.
  const isOwn = own === host && (protocol === 'https:' || !isSecure);
  return isOwn || origins.includes(origin);
}

function readCookies(header: string): Readonly<Record<string, string>> {
  const cookies: Record<string, string> = Object.create(null);
  for (const pair of header.split(';')) {
    const at = pair.indexOf('=');
    const name = pair.slice(0, Math.max(0, at)).trim();
    // The first is the one with the most specific path.
    if (name !== '') cookies[name] ??= pair.slice(at + 1).trim();
  }
  return cookies;
}
