/**
 * Change data capture: the committed entries of one replica's log as a resumable stream.
 *
 * A cursor names a log entry, so any replica of the same history can continue from it. If the log
 * cannot, the stream yields `reset` and lists the data. The listing is interleaved with the commits:
 * each page is read when the stream has reached the commit position. It therefore holds no snapshot,
 * can resume at any key, and never takes a key back to an older value.
 */
import { checkOptions, eitherSignal, fromBase64, signal, text, toBase64 } from '@ds/internal';
import { KvError, type Version } from '@ds/kv';
import type { LogChange, LogId, LogSummary, ReplicaLog } from './replica-log.ts';

/**
 * Why the stream starts over. `'start'`: it has no cursor, and the log no longer begins with the
 * first write. `'trimmed'`: the log no longer reaches back to the cursor. `'diverged'`: a failover
 * discarded changes that the stream has yielded.
 */
export type ResetReason = 'start' | 'trimmed' | 'diverged';

/** Pass `cursor` as `after` to continue behind this event. The caller owns the bytes. */
export type ChangeEvent = {
  /** An opaque position that is valid on every replica. */
  readonly cursor: string;
} & (
  | {
      /** One atomic write or batch. */
      readonly type: 'commit';
      /** The epoch of the leader that committed it. */
      readonly epoch: number;
      /**
       * Its place in the log. Positions increase between resets, with gaps for configuration
       * entries.
       */
      readonly position: number;
      /** The version of every key that it puts. */
      readonly version: Version;
      /** The puts and deletes, to be applied atomically. */
      readonly changes: readonly LogChange[];
    }
  /** Discard the state built so far. `entry` events follow, and then `current`. */
  | {
      readonly type: 'reset';
      /**
       * Why the consumer must discard its copy. `entry` events follow, up to `current`.
       */
      readonly reason: ResetReason;
    }
  | {
      readonly type: 'entry';
      /** The listed key. */
      readonly key: Uint8Array;
      /** Its current value. */
      readonly value: Uint8Array;
      /** The version of that value. */
      readonly version: Version;
    }
  | { readonly type: 'current' }
);

/** Options of {@link ChangeSource.changes}. */
export interface ChangesOptions {
  /** The cursor of the last event processed, from any replica. @default the beginning */
  readonly after?: string | undefined;
  /** Ends the stream, which throws `signal.reason`. */
  readonly signal?: AbortSignal | undefined;
}

/** A store whose committed writes can be [captured](../../docs/change-capture.md). */
export interface ChangeSource {
  /**
   * Yields non-empty pages of this replica's committed changes, and waits when there are none. Ends
   * when the store closes, and throws `signal.reason` on abort.
   *
   * @throws {KvError} `KV_REJECTED` for a cursor of another store
   * @throws {RangeError} for a malformed cursor
   */
  changes(options?: ChangesOptions): AsyncIterable<readonly ChangeEvent[]>;
}

interface Cursor extends LogId {
  readonly history: string;
  /** Of the epoch. */
  readonly nonce: number;
  /** During a listing: the last key listed, in base64; empty before the first. */
  readonly listed: string | undefined;
}

const PAGE_BYTES = 256 * 1024;
const PAGE_ENTRIES = 1000;
const CURSOR = /^c1\.(\d{1,16})\.(\d{1,16})\.(\d{1,16})\.(?:-|@([A-Za-z0-9+/]*={0,2}))\.(.+)$/;

/** Implements {@link ChangeSource}. `closed` aborts when the store closes. */
export function followChanges(
  log: ReplicaLog,
  options: ChangesOptions | undefined,
  closed: AbortSignal,
): AsyncIterable<readonly ChangeEvent[]> {
  const given = checkOptions('changes', options, { after: text, signal });
  const after = given.after === undefined ? undefined : parseCursor(given.after);
  return follow(new ChangeReader(log, after), given.signal, closed);
}

async function* follow(
  reader: ChangeReader,
  signal: AbortSignal | undefined,
  closed: AbortSignal,
): AsyncGenerator<readonly ChangeEvent[], void, undefined> {
  if (closed.aborted) throw new KvError('KV_CLOSED', 'the store is closed');
  const stop = eitherSignal(signal, closed);
  try {
    for (;;) {
      stop.throwIfAborted();
      await reader.log.until(() => reader.hasWork(), stop);
      const events = reader.hasWork() ? reader.read() : [];
      if (events.length > 0) yield events;
    }
  } catch (error) {
    if (!closed.aborted || signal?.aborted) throw error;
  }
}

class ChangeReader {
  readonly log: ReplicaLog;
  /** The cursor of the last event. */
  #yielded: Cursor | undefined;
  /** Ahead of `#yielded` after entries that change no key. */
  #scanned: Cursor | undefined;

  constructor(log: ReplicaLog, after: Cursor | undefined) {
    this.log = log;
    this.#yielded = this.#scanned = after;
  }

  hasWork(): boolean {
    const { ready, committed } = this.log;
    const at = this.#scanned;
    if (!ready || committed === 0) return false;
    if (at === undefined) return true;
    const place = locate(at, this.log.summary());
    if (place !== 'held') return place === 'lost';
    return at.position < committed || at.listed !== undefined;
  }

  read(): ChangeEvent[] {
    const summary = this.log.summary();
    const at = this.#scanned;
    const events: ChangeEvent[] = [];
    const emit = (cursor: Cursor): string => {
      this.#yielded = this.#scanned = cursor;
      return formatCursor(cursor);
    };
    const reset = (reason: ResetReason): ChangeEvent[] => [
      { type: 'reset', reason, cursor: emit(cursorAt(summary, summary.committed, '')) },
    ];
    if (at !== undefined && locate(at, summary) === 'lost') {
      if (at === this.#yielded) return reset('diverged');
      this.#scanned = this.#yielded;
      return events;
    }
    let position = at?.position ?? 0;
    if (position + 1 < summary.first) return reset(at === undefined ? 'start' : 'trimmed');

    const listed = at?.listed;
    for (const entry of this.log.read(position + 1, PAGE_BYTES)) {
      if (entry.position > summary.committed) break;
      position = entry.position;
      this.#scanned = cursorAt(summary, position, listed);
      if (entry.changes.length === 0) continue;
      events.push({
        type: 'commit',
        epoch: entry.epoch,
        position,
        version: this.log.versionAt(position),
        changes: entry.changes.map(({ key, value }) => ({
          key: new Uint8Array(key),
          value: value && new Uint8Array(value),
        })),
        cursor: emit(this.#scanned),
      });
    }
    if (listed === undefined || position < summary.committed) return events;

    const gte = listed === '' ? new Uint8Array() : Uint8Array.from([...fromBase64(listed), 0]);
    const page = this.log.range({ gte, lt: undefined, limit: PAGE_ENTRIES, reverse: false }, []);
    for (const { key, value, version } of page.entries) {
      const cursor = emit(cursorAt(summary, position, toBase64(key)));
      events.push({ type: 'entry', key, value, version, cursor });
    }
    if (!page.more) events.push({ type: 'current', cursor: emit(cursorAt(summary, position)) });
    return events;
  }
}

/**
 * Says whether the cursor's entry is committed in `log` ('held'), was discarded by a failover
 * ('lost'), or may still arrive ('ahead'). A replica that lacks the entry may merely be behind, as
 * a deposed leader is. The entry counts as lost only once the replica has committed another entry
 * in its place, of the same or a later epoch.
 */
function locate(cursor: Cursor, log: LogSummary): 'held' | 'lost' | 'ahead' {
  if (cursor.history !== log.history) {
    const message = `the cursor belongs to history ${cursor.history}, but this store has ${log.history}; capture each store into its own stream`;
    throw new KvError('KV_REJECTED', message);
  }
  // The log no longer reaches such a cursor either, so a reset follows.
  if (cursor.position < log.horizon) return 'held';
  const { epoch, nonce } = cursorAt(log, Math.min(cursor.position, log.committed));
  if (epoch === cursor.epoch && nonce === cursor.nonce) {
    return cursor.position <= log.committed ? 'held' : 'ahead';
  }
  return cursorAt(log, log.committed).epoch >= cursor.epoch ? 'lost' : 'ahead';
}

function cursorAt(log: LogSummary, position: number, listed?: string): Cursor {
  const { epoch, nonce } = log.epochs.findLast((start) => start.position <= position)!;
  return { history: log.history!, epoch, nonce, position, listed };
}

function formatCursor({ history, epoch, nonce, position, listed }: Cursor): string {
  return `c1.${epoch}.${nonce}.${position}.${listed === undefined ? '-' : `@${listed}`}.${history}`;
}

function parseCursor(cursor: string): Cursor {
  const [, epoch, nonce, position, listed, history] = CURSOR.exec(cursor) ?? [];
  if (history === undefined || Number(position) < 1 || (listed?.length ?? 0) % 4 !== 0) {
    const shown = JSON.stringify(cursor.slice(0, 80));
    throw new RangeError(`changes: after must be the cursor of a change event, got ${shown}`);
  }
  return { history, epoch: +epoch!, nonce: +nonce!, position: +position!, listed };
}
