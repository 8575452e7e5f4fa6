/**
 * Mutual challenge-response authentication of two nodes with the shared cluster key. No message is
 * accepted before it completes. This file does no I/O.
 *
 *     dialer                                             listener
 *       | HELLO      instance, nonce, from, to              |
 *       |-------------------------------------------------->|
 *       |                      CHALLENGE  instance, nonce   |
 *       |<--------------------------------------------------|
 *       | PROOF      lost session, HMAC("dialer" ...)       |
 *       |-------------------------------------------------->|  authenticated here
 *       |                          ACCEPT  HMAC("listener") |
 *       |<--------------------------------------------------|
 *       | READY      (an empty frame)                       |  up here, on both sides
 *       |-------------------------------------------------->|
 *
 * Each proof is an HMAC-SHA-256 under the key over the role, the version, and both sides' nonces,
 * instance ids and node ids.
 *
 * Invariants: the key is never sent; a node sends its proof only to a peer that it dialled or that
 * has already authenticated; a proof is bound to its role, node ids and nonces, which prevents
 * reflection and replay; proofs are compared in constant time.
 *
 * The instance id is random per process start. It distinguishes a reconnect from a second process
 * with the same node id. The session id (the listener's proof) identifies one connection. The
 * dialer reports the last session that it lost; see peering.ts.
 *
 * The last six bytes of a nonce offer numbered frames: see frame-numbers.ts.
 *
 * Source: ISO/IEC 9798-4, three-pass mutual authentication with a keyed check function; RFC 2104.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { NodeId } from '@ds/transport';
import { ProtocolError } from '../connection/close-reason.ts';
import { checkOffer } from '../connection/frame-numbers.ts';

export const PROTOCOL_VERSION = 1;
/** The largest handshake frame is a HELLO with two 128-byte node ids: 312 bytes. */
export const MAX_HANDSHAKE_FRAME_BYTES = 320;
/** The most that either side may send before authentication: two frames and their headers. */
export const MAX_UNAUTHENTICATED_BYTES = 1_024;
export const NONCE_BYTES = 32;
export const INSTANCE_BYTES = 16;
const MAC_BYTES = 32;
const MAX_ID_BYTES = 128;
const MAGIC = Buffer.from('DSWS');

const HELLO = 1;
const CHALLENGE = 2;
const PROOF = 3;
const ACCEPT = 4;

/** The all-zero session id, sent when no earlier connection was lost. */
export const NO_SESSION: string = '00'.repeat(MAC_BYTES);

interface Transcript {
  readonly dialer: NodeId;
  readonly listener: NodeId;
  readonly dialerInstance: Buffer;
  readonly listenerInstance: Buffer;
  readonly dialerNonce: Buffer;
  readonly listenerNonce: Buffer;
}

export interface HandshakeOptions {
  readonly self: NodeId;
  readonly key: Uint8Array;
  /**
   * Other cluster keys that the listening side accepts during a key rotation. If the dialer's proof
   * uses one of them, the listener computes its own proof with that same key.
   */
  readonly acceptedKeys?: readonly Uint8Array[] | undefined;
  readonly instance: Buffer;
  /** Must be fresh and cryptographically random, apart from the marker of `offerNumbers`. */
  readonly nonce: Buffer;
}

/** The dialer's side of the handshake. Every method may throw a {@link ProtocolError}. */
export class DialerHandshake {
  readonly #options: HandshakeOptions & { readonly peer: NodeId };
  #transcript: Transcript | undefined;
  #session = '';
  #peerInstance = '';

  constructor(options: HandshakeOptions & { readonly peer: NodeId }) {
    this.#options = options;
  }

  get session(): string {
    return this.#session;
  }

  get peerInstance(): string {
    return this.#peerInstance;
  }

  hello(): Buffer {
    const { self, peer, instance, nonce } = this.#options;
    return frame(HELLO, instance, nonce, prefixed(self), prefixed(peer));
  }

  /**
   * Handles the CHALLENGE and returns the PROOF. `lostSession` is the last session with this peer
   * that ended locally.
   */
  challenged(bytes: Uint8Array, lostSession: string): Buffer {
    if (this.#transcript !== undefined) throw unexpectedFrame();
    const fields = new Fields(bytes, CHALLENGE);
    const listenerInstance = fields.take(INSTANCE_BYTES);
    const listenerNonce = fields.take(NONCE_BYTES);
    fields.end();
    checkOffer(listenerNonce);
    const { self, peer, instance, nonce, key } = this.#options;
    this.#transcript = {
      dialer: self,
      listener: peer,
      dialerInstance: instance,
      listenerInstance,
      dialerNonce: nonce,
      listenerNonce,
    };
    this.#peerInstance = listenerInstance.toString('hex');
    const lost = Buffer.from(lostSession, 'hex');
    return frame(PROOF, lost, prove(key, 'dialer', this.#transcript, lost));
  }

  /** Verifies the ACCEPT. If this returns, the listener is authenticated. */
  accepted(bytes: Uint8Array): void {
    if (this.#transcript === undefined) throw unexpectedFrame();
    const fields = new Fields(bytes, ACCEPT);
    const mac = fields.take(MAC_BYTES);
    fields.end();
    check(mac, prove(this.#options.key, 'listener', this.#transcript));
    this.#session = mac.toString('hex');
  }
}

/** The listener's result after the dialer has authenticated. */
export interface Authenticated {
  readonly peer: NodeId;
  readonly peerInstance: string;
  readonly session: string;
  /** Session id of the last connection to this node that the dialer lost. */
  readonly lostSession: string;
  /** The ACCEPT frame to send if the dialer is admitted. */
  readonly accept: Buffer;
}

/** The listener's side of the handshake. Every method may throw a {@link ProtocolError}. */
export class ListenerHandshake {
  readonly #options: HandshakeOptions;
  #transcript: Transcript | undefined;

  constructor(options: HandshakeOptions) {
    this.#options = options;
  }

  /** Handles the HELLO and returns the CHALLENGE. Its fields are untrusted until the PROOF. */
  greeted(bytes: Uint8Array): Buffer {
    if (this.#transcript !== undefined) throw unexpectedFrame();
    const { self, instance, nonce } = this.#options;
    const fields = new Fields(bytes, HELLO);
    const dialerInstance = fields.take(INSTANCE_BYTES);
    const dialerNonce = fields.take(NONCE_BYTES);
    const dialer = fields.id();
    const listener = fields.id();
    fields.end();
    if (dialer === self) throw new ProtocolError('self', 'HELLO carries the id of this node');
    if (listener !== self)
      throw new ProtocolError('wrong-node', 'HELLO is addressed to another node');
    checkOffer(dialerNonce);
    this.#transcript = {
      dialer,
      listener,
      dialerInstance,
      listenerInstance: instance,
      dialerNonce,
      listenerNonce: nonce,
    };
    return frame(CHALLENGE, instance, nonce);
  }

  /** Verifies the PROOF. */
  proved(bytes: Uint8Array): Authenticated {
    const transcript = this.#transcript;
    if (transcript === undefined) throw unexpectedFrame();
    const fields = new Fields(bytes, PROOF);
    const lost = fields.take(MAC_BYTES);
    const mac = fields.take(MAC_BYTES);
    fields.end();
    const { key: first, acceptedKeys = [] } = this.#options;
    const key = [first, ...acceptedKeys].find((each) =>
      timingSafeEqual(mac, prove(each, 'dialer', transcript, lost)),
    );
    if (key === undefined) throw wrongKey();
    const own = prove(key, 'listener', transcript);
    return {
      peer: transcript.dialer,
      peerInstance: transcript.dialerInstance.toString('hex'),
      session: own.toString('hex'),
      lostSession: lost.toString('hex'),
      accept: frame(ACCEPT, own),
    };
  }
}

function prove(
  key: Uint8Array,
  role: 'dialer' | 'listener',
  { dialer, listener, ...t }: Transcript,
  lost: Buffer = Buffer.alloc(MAC_BYTES),
): Buffer {
  const hmac = createHmac('sha256', key);
  hmac.update(prefixed(`ds transport-ws ${PROTOCOL_VERSION} ${role}`));
  hmac.update(t.dialerNonce).update(t.listenerNonce);
  hmac.update(t.dialerInstance).update(t.listenerInstance);
  hmac.update(prefixed(dialer)).update(prefixed(listener)).update(lost);
  return hmac.digest();
}

function check(claimed: Buffer, expected: Buffer): void {
  if (!timingSafeEqual(claimed, expected)) throw wrongKey();
}

function wrongKey(): ProtocolError {
  return new ProtocolError('wrong-key', 'the proof does not match the cluster key');
}

function frame(kind: number, ...fields: readonly Buffer[]): Buffer {
  return Buffer.concat([MAGIC, Buffer.of(PROTOCOL_VERSION, kind), ...fields]);
}

/** Length-prefixes `text`, so that concatenated names are unambiguous. */
function prefixed(text: string): Buffer {
  const bytes = Buffer.from(text);
  return Buffer.concat([Buffer.of(bytes.length), bytes]);
}

function unexpectedFrame(): ProtocolError {
  return new ProtocolError('bad-hello', 'unexpected handshake frame');
}

/** Reads the fields of one handshake frame. */
class Fields {
  readonly #bytes: Buffer;
  #at: number = MAGIC.length + 2;

  constructor(bytes: Uint8Array, kind: number) {
    const sized = bytes.length >= this.#at && bytes.length <= MAX_HANDSHAKE_FRAME_BYTES;
    if (!sized || !MAGIC.equals(bytes.subarray(0, MAGIC.length))) {
      throw new ProtocolError('bad-hello', 'not a handshake frame');
    }
    if (bytes[MAGIC.length] !== PROTOCOL_VERSION) {
      throw new ProtocolError(
        'wrong-version',
        `unsupported protocol version ${bytes[MAGIC.length]}`,
      );
    }
    if (bytes[MAGIC.length + 1] !== kind) throw unexpectedFrame();
    // Copied, because the fields outlive the frame.
    this.#bytes = Buffer.from(bytes);
  }

  take(length: number): Buffer {
    const field = this.#bytes.subarray(this.#at, this.#at + length);
    if (field.length !== length) throw new ProtocolError('bad-hello', 'truncated handshake frame');
    this.#at += length;
    return field;
  }

  id(): NodeId {
    const bytes = this.take(this.take(1)[0]!);
    const id = bytes.toString('utf8');
    const faithful = Buffer.from(id).equals(bytes);
    if (!faithful || bytes.length < 1 || bytes.length > MAX_ID_BYTES) {
      throw new ProtocolError('bad-hello', 'malformed node id');
    }
    return id;
  }

  end(): void {
    if (this.#at !== this.#bytes.length)
      throw new ProtocolError('bad-hello', 'handshake frame too long');
  }
}
