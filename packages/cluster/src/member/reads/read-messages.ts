/**
 * Wire format of client reads, carried as Raft queries.
 *
 *     query:    0, key
 *               1, id, member, page varint, isWatch u8, prefix
 *               2, a journal query, whose response the journal encodes
 *               3, lock, ticket varint, after varint, queue key
 *               4, lock; the response is that of a key whose value is the holder's name
 *               5, key; the response is four varints: version, lease, its TTL, live leases
 *     response: empty if the key is absent, else version varint, value
 *               page state u8, member, version varint, then changes: key, version varint, value
 *               empty if the caller is not due, else token varint and, if there is a next waiter,
 *               its queue key, ticket varint and owner
 *
 * Strings and values are length-prefixed. An empty value marks a deleted key.
 */
import { ByteReader, ByteWriter } from '@ds/storage/internal';
import type { Change, Entry } from '../../interfaces/cluster.ts';
import type { KeyLease } from '../keys/expiring-keys.ts';
import { decodeValue } from '../keys/value-format.ts';
import type { Due, Turn } from '../locks/lock-queues.ts';

export type Query =
  | { readonly kind: 'entry'; readonly key: string }
  | { readonly kind: 'holder'; readonly key: string }
  | { readonly kind: 'lease'; readonly key: string }
  | {
      readonly kind: 'page';
      /** Cursor id, unique to one scan or watch of one client. */
      readonly id: string;
      /**
       * The member that served the previous page; empty for the first page. After a lost response
       * another member may hold a cursor with the same id, which would resume from an older state.
       */
      readonly member: string;
      /** Page number, from 0. Each page is requested until it arrives. */
      readonly page: number;
      /** Whether the cursor stays open after the `complete` page. */
      readonly isWatch: boolean;
      readonly prefix: string;
    }
  | { readonly kind: 'journal'; readonly question: Uint8Array }
  | ({ readonly kind: 'turn' } & Turn);

/** `lost`: this member does not have the cursor, so the client must restart. */
export type PageState = (typeof STATES)[number];

export interface Page {
  /** `complete`: with this page the client has caught up. */
  readonly state: PageState;
  /** The responding member. */
  readonly member: string;
  /** The responding member's applied index. */
  readonly version: number;
  readonly changes: readonly Change[];
}

const KINDS = ['entry', 'page', 'journal', 'turn', 'holder', 'lease'] as const;
const STATES = ['lost', 'partial', 'complete'] as const;
const NOTHING = new Uint8Array(0);
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function encodeQuery(question: Query): Uint8Array {
  const writer = new ByteWriter();
  writer.u8(KINDS.indexOf(question.kind));
  if (question.kind === 'journal') {
    writer.append(question.question);
    return writer.copy();
  }
  if (question.kind === 'entry' || question.kind === 'holder' || question.kind === 'lease') {
    writer.prefixed(encoder.encode(question.key));
    return writer.copy();
  }
  if (question.kind === 'turn') {
    writer.prefixed(encoder.encode(question.lock));
    writer.varint(question.ticket);
    writer.varint(question.after);
    writer.prefixed(encoder.encode(question.name));
    return writer.copy();
  }
  writer.prefixed(encoder.encode(question.id));
  writer.prefixed(encoder.encode(question.member));
  writer.varint(question.page);
  writer.u8(question.isWatch ? 1 : 0);
  writer.prefixed(encoder.encode(question.prefix));
  return writer.copy();
}

/** @throws {StorageError} if the query is malformed */
export function decodeQuery(bytes: Uint8Array): Query {
  const reader = new ByteReader(bytes, 'a query');
  const text = (): string => decoder.decode(reader.prefixed());
  const kind = KINDS[reader.u8()];
  if (kind === 'entry' || kind === 'holder' || kind === 'lease') return { kind, key: text() };
  if (kind === 'journal') return { kind, question: reader.take(reader.end - reader.at) };
  if (kind === 'turn')
    return { kind, lock: text(), ticket: reader.varint(), after: reader.varint(), name: text() };
  const [id, member] = [text(), text()];
  const page = reader.varint();
  return { kind: 'page', id, member, page, isWatch: reader.u8() === 1, prefix: text() };
}

export function encodeDue(due: Due | undefined): Uint8Array {
  if (due === undefined) return NOTHING;
  const writer = new ByteWriter();
  writer.varint(due.token);
  if (due.next) {
    writer.prefixed(encoder.encode(due.next.name));
    writer.varint(due.next.ticket);
    writer.prefixed(encoder.encode(due.next.owner));
  }
  return writer.copy();
}

export function decodeDue(bytes: Uint8Array): Due | undefined {
  if (bytes.length === 0) return undefined;
  const reader = new ByteReader(bytes, 'a response');
  const text = (): string => decoder.decode(reader.prefixed());
  const token = reader.varint();
  if (reader.done) return { token };
  return { token, next: { name: text(), ticket: reader.varint(), owner: text() } };
}

export function encodeKeyLease({ version, lease, ttlMs, leases }: KeyLease): Uint8Array {
  const writer = new ByteWriter();
  for (const number of [version, lease, ttlMs, leases]) writer.varint(number);
  return writer.copy();
}

export function decodeKeyLease(bytes: Uint8Array): KeyLease {
  const reader = new ByteReader(bytes, 'a response');
  const next = (): number => reader.varint();
  return { version: next(), lease: next(), ttlMs: next(), leases: next() };
}

export function encodeEntry(version: number, value: Uint8Array): Uint8Array {
  const writer = new ByteWriter(value.length + 16);
  writer.varint(version);
  writer.prefixed(value);
  return writer.copy();
}

export function decodeEntry(key: string, bytes: Uint8Array): Entry | undefined {
  if (bytes.length === 0) return undefined;
  const reader = new ByteReader(bytes, 'a response');
  return { key, version: reader.varint(), value: decodeValue(reader.prefixed()) };
}

/** `value` must come from `encodeValue`. */
export function encodeChange({
  key,
  version,
  value = NOTHING,
}: Omit<Change, 'value'> & { readonly value: Uint8Array | undefined }): Uint8Array {
  const writer = new ByteWriter();
  writer.prefixed(encoder.encode(key));
  writer.varint(version);
  writer.prefixed(value);
  return writer.copy();
}

/** @param changes results of {@link encodeChange} */
export function encodePage(
  member: string,
  state: PageState,
  version: number,
  changes: readonly Uint8Array[],
): Uint8Array {
  const writer = new ByteWriter();
  writer.u8(STATES.indexOf(state));
  writer.prefixed(encoder.encode(member));
  writer.varint(version);
  for (const change of changes) writer.append(change);
  return writer.copy();
}

export function decodePage(bytes: Uint8Array): Page {
  const reader = new ByteReader(bytes, 'a response');
  const state = STATES[reader.u8()] ?? 'lost';
  const member = decoder.decode(reader.prefixed());
  const version = reader.varint();
  const changes: Change[] = [];
  while (!reader.done) {
    const key = decoder.decode(reader.prefixed());
    const changed = reader.varint();
    const value = reader.prefixed();
    changes.push({
      key,
      version: changed,
      value: value.length === 0 ? undefined : decodeValue(value),
    });
  }
  return { state, member, version, changes };
}
