/**
 * Copies a change stream into a journal, one record per event.
 *
 * Each record carries its cursor, so the stream's last record is the checkpoint and cannot be ahead
 * of the data. Each append expects the version that the cursor was read at, so of two capturers, or
 * of a retry and a delayed append, only one succeeds. Records have no ids, because a journal skips
 * duplicate ids instead of reporting the conflict.
 */
import {
  argument,
  checkOptions,
  type Fields,
  fromBase64,
  object,
  required,
  show,
  signal,
  toBase64,
  word,
} from '@ds/internal';
import type { Journal, JournalRecord, NewRecord } from '@ds/journal';
import { KvError } from '@ds/kv';
import { committedEvents } from '@ds/kv/intents';
import { publish } from '../diagnostics.ts';
import type { ChangeEvent, ChangeSource } from './change-data-capture.ts';

/** Options of {@link captureChanges}. */
export interface CaptureOptions {
  /**
   * Any node of a single-leader store or a chain. Multi-leader and leaderless stores have no single
   * commit order, and cannot be captured.
   */
  readonly source: ChangeSource;
  /** Any journal. An embedded one needs an engine other than the store's. */
  readonly journal: Pick<Journal<never>, 'append' | 'read'>;
  /** The stream to append to. Only capturers of this store may write to it. */
  readonly stream: string;
  /** Stops the capturer, which rejects with `signal.reason`. */
  readonly signal?: AbortSignal | undefined;
}

/** Text if the bytes are valid UTF-8. */
type JsonBytes = string | { readonly base64: string };

const FIELDS: Fields<CaptureOptions> = {
  source: /* @__PURE__ */ required(
    /* @__PURE__ */ object<ChangeSource>('a single-leader or chain store', 'changes'),
  ),
  journal: /* @__PURE__ */ required(/* @__PURE__ */ object<Journal>('a Journal', 'append', 'read')),
  stream: /* @__PURE__ */ required(/* @__PURE__ */ word(256)),
  signal,
};
const TYPES: readonly string[] = ['commit', 'reset', 'entry', 'current'];
const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

/**
 * Appends the changes of `source` to `stream`, continuing behind its last record. Resolves when the
 * source closes. Rejects with `signal.reason` or an error of the journal; calling it again is
 * always safe, also on another replica.
 *
 * Each reset is published on the diagnostics channel `ds:replication:capture-reset` as
 * `{ stream, reason }`.
 *
 * @throws {KvError} `KV_REJECTED` if the stream holds other records, or those of another store
 * @example
 * ```ts
 * await captureChanges({ source: db, journal, stream: 'changes/shop', signal });
 * ```
 */
export async function captureChanges(options: CaptureOptions): Promise<void> {
  const given = checkOptions('captureChanges', options, FIELDS);
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await captureFromLastRecord(given);
    } catch (error) {
      const code = (error as { code?: unknown } | undefined)?.code;
      if (code === 'KV_CLOSED' && !isFirst) return;
      if (code !== 'JOURNAL_CONFLICT') throw error;
    }
  }
}

async function captureFromLastRecord(options: CaptureOptions): Promise<void> {
  const { source, journal, stream, signal } = options;
  let last: JournalRecord | undefined;
  for await (const page of journal.read({ stream, reverse: true, limit: 1, signal })) [last] = page;
  let expectedVersion = last?.version ?? 0;
  const pages = source.changes({ after: last && cursorOf(last), signal });
  if (typeof pages?.[Symbol.asyncIterator] !== 'function') {
    const message = `captureChanges: source.changes() must return an async iterable, got ${show(pages)}`;
    throw new TypeError(message);
  }
  for await (const page of pages) {
    const events = committedEvents(page);
    if (events.length === 0) continue;
    await appendInParts(options, events.map(toRecord), expectedVersion);
    expectedVersion += events.length;
    const [first] = events;
    if (first?.type === 'reset') publish('capture-reset', { stream, reason: first.reason });
  }
}

/** Halves an append that exceeds the journal's size limit, which it reports as a `RangeError`. */
async function appendInParts(
  options: CaptureOptions,
  records: readonly NewRecord[],
  expectedVersion: number,
): Promise<void> {
  const { journal, stream, signal } = options;
  try {
    await journal.append([{ stream, records, expectedVersion }], { signal });
  } catch (error) {
    if (!(error instanceof RangeError) || records.length < 2) throw error;
    const half = records.length >> 1;
    await appendInParts(options, records.slice(0, half), expectedVersion);
    await appendInParts(options, records.slice(half), expectedVersion + half);
  }
}

/**
 * Returns the event that {@link captureChanges} stored as `record`.
 * @throws {KvError} `KV_REJECTED` for any other record
 */
export function decodeChange(record: JournalRecord): ChangeEvent {
  argument('decodeChange: the record', record, object('a journal record'));
  const event = { type: record.type, cursor: cursorOf(record) };
  try {
    return { ...mapBytes(record.data as object, fromJson, undefined), ...event } as ChangeEvent;
  } catch (cause) {
    throw foreign(record, cause);
  }
}

function toRecord({ type, cursor, ...fields }: ChangeEvent): NewRecord {
  return { type, data: mapBytes(fields, toJson, null), metadata: { cursor } };
}

/** Converts the keys and values of an event. `deleted` stands for the value of a delete. */
function mapBytes<From>(fields: object, map: (bytes: From) => unknown, deleted: unknown): object {
  type Pair = { key: From; value?: From | null };
  const pair = ({ key, value }: Pair) => ({
    key: map(key),
    value: value === undefined || value === null ? deleted : map(value),
  });
  if ('changes' in fields) return { ...fields, changes: (fields.changes as Pair[]).map(pair) };
  return 'key' in fields ? { ...fields, ...pair(fields as Pair) } : fields;
}

function toJson(bytes: Uint8Array): JsonBytes {
  try {
    return decoder.decode(bytes);
  } catch {
    return { base64: toBase64(bytes) };
  }
}

function fromJson(json: JsonBytes): Uint8Array {
  return typeof json === 'string' ? encoder.encode(json) : fromBase64(json.base64);
}

function cursorOf(record: JournalRecord): string {
  const cursor = record.metadata?.cursor;
  if (typeof cursor === 'string' && TYPES.includes(record.type)) return cursor;
  throw foreign(record);
}

function foreign({ stream, version }: JournalRecord, cause?: unknown): KvError {
  const message = `record ${version} of stream '${stream}' is not a captured change; capture into a stream of its own`;
  return new KvError('KV_REJECTED', message, { cause });
}
