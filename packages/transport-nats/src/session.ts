/**
 * One session with a peer, from its handshake to its end: batching, fragmentation, sequence numbers
 * and flow control.
 *
 * Core NATS delivers at most once and does not report a loss. Every packet, including a heartbeat,
 * therefore has a sequence number, and a gap ends the session.
 *
 * Invariants:
 * - The messages that the peer receives are a prefix of those that were sent.
 * - At most `maxQueuedBytes`, plus one channel name, are unacknowledged, wherever they are
 *   buffered.
 * - The fragments of at most one frame are waiting to be reassembled.
 */
import { Buffer } from 'node:buffer';
import type { Timer } from '@ds/clock';
import {
  FrameReader,
  FrameWriter,
  MAX_CHANNEL_BYTES,
  ProtocolError,
  SLAB_BYTES,
} from '@ds/internal/frames';
import { nodeCodec } from '@ds/internal/node-codec';
import type { SendResult } from '@ds/transport';
import type { DropReason } from './errors.ts';
import type { ResolvedOptions } from './options.ts';
import {
  ACK,
  ACK_REQUEST,
  CLOSE,
  DATA,
  FRAGMENT,
  SESSION_OVERHEAD_BYTES,
  type SessionCipher,
  sequenceOf,
} from './packet-encryption.ts';

const ACK_EVERY_BYTES = 2 ** 20;
const EMPTY = new Uint8Array(0);

export interface SessionHost {
  readonly outbound: SessionCipher;
  readonly inbound: SessionCipher;
  maxPayloadBytes(): number;
  publish(packet: Buffer): void;
  deliver(channel: string, plain: unknown): void;
  /** Called when a saturated session is at most half full again. */
  drained(): void;
  /** Called for a dropped packet that leaves the session intact. */
  dropped(reason: DropReason): void;
  /** Called when the session must end: with the fault, or without if the peer closed it. */
  ended(reason?: DropReason): void;
}

export class Session {
  readonly #options: ResolvedOptions;
  readonly #host: SessionHost;
  readonly #writer = new FrameWriter(nodeCodec, (frame) => this.#sendFrame(frame));
  readonly #reader: FrameReader;
  #flushTimer: Timer | undefined;
  #nextOutbound = 0;
  #nextInbound = 0;
  #inFlightBytes = 0;
  /** Received bytes that have not been acknowledged. */
  #owedBytes = 0;
  #fragments: Buffer[] = [];
  #fragmentBytes = 0;
  /**
   * The size of the largest packet sent so far, and how many more bytes the peer must acknowledge
   * before that packet is known to have arrived.
   */
  #largest = { bytes: 0, aheadBytes: 0 };
  #silentMs = 0;
  #saturated = false;
  #closed = false;

  constructor(options: ResolvedOptions, host: SessionHost) {
    this.#options = options;
    this.#host = host;
    this.#reader = new FrameReader({
      codec: nodeCodec,
      maxMessageBytes: options.maxMessageBytes,
      deliver: (channel, plain) => {
        host.deliver(channel, plain);
        return !this.#closed;
      },
    });
  }

  get queuedBytes(): number {
    return this.#inFlightBytes + this.#writer.pendingBytes;
  }

  /** The size of the largest packet sent, if the peer has not acknowledged it. */
  get unconfirmedPacketBytes(): number | undefined {
    return this.#largest.aheadBytes > 0 ? this.#largest.bytes : undefined;
  }

  submit(channel: string, message: unknown, bytes: number): SendResult {
    if (this.queuedBytes + bytes > this.#options.maxQueuedBytes) {
      if (!this.#saturated) {
        this.#saturated = true;
        // Without the request, a window below `ACK_EVERY_BYTES` would wait for a heartbeat.
        this.flush();
        this.#send(ACK_REQUEST, EMPTY);
      }
      return 'saturated';
    }
    this.#writer.add(channel, message);
    this.#flushTimer ??= this.#options.clock.setTimer(0, () => this.flush());
    return 'queued';
  }

  flush(): void {
    this.#flushTimer?.cancel();
    this.#flushTimer = undefined;
    this.#writer.flush();
  }

  /**
   * Sends a heartbeat, or returns false if the peer has been silent for `deadAfterMs`. Silence is
   * counted in heartbeats, so that a pause of this process is not blamed on the peer.
   * @param countsSilence is false if the peer's packets may be queued behind a large message
   */
  heartbeat(countsSilence: boolean): boolean {
    if (this.#silentMs >= this.#options.deadAfterMs) return false;
    if (countsSilence) this.#silentMs += this.#options.heartbeatIntervalMs;
    this.#acknowledge();
    return true;
  }

  /** Handles a session packet of at least `SESSION_OVERHEAD_BYTES`. */
  receive(packet: Buffer): void {
    const host = this.#host;
    const isCurrent = host.inbound.matches(packet);
    const body = isCurrent ? host.inbound.open(packet) : undefined;
    const sequence = sequenceOf(packet);
    if (body === undefined) host.dropped(isCurrent ? 'wrong-key' : 'stale');
    else if (sequence < this.#nextInbound) host.dropped('replayed');
    else if (sequence > this.#nextInbound) host.ended('gap');
    else {
      this.#nextInbound += 1;
      this.#silentMs = 0;
      try {
        this.#handle(packet[1]!, body);
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
        host.ended(error.reason);
      }
    }
  }

  /** Sends the buffered messages and a goodbye. */
  close(): void {
    this.flush();
    this.#send(CLOSE, EMPTY);
    this.#closed = true;
  }

  #handle(kind: number, body: Buffer): void {
    if (kind === DATA || kind === FRAGMENT) this.#receiveData(kind, body);
    else if (kind === ACK) this.#receiveCredit(body);
    else if (kind === ACK_REQUEST) this.#acknowledge();
    else this.#host.ended();
  }

  #receiveData(kind: number, body: Buffer): void {
    this.#fragmentBytes += body.length;
    const limit = Math.max(SLAB_BYTES, this.#options.maxMessageBytes + MAX_CHANNEL_BYTES);
    if (this.#fragmentBytes > limit) throw new ProtocolError('too-large', 'frame too large');
    if (body.length === 0) throw new ProtocolError('bad-frame', 'empty data packet');
    this.#owedBytes += body.length;
    this.#fragments.push(body);
    if (kind === DATA) {
      const frame = this.#fragments.length === 1 ? body : Buffer.concat(this.#fragments);
      this.#fragments = [];
      this.#fragmentBytes = 0;
      this.#reader.read(frame);
    }
    if (this.#owedBytes >= ACK_EVERY_BYTES) this.#acknowledge();
  }

  #receiveCredit(body: Buffer): void {
    if (body.length !== 4 || body.readUInt32BE(0) > this.#inFlightBytes) {
      throw new ProtocolError('bad-frame', 'invalid acknowledgement');
    }
    this.#inFlightBytes -= body.readUInt32BE(0);
    this.#largest.aheadBytes -= body.readUInt32BE(0);
    if (this.#saturated && this.queuedBytes * 2 <= this.#options.maxQueuedBytes) {
      this.#saturated = false;
      this.#host.drained();
    }
  }

  #acknowledge(): void {
    const body = Buffer.allocUnsafe(4);
    body.writeUInt32BE(this.#owedBytes);
    this.#owedBytes = 0;
    this.#send(ACK, body);
  }

  #sendFrame(frame: Uint8Array): void {
    this.#inFlightBytes += frame.length;
    const room = this.#host.maxPayloadBytes() - SESSION_OVERHEAD_BYTES;
    const firstBytes = Math.min(room, frame.length);
    if (firstBytes + SESSION_OVERHEAD_BYTES > this.#largest.bytes) {
      const aheadBytes = this.#inFlightBytes - frame.length + firstBytes;
      this.#largest = { bytes: firstBytes + SESSION_OVERHEAD_BYTES, aheadBytes };
    }
    for (let at = 0; at < frame.length; at += room) {
      this.#send(at + room < frame.length ? FRAGMENT : DATA, frame.subarray(at, at + room));
    }
  }

  #send(kind: number, body: Uint8Array): void {
    if (this.#closed) return;
    this.#host.publish(this.#host.outbound.seal(kind, this.#nextOutbound++, body));
  }
}
