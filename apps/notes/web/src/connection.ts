/** The page's connection to a server. It reconnects, and falls back to plain HTTP if needed. */
import { type BrowserTransport, openBrowserTransport } from '@ds/transport-ws/browser';
import { PAGE, SERVER, SOCKET_PATH, VISITOR } from '../../src/endpoints.ts';

/** Identifies this browser. */
const [, visitor = crypto.randomUUID()] =
  document.cookie.match(new RegExp(`${VISITOR}=([\\w-]+)`)) ?? [];

/** Identifies this page. */
export const page: string = crypto.randomUUID();

export function connect(): BrowserTransport {
  // biome-ignore lint/suspicious/noDocumentCookie: the cookie store is not in all browsers yet
  document.cookie = `${VISITOR}=${visitor}; SameSite=Strict; Max-Age=31536000; Path=/`;
  return openBrowserTransport({
    self: `${visitor}/${page}`,
    nodes: { [SERVER]: `${location.origin.replace('http', 'ws')}${SOCKET_PATH}?${PAGE}=${page}` },
  });
}

/** Which browser a connection comes from, by its name. */
export function browserOf(id: string): string {
  return id.split('/')[0] as string;
}

/** Whether it is another browser than this one, whose other tabs show the same person. */
export function isElsewhere({ id }: { readonly id: string }): boolean {
  return browserOf(id) !== visitor;
}
