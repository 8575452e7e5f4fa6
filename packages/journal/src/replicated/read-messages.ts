/**
 * The encoding of read queries from a cluster client to a member, and of the responses.
 *
 *     query:    a JSON array: 'head', stream | 'checkpoint', consumer | 'page', options, cursor
 *     response: length varint, a JSON array; then for 'page', for each record:
 *               length varint, a JSON array, and for binary data: length varint, data
 *
 * The protocol is stateless. Each query carries the cursor, so it can be retried or sent to any
 * member.
 */
import { argument, assertArgument, integer, isPlainObject } from '@ds/internal';
import { ByteReader, ByteWriter } from '@ds/storage/internal';
import type { ReadCursor } from '../embedded/page-reader.ts';
import type { JournalRecord, ReadOptions } from '../journal.ts';
import { decodeError, encodeError, type Thrown } from '../remote/messages.ts';
import { checkReadOptions, shortWord, streamName } from '../validate.ts';

export type ReadQuery =
  | readonly ['head', stream: string]
  | readonly ['checkpoint', consumer: string]
  /** Without a cursor, the read starts. */
  | readonly ['page', options: ReadOptions, place?: ReadCursor | undefined];

/** `later`: the long poll found no new records. */
export type PageState = 'more' | 'later' | 'end';

export interface PageResponse {
  readonly state: PageState;
  /** The cursor; absent if the read has not started. */
  readonly place?: ReadCursor | undefined;
  readonly records: readonly JournalRecord[];
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const count = integer(0);

export function encodeQuery(question: ReadQuery): Uint8Array {
  return encoder.encode(JSON.stringify(question));
}

/** @throws {TypeError} among others, for a malformed query */
export function decodeQuery(bytes: Uint8Array): ReadQuery {
  const question: unknown = JSON.parse(decoder.decode(bytes));
  assertArgument(Array.isArray(question), 'a query must be an array');
  const [kind, first, second] = question as unknown[];
  if (kind === 'head') return [kind, argument('head: the stream', first, streamName)];
  if (kind === 'checkpoint') return [kind, argument('checkpoint: the consumer', first, shortWord)];
  assertArgument(kind === 'page', 'unknown journal query');
  const place = (second ?? undefined) as ReadCursor | undefined;
  if (place !== undefined) checkCursor(place);
  return ['page', checkReadOptions(first as ReadOptions), place];
}

function checkCursor(place: ReadCursor): void {
  assertArgument(isPlainObject(place), 'a cursor must be an object');
  const { after = 0, before, until = 0, list = 0, known = { removed: 0, forgotten: 0 } } = place;
  assertArgument(isPlainObject(known), 'the watermarks of a cursor must be an object');
  const numbers = [after, before, until, list, known.removed, known.forgotten];
  assertArgument(
    numbers.every(count.accepts),
    'the fields of a cursor must be non-negative integers',
  );
}

export function encodeNumber(value: number): Uint8Array {
  return withLength(JSON.stringify(['done', value]));
}

export function encodeThrown(error: unknown): Uint8Array {
  return withLength(JSON.stringify(encodeError(error)));
}

/** @throws the error that the member returned */
export function decodeNumber(bytes: Uint8Array): number {
  return readHead(new ByteReader(bytes, 'a response')) as number;
}

/** Encodes as many records as fit in `maxBytes`, but at least one. */
export function encodeRecords(records: readonly JournalRecord[], maxBytes: number): Uint8Array[] {
  const encoded: Uint8Array[] = [];
  let bytes = 0;
  for (const record of records) {
    const next = encodeRecord(record);
    bytes += next.length;
    if (bytes > maxBytes && encoded.length > 0) break;
    encoded.push(next);
  }
  return encoded;
}

/** @param records the output of {@link encodeRecords} */
export function encodePage(
  state: PageState,
  place: ReadCursor | undefined,
  records: readonly Uint8Array[],
): Uint8Array {
  const writer = new ByteWriter();
  writer.append(withLength(JSON.stringify(['done', { state, place }])));
  for (const record of records) writer.append(record);
  return writer.copy();
}

/** @throws the error that the member returned */
export function decodePage(bytes: Uint8Array): PageResponse {
  const reader = new ByteReader(bytes, 'a response');
  const head = readHead(reader) as Omit<PageResponse, 'records'>;
  const records: JournalRecord[] = [];
  while (!reader.done) records.push(decodeRecord(reader));
  return { ...head, records };
}

/**
 * Strips an encoded response to a `'page'` query, so that each record keeps only its position and
 * time.
 * @throws the error that the member returned
 */
export function withoutContents(response: Uint8Array): Uint8Array {
  const { state, place, records } = decodePage(response);
  const blank = {
    stream: '',
    version: 0,
    type: '',
    data: null,
    metadata: undefined,
    id: undefined,
  };
  const blanked = records.map((record) => encodeRecord({ ...record, ...blank }));
  return encodePage(state, place, blanked);
}

function encodeRecord(record: JournalRecord): Uint8Array {
  const { position, stream, version, type, data, metadata, id, recordedAt } = record;
  const isBytes = data instanceof Uint8Array;
  const head = [position, stream, version, type, recordedAt, id ?? 0, metadata ?? 0];
  const writer = new ByteWriter();
  writer.append(withLength(JSON.stringify(isBytes ? head : [...head, data])));
  if (isBytes) writer.prefixed(data);
  return writer.copy();
}

function decodeRecord(reader: ByteReader): JournalRecord {
  const [position, stream, version, type, recordedAt, id, metadata, ...data] = JSON.parse(
    decoder.decode(reader.prefixed()),
  );
  return {
    position,
    stream,
    version,
    type,
    recordedAt,
    data: data.length > 0 ? data[0] : reader.prefixed().slice(),
    metadata: metadata === 0 ? undefined : metadata,
    id: id === 0 ? undefined : id,
  };
}

function withLength(text: string): Uint8Array {
  const writer = new ByteWriter(text.length + 8);
  writer.prefixed(encoder.encode(text));
  return writer.copy();
}

function readHead(reader: ByteReader): unknown {
  const answer = JSON.parse(decoder.decode(reader.prefixed())) as Thrown | ['done', unknown];
  if (answer[0] === 'thrown') throw decodeError(answer);
  return answer[1];
}
