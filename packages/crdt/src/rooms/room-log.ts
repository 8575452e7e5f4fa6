/**
 * Persists a room's document in a key-value store, as a checkpoint plus a log of later updates.
 *
 *     rooms/<name> 0 0            the checkpoint: the result of `Document.save`
 *     rooms/<name> 0 1 <n>        updates to apply to it; n is 8 bytes, big-endian
 *     rooms/<name> 0 2            the pruning watermark: `Watermark`
 *
 * When the log outgrows the checkpoint, one atomic batch rewrites the checkpoint and deletes the
 * log. Write amplification is therefore a small constant, and loading replays at most `MAX_UPDATES`
 * updates.
 *
 * Invariants: every stored update can be applied. Once {@link RoomLog.save} resolves, the changes
 * that preceded the call survive a power failure.
 */
import type { Clock } from '@ds/clock';
import type { Cooperative } from '../document/cooperative-scheduling.ts';
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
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

/** The storage interface that rooms need. `KeyValueStore` of `@ds/storage` implements it. */
export interface RoomStore {
  /** Returns the value of a key, or undefined. */
  get(key: Uint8Array): Uint8Array | undefined;
  /** Iterates over the entries with a prefix, in key order. */
  range(bounds: {
    readonly prefix: Uint8Array;
  }): Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>;
  /** Applies a batch atomically. */
  write(
    batch: readonly Operation[],
    options: {
      /** Whether the batch must survive a power failure before the promise resolves. */
      readonly durable: boolean;
    },
  ): Promise<void>;
}

export interface PruneSettings {
  /** The minimum age of pruned history. Undefined disables pruning. */
  readonly pruneAfterMs: number | undefined;
  readonly clock: Pick<Clock, 'now'>;
}

/**
 * Drives two-phase pruning. `known` is the version at `atMs`. After `pruneAfterMs` it becomes
 * `settled`, which clients may no longer undo, and after another period it is pruned. The delay
 * lets an undo succeed that a client made before it learned of the new floor.
 */
interface Watermark {
  readonly atMs: number;
  readonly known: VersionVector;
  readonly settled: VersionVector;
}

export class RoomLog {
  /** Replaced by a smaller document after pruning. */
  document: ServerDocument;
  /** The approximate encoded size of the history. */
  #historyBytes = 0;
  readonly #store: RoomStore;
  readonly #name: string;
  readonly #pruning: PruneSettings;
  #mark: Watermark | undefined;
  #isMarkWritten = true;
  /** Whether history was pruned since the last save, so that the checkpoint must be rewritten. */
  #wasPruned = false;
  readonly #counter: EventCounter;
  /** The number of events in the store. */
  #written: number;
  #next = 0;
  #updates = 0;
  #updateBytes = 0;
  #savedBytes = 0;

  /** @throws {CrdtError} if the stored document is corrupt. */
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

  /** Applies an update and returns the version that it covers. */
  apply(update: Uint8Array): VersionVector {
    const { events } = this.#counter;
    const told = this.document.apply(update);
    if (this.#counter.events > events) this.#historyBytes += update.length;
    return told;
  }

  /** Whether applying `update` would raise the document's memory above `maxBytes`. */
  isFullWith(update: Uint8Array, maxBytes: number): boolean {
    return exceedsMemory(update, maxBytes - this.memory, (replica) => this.countOf(replica));
  }

  /** The approximate memory use of the document, in bytes. */
  get memory(): number {
    return this.#historyBytes + weightOfAll(this.document);
  }

  /** Returns the number of a replica's events that can no longer be undone. */
  settledOf(replica: number): number {
    const settled = this.#mark?.settled.get(replica) ?? 0;
    return Math.max(settled, prunedVersion(this.document)?.get(replica) ?? 0);
  }

  /** Returns the number of a replica's events in the document. */
  countOf(replica: number): number {
    this.#counter.takeAdvanced();
    return this.#counter.countOf(replica);
  }

  /** The number of events in the document. */
  get events(): number {
    return this.#counter.events;
  }

  get isEmpty(): boolean {
    return this.#counter.events === 0;
  }

  /** Whether the document has no events beyond its identity event. */
  get isFresh(): boolean {
    return this.#counter.events <= 1;
  }

  /**
   * Clamps `known` to the applied events, because an update's version includes buffered commits.
   */
  heldOf(known: VersionVector): VersionVector {
    this.#counter.takeAdvanced();
    const held = new Map<number, number>();
    for (const [replica, count] of known) {
      const here = Math.min(count, this.#counter.countOf(replica));
      if (here > 0) held.set(replica, here);
    }
    return held;
  }

  /** Whether there are unsaved changes. */
  get isChanged(): boolean {
    return this.#counter.events > this.#written || !this.#isMarkWritten;
  }

  /** Durably writes the unsaved changes. Calls must not overlap. */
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

  /** Whether to prune: the watermark is older than `pruneAfterMs`, or does not exist yet. */
  get isDue(): boolean {
    const { pruneAfterMs, clock } = this.#pruning;
    if (pruneAfterMs === undefined || this.isEmpty) return false;
    const ageMs = clock.now() - (this.#mark?.atMs ?? Number.NEGATIVE_INFINITY);
    // If the clock was set back, restart the period.
    return ageMs >= pruneAfterMs || ageMs < 0;
  }

  /**
   * Prunes the settled version and advances the watermark. Takes about a second per 10,000 items.
   * The document may be changed whenever the generator yields.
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

/** Returns the batch operation that deletes a document. */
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
