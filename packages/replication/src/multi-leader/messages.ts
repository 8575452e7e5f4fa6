/** The messages between leaders and their decoders, which validate every field. */
import {
  among,
  anything,
  bytes,
  checked,
  either,
  flag,
  list,
  natural,
  none,
  optional,
  record,
  type Shape,
  sized,
  text,
  tuple,
} from '@ds/internal/calls';
import type { Dot } from '../conflicts/key-state.ts';
import type { Origin } from './causality.ts';
import { MAX_KEY_BYTES } from './options.ts';
import type { VectorPage } from './version-vector.ts';

export const PROTOCOL = 2;

/** The errors that one leader reports to another. */
export const REFUSALS = [
  'KV_REJECTED',
  'KV_INVALID_VALUE',
  'KV_TOO_LARGE',
  'KV_CORRUPT',
  'KV_UNAVAILABLE',
  'KV_UNCERTAIN',
] as const;
export type Refusal = [code: (typeof REFUSALS)[number], message: string, key: Uint8Array | null];

/** The argument and the result of each call. */
export interface Calls {
  /** Held while there are no changes. `cursor` is valid only in the receiver's `session`. */
  pull: [
    [session: number, cursor: number],
    [block: Uint8Array, cursor: number] | [snapshot: number, frontier: readonly Origin[]],
  ];
  page: [[snapshot: number, index: number], Uint8Array | null];
  /** The rest of a snapshot's vector. A short result ends it. */
  archive: [[snapshot: number, offset: number], readonly Origin[]];
  /** The receiver's vector below a cursor, newest first. */
  vector: [Dot | null, VectorPage];
  /** Held until the receiver has these changes, and tells whether it does. */
  level: [readonly Dot[], boolean];
  /** Issues the ticket for one `write`, so that a duplicated request is not executed. */
  ticket: [null, number];
  write: [
    [
      session: number,
      ticket: number,
      key: Uint8Array,
      value: Uint8Array | null,
      replaces: readonly Dot[] | null,
      causes: readonly Dot[],
    ],
    Origin | Refusal,
  ];
}

export type Method = keyof Calls;
export type Argument<M extends Method> = Calls[M][0];
export type Result<M extends Method> = Calls[M][1];

/** The sender's durable state, attached to every message. */
export type Header = [
  session: number,
  wallMs: number,
  frontier: readonly Origin[],
  listsReceiver: boolean,
  /** Why the sender has stopped applying the receiver's changes. */
  refusal: Refusal | null,
  archiveDigest: number,
  installationId: string | null,
];
export type Request = [protocol: number, configuration: string, Header, Method, argument: unknown];
/** A rejection has a null header. Only a request of another protocol is rejected by an error. */
export type Response = [Header, result: unknown] | [null, Rejection];
export type Rejection = [message: string, installationId: string | null];

const key = sized(1, MAX_KEY_BYTES);
const dot = record({ writer: natural, stamp: natural });
const dots = list(dot);
const origin = record({ writer: natural, replica: natural, sequence: natural, stamp: natural });
const refusal = tuple(among(...REFUSALS), text, optional(bytes));

const SHAPES: Record<Method, [argument: Shape, result: Shape]> = {
  pull: [tuple(natural, natural), either(tuple(bytes, natural), tuple(natural, list(origin)))],
  page: [tuple(natural, natural), optional(bytes)],
  archive: [tuple(natural, natural), list(origin)],
  vector: [optional(dot), tuple(list(origin), natural)],
  level: [dots, flag],
  ticket: [none, natural],
  write: [
    tuple(natural, natural, key, optional(bytes), optional(dots), dots),
    either(origin, refusal),
  ],
};

const header = tuple(
  natural,
  Number.isFinite,
  list(origin),
  flag,
  optional(refusal),
  natural,
  optional(text),
);
const request = tuple(among(PROTOCOL), text, header, among(...Object.keys(SHAPES)), anything);
const response = either(tuple(header, anything), tuple(none, tuple(text, optional(text))));

/** A request of another protocol version passes unchecked, so that it can be rejected by name. */
export function decodeRequest(plain: unknown): Request {
  const message = plain as Request;
  if (Array.isArray(plain) && natural(plain[0]) && plain[0] !== PROTOCOL) return message;
  if (request(plain) && SHAPES[message[3]][0](message[4])) return message;
  throw new TypeError('malformed multi-leader request');
}

export function decodeResponse(plain: unknown): Response {
  return checked('multi-leader response', plain, response);
}

export function decodeResult<M extends Method>(method: M, plain: unknown): Result<M> {
  return checked(`result of ${method}`, plain, SHAPES[method][1]);
}
