/**
 * CORS preflights (the Fetch standard, "CORS protocol"). A browser sends one before a cross-origin
 * request with `X-Api-Key`, and never puts the key in it.
 */
import type { IncomingMessage } from 'node:http';
import { NO_BODY, type ProxyResponse } from './exchange.ts';
import type { HeaderRules } from './header-rules.ts';

const EXPOSE = 'access-control-expose-headers';
const OWN_HEADERS = 'Retry-After, RateLimit, RateLimit-Policy, X-Request-Id';

export function isPreflight(request: IncomingMessage): boolean {
  const { method, headers } = request;
  if (method !== 'OPTIONS' || headers.origin === undefined) return false;
  const hasBody =
    headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0;
  return headers['access-control-request-method'] !== undefined && !hasBody;
}

/** Whether the route's own rules say which origin may call it. */
export function allowsOrigin({ set, add }: HeaderRules = {}): boolean {
  return Object.keys({ ...set, ...add }).some((name) =>
    /^access-control-allow-origin$/i.test(name),
  );
}

/**
 * Lets a page of an allowed origin read the headers that the gateway adds. A browser hides all but a
 * few headers from such a page, unless the response lists them.
 */
export function withExposedHeaders(rules: HeaderRules | undefined): HeaderRules | undefined {
  if (!rules || !allowsOrigin(rules)) return rules;
  const isExpose = (name: string): boolean => name.toLowerCase() === EXPOSE;
  if (rules.remove?.some(isExpose)) return rules;
  const add = { ...rules.add };
  const name = Object.keys(add).find(isExpose) ?? EXPOSE;
  add[name] = name in add ? `${add[name]}, ${OWN_HEADERS}` : OWN_HEADERS;
  return { ...rules, add };
}

/** Whether a response to a preflight comes from a service that implements CORS itself. */
export function speaksCors({ headers }: ProxyResponse): boolean {
  return Object.keys(headers).some((name) => name.startsWith('access-control-'));
}

/** Allows the method and headers that were asked for, unless the route's rules name their own. */
export function preflightResponse(
  { headers: asked }: IncomingMessage,
  { add = {} }: HeaderRules = {},
): ProxyResponse {
  const headers: Record<string, string> = {
    'access-control-allow-methods': asked['access-control-request-method']!,
    'access-control-allow-headers': asked['access-control-request-headers'] ?? 'x-api-key',
  };
  for (const name of Object.keys(add)) delete headers[name.toLowerCase()];
  return { status: 204, headers, body: NO_BODY };
}
