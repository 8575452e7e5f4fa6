/**
 * The messages between clients and the server, protocol 1. All documents share one channel.
 *
 *     client                                      server
 *       | open                                      |
 *       |------------------------------------------>|
 *       |<------------------------------------------|  snapshot
 *       | submit: the pending operation             |
 *       |------------------------------------------>|  transforms it, appends it to the journal
 *       |<------------------------------------------|  commits, to every session of the document
 *       | sync: the client's position               |
 *       |------------------------------------------>|
 *       |<------------------------------------------|  commits since that position
 *
 * Any message may be lost, duplicated or reordered. A client repeats `sync` and `submit` on every
 * heartbeat and reconnect. Each request also subscribes its session, so a restarted server needs to
 * recover nothing but the journal.
 */
import { integer, isPlainObject, oneOf, text, type Validator, validator, word } from '@ds/internal';
import { CrdtError, malformed } from '../errors.ts';
import type { Commit, Position, Snapshot, Submission } from './history.ts';

export const CHANNEL = 'crdt-ot';
const PROTOCOL = 1;

/** The part of a `Channel` of `@ds/transport` that operational transformation uses. */
export interface OtChannel<M> {
  /** Sends a message, which may be lost. Returns `'queued'` unless it is dropped immediately. */
  send(to: string, message: M): unknown;
  /** Calls `handle` for each message. */
  onMessage(handle: (from: string, message: M) => void): unknown;
  /** Whether the channel or its transport is closed. */
  isClosed(): boolean;
  /** Ends delivery, and frees the channel's name. */
  close(): void;
}

/** The part of a `Transport` of `@ds/transport` that operational transformation uses. */
export interface OtTransport {
  /** The size limit of a message, and so of a document. */
  readonly maxMessageBytes: number;
  /** Opens a channel that drops the messages for which `decode` throws. */
  channel<M>(name: string, decode: (plain: unknown) => M): OtChannel<M>;
  /** The connected nodes. */
  peers(): Iterable<string>;
  /** Reports connections that come up or go down. Returns an unsubscribe function. */
  onPeer(
    listener: (event: { readonly kind: 'up' | 'down'; readonly peer: string }) => void,
  ): () => void;
}

const REJECTIONS = [
  ...(['CRDT_REJECTED', 'CRDT_FORMAT', 'CRDT_LIMIT', 'CRDT_DIVERGED', 'CRDT_UNAVAILABLE'] as const),
];

export type Request =
  | { readonly kind: 'open'; readonly type: string }
  | ({ readonly kind: 'sync' } & Position)
  | ({ readonly kind: 'submit' } & Submission)
  | { readonly kind: 'leave' };

export type Response =
  | ({ readonly kind: 'snapshot' } & Snapshot)
  /** Consecutive commits that follow the revision `after`. The server's history ends at `head`. */
  | {
      readonly kind: 'commits';
      readonly after: number;
      readonly commits: readonly Commit[];
      readonly head: number;
    }
  | { readonly kind: 'rejected'; readonly code: CrdtError['code']; readonly reason: string };

/** A session is one opening of one document by a client. */
export interface Address {
  readonly document: string;
  readonly session: string;
}

export type Message = { readonly protocol: typeof PROTOCOL } & Address & (Request | Response);

type Shape = Readonly<Record<string, Validator>>;

/** Leaves room for the prefix of a stream name in the journal's 256 bytes. */
export const DOCUMENT_ID: Validator<string> = word(200);

const COUNT = integer(0);
const ID = word(64);
const CHECKSUM = integer(0, 2 ** 32 - 1);
const POSITION: Shape = { revision: COUNT, checksum: CHECKSUM };
export const COMMIT: Shape = { id: ID, operation: text, checksum: CHECKSUM };
export const SNAPSHOT: Shape = { ...POSITION, value: text };
const COMMITS = validator(
  'an array of commits',
  (value) => Array.isArray(value) && value.every((commit) => !invalidField(commit, COMMIT)),
);

const HEADER: Shape = { protocol: oneOf(PROTOCOL), document: DOCUMENT_ID, session: ID };
const BODIES = new Map<unknown, Shape>([
  ['open', { type: text }],
  ['sync', POSITION],
  ['submit', { ...POSITION, id: ID, operation: text }],
  ['leave', {}],
  ['snapshot', SNAPSHOT],
  ['commits', { after: COUNT, commits: COMMITS, head: COUNT }],
  ['rejected', { code: oneOf(...REJECTIONS), reason: text }],
]);

export function addressed({ document, session }: Address, body: Request | Response): Message {
  // Several times faster than a spread.
  return Object.assign({ protocol: PROTOCOL, document, session } as const, body);
}

/** Unknown fields are ignored. The transport counts and drops a message for which this throws. */
export function decodeMessage(plain: unknown): Message {
  const body = BODIES.get((plain as Partial<Message> | null)?.kind);
  const field = invalidField(plain, HEADER) ?? (body ? invalidField(plain, body) : 'kind');
  if (field !== undefined) throw malformed(`an OT message with an invalid ${field}`);
  return plain as Message;
}

/** Returns the first field of `shape` that `data` lacks or has an invalid value for. */
export function invalidField(data: unknown, shape: Shape): string | undefined {
  const fields = isPlainObject(data) ? data : {};
  for (const field in shape) if (!shape[field]?.accepts(fields[field])) return field;
  return undefined;
}

export function isRequest(message: Message): message is Message & Request {
  const { kind } = message;
  return kind === 'open' || kind === 'sync' || kind === 'submit' || kind === 'leave';
}

/** The response that reports `error`. An error of the type means that the operation is invalid. */
export function rejection(error: unknown): Response {
  const isOurs = error instanceof CrdtError && REJECTIONS.some((code) => code === error.code);
  const reason = isOurs ? error.message : `the server rejected an invalid operation: ${error}`;
  const code = isOurs ? error.code : 'CRDT_REJECTED';
  return { kind: 'rejected', code, reason: reason.slice(0, 240).toWellFormed() };
}

/** The room in a message for a value or for operations, beside the other fields. */
export function maxPayloadBytes(transport: OtTransport): number {
  return transport.maxMessageBytes - 1024;
}

/**
 * The heartbeats for which a payload may still be in transit on a slow link. It is not repeated
 * meanwhile, because the copies would queue up behind it and delay every later message.
 */
export function transitHeartbeats(length: number): number {
  return Math.floor(length / 65_536);
}

export function tooLarge(bytes: number, maxBytes: number): CrdtError {
  return new CrdtError(
    'CRDT_LIMIT',
    `a document and each operation must fit in ${maxBytes} bytes, got ${bytes}; raise the transport's maxMessageBytes, or split the document`,
  );
}
