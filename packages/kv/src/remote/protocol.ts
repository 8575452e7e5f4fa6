/**
 * Messages between `connectKv` and `serveKv`; docs/remote-protocol.md lists their fields.
 *
 * Messages are arrays, which are smaller and faster to encode than objects. Decoders validate the
 * shape of every field; the served `Kv` then applies its own limits. The first two fields of a
 * hello, and the error response, keep their layout in all protocol versions.
 */
import {
  among,
  anything,
  bytes,
  type CallMessage,
  callDecoder,
  checked,
  ERROR_FACTS,
  either,
  factsOf,
  flag,
  KV_CODES,
  list,
  natural,
  none,
  optional,
  positive,
  record,
  type Shape,
  text,
  tuple,
  type WireError,
  wireError,
  within,
} from '@ds/internal/calls';
import { KvError, type KvErrorCode } from '../errors.ts';
import type {
  Ack,
  Change,
  Condition,
  Consistency,
  Entry,
  Guarantees,
  KvHealth,
  Write,
} from '../kv.ts';
import type { WireFences } from './fences.ts';

export const PROTOCOL_VERSION = 1;
export const DEFAULT_CHANNEL = 'kv';
/** The part of a message that is reserved for a bookmark and the RPC frame. */
export const ENVELOPE_BYTES = 4_608;
export const MIN_MESSAGE_BYTES = 16_384;

export const HELLO = 0;
export const GET = 1;
export const RANGE = 2;
export const WRITE = 3;
export const POLL = 4;
export const UNWATCH = 5;
export const HEALTH = 6;
export const PIECE = 7;
/** A write with `useReserve`. */
export const RESERVE_WRITE = 8;
/** Wraps a request from which a served router must hide the intents of transactions. */
export const PLAIN = 9;
/**
 * Wraps a request that `@ds/txn` makes. It tells a served shard router that the store has
 * transactions, which may have been opened through another router.
 */
export const COORDINATOR = 10;
export type Wrapper = typeof PLAIN | typeof COORDINATOR;

type Bytes = Uint8Array;
type WireCondition = null | 'exists' | 'absent' | readonly [version: string];
export type WireWrite = readonly [
  type: Write['type'],
  key: Bytes,
  value: Bytes | null,
  condition: WireCondition,
  replaces: string | null,
];
type Call<Level> = [level: Level, fence: WireFences, bookmark: string | null];

export type HelloRequest = readonly [kind: typeof HELLO, version: number, client: string];
export type GetRequest = readonly [
  kind: typeof GET,
  ...Call<Consistency>,
  maxMessageBytes: number,
  key: Bytes,
];
export type RangeRequest = readonly [
  kind: typeof RANGE,
  ...Call<Consistency>,
  maxMessageBytes: number,
  gte: Bytes,
  lt: Bytes | null,
  limit: number,
  reverse: boolean,
];
export type WriteRequest = readonly [
  kind: typeof WRITE | typeof RESERVE_WRITE,
  ...Call<Ack>,
  session: string,
  sequence: number,
  writes: readonly WireWrite[],
];
export type PollRequest = readonly [
  kind: typeof POLL,
  watch: string,
  page: number,
  prefix: Bytes,
  maxMessageBytes: number,
  waitMs: number,
];
export type UnwrappedRequest =
  | HelloRequest
  | GetRequest
  | RangeRequest
  | WriteRequest
  | PollRequest
  | readonly [kind: typeof HEALTH]
  | readonly [kind: typeof PIECE, entry: string, offset: number, maxMessageBytes: number]
  | readonly [kind: typeof UNWATCH, watch: string];
export type Request =
  | UnwrappedRequest
  | readonly [kind: typeof PLAIN, request: UnwrappedRequest]
  | readonly [kind: typeof COORDINATOR, request: UnwrappedRequest];

export type Response =
  | readonly [ok: true, body: unknown, bookmark: string | null]
  | readonly [ok: false, error: WireError];

/**
 * A request and its response as they travel in a `CallChannel`, which packs several into one
 * message. A null response means that the server dropped it because the client reads too slowly.
 */
export type FramedCall = readonly [id: number, request: Request];
export type FramedResult = readonly [id: number, response: Response | null];

const isId: Shape = (value) => typeof value === 'string' && value.length <= 64;
const isMessageSize = within(MIN_MESSAGE_BYTES);
const isConsistency = among('linearizable', 'quorum', 'session', 'stale');
const isAck = among('one', 'quorum', 'all');
const CALL = [either(text, list(tuple(bytes, text))), optional(text)];
const isCondition = either(among('exists', 'absent'), tuple(text));
const isWrite = either(
  tuple(among('put'), bytes, bytes, optional(isCondition), optional(text)),
  tuple(among('delete'), bytes, none, optional(isCondition), optional(text)),
  tuple(among('check'), bytes, none, isCondition, none),
);
const BOUNDS = [bytes, optional(bytes), natural, flag];
const isWriteRequest = tuple(anything, isAck, ...CALL, isId, natural, list(isWrite));
const isWrapped = tuple(anything, (inner) => Object(inner)[0] < PLAIN && isRequest(inner));
/** By request kind. */
const REQUESTS: readonly Shape[] = [
  tuple(anything, natural, isId),
  tuple(anything, isConsistency, ...CALL, isMessageSize, bytes),
  tuple(anything, isConsistency, ...CALL, isMessageSize, ...BOUNDS),
  isWriteRequest,
  tuple(anything, isId, natural, bytes, isMessageSize, natural),
  tuple(anything, isId),
  tuple(anything),
  tuple(anything, isId, natural, isMessageSize),
  isWriteRequest,
  isWrapped,
  isWrapped,
];
const isResponse = either(
  tuple(among(true), anything, optional(text)),
  tuple(among(false), tuple(text, text, ...ERROR_FACTS)),
);
const isEntry = tuple(bytes, bytes, text, optional(list(bytes)));
const isPage = tuple(list(isEntry), flag);
const isChanges = list(either(isEntry, bytes, among('current', 'reset')));
const WELCOME_FIELDS = 7;
const isWelcome = tuple(
  isId,
  isMessageSize,
  tuple(
    ...[list(isConsistency), list(isAck), among('store', 'shard', 'key')],
    ...[among('none', 'last-wins', 'merge', 'siblings'), flag, flag, natural, natural, natural],
  ),
  ...[record({}), flag, flag, flag],
);

const isRequest: Shape = (value) =>
  Array.isArray(value) && natural(value[0]) && !!REQUESTS[value[0]]?.(value);

export const decodeFrame: (plain: unknown) => CallMessage<FramedCall, FramedResult> = callDecoder(
  tuple(positive, isRequest),
  tuple(positive, optional(isResponse)),
);

export function decodeRequest(plain: unknown): Request {
  const [kind, version] = checked<unknown[]>('request', plain, Array.isArray);
  // Accept a hello of another protocol version without checking its other fields, whose layout is
  // unknown. The server can then answer with a clear error about the version.
  if (kind === HELLO && version !== PROTOCOL_VERSION && natural(version)) {
    return [HELLO, version as number, ''];
  }
  return checked('request', plain, isRequest);
}

export function decodeResponse(plain: unknown): Response {
  return checked('response', plain, isResponse);
}

/** The response to a hello. */
export interface Welcome {
  readonly session: string;
  readonly maxMessageBytes: number;
  readonly guarantees: Guarantees;
  /** Whether the server takes calls in frames, in the same session. */
  readonly hasFrames: boolean;
  /** Whether the served store is a router, which can hide intents from `PLAIN` requests. */
  readonly hidesIntents: boolean;
}

/** The guarantees that a welcome lists by name, and only if the store offers them. */
export const OPTIONAL_GUARANTEES = [
  'lossyFailover',
  'causalReads',
  'consistentPrefix',
  'putReplaces',
] as const;

function flagsOf(given: Partial<Guarantees>): Partial<Guarantees> {
  const declared = OPTIONAL_GUARANTEES.filter((name) => given[name] === true);
  return Object.fromEntries(declared.map((name) => [name, true]));
}

export function encodeWelcome(welcome: Welcome): unknown {
  const { session, maxMessageBytes, guarantees, hasFrames, hidesIntents } = welcome;
  const { reads, acks, atomic, conflicts, conditions, watch } = guarantees;
  const limits = [guarantees.maxKeyBytes, guarantees.maxBatchBytes, guarantees.maxBatchWrites];
  const fields = [reads, acks, atomic, conflicts, conditions, watch, ...limits];
  // The sixth field is unused, and must be a boolean.
  return [session, maxMessageBytes, fields, flagsOf(guarantees), hasFrames, true, hidesIntents];
}

export function decodeWelcome(plain: unknown): Welcome {
  type Wire = [string, number, unknown[], Partial<Guarantees>, boolean, boolean, boolean];
  // A later release may add fields.
  const known = checked<unknown[]>('welcome', plain, Array.isArray).slice(0, WELCOME_FIELDS);
  const welcome = checked<Wire>('welcome', known, isWelcome);
  const [session, maxMessageBytes, fields, flags, hasFrames, , hidesIntents] = welcome;
  const [reads, acks, atomic, conflicts, conditions, watch, ...limits] = fields;
  const [maxKeyBytes, maxBatchBytes, maxBatchWrites] = limits;
  const guarantees = {
    reads,
    acks,
    atomic,
    conflicts,
    conditions,
    watch,
    maxKeyBytes,
    maxBatchBytes,
    maxBatchWrites,
    ...flagsOf(flags),
  };
  return {
    session,
    maxMessageBytes,
    guarantees: guarantees as Guarantees,
    hasFrames: hasFrames && positive(Number(session)),
    hidesIntents,
  };
}

const HEALTH_FIELDS = { usedBytes: natural, freeBytes: natural, lossyFailover: flag };

/** Keeps the fields that this version knows, so later versions may add others. */
export function decodeHealth(plain: unknown): KvHealth {
  const given = checked<Record<string, unknown>>('health', plain, record({}));
  const known = Object.entries(HEALTH_FIELDS).filter(([name]) => given[name] !== undefined);
  return Object.fromEntries(known.map(([name, is]) => [name, checked(name, given[name], is)]));
}

export function encodeWrite(write: {
  readonly type: Write['type'];
  readonly key: Bytes;
  readonly value?: Bytes | undefined;
  readonly if?: Condition | undefined;
  readonly replaces?: string | undefined;
}): WireWrite {
  const { type, key, value = null, if: given = null, replaces = null } = write;
  const condition =
    given === null || typeof given === 'string' ? given : ([given.version] as const);
  return [type, key, value, condition, replaces];
}

export function decodeWrite([type, key, value, condition, replaces]: WireWrite): Write {
  const write: Record<string, unknown> = value === null ? { type, key } : { type, key, value };
  if (condition !== null) {
    write.if = typeof condition === 'string' ? condition : { version: condition[0] };
  }
  if (replaces !== null) write.replaces = replaces;
  return write as Write;
}

export type WireEntry = readonly [Bytes, Bytes, string, readonly Bytes[] | null];

export function encodeEntry({ key, value, version, siblings }: Entry): WireEntry {
  return [key, value, version, siblings ?? null];
}

function entryOf([key, value, version, siblings]: WireEntry): Entry {
  return siblings === null ? { key, value, version } : { key, value, version, siblings };
}

export function decodeFound(plain: unknown): Entry | undefined {
  return plain === null ? undefined : entryOf(checked('entry', plain, isEntry));
}

export function decodePage(plain: unknown): { entries: Entry[]; more: boolean } {
  const [entries, more] = checked<[WireEntry[], boolean]>('page', plain, isPage);
  return { entries: entries.map(entryOf), more };
}

export function decodeVersion(plain: unknown): string {
  return checked('version', plain, text);
}

export function encodeChange(change: Change): unknown {
  if (change.type === 'put') return encodeEntry(change);
  return change.type === 'delete' ? change.key : change.type;
}

export interface WatchPage {
  /** Names the server's cursor. Pages of different cursors do not continue each other. */
  readonly cursor: string;
  readonly changes: Change[];
}

/** `undefined` if the server no longer has the watch. */
export function decodeChanges(plain: unknown): WatchPage | undefined {
  if (plain === null) return undefined;
  type Wire = WireEntry | Bytes | 'current' | 'reset';
  const [name, wire] = Array.isArray(plain) ? plain : [];
  const changes = checked<Wire[]>('changes', wire, isChanges).map((change): Change => {
    if (typeof change === 'string') return { type: change };
    if (change instanceof Uint8Array) return { type: 'delete', key: change };
    return { type: 'put', ...entryOf(change) };
  });
  return { cursor: checked('cursor', name, text), changes };
}

export function encodeError(error: unknown): Response {
  if (error instanceof KvError) return [false, wireError(error.code, error, error)];
  const code =
    error instanceof RangeError ? 'RangeError' : error instanceof TypeError ? 'TypeError' : 'Error';
  return [false, wireError(code, error)];
}

/** @param unknownCode replaces a code that says nothing about the outcome */
export function decodeError(error: WireError, unknownCode: KvErrorCode): Error {
  const [code, message] = error;
  if (code === 'RangeError') return new RangeError(message);
  if (code === 'TypeError') return new TypeError(message);
  // The server's store is closed, but this client is not.
  if (code === 'KV_CLOSED') return new KvError('KV_UNAVAILABLE', `on the server, ${message}`);
  const known = KV_CODES.includes(code) ? (code as KvErrorCode) : unknownCode;
  return new KvError(known, message, factsOf(error));
}
