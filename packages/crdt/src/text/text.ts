/**
 * A text that many people edit at once, each in a copy of their own.
 *
 * Every edit returns an update of a few bytes. Copies that apply the same updates, in any order and
 * any number of times, end with the same text. Text that one person types in one go is never mixed
 * with text that others type at the same place, in either direction of typing (FugueMax).
 *
 * It keeps the text, as a rope, and the operations, as their authors saw them. The identity of each
 * character is computed only while edits are concurrent (history.ts). History that every copy has
 * may be forgotten (pruning.ts).
 *
 * Positions and lengths count UTF-16 code units, as strings do.
 */
import {
  argument,
  bytes as bytesKind,
  checkOptions,
  integer,
  positive,
  text as textKind,
} from '@ds/internal';
import { ByteReader, ByteWriter } from '../bytes.ts';
import { prunedError, replicaTaken } from '../errors.ts';
import { Listeners } from '../listeners.ts';
import { exceeds } from '../sync/version-vector.ts';
import { type CharacterPlace, charactersAt, checkRange, placeOf } from './characters.ts';
import { pendingSegments } from './early-segments.ts';
import { updateBetween } from './encode-update.ts';
import { endBefore, missingFor, parentIds, parentsOf } from './event-ids.ts';
import { changeOf, History, type TextChange } from './history.ts';
import { branchByBranch } from './merge-order.ts';
import {
  BACKSPACE,
  DELETE,
  endOf,
  eventsOf,
  INSERT,
  type OperationKind,
  REVERT,
} from './operation-log.ts';
import { DEFAULT_MAX_PENDING_BYTES, FIELDS, type TextOptions } from './options.ts';
import type { Pruning } from './prune.ts';
import { replayUnderNewId } from './reassign-replica.ts';
import { ReplicaIdConflictDetector } from './replica-id-conflict.ts';
import { type Archive, readArchive, writeArchive } from './serialize.ts';
import {
  BASE,
  type CharacterRun,
  type EventId,
  eventId,
  expectedAt,
  MAX_EVENTS,
  readSegment,
  reportMap,
  type Segment,
  sequenceAfter,
  type VersionVector,
  versionVector,
  withoutFirst,
  writeSegment,
} from './update.ts';

/** Who made a change: this copy's user, or an update from elsewhere. */
export type ChangeOrigin = 'local' | 'remote';

export type ChangeListener = (change: TextChange, origin: ChangeOrigin) => void;

export class Text {
  readonly replica: number;
  #opened: History | undefined;
  /** What was loaded, until its history is needed. */
  #archive: Archive | undefined;
  #archived: Uint8Array | undefined;
  readonly #pending: ReturnType<typeof pendingSegments>;
  readonly #pruning: Pruning | undefined;
  readonly #listeners: Listeners<Parameters<ChangeListener>> = new Listeners();
  /** Told when all is done: a listener may throw, or edit. */
  readonly #events: Parameters<ChangeListener>[] = [];
  readonly #writer: ByteWriter = new ByteWriter(256);
  /** The first of our edits that each `Undo` may still revert. The next edit tells the others. */
  readonly #undoFloors: Map<object, number> = new Map();
  #promise: number | undefined;
  #hasEdited = false;
  /** The first edit of this copy whose name another copy has given to a different edit. */
  #conflictAt: number | undefined;
  /** Where the last event of a replica ended, as soon as it has been asked for once. */
  readonly #ends: Map<number, number> = new Map();

  constructor(options: TextOptions) {
    const given = checkOptions('Text', options, FIELDS);
    this.replica = given.replica;
    this.#pending = pendingSegments(given.maxPendingBytes ?? DEFAULT_MAX_PENDING_BYTES);
    this.#pruning = given.pruning ?? given.forgetting;
  }

  /**
   * A document from {@link save}d bytes. Its history is unpacked when first needed.
   * @throws {CrdtError} `CRDT_MALFORMED` for damaged bytes, `CRDT_FORMAT` for those of a version
   * that this one does not know, or of a text that forgets when this one does not.
   */
  static load(bytes: Uint8Array, options: TextOptions): Text {
    const text = new Text(options);
    argument('Text.load: the saved document', bytes, bytesKind);
    text.#archive = readArchive(bytes, text.#pruning);
    text.#archived = new Uint8Array(bytes);
    return text;
  }

  /** The document with its whole history, as bytes for {@link Text.load}. */
  save(): Uint8Array {
    return this.#archived?.slice() ?? writeArchive(this.#history);
  }

  get length(): number {
    return this.#archive?.text.length ?? this.#history.rope.length;
  }

  /** The characters from `start` up to, not including, `end`. */
  slice(start = 0, end: number = this.length): string {
    checkRange(this.length, start, 0);
    checkRange(this.length, start, typeof end === 'number' ? end - start : end);
    return this.#archive?.text.slice(start, end) ?? this.#history.rope.slice(start, end);
  }

  toString(): string {
    return this.#archive?.text ?? this.#history.rope.toString();
  }

  /** Inserts `text` before the character at `position`. Returns the update to send to others. */
  insert(position: number, text: string): Uint8Array {
    checkRange(this.length, position, 0);
    if (typeof text !== 'string') argument('insert: the text', text, textKind);
    if (text.length > 0) this.#edit(INSERT, position, text.length, text);
    return this.#emitAndTakeUpdate();
  }

  /** Deletes `count` characters from `position` on. Returns the update to send to others. */
  delete(position: number, count = 1): Uint8Array {
    checkRange(this.length, position, count);
    if (count > 0) {
      const backward = count === 1 && position + 1 === this.#endOf(this.replica);
      this.#edit(backward ? BACKSPACE : DELETE, position, count, '');
    }
    return this.#emitAndTakeUpdate();
  }

  /**
   * How many edits this copy has made: each character inserted is one, and so is each deletion,
   * however much it deleted. It is the sequence of the next one, in the names that
   * {@link charactersAt} and {@link revert} speak of.
   */
  get edits(): number {
    return this.#history.graph.count(this.replica);
  }

  /**
   * For `Undo`: it may {@link revert} edits of this copy from the `first`th on. Others hear of it
   * with the next edit, and will not forget them.
   */
  keep(undo: object, first: number): void {
    argument('keep: the first edit', first, integer(0, this.edits));
    this.#undoFloors.set(undo, first);
    const told = this.#history.promises.get(this.replica)?.first;
    if (told !== undefined && this.#pruning === undefined) return;
    const oldest = Math.min(...this.#undoFloors.values());
    if (oldest > (told ?? -1)) this.#promise = oldest;
  }

  /**
   * Takes back `count` of this copy's own edits, from the `first`th on, whatever happened since; or
   * puts them in force again when they were taken back. They have to be all in force, or all not.
   * `Undo` does it for people. Returns the update to send to others.
   * @throws {CrdtError} `CRDT_FORGOTTEN` for edits whose history was forgotten here.
   */
  revert(first: number, count: number): Uint8Array {
    const { edits } = this;
    argument('revert: the first edit', first, integer(0, Math.max(0, edits - 1)));
    argument('revert: the number of edits', count, integer(1, edits - first));
    this.#edit(REVERT, first, count, '');
    return this.#emitAndTakeUpdate();
  }

  /**
   * Applies what others did, and keeps what comes too early until the rest arrives. Returns up to
   * which event of each replica it told.
   * @throws {CrdtError} `CRDT_MALFORMED` for bytes that are no update of this document; what came
   * before the fault is applied. `CRDT_LIMIT` when too much waits for something else.
   * `CRDT_FORGOTTEN` when edits were made, here or there, without what the other side forgot.
   * `CRDT_REPLICA_TAKEN` when two copies use one replica id; all else is applied.
   * `CRDT_FORMAT` when the other side forgets and this one was made without `pruning`.
   */
  apply(update: Uint8Array): VersionVector {
    const reader = new ByteReader(argument('apply: the update', update, bytesKind));
    const segments: Segment[] = [];
    const detector = new ReplicaIdConflictDetector();
    const pruning = this.#pruning;
    try {
      while (reader.remaining > 0) {
        const head = reader.byte();
        if (head === BASE && pruning) this.#receiveBase(reader, pruning, detector);
        else segments.push(readSegment(reader, head, segments.at(-1)));
      }
    } finally {
      // What came before a fault is applied.
      try {
        this.#receive(segments, detector);
      } finally {
        this.#listeners.emit(this.#events);
      }
    }
    return detector.agreed;
  }

  /**
   * This document under another id, after {@link apply} said that somebody else uses this one's.
   * What was typed here since the two copies parted is typed again under the new id. Go on with
   * what is returned, and leave this copy.
   */
  withNewReplicaId(options: TextOptions): Text {
    const text = new Text(options);
    if (text.replica === this.replica) throw new RangeError('replica must be a new id');
    const known = new Map(this.version());
    known.set(this.replica, this.#conflictAt ?? this.edits);
    text.apply(updateBetween(this.#history, new Map(), { until: known }));
    replayUnderNewId(this, text);
    return text;
  }

  /** How many segments wait for something that has not arrived. */
  get pending(): number {
    return this.#pending.size;
  }

  /**
   * What is known here. With `after` it tells only of the replicas that made any but the first
   * `after` events that became known here, and costs no more than these.
   */
  version(after?: number): VersionVector {
    return this.#history.graph.counts(after);
  }

  /**
   * Everything that is known here and that `known` lacks, as one update; empty when there is
   * nothing. With `maxBytes` it ends soon after that many bytes, and the next call gives the rest.
   * Pass `after` when `known` surely holds the first `after` events known here: it saves a search.
   */
  updateSince(known: VersionVector = new Map(), maxBytes?: number, after?: number): Uint8Array {
    argument('updateSince: the version', known, versionVector);
    if (maxBytes !== undefined) argument('updateSince: maxBytes', maxBytes, positive);
    return updateBetween(this.#history, known, { maxBytes, after });
  }

  /**
   * The text as it was for somebody who knew what `known` counts: what {@link known} returned, here
   * or elsewhere. Cost: O(history up to there).
   * @throws {RangeError} when not all of that is known here, or it is not all that anybody knew at
   * one time.
   * @throws {CrdtError} `CRDT_FORGOTTEN` for a version before what was forgotten.
   */
  at(known: VersionVector): string {
    argument('at: the version', known, versionVector);
    const { base } = this.#history;
    if (base !== undefined && exceeds(base.counts, known)) throw prunedError('an earlier version');
    const past = new Text({ replica: this.replica, pruning: this.#pruning });
    past.apply(updateBetween(this.#history, new Map(), { until: known }));
    if (past.pending > 0 || exceeds(known, past.version())) {
      throw new RangeError('unknown version');
    }
    return past.toString();
  }

  /**
   * Forgets the operations, and the deleted text, before what every copy has: all that is still to
   * come will follow on that. What is kept is the text they led to and who typed which character:
   * anchors hold, except those of characters deleted before; {@link at} reads no earlier version.
   * Others need not forget the same. Returns how many events were forgotten.
   *
   * `reports` holds, by its replica id, for each other copy that may still edit or has edits on
   * their way, what it said last that it knew: its own {@link known}. Nobody's may be missing: what
   * a copy that was left out does without what is forgotten is refused with `CRDT_FORGOTTEN`. What
   * an `Undo` of any of these copies can still take back is kept.
   * Whoever joins later starts from a copy. Cost: O(n log n) for the events since the last time.
   * @throws {TypeError} for a text that was made without `pruning`.
   */
  prune(reports: ReadonlyMap<number, VersionVector>): number {
    if (this.#pruning === undefined) {
      throw new TypeError('the `pruning` option is required');
    }
    argument('prune: the reports', reports, reportMap);
    const { graph } = this.#history;
    this.#opened = this.#pruning.forget(this.#history, reports, this.replica);
    this.#archived = undefined;
    return graph.length - this.#opened.graph.length;
  }

  /**
   * Which characters stand from `position` on: runs with consecutive names, in their order.
   * The first call works through the whole history; later ones cost O(log n) and what is new.
   */
  charactersAt(position: number, count: number): CharacterRun[] {
    checkRange(this.length, position, count);
    return charactersAt(this.#history, position, count);
  }

  /**
   * Where a character stands, or stood before it was deleted, and how many of those named after it,
   * at most `count`, follow directly in the same condition. Undefined when it is not known here, or
   * its deletion was forgotten. Cost: as {@link charactersAt}.
   */
  locate(name: EventId, count = 1): CharacterPlace | undefined {
    argument('locate: the character id', name, eventId);
    argument('locate: the count', count, integer(1));
    return placeOf(this.#history, name, count);
  }

  /** Calls `listener` after each change of the text, until the returned function is called. */
  onChange(listener: ChangeListener): () => void {
    return this.#listeners.add(listener);
  }

  /** @deprecated Use {@link version}. */
  known(after?: number): VersionVector {
    return this.version(after);
  }

  /** @deprecated Use {@link prune}. */
  forget(reports: ReadonlyMap<number, VersionVector>): number {
    return this.prune(reports);
  }

  /** @deprecated Use {@link withNewReplicaId}. */
  renewed(options: TextOptions): Text {
    return this.withNewReplicaId(options);
  }

  get #history(): History {
    return this.#opened ?? this.#open();
  }

  #open(): History {
    const history = this.#archive?.open() ?? new History();
    this.#opened = history;
    this.#archive = undefined;
    return history;
  }

  #edit(kind: OperationKind, position: number, count: number, text: string): void {
    if (this.#promise !== undefined) {
      const promise = this.#promise;
      this.#promise = undefined;
      this.#edit(REVERT, promise, 0, '');
    }
    const { replica } = this;
    const { graph } = this.#history;
    const heads = graph.heads;
    const alone = heads.length === 1 && heads[0] === graph.lastOf(replica);
    const sequence = graph.count(replica);
    if (sequence + eventsOf(kind, count) > MAX_EVENTS) throw new RangeError('too many events');
    const segment: Segment = {
      replica,
      sequence,
      kind,
      offset: position - expectedAt(kind, this.#endOf(replica), sequence),
      count,
      text,
      parents: alone ? undefined : parentIds(this.#history, heads, replica),
    };
    const operation = { kind, position, count, text };
    if (kind === REVERT) this.#history.merge(replica, operation, heads, this.#collector('local'));
    else this.#history.append(replica, operation);
    this.#archived = undefined;
    this.#ends.set(replica, endOf(kind, position, count));
    writeSegment(this.#writer, segment);
    this.#hasEdited = true;
    if (kind !== REVERT) this.#collector('local')?.(changeOf(operation));
  }

  #receive(segments: readonly Segment[], detector: ReplicaIdConflictDetector): void {
    // First in the order in which they were sent, so that nothing is merged that follows on edits
    // of another copy; then again, since what they follow on may have come with them.
    const isOurs = (segment: Segment): boolean => !this.#conflicts(segment, detector);
    const ours = segments.length === 1 ? segments : segments.filter(isOurs);
    for (const segment of branchByBranch(this.#history, ours)) {
      if (isOurs(segment) && this.#mergeOrBuffer(segment, detector)) this.#wake([segment.replica]);
    }
    const conflict = detector.primaryConflict(this.replica);
    if (conflict?.replica === this.replica)
      this.#conflictAt = Math.min(conflict.sequence, this.#conflictAt ?? conflict.sequence);
    if (conflict) throw replicaTaken(conflict);
  }

  #conflicts(segment: Segment, detector: ReplicaIdConflictDetector): boolean {
    return detector.conflicts(this.#history, segment, this.replica, this.#hasEdited);
  }

  #receiveBase(
    reader: ByteReader,
    { readBase, receive }: Pruning,
    { agreed }: ReplicaIdConflictDetector,
  ): void {
    const base = readBase(reader.bytes(reader.integer()));
    const { history, change } = receive(this.#history, base);
    for (const [replica, count] of base.counts) agreed.set(replica, count);
    if (history === this.#history) return;
    this.#opened = history;
    this.#archived = undefined;
    this.#ends.clear();
    if (change !== undefined) this.#events.push([change, 'remote']);
    this.#wake([...base.counts.keys()]);
  }

  /** Merges what waited for the new events of the replicas `grown`. */
  #wake(grown: number[]): void {
    if (this.#pending.size === 0) return;
    for (let replica = grown.pop(); replica !== undefined; replica = grown.pop()) {
      for (;;) {
        const woken = this.#pending.take(replica, this.#history.graph.count(replica));
        if (woken === undefined) break;
        const { segment, detector } = woken;
        // What it waited for may have come from another copy under its author's id.
        if (this.#conflicts(segment, detector)) continue;
        if (this.#mergeOrBuffer(segment, detector)) grown.push(segment.replica);
      }
    }
  }

  /** Merges the new part of `segment`, or keeps it if it came too early. True if it was merged. */
  #mergeOrBuffer(segment: Segment, detector: ReplicaIdConflictDetector): boolean {
    const known = this.#history.graph.count(segment.replica);
    if (sequenceAfter(segment) <= known) return false;
    const missing = missingFor(this.#history, segment);
    if (missing === undefined) {
      const skip = known - segment.sequence;
      this.#merge(skip > 0 ? withoutFirst(segment, skip) : segment);
    } else this.#pending.add({ segment, detector }, missing);
    return missing === undefined;
  }

  /** Merges the next events of a replica. */
  #merge(segment: Segment): void {
    const { replica, sequence, kind, count, text } = segment;
    this.#archived = undefined;
    const parents = parentsOf(this.#history, segment);
    const position = segment.offset + expectedAt(kind, this.#endOf(replica), sequence);
    const operation = { kind, position, count, text };
    this.#history.merge(replica, operation, parents, this.#collector('remote'));
    this.#ends.set(replica, endOf(kind, position, count));
  }

  /** Where the last event of `replica` ended, in its author's document. */
  #endOf(replica: number): number {
    const history = this.#history;
    const end = this.#ends.get(replica);
    return end ?? endBefore(history, { replica, sequence: history.graph.count(replica) });
  }

  #collector(origin: ChangeOrigin): ((change: TextChange) => void) | undefined {
    return this.#listeners.all.size === 0
      ? undefined
      : (change) => this.#events.push([change, origin]);
  }

  /** The update to send. Listeners hear first: if one throws, the next update holds this one. */
  #emitAndTakeUpdate(): Uint8Array {
    this.#listeners.emit(this.#events);
    return this.#writer.take();
  }
}
