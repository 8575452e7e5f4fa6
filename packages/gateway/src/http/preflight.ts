/**
 * CORS preflights (the Fetch standard, "CORS protocol"). A browser sends one before a cross-origin
 * request with `X-Api-Key`, and never puts the key in it.
 */
import type { IncomingMessage } from 'node:http';
import { NO_BODY, type ProxyResponse } from './exchange.ts';
import type { HeaderRules } from './header-rules.ts';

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
