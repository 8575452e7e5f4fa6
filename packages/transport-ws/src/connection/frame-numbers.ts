/**
 * Numbers the frames of a connection, so that a lost, repeated or reordered one closes it.
 *
 * TCP keeps frames in order, but a runtime's WebSocket or a proxy may not. Frames refer to channels
 * by numbers that earlier frames assigned, so one such fault would misdirect every later message.
 *
 * Each frame after the handshake ends with its position in its direction: 32 bits, little-endian,
 * wrapping. A heartbeat is a frame with only its number, and so exposes the loss of the last frame.
 *
 * A side offers numbers by ending a random field of its handshake with a fixed marker, as TLS 1.3
 * does in the server's random value (RFC 8446, section 4.1.3). A peer without the marker is refused.
 */
import { ProtocolError } from './close-reason.ts';

export const FRAME_NUMBER_BYTES = 4;
/** 'DSSEQ1' */
const MARKER = [0x44, 0x53, 0x53, 0x45, 0x51, 0x31];

/** Overwrites the end of `random` with the offer, and returns it. */
export function offerNumbers<Bytes extends Uint8Array>(random: Bytes): Bytes {
  random.set(MARKER, random.length - MARKER.length);
  return random;
}

/** @throws {ProtocolError} unless the peer's `random` field ends with the offer */
export function checkOffer(random: Uint8Array): void {
  if (MARKER.every((byte, at) => random[random.length - MARKER.length + at] === byte)) return;
  throw new ProtocolError('wrong-version', 'the peer does not number its frames; upgrade it');
}

export class FrameNumbers {
  #sent = 0;
  #received = 0;

  /** Writes the next number into the last {@link FRAME_NUMBER_BYTES} of `frame`. */
  stamp(frame: Uint8Array): void {
    const at = frame.length - FRAME_NUMBER_BYTES;
    for (let i = 0; i < FRAME_NUMBER_BYTES; i += 1) frame[at + i] = this.#sent >>> (8 * i);
    this.#sent = (this.#sent + 1) | 0;
  }

  /**
   * Returns `frame` without its number.
   * @throws {ProtocolError} unless it is the next frame
   */
  check(frame: Uint8Array): Uint8Array {
    const at = frame.length - FRAME_NUMBER_BYTES;
    let number = 0;
    for (let i = 0; i < FRAME_NUMBER_BYTES; i += 1) number |= frame[at + i]! << (8 * i);
    if (at < 0 || number !== this.#received) {
      throw new ProtocolError('bad-frame', 'a frame was lost or reordered');
    }
    this.#received = (this.#received + 1) | 0;
    return frame.subarray(0, at);
  }
}
