/**
 * The callers' HTTP/1 connections: which of them are in use, and whether one that has sent a FIN
 * still waits for its response.
 *
 * A client may half-close after its request (RFC 9112, 9.6). One that has given up sends the same
 * FIN, and only a write tells them apart, because a closed socket answers it with a reset. So if the
 * response takes long, the client is probed with `100 Continue`, which it must accept at any time
 * (RFC 9110, 15.2).
 */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { OnRefusal } from './refusals.ts';

const PROBE_INTERVAL_MS = 500;
/** Most responses come sooner, so that a client sees no probe. */
const QUIET_INTERVALS = 2;

/** Responses that may last forever, and are not waited for. */
export const endlessResponses: WeakSet<object> = new WeakSet();

export class Http1Connections {
  /** The latest response of each connection. Undefined before the first, and in a tunnel. */
  readonly #responses = new Map<Socket, ServerResponse | undefined>();
  readonly #onRefusal: OnRefusal;

  constructor(onRefusal: OnRefusal) {
    this.#onRefusal = onRefusal;
  }

  add(socket: Socket): void {
    const address = socket.remoteAddress;
    // Node answers these itself, and then destroys the socket with the cause.
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'HPE_HEADER_OVERFLOW') this.#onRefusal('headers', address);
      // Browsers open connections in advance, and may never use them.
      if (code === 'ERR_HTTP_REQUEST_TIMEOUT' && socket.bytesRead > 0)
        this.#onRefusal('time', address);
    });
    this.#responses.set(socket, undefined);
    socket.allowHalfOpen = true;
    socket.once('close', () => this.#responses.delete(socket));
    socket.once('end', () => this.#watchHalfClosed(socket));
  }

  setResponse(socket: Socket, response: ServerResponse | undefined): void {
    if (!socket.destroyed) this.#responses.set(socket, response);
  }

  /** Whether a response has ended, but part of it still waits for a slow reader. */
  get isFlushing(): boolean {
    return [...this.#responses.values()].some((it) => it?.writableEnded && !it.writableFinished);
  }

  /** Closes every connection that does not wait for the end of a response. */
  closeUnlessAnswering(): void {
    for (const [socket, response] of this.#responses) {
      if (!response || response.writableFinished || endlessResponses.has(response))
        socket.destroy();
    }
  }

  #watchHalfClosed(socket: Socket): void {
    const response = this.#responses.get(socket);
    if (!response || response.writableEnded) return;
    const leftDuringResponse = response.headersSent;
    let writtenBytes = socket.bytesWritten;
    let intervals = 0;
    const timer = setInterval(() => {
      const isStalled = socket.bytesWritten === writtenBytes && socket.writableLength === 0;
      writtenBytes = socket.bytesWritten;
      intervals += 1;
      if (response.headersSent) {
        // No probe fits into a body, so a stream that is quiet would never notice.
        if (isStalled && (leftDuringResponse || endlessResponses.has(response))) socket.destroy();
      } else if (intervals > QUIET_INTERVALS && response.req.httpVersion === '1.1') {
        response.socket?.write('HTTP/1.1 100 Continue\r\n\r\n');
      }
    }, PROBE_INTERVAL_MS);
    socket.once('close', () => clearInterval(timer));
  }
}
