/**
 * The messages between members that concern their links.
 *
 *     ['ping', sentMs]                    `sentMs` is the sender's monotonic time
 *     ['pong', sentMs, report]            on the path on which the ping came
 *     ['relay', route, payload]           `route` is [origin, ...relays, target]
 *
 * A payload is a ping, a pong, or a message of another channel:
 *
 *     ['message', channel, message]
 *     ['part', channel, id, index, count, bytes]     of a message that leaves no room for its envelope
 */
import { fromBase64, toBase64Url } from '@ds/internal';
import {
  anything,
  bytes,
  checked,
  flag,
  list,
  natural,
  optional,
  record,
  type Shape,
  tagged,
  text,
  within,
} from '@ds/internal/calls';
import type { SendResult } from '@ds/transport';

/** What a member says about itself in each pong. Later releases may add fields. */
export interface Report {
  readonly release: number;
  /** Its wall clock, uncorrected. */
  readonly wallMs: number;
  readonly hasWrongClock: boolean;
  readonly isStalling: boolean;
  /**
   * Whether it should not be handed leadership; see slow-disk.ts. Lossy links set it too, so that
   * a member that knows only this field respects them.
   */
  readonly hasSlowDisk?: boolean;
  readonly isInLeaderZone: boolean;
  /** The election timeout on which its lease reads rely, or null without them. */
  readonly readLeaseMs: number | null;
  /** The members that it reaches only through a relay. */
  readonly relayed: readonly string[];
}

export type Probe = ['ping', sentMs: number] | ['pong', sentMs: number, Report];
export type Part = ['part', channel: string, id: number, index: number, count: number, Uint8Array];
/** A message of another channel, or a part of one. */
/** One part of a message, or the whole of one that fits. */
export type Fragment = Part | ['message', channel: string, message: unknown];
export type Payload = Probe | Fragment;
export type LinkMessage = Probe | ['relay', route: readonly string[], Payload];

/** Enough for five members that are connected only in a line. */
export const MAX_RELAYS = 3;
/** Exceeds the tags, a route with names of 128 bytes, a channel's name of 64, and three numbers. */
const ENVELOPE_BYTES = 800;
/** The text of a message is at most nine times its size, which an empty object takes. */
const MAX_PARTS = 16;

const finite: Shape = (value) => Number.isFinite(value);
const names = list(text, MAX_RELAYS + 2);
/** No member appears twice, so a message cannot loop. */
const isRoute: Shape = (value) =>
  names(value) && new Set(value as string[]).size === (value as string[]).length;
const PROBES = {
  ping: [finite],
  pong: [
    finite,
    record({
      release: natural,
      wallMs: finite,
      hasWrongClock: flag,
      isStalling: flag,
      hasSlowDisk: (value) => value === undefined || flag(value),
      isInLeaderZone: flag,
      readLeaseMs: optional(finite),
      relayed: list(text),
    }),
  ],
};

const FRAGMENTS = {
  message: [text, anything],
  part: [text, natural, within(0, MAX_PARTS - 1), within(1, MAX_PARTS), bytes],
};

export const decodeFragment: (plain: unknown) => Fragment = tagged<Fragment>(
  'carried message',
  FRAGMENTS,
);
const decodePayload = tagged<Payload>('relayed message', { ...PROBES, ...FRAGMENTS });
const decodeOuter = tagged<LinkMessage>('link message', {
  ...PROBES,
  relay: [isRoute, anything],
});

/** @throws {TypeError} for malformed input */
export function decodeLinkMessage(plain: unknown): LinkMessage {
  const message = decodeOuter(plain);
  if (message[0] === 'relay') decodePayload(message[2]);
  return message;
}

/** Splits the messages that leave no room for an envelope, and reassembles those of others. */
export class Fragmentation {
  /** The split messages that could not be decoded. */
  malformed = 0;
  readonly #room: number;
  /** By origin: the parts so far of its latest split message. */
  readonly #parts = new Map<string, Part[]>();
  #lastId = 0;

  constructor(maxMessageBytes: number) {
    this.#room = maxMessageBytes - ENVELOPE_BYTES;
  }

  /** Passes a message of `bytes` bytes to `post`, whole or in parts, until `post` rejects one. */
  send(
    channel: string,
    message: unknown,
    bytes: number,
    post: (fragment: Fragment) => SendResult,
  ): SendResult {
    if (bytes <= this.#room) return post(['message', channel, message]);
    for (const part of splitMessage(channel, ++this.#lastId, message, this.#room)) {
      const result = post(part);
      if (result !== 'queued') return result;
    }
    return 'queued';
  }

  /** Calls `deliver` if `fragment` completes a message. A missing or reordered part loses its message. */
  receive(
    origin: string,
    fragment: Fragment,
    deliver: (channel: string, message: unknown) => void,
  ): void {
    if (fragment[0] === 'message') {
      deliver(fragment[1], fragment[2]);
      return;
    }
    const [, channel, id, index, count] = fragment;
    const parts = index === 0 ? [] : (this.#parts.get(origin) ?? []);
    this.forget(origin);
    if (parts.length !== index || (index > 0 && parts[0]![2] !== id)) return;
    if (parts.push(fragment) < count) {
      this.#parts.set(origin, parts);
      return;
    }
    let message: unknown;
    try {
      message = joinParts(parts);
    } catch {
      this.malformed += 1;
      return;
    }
    deliver(channel, message);
  }

  forget(origin: string): void {
    this.#parts.delete(origin);
  }
}

/** Splits plain data into parts of at most `room` bytes. Few messages need it, so it uses JSON. */
export function splitMessage(channel: string, id: number, message: unknown, room: number): Part[] {
  const encoded = new TextEncoder().encode(JSON.stringify(toJson(message)));
  const count = Math.ceil(encoded.length / room);
  return Array.from({ length: count }, (_, index): Part => {
    return ['part', channel, id, index, count, encoded.subarray(index * room, (index + 1) * room)];
  });
}

/** @throws {TypeError | SyntaxError} unless the parts are those of `splitMessage` */
export function joinParts(parts: readonly Part[]): unknown {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  const texts = parts.map((part) => decoder.decode(part[5], { stream: true }));
  return fromJson(JSON.parse(texts.join('')));
}

/** Whatever JSON cannot express, and every object, becomes an object with one field. */
function toJson(plain: unknown): unknown {
  if (typeof plain === 'bigint') return { n: String(plain) };
  if (typeof plain !== 'object' || plain === null) return plain;
  if (plain instanceof Uint8Array) return { b: toBase64Url(plain) };
  return Array.isArray(plain) ? plain.map(toJson) : { o: toJson(Object.entries(plain).flat()) };
}

function fromJson(json: unknown): unknown {
  if (typeof json !== 'object' || json === null) return json;
  if (Array.isArray(json)) return json.map(fromJson);
  const { n, b, o } = json as Record<string, unknown>;
  if (typeof n === 'string') return BigInt(n);
  if (typeof b === 'string') return fromBase64(b);
  const fields = checked<unknown[]>('part', o, list(anything)).map(fromJson);
  return Object.fromEntries(fields.flatMap((key, i) => (i % 2 ? [] : [[key, fields[i + 1]]])));
}
