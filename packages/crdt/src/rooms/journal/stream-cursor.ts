/**
 * One server's position in a room's stream. It passes each entry to the room exactly once and in
 * order, and extends the stream by compare-and-set.
 *
 * Every append of content names the version that it follows. A server has therefore merged all
 * earlier entries before it adds one, so the stream always loads. An unconditional append could
 * store two commits with one id, or an edit whose history was just pruned.
 *
 * The same check fences an append whose reply was lost: once the stream has advanced, that append
 * either is in it or can never land. So after any failure the server reads on, and then appends
 * whatever is still missing.
 *
 * Compare-and-set alone starves a server that is further from the database than the others. After
 * two lost races it appends a `turn` record, and the others pause for its next append. Only
 * fairness depends on that pause, never safety.
 */
import type { Clock } from '@ds/clock';
import { backoffMs, equalBytes, type Semaphore, Waiters } from '@ds/internal';
import { CrdtError, malformed } from '../../errors.ts';
import { readFromSnapshot } from './read-from-snapshot.ts';
import {
  EMPTY_PIECE,
  type Entry,
  EntryAssembler,
  type EntryType,
  encodePiece,
  isCheckpoint,
  NO_BYTES,
  PART_BYTES,
  type Piece,
  type RecordType,
  type StreamRecord,
} from './records.ts';
import {
  assertOwner,
  factsOf,
  type RoomJournal,
  type RoomJournalRecord,
  type RoomStream,
  streamOf,
} from './room-journal.ts';
import { SharedRead } from './shared-read.ts';

const LOSSES_BEFORE_TURN = 2;
const TURN_MS = 250;
/** Appends that may fail in a row, without the stream advancing, before the room gives up. */
const MAX_FAILURES = 4;
const FIRST_RETRY_MS = 100;
/** The feed's next page may have been read before an append. The one after it has the record. */
const PAGES_TO_NEW_RECORD = 2;

/** The room in memory no longer continues its stream, and must be loaded again. */
export class StaleRoom extends Error {}

export interface StreamPorts {
  readonly journal: RoomJournal;
  readonly clock: Clock;
  readonly random: () => number;
  /** Limits the concurrent reads of all rooms, which would otherwise exhaust a connection pool. */
  readonly reads: Semaphore;
  /** Undefined if no client can see the room. */
  readonly order: SignalOrder | undefined;
  /** Takes the duration of each successful append. */
  timed?(queryMs: number): void;
}

/** Keeps a room from taking a record before an earlier request to check access (rechecks.ts). */
export interface SignalOrder {
  /** Resolves after the feed's next page, or to false if that takes long. */
  nextPage(): Promise<boolean>;
  /** Resolves once the requests below a position were passed on; by default, all existing ones. */
  reach(position?: number): Promise<void>;
}

export type AppendOutcome =
  | { readonly state: 'acknowledged' | 'conflict' }
  | { readonly state: 'unknown'; readonly error: unknown };

/** An entry to be appended. */
export interface Draft {
  readonly type: EntryType;
  readonly body: Uint8Array;
  /** Of a snapshot: see records.ts. */
  readonly attachment?: Uint8Array | undefined;
  /** Asked before each append. False once the entry is in the stream, or must not be added. */
  isWanted(): boolean;
  /** Computed for each attempt at the final record. */
  rest?(): Uint8Array;
  /** Replaces merging the entry, whose content the room already has. */
  appended?(): void;
  /** Called when the journal has answered an append of the final record. */
  answered?(outcome: AppendOutcome): void;
}

export class StreamCursor {
  readonly stream: string;
  readonly #room: string;
  readonly #metadata: RoomStream['metadata'];
  readonly #ports: StreamPorts;
  readonly #merge: (entry: Entry) => void;
  readonly #onStale: (error: StaleRoom) => void;
  #advances: Waiters | undefined;
  #assembler: EntryAssembler = new EntryAssembler();
  /** The version of the last record that was taken. Undefined until the stream is loaded. */
  #version: number | undefined;
  /** Whether the stream may have grown while it was being loaded. */
  #mayBeBehind = false;
  #reads: SharedRead | undefined;
  /** The record that is being appended, if it need not be merged when it is read back. */
  #own: { readonly record: StreamRecord; readonly appended: () => void } | undefined;
  /** The versions of the last `turn` record of any server, and of this one's. */
  #turn: number | undefined;
  #ownTurn: number | undefined;
  #losses = 0;
  #failures = 0;
  /** The error of an append that may still land. The stream's next record decides that. */
  #unknownOutcome: unknown;
  #stale: StaleRoom | undefined;
  /** The approximate cost of loading the records after the last snapshot, in bytes. */
  tailBytes = 0;
  hasAppended = false;

  /** @param merge applies an entry, or throws if that is impossible */
  constructor(
    room: string,
    ports: StreamPorts,
    merge: (entry: Entry) => void,
    onStale: (error: StaleRoom) => void,
  ) {
    ({ stream: this.stream, metadata: this.#metadata } = streamOf(room));
    this.#room = room;
    this.#ports = ports;
    this.#merge = merge;
    this.#onStale = onStale;
  }

  /**
   * Merges the last snapshot and the entries after it. Returns the version below which the stream
   * still has obsolete records, or 0.
   */
  async load(): Promise<number> {
    const { reads, order } = this.#ports;
    const { entries, first, last, position } = await reads.run(() => this.#readAll(), undefined);
    await order?.reach(position);
    const [start] = entries;
    const isWhole = start === undefined ? first <= 1 : isCheckpoint(start);
    if (!isWhole) throw malformed(`the stream '${this.stream}' has lost its snapshot`);
    for (const entry of entries) this.#merge(entry);
    this.#version = last;
    if (this.#mayBeBehind) await this.catchUp();
    this.assertFresh();
    return start !== undefined && start.fromVersion > first ? start.fromVersion : 0;
  }

  /** The version of the last record that was taken, or 0. */
  get version(): number {
    return this.#version ?? 0;
  }

  get isLoaded(): boolean {
    return this.#version !== undefined;
  }

  /** Takes a record that the server's feed has read. Returns false if earlier ones are missing. */
  offer(record: RoomJournalRecord): boolean {
    if (this.#version === undefined || record.version > this.#version + 1) return false;
    this.#takeRead(record);
    return true;
  }

  /**
   * Takes every record that was appended before the call. Concurrent calls share reads. During
   * {@link load}, it only makes that read on.
   */
  catchUp(): Promise<void> {
    if (this.#version === undefined) {
      this.#mayBeBehind = true;
      return Promise.resolve();
    }
    this.#reads ??= new SharedRead(() => this.#ports.reads.run(() => this.#readOn(), undefined));
    return this.#reads.run();
  }

  /** Appends an entry, in parts if it is large, for as long as it is wanted. Calls must not overlap. */
  async write(draft: Draft): Promise<void> {
    const { type, body, attachment = NO_BYTES, isWanted, rest } = draft;
    const leading = Math.ceil(attachment.length / PART_BYTES);
    const parts = leading + Math.max(0, Math.ceil(body.length / PART_BYTES) - 1);
    const id = parts === 0 ? 0 : 1 + Math.floor(this.#ports.random() * 2 ** 48);
    for (this.assertFresh(); isWanted(); this.assertFresh()) {
      if (this.#turn === this.#version && this.#turn !== this.#ownTurn) await this.#yieldTurn();
      else if (this.#losses >= LOSSES_BEFORE_TURN) await this.#askForTurn();
      else {
        // Falls back to 0 if another server's snapshot has made the earlier parts obsolete.
        const index = this.#assembler.partsOf(id);
        const bytes = index < leading ? NO_BYTES : pieceOf(body, index - leading);
        const attached = pieceOf(attachment, index);
        if (index < parts) await this.#append('part', { id, index, bytes, rest: attached });
        else await this.#append(type, { id, index, bytes, rest: rest?.() ?? NO_BYTES }, draft);
      }
    }
  }

  /** Makes all further calls fail with {@link StaleRoom}. */
  invalidate(why: string, cause?: unknown): StaleRoom {
    if (this.#stale === undefined) {
      this.#stale = new StaleRoom(`room '${this.#room}' must be loaded again: ${why}`, { cause });
      this.#advances?.close(this.#stale);
      this.#onStale(this.#stale);
    }
    return this.#stale;
  }

  async #readAll(): Promise<{ entries: Entry[]; first: number; last: number; position: number }> {
    for (let attempt = 1; ; attempt += 1) {
      let entries: Entry[] = [];
      let first = 0;
      let last = 0;
      let position = 0;
      let corruption: CrdtError | undefined;
      this.#assembler = new EntryAssembler();
      try {
        for await (const page of readFromSnapshot(this.#ports.journal, this.stream)) {
          for (const record of page) {
            assertOwner(this.#room, record);
            first ||= record.version;
            ({ version: last, position } = record);
            try {
              const entry = this.#assemble(record);
              if (entry !== undefined && isCheckpoint(entry)) {
                entries = [];
                corruption = undefined;
              }
              if (entry !== undefined) entries.push(entry);
            } catch (error) {
              // A later snapshot or deletion makes this record obsolete.
              if (!(error instanceof CrdtError)) throw error;
              corruption ??= error;
            }
          }
        }
        if (corruption !== undefined) throw corruption;
        return { entries, first, last, position };
      } catch (error) {
        // Another server trimmed the stream during the read, so it has a newer snapshot.
        if (factsOf(error).code !== 'JOURNAL_REMOVED' || attempt === MAX_FAILURES) throw error;
      }
    }
  }

  async #readOn(): Promise<void> {
    this.assertFresh();
    try {
      const unread = { stream: this.stream, after: this.#version };
      for await (const page of this.#ports.journal.read(unread)) {
        await this.#ports.order?.reach(page.at(-1)?.position);
        for (const record of page) this.#takeRead(record);
      }
    } catch (error) {
      if (factsOf(error).code !== 'JOURNAL_REMOVED') throw error;
      this.invalidate('records were removed before this server read them', error);
    }
    this.assertFresh();
  }

  #takeRead(record: RoomJournalRecord): void {
    this.#take(record, (entry) => {
      assertOwner(this.#room, record);
      const own = this.#own;
      if (own !== undefined && isSame(own.record, record)) own.appended();
      else this.#merge(entry);
    });
  }

  /** Takes the next record, and ignores one that was taken before. */
  #take(record: StreamRecord, merge: (entry: Entry) => void): void {
    if (this.#stale !== undefined || record.version - 1 !== this.#version) return;
    this.#version = record.version;
    this.#failures = 0;
    this.#unknownOutcome = undefined;
    if (record.type === 'turn') this.#turn = record.version;
    try {
      const entry = this.#assemble(record);
      if (entry !== undefined) merge(entry);
    } catch (error) {
      // Usually the cause is an unsaved commit in memory. If the stream is corrupt, loading reports that.
      this.invalidate('a record cannot be merged', error);
    }
    this.#advances?.check();
  }

  #assemble(record: StreamRecord): Entry | undefined {
    const entry = this.#assembler.add(record);
    this.tailBytes += RECORD_OVERHEAD_BYTES + (record.data as Uint8Array).length;
    if (entry !== undefined && isCheckpoint(entry)) this.tailBytes = 0;
    return entry;
  }

  /** One attempt. If it fails, the caller sees what the stream holds instead. */
  async #append(type: RecordType, piece: Piece, draft?: Draft): Promise<void> {
    const { appended, answered } = draft ?? {};
    const expectedVersion = this.version;
    const data = encodePiece(piece);
    const own = { type, data, version: expectedVersion + 1, recordedAt: 0 };
    this.#own = appended && { record: own, appended };
    const startMs = this.#ports.clock.monotonic();
    try {
      const records = [{ type, data, metadata: this.#metadata }];
      await this.#ports.journal.append([{ stream: this.stream, records, expectedVersion }]);
    } catch (error) {
      this.#own = undefined;
      const { code, version = Number.POSITIVE_INFINITY, isOutcomeUnknown } = factsOf(error);
      if (isOutcomeUnknown && this.#version === expectedVersion) this.#unknownOutcome ??= error;
      answered?.(code === 'JOURNAL_CONFLICT' ? { state: 'conflict' } : { state: 'unknown', error });
      if (type === 'update' && code === 'JOURNAL_CONFLICT') await this.#awaitFeed(version);
      // If the feed has already delivered the winner's records, there is nothing to read.
      const isRead = version > expectedVersion && this.version >= version;
      if (!isRead) await this.#retrying(() => this.catchUp());
      if (this.#version === expectedVersion) await this.#backOff(error);
      else if (code === 'JOURNAL_CONFLICT') this.#losses += 1;
      return;
    }
    this.#ports.timed?.(this.#ports.clock.monotonic() - startMs);
    this.hasAppended = true;
    answered?.({ state: 'acknowledged' });
    this.#losses = 0;
    // A snapshot's watermark is dated by the journal, and only a read tells that time.
    if (type === 'snapshot') await this.#retrying(() => this.catchUp());
    else {
      if (type !== 'part') await this.#awaitSignalsBefore(own);
      this.#take(own, appended ?? this.#merge);
    }
    this.#own = undefined;
  }

  /**
   * The feed reads a server's own records too, so waiting for it costs no query. Only clients' updates
   * wait, because the application awaits a change.
   */
  async #awaitSignalsBefore({ type, version }: StreamRecord): Promise<void> {
    const { order } = this.#ports;
    if (order === undefined) return;
    if (type === 'update') await this.#awaitFeed(version);
    if (this.#lacks(version)) await this.#retrying(() => order.reach());
  }

  /** Gives the feed a short time to deliver a record that is known to exist. */
  async #awaitFeed(version: number): Promise<void> {
    let pages = PAGES_TO_NEW_RECORD;
    while (this.#lacks(version) && pages > 0 && (await this.#ports.order?.nextPage())) pages -= 1;
  }

  #lacks(version: number): boolean {
    return this.#stale === undefined && this.version < version;
  }

  async #askForTurn(): Promise<void> {
    this.#losses = 0;
    const records = [{ type: 'turn', data: encodePiece(EMPTY_PIECE), metadata: this.#metadata }];
    await this.#retrying(async () => {
      const { versions } = await this.#ports.journal.append([{ stream: this.stream, records }]);
      this.#ownTurn = versions[0];
      await this.#awaitFeed(this.#ownTurn ?? 0);
      if (this.version < (this.#ownTurn ?? 0)) await this.catchUp();
    });
  }

  async #yieldTurn(): Promise<void> {
    const turn = this.#turn;
    this.#turn = undefined;
    this.#losses = 0;
    await this.#waitUntil(() => this.#version !== turn, TURN_MS);
  }

  #waitUntil(holds: () => boolean, timeoutMs: number): Promise<boolean> {
    const { clock } = this.#ports;
    this.assertFresh();
    this.#advances ??= new Waiters(clock);
    return this.#advances.until(holds, { deadline: clock.monotonic() + timeoutMs });
  }

  async #retrying(call: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await call();
      } catch (error) {
        await this.#backOff(error);
      }
    }
  }

  /** Waits before the next attempt, or throws `error` if it is final or keeps recurring. */
  async #backOff(error: unknown): Promise<void> {
    const { code } = factsOf(error);
    this.#failures += 1;
    if (typeof code !== 'string' || FINAL.has(code)) throw error;
    // The last error may say that nothing has changed, which is true only of the last attempt.
    if (this.#failures >= MAX_FAILURES) throw this.#unknownOutcome ?? error;
    const delayMs = backoffMs(this.#failures - 1, FIRST_RETRY_MS, Number.POSITIVE_INFINITY);
    await this.#waitUntil(() => false, delayMs);
  }

  /** @throws {StaleRoom} */
  assertFresh(): void {
    if (this.#stale !== undefined) throw this.#stale;
  }
}

function pieceOf(bytes: Uint8Array, nth: number): Uint8Array {
  return bytes.subarray(nth * PART_BYTES, (nth + 1) * PART_BYTES);
}

function isSame(a: StreamRecord, b: StreamRecord): boolean {
  const isSamePlace = a.version === b.version && a.type === b.type;
  return isSamePlace && equalBytes(a.data as Uint8Array, b.data as Uint8Array);
}

/** What a record costs to store and to read, besides its data. */
const RECORD_OVERHEAD_BYTES = 256;
/** A cluster's journal also passes on the errors of Raft, so the codes to retry cannot be listed. */
const FINAL: ReadonlySet<string> = new Set([
  'JOURNAL_CLOSED',
  'JOURNAL_CORRUPT',
  'JOURNAL_REFUSED',
]);
