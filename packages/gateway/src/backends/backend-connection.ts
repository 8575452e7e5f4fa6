/**
 * One keep-alive connection to a backend. Unlike undici alone, it tolerates an unrequested
 * `100 Continue`, reads an early response to an upload, never takes a reset for a body's end, and
 * delivers all that it has received when the backend closes.
 *
 * A pool gives a client one request at a time, so a response starts with the first bytes that are
 * read after `dispatch`.
 */
import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { InterimResponses } from './interim-responses.ts';
import { type buildConnector, Client, type Dispatcher, withReadableEnvironment } from './undici.ts';

type WriteCallback = (error?: NodeJS.ErrnoException | null) => void;

const NO_BYTES = Buffer.alloc(0);

/** Node's TLS layer discards the result of an empty write, so this one goes to the descriptor. */
function writeNothingBelowTls(socket: Socket, done: WriteCallback): void {
  const { fd = -1 } = (socket as Socket & { _handle?: { fd?: number } | null })._handle ?? {};
  let failure: NodeJS.ErrnoException | undefined;
  try {
    // A socket has no descriptor on Windows.
    if (fd >= 0) writeSync(fd, NO_BYTES);
  } catch (error) {
    failure = error as NodeJS.ErrnoException;
  }
  // The TLS layer is still inside its read.
  process.nextTick(done, failure);
}

/** The receiver of a response, which may have paused it for a slow caller. */
export interface ResponseReader {
  /** Takes the rest of the received bytes synchronously, without backpressure. */
  drain(): void;
}

/** A pool passes the options on to its connection unchanged, but wraps the handler. */
export interface BackendDispatch extends Dispatcher.DispatchOptions {
  readonly reader: ResponseReader;
  /** undici reads it, although its types omit it. */
  readonly servername: string | undefined;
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
      connect: (target, done) =>
        connect(target, (...result) => {
          if (result[1]) this.#watch(result[1]);
          withReadableEnvironment(() => done(...result));
        }),
    });
    // After an upgrade, the socket lives on in a tunnel.
    this.on('disconnect', () => (this.#socket = undefined));
  }

  override dispatch(options: BackendDispatch, handler: Dispatcher.DispatchHandler): boolean {
    this.#reader = options.reader;
    this.#interim.expectResponse();
    return super.dispatch(options, handler);
  }

  #watch(socket: Socket): void {
    const read = socket.read.bind(socket);
    this.#socket = socket;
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
    // Bun and Deno have sockets of their own.
    if (!process.versions.bun && !process.versions.deno) this.#checkEnd(socket, write);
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
   * Node 20 reports a reset as the end of the stream if unread bytes precede it. The kernel still
   * holds the error then, and an empty write, which sends nothing, returns it. A reset that follows
   * the backend's FIN has cut off nothing, and gives EPIPE instead.
   */
  #checkEnd(socket: Socket, write: Socket['_write']): void {
    const push = socket.push.bind(socket);
    socket.push = (chunk, encoding) => {
      const mayWrite = socket.writable && socket.writableLength === 0;
      if (chunk !== null || this.#socket !== socket || !mayWrite) return push(chunk, encoding);
      const end: WriteCallback = (error) => {
        if (error?.code === 'ECONNRESET') socket.destroy(Object.assign(error, { syscall: 'read' }));
        else push(null);
      };
      if ('encrypted' in socket) writeNothingBelowTls(socket, end);
      else write(NO_BYTES, 'buffer' as BufferEncoding, end);
      return false;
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
