/**
 * Serializes pipelined HTTP requests on each connection.
 *
 * If they ran concurrently, the server would buffer every response for a client that never reads.
 * So each request starts after the previous response is sent, and also sees that request's writes.
 *
 * Invariant: at most one response is buffered per connection. Cost: one map lookup per request.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** A client that pipelines more requests than this is disconnected. */
const MAX_WAITING = 2_048;

export class ConnectionQueue {
  readonly #waiting = new WeakMap<Socket, (() => void)[]>();

  /** Calls `begin` when all earlier responses on the connection have been sent. */
  add({ socket }: IncomingMessage, response: ServerResponse, begin: () => void): void {
    const waiting = this.#waiting.get(socket);
    const start = (): void => {
      response.on('close', () => this.#next(socket));
      begin();
    };
    if (waiting === undefined) {
      this.#waiting.set(socket, []);
      start();
    } else if (waiting.length < MAX_WAITING) {
      waiting.push(start);
    } else {
      socket.destroy();
    }
  }

  #next(socket: Socket): void {
    const next = socket.destroyed ? undefined : this.#waiting.get(socket)?.shift();
    if (next === undefined) this.#waiting.delete(socket);
    else next();
  }
}
