/**
 * Sends a traced request, preceded by the frame with its trace context.
 *
 * Tracing must not keep a request from being sent. The context is therefore left out if the
 * transport rejects its frame, or if the send queue to the peer is full. It is also left out if
 * context and request together exceed `maxMessageBytes`, because even an empty queue may have no
 * room for both.
 */
import type { TraceContext } from '@ds/internal';
import { TransportError } from './errors.ts';
import { contextFrame, type Frame, type RequestFrame } from './request-frames.ts';
import { measurePlain, type NodeId, type SendResult } from './transport.ts';

export class ContextSender {
  readonly #send: (to: NodeId, frame: Frame) => SendResult;
  readonly #maxMessageBytes: number;
  /**
   * For each peer, the id of the request whose context was sent last. A request that waits for
   * queue space does not send its context again, because each repeat would take the space that it
   * waits for.
   */
  readonly #latest = new Map<NodeId, string>();
  readonly #saturated = new Set<NodeId>();

  constructor(send: (to: NodeId, frame: Frame) => SendResult, maxMessageBytes: number) {
    this.#send = send;
    this.#maxMessageBytes = maxMessageBytes;
  }

  /** Returns the result of sending `request`. */
  send(to: NodeId, request: RequestFrame, context: TraceContext): SendResult {
    if (!this.#saturated.has(to) && this.#latest.get(to) !== request[1]) {
      this.#sendContext(to, request, context);
    }
    const sent = this.#send(to, request);
    if (sent === 'saturated') this.#saturated.add(to);
    return sent;
  }

  peerReady(peer: NodeId): void {
    this.#saturated.delete(peer);
  }

  peerDown(peer: NodeId): void {
    this.#saturated.delete(peer);
    this.#latest.delete(peer);
  }

  #sendContext(to: NodeId, request: RequestFrame, context: TraceContext): void {
    const frame = contextFrame(request[1], context);
    if (measurePlain(frame) + measurePlain(request) > this.#maxMessageBytes) return;
    try {
      if (this.#send(to, frame) === 'queued') this.#latest.set(to, request[1]);
    } catch (error) {
      // Possible only if the transport does not state its limit.
      if (error instanceof TransportError && error.code === 'TRANSPORT_MESSAGE_TOO_LARGE') return;
      throw error;
    }
  }
}
