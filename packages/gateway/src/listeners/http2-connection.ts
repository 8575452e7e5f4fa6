/**
 * One caller's HTTP/2 connection, with the limits that Node enforces only for HTTP/1.1: the size of
 * headers, the time for a request, and the time without one.
 *
 * Closing needs care. The kernel may still hold megabytes of a response that Node regards as sent,
 * and it discards them if a frame arrives for a closed socket. HTTP/2 clients send frames while they
 * read. So the gateway only half-closes, and waits for the client to close. To tell a slow reader
 * from a client that has vanished, it sends PING after large responses: the acknowledgement proves
 * that everything before it has arrived.
 */
import { maxHeaderSize } from 'node:http';
import {
  constants,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Socket } from 'node:net';
import type { OnRefusal, Refusal } from './refusals.ts';
import { SMALL_BODY_BYTES, UploadWindows } from './upload-windows.ts';

export interface Http2Timeouts {
  readonly headersTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly keepAliveTimeoutMs: number;
  readonly drainTimeoutMs: number;
}

/** How long a client has to close an ended connection, if it has little left to read. */
export const LINGER_MS = 10_000;
const LITTLE_BYTES = 65_536;
/**
 * A connection is closed if a request's headers exceed this size after decompression. HTTP/2's
 * header compression lets a client expand 2 KB to 8 MB.
 */
const MAX_TOLERATED_HEADER_BYTES = 16 * maxHeaderSize;
const PROTOCOL_ERRORS: readonly unknown[] = [
  'ERR_HTTP2_ERROR',
  'ERR_HTTP2_TOO_MANY_INVALID_FRAMES',
];

export class Http2Connection {
  readonly #session: ServerHttp2Session;
  readonly #socket: Socket;
  readonly #address: string | undefined;
  readonly #timeouts: () => Http2Timeouts;
  readonly #onRefusal: OnRefusal;
  readonly #windows: UploadWindows;
  #openStreams = 0;
  /** Of the latest request whose headers have arrived, or 0. */
  #lastStreamId = 0;
  /** Waits for the first request, and afterwards for the end of an idle period. */
  #timer: NodeJS.Timeout;
  /** How many of the socket's bytes the client is known to have received. */
  #deliveredBytes = 0;
  #isPinging = false;

  constructor(
    session: ServerHttp2Session,
    socket: Socket,
    timeouts: () => Http2Timeouts,
    onRefusal: OnRefusal,
  ) {
    this.#session = session;
    this.#socket = socket;
    this.#address = socket.remoteAddress;
    this.#timeouts = timeouts;
    this.#onRefusal = onRefusal;
    this.#windows = new UploadWindows(session, socket, () => {
      onRefusal('flowControl', this.#address);
      this.#cutOff();
    });
    const { headersTimeoutMs, keepAliveTimeoutMs } = timeouts();
    this.#timer = setTimeout(this.#closeIfIdle, Math.min(headersTimeoutMs, keepAliveTimeoutMs));
    session.once('close', () => clearTimeout(this.#timer));
    session.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (PROTOCOL_ERRORS.includes(code)) onRefusal('frames', this.#address);
    });
    socket.once('finish', () => this.#linger());
  }

  /** Sends GOAWAY. The connection closes after its open streams. */
  retire(): void {
    this.#session.close();
  }

  /** Starts to watch a stream. Returns false if it was refused. */
  admit(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, raw: readonly string[]): boolean {
    if (this.#lastStreamId === 0) {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(this.#closeIfIdle, this.#timeouts().keepAliveTimeoutMs);
    }
    this.#lastStreamId = stream.id!;
    this.#openStreams += 1;
    stream.once('close', this.#onStreamClose);
    if (!this.#checkSize(stream, raw)) return false;
    if (!stream.endAfterHeaders) this.#watchBody(stream, headers);
    return true;
  }

  #watchBody(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    const timer = setTimeout(() => {
      if (!stream.state.remoteClose) this.#refuse(stream, 408, 'time');
    }, this.#timeouts().requestTimeoutMs);
    stream.once('close', () => clearTimeout(timer));
    stream.once('trailers', (_trailers: unknown, _flags: unknown, raw?: string[]) => {
      this.#checkSize(stream, raw ?? []);
    });
    if (Number(headers['content-length']) <= SMALL_BODY_BYTES) return;
    this.#windows.begin();
    stream.once('close', () => this.#windows.end());
  }

  #checkSize(stream: ServerHttp2Stream, raw: readonly string[]): boolean {
    const bytes = sizeInHttp1(raw);
    if (bytes <= maxHeaderSize) return true;
    this.#refuse(stream, 431, 'headers');
    if (bytes > MAX_TOLERATED_HEADER_BYTES) this.#cutOff();
    return false;
  }

  /** Answers with only a status, and asks the client to send no more of its body (RFC 9113, 8.1). */
  #refuse(stream: ServerHttp2Stream, status: number, refusal: Refusal): void {
    this.#onRefusal(refusal, this.#address);
    stream.on('error', () => stream.destroy());
    if (stream.closed || stream.destroyed) return;
    if (stream.headersSent) stream.destroy(new Error('the request was refused'));
    else {
      stream.respond({ ':status': status }, { endStream: true });
      stream.resume();
      // Node 26 drops the headers of a stream that is closed in the same turn.
      if (!stream.endAfterHeaders) setImmediate(() => stream.close());
    }
  }

  #cutOff(): void {
    this.#session.destroy(
      new Error('the connection was refused'),
      constants.NGHTTP2_ENHANCE_YOUR_CALM,
    );
  }

  readonly #onStreamClose = (): void => {
    this.#openStreams -= 1;
    if (this.#openStreams > 0 || this.#session.destroyed) return;
    this.#timer.refresh();
    this.#confirmDelivery();
  };

  readonly #closeIfIdle = (): void => {
    if (this.#openStreams > 0) return;
    // Node emits no event for a stream whose headers never end, or which it has reset itself.
    const { lastProcStreamID = 0 } = this.#session.state;
    this.#session.close();
    if (lastProcStreamID <= this.#lastStreamId) return;
    this.#onRefusal('lostHeaders', this.#address);
    // `close` alone would wait for that stream forever. After it, this only half-closes the socket.
    this.#session.destroy();
  };

  get #hasMuchToRead(): boolean {
    return this.#socket.bytesWritten - this.#deliveredBytes > LITTLE_BYTES;
  }

  #confirmDelivery(): void {
    if (this.#isPinging || this.#session.destroyed || !this.#hasMuchToRead) return;
    const writtenBytes = this.#socket.bytesWritten;
    this.#isPinging = true;
    this.#session.ping((error) => {
      // The session is closing, and the bytes stay unconfirmed.
      if (error) return;
      this.#isPinging = false;
      this.#deliveredBytes = writtenBytes;
      if (this.#openStreams === 0) this.#confirmDelivery();
    });
  }

  #linger(): void {
    const slowMs = this.#hasMuchToRead ? this.#timeouts().drainTimeoutMs : 0;
    const timer = setTimeout(() => this.#socket.destroy(), Math.max(LINGER_MS, slowMs)).unref();
    this.#socket.once('close', () => clearTimeout(timer));
  }
}

/** What Node's HTTP/1.1 parser would count: no pseudo-header names, and all cookies on one line. */
function sizeInHttp1(raw: readonly string[]): number {
  let bytes = 0;
  for (let index = 0; index < raw.length; index += 2) {
    const name = raw[index]!;
    if (name[0] !== ':') bytes += name === 'cookie' ? '; '.length : name.length;
    bytes += raw[index + 1]!.length;
  }
  return bytes;
}
