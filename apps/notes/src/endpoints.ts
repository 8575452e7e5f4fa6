/** The names and paths that clients and server share. */

/** The node id under which clients know all servers. */
export const SERVER = 'notes';
/** The WebSocket endpoint, on the port that serves the page. */
export const SOCKET_PATH = '/door';
/** The cookie that identifies a browser. */
export const VISITOR = 'notes-visitor';
/** The query parameter that names a page, so that the demo can tell it which server it is on. */
export const PAGE = 'page';
/** Answers with a {@link ServersStatus}. A POST to `/servers/NUMBER/kill` kills that server. */
export const SERVERS_PATH = '/servers';

export interface ServersStatus {
  /** Whether each server is running. */
  readonly areUp: readonly boolean[];
  /** The index of the asking page's server, or null while it has none. */
  readonly own: number | null;
}
