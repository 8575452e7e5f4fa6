/** The names and paths that clients and server share. */

/** The server's node id. */
export const SERVER = 'notes';
/** The WebSocket endpoint, on the port that serves the page. */
export const SOCKET_PATH = '/door';
/** The cookie that identifies a browser. */
export const VISITOR = 'notes-visitor';
