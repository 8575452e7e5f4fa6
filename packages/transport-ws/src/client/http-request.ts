/** The HTTP requests of probes and of the fallback carriers. */

export interface HttpRequest {
  readonly method: 'GET' | 'POST';
  readonly signal: AbortSignal;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
  /** Receives the body of a 200 response as it arrives. */
  readonly onData?: (bytes: Uint8Array) => void;
}

/** Resolves with the status once the whole response has arrived. */
export type SendRequest = (url: string, request: HttpRequest) => Promise<number>;

/**
 * Converts a listener's WebSocket URL to its HTTP URL, and appends the query parameter
 * `ds_fallback`, by which the listener recognizes requests for server-sent events or long polling.
 */
export function fallbackUrl(url: string, key: string): string {
  const http = new URL(url);
  http.search += `${http.search && '&'}ds_fallback=${key}`;
  return http.href.replace('ws', 'http');
}
