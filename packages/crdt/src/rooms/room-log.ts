/**
 * A document in a key-value store: everything up to some moment in one value, and what came since
 * then in the order in which it came.
 *
 *     rooms/<name> 0 0            what `Document.save` gave
 *     rooms/<name> 0 1 <n>        updates to apply on top of it; n has 8 bytes, highest first
 *     rooms/<name> 0 2            a moment, what was known then, and what is settled: `Mark`
 *
 * When the updates have grown as large as the saved value they are folded into it, in the batch
 * that deletes them: a crash leaves either both or neither. So each byte is folded a few times at
 * most, and there are never more than `MAX_UPDATES` to apply when the document is loaded.
 *
 * Invariants: the store holds no update that cannot be applied; when {@link RoomLog.save} has
 * resolved, all that the document held when it was called survives a power cut.
 */
import type { Clock } from '@ds/clock';
import { ByteReader, ByteWriter } from '../bytes.ts';
import type { Cooperative } from '../document/cooperative.ts';
import { EventCounter } from '../sync/event-counter.ts';
import { decodeVersion, encodeVersion, type VersionVector } from '../sync/version-vector.ts';
import {
  exceedsMemory,
  openServerDocument,
  prunedVersion,
  pruneUpTo,
  type ServerDocument,
  weightOfAll,
} from './server-document.ts';

const MAX_UPDATES = 1000;
const MIN_COMPACT_BYTES = 2 ** 14;

const utf8 = new TextEncoder();
const PREFIX = utf8.encode('rooms/');

type Operation =
  | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'deleteRange'; readonly prefix: Uint8Array };

/** A `KeyValueStore` of `@ds/storage` is one. */
export interface RoomStore {
  get(key: Uint8Array): Uint8Array | undefined;
  range(bounds: {
    readonly prefix: Uint8Array;
  }): Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>;
  write(batch: readonly Operation[], options: { readonly durable: boolean }): Promise<void>;
}

export interface PruneSettings {
  /** How long history is kept at least; undefined: for ever. */
  readonly pruneAfterMs: number | undefined;
  readonly clock: Pick<Clock, 'now'>;
}

/**
 * What was known at some moment. When that is old enough it is settled: from then on pages take
 * none of it back. When that is old enough as well, it is forgotten how it came about. So an undo
 * that was made before its page heard that it was too late for it still finds what it takes back.
 */
interface Watermark {
  readonly atMs: number;
  readonly known: VersionVector;
  readonly settled: VersionVector;
}

export class RoomLog {
  /** Another one after something was forgotten. */
  document: ServerDocument;
  /** About how many bytes its history has. */
  #historyBytes = 0;
  readonly #store: RoomStore;
  readonly #name: string;
  readonly #pruning: PruneSettings;
  #mark: Watermark | undefined;
  #isMarkWritten = true;
  /** Whether the store has more than the document: something was forgotten. */
  #wasPruned = false;
  readonly #counter: EventCounter;
  /** How many events are in the store. */
  #written: number;
  #next = 0;
  #updates = 0;
  #updateBytes = 0;
  #savedBytes = 0;

  /** @throws {CrdtError} for a document that is damaged. */
  constructor(store: RoomStore, name: string, settings: PruneSettings) {
    this.#store = store;
    this.#name = name;
    this.#pruning = settings;
    const saved = store.get(keyOf(name, SAVED));
    this.document = openServerDocument(saved);
    this.#savedBytes = saved?.length ?? 0;
    this.#historyBytes = this.#savedBytes;
    const mark = store.get(keyOf(name, MARK));
    this.#mark = mark && readMark(mark);
    for (const { key, value } of store.range({ prefix: keyOf(name, UPDATE) })) {
      this.document.apply(value);
      this.#historyBytes += value.length;
      this.#next = numberOf(key) + 1;
      this.#updates += 1;
      this.#updateBytes += value.length;
    }
    this.#counter = new EventCounter({ version: (after) => this.document.version(after) });
    this.#written = this.#counter.events;
  }

  /** Applies an update. Returns up to which event of each replica it told. */
  apply(update: Uint8Array): VersionVector {
    const { events } = this.#counter;
    const told = this.document.apply(update);
    if (this.#counter.events > events) this.#historyBytes += update.length;
    return told;
  }

  /** Whether the document would take more than `maxBytes` of memory with an update. */
  isFullWith(update: Uint8Array, maxBytes: number): boolean {
    return exceedsMemory(update, maxBytes - this.memory, (replica) => this.countOf(replica));
  }

  /** About how much memory the document takes. */
  get memory(): number {
    return this.#historyBytes + weightOfAll(this.document);
  }

  /** How many events of a replica it is too late to take back. */
  settledOf(replica: number): number {
    const settled = this.#mark?.settled.get(replica) ?? 0;
    return Math.max(settled, prunedVersion(this.document)?.get(replica) ?? 0);
  }

  /** How many events of a replica the document has. */
  countOf(replica: number): number {
    this.#counter.takeAdvanced();
    return this.#counter.countOf(replica);
  }

  get isEmpty(): boolean {
    return this.#counter.events === 0;
  }

  /** Whether nothing has come after the first event, which tells where the document is from. */
  get isFresh(): boolean {
    return this.#counter.events <= 1;
  }

  /** What the document has of `known`: an update tells also of what waits for others. */
  heldOf(known: VersionVector): VersionVector {
    this.#counter.takeAdvanced();
    const held = new Map<number, number>();
    for (const [replica, count] of known) {
      const here = Math.min(count, this.#counter.countOf(replica));
      if (here > 0) held.set(replica, here);
    }
    return held;
  }

  /** Whether the store does not have what is here. */
  get isChanged(): boolean {
    return this.#counter.events > this.#written || !this.#isMarkWritten;
  }

  /** Writes what is here and the store does not have. Call it again only after it settled. */
  async save(): Promise<void> {
    const { events } = this.#counter;
    const update = this.document.updateSince(new Map(), undefined, this.#written);
    const shouldCompact =
      this.#wasPruned ||
      this.#updates + 1 >= MAX_UPDATES ||
      this.#updateBytes + update.length > Math.max(MIN_COMPACT_BYTES, this.#savedBytes);
    const batch = shouldCompact ? this.#compact() : update.length > 0 ? [this.#put(update)] : [];
    if (!this.#isMarkWritten && this.#mark !== undefined) {
      batch.push({ type: 'put', key: keyOf(this.#name, MARK), value: markOf(this.#mark) });
    }
    this.#isMarkWritten = true;
    this.#wasPruned = false;
    await this.#store.write(batch, { durable: true });
    this.#written = events;
  }

  /** Whether what was known at the last mark is old enough, or there is none yet. */
  get isDue(): boolean {
    const { pruneAfterMs, clock } = this.#pruning;
    if (pruneAfterMs === undefined || this.isEmpty) return false;
    const ageMs = clock.now() - (this.#mark?.atMs ?? Number.NEGATIVE_INFINITY);
    // A clock that was set back begins anew.
    return ageMs >= pruneAfterMs || ageMs < 0;
  }

  /**
   * Forgets what was settled at the last mark, and sets another. It takes a second for ten thousand
   * items. In the pauses between its slices all else may go on.
   */
  *prune(): Cooperative<void> {
    const atMs = this.#pruning.clock.now();
    const mark = this.#mark ?? { atMs, known: NOTHING, settled: NOTHING };
    const known = this.document.version();
    if (mark.atMs > atMs) this.#mark = { ...mark, atMs };
    else {
      const smaller = yield* pruneUpTo(this.document, mark.settled);
      if (smaller !== undefined) {
        this.document = smaller;
        this.#historyBytes = smaller.updateSince().length;
        this.#wasPruned = true;
      }
      this.#mark = { atMs, known, settled: mark.known };
    }
    this.#isMarkWritten = false;
  }

  #put(value: Uint8Array): Operation {
    this.#updates += 1;
    this.#updateBytes += value.length;
    this.#next += 1;
    return { type: 'put', key: keyOf(this.#name, UPDATE, this.#next - 1), value };
  }

  #compact(): Operation[] {
    const value = this.document.save();
    this.#updates = 0;
    this.#updateBytes = 0;
    this.#savedBytes = value.length;
    return [
      { type: 'put', key: keyOf(this.#name, SAVED), value },
      { type: 'deleteRange', prefix: keyOf(this.#name, UPDATE) },
    ];
  }
}

const NOTHING: VersionVector = new Map();

function markOf({ atMs, known, settled }: Watermark): Uint8Array {
  const writer = new ByteWriter();
  const bytes = encodeVersion(known);
  writer.integer(Math.max(0, Math.floor(atMs)));
  writer.integer(bytes.length);
  writer.bytes(bytes);
  writer.bytes(encodeVersion(settled));
  return writer.take();
}

function readMark(bytes: Uint8Array): Watermark {
  const reader = new ByteReader(bytes);
  const atMs = reader.integer();
  const known = decodeVersion(reader.bytes(reader.integer()));
  return { atMs, known, settled: decodeVersion(reader.bytes(reader.remaining)) };
}

const SAVED = 0;
const UPDATE = 1;
const MARK = 2;

/** Removes a document. */
export function deletionOf(name: string): Operation {
  return { type: 'deleteRange', prefix: keyOf(name, SAVED).subarray(0, -1) };
}

function keyOf(name: string, part: number, number?: number): Uint8Array {
  const text = utf8.encode(name);
  const length = PREFIX.length + text.length + 2;
  const key = new Uint8Array(length + (number === undefined ? 0 : 8));
  key.set(PREFIX);
  key.set(text, PREFIX.length);
  key[length - 1] = part;
  if (number !== undefined) new DataView(key.buffer).setBigUint64(length, BigInt(number));
  return key;
}

function numberOf(key: Uint8Array): number {
  return Number(new DataView(key.buffer, key.byteOffset + key.length - 8).getBigUint64(0));
}
