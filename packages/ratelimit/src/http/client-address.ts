/**
 * Whom a request counts for, when all that is known is where it came from.
 *
 * `X-Forwarded-For` is written by whoever sends it. Each proxy appends the address that it saw, so
 * only as many entries at its end can be believed as there are proxies of one's own. And whoever
 * has one IPv6 address usually has the 2^64 of its network, so these count as one.
 */

import { argument, integer, text, type Validator, validator } from '@ds/internal';

const REQUEST: Validator<IncomingRequest> = /* @__PURE__ */ validator(
  'one of node:http, with headers and a socket',
  (value) => {
    const { headers, socket } = (value ?? {}) as Partial<IncomingRequest>;
    return typeof headers === 'object' && typeof socket === 'object' && socket !== null;
  },
);

export const TRUSTED_PROXIES: Validator<number> = /* @__PURE__ */ integer(0, 100);

/** The parts of a request of `node:http`, and of what is built on it. */
export interface IncomingRequest {
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly socket: { readonly remoteAddress?: string | undefined };
}

/**
 * The address that the outermost of one's own proxies saw; that of the connection without proxies,
 * or when the request did not pass all of them.
 * @param trustedProxies how many proxies of one's own a request passes; all of them append
 */
export function clientAddress(request: IncomingRequest, trustedProxies = 0): string {
  argument('clientAddress: the request', request, REQUEST);
  const connected = request.socket.remoteAddress ?? '';
  if (argument('clientAddress: trustedProxies', trustedProxies, TRUSTED_PROXIES) === 0) {
    return connected;
  }
  const forwarded = [request.headers['x-forwarded-for'] ?? []].flat().join(',');
  const addresses = forwarded.split(',').map((address) => address.trim());
  // With fewer entries the request came by another way, and its sender may have written them all.
  return addresses.filter((address) => address !== '').at(-trustedProxies) ?? connected;
}

/**
 * One text for all addresses of one client: IPv4 as it is, IPv6 by its first 64 bits, so
 * `2001:db8::1` is `2001:db8:0:0::/64`. What is no address stays as it is, cut to 64 characters.
 */
export function addressKey(address: string): string {
  argument('addressKey: the address', address, text);
  const plain = address.replace(/^\[|\](:\d+)?$|%.*$/g, '').toLowerCase();
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/.exec(plain);
  if (mapped) return mapped[1]!;
  // The same in hexadecimal, as some proxies write it.
  const groupsOfIpv4 = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/.exec(plain);
  if (groupsOfIpv4) {
    const halves = groupsOfIpv4.slice(1).map((group) => Number.parseInt(group, 16));
    return halves.flatMap((half) => [half >> 8, half & 255]).join('.');
  }
  const withPort = /^(\d+\.\d+\.\d+\.\d+):\d+$/.exec(plain);
  if (withPort) return withPort[1]!;
  if (!plain.includes(':')) return plain.slice(0, 64);
  const [head = '', tail] = plain.split('::');
  const first = head === '' ? [] : head.split(':');
  const last = tail === undefined || tail === '' ? [] : tail.split(':');
  // An IPv4 address at the end stands for two groups.
  const groups = 8 - last.length - (last.at(-1)?.includes('.') ? 1 : 0);
  while (first.length < groups) first.push('0');
  const network = [...first, ...last].slice(0, 4);
  return `${network.map((group) => group.replace(/^0+(?=.)/, '')).join(':')}::/64`;
}
