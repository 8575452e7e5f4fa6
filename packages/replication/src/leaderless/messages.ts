/** The messages between nodes and their decoders, which validate every field. */
import {
  among,
  anything,
  bytes,
  checked,
  flag,
  list as listOf,
  natural,
  none,
  optional,
  type Shape,
  sized,
  text,
  tuple,
  within,
} from '@ds/internal/calls';
import type { Ack } from '@ds/kv';
import { decodeState } from '../conflicts/key-state.ts';
import { MAX_KEY_BYTES } from './options.ts';

export const PROTOCOL = 1;

export type Pair = [key: Uint8Array, value: Uint8Array];
export type Page = [pairs: Pair[], more: boolean];

/** Results of `apply`. */
export const APPLIED = 0;
export const NOT_HOME = -1;
/** The disk is full. */
export const REFUSED = -2;

/** The argument and the result of each call. */
export interface Calls {
  hello: [
    [protocol: number, configuration: string, nonce: number, remembered: number],
    [token: number, remembered: number, stamp: number],
  ];
  ping: [null, [built: string, fenced: number]];
  /** Returns once the membership in the request's header is durable. */
  sync: [null, null];
  progress: [null, [completeThrough: number, usable: boolean]];
  /** The highest N that the node supports. */
  capacity: [null, number];
  /** The result may cover only the first keys. */
  read: [Uint8Array[], (Uint8Array | null)[]];
  apply: [Pair[], number[]];
  write: [
    [key: Uint8Array, value: Uint8Array | null, context: Uint8Array | null, Ack, timeoutMs: number],
    [errorCode: string, versionOrMessage: string],
  ];
  range: [[gte: Uint8Array, lt: Uint8Array | null, limit: number, reverse: boolean], Page];
  hashes: [[level: number, nodes: number[]], Uint8Array];
  digests: [[leaves: number[], gte: Uint8Array], Page];
  barrier: [[placement: string, round: number], boolean];
  seal: [null, null];
  drop: [[placement: string, tombstones: Pair[]], null];
}

export type Method = keyof Calls;
export type Argument<M extends Method> = Calls[M][0];
export type Result<M extends Method> = Calls[M][1];

/** The sender's state, attached to every message. */
export type Header = [membership: string, generation: number, wallMs: number, ready: boolean];
export type Request = [Header, token: number, sequence: number, Method, argument: unknown];
/** `reset`: the session is unknown. `retry`: the call was not executed. */
export type Outcome = 'ok' | 'reset' | 'retry';
export type Response = [Header, Outcome, result: unknown];

const key = sized(1, MAX_KEY_BYTES);
const state: Shape = (value) => value instanceof Uint8Array && decodeState(value).vector.length > 0;
const list = (shape: Shape): Shape => listOf(shape, 16_384);
const pairs = list(tuple(key, state));
const treeNodes: Shape = (value) =>
  tuple(within(0, 2), anything)(value) &&
  list(within(0, 256 * 16 ** (value as [number])[0] - 1))((value as unknown[])[1]);
const errorCode = among(
  ...['', 'KV_UNAVAILABLE', 'KV_UNCERTAIN', 'KV_TOO_LARGE', 'KV_INVALID_VALUE', 'KV_REJECTED'],
);

const SHAPES: Record<Method, [argument: Shape, result: Shape]> = {
  hello: [tuple(natural, text, natural, natural), tuple(natural, natural, natural)],
  ping: [none, tuple(text, natural)],
  sync: [none, none],
  progress: [none, tuple(natural, flag)],
  capacity: [none, natural],
  read: [list(key), list(optional(state))],
  apply: [pairs, list(within(REFUSED, APPLIED))],
  write: [
    tuple(key, optional(bytes), optional(state), among('one', 'quorum', 'all'), natural),
    tuple(errorCode, text),
  ],
  range: [tuple(bytes, optional(bytes), within(1, 16_384), flag), tuple(pairs, flag)],
  hashes: [treeNodes, bytes],
  digests: [
    tuple(list(within(0, 65_535)), bytes),
    tuple(list(tuple(sized(3, MAX_KEY_BYTES + 2), sized(8, 8))), flag),
  ],
  barrier: [tuple(text, natural), flag],
  seal: [none, none],
  drop: [tuple(text, pairs), none],
};

const header = tuple(text, natural, Number.isFinite, flag);
const request = tuple(header, natural, natural, among(...Object.keys(SHAPES)), anything);
const response = tuple(header, among('ok', 'reset', 'retry'), anything);

export function decodeRequest(plain: unknown): Request {
  const message = plain as Request;
  if (request(plain) && SHAPES[message[3]][0](message[4])) return message;
  throw new TypeError('malformed leaderless request');
}

export function decodeResponse(plain: unknown): Response {
  return checked('leaderless response', plain, response);
}

export function decodeResult<M extends Method>(method: M, plain: unknown): Result<M> {
  return checked(`result of ${method}`, plain, SHAPES[method][1]);
}
