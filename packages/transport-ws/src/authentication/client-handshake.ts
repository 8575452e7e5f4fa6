/**
 * Token handshake between a client and a node's client listener. It does no I/O, and both sides use
 * this file.
 *
 *     client                                             node
 *       | HELLO      version, instance, client's name      |
 *       |------------------------------------------------->|
 *       |              CHALLENGE  version, node's name     |
 *       |<-------------------------------------------------|
 *       | TOKEN                                            |
 *       |------------------------------------------------->|  authenticated here
 *       |                                  WELCOME         |
 *       |<-------------------------------------------------|  up on both sides
 *
 * A client holds a bearer token and never the cluster key, so this handshake cannot authenticate
 * the node. TLS (`wss://`) must provide server authentication and confidentiality. The token is not
 * sent
 * - in the URL, which is kept by proxies, browser history and error reports;
 * - in `Sec-WebSocket-Protocol`, which proxies also log, which restricts the token's alphabet, and
 *   which obliges the node to respond with a subprotocol;
 * - in the first frame, which a misconfigured address would receive. It is sent only after a
 *   response with the expected protocol, version and node id.
 *
 * The instance id is generated when a client opens its transport. It distinguishes a client that
 * reconnects while its old connection is half-open from a second client with the same name. Its last
 * six bytes offer numbered frames (frame-numbers.ts), which the node accepts with the one byte of
 * its WELCOME.
 *
 * Invariants: no token is sent before a valid CHALLENGE; each frame type has a size limit.
 */
import type { NodeId } from '@ds/transport';
import { ProtocolError } from '../connection/close-reason.ts';
import { checkOffer } from '../connection/frame-numbers.ts';

export const CLIENT_PROTOCOL_VERSION = 1;
export const CLIENT_INSTANCE_BYTES = 16;
export const MAX_TOKEN_BYTES = 4_096;
const MAX_NAME_BYTES = 128;
const HEAD_BYTES = 6;
/** The most that a client may send before authentication: two frames and their headers. */
export const MAX_UNAUTHENTICATED_CLIENT_BYTES: number =
  2 * HEAD_BYTES + CLIENT_INSTANCE_BYTES + MAX_NAME_BYTES + MAX_TOKEN_BYTES + 2 * 14;

/** 'DSWC' */
const MAGIC = [0x44, 0x53, 0x57, 0x43] as const;
const HELLO = 1;
const CHALLENGE = 2;
const TOKEN = 3;
const WELCOME = 4;
const NUMBERED = 1;

const encoder = new TextEncoder();
const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export interface ClientHello {
  readonly name: NodeId;
  /** The client's instance id: 16 bytes in hexadecimal. */
  readonly instance: string;
}

export function writeHello(name: NodeId, instance: Uint8Array): Uint8Array {
  return frame(HELLO, instance, encoder.encode(name));
}

/** @throws {ProtocolError} */
export function readHello(bytes: Uint8Array): ClientHello {
  const body = bodyOf(bytes, HELLO, CLIENT_INSTANCE_BYTES + MAX_NAME_BYTES);
  const instance = body.subarray(0, CLIENT_INSTANCE_BYTES);
  const name = readText(body.subarray(CLIENT_INSTANCE_BYTES));
  checkOffer(instance);
  return {
    instance: instance.toHex(),
    name,
  };
}

export function writeChallenge(node: NodeId): Uint8Array {
  return frame(CHALLENGE, encoder.encode(node));
}

/**
 * Checks that the CHALLENGE comes from `node`.
 * @throws {ProtocolError}
 */
export function readChallenge(bytes: Uint8Array, node: NodeId): void {
  const answered = readText(bodyOf(bytes, CHALLENGE, MAX_NAME_BYTES));
  if (answered !== node) throw new ProtocolError('wrong-node', `dialled ${node}, got ${answered}`);
}

/** @throws {RangeError} if the token exceeds `MAX_TOKEN_BYTES`. */
export function writeToken(token: string): Uint8Array {
  const bytes = encoder.encode(token);
  if (bytes.length > MAX_TOKEN_BYTES) {
    throw new RangeError(`token must be at most ${MAX_TOKEN_BYTES} bytes`);
  }
  return frame(TOKEN, bytes);
}

/** @throws {ProtocolError} */
export function readToken(bytes: Uint8Array): string {
  const body = bodyOf(bytes, TOKEN, MAX_TOKEN_BYTES);
  return body.length === 0 ? '' : readText(body);
}

export function writeWelcome(): Uint8Array {
  return frame(WELCOME, Uint8Array.of(NUMBERED));
}

/** @throws {ProtocolError} */
export function readWelcome(bytes: Uint8Array): void {
  if (bodyOf(bytes, WELCOME, 1)[0] === NUMBERED) return;
  throw new ProtocolError('wrong-version', 'the node does not number its frames; upgrade it');
}

/**
 * Whether a client with `identity` may use `name`, which must be the identity, optionally followed
 * by `/` and a suffix. Identities contain no `/`, so no two of them can claim the same name.
 */
export function mayUseName(name: NodeId, identity: string): boolean {
  return name === identity || name.startsWith(`${identity}/`);
}

function frame(kind: number, ...fields: readonly Uint8Array[]): Uint8Array {
  const head = [...MAGIC, CLIENT_PROTOCOL_VERSION, kind];
  return Uint8Array.from([...head, ...fields.flatMap((field) => [...field])]);
}

function bodyOf(bytes: Uint8Array, kind: number, maxBytes: number): Uint8Array {
  if (bytes.length < HEAD_BYTES || MAGIC.some((byte, at) => bytes[at] !== byte)) {
    throw new ProtocolError('bad-hello', 'not a handshake frame');
  }
  if (bytes[4] !== CLIENT_PROTOCOL_VERSION) {
    throw new ProtocolError('wrong-version', `unsupported protocol version ${bytes[4]}`);
  }
  if (bytes[5] !== kind) throw new ProtocolError('bad-hello', 'unexpected handshake frame');
  if (bytes.length - HEAD_BYTES > maxBytes)
    throw new ProtocolError('bad-hello', 'handshake frame too long');
  return bytes.subarray(HEAD_BYTES);
}

/** @throws {ProtocolError} unless the bytes are non-empty, valid UTF-8. */
function readText(bytes: Uint8Array): string {
  try {
    const text = strict.decode(bytes);
    if (text !== '') return text;
  } catch {
    // Invalid UTF-8 is rejected below, like an empty string.
  }
  throw new ProtocolError('bad-hello', 'malformed name or token');
}
