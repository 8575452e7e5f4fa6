/**
 * The listener's side of one connection over server-sent events or long polling. http-endpoint.ts
 * describes the protocol.
 *
 * Invariants: bytes are passed on in order and at most once, and a gap ends the connection; one
 * body is being read and one written at most; `closed` is called exactly once, as the last event.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock, Timer } from '@ds/clock';
import { toBase64 } from '@ds/internal';
import { ProtocolError, type RefusalReason } from '../connection/close-reason.ts';
import type { FrameSocket, SocketEvents } from '../connection/frame-socket.ts';
import {
  CLOSE_TIMEOUT_MS,
  MAX_BODY_BYTES,
  RecordQueue,
  RecordReader,
} from '../connection/http-records.ts';

/** Turns off the buffering of nginx. */
const UNBUFFERED = { 'x-accel-buffering': 'no' };
const BINARY = { 'content-type': 'application/octet-stream' };

export interface HttpServerSocketOptions {
  readonly carrier: 'sse' | 'polling';
  readonly secret: string;
  readonly clock: Clock;
  readonly maxFrameBytes: number;
  readonly maxUnauthenticatedBytes: number;
  authenticated(): void;
  gone(): void;
}

export class HttpServerSocket implements FrameSocket {
  readonly #options: HttpServerSocketOptions;
  readonly #queue = new RecordQueue();
  readonly #reader: RecordReader;
  #events: SocketEvents | undefined;
  /** The event stream, or the latest poll until it is written. */
  #response: ServerResponse | undefined;
  /** A poll that arrived before Node reported the previous one as written. */
  #nextPoll: ServerResponse | undefined;
  /** The request whose body is being read. */
  #upload: IncomingMessage | undefined;
  #bytesInFlight = 0;
  #writtenBytes = 0;
  #sends = 0;
  /** What the client may still send; unlimited once it is authenticated. */
  #allowanceBytes: number;
  #closing: Timer | undefined;
  #hasEnded = false;

  /** `response` answers the request that opens the connection. */
  constructor(options: HttpServerSocketOptions, response: ServerResponse) {
    this.#options = options;
    const { carrier, secret, maxFrameBytes, maxUnauthenticatedBytes } = options;
    this.#allowanceBytes = maxUnauthenticatedBytes;
    this.#reader = new RecordReader({
      maxFrameBytes: () => (this.isAuthenticated ? maxFrameBytes : maxUnauthenticatedBytes),
      allocate: (length) => Buffer.allocUnsafe(length),
      frame: (frame) => this.#events?.frame(frame),
      close: (reason) => this.#end(reason),
    });
    if (carrier === 'sse') {
      response.writeHead(200, { 'content-type': 'text/event-stream', ...UNBUFFERED });
    }
    this.#queue.addFrame(Buffer.from(secret));
    this.#hold(response);
  }

  get isAuthenticated(): boolean {
    return this.#allowanceBytes === Number.POSITIVE_INFINITY;
  }

  get bufferedBytes(): number {
    return this.#queue.bytes + this.#bytesInFlight;
  }

  listen(events: SocketEvents): void {
    this.#events = events;
  }

  send(frame: Uint8Array, sent?: () => void): void {
    if (this.#closing || this.#hasEnded) return;
    this.#queue.addFrame(frame, sent);
    this.#write();
  }

  authenticated(): void {
    this.#allowanceBytes = Number.POSITIVE_INFINITY;
    this.#options.authenticated();
  }

  close(_code: number, reason: string): void {
    if (this.#closing || this.#hasEnded) return;
    this.#queue.addClose(reason);
    const { clock } = this.#options;
    this.#closing = clock.setTimer(CLOSE_TIMEOUT_MS, () => this.#end('close timed out'));
    this.#write();
  }

  destroy(): void {
    this.#end('terminated locally');
  }

  /** Completes `response` as soon as there is something to send. */
  poll(receivedBytes: number, response: ServerResponse): void {
    const isWaiting = this.#response !== undefined && this.#bytesInFlight === 0;
    const hasAll = receivedBytes === this.#writtenBytes;
    const isNext = hasAll && !isWaiting && this.#nextPoll === undefined;
    if (this.#options.carrier !== 'polling' || !isNext) {
      response.writeHead(409).end();
      this.#end('a response was lost');
      return;
    }
    if (this.#response === undefined) this.#hold(response);
    else this.#nextPoll = response;
  }

  /** Reads upload number `sequence`. Nothing is passed on until its body is complete. */
  receive(sequence: number, request: IncomingMessage, response: ServerResponse): void {
    // A client has only one upload in flight. If an earlier one is still being read, the client has
    // given up on it and is now repeating it, so drop the earlier one.
    this.#upload?.destroy();
    this.#upload = request;
    const chunks: Buffer[] = [];
    let bytes = 0;
    request.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > Math.min(MAX_BODY_BYTES, this.#allowanceBytes)) {
        this.#end('a request body is too large', 'too-large');
        return;
      }
      chunks.push(chunk);
      this.#events?.heard();
    });
    request.once('end', () => {
      if (this.#upload !== request) return;
      this.#upload = undefined;
      const isRepeated = sequence <= this.#sends;
      const isNext = sequence === this.#sends + 1;
      response.writeHead(isRepeated || isNext ? 204 : 409).end();
      if (isNext) this.#read(Buffer.concat(chunks));
      else if (!isRepeated) this.#end('a request was lost');
    });
  }

  #read(body: Buffer): void {
    this.#sends += 1;
    this.#allowanceBytes -= body.length;
    try {
      this.#reader.read(body);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#end(error.message, error.reason);
    }
  }

  #hold(response: ServerResponse): void {
    this.#response = response;
    response.once('close', () => {
      if (this.#response === response) this.#end('the connection was closed');
    });
    this.#write();
    // Send the response headers now, although there is no data yet. Until a proxy has them, it
    // takes a waiting poll for a slow request: it times it out, counts it against its concurrency
    // limit, and may declare the node unhealthy.
    if (!response.headersSent) response.writeHead(200, { ...BINARY, ...UNBUFFERED }).flushHeaders();
  }

  #write(): void {
    const response = this.#response;
    if (response === undefined || this.#bytesInFlight > 0 || this.#queue.bytes === 0) return;
    const { body, sent } = this.#queue.take();
    const isStream = this.#options.carrier === 'sse';
    this.#bytesInFlight = body.length;
    this.#writtenBytes += body.length;
    const written = (error?: Error | null): void => {
      // After an error the response emits 'close', which ends the connection.
      if (error || this.#hasEnded) return;
      this.#bytesInFlight = 0;
      if (!isStream) this.#advancePoll();
      if (this.#closing && this.bufferedBytes === 0) this.#end('closed locally');
      else this.#write();
      sent();
    };
    if (isStream) {
      response.write(`data: ${toBase64(body)}\n\n`, written);
    } else {
      if (!response.headersSent) {
        response.writeHead(200, { ...BINARY, 'content-length': body.length });
      }
      response.end(body, written);
    }
  }

  #advancePoll(): void {
    const next = this.#nextPoll;
    this.#response = undefined;
    this.#nextPoll = undefined;
    if (next) this.#hold(next);
  }

  #end(problem: string, refusal?: RefusalReason): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#closing?.cancel();
    this.#upload?.destroy();
    this.#upload = undefined;
    this.#nextPoll?.destroy();
    const response = this.#response;
    if (this.#bytesInFlight > 0) response?.destroy();
    else response?.end();
    const events = this.#events;
    this.#events = undefined;
    this.#options.gone();
    events?.closed({ problem, refusal });
  }
}
