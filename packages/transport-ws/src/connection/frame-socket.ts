/**
 * Interface of a frame-oriented connection, implemented over `ws` (node-socket.ts), the browser's
 * WebSocket (browser-socket.ts), plain HTTP (http-endpoint.ts) and test doubles.
 */
import type { RefusalReason } from './close-reason.ts';

export interface SocketEvents {
  /** An outbound connection is open and frames may be sent. Not called for inbound ones. */
  opened(): void;
  /** Part of a frame has arrived. Browsers cannot report this. */
  heard(): void;
  frame(bytes: Uint8Array): void;
  /** Called once, as the last event. `refusal` is set if the socket layer found a violation. */
  closed(ending: { readonly problem: string; readonly refusal: RefusalReason | undefined }): void;
}

export interface FrameSocket {
  /** Bytes passed to `send` and not yet written to the operating system. */
  readonly bufferedBytes: number;
  /** Whether all frames passed to `send` may be overwritten. Absent if the socket cannot tell. */
  readonly holdsNoFrame?: boolean;
  /** Sets the event listener. Must be called synchronously after the socket is created. */
  listen(events: SocketEvents): void;
  /** Sends `frame`, which must not be modified until `holdsNoFrame`. Calls `sent` once it is written. */
  send(frame: Uint8Array, sent?: () => void): void;
  /** Lifts the limits on unauthenticated connections. */
  authenticated(): void;
  /** Closes gracefully with a close code and reason. */
  close(code: number, reason: string): void;
  /** Terminates the connection immediately. */
  destroy(): void;
}
