/**
 * Encodes and authenticates packets, the payloads of NATS messages. docs/protocol.md draws them.
 *
 * Handshake packets carry an HMAC under the cluster key. Session packets are encrypted with
 * AES-256-GCM under a key for one direction of one session. Both cover the subject, so a packet is
 * valid only for its cluster, sender and receiver.
 */
import { Buffer } from 'node:buffer';
import { createCipheriv, createDecipheriv, createHmac, timingSafeEqual } from 'node:crypto';

export const VERSION = 1;

/** The second byte of a packet. Kinds from `DATA` on belong to a session. */
export const ANNOUNCE = 1;
export const HELLO = 2;
export const WELCOME = 3;
export const CONFIRM = 4;
export const DATA = 5;
export const FRAGMENT = 6;
export const ACK = 7;
export const ACK_REQUEST = 8;
export const CLOSE = 9;

export const NONCE_BYTES = 16;
const SIGNED_BYTES = 2 + 3 * NONCE_BYTES;
export const HANDSHAKE_BYTES: number = SIGNED_BYTES + 32;

const HEADER_BYTES = 12;
const TAG_BYTES = 16;
export const SESSION_OVERHEAD_BYTES: number = HEADER_BYTES + TAG_BYTES;
/** Limits the data under one AES-GCM key, because a session may last for months. */
export const PACKETS_PER_KEY: number = 2 ** 18;

export interface Handshake {
  readonly kind: number;
  /** Identifies the sending process, to tell apart two that have the same node id. */
  readonly instance: Buffer;
  /** The sender's challenge. */
  readonly nonce: Buffer;
  /** The receiver's challenge, which proves that the packet is not a replay. */
  readonly echo: Buffer;
}

export function writeHandshake(key: Uint8Array, subject: string, handshake: Handshake): Buffer {
  const { kind, instance, nonce, echo } = handshake;
  const signed = Buffer.concat([Buffer.of(VERSION, kind), instance, nonce, echo]);
  return Buffer.concat([signed, mac(key, 'handshake', subject, signed)]);
}

/** Returns undefined unless `packet` was written with this key for this subject. */
export function readHandshake(
  key: Uint8Array,
  subject: string,
  packet: Buffer,
): Handshake | undefined {
  if (packet.length !== HANDSHAKE_BYTES) return undefined;
  const expected = mac(key, 'handshake', subject, packet.subarray(0, SIGNED_BYTES));
  if (!timingSafeEqual(expected, packet.subarray(SIGNED_BYTES))) return undefined;
  // Copied, so that a session does not retain the socket's read buffer.
  const field = (i: number): Buffer =>
    Buffer.from(packet.subarray(2 + i * NONCE_BYTES, 2 + (i + 1) * NONCE_BYTES));
  return { kind: packet[1]!, instance: field(0), nonce: field(1), echo: field(2) };
}

/** The sequence number of a session packet of at least `SESSION_OVERHEAD_BYTES`. */
export function sequenceOf(packet: Buffer): number {
  return packet.readUIntBE(6, 6);
}

/**
 * Encrypts or decrypts one direction of a session. The header is the initialization vector, which
 * authenticates it. The sender must not repeat a sequence number.
 */
export class SessionCipher {
  readonly #secret: Buffer;
  readonly #id: number;
  #epoch = -1;
  #key: Buffer = Buffer.alloc(0);

  constructor(key: Uint8Array, subject: string, senderNonce: Buffer, receiverNonce: Buffer) {
    this.#secret = mac(key, 'session', subject, Buffer.concat([senderNonce, receiverNonce]));
    this.#id = mac(this.#secret, 'id', '').readUInt32BE(0);
  }

  /** Whether `packet` claims to be of this session. Only `open` proves it. */
  matches(packet: Buffer): boolean {
    return packet.readUInt32BE(2) === this.#id;
  }

  seal(kind: number, sequence: number, body: Uint8Array): Buffer {
    const packet = Buffer.allocUnsafe(body.length + SESSION_OVERHEAD_BYTES);
    packet[0] = VERSION;
    packet[1] = kind;
    packet.writeUInt32BE(this.#id, 2);
    packet.writeUIntBE(sequence, 6, 6);
    const header = packet.subarray(0, HEADER_BYTES);
    const cipher = createCipheriv('aes-256-gcm', this.#keyFor(sequence), header);
    packet.set(cipher.update(body), HEADER_BYTES);
    cipher.final();
    packet.set(cipher.getAuthTag(), HEADER_BYTES + body.length);
    return packet;
  }

  /** Returns the body, or undefined if the packet is not authentic. */
  open(packet: Buffer): Buffer | undefined {
    const header = packet.subarray(0, HEADER_BYTES);
    const decipher = createDecipheriv('aes-256-gcm', this.#keyFor(sequenceOf(packet)), header);
    decipher.setAuthTag(packet.subarray(-TAG_BYTES));
    const body = decipher.update(packet.subarray(HEADER_BYTES, -TAG_BYTES));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return body;
  }

  #keyFor(sequence: number): Buffer {
    const epoch = Math.floor(sequence / PACKETS_PER_KEY);
    if (epoch !== this.#epoch) {
      this.#epoch = epoch;
      this.#key = mac(this.#secret, 'key', `${epoch}`);
    }
    return this.#key;
  }
}

/** Neither `purpose` nor `context` contains a space, so the input is unambiguous. */
function mac(key: Uint8Array, purpose: string, context: string, bytes?: Buffer): Buffer {
  const hmac = createHmac('sha256', key).update(`ds-nats ${purpose} ${context} `);
  return (bytes ? hmac.update(bytes) : hmac).digest();
}
