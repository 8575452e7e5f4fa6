/**
 * Raft messages and their wire encoding. Incoming messages are validated field by field, because a
 * peer may be hostile, faulty or of another version.
 *
 * On the wire a message is one flat array of numbers, booleans and bytes, starting with its kind
 * and ending with the sender's identity. Entries are inlined as `head, (session, sequence,
 * acknowledged,) command`, where `head = term * 8 + code`. The array is flat because a nested
 * container costs more than the numbers in it.
 *
 * The decoder is stateless. The core rejects messages that are well formed but impossible, such as
 * a conflict with committed entries or an acknowledgement of entries never sent.
 */

import type { Configuration } from '../configuration/configuration.ts';
import { decodeConfiguration, encodeConfiguration } from '../configuration/configuration-codec.ts';
import { isCount, MAX_COUNT } from '../counts.ts';
import type { EntryKind, LogEntry, SessionTag } from '../log/entry.ts';
import type { DurableWatermark } from '../log/raft-log.ts';

/** Carried by every election message: the sender's last entry and the durable watermarks. */
export interface VoteMetadata {
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly watermarks: readonly DurableWatermark[];
}

/** A follower's last entry that is durable and matches the leader's log. */
export interface Match {
  readonly matchIndex: number;
  readonly matchTerm: number;
}

interface VoteResponse extends VoteMetadata {
  readonly term: number;
  readonly granted: boolean;
}

export type RaftMessage =
  | (VoteMetadata & { readonly kind: 'pre-vote'; readonly term: number })
  | (VoteResponse & { readonly kind: 'pre-vote-response' })
  | (VoteResponse & { readonly kind: 'vote-response' })
  | (VoteMetadata & {
      readonly kind: 'vote';
      readonly term: number;
      /** The leader requested this election, so voters do not wait for its lease to expire. */
      readonly transfer: boolean;
    })
  | AppendMessage
  | (Match & { readonly kind: 'append-response'; readonly term: number })
  | {
      readonly kind: 'append-rejected';
      readonly term: number;
      /** The `previousIndex` that did not match. */
      readonly rejectedIndex: number;
      /** The last position in the follower's log at which the logs may still match. */
      readonly hintIndex: number;
      readonly hintTerm: number;
    }
  | {
      readonly kind: 'heartbeat';
      readonly term: number;
      readonly commitIndex: number;
      /** A response confirms the reads of this round and earlier ones. */
      readonly round: number;
      /** The last entry sent to this follower so far. */
      readonly sentIndex: number;
      /** Durable watermarks, except in heartbeats triggered by reads; then any term history. */
      readonly watermarks: readonly DurableWatermark[];
    }
  | (Match & {
      readonly kind: 'heartbeat-response';
      readonly term: number;
      readonly round: number;
      readonly sentIndex: number;
      /** The last entry known to match the leader's, durable or not. */
      readonly receivedIndex: number;
    })
  | { readonly kind: 'read'; readonly term: number; readonly context: number }
  | {
      readonly kind: 'read-response';
      readonly term: number;
      readonly context: number;
      readonly index: number;
    }
  | { readonly kind: 'timeout-now'; readonly term: number }
  | SnapshotMessage
  | {
      readonly kind: 'snapshot-response';
      readonly term: number;
      readonly id: number;
      /** Number of snapshot bytes that the follower has received. */
      readonly offset: number;
    };

export interface AppendMessage {
  readonly kind: 'append';
  readonly term: number;
  readonly previousIndex: number;
  readonly previousTerm: number;
  readonly commitIndex: number;
  readonly entries: readonly LogEntry[];
}

export interface SnapshotMessage {
  readonly kind: 'snapshot';
  readonly term: number;
  /** Identifies the transfer among this leader's transfers in this term. */
  readonly id: number;
  readonly index: number;
  readonly indexTerm: number;
  /** The configuration active at `index`. */
  readonly configuration: Configuration;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly last: boolean;
}

/** The sender's group id and disk id; 0 if not assigned yet. */
export interface SenderIdentity {
  readonly group: number;
  readonly disk: number;
}

const NO_SENDER: SenderIdentity = { group: 0, disk: 0 };

/** A message as plain data. */
export type WireMessage = readonly (number | boolean | Uint8Array)[];

/** Number of trailing fields in each message that hold the sender's identity. */
export const SENDER_FIELDS = 2;

const KINDS = [
  'pre-vote',
  'pre-vote-response',
  'vote',
  'vote-response',
  'append',
  'append-response',
  'append-rejected',
  'heartbeat',
  'heartbeat-response',
  'read',
  'read-response',
  'timeout-now',
  'snapshot',
  'snapshot-response',
] as const satisfies readonly RaftMessage['kind'][];

const CODE = Object.fromEntries(KINDS.map((kind, code) => [kind, code])) as Record<
  RaftMessage['kind'],
  number
>;

/** Largest term for which an entry's `head` is still a safe integer. */
export const MAX_TERM: number = MAX_COUNT;

/** Upper bound on a message's size excluding entries or snapshot data, in bytes. */
export const MESSAGE_OVERHEAD_BYTES = 128;

const HEAD_COMMAND = 0;
const HEAD_TAGGED = 1;
const HEAD_REGISTER = 2;
const HEAD_NO_OP = 3;
const HEAD_CONFIGURATION = 4;
const HEAD_CODES = 8;
const NOTHING = new Uint8Array(0);
const NO_WATERMARKS: readonly DurableWatermark[] = [];

/** Encodes `message` as a flat array. */
export function encodeMessage(
  message: RaftMessage,
  { group, disk }: SenderIdentity = NO_SENDER,
): WireMessage {
  const code = CODE[message.kind];
  const { term } = message;

  switch (message.kind) {
    case 'append':
      return encodeAppend(message, group, disk);
    case 'append-response':
      return [code, term, message.matchIndex, message.matchTerm, group, disk];

    case 'pre-vote':
      return [code, term, ...encodeVoteMetadata(message), group, disk];
    case 'vote':
      return [code, term, message.transfer, ...encodeVoteMetadata(message), group, disk];
    case 'pre-vote-response':
    case 'vote-response':
      return [code, term, message.granted, ...encodeVoteMetadata(message), group, disk];

    case 'append-rejected':
      return [code, term, message.rejectedIndex, message.hintIndex, message.hintTerm, group, disk];
    case 'heartbeat': {
      const { commitIndex, round, sentIndex, watermarks } = message;
      if (watermarks.length === 0) return [code, term, commitIndex, round, sentIndex, group, disk];
      return [
        code,
        term,
        commitIndex,
        round,
        sentIndex,
        ...encodeWatermarks(watermarks),
        group,
        disk,
      ];
    }
    case 'heartbeat-response':
      return [
        code,
        term,
        message.round,
        message.sentIndex,
        message.receivedIndex,
        message.matchIndex,
        message.matchTerm,
        group,
        disk,
      ];

    case 'read':
      return [code, term, message.context, group, disk];
    case 'read-response':
      return [code, term, message.context, message.index, group, disk];

    case 'timeout-now':
      return [code, term, group, disk];

    case 'snapshot': {
      const { id, index, indexTerm, offset, data, last } = message;
      const configuration = encodeConfiguration(message.configuration);
      return [code, term, id, index, indexTerm, configuration, offset, data, last, group, disk];
    }
    case 'snapshot-response':
      return [code, term, message.id, message.offset, group, disk];
  }
}

/**
 * Decodes a message, ignoring the trailing sender identity.
 * @throws {TypeError} for malformed input.
 */
export function decodeMessage(plain: readonly unknown[]): RaftMessage {
  const fields = new Fields(plain, plain.length - SENDER_FIELDS);
  const kind = KINDS[fields.integer(KINDS.length - 1)]!;
  const term = fields.integer(MAX_TERM);
  const message = decodeBody(kind, term, fields);
  fields.end();
  return message;
}

function decodeBody(kind: RaftMessage['kind'], term: number, f: Fields): RaftMessage {
  switch (kind) {
    case 'append':
      return decodeAppend(term, f);
    case 'append-response':
      return { kind, term, matchIndex: f.index(), matchTerm: f.integer(MAX_TERM) };

    case 'pre-vote':
      return { kind, term, ...decodeVoteMetadata(f) };
    case 'vote':
      return { kind, term, transfer: f.boolean(), ...decodeVoteMetadata(f) };
    case 'pre-vote-response':
    case 'vote-response':
      return { kind, term, granted: f.boolean(), ...decodeVoteMetadata(f) };

    case 'append-rejected':
      return {
        kind,
        term,
        rejectedIndex: f.index(),
        hintIndex: f.index(),
        hintTerm: f.integer(MAX_TERM),
      };
    case 'heartbeat':
      return {
        kind,
        term,
        commitIndex: f.index(),
        round: f.index(),
        sentIndex: f.index(),
        watermarks: decodeWatermarks(f),
      };
    case 'heartbeat-response':
      return {
        kind,
        term,
        round: f.index(),
        sentIndex: f.index(),
        receivedIndex: f.index(),
        matchIndex: f.index(),
        matchTerm: f.integer(MAX_TERM),
      };

    case 'read':
      return { kind, term, context: f.index() };
    case 'read-response':
      return { kind, term, context: f.index(), index: f.index() };

    case 'timeout-now':
      return { kind, term };

    case 'snapshot':
      return {
        kind,
        term,
        id: f.index(),
        index: f.index(),
        indexTerm: f.integer(MAX_TERM),
        configuration: decodeConfiguration(f.bytes()),
        offset: f.index(),
        data: f.bytes(),
        last: f.boolean(),
      };
    case 'snapshot-response':
      return { kind, term, id: f.index(), offset: f.index() };
  }
}

function encodeVoteMetadata({ lastIndex, lastTerm, watermarks }: VoteMetadata): number[] {
  return [lastIndex, lastTerm, ...encodeWatermarks(watermarks)];
}

function encodeWatermarks(watermarks: readonly DurableWatermark[]): number[] {
  return watermarks.flatMap(({ disk, index, term }) => [disk, index, term]);
}

function decodeVoteMetadata(f: Fields): VoteMetadata {
  return { lastIndex: f.index(), lastTerm: f.integer(MAX_TERM), watermarks: decodeWatermarks(f) };
}

/** Consumes all remaining fields. */
function decodeWatermarks(f: Fields): readonly DurableWatermark[] {
  if (f.done) return NO_WATERMARKS;
  const watermarks: DurableWatermark[] = [];
  while (!f.done) {
    watermarks.push({ disk: f.index(), index: f.index(), term: f.integer(MAX_TERM) });
  }
  return watermarks;
}

function encodeAppend(message: AppendMessage, group: number, disk: number): WireMessage {
  const { term, previousIndex, previousTerm, commitIndex, entries } = message;
  const wire: (number | Uint8Array)[] = [
    CODE.append,
    term,
    previousIndex,
    previousTerm,
    commitIndex,
  ];
  for (const { term, kind, command, tag } of entries) {
    if (kind === 'command' && tag !== undefined) {
      wire.push(
        term * HEAD_CODES + HEAD_TAGGED,
        tag.session,
        tag.sequence,
        tag.acknowledged,
        command,
      );
    } else {
      wire.push(term * HEAD_CODES + HEAD_OF[kind], command);
    }
  }
  wire.push(group, disk);
  return wire;
}

const HEAD_OF: Readonly<Record<EntryKind, number>> = {
  command: HEAD_COMMAND,
  'register-session': HEAD_REGISTER,
  'no-op': HEAD_NO_OP,
  configuration: HEAD_CONFIGURATION,
};

function decodeAppend(term: number, f: Fields): AppendMessage {
  const previousIndex = f.index();
  const previousTerm = f.integer(MAX_TERM);
  const commitIndex = f.index();
  const entries: LogEntry[] = [];
  let lastTerm = previousTerm;
  for (let index = previousIndex + 1; !f.done; index += 1) {
    const head = f.integer(MAX_TERM * HEAD_CODES + HEAD_CONFIGURATION);
    const code = head % HEAD_CODES;
    const entryTerm = (head - code) / HEAD_CODES;
    // Terms never decrease within a log, and never exceed the sender's term.
    if (entryTerm < lastTerm || entryTerm > term || entryTerm === 0) {
      throw new TypeError('invalid entry term');
    }
    lastTerm = entryTerm;
    entries.push(decodeEntry(index, entryTerm, code, f));
  }
  if (previousTerm > term) throw new TypeError('invalid previous term');
  return { kind: 'append', term, previousIndex, previousTerm, commitIndex, entries };
}

function decodeEntry(index: number, term: number, code: number, f: Fields): LogEntry {
  if (code === HEAD_COMMAND) {
    return { index, term, kind: 'command', command: f.bytes(), tag: undefined };
  }
  if (code === HEAD_TAGGED) {
    const tag: SessionTag = { session: f.index(), sequence: f.index(), acknowledged: f.index() };
    return { index, term, kind: 'command', command: f.bytes(), tag };
  }
  if (code === HEAD_CONFIGURATION) {
    const command = f.bytes();
    decodeConfiguration(command);
    return { index, term, kind: 'configuration', command, tag: undefined };
  }
  if (code > HEAD_CONFIGURATION) throw new TypeError('unknown entry kind');
  if (f.bytes().length > 0) throw new TypeError('unexpected command bytes in an entry');
  const kind = code === HEAD_NO_OP ? 'no-op' : 'register-session';
  return { index, term, kind, command: NOTHING, tag: undefined };
}

/** Reads and validates positional fields. */
class Fields {
  readonly #plain: readonly unknown[];
  readonly #end: number;
  #at = 0;

  constructor(plain: readonly unknown[], end: number) {
    this.#plain = plain;
    this.#end = end;
  }

  get done(): boolean {
    return this.#at >= this.#end;
  }

  integer(max: number): number {
    const value = this.#plain[this.#at++];
    if (typeof value !== 'number' || !Number.isInteger(value) || value < 0 || value > max) {
      throw new TypeError('expected an integer within range');
    }
    return value;
  }

  /** Reads an index, round or offset, bounded far below 2^53 so that sums stay exact. */
  index(): number {
    const value = this.#plain[this.#at++];
    if (!isCount(value)) throw new TypeError('expected an integer within range');
    return value;
  }

  boolean(): boolean {
    const value = this.#plain[this.#at++];
    if (typeof value !== 'boolean') throw new TypeError('expected a boolean');
    return value;
  }

  bytes(): Uint8Array {
    const value = this.#plain[this.#at++];
    if (!(value instanceof Uint8Array)) throw new TypeError('expected bytes');
    return value;
  }

  end(): void {
    if (this.#at !== this.#end) throw new TypeError('wrong number of fields');
  }
}
