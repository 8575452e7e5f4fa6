/**
 * One keep-alive connection to a backend. Unlike undici alone, it tolerates an unrequested
 * `100 Continue`, reads an early response to an upload, never takes a reset for a body's end, and
 * delivers all that it has received when the backend closes.
 *
 * A pool gives a client one request at a time, so a response starts with the first bytes that are
 * read after `dispatch`.
 */
import type { Socket } from 'node:net';
import { InterimResponses } from './interim-responses.ts';
import { type buildConnector, Client, type Dispatcher } from './undici.ts';

type WriteCallback = (error?: NodeJS.ErrnoException | null) => void;

/** The receiver of a response, which may have paused it for a slow caller. */
export interface ResponseReader extends Dispatcher.DispatchHandler {
  /** Takes the rest of the received bytes synchronously, without backpressure. */
  drain(): void;
}

export class BackendConnection extends Client {
  #reader: ResponseReader | undefined;
  #socket: Socket | undefined;
  readonly #interim = new InterimResponses();

  constructor(origin: URL, connect: buildConnector.connector, keepAliveMs?: number) {
    super(origin, {
      ...(keepAliveMs && { keepAliveTimeout: keepAliveMs, keepAliveMaxTimeout: keepAliveMs }),
      // The timeouts of undici have a resolution of one second, and cannot exempt event streams.
      headersTimeout: 0,
      bodyTimeout: 0,
      // The socket hooks below are written for llhttp, which UNDICI_USE_MILO would replace.
      useMilo: false,
      connect: (target, done) =>
        connect(target, (...result) => {
          if (result[1]) this.#watch(result[1]);
          done(...result);
        }),
    });
    // After an upgrade, the socket lives on in a tunnel.
    this.on('disconnect', () => (this.#socket = undefined));
  }

  override dispatch(options: Dispatcher.DispatchOptions, reader: ResponseReader): boolean {
    this.#reader = reader;
    this.#interim.expectResponse();
    return super.dispatch(options, reader);
  }

  #watch(socket: Socket): void {
    const read = socket.read.bind(socket);
    this.#socket = socket;
    // The request may come from an idle connection that undici gave up for its stray bytes.
    this.#interim.expectResponse();
    socket.read = (size) => {
      const chunk: Buffer | null = read(size);
      if (chunk !== null && this.#socket === socket) this.#interim.rewrite(chunk);
      return chunk;
    };
    const [write, writev] = [socket._write.bind(socket), socket._writev!.bind(socket)];
    socket._write = (chunk, encoding, done) =>
      write(chunk, encoding, this.#readFirst(socket, done));
    socket._writev = (chunks, done) => writev(chunks, this.#readFirst(socket, done));
    this.#drainBeforeClose(socket);
    // Rename the error code, so that undici reports a failure. On ECONNRESET it would treat a body
    // without a declared length as complete, although the reset has cut it off (RFC 9112, 8).
    socket.prependListener('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNRESET') error.code = 'ECONNABORTED';
    });
  }

  /**
   * A backend that has sent its whole response may close the connection, which it regards as idle,
   * while undici's parser is paused for a slow caller. undici would then fail the response without
   * parsing the rest. That rest is at most the socket's read buffer.
   */
  #drainBeforeClose(socket: Socket): void {
    const drain = (): void => {
      if (this.#socket === socket) this.#reader?.drain();
    };
    socket.prependListener('end', drain);
    // A reset destroys the socket before any event, and undici parses nothing after that.
    const destroy = socket.destroy.bind(socket);
    socket.destroy = (error?: NodeJS.ErrnoException) => {
      if (error?.syscall === 'read') drain();
      return destroy(error);
    };
  }

  /**
   * Delays the error of a failed write until the socket has been read to its end. A backend may
   * reject an upload and close without reading it (RFC 9112, 9.5). Reporting the failed write
   * immediately would destroy the socket while the backend's response is still unread.
   */
  #readFirst(socket: Socket, done: WriteCallback): WriteCallback {
    return (error) => {
      const isReset = error?.code === 'EPIPE' || error?.code === 'ECONNRESET';
      if (!isReset || this.#socket !== socket || socket.destroyed) done(error);
      else socket.once('close', () => done(error));
    };
  }
}
