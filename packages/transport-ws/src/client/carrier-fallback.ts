/**
 * Chooses a client's *carrier*, the protocol that carries its frames to one node: a WebSocket,
 * server-sent events or long polling.
 *
 * A browser cannot tell a proxy that blocks WebSockets from a node that is down. Trying the next
 * carrier after every failure would leave clients on long polling after each restart of the node. A
 * failed dial therefore starts a probe, a plain GET that only a client listener answers with 204.
 *
 * Invariant: a carrier is passed over only if it failed although the node had answered a probe.
 */
import type { Timer } from '@ds/clock';
import { type Validator, validator } from '@ds/internal';
import type { FrameSocket, SocketEvents } from '../connection/frame-socket.ts';
import type { ResolvedBrowserOptions } from './browser-options.ts';
import { defer } from './browser-socket.ts';
import { fallbackUrl } from './http-request.ts';

/** What carries a client's messages: a WebSocket, server-sent events or long polling. */
export type Carrier = 'websocket' | 'sse' | 'polling';

export const CARRIERS: readonly Carrier[] = ['websocket', 'sse', 'polling'];

export const carrierList: Validator<readonly Carrier[]> = /* @__PURE__ */ validator(
  "a non-empty array of 'websocket', 'sse' or 'polling'",
  (value) =>
    Array.isArray(value) && value.length > 0 && value.every((one) => CARRIERS.includes(one)),
);

export class CarrierChoice {
  readonly #url: string;
  readonly #options: ResolvedBrowserOptions;
  readonly #onReachable: () => void;
  #index = 0;
  /** Whether the node has answered a probe since the last dial that proved anything. */
  #isReachable = false;
  #wasReachableAtDial = false;
  #probing: AbortController | undefined;
  #slowDial: Timer | undefined;

  /** `onReachable` should dial, unless a dial is in progress. */
  constructor(url: string, options: ResolvedBrowserOptions, onReachable: () => void) {
    this.#url = url;
    this.#options = options;
    this.#onReachable = onReachable;
  }

  get current(): Carrier {
    return this.#options.carriers[this.#index]!;
  }

  dial(): FrameSocket {
    const { clock, dial, handshakeTimeoutMs } = this.#options;
    const options = { ...this.#options, url: this.#url };
    const carrier = this.current;
    this.#wasReachableAtDial = this.#isReachable;
    // Some proxies leave an upgrade unanswered. Probing meanwhile saves a second timeout.
    this.#slowDial = clock.setTimer(handshakeTimeoutMs / 4, () => this.#probe());
    if (carrier === 'websocket') return dial(options);
    // Imported on demand, so that a bundler puts the fallbacks in a file of their own.
    return whenLoaded(async () => {
      const { HttpClientSocket } = await import('./http-client-socket.ts');
      return () => new HttpClientSocket(carrier, options);
    });
  }

  /** The node has answered over the current carrier, or the client is closing. */
  settle(): void {
    this.#isReachable = false;
    this.#slowDial?.cancel();
    this.#probing?.abort();
  }

  /**
   * Records that the node did not answer an attempt to connect. Returns true if the next attempt
   * should use another carrier: a WebSocket, server-sent events or long polling.
   */
  failed(hasTimedOut: boolean): boolean {
    this.#slowDial?.cancel();
    const isBlocked = hasTimedOut ? this.#isReachable : this.#wasReachableAtDial;
    if (!isBlocked) {
      // The node may be down, or the client on another network.
      this.#index = 0;
      this.#probe();
      return false;
    }
    this.#index = (this.#index + 1) % this.#options.carriers.length;
    this.#isReachable = this.#index > 0;
    return this.#isReachable;
  }

  #probe(): void {
    const { carriers, clock, handshakeTimeoutMs, sendRequest } = this.#options;
    if (carriers.length === 1 || this.#probing || this.#isReachable) return;
    const probing = new AbortController();
    const { signal } = probing;
    const timeout = clock.setTimer(handshakeTimeoutMs, () => probing.abort());
    signal.onabort = () => {
      timeout.cancel();
      this.#probing = undefined;
    };
    this.#probing = probing;
    const answered = (status: unknown): void => {
      const isReachable = status === 204 && !signal.aborted;
      probing.abort();
      if (!isReachable) return;
      this.#isReachable = true;
      this.#onReachable();
    };
    // A failure is not reported, because the dial that caused the probe is.
    sendRequest(fallbackUrl(this.#url, 'probe'), { method: 'GET', signal }).then(
      answered,
      answered,
    );
  }
}

/** A placeholder for a socket whose code is still loading. Nothing is sent before it has opened. */
function whenLoaded(load: () => Promise<() => FrameSocket>): FrameSocket {
  let socket: FrameSocket | undefined;
  let events: SocketEvents | undefined;
  const end = (problem: string): void => {
    const ended = events;
    events = undefined;
    ended?.closed({ problem, refusal: undefined });
  };
  let isCancelled = false;
  const cancel = (): void => {
    isCancelled = true;
    defer(() => end('terminated locally'));
  };
  load().then(
    (open) => {
      if (isCancelled) return;
      socket = open();
      socket.listen(events!);
    },
    (error) => end(`cannot load the fallback carriers: ${error}`),
  );
  return {
    get bufferedBytes() {
      return socket?.bufferedBytes ?? 0;
    },
    listen: (given) => (events = given),
    send: (frame, sent) => socket?.send(frame, sent),
    authenticated() {},
    close: (code, reason) => (socket ? socket.close(code, reason) : cancel()),
    destroy: () => (socket ? socket.destroy() : cancel()),
  };
}
