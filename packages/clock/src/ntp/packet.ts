/**
 * The NTP packet (RFC 5905, section 7.3): 48 bytes, big-endian.
 *
 *      0  leap indicator (2 bits), version (3), mode (3)     12  reference id, or kiss code
 *      1  stratum                                            16  reference timestamp
 *      2  poll interval                                      24  origin timestamp
 *      3  precision, log2 seconds                            32  receive timestamp
 *      4  root delay, 16.16 seconds                          40  transmit timestamp
 *      8  root dispersion, 16.16 seconds
 *
 * A server copies the request's transmit timestamp into the response's origin timestamp, and uses
 * it for nothing else. Our requests put a random nonce there, which hides the client's time and
 * makes a response hard to forge for anyone who did not see the request.
 */
import type { TimeInterval } from '../bounded-clock.ts';
import { ClockError } from '../errors.ts';

const PACKET_BYTES = 48;
const AT = {
  flags: 0,
  stratum: 1,
  precision: 3,
  rootDelay: 4,
  rootDispersion: 8,
  referenceId: 12,
  reference: 16,
  origin: 24,
  receive: 32,
  transmit: 40,
} as const;

const VERSION = 4;
const CLIENT_MODE = 3;
const SERVER_MODE = 4;
/** The leap indicator of a server whose clock is not synchronized. */
const ALARM = 3;
const MAX_STRATUM = 15;
/** MAXDISP: a server with this dispersion does not know the time. */
const MAX_DISPERSION_MS = 16_000;
/** About 1 µs, which covers the rounding of a time in milliseconds to a 64-bit float. */
const PRECISION = -20;

/** Timestamps count seconds since 1900 in 32 bits, and so wrap every 136 years, first in 2036. */
const ERA_MS = 2 ** 32 * 1000;
const UNIX_EPOCH_SECONDS = 2_208_988_800;
/** A machine without a battery-backed clock starts in 1970, which must not choose the era. */
const MIN_PIVOT_MS = Date.UTC(2026, 0);

export type Response =
  | { readonly kind: 'unsynchronized' }
  /** A kiss-of-death (section 7.4): the server asks for fewer requests, or for none. */
  | { readonly kind: 'kiss'; readonly code: 'RATE' | 'DENY' | 'RSTR' }
  | {
      readonly kind: 'time';
      /** The server's time when the request arrived (T2), and when the response left (T3). */
      readonly receivedMs: number;
      readonly transmittedMs: number;
      /** The server's own bound on the error of those times: its root distance. */
      readonly errorMs: number;
    };

export function encodeRequest(random: () => number): Uint8Array {
  const packet = new Uint8Array(PACKET_BYTES);
  const view = viewOf(packet);
  view.setUint8(AT.flags, (VERSION << 3) | CLIENT_MODE);
  view.setUint32(AT.transmit, random() * 2 ** 32);
  view.setUint32(AT.transmit + 4, random() * 2 ** 32);
  return packet;
}

/** Whether `response` echoes the nonce of `request`. If not, it is stale or forged. */
export function answers(response: Uint8Array, request: Uint8Array): boolean {
  return nonceOf(request).every((byte, index) => response[AT.origin + index] === byte);
}

/**
 * @param wallMs the local time, which chooses the era and must be right within 68 years
 * @throws {ClockError} `CLOCK_MALFORMED`
 */
export function decodeResponse(packet: Uint8Array, request: Uint8Array, wallMs: number): Response {
  const { view, leap } = decodeHeader(packet, SERVER_MODE);
  // Checked before the kiss code, so that a forged packet cannot turn a server off.
  if (!answers(packet, request)) throw malformed('it does not answer the request');

  const stratum = view.getUint8(AT.stratum);
  if (stratum === 0) {
    const code = String.fromCharCode(...packet.subarray(AT.referenceId, AT.referenceId + 4));
    if (code === 'RATE' || code === 'DENY' || code === 'RSTR') return { kind: 'kiss', code };
  }
  const errorMs =
    readShort(view, AT.rootDelay) / 2 +
    readShort(view, AT.rootDispersion) +
    2 ** view.getInt8(AT.precision) * 1000;
  if (leap === ALARM || stratum === 0 || stratum > MAX_STRATUM || errorMs >= MAX_DISPERSION_MS) {
    return { kind: 'unsynchronized' };
  }

  const pivotMs = Math.max(wallMs, MIN_PIVOT_MS);
  const receivedMs = readTimestamp(view, AT.receive, pivotMs);
  const transmittedMs = readTimestamp(view, AT.transmit, pivotMs);
  if (transmittedMs < receivedMs) throw malformed('it was sent before the request arrived');
  return { kind: 'time', receivedMs, transmittedMs, errorMs };
}

/**
 * @param time contains the true time; undefined if the time is unknown
 * @throws {ClockError} `CLOCK_MALFORMED` unless `request` is a client's packet
 */
export function encodeResponse(request: Uint8Array, time: TimeInterval | undefined): Uint8Array {
  const { version } = decodeHeader(request, CLIENT_MODE);
  const packet = new Uint8Array(PACKET_BYTES);
  const view = viewOf(packet);
  packet.set(nonceOf(request), AT.origin);

  const errorMs = time ? (time.latestMs - time.earliestMs) / 2 : MAX_DISPERSION_MS;
  if (time === undefined || errorMs >= MAX_DISPERSION_MS) {
    view.setUint8(AT.flags, (ALARM << 6) | (version << 3) | SERVER_MODE);
    return packet;
  }
  view.setUint8(AT.flags, (version << 3) | SERVER_MODE);
  // A bounded clock does not know its distance from a reference clock, so it claims the greatest.
  view.setUint8(AT.stratum, MAX_STRATUM);
  view.setInt8(AT.precision, PRECISION);
  view.setUint32(AT.rootDispersion, Math.ceil((errorMs / 1000) * 2 ** 16));
  for (const at of [AT.reference, AT.receive, AT.transmit]) {
    writeTimestamp(view, at, time.earliestMs + errorMs);
  }
  return packet;
}

export function malformed(why: string): ClockError {
  return new ClockError('CLOCK_MALFORMED', `malformed NTP packet: ${why}`);
}

/** Extension fields after the first 48 bytes are ignored. Version 3 has the same header. */
function decodeHeader(
  packet: Uint8Array,
  expectedMode: number,
): { view: DataView; leap: number; version: number } {
  if (!(packet instanceof Uint8Array) || packet.length < PACKET_BYTES) {
    throw malformed(`it must have at least ${PACKET_BYTES} bytes`);
  }
  const view = viewOf(packet);
  const flags = view.getUint8(AT.flags);
  const leap = flags >> 6;
  const version = (flags >> 3) & 7;
  const mode = flags & 7;
  if (version !== 3 && version !== VERSION) throw malformed(`its version is ${version}`);
  if (mode !== expectedMode) throw malformed(`its mode is ${mode}, expected ${expectedMode}`);
  return { view, leap, version };
}

/** Returns Unix time in ms. A timestamp omits its era, so take the one nearest to `pivotMs`. */
function readTimestamp(view: DataView, at: number, pivotMs: number): number {
  const seconds = view.getUint32(at);
  const fraction = view.getUint32(at + 4);
  if (seconds === 0 && fraction === 0) throw malformed('a timestamp is missing');
  const inFirstEraMs = (seconds - UNIX_EPOCH_SECONDS) * 1000;
  const era = Math.round((pivotMs - inFirstEraMs) / ERA_MS);
  return inFirstEraMs + era * ERA_MS + (fraction / 2 ** 32) * 1000;
}

function writeTimestamp(view: DataView, at: number, unixMs: number): void {
  const seconds = Math.floor(unixMs / 1000);
  // `setUint32` keeps the low 32 bits, which drops the era.
  view.setUint32(at, seconds + UNIX_EPOCH_SECONDS);
  view.setUint32(at + 4, ((unixMs - seconds * 1000) / 1000) * 2 ** 32);
}

/** Reads a duration in the 16.16 short format, as ms. */
function readShort(view: DataView, at: number): number {
  return (view.getUint32(at) / 2 ** 16) * 1000;
}

function nonceOf(request: Uint8Array): Uint8Array {
  return request.subarray(AT.transmit, AT.transmit + 8);
}

function viewOf(packet: Uint8Array): DataView {
  return new DataView(packet.buffer, packet.byteOffset, packet.byteLength);
}
