/**
 * A client's connection over server-sent events or long polling. http-endpoint.ts describes the
 * protocol.
 *
 * The event stream is read with `fetch` and not with `EventSource`, which would reconnect silently
 * and hide the messages that were lost in between.
 *
 * Invariants: at most one `send` and one `poll` are in flight, so bytes stay in order; `closed` is
 * called exactly once, as the last event.
 */
import type { Timer } from '@ds/clock';
import { fromBase64 } from '@ds/internal';
import { ProtocolError, type RefusalReason } from '../connection/close-reason.ts';
import type { FrameSocket, SocketEvents } from '../connection/frame-socket.ts';
import {
  CLOSE_TIMEOUT_MS,
  MAX_BODY_BYTES,
  RecordQueue,
  RecordReader,
} from '../connection/http-records.ts';
import type { ResolvedBrowserOptions } from './browser-options.ts';
import { defer, randomBytes } from './browser-socket.ts';
import { fallbackUrl, type HttpRequest } from './http-request.ts';

const MAX_LINE_LENGTH = 2 * MAX_BODY_BYTES;
const PROXY_PAUSE_MS = 250;
/**
 * How often a request is repeated after a proxy has answered 502 or 504. It is small because the
 * node is then probably gone, and the client should soon open a new connection instead.
 */
const MAX_BAD_GATEWAYS = 2;
const DATA_LINE = /^data: ?([A-Za-z\d+/]*={0,2})\r?$/;

type Options = ResolvedBrowserOptions & { readonly url: string };

export class HttpClientSocket implements FrameSocket {
  readonly #options: Options;
  readonly #url: string;
  readonly #leaving = new AbortController();
  readonly #queue = new RecordQueue();
  readonly #reader: RecordReader;
  readonly #decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  #events: SocketEvents | undefined;
  /** Identifies this connection to the node. It is the first frame received. */
  #secret = '';
  #partialLine = '';
  #sends = 0;
  #isSending = false;
  #bytesInFlight = 0;
  #closing: Timer | undefined;

  constructor(carrier: 'sse' | 'polling', options: Options) {
    this.#options = options;
    // A load balancer can hash this key to send all requests of a connection to one node.
    const key = new DataView(randomBytes(4).buffer).getUint32(0).toString(36);
    this.#url = fallbackUrl(options.url, key);
    this.#reader = new RecordReader({
      maxFrameBytes: () => options.maxFrameBytes,
      allocate: options.codec.allocate,
      frame: (frame) => this.#receiveFrame(frame),
      close: (reason) => this.#end(reason),
    });
    (carrier === 'sse' ? this.#readEvents() : this.#poll()).then(
      () => this.#end('the connection was closed'),
      (error) => this.#end(describe(error)),
    );
  }

  get bufferedBytes(): number {
    return this.#queue.bytes + this.#bytesInFlight;
  }

  listen(events: SocketEvents): void {
    this.#events = events;
  }

  send(frame: Uint8Array, sent?: () => void): void {
    if (this.#closing) return;
    this.#queue.addFrame(frame, sent);
    void this.#sendQueued();
  }

  authenticated(): void {}

  close(_code: number, reason: string): void {
    if (this.#secret === '') {
      this.destroy();
    } else if (!this.#closing) {
      // The node ends its side once it has read this record.
      this.#queue.addClose(reason);
      this.#endSoon('close timed out');
      void this.#sendQueued();
    }
  }

  destroy(): void {
    this.#leaving.abort();
    defer(() => this.#end('terminated locally'));
  }

  #readEvents(): Promise<void> {
    return this.#request('sse', 0, { onData: (bytes) => this.#receive(bytes, true) });
  }

  async #poll(): Promise<void> {
    let receivedBytes = 0;
    const onData = (bytes: Uint8Array): void => {
      receivedBytes += bytes.length;
      this.#receive(bytes, false);
    };
    await this.#request('polling', 0, { onData });
    // An empty response ends the connection.
    for (let acknowledged = 0; acknowledged < receivedBytes && !this.#leaving.signal.aborted;) {
      acknowledged = receivedBytes;
      await this.#request('poll', acknowledged, { onData });
    }
  }

  async #sendQueued(): Promise<void> {
    if (this.#isSending) return;
    this.#isSending = true;
    try {
      while (this.#queue.bytes > 0 && !this.#leaving.signal.aborted) {
        const { body, sent } = this.#queue.take();
        this.#bytesInFlight = body.length;
        this.#sends += 1;
        await this.#request('send', this.#sends, { body });
        this.#bytesInFlight = 0;
        sent();
      }
      this.#isSending = false;
    } catch (error) {
      // If the node has closed the connection, its reason is still on the way.
      this.#endSoon(describe(error));
    }
  }

  async #request(
    action: string,
    sequence: number,
    content: Pick<HttpRequest, 'body' | 'onData'>,
    badGateways = 0,
  ): Promise<void> {
    const { signal } = this.#leaving;
    const headers = { 'ds-request': `${action} ${sequence} ${this.#secret}`.trim() };
    const send = (): Promise<number> =>
      this.#options.sendRequest(this.#url, { method: 'POST', signal, headers, ...content });
    // A server may close an idle connection just as it is reused. A repetition is safe, because the
    // node recognizes it by its sequence number.
    const status = await send().catch((error) => {
      if (sequence === 0 || signal.aborted) throw error;
      return send();
    });
    // A 429 or 503 from a proxy means "slow down", so the request is repeated after a pause. If
    // that goes on for long, heartbeats stop arriving, which ends the connection.
    const isBackpressure = status === 429 || status === 503;
    const isBadGateway = (status === 502 || status === 504) && badGateways < MAX_BAD_GATEWAYS;
    if ((isBackpressure || isBadGateway) && sequence > 0) {
      await new Promise<void>((resolve) => this.#options.clock.setTimer(PROXY_PAUSE_MS, resolve));
      return this.#request(action, sequence, content, badGateways + Number(isBadGateway));
    }
    if (status === 410) {
      throw new Error('the node does not know the connection; a load balancer must be sticky');
    }
    if (status !== (action === 'send' ? 204 : 200)) throw new Error(`HTTP status ${status}`);
  }

  #receive(bytes: Uint8Array, isEventStream: boolean): void {
    if (this.#leaving.signal.aborted) return;
    this.#events?.heard();
    try {
      if (isEventStream) this.#receiveLines(bytes);
      else this.#reader.read(bytes);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      // Before the secret, the response may be a proxy's page and not the node's violation.
      if (this.#secret === '') this.#end('the response is not from a client listener');
      else this.#end(error.message, error.reason);
    }
  }

  #receiveLines(bytes: Uint8Array): void {
    const lines = this.#decoder.decode(bytes).split('\n');
    lines[0] = this.#partialLine + lines[0];
    this.#partialLine = lines.pop()!;
    if (this.#partialLine.length > MAX_LINE_LENGTH) {
      throw new ProtocolError('too-large', 'an event is too long');
    }
    for (const line of lines) {
      // Blank lines end events, and a proxy may add comments.
      if (!line.startsWith('data:')) continue;
      const base64 = DATA_LINE.exec(line)?.[1];
      if (base64 === undefined || base64.length % 4 !== 0) {
        throw new ProtocolError('bad-frame', 'an event is not base64');
      }
      this.#reader.read(fromBase64(base64));
    }
  }

  #receiveFrame(frame: Uint8Array): void {
    if (this.#secret !== '') {
      this.#events?.frame(frame);
      return;
    }
    const secret = this.#decoder.decode(frame);
    if (!/^[\da-f]{32}$/.test(secret)) throw new ProtocolError('bad-hello', 'malformed secret');
    this.#secret = secret;
    this.#events?.opened();
  }

  #endSoon(problem: string): void {
    if (this.#events === undefined) return;
    this.#closing ??= this.#options.clock.setTimer(CLOSE_TIMEOUT_MS, () => this.#end(problem));
  }

  #end(problem: string, refusal?: RefusalReason): void {
    const events = this.#events;
    this.#events = undefined;
    this.#closing?.cancel();
    this.#leaving.abort();
    events?.closed({ problem, refusal });
  }
}

function describe(error: unknown): string {
  return (error instanceof Error && error.message) || 'the connection failed';
}
