/**
 * Persists a room's document in a stream that any number of servers extend (stream-cursor.ts).
 *
 * The document in memory is the merge of the stream and of the commits that this server's clients
 * have sent since. `durable` is the version that the stream holds, and `save` appends the rest.
 *
 * When the records since the last snapshot outweigh it, a server appends a new snapshot, and the
 * older records are removed. Pruning is such a snapshot too. A server that has not pruned the same
 * history must load the room again, or it would accept edits that the stream can no longer take.
 *
 * A snapshot has the room's checkpoint attached, if there is one. A server loads the room from that, and
 * then replays none of the snapshot's history.
 *
 * Invariants: every entry can be applied to the entries before it. A snapshot that is not the first
 * and prunes nothing has no new commits in its body, so a server that follows the stream skips it.
 */
import { crc32, Semaphore } from '@ds/internal';
import { partsOf } from '../../document/api/document.ts';
import { eachCommit } from '../../document/changes/update.ts';
import { BASE } from '../../document/history/commits.ts';
import type { Cooperative } from '../../document/history/cooperative-scheduling.ts';
import { NEVER } from '../../document/history/packed-bytes.ts';
import { split } from '../../document/snapshots/prune.ts';
import { malformed } from '../../errors.ts';
import { exceeds, type VersionVector } from '../../sync/version-vector.ts';
import { documentIdOf } from '../document-identity.ts';
import { RoomLog, type Watermark } from '../room-log.ts';
import type { DurableVersion } from '../room-views.ts';
import {
  checkpointOf,
  isCheckpointOutdated,
  openServerDocument,
  prunedVersion,
  saveOf,
} from '../server-document.ts';
import type { TimeSlicer } from '../time-slicer.ts';
import { decodeSnapshot, type Entry, encodeSnapshot, PART_BYTES } from './records.ts';
import { type Draft, StreamCursor, type StreamPorts } from './stream-cursor.ts';

const MIN_COMPACT_BYTES = 2 ** 18;
/** A room that is unloaded is compacted sooner: after about 30 records, and a quarter of its size. */
const MIN_UNLOAD_BYTES = 2 ** 13;
const MIN_UNLOAD_SHARE = 1 / 4;

export interface JournalLogPorts extends StreamPorts {
  readonly pruneAfterMs: number | undefined;
  /** The time of the newest record that this server has seen. No server's own clock dates history. */
  readonly journalTime: { now(): number };
  /** Has the records below `fromVersion` removed. */
  trim(stream: string, fromVersion: number): void;
}

export interface JournalLogListener {
  /**
   * Called after an entry was merged. `hasUnblocked` is set if it made buffered commits of this
   * server's clients applicable, which must now be saved.
   */
  merged(hasUnblocked: boolean): void;
  /** Called when the room must be closed: with `StaleRoom`, or with an error of the journal. */
  failed(error: unknown): void;
}

export class JournalLog extends RoomLog {
  readonly cursor: StreamCursor;
  listener: JournalLogListener | undefined;
  /** The number of `change` entries merged so far. */
  changes = 0;
  /** Whether a deletion has made this log stale. Its document is the deleted one. */
  isEndedByDeletion = false;
  readonly #ports: JournalLogPorts;
  /** Undefined while nothing is being written. */
  #writer: Semaphore | undefined;
  readonly #durable: Map<number, number> = new Map();
  #durableEvents = 0;
  /** This many of the document's first events are durable. Encoding an update skips them. */
  #durablePrefix = 0;
  /** The stream's last snapshot. Replaced by each new one. */
  #snapshot:
    | {
        readonly bytes: number;
        readonly pruned: number;
        readonly fromVersion: number;
        readonly hasAttachment: boolean;
      }
    | undefined;
  #hasDeletion = false;
  /** Whether a checkpoint was built since the last snapshot. */
  #hasNewCheckpoint = false;

  constructor(room: string, ports: JournalLogPorts) {
    super(openServerDocument(), { pruneAfterMs: ports.pruneAfterMs, clock: ports.journalTime });
    this.#ports = ports;
    this.cursor = new StreamCursor(
      room,
      ports,
      (entry) => this.#merge(entry),
      (error) => this.listener?.failed(error),
    );
  }

  /** @throws {CrdtError} if the stream is corrupt. */
  async load(): Promise<void> {
    // The server that wrote the last snapshot may have died before it could trim.
    const obsoleteBelow = await this.cursor.load();
    if (obsoleteBelow > 0) this.#ports.trim(this.cursor.stream, obsoleteBelow);
  }

  /** Whether the room was deleted, and has not been created again. */
  get isDeleted(): boolean {
    return this.#hasDeletion && this.#snapshot === undefined;
  }

  get isChanged(): boolean {
    return !this.areEditsDurable || !this.isMarkWritten || this.#isAttachmentDue;
  }

  override get areEditsDurable(): boolean {
    return this.events <= this.#durableEvents;
  }

  /** The checkpoint is built halfway to the next snapshot, which then need not wait for it. */
  get needsCheckpoint(): boolean {
    const { hasAppended, tailBytes } = this.cursor;
    const isHalfway = hasAppended && tailBytes > this.#maxTailBytes / 2;
    return isHalfway && !this.#hasNewCheckpoint && isCheckpointOutdated(this.document);
  }

  override *renewCheckpoint(): Cooperative<void> {
    yield* super.renewCheckpoint();
    this.#hasNewCheckpoint = true;
  }

  /**
   * The journal's time never goes back. A watermark that seems to lie in the future was read from the
   * stream before the feed reached it, and restarting its period would write the next such snapshot.
   */
  override get isDue(): boolean {
    return this.#ports.journalTime.now() >= (this.mark?.atMs ?? 0) && super.isDue;
  }

  /** Returns the number of a replica's events in the stream. */
  durableOf(replica: number): number {
    return this.#durable.get(replica) ?? 0;
  }

  /** Returns a copy of the version that the stream holds. */
  durableVersion(): DurableVersion {
    return { version: new Map(this.#durable), prefix: this.#durablePrefix };
  }

  /** The document's identity, if clients may have seen it. */
  get durableIdentity(): Uint8Array | undefined {
    return this.#snapshot && this.#identity();
  }

  /** Continues the pruning of an imported room. The current period starts again. */
  adoptMark(mark: Watermark): void {
    this.mark = mark;
    this.isMarkWritten = false;
  }

  save(extended?: () => void): Promise<void> {
    return this.#exclusively(() => this.#save(extended));
  }

  /** Appends the update of a server-side change while `isWanted`. It is then merged like any other. */
  appendChange(change: Pick<Draft, 'body' | 'isWanted' | 'answered'>): Promise<void> {
    const draft = { type: 'change', ...change } as const;
    return this.#exclusively(async () => {
      await this.cursor.write(draft);
      // A room without clients is compacted nowhere else.
      if (this.#isLong) await this.#save();
    });
  }

  /** Shortens the next load of a saved room. A server that has only read the room writes nothing. */
  async compact(slicer: TimeSlicer): Promise<void> {
    const { hasAppended, tailBytes } = this.cursor;
    const minBytes = Math.max(MIN_UNLOAD_BYTES, MIN_UNLOAD_SHARE * (this.#snapshot?.bytes ?? 0));
    if (!hasAppended || tailBytes < minBytes) return;
    await slicer.run(this.#prepareSnapshot(), () => false);
    await this.#exclusively(() => this.#writeSnapshot(this.#draftSnapshot()));
  }

  *#prepareSnapshot(): Cooperative<void> {
    if (isCheckpointOutdated(this.document)) yield* this.renewCheckpoint();
    while (this.#unpackNextPage()) yield;
  }

  /** A snapshot has the whole history, and unpacking all of that at once would block the server. */
  #unpackNextPage(): boolean {
    return partsOf(this.document).commits.stored?.unpackNext() ?? false;
  }

  /** Lets the writes in flight finish. */
  async close(): Promise<void> {
    this.listener = undefined;
    await this.#exclusively(async () => void this.cursor.invalidate('it was unloaded'));
  }

  async #exclusively(write: () => Promise<void>): Promise<void> {
    this.#writer ??= new Semaphore(1);
    try {
      await this.#writer.run(write, undefined);
    } finally {
      if (this.#writer?.isIdle) this.#writer = undefined;
    }
  }

  async #save(extended?: () => void): Promise<void> {
    for (;;) {
      const { events } = this;
      const wanted = this.document.version(this.#durablePrefix);
      // An update could not be applied to a stream that is empty, or is pruned differently.
      const needsSnapshot = this.#snapshot?.pruned !== this.#pruned;

      // Both are encoded now, so that the update covers everything in the snapshot's body.
      const update = needsSnapshot ? undefined : this.#draftUpdate();
      const isDue =
        needsSnapshot ||
        !this.isMarkWritten ||
        this.#isAttachmentDue ||
        (this.#isLong && !this.#unpackNextPage());
      const snapshot = isDue ? this.#draftSnapshot() : undefined;
      if (update !== undefined) await this.cursor.write(update);
      const isOutdated = update !== undefined && exceeds(wanted, this.#durable);
      if (snapshot !== undefined && !isOutdated) await this.#writeSnapshot(snapshot);
      if (!exceeds(wanted, this.#durable) && this.isMarkWritten) {
        this.#durablePrefix = Math.max(this.#durablePrefix, events);
        return;
      }
      extended?.();
    }
  }

  async #writeSnapshot(draft: Draft): Promise<void> {
    const previous = this.#snapshot;
    await this.cursor.write(draft);
    const { fromVersion = 1 } = this.#snapshot ?? {};
    if (this.#snapshot !== previous && fromVersion > 1) {
      this.#ports.trim(this.cursor.stream, fromVersion);
    }
  }

  #draftUpdate(): Draft {
    const version = this.document.version(this.#durablePrefix);
    const body = this.document.updateSince(this.#durable, undefined, this.#durablePrefix);
    const after = this.cursor.version;
    // After a lost race the caller encodes a new update, so that the edits which have arrived since
    // need no race of their own. A large update keeps the parts that it has written.
    const isCurrent = (): boolean => this.cursor.version === after || body.length > PART_BYTES;
    return {
      type: 'update',
      body,
      isWanted: () => isCurrent() && exceeds(version, this.#durable),
      appended: () => this.#markDurable(version),
    };
  }

  #draftSnapshot(): Draft {
    const { events, mark, isMarkWritten } = this;
    const previous = this.#snapshot;
    const pruned = this.#pruned;
    const version = this.document.version();
    const body = encodeSnapshot({
      identity: crc32(this.#identity()),
      pruned,
      mark: isMarkWritten ? mark : mark && { ...mark, atMs: 0 },
      update: this.document.updateSince(),
    });
    const rest = (): Uint8Array => this.document.updateSince(version, undefined, events);
    // The caller starts over if the draft is outdated: by a snapshot, by pruning, or by more edits
    // than the final record can carry.
    const isWanted = (): boolean =>
      this.#snapshot === previous && this.#pruned === pruned && rest().length <= PART_BYTES;
    const attachment = checkpointOf(this.document) && saveOf(this.document, NEVER);
    return { type: 'snapshot', body, attachment, rest, isWanted };
  }

  #merge(entry: Entry): void {
    const { type, body, rest } = entry;
    if (body === undefined) throw malformed(`an entry of '${this.cursor.stream}' lacks a part`);
    const unsaved = this.events - this.#durableEvents;
    if (type === 'deleted') {
      this.isEndedByDeletion = this.cursor.isLoaded;
      if (this.isEndedByDeletion) throw new Error('the room was deleted');
      this.#hasDeletion = true;
    } else if (type === 'snapshot') this.#mergeSnapshot(body, entry);
    else this.#mergeUpdate(body);
    if (rest.length > 0) this.#mergeUpdate(rest);
    if (type === 'change') this.changes += 1;
    if (this.events === this.#durableEvents) this.#durablePrefix = this.events;
    this.listener?.merged(this.events - this.#durableEvents > unsaved);
  }

  #mergeSnapshot(body: Uint8Array, { attachment, fromVersion, recordedAt }: Entry): void {
    const { identity, pruned, mark, update } = decodeSnapshot(body);
    if (!this.isEmpty && (identity !== crc32(this.#identity()) || pruned !== this.#pruned)) {
      throw new Error('another server has created or pruned the room');
    }
    if (attachment.length > 0 && this.isEmpty && !this.cursor.isLoaded) {
      this.document = openServerDocument(attachment);
      this.historyBytes = update.length;
      this.#markDurable(this.document.version());
    } else if (this.#snapshot?.pruned !== pruned) this.#mergeUpdate(update);
    this.#hasNewCheckpoint = false;
    this.#snapshot = {
      bytes: body.length,
      pruned,
      fromVersion,
      hasAttachment: attachment.length > 0,
    };
    // An unsaved watermark of this server outlasts a snapshot that only repeats the previous one.
    if (mark?.atMs === 0 || this.isMarkWritten) {
      this.mark = mark && { ...mark, atMs: mark.atMs || recordedAt };
      this.isMarkWritten = true;
    }
  }

  #mergeUpdate(update: Uint8Array): void {
    // The result of `apply` includes the buffered commits that an update unblocks. Those came from a
    // client and are not durable, so then the update itself must be read.
    const hasBuffered = this.document.pending > 0;
    const applied = this.apply(update);
    const version = hasBuffered ? this.#versionIn(update) : applied;
    for (const [replica, count] of version) {
      if (count > this.countOf(replica)) throw malformed('a stored commit lacks its dependencies');
    }
    this.#markDurable(version);
  }

  #versionIn(update: Uint8Array): VersionVector {
    const hasBase = update[0] === BASE;
    const version = new Map(hasBase ? prunedVersion(this.document) : undefined);
    const commits = hasBase ? split(update).rest : update;
    eachCommit(commits, ({ replica }, _, end) => void version.set(replica, end));
    return version;
  }

  #markDurable(version: VersionVector): void {
    for (const [replica, count] of version) {
      const added = count - this.durableOf(replica);
      if (added <= 0) continue;
      this.#durableEvents += added;
      this.#durable.set(replica, count);
    }
  }

  #identity(): Uint8Array {
    return documentIdOf(this.document, this.document.version());
  }

  /** Whether the records since the last snapshot outweigh it. */
  get #isLong(): boolean {
    return this.cursor.tailBytes > this.#maxTailBytes;
  }

  /** A room's first checkpoint is stored at once. The next snapshot may be far off, as after an upload. */
  get #isAttachmentDue(): boolean {
    const isLacking = this.#hasNewCheckpoint && this.#snapshot?.hasAttachment === false;
    return isLacking && this.cursor.hasAppended && checkpointOf(this.document) !== undefined;
  }

  get #maxTailBytes(): number {
    return Math.max(MIN_COMPACT_BYTES, this.#snapshot?.bytes ?? 0);
  }

  /** The number of pruned events. */
  get #pruned(): number {
    return partsOf(this.document).commits.base?.total ?? 0;
  }
}
