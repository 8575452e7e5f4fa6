/** Decides who may use an operator page. */
import type { Validator } from '../arguments/check.ts';
import { validator } from '../arguments/validators.ts';

/** The parts of a request that decide about access. */
export interface Caller {
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly socket?: { readonly remoteAddress?: string | undefined };
}

const PROXY_HEADERS = ['forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-real-ip', 'via'];

/**
 * Must be valid in a header. A token read from a file with a trailing newline would never match.
 */
export const secret: Validator<string> = validator(
  'a secret of at least 16 ASCII characters, without surrounding spaces or line breaks',
  (value) => typeof value === 'string' && /^[!-~][ -~]{14,}[!-~]$/.test(value),
);

/** Whether the caller presents this bearer token. Compares in constant time. */
export function hasToken({ headers }: Caller, token: string): boolean {
  const [given, expected] = [String(headers.authorization ?? ''), `Bearer ${token}`];
  let difference = given.length ^ expected.length;
  for (let i = 0; i < expected.length; i += 1)
    difference |= given.charCodeAt(i) ^ expected.charCodeAt(i);
  return difference === 0;
}

export function isLoopback(host: string): boolean {
  return /^(localhost|\[::1\]|::1|(::ffff:)?127(\.\d{1,3}){3})$/i.test(host);
}

/**
 * Says why the request may come from another site, if it does.
 *
 * 1. `Host` must be a loopback name or a configured one, which defeats DNS rebinding.
 * 2. `Origin`, if present, must be that host, so that no other site can make calls.
 *
 * @param hosts in lowercase, without ports
 */
export function whyForeign({ headers }: Caller, hosts: readonly string[]): string | undefined {
  const host = String(headers.host ?? '').toLowerCase();
  const name = host.replace(/:\d+$/, '');
  if (!isLoopback(name) && !hosts.includes(name)) {
    return 'unknown Host; add its name to hosts, or with --allow-host';
  }
  const { origin } = headers;
  if (origin === undefined || origin === `http://${host}` || origin === `https://${host}`) return;
  return 'Origin must match Host; a proxy must pass Host on unchanged';
}

/** Whether the caller has connected from loopback, and not through a proxy. */
export function isLocal({ headers, socket }: Caller): boolean {
  const isProxied = PROXY_HEADERS.some((header) => headers[header] !== undefined);
  return isLoopback(socket?.remoteAddress ?? '') && !isProxied;
}
