/**
 * Adapts the browser's WebSocket to `FrameSocket`. No other file of the browser entry uses DOM
 * globals.
 *
 * It works around four gaps in the browser API:
 * - There is no send callback, so `bufferedAmount` is polled while it is non-zero.
 * - A connection cannot be terminated immediately, so it is closed and its events are ignored.
 * - Only close codes 1000 and 3000 or above are allowed.
 * - A frame's size can be checked only after the frame has fully arrived.
 *
 * Invariant: `closed` is called exactly once, as the last event.
 */
import type { Clock, Timer } from '@ds/clock';
import { CLOSE_CODES, type RefusalReason } from '../connection/close-reason.ts';
import type { FrameSocket, SocketEvents } from '../connection/frame-socket.ts';
import type { SendRequest } from './http-request.ts';

const POLL_INTERVAL_MS = 20;
const CLOSE_TIMEOUT_MS = 1_000;
const NORMAL = 1000;
const REASONS = new Map<number, string>(
  Object.entries(CLOSE_CODES).map(([reason, code]) => [code, reason]),
);

/** The subset of the WebSocket API that this package uses: https://websockets.spec.whatwg.org */
export interface WebSocketLike {
  /** Set to `'arraybuffer'` by the transport. */
  binaryType: string;
  /** Bytes passed to `send` and not yet transmitted, used for backpressure. */
  readonly bufferedAmount: number;
  /** Queues one binary frame. */
  send(data: Uint8Array<ArrayBuffer>): void;
  /** Starts the closing handshake. */
  close(code?: number, reason?: string): void;
  /** Called once the socket can send. */
  onopen: ((event: never) => void) | null;
  /** Called with each frame in `event.data`. */
  onmessage: ((event: never) => void) | null;
  /** Called with `event.code` when the connection has ended or failed. */
  onclose: ((event: never) => void) | null;
  /** Called when the connection fails, before `onclose`. */
  onerror: ((event: never) => void) | null;
}

/** The constructor of a WebSocket implementation, which starts dialling `url`. */
export type WebSocketConstructor = new (url: string) => WebSocketLike;

export interface DialOptions {
  readonly url: string;
  readonly clock: Clock;
  readonly maxFrameBytes: number;
  /** Undefined only if the client never dials a WebSocket. */
  readonly WebSocket: WebSocketConstructor | undefined;
}

export function dial(options: DialOptions): FrameSocket {
  return new BrowserSocket(options);
}

/** Sends cookies to other origins too, as a WebSocket does. */
export const sendRequest: SendRequest = async (url, { onData, ...request }) => {
  const init = { ...request, credentials: 'include', redirect: 'error' };
  const { status, body } = await fetch(url, init as RequestInit);
  // Safari cannot iterate over a stream.
  for (const reader = body?.getReader(); reader;) {
    const { value } = await reader.read();
    if (!value) break;
    if (status === 200) onData?.(value);
  }
  return status;
};

/** @throws {TypeError} if the runtime has no global WebSocket. */
export function ownWebSocket(): WebSocketConstructor {
  if (globalThis.WebSocket) return globalThis.WebSocket;
  throw new TypeError('no global WebSocket: pass the WebSocket option, or use openClientTransport');
}

export function randomBytes(length: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(length));
}

/**
 * Runs `task` as a microtask. Browsers throttle the timers of background tabs for up to a minute.
 */
export function defer(task: () => void): void {
  queueMicrotask(task);
}

/** Logs a warning to the browser console. */
export function warn(message: string): void {
  console.warn(`@ds/transport-ws: ${message}`);
}

/** Calls `listener` when the browser reports that it is online again. */
export function onOnline(listener: () => void): () => void {
  // `addEventListener` is undefined outside browsers.
  globalThis.addEventListener?.('online', listener);
  return () => globalThis.removeEventListener?.('online', listener);
}

class BrowserSocket implements FrameSocket {
  readonly #clock: Clock;
  readonly #ws: WebSocketLike;
  #events: SocketEvents | undefined;
  #refusal: RefusalReason | undefined;
  #sent: (() => void) | undefined;
  #pollTimer: Timer | undefined;
  #closing: Timer | undefined;

  constructor({ url, clock, maxFrameBytes, WebSocket }: DialOptions) {
    this.#clock = clock;
    let why: string | undefined;
    const ws: WebSocketLike = new WebSocket!(url);
    this.#ws = ws;
    ws.binaryType = 'arraybuffer';
    ws.onopen = () => this.#events?.opened();
    ws.onmessage = ({ data }: { data: unknown }) => {
      if (!(data instanceof ArrayBuffer)) this.#break('bad-frame', 'received a text frame');
      else if (data.byteLength > maxFrameBytes)
        this.#break('too-large', 'frame exceeds maxFrameBytes');
      else this.#events?.frame(new Uint8Array(data));
    };
    ws.onclose = ({ code, reason }: { code: number; reason: string }) => {
      const known = reason || REASONS.get(code) || why || `the connection was closed (${code})`;
      this.#ended(known.slice(0, 100));
    };
    // Browsers hide the cause, but `ws` provides a message. A 'close' event always follows.
    ws.onerror = ({ message }: { message?: string }) => (why = message);
  }

  get bufferedBytes(): number {
    return this.#ws.bufferedAmount;
  }

  listen(events: SocketEvents): void {
    this.#events = events;
  }

  send(frame: Uint8Array, sent?: () => void): void {
    this.#ws.send(frame as Uint8Array<ArrayBuffer>);
    if (sent === undefined) return;
    this.#sent = sent;
    this.#pollBuffered();
  }

  authenticated(): void {}

  close(code: number, reason: string): void {
    this.#ws.close(code < 3_000 ? NORMAL : code, reason);
    this.#closing ??= this.#clock.setTimer(CLOSE_TIMEOUT_MS, () => this.#ended('close timed out'));
  }

  destroy(): void {
    this.#ws.close();
    defer(() => this.#ended('terminated locally'));
  }

  #break(refusal: RefusalReason, problem: string): void {
    if (this.#refusal !== undefined) return;
    this.#refusal = refusal;
    this.#ws.close(CLOSE_CODES[refusal], refusal);
    this.#ended(problem);
  }

  #pollBuffered(): void {
    this.#pollTimer ??= this.#clock.setTimer(POLL_INTERVAL_MS, () => {
      this.#pollTimer = undefined;
      if (this.#ws.bufferedAmount > 0) this.#pollBuffered();
      this.#sent?.();
    });
  }

  #ended(problem: string): void {
    const events = this.#events;
    this.#events = undefined;
    this.#pollTimer?.cancel();
    this.#closing?.cancel();
    this.#sent = undefined;
    events?.closed({ problem, refusal: this.#refusal });
  }
}
