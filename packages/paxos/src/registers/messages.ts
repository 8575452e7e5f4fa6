/** The messages of the registers. A reply repeats the `id` of its request. */
import { word } from '@ds/internal';
import {
  flag,
  list,
  natural,
  optional,
  record,
  sized,
  text,
  tuple,
  within,
} from '@ds/internal/calls';
import { MAX_KEY_BYTES, type Protocol } from '../member/member.ts';
import type { Ballot, Vote } from '../synod.ts';

export interface RegisterState {
  readonly name: string;
  readonly promised: Ballot;
  readonly vote: Vote | null;
}

/** A learned register, and the CRC-32 of its value. */
export type Checksum = readonly [name: string, checksum: number];

export type Request =
  | { type: 'prepare'; name: string; ballot: Ballot }
  | { type: 'accept'; name: string; ballot: Ballot; value: Uint8Array }
  /** Asks whether the acceptor has voted, and changes nothing. */
  | { type: 'query'; name: string }
  /** Asks for a page of the acceptor's registers, for a member that has lost its own. */
  | { type: 'list'; after: string }
  /** Asks for a page of the learned registers, to compare them. */
  | { type: 'compare'; after: string };

export type Reply =
  | { type: 'promise'; name: string; ballot: Ballot; vote: Vote | null }
  | { type: 'accepted'; name: string; ballot: Ballot }
  /** `ballot` is the acceptor's promise, which the next attempt must exceed. */
  | { type: 'rejected'; name: string; ballot: Ballot }
  | { type: 'report'; hasVoted: boolean }
  | { type: 'page'; registers: RegisterState[] }
  | { type: 'checksums'; registers: Checksum[] };

export type Message =
  ((Request | Reply) & { id: number }) | { type: 'chosen'; name: string; value: Uint8Array };

export const NAME: ReturnType<typeof word> = word(MAX_KEY_BYTES);

const [id, name] = [natural, NAME.accepts];
const ballot = within(1, 2 ** 52);
const value = sized(0, 2 ** 20);
const vote = optional(record({ ballot, value }));

export const PROTOCOL: Protocol = {
  who: 'openPaxos',
  kind: 'registers',
  defaultName: 'paxos',
  messages: {
    prepare: { id, name, ballot },
    promise: { id, name, ballot, vote },
    accept: { id, name, ballot, value },
    accepted: { id, name, ballot },
    rejected: { id, name, ballot },
    chosen: { name, value },
    query: { id, name },
    report: { id, hasVoted: flag },
    list: { id, after: text },
    page: { id, registers: list(record({ name, promised: ballot, vote })) },
    compare: { id, after: text },
    checksums: { id, registers: list(tuple(name, natural)) },
  },
};
