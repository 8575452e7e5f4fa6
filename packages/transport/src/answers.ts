/**
 * Answers on their way to those who asked.
 *
 * An answer that finds the connection full waits here, behind those before it, until there is room.
 * If a peer asks for more than it reads, its answers are dropped, and it is told so: each of its
 * requests then fails at once, not after a timeout.
 *
 * Invariant: no more than `maxHeldBytes` of answers (or a single larger one) wait for one peer, and
 * as much again of notices that an answer was dropped.
 */
import type { TransportError } from './errors.ts';
import { DROPPED, errorFrame, type Frame } from './request-frames.ts';
import type { NodeId, SendResult } from './transport.ts';
import { copyPlain, measurePlain } from './transport.ts';

interface Held {
  readonly frames: Frame[];
  bytes: number;
}

export class Answers {
  readonly #send: (to: NodeId, frame: Frame) => SendResult;
  readonly #maxHeldBytes: number;
  readonly #held = new Map<NodeId, Held>();
  #lost = 0;

  constructor(send: (to: NodeId, frame: Frame) => SendResult, maxHeldBytes: number) {
    this.#send = send;
    this.#maxHeldBytes = maxHeldBytes;
  }

  /** Answers that were dropped, or whose askers were gone. */
  get lost(): number {
    return this.#lost;
  }

  /** Bytes that wait for room, to all peers together. */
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
    const first: Held = { frames: [], bytes: 0 };
    this.#held.set(to, first);
    this.#hold(first, frame);
  }

  /** There is room again. */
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

  /** The peer is gone, and so are its questions. */
  forget(peer: NodeId): void {
    const frames = this.#held.get(peer)?.frames ?? [];
    this.#lost += frames.filter(([kind]) => kind !== DROPPED).length;
    this.#held.delete(peer);
  }

  #hold(held: Held, frame: Frame): void {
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
      // The transport was closed meanwhile, so nobody waits for the answer.
      if ((error as Partial<TransportError>).code === 'TRANSPORT_CLOSED') return 'unreachable';
      // The answer itself cannot be sent (too large, not plain): say so instead.
      return this.#send(to, errorFrame(frame[1], error));
    }
  }
}

/** The frame, or one that says why it cannot be sent. */
function plain(frame: Frame): Frame {
  try {
    measurePlain(frame);
    return frame;
  } catch (error) {
    return errorFrame(frame[1], error);
  }
}
