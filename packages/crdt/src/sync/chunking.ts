/**
 * Transfers an update that exceeds the message size in chunks, which the receiver requests one by
 * one.
 *
 * Text history can be split into updates that apply independently, but a full CRDT state cannot.
 * Its chunks are therefore reassembled here before decoding.
 *
 * Invariants: chunks of different updates are never mixed, because each carries the checksum of its
 * update. Per peer, only bytes that actually arrived are buffered, and at most `MAX_BYTES`.
 */
import { crc32 } from '@ds/internal';
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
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

/** Returns the size of the update that a chunk belongs to, or Infinity for a malformed chunk. */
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

  /** Starts a transfer by sending the first chunk. */
  send(to: string, update: Uint8Array): void {
    const outgoing = { sum: crc32(update), update };
    this.#outgoing.set(to, outgoing);
    this.#sendPart(to, outgoing, 0);
  }

  /** Sends the requested chunk. Returns false if it belongs to no current transfer. */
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

  /** Buffers a chunk and requests the next. Returns the complete update after the last chunk. */
  take(from: string, part: Uint8Array): Uint8Array | undefined {
    const reader = new ByteReader(part);
    const sum = reader.integer();
    const size = reader.integer();
    const at = reader.integer();
    if (size > MAX_BYTES) {
      throw new CrdtError('CRDT_LIMIT', `an update of ${size} bytes exceeds 256 MiB`);
    }
    let incoming = this.#incoming.get(from);
    if (at === 0 && (incoming?.sum !== sum || incoming.size !== size)) {
      incoming = { sum, size, received: new ByteWriter(part.length), hasProgressed: true };
      this.#incoming.set(from, incoming);
    }
    // Ignore a duplicated or stale chunk. Answering it would start a second chain of requests.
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
    if (whole.length > size || crc32(whole) !== sum) {
      throw malformed('chunk size or checksum mismatch');
    }
    return whole;
  }

  /** Whether a chunk arrived from a peer since the last call. If not, repeats the last request. */
  isProgressing(from: string): boolean {
    const incoming = this.#incoming.get(from);
    if (incoming === undefined) return false;
    const { hasProgressed } = incoming;
    incoming.hasProgressed = false;
    if (!hasProgressed) this.#requestNext(from, incoming);
    return hasProgressed;
  }

  /** Drops the transfers to and from a disconnected peer. */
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
