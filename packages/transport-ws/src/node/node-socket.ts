/**
 * Adapts a `ws` WebSocket to {@link FrameSocket}.
 *
 * Compression is disabled to prevent decompression bombs, and `maxPayload` is set. A node sends
 * no pongs, because heartbeats are ordinary frames.
 *
 * Invariants: `closed` is called exactly once, as the last event; every 'error' event is handled.
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import type { RefusalReason } from '../connection/close-reason.ts';
import type { FrameSocket, SocketEvents } from '../connection/frame-socket.ts';

const CLOSE_TIMEOUT_MS = 1_000;
/**
 * A frame of up to this size is copied into one buffer with its header, and written at once. For
 * small frames, that is cheaper than the two writes that `ws` makes, one for the header and one for
 * the payload.
 */
const MAX_COPIED_BYTES = 2_048;
const FINAL_BINARY = 0x82;
const MASKED = 0x80;
const TWO_BYTE_LENGTH = 126;

/** The masking key of outgoing frames. An inbound connection has none. */
export type Masking = 'none' | 'zero' | 'random';

interface WsOptions {
  perMessageDeflate: false;
  maxPayload: number;
  autoPong: boolean;
  closeTimeout: number;
}

export function wsOptions(maxFrameBytes: number): WsOptions {
  return {
    perMessageDeflate: false,
    maxPayload: maxFrameBytes,
    autoPong: false,
    closeTimeout: CLOSE_TIMEOUT_MS,
  };
}

export class NodeSocket implements FrameSocket {
  readonly #ws: WebSocket;
  readonly #maxUnauthenticatedBytes: number;
  readonly #onAuthenticated: () => void;
  readonly #masking: Masking;
  #tcp: Duplex | undefined;
  /** Whether `ws` was seen to pass a frame to `#tcp` synchronously. */
  #isLayered = false;
  /** The socket, once small frames may be written to it directly. */
  #unmasked: Duplex | undefined;
  #events: SocketEvents | undefined;
  #problem: string | undefined;
  #refusal: RefusalReason | undefined;
  #unauthenticatedBytes = 0;
  #isAuthenticated = false;
  readonly #count = (chunk: Buffer): void => {
    if (this.#isAuthenticated) {
      this.#events?.heard();
      return;
    }
    this.#unauthenticatedBytes += chunk.length;
    if (this.#unauthenticatedBytes > this.#maxUnauthenticatedBytes) {
      this.#break('too-large', 'too much data before authentication');
    }
  };

  constructor(
    ws: WebSocket,
    tcp: Duplex | undefined,
    maxUnauthenticatedBytes: number,
    onAuthenticated: () => void,
    masking: Masking,
  ) {
    this.#masking = masking;
    this.#ws = ws;
    this.#maxUnauthenticatedBytes = maxUnauthenticatedBytes;
    this.#onAuthenticated = onAuthenticated;
    if (tcp) this.#limit(tcp);
    // Bun provides no socket here for outbound connections.
    ws.on('upgrade', ({ socket }: { socket?: Duplex | null }) => (this.#tcp = socket ?? undefined));
    ws.on('open', () => {
      if (this.#tcp) this.#limit(this.#tcp);
      this.#events?.opened();
    });
    ws.on('message', (data: Buffer, isBinary: boolean) => this.#message(data, isBinary));
    ws.on('error', (error: Error & { code?: string }) => {
      this.#problem ??= error.message || error.code || 'the connection failed';
      this.#refusal ??= refusalOf(error.code);
    });
    ws.on('close', (code: number, reason: Buffer) => {
      const events = this.#events;
      this.#events = undefined;
      const problem = this.#problem ?? describeClose(code, reason);
      events?.closed({ problem, refusal: this.#refusal });
    });
  }

  get bufferedBytes(): number {
    return this.#ws.bufferedAmount;
  }

  /** Only the real `ws` on a TCP socket is known to count a frame until the kernel has it. */
  get holdsNoFrame(): boolean {
    return this.#isLayered && this.bufferedBytes === 0;
  }

  listen(events: SocketEvents): void {
    this.#events = events;
  }

  send(frame: Uint8Array, sent?: () => void): void {
    const tcp = this.#unmasked;
    if (tcp && frame.length <= MAX_COPIED_BYTES && this.#ws.readyState === this.#ws.OPEN) {
      tcp.write(withHeader(frame, this.#masking === 'zero'), sent);
    } else if (this.#isAuthenticated) {
      this.#ws.send(frame, sent);
    } else {
      this.#sendHandshakeFrame(frame, sent);
    }
  }

  /**
   * Sends a handshake frame through `ws`, and checks whether `ws` wrote it to the TCP socket before
   * returning. Only then may later frames be written directly to that socket without overtaking
   * frames of `ws`. The check passes for the real library without compression, but not for the
   * replacement that Bun provides under its name.
   */
  #sendHandshakeFrame(frame: Uint8Array, sent: (() => void) | undefined): void {
    const bytesWritten = (): number => (this.#tcp as Socket | undefined)?.bytesWritten ?? 0;
    const before = bytesWritten();
    this.#ws.send(frame, sent);
    this.#isLayered = bytesWritten() > before + frame.length;
  }

  authenticated(): void {
    if (this.#isLayered && this.#masking !== 'random') this.#unmasked = this.#tcp;
    this.#isAuthenticated = true;
    this.#onAuthenticated();
  }

  close(code: number, reason: string): void {
    this.#ws.close(code, reason);
  }

  destroy(): void {
    this.#ws.terminate();
  }

  #limit(tcp: Duplex): void {
    this.#tcp = tcp;
    // Count incoming bytes before `ws` buffers them, so that an unauthenticated peer can exceed the
    // size limit by at most one read.
    tcp.prependListener('data', this.#count);
  }

  #message(data: Buffer, isBinary: boolean): void {
    if (this.#refusal !== undefined) return;
    if (isBinary) this.#events?.frame(data);
    else this.#break('bad-frame', 'received a text frame');
  }

  #break(refusal: RefusalReason, problem: string): void {
    this.#refusal ??= refusal;
    this.#problem ??= problem;
    this.#ws.terminate();
  }
}

/** Returns a whole WebSocket frame (RFC 6455, section 5.2) for a payload below 64 KiB. */
function withHeader(payload: Uint8Array, hasZeroMask: boolean): Buffer {
  const { length } = payload;
  const isShort = length < TWO_BYTE_LENGTH;
  const maskAt = isShort ? 2 : 4;
  const start = hasZeroMask ? maskAt + 4 : maskAt;
  const frame = Buffer.allocUnsafe(start + length);
  frame[0] = FINAL_BINARY;
  frame[1] = (hasZeroMask ? MASKED : 0) | (isShort ? length : TWO_BYTE_LENGTH);
  if (!isShort) {
    frame[2] = length >> 8;
    frame[3] = length;
  }
  for (let at = maskAt; at < start; at += 1) frame[at] = 0;
  frame.set(payload, start);
  return frame;
}

function refusalOf(code: string | undefined): RefusalReason | undefined {
  if (code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH') return 'too-large';
  if (code === 'WS_ERR_UNSUPPORTED_DATA_PAYLOAD_LENGTH') return 'too-large';
  if (code === 'WS_ERR_TOO_MANY_BUFFERED_PARTS') return 'too-large';
  return code?.startsWith('WS_ERR_') ? 'not-a-websocket' : undefined;
}

function describeClose(code: number, reason: Buffer): string {
  const text = reason.toString('utf8').slice(0, 100);
  return text === '' ? `the connection was closed (${code})` : text;
}
