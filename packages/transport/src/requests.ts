/**
 * Request and response on top of a channel, with deadlines and cancellation: built once, here, so
 * that no protocol has to match answers to questions itself.
 *
 * A request is sent once and never retried, because only the caller knows whether that is safe. The
 * errors tell what can be known: `REQUEST_UNREACHABLE` and `REQUEST_SATURATED` mean the request was
 * not sent; `REQUEST_REFUSED` means the peer did not run it; after `REQUEST_TIMED_OUT`,
 * `REQUEST_INTERRUPTED` or an abort the peer may have run it. If the transport knows why there is
 * no connection, the reason is the error's `cause`.
 *
 * Invariants: a response settles only the request that asked for it, also across a restart of
 * either side (ids start at a random session number) and however often the network doubles it.
 * At most `maxPending` requests wait here and at most `maxServing` run here.
 *
 * Cost: one message each way, and one more for a request given up. All deadlines of one side share
 * a timer, which looks through what is waiting when it fires: at most once per deadline.
 */

import type { Clock } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  integer,
  name as nameKind,
  object,
  required,
} from '@ds/internal';
import { Answering, type RequestHandler } from './answering.ts';
import { Asking, type RequestOptions } from './asking.ts';
import { TransportError } from './errors.ts';
import { CANCEL, decodeFrame, type Frame, REQUEST, RESPONSE } from './request-frames.ts';
import type { Channel, NodeId, Transport, Unsubscribe } from './transport.ts';

export interface RequestsOptions<Request, Response> {
  readonly transport: Pick<Transport, 'channel' | 'onPeer' | 'problemWith'>;
  readonly clock: Clock;
  /** The channel's name. Both sides use the same. */
  readonly name: string;
  /** Checks what a peer asks, field by field; throws for what is malformed. */
  readonly decodeRequest: (plain: unknown) => Request;
  /** Checks what a peer answers, field by field; throws for what is malformed. */
  readonly decodeResponse: (plain: unknown) => Response;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
  /** Requests waiting for an answer at one time. @default 4096 */
  readonly maxPending?: number;
  /** Requests of others being worked on at one time. @default 4096 */
  readonly maxServing?: number;
  /** Answers kept for a peer that reads them slowly, in bytes. @default 4 MiB */
  readonly maxHeldBytes?: number;
}

const FIELDS: Fields<RequestsOptions<unknown, unknown>> = {
  transport: required(object<Transport>('a Transport', 'channel', 'onPeer')),
  clock: required(object<Clock>('a Clock', 'now', 'monotonic', 'setTimer')),
  name: required(nameKind),
  decodeRequest: required(callable),
  decodeResponse: required(callable),
  random: callable,
  maxPending: integer(1),
  maxServing: integer(1),
  maxHeldBytes: integer(1),
};

export interface RequestsStatus {
  readonly pending: number;
  readonly serving: number;
  /** Answers that wait until their askers have read those before, in bytes. */
  readonly heldBytes: number;
  /** Answers whose askers were gone, or read too slowly. */
  readonly lostResponses: number;
}

/** One protocol's questions and answers, in both directions. */
export class Requests<Request, Response> implements Disposable {
  readonly #channel: Channel<Frame>;
  readonly #asking: Asking;
  readonly #answering: Answering<Request, Response>;
  readonly #decodeResponse: (plain: unknown) => Response;
  readonly #unsubscribePeers: Unsubscribe;
  #closed = false;

  constructor(options: RequestsOptions<Request, Response>) {
    checkOptions('Requests', options as RequestsOptions<unknown, unknown>, FIELDS);
    const { transport, name, clock, decodeRequest, decodeResponse, random = Math.random } = options;
    const { maxPending = 4096, maxServing = 4096, maxHeldBytes = 4 * 2 ** 20 } = options;
    this.#channel = transport.channel(name, decodeFrame);
    this.#decodeResponse = decodeResponse;
    const send = (to: NodeId, frame: Frame) => this.#channel.send(to, frame);
    const session = Math.floor(random() * 2 ** 48).toString(36);
    const problemWith = (peer: NodeId) => transport.problemWith?.(peer);
    this.#asking = new Asking({ name, clock, maxPending, session, send, problemWith });
    const limits = { maxServing, maxHeldBytes };
    this.#answering = new Answering({ clock, decodeRequest, ...limits, send });
    this.#channel.onMessage((from, frame) => this.#receive(from, frame));
    this.#channel.onDrain((peer) => this.#peerReady(peer));
    this.#unsubscribePeers = transport.onPeer(({ kind, peer }) => {
      if (kind === 'up') {
        this.#peerReady(peer);
      } else {
        this.#asking.peerDown(peer);
        this.#answering.peerDown(peer);
      }
    });
  }

  /**
   * Asks `to` and resolves with its answer.
   * @throws {TransportError} `REQUEST_TIMED_OUT`, `REQUEST_UNREACHABLE`, `REQUEST_SATURATED`,
   * `REQUEST_INTERRUPTED`, `REQUEST_REFUSED`, `REQUEST_FAILED` (the peer's handler threw; see
   * `remoteCode`), or what `send` throws. An abort rejects with the signal's reason.
   */
  request(to: NodeId, body: Request, options: RequestOptions): Promise<Response> {
    return this.#asking.ask(to, body, options, this.#decodeResponse);
  }

  /**
   * Answers requests with `handle` until the result is called. What it throws reaches the asker as
   * `REQUEST_FAILED`, with the error's `code` and message: so do not throw secrets.
   */
  serve(handle: RequestHandler<Request, Response>): Unsubscribe {
    argument('serve: the handler', handle, callable);
    return this.#answering.handle(handle);
  }

  status(): RequestsStatus {
    const { answers, size } = this.#answering;
    return {
      pending: this.#asking.size,
      serving: size,
      heldBytes: answers.heldBytes,
      lostResponses: answers.lost,
    };
  }

  /** Whether it is closed, alone or with its transport. */
  isClosed(): boolean {
    // Channels of transports written for release 78e7923 lack the method.
    return this.#channel.isClosed?.() ?? false;
  }

  /** Rejects what is waiting with `TRANSPORT_CLOSED`, aborts what is being served. Idempotent. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#unsubscribePeers();
    this.#channel.close();
    const closed = new TransportError('TRANSPORT_CLOSED', 'the request channel was closed');
    this.#asking.close(closed);
    this.#answering.close(closed);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #receive(from: NodeId, frame: Frame): void {
    if (frame[0] === REQUEST) this.#answering.asked(from, frame);
    else if (frame[0] === RESPONSE) this.#asking.answered(from, frame[1], frame[2]);
    else if (frame[0] === CANCEL) this.#answering.cancelled(from, frame[1]);
    else this.#asking.failed(from, frame);
  }

  /** It is connected, or has room again. */
  #peerReady(peer: NodeId): void {
    this.#answering.answers.drained(peer);
    this.#asking.peerReady(peer);
  }
}
