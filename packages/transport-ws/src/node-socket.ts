/**
 * Adapts a `ws` WebSocket to {@link FrameSocket}.
 *
 * Compression is disabled to prevent decompression bombs, and `maxPayload` is set. Pings get no
 * pong, because heartbeats are ordinary frames.
 *
 * Invariants: `closed` is called exactly once, as the last event; every 'error' event is handled.
 */
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import type { RefusalReason } from './close-reason.ts';
import type { FrameSocket, SocketEvents } from './frame-socket.ts';

const CLOSE_TIMEOUT_MS = 1_000;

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
  #tcp: Duplex | undefined;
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
  ) {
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

  listen(events: SocketEvents): void {
    this.#events = events;
  }

  send(frame: Uint8Array, sent?: () => void): void {
    this.#ws.send(frame, sent);
  }

  authenticated(): void {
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
    // Counts bytes before `ws` buffers them, so it exceeds the limit by at most one read.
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
