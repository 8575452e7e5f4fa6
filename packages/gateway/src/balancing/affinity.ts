/**
 * A connection of `@ds/transport-ws` over server-sent events or long polling is a series of POST
 * requests that must all reach one process. They carry the same random key in their query.
 */
import type { ProxyRequest } from '../http/exchange.ts';

const FALLBACK_KEY = /[?&]ds_fallback=(\w{1,32})$/;

/** The key that decides the request's backend, if it needs a particular one. */
export function affinityKey(request: ProxyRequest): string | undefined {
  return request.connection?.key ?? fallbackKey(request);
}

export function fallbackKey({ method, path }: ProxyRequest): string | undefined {
  return method === 'POST' ? FALLBACK_KEY.exec(path)?.[1] : undefined;
}
