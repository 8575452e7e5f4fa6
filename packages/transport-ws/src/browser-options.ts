/** The options of a client's transport: their defaults, and the checks on them. */

import { type Clock, systemClock } from '@ds/clock';
import {
  callable,
  checkOptions,
  type Fields,
  object,
  required,
  text,
  validator,
} from '@ds/internal';
import { Backoff, type BackoffOptions } from '@ds/resilience';
import { checkNodeId, type HandlerErrorListener, type NodeId } from '@ds/transport';
import { ownWebSocket } from './browser-socket.ts';
import type { ProblemListener } from './connection-errors.ts';
import {
  addresses,
  COMMON_FIELDS,
  checkFrameLimits,
  checkPeer,
  type FrameLimits,
} from './limits.ts';

export interface BrowserTransportOptions {
  /**
   * This client's name: its identity, or its identity, `/` and what tells this page from others of
   * the same identity. The node refuses every other name.
   */
  readonly self: NodeId;
  /** The nodes to keep a connection with, by name and `wss://` address of their client door. */
  readonly nodes: Readonly<Record<NodeId, string>>;
  /**
   * Shows the node whose client this is; up to 4,096 bytes. A function is called at every dial, so
   * that it can renew an expired token; `signal` is aborted when the dial is given up. Leave it out
   * if a cookie identifies the client. @default ''
   */
  readonly token?: string | ((signal: AbortSignal) => string | Promise<string>);
  /** @default the page's own WebSocket */
  readonly WebSocket?: WebSocketConstructor;
  /** @default systemClock */
  readonly clock?: Clock;
  /** A number in [0, 1), for the jitter of reconnecting. @default Math.random */
  readonly random?: () => number;
  /** The same as on the nodes. @default 5_000 */
  readonly heartbeatMs?: number;
  /** A connection on which nothing was heard for so long is down. @default 15_000 */
  readonly deadAfterMs?: number;
  /** From dialling to the end of the handshake, and for `token`. @default 10_000 */
  readonly handshakeTimeoutMs?: number;
  /** The largest message, as `measurePlain` counts; the same as on the nodes. @default 1 MiB */
  readonly maxMessageBytes?: number;
  /** The largest frame taken from a node. @default maxMessageBytes + 66, and at least 128 KiB */
  readonly maxFrameBytes?: number;
  /** What may wait for one node before `send` says `saturated`. @default 2 MiB or more */
  readonly maxQueuedBytes?: number;
  /** How long to wait before dialling again. @default 100 ms growing to 10_000 ms, full jitter */
  readonly backoff?: Omit<BackoffOptions, 'random'>;
  /** Called with what handlers and `token` throw. @default an unhandled rejection */
  readonly onHandlerError?: HandlerErrorListener;
  /**
   * Called with the reason why a node is not connected; again for the same reason only after the
   * node was connected.
   * @default a line on the console
   */
  readonly onProblem?: ProblemListener;
}

const FIELDS: Fields<BrowserTransportOptions> = {
  ...COMMON_FIELDS,
  self: required(text),
  nodes: required(addresses),
  token: validator('a string, or a function that returns one', (value) =>
    ['string', 'function'].includes(typeof value),
  ),
  WebSocket: validator('a class that has the interface of WebSocket', isClass),
  random: callable,
  backoff: object('options for the waits between dials'),
};

/** The part of the WebSocket API that is used: https://websockets.spec.whatwg.org */
export interface WebSocketLike {
  binaryType: string;
  readonly bufferedAmount: number;
  send(data: Uint8Array<ArrayBuffer>): void;
  close(code?: number, reason?: string): void;
  onopen: ((event: never) => void) | null;
  onmessage: ((event: never) => void) | null;
  onclose: ((event: never) => void) | null;
  onerror: ((event: never) => void) | null;
}

export type WebSocketConstructor = new (url: string) => WebSocketLike;

/** `Reflect.construct` looks at its third argument without calling it. */
function isClass(value: unknown): boolean {
  try {
    Reflect.construct(Object, [], value as WebSocketConstructor);
    return true;
  } catch {
    return false;
  }
}

export interface ResolvedBrowserOptions extends FrameLimits {
  readonly self: NodeId;
  readonly nodes: ReadonlyMap<NodeId, string>;
  readonly token: (signal: AbortSignal) => string | Promise<string>;
  readonly WebSocket: WebSocketConstructor;
  readonly clock: Clock;
  readonly handshakeTimeoutMs: number;
  readonly newBackoff: () => Backoff;
  readonly onHandlerError: HandlerErrorListener | undefined;
  readonly onProblem: ProblemListener | undefined;
}

/** @throws {TypeError | RangeError} that names the wrong option. */
export function resolveBrowserOptions(options: BrowserTransportOptions): ResolvedBrowserOptions {
  return resolve(checkOptions('openBrowserTransport', options, FIELDS));
}

function resolve({
  self,
  nodes,
  token = '',
  WebSocket = ownWebSocket(),
  clock = systemClock,
  random = Math.random,
  heartbeatMs = 5_000,
  deadAfterMs = 15_000,
  handshakeTimeoutMs = 10_000,
  maxMessageBytes = 2 ** 20,
  maxFrameBytes,
  maxQueuedBytes = Math.max(2 * 2 ** 20, maxMessageBytes),
  backoff = { initialMs: 100, maxMs: 10_000 },
  onHandlerError,
  onProblem,
}: BrowserTransportOptions): ResolvedBrowserOptions {
  checkNodeId(self);
  const frames = { heartbeatMs, deadAfterMs, maxMessageBytes, maxFrameBytes, maxQueuedBytes };
  const newBackoff = (): Backoff => new Backoff({ ...backoff, random });
  newBackoff();
  for (const [id, url] of Object.entries(nodes)) checkPeer(id, url);
  if (Object.hasOwn(nodes, self)) throw new RangeError(`'${self}' is one of the nodes`);
  return {
    self,
    nodes: new Map(Object.entries(nodes)),
    token: typeof token === 'string' ? () => token : token,
    WebSocket,
    clock,
    ...checkFrameLimits(frames),
    handshakeTimeoutMs,
    newBackoff,
    onHandlerError,
    onProblem,
  };
}
