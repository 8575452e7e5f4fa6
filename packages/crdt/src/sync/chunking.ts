/**
 * Sends an update that is larger than a message in parts. The receiver asks for each part.
 *
 * A text is sent in several updates that can be applied one by one. The whole state of another type
 * cannot be divided like that, so the parts are joined here before they are read.
 *
 * Invariants: parts of different updates are never mixed, for each names the sum of its whole; for
 * each peer it keeps only bytes that the peer has really sent, and at most `MAX_BYTES`.
 */
import { crc32 } from '@ds/internal';
import { ByteReader, ByteWriter } from '../bytes.ts';
import { CrdtError, malformed } from '../errors.ts';
import type { SyncChannel } from './replicator-options.ts';

const MAX_BYTES = 2 ** 28;

interface Outgoing {
  readonly sum: number;
  readonly update: Uint8Array;
}

interface Incoming {
  readonly sum: number;
  readonly size: number;
  readonly received: ByteWriter;
  hasProgressed: boolean;
}

/** How large the update is that a part belongs to; without end for bytes that are no part. */
export function totalSizeOf(part: Uint8Array): number {
  try {
    const reader = new ByteReader(part);
    reader.integer();
    return reader.integer();
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

export class ChunkTransfer {
  readonly #channel: SyncChannel;
  readonly #partBytes: number;
  readonly #outgoing: Map<string, Outgoing> = new Map();
  readonly #incoming: Map<string, Incoming> = new Map();

  constructor(channel: SyncChannel, partBytes: number) {
    this.#channel = channel;
    this.#partBytes = partBytes;
  }

  /** Sends the first part, the others when they are asked for. */
  send(to: string, update: Uint8Array): void {
    const outgoing = { sum: crc32(update), update };
    this.#outgoing.set(to, outgoing);
    this.#sendPart(to, outgoing, 0);
  }

  /** Sends the part that `wish` asks for. False when nothing like that is on its way. */
  sendNext(to: string, request: Uint8Array): boolean {
    const reader = new ByteReader(request);
    const sum = reader.integer();
    const at = reader.integer();
    reader.finish();
    const outgoing = this.#outgoing.get(to);
    if (outgoing?.sum !== sum || at >= outgoing.update.length) return false;
    this.#sendPart(to, outgoing, at);
    return true;
  }

  /** Takes a part and asks for the next; returns the whole after the last. */
  take(from: string, part: Uint8Array): Uint8Array | undefined {
    const reader = new ByteReader(part);
    const [sum, size, at] = [reader.integer(), reader.integer(), reader.integer()];
    if (size > MAX_BYTES)
      throw new CrdtError('CRDT_LIMIT', `an update of ${size} bytes exceeds 256 MiB`);
    let incoming = this.#incoming.get(from);
    if (at === 0 && (incoming?.sum !== sum || incoming.size !== size)) {
      incoming = { sum, size, received: new ByteWriter(part.length), hasProgressed: true };
      this.#incoming.set(from, incoming);
    }
    // After a doubled or late part nothing is requested: it would start a second chain of requests.
    const isNext = incoming?.sum === sum && at === incoming.received.length;
    if (incoming === undefined || !isNext || reader.remaining === 0) return undefined;
    const { received } = incoming;
    received.bytes(reader.bytes(reader.remaining));
    incoming.hasProgressed = true;
    if (received.length < size) {
      this.#requestNext(from, incoming);
      return undefined;
    }
    this.#incoming.delete(from);
    const whole = received.take();
    if (whole.length > size || crc32(whole) !== sum)
      throw malformed('chunk size or checksum mismatch');
    return whole;
  }

  /** Whether parts have come from a peer since the last call. If not, it is asked once more. */
  isProgressing(from: string): boolean {
    const incoming = this.#incoming.get(from);
    if (incoming === undefined) return false;
    const { hasProgressed } = incoming;
    incoming.hasProgressed = false;
    if (!hasProgressed) this.#requestNext(from, incoming);
    return hasProgressed;
  }

  /** Drops what was on its way to a peer that has gone, and from it. */
  drop(peer: string): void {
    this.#outgoing.delete(peer);
    this.#incoming.delete(peer);
  }

  #requestNext(from: string, { sum, received }: Incoming): void {
    const writer = new ByteWriter();
    writer.integer(sum);
    writer.integer(received.length);
    this.#channel.send(from, { kind: 'next', bytes: writer.take() });
  }

  #sendPart(to: string, { sum, update }: Outgoing, at: number): void {
    const end = Math.min(update.length, at + this.#partBytes);
    const writer = new ByteWriter(end - at + 32);
    for (const number of [sum, update.length, at]) writer.integer(number);
    writer.bytes(update.subarray(at, end));
    this.#channel.send(to, { kind: 'part', bytes: writer.take() });
  }
}
