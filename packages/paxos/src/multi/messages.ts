/** The messages of Multi-Paxos, and the calls that one member makes to another. */
import {
  among,
  either,
  flag,
  list,
  natural,
  optional,
  positive,
  record,
  type Shape,
  sized,
  text,
  tuple,
  within,
} from '@ds/internal/calls';
import { MAX_KEY_BYTES, type Protocol } from '../member/member.ts';
import type { Ballot, Vote } from '../synod.ts';
import { decodeBatch, decodeCommand } from './commands.ts';
import { decodeEntry, type Outcome } from './state-machine.ts';

/** Phase 1a, for all slots in one message. */
export interface Prepare {
  readonly type: 'prepare';
  readonly ballot: Ballot;
}

/** Phase 1b. The acceptor has applied all slots up to `slot`, and `vote` is for the next. */
export interface Promised {
  readonly type: 'promise';
  readonly ballot: Ballot;
  readonly slot: number;
  readonly vote: Vote | null;
}

/** Phase 2a. It also says that all earlier slots are chosen. */
export interface Accept {
  readonly type: 'accept';
  readonly ballot: Ballot;
  readonly slot: number;
  readonly value: Uint8Array;
  /** Whether to vote even on a full disk. */
  readonly useReserve: boolean;
}

/** Precedes a large `accept` or `promise`, so that the receiver waits for it to arrive. */
export interface Transfer {
  readonly type: 'transfer';
  readonly ballot: Ballot;
  readonly bytes: number;
}

/** The further election timeouts that a proposal of this size is given to arrive. */
export function transitTimeouts(bytes: number): number {
  return Math.floor(bytes / 65_536);
}

/** Phase 2b. */
export interface Accepted {
  readonly type: 'accepted';
  readonly ballot: Ballot;
  readonly slot: number;
}

/** All slots up to `slot` are chosen. Also the leader's heartbeat. */
export interface Commit {
  readonly type: 'commit';
  readonly ballot: Ballot;
  readonly slot: number;
  readonly digest: number;
  /** If not 0, asks for a confirmation. */
  readonly round: number;
}

/** The acceptor has promised no higher ballot. */
export interface Confirmed {
  readonly type: 'confirmed';
  readonly ballot: Ballot;
  readonly round: number;
}

/** The acceptor has promised `ballot`, and applied all slots up to `slot`. */
export interface Rejected {
  readonly type: 'rejected';
  readonly ballot: Ballot;
  readonly slot: number;
}

export type Message =
  Prepare | Promised | Accept | Transfer | Accepted | Commit | Confirmed | Rejected;

export type Request =
  | readonly ['write', command: Uint8Array, needsSpace: boolean]
  | readonly ['read-index']
  | readonly ['fetch', slot: number]
  | readonly ['next-page', slot: number, after: Uint8Array];

/** Of a snapshot. The last page is empty. */
export type SnapshotPage = readonly [
  'page',
  slot: number,
  digest: number,
  entries: (readonly [key: Uint8Array, record: Uint8Array])[],
];

/** `'retry'` and `'full'` had no effect. */
export type WriteResult = Outcome | readonly ['retry' | 'full' | 'uncertain'];

export type Response =
  | WriteResult
  | readonly ['read-index', slot: number]
  | readonly ['chosen', values: Uint8Array[]]
  | SnapshotPage;

/** Bytes that `decode` accepts. It throws otherwise, which the transport counts as a rejection. */
function decodable(decode: (encoded: Uint8Array) => unknown): Shape {
  const isBounded = sized(1, 2 ** 20);
  return (value) => isBounded(value) && decode(value as Uint8Array) !== undefined;
}

const ballot = within(1, 2 ** 52);
const slot = within(0, 2 ** 52);
const digest = within(0, 2 ** 32 - 1);
const value = decodable(decodeBatch);
const entry = tuple(
  sized(1, MAX_KEY_BYTES),
  decodable((stored) => decodeEntry(stored, stored)),
);

export const PROTOCOL: Protocol = {
  who: 'openPaxosKv',
  kind: 'kv',
  defaultName: 'paxos-kv',
  messages: {
    accept: { ballot, slot: positive, value, useReserve: flag },
    accepted: { ballot, slot },
    commit: { ballot, slot, digest, round: natural },
    confirmed: { ballot, round: positive },
    prepare: { ballot },
    promise: { ballot, slot, vote: optional(record({ ballot, value })) },
    rejected: { ballot: natural, slot },
    transfer: { ballot, bytes: within(1, 2 ** 20) },
  },
};

export const REQUEST: Shape = either(
  tuple(among('write'), decodable(decodeCommand), flag),
  tuple(among('read-index')),
  tuple(among('fetch'), positive),
  tuple(among('next-page'), slot, sized(1, MAX_KEY_BYTES)),
);

export const RESPONSE: Shape = either(
  tuple(among('applied'), slot, text),
  tuple(among('conflict', 'fenced'), natural, optional(text)),
  tuple(among('retry', 'full', 'uncertain')),
  tuple(among('read-index'), slot),
  tuple(among('chosen'), list(value)),
  tuple(among('page'), slot, digest, list(entry)),
);
