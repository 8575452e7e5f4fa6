/**
 * Derives a rate-limit key from the client's address.
 *
 * Clients can forge `X-Forwarded-For`. Each proxy appends the address it saw, so only the last
 * `trustedProxies` entries are trustworthy. An IPv6 client usually controls a whole /64 network, so
 * that network is one key.
 */

import { argument, integer, text, type Validator, validator } from '@ds/internal';

const REQUEST: Validator<IncomingRequest> = /* @__PURE__ */ validator(
  'a request of node:http, with headers and a socket',
  (value) => {
    const { headers, socket } = (value ?? {}) as Partial<IncomingRequest>;
    return typeof headers === 'object' && typeof socket === 'object' && socket !== null;
  },
);

export const TRUSTED_PROXIES: Validator<number> = /* @__PURE__ */ integer(0, 100);

/** The subset of a `node:http` request, or of one derived from it, that is needed here. */
export interface IncomingRequest {
  /** The headers, by lower-case name. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** Gives the address of the client, or of the nearest proxy. */
  readonly socket: { readonly remoteAddress?: string | undefined };
}

/**
 * Returns the address that the outermost trusted proxy saw. Falls back to the socket's address if
 * there are no proxies or the request bypassed some of them.
 * @param trustedProxies the number of your own proxies on the path; each must append to the header
 */
export function clientAddress(request: IncomingRequest, trustedProxies = 0): string {
  argument('clientAddress: the request', request, REQUEST);
  const connected = request.socket.remoteAddress ?? '';
  if (argument('clientAddress: trustedProxies', trustedProxies, TRUSTED_PROXIES) === 0) {
    return connected;
  }
  const forwarded = [request.headers['x-forwarded-for'] ?? []].flat().join(',');
  const addresses = forwarded.split(',').map((address) => address.trim());
  // Fewer entries mean that the request bypassed a proxy, so the client may have forged all of
  // them.
  return addresses.filter((address) => address !== '').at(-trustedProxies) ?? connected;
}

/**
 * Normalizes an address to one key per client: IPv4 unchanged, and IPv6 by its first 64 bits, so
 * `2001:db8::1` becomes `2001:db8:0:0::/64`. An IPv6 address that stands for an IPv4 client
 * becomes that client's address. Text without a colon is truncated to 64 characters.
 */
export function addressKey(address: string): string {
  argument('addressKey: the address', address, text);
  if (SOCKET_IPV4.test(address))
    return address[0] === ':' ? address.slice('::ffff:'.length) : address;

  // Strips the brackets, port and zone of an IPv6 address, as in `[fe80::1%eth0]:443`.
  const plain = address.replace(/^\[|\](:\d+)?$|%.*$/g, '').toLowerCase();
  const withPort = /^(\d+\.\d+\.\d+\.\d+):\d+$/.exec(plain);
  if (withPort) return withPort[1]!;
  if (!plain.includes(':')) return plain.slice(0, 64);
  const groups = groupsOf(plain);
  const full = groups.join(':');
  // Under the local-use translation prefix (RFC 8215), the IPv4 address has no fixed position.
  if (full.startsWith('64:ff9b:1:')) return full.slice(0, 64);
  if (!EMBEDS_IPV4.test(full)) return `${groups.slice(0, 4).join(':')}::/64`;
  const halves = groups.slice(6).map((group) => Number.parseInt(group, 16));
  return halves.flatMap((half) => [half >> 8, half & 255]).join('.');
}

/** An IPv4 client as a socket reports it, on a listener for IPv4 or for both families. It needs no parsing. */
const SOCKET_IPV4 = /^(?:::ffff:)?(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/;

/**
 * The /96 prefixes that precede an IPv4 address: IPv4-mapped (RFC 4291), IPv4-translated (RFC 2765),
 * and the well-known translation prefix (RFC 6052).
 */
const EMBEDS_IPV4 = /^(0:0:0:0:0:ffff|0:0:0:0:ffff:0|64:ff9b:0:0:0:0)(:[\da-f]{1,4}){2}$/;

/** Expands an IPv6 address to its groups, in hexadecimal without leading zeros. */
function groupsOf(address: string): string[] {
  // A dotted IPv4 ending, as in `::ffff:192.0.2.1`, becomes two groups.
  const hex = address.replace(
    /:(\d+)\.(\d+)\.(\d+)\.(\d+)$/,
    (_, a, b, c, d) =>
      `:${(a * 256 + Number(b)).toString(16)}:${(c * 256 + Number(d)).toString(16)}`,
  );
  const [head = '', tail = ''] = hex.split('::');
  const first = head === '' ? [] : head.split(':');
  const last = tail === '' ? [] : tail.split(':');
  while (first.length + last.length < 8) first.push('0');
  return [...first, ...last].map((group) => group.replace(/^0+(?=.)/, ''));
}
