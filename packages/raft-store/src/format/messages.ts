/**
 * The requests that a coordinator sends to a replica, and the replies. They travel in the frames of
 * one `CallChannel` per store, so the requests of a turn share a message for all shards.
 */
import {
  among,
  bytes,
  type CallChannelOptions,
  callDecoder,
  natural,
  optional,
  positive,
  text,
  tuple,
  within,
} from '@ds/internal/calls';
import { type Decoder, type Encoder, NOTHING, textOf, utf8 } from './codec.ts';
import { MAX_SHARDS } from './config.ts';
import { type LoggedChange, readChange, readStored, type StoredItem } from './items.ts';
import type { Key, Span } from './keys.ts';
import { readPlacedKey, readSpan } from './operations.ts';

const KINDS = [
  /** Registers a Raft client session, by which a repeated batch is applied once. */
  'session',
  'apply',
  'read',
  /** Checks the reads of a read-only transaction, without a log entry. */
  'validate',
  'claim',
  'release',
  /** The configuration and the counters. */
  'describe',
  /** A page of the change log. */
  'changes',
  /** The four requests of snapshots.ts. A member takes a snapshot of the whole store. */
  'snapshot',
  /** A replica takes its part of one, and keeps it under a lease. */
  'pin',
  /** A `'read'` of that part, which renews the lease. Without a read, it only renews. */
  'read-pinned',
  'unpin',
] as const;

export type RequestKind = (typeof KINDS)[number];

const STATUSES = [
  'ok',
  /** The next four had no effect. After this one, another replica may succeed. */
  'redirect',
  'disk-full',
  'rejected',
  'invalid-bookmark',
  /** The session has expired, so an earlier attempt of the request may have been applied. */
  'session-expired',
  'uncertain',
  /** No effect. It concerns a named token, or a TTL that the leader cannot date; see `readDenial`. */
  'denied',
] as const;

export interface Reply {
  readonly status: (typeof STATUSES)[number];
  /** The leader, as far as the replica knows. */
  readonly leader: string | null;
  /** After a failure, its cause as text. */
  readonly body: Uint8Array;
}

/** A request exceeds the client's rights, or the members no longer accept its token. */
export interface Denial {
  readonly message: string;
  /** The one operation of a batch that is denied. Absent if the whole request is. */
  readonly position?: number | undefined;
}

export function denied(denial: Denial): Reply {
  return { status: 'denied', leader: null, body: utf8(JSON.stringify(denial)) };
}

export function readDenial({ body }: Reply): Denial {
  return JSON.parse(textOf(body)) as Denial;
}

/** With `'relay'`, a client that cannot reach the leader asks a member to pass the request on. */
export type WireCall = readonly [
  id: number,
  shard: number,
  kind: RequestKind,
  route: 'direct' | 'relay',
  body: Uint8Array,
];
export type WireResult = readonly [
  id: number,
  status: Reply['status'],
  leader: string | null,
  body: Uint8Array,
];

export const PROTOCOL_VERSION = 1;

/** The two sides may have different message limits, so calls share only what every peer accepts. */
export const WIRE_FORMAT: Pick<
  CallChannelOptions<WireCall, WireResult>,
  'decode' | 'measure' | 'maxSharedBytes'
> = {
  decode: callDecoder(
    tuple(positive, within(0, MAX_SHARDS - 1), among(...KINDS), among('direct', 'relay'), bytes),
    tuple(natural, among(...STATUSES), optional(text), bytes),
  ),
  measure: (wire) => {
    const fields = wire as WireCall | WireResult;
    // A result names a leader of at most 128 bytes.
    return (fields.at(-1) as Uint8Array).length + (fields.length === 4 ? 170 : 48);
  },
  maxSharedBytes: 2 ** 14,
};

/** `'leader'` reads the leader's state without confirming it. A transaction validates it later. */
export const LEVELS = ['linearizable', 'leader', 'session', 'stale'] as const;
export type Level = (typeof LEVELS)[number];

/** What a shard had applied when it answered. Bookmarks hold the same pair. */
export interface Progress {
  /** Of the layout. */
  readonly epoch: number;
  /** The log index. */
  readonly position: number;
}

export function writeProgress(out: Encoder, { epoch, position }: Progress): void {
  out.integer(epoch);
  out.integer(position);
}

export function readProgress(input: Decoder): Progress {
  return { epoch: input.integer(), position: input.integer() };
}

export interface ScanRequest extends Span {
  readonly layoutEpoch: number;
  readonly limit: number;
  readonly reverse: boolean;
}

export interface ReadRequest {
  readonly level: Level;
  /** What the caller's bookmark has seen of this shard. */
  readonly seen: Progress;
  /** How long to wait for locks. */
  readonly waitMs: number;
  /** The largest reply that the caller can receive. */
  readonly maxBytes: number;
  readonly targets: readonly (Key | ScanRequest)[];
}

export function writeReadRequest(out: Encoder, request: ReadRequest): void {
  out.byte(LEVELS.indexOf(request.level));
  writeProgress(out, request.seen);
  out.integer(request.waitMs);
  out.integer(request.maxBytes);
  out.list(request.targets, writeTarget);
}

function writeTarget(out: Encoder, target: Key | ScanRequest): void {
  if (typeof target === 'string') {
    out.integer(0);
    out.key(target);
    return;
  }
  out.integer(target.limit);
  out.key(target.lower);
  out.key(target.upper);
  out.integer(target.layoutEpoch);
  out.byte(Number(target.reverse));
}

export function readReadRequest(input: Decoder): ReadRequest {
  return {
    level: input.choice(LEVELS),
    seen: readProgress(input),
    waitMs: input.integer(),
    maxBytes: input.integer(),
    targets: input.list(readTarget),
  };
}

function readTarget(input: Decoder): Key | ScanRequest {
  const limit = input.integer();
  if (limit === 0) return readPlacedKey(input);
  const { lower, upper } = readSpan(input);
  return { lower, upper, limit, layoutEpoch: input.integer(), reverse: input.byte() === 1 };
}

export const FINDINGS = ['item', 'page', 'locked', 'stale'] as const;

/** The result of one target. A reply has those of the leading targets that fit. */
export interface Finding {
  readonly type: (typeof FINDINGS)[number];
  /** The encoded item of a key; empty if it is absent. */
  readonly stored: Uint8Array;
  readonly rows: readonly StoredItem[];
  /** The last key that a scan visited, or '' if it reached the end of its span. */
  readonly last: Key;
  /** Every later write of the target gets a higher version. */
  readonly sequence: number;
  /** The replica's wall clock, by which an item may be overdue. */
  readonly nowMs: number;
}

const NO_ROWS: readonly StoredItem[] = [];

export function readFinding(input: Decoder, nowMs: number): Finding {
  const type = input.choice(FINDINGS);
  const isFound = type === 'item' || type === 'page';
  return {
    type,
    sequence: isFound ? input.integer() : 0,
    stored: type === 'item' ? input.field() : NOTHING,
    rows: type === 'page' ? input.list(readStored) : NO_ROWS,
    last: type === 'page' ? input.key() : '',
    nowMs,
  };
}

/** `'deletions'`: the reads hold, but a key may have been created and deleted in between. */
export const VERDICTS = ['valid', 'changed', 'deletions', 'stale', 'waiting'] as const;
export type Verdict = (typeof VERDICTS)[number];

/** The reply to `'describe'`, as JSON. */
export interface Description {
  readonly config?: unknown;
  readonly sequence: number;
  readonly lastDeletion: number;
  /** The offset of the next change. */
  readonly logEnd: number;
  /** The offset of the next entry of the outbox. */
  readonly outboxEnd?: number;
  /** The journal has the entries before this offset. Only the leader knows of the latest. */
  readonly relayedEnd?: number;
}

/** What a replica waits for before it answers `'describe'`. */
export const FRESHNESS = [
  'none',
  /** It has every write that was applied before the request. */
  'confirmed',
  /** It leads, and has also resolved the parts that were prepared before the request. */
  'resolved',
] as const;
export type Freshness = (typeof FRESHNESS)[number];

export interface ChangePage {
  /** The offsets that the log holds. */
  readonly logStart: number;
  readonly logEnd: number;
  /** The `epoch` of the feed, or 0 if it is off. */
  readonly feedEpoch: number;
  /** The log has no changes of this layout or an earlier one, because the shard is newer. */
  readonly creationEpoch: number;
  /** From the requested offset on; empty if the log no longer has it. */
  readonly changes: readonly LoggedChange[];
}

export function readChangePage(input: Decoder): ChangePage {
  return {
    logStart: input.integer(),
    logEnd: input.integer(),
    feedEpoch: input.integer(),
    creationEpoch: input.integer(),
    changes: input.list(readChange),
  };
}
