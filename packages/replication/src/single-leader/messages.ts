/** The control messages between nodes, and the records that a node stores in its log. */

import {
  absentOr,
  among,
  anything,
  checked,
  flag,
  list,
  natural,
  optional,
  positive,
  record,
  type Shape,
  tagged,
  text,
  tuple,
} from '@ds/internal/calls';
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import { MAX_VOTERS } from './options.ts';

export const PROTOCOL = 1;
const FORMAT = 1;

/** How a leader got its role. `'appointed'`: by a handover from a leader under a lock. */
export type PromotionKind = 'manual' | 'lock' | 'appointed';

/** The payload of the entries that start an epoch or change the voters. */
export interface Configuration {
  readonly voters: readonly NodeId[];
  /** The leader that resumes after a restart. Null under a lock. */
  readonly resumes: NodeId | null;
  /** The replica id with which each voter was added, for those that `setReplicas` added. */
  readonly disks?: readonly (readonly [voter: NodeId, replicaId: string])[] | undefined;
}

/** A node's durable state outside the log. */
export interface Vote {
  /** The quorum rule under which the data was written. */
  readonly rule: string;
  readonly promised: number;
  readonly voting: boolean;
  /** The last entry of the log that a snapshot most recently replaced. */
  readonly discarded?: readonly [epoch: number, position: number] | undefined;
  /** True from a start on an empty disk until the node has caught up with a leader. */
  readonly catchingUp?: boolean | undefined;
}

/** A node's state, as a candidate needs it. */
export interface Report extends Configuration {
  readonly replicaId: string;
  readonly history: string | null;
  readonly promised: number;
  readonly ready: boolean;
  readonly voting: boolean;
  /** The id of the last entry. Unless `ready`, that of the log which the snapshot replaces. */
  readonly epoch: number;
  readonly position: number;
  readonly role: PromotionKind | 'candidate' | 'follower';
  /** The token of the lock under which the node leads, or 0. */
  readonly token: number;
  /** The state of the disk. */
  readonly disk: 'ok' | 'full' | 'stalled';
  /** Set from a restart until the node has caught up. */
  readonly mayBeRestored?: boolean;
}

export type Command =
  | ['probe']
  /** `founder` is the replica id that a new cluster admits as a voter. */
  | ['prepare', epoch: number, founder: string | null]
  | ['pull', epoch: number]
  | ['attach', promised: number, voting: boolean]
  /** Admits the read replica that still has `replicaId`, before it is added to the voters. */
  | ['admit', epoch: number, votesAt: number, replicaId: string]
  /** Tells the leader that the sender's disk is full. */
  | ['disk-full']
  | ['take-over', epoch: number, promotion: PromotionKind];

export type Reply =
  | ['report', Report]
  /** A voter that holds the log up to `votesAt` counts in elections. 0 if that is not granted. */
  | ['attached', epoch: number, votesAt: number]
  | ['done']
  | ['declined', reason: string, leader: NodeId | null]
  | ['rejected', reason: string];

export type Request = [
  protocol: number,
  cluster: string,
  rule: string,
  history: string | null,
  command: unknown,
];

const voters: Shape = (value) => {
  if (!list(text)(value)) return false;
  const { length } = value as string[];
  return length > 0 && length <= MAX_VOTERS && new Set(value as string[]).size === length;
};
const CONFIGURATION = { voters, resumes: optional(text), disks: absentOr(list(tuple(text, text))) };
const report = record({
  ...CONFIGURATION,
  replicaId: text,
  history: optional(text),
  promised: natural,
  ready: flag,
  voting: flag,
  epoch: natural,
  position: natural,
  token: natural,
  role: among('manual', 'lock', 'appointed', 'candidate', 'follower'),
  disk: among('ok', 'full', 'stalled'),
  mayBeRestored: absentOr(flag),
});
const request = tuple(natural, text, text, optional(text), anything);

/** The command is decoded after the protocol version has been checked. */
export function decodeRequest(plain: unknown): Request {
  return checked('single-leader request', plain, request);
}

export const decodeCommand: (plain: unknown) => Command = tagged('single-leader command', {
  probe: [],
  prepare: [positive, optional(text)],
  pull: [positive],
  attach: [natural, flag],
  admit: [positive, positive, text],
  'disk-full': [],
  'take-over': [positive, among('manual', 'appointed')],
});

export const decodeResponse: (plain: unknown) => Reply = tagged('single-leader reply', {
  report: [report],
  attached: [positive, natural],
  done: [],
  declined: [text, optional(text)],
  rejected: [text],
});

export function encodeRecord(value: Configuration | Vote): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ format: FORMAT, ...value }));
}

export function decodeConfiguration(bytes: Uint8Array): Configuration {
  return decodeRecord(bytes, CONFIGURATION);
}

export function decodeVote(bytes: Uint8Array): Vote {
  const later = { discarded: absentOr(tuple(natural, natural)), catchingUp: absentOr(flag) };
  return decodeRecord(bytes, { rule: text, promised: natural, voting: flag, ...later });
}

function decodeRecord<T>(bytes: Uint8Array, fields: Record<string, Shape>): T {
  let cause: unknown;
  try {
    const { format, ...value } = JSON.parse(
      new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes),
    );
    if (format === FORMAT && record(fields)(value)) return value;
    if (format > FORMAT) cause = format;
  } catch (error) {
    cause = error;
  }
  if (typeof cause === 'number') {
    throw new KvError(
      'KV_REJECTED',
      `the replica has format ${cause}, and this version reads ${FORMAT}; upgrade @ds/replication`,
    );
  }
  throw new KvError(
    'KV_CORRUPT',
    'a single-leader record is malformed; restart this node on an empty store',
    { cause },
  );
}
