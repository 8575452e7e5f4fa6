/**
 * The logic common to all transports: named channels, message validation, decoding and dispatch,
 * drop counters and peer events. A transport owns one table and adds the wire.
 *
 * ```
 *  node a                                                      node b
 *  channel.send(to, m)                                          handler(from, m)
 *       │ validate, check size                                       ▲
 *       ▼                                                            │ decode(m), or count and drop
 *  ChannelTable ──submit──▶ memory queue │ WebSocket │ simulator ──▶ ChannelTable
 * ```
 *
 * Invariant: a throwing handler does not affect other handlers or messages. Its error is an
 * application bug, so it becomes an unhandled rejection unless `onHandlerError` is set.
 */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  positive,
  required,
  type Validator,
  validator,
} from '@ds/internal';
import { isAuxiliary, secondName } from './auxiliary-channel.ts';
import { TransportError } from './errors.ts';
import type {
  Channel,
  NodeId,
  PeerEvent,
  Rejection,
  SendResult,
  TransportStatus,
  Unsubscribe,
} from './transport.ts';
import { measurePlain } from './transport.ts';
import { isZeroCopy } from './zero-copy-channel.ts';

/** Receives errors thrown by handlers. Without one they become unhandled rejections. */
export type HandlerErrorListener = (error: unknown) => void;

/** Options of {@link ChannelTable}. */
export interface ChannelTableOptions {
  /** Maximum message size, as {@link measurePlain} counts it. */
  readonly maxMessageBytes: number;
  /**
   * Sends a message of `bytes` bytes, and must copy or encode it before returning. It is called
   * only for valid messages within `maxMessageBytes`.
   */
  readonly submit: (to: NodeId, channel: string, message: unknown, bytes: number) => SendResult;
  /** Receives errors thrown by handlers. @default an unhandled rejection */
  readonly onHandlerError?: HandlerErrorListener | undefined;
  /** Called for each message that a channel's `decode` rejects. It must not throw. */
  readonly onRejected?: ((rejection: Rejection) => void) | undefined;
}

const FIELDS: Fields<ChannelTableOptions> = {
  maxMessageBytes: required(positive),
  submit: required(callable),
  onHandlerError: callable,
  onRejected: callable,
};

const CHANNEL_NAME = nameOf(64);
const NODE_ID = nameOf(128);

/** A listener set that may be modified during `emit`, for the events of a transport of your own. */
export class Listeners<A extends readonly unknown[]> {
  #listeners: readonly ((...args: A) => void)[] = [];
  readonly #onError: HandlerErrorListener;

  /** `onError` receives the errors that listeners throw. */
  constructor(onError: HandlerErrorListener = rethrowUnhandled) {
    this.#onError = onError;
  }

  /** The number of listeners. */
  get size(): number {
    return this.#listeners.length;
  }

  /** Subscribes `listener` until the returned function is called. */
  add(listener: (...args: A) => void): Unsubscribe {
    argument('a listener', listener, callable);
    // Wrapped so that adding the same function twice creates two subscriptions.
    const entry = (...args: A): void => listener(...args);
    this.#listeners = [...this.#listeners, entry];
    return () => {
      this.#listeners = this.#listeners.filter((other) => other !== entry);
    };
  }

  /** Calls the listeners in subscription order. One that throws does not affect the others. */
  emit(...args: A): void {
    for (const listener of this.#listeners) {
      try {
        listener(...args);
      } catch (error) {
        this.#onError(error);
      }
    }
  }

  /** Removes all listeners. */
  clear(): void {
    this.#listeners = [];
  }
}

/**
 * Implements channels, validation, decoding and counters for a transport of your own. The transport
 * moves `(to, channel, message)` over its wire, and calls {@link deliver}, {@link drain} and
 * {@link peerChanged}. Check the result with `@ds/transport/conformance`.
 */
export class ChannelTable {
  readonly #channels = new Map<string, OpenChannel>();
  readonly #peerListeners: Listeners<[event: PeerEvent]>;
  /** Peers for which `send` returned `'saturated'` and no drain event has fired since. */
  readonly #saturated = new Set<NodeId>();
  readonly #options: ChannelTableOptions;
  readonly #onHandlerError: HandlerErrorListener;
  #closed = false;
  #sent = 0;
  #delivered = 0;
  #rejected = 0;
  #noChannel = 0;
  #lastRejection: TransportStatus['lastRejection'];

  constructor(options: ChannelTableOptions) {
    checkOptions('ChannelTable', options, FIELDS);
    this.#options = options;
    this.#onHandlerError = options.onHandlerError ?? rethrowUnhandled;
    this.#peerListeners = new Listeners(this.#onHandlerError);
  }

  /** Whether {@link close} has been called. */
  get closed(): boolean {
    return this.#closed;
  }

  /** Returns the message counters for the transport's `status()`. */
  counts(): Pick<TransportStatus, 'sent' | 'delivered' | 'dropped' | 'lastRejection'> {
    return {
      sent: this.#sent,
      delivered: this.#delivered,
      dropped: { rejected: this.#rejected, noChannel: this.#noChannel },
      lastRejection: this.#lastRejection,
    };
  }

  /** Implements {@link Transport.onPeer}. */
  onPeer(listener: (event: PeerEvent) => void): Unsubscribe {
    return this.#peerListeners.add(listener);
  }

  /** Notifies listeners that a connection came up or went down. */
  peerChanged(event: PeerEvent): void {
    this.#peerListeners.emit(event);
    // The old connection's queue was discarded, so blocked senders can resume.
    if (event.kind === 'up') this.drain(event.peer);
  }

  /** Implements {@link Transport.channel}. */
  open<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    this.checkOpen();
    argument('channel: the name', name, CHANNEL_NAME);
    argument(`channel '${name}': decode`, decode, callable);
    const messages = new Listeners<[from: NodeId, message: M]>(this.#onHandlerError);
    const drains = new Listeners<[peer: NodeId]>(this.#onHandlerError);
    const entry: OpenChannel = { name, decode, messages: messages as Listeners<unknown[]>, drains };
    this.#register(entry);
    return {
      name,
      send: (to, message) => this.#send(entry, to, message),
      onMessage: (handle) => messages.add(handle),
      onDrain: (listener) => drains.add(listener),
      close: () => {
        if (this.#channels.get(entry.name) === entry) this.#channels.delete(entry.name);
        messages.clear();
        drains.clear();
      },
      isClosed: () => this.#channels.get(entry.name) !== entry,
    };
  }

  /**
   * Whether messages for the channel `name` may hold views of their frame.
   * @private
   */
  acceptsViews(name: string): boolean {
    const channel = this.#channels.get(name);
    return channel !== undefined && isZeroCopy(channel.decode);
  }

  /** Decodes and dispatches an incoming message, or counts it as dropped. Never throws. */
  deliver(from: NodeId, name: string, plain: unknown): void {
    if (this.#closed) return;
    const channel = this.#channels.get(name);
    if (channel === undefined || channel.messages.size === 0) {
      this.#noChannel += 1;
      return;
    }
    let message: unknown;
    try {
      message = channel.decode(plain);
    } catch (error) {
      // Hostile or outdated peers are expected, so this is reported in `status()` and not thrown.
      this.#rejected += 1;
      this.#lastRejection = { from, channel: name, error };
      this.#options.onRejected?.(this.#lastRejection);
      return;
    }
    this.#delivered += 1;
    channel.messages.emit(from, message);
  }

  /** Fires `onDrain` on every channel, if a send to `peer` has returned `saturated`. */
  drain(peer: NodeId): void {
    if (!this.#saturated.delete(peer)) return;
    for (const channel of this.#channels.values()) channel.drains.emit(peer);
  }

  /** Closes every channel and removes the listeners. */
  close(): void {
    this.#closed = true;
    this.#peerListeners.clear();
    for (const channel of this.#channels.values()) {
      channel.messages.clear();
      channel.drains.clear();
    }
    this.#channels.clear();
  }

  /**
   * Guards a method of the transport that must not run after `close`.
   *
   * @throws {TransportError} `TRANSPORT_CLOSED`
   */
  checkOpen(): void {
    if (this.#closed) throw new TransportError('TRANSPORT_CLOSED', 'the transport is closed');
  }

  /**
   * Adds a channel under its name. If the name is taken and exactly one of the two channels is
   * auxiliary, that one is renamed to `ds:NAME`; see auxiliary-channel.ts.
   */
  #register(entry: OpenChannel): void {
    const { name } = entry;
    const holder = this.#channels.get(name);
    this.#channels.set(name, holder === undefined ? entry : this.#resolveClash(holder, entry));
  }

  /** Returns the channel that keeps the name. */
  #resolveClash(holder: OpenChannel, entry: OpenChannel): OpenChannel {
    const [kept, moved] = isAuxiliary(entry.decode) ? [holder, entry] : [entry, holder];
    const name = secondName(entry.name);
    const canMove = isAuxiliary(moved.decode) && !isAuxiliary(kept.decode);
    if (!canMove || name === undefined || this.#channels.has(name)) {
      const message = `channel '${entry.name}' is open already on this transport; close the component that uses it, choose another name if the component takes one, or use a second transport`;
      throw new TransportError('TRANSPORT_CHANNEL_IN_USE', message);
    }
    moved.name = name;
    this.#channels.set(name, moved);
    return kept;
  }

  #send(entry: OpenChannel, to: NodeId, message: unknown): SendResult {
    const { name } = entry;
    this.checkOpen();
    if (this.#channels.get(name) !== entry) {
      throw new TransportError('TRANSPORT_CLOSED', `channel '${name}' is closed`);
    }
    if (typeof to !== 'string') argument('send: the destination node', to, NODE_ID);
    const bytes = measurePlain(message);
    if (bytes > this.#options.maxMessageBytes) {
      throw new TransportError(
        'TRANSPORT_MESSAGE_TOO_LARGE',
        `a message of ${bytes} bytes exceeds the limit of ${this.#options.maxMessageBytes}; send it in parts`,
      );
    }
    const result = this.#options.submit(to, name, message, bytes);
    if (result === 'queued') this.#sent += 1;
    else if (result === 'saturated') this.#saturated.add(to);
    return result;
  }
}

interface OpenChannel {
  /** The name on the wire. */
  name: string;
  readonly decode: (plain: unknown) => unknown;
  readonly messages: Listeners<unknown[]>;
  readonly drains: Listeners<[peer: NodeId]>;
}

/**
 * Validates a node id: a well-formed string of 1 to 128 bytes.
 * @throws {TypeError} for a non-string, {RangeError} for an invalid string.
 */
export function checkNodeId(id: NodeId): void {
  argument('a node id', id, NODE_ID);
}

function nameOf(maxBytes: number): Validator<string> {
  const fits = (value: unknown): boolean => {
    if (typeof value !== 'string' || value.length > maxBytes || !value.isWellFormed()) return false;
    return value !== '' && new TextEncoder().encode(value).length <= maxBytes;
  };
  return validator(`a name of 1 to ${maxBytes} bytes`, fits, 'string');
}

function rethrowUnhandled(error: unknown): void {
  void Promise.reject(error);
}
