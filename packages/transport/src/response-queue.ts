/**
 * Per-peer FIFO queue of RPC responses that met backpressure.
 *
 * When a peer's queue is full, further responses are replaced by small DROPPED notices, so that
 * those requests fail immediately instead of timing out.
 *
 * Invariant: each peer has at most `maxHeldBytes` of queued responses (or a single larger one), and
 * at most twice that including notices.
 */
import type { TransportError } from './errors.ts';
import { DROPPED, errorFrame, type Frame } from './request-frames.ts';
import type { NodeId, SendResult } from './transport.ts';
import { copyPlain, measurePlain } from './transport.ts';

interface PeerQueue {
  readonly frames: Frame[];
  bytes: number;
}

export class ResponseQueue {
  readonly #send: (to: NodeId, frame: Frame) => SendResult;
  readonly #maxHeldBytes: number;
  readonly #held = new Map<NodeId, PeerQueue>();
  #lost = 0;

  constructor(send: (to: NodeId, frame: Frame) => SendResult, maxHeldBytes: number) {
    this.#send = send;
    this.#maxHeldBytes = maxHeldBytes;
  }

  /** Responses dropped because the queue was full or the caller disconnected. */
  get lost(): number {
    return this.#lost;
  }

  /** Queued bytes, summed over all peers. */
  get heldBytes(): number {
    let bytes = 0;
    for (const held of this.#held.values()) bytes += held.bytes;
    return bytes;
  }

  send(to: NodeId, frame: Frame): void {
    const held = this.#held.get(to);
    if (held !== undefined) {
      this.#hold(held, frame);
      return;
    }
    const sent = this.#submit(to, frame);
    if (sent === 'unreachable') this.#lost += 1;
    if (sent !== 'saturated') return;
    const first: PeerQueue = { frames: [], bytes: 0 };
    this.#held.set(to, first);
    this.#hold(first, frame);
  }

  /** Sends queued responses to `peer` until its connection saturates again. */
  drained(peer: NodeId): void {
    const held = this.#held.get(peer);
    if (held === undefined) return;
    let next = 0;
    for (; next < held.frames.length; next += 1) {
      const frame = held.frames[next]!;
      if (this.#submit(peer, frame) === 'saturated') break;
      held.bytes -= measurePlain(frame);
    }
    held.frames.splice(0, next);
    if (held.frames.length === 0) this.#held.delete(peer);
  }

  /** Discards the responses queued for a disconnected peer. */
  forget(peer: NodeId): void {
    const frames = this.#held.get(peer)?.frames ?? [];
    this.#lost += frames.filter(([kind]) => kind !== DROPPED).length;
    this.#held.delete(peer);
  }

  #hold(held: PeerQueue, frame: Frame): void {
    const kept = plain(frame);
    const bytes = measurePlain(kept);
    if (held.frames.length === 0 || held.bytes + bytes <= this.#maxHeldBytes) {
      held.frames.push(copyPlain(kept));
      held.bytes += bytes;
      return;
    }
    this.#lost += 1;
    const notice: Frame = [DROPPED, frame[1]];
    const noticeBytes = measurePlain(notice);
    if (held.bytes + noticeBytes > 2 * this.#maxHeldBytes) return;
    held.frames.push(notice);
    held.bytes += noticeBytes;
  }

  #submit(to: NodeId, frame: Frame): SendResult {
    try {
      return this.#send(to, frame);
    } catch (error) {
      // The transport has closed, so the response cannot be delivered.
      if ((error as Partial<TransportError>).code === 'TRANSPORT_CLOSED') return 'unreachable';
      // The response is too large or not plain data, so send that error in its place.
      return this.#send(to, errorFrame(frame[1], error));
    }
  }
}

/** Returns `frame`, or an error frame if it is not plain data. */
function plain(frame: Frame): Frame {
  try {
    measurePlain(frame);
    return frame;
  } catch (error) {
    return errorFrame(frame[1], error);
  }
}
