/**
 * `watch`, for members and clients alike. It is long polling, in two kinds of step:
 *
 * - An ordinary **query** gives the first answer.
 * - A **held request** tells a member which answer the watch has. The member replies as soon as it has
 *   another (member/queries/watched-queries.ts).
 *
 * A held request is a single attempt. Whenever one ends without an answer, for whatever reason, a query
 * follows. So failover, errors and alerts are those of `query`, and a member that cannot hold a request
 * is polled instead.
 *
 * Invariant: no answer is older than the one before it, whichever members give them. A step either names
 * the log index of the previous answer, or begins with a linearizable read after that has arrived.
 *
 * Cost while nothing changes: one held request and one query every `HOLD_MS`, and no entry in the log.
 */
import { type Clock, sleep } from '@ds/clock';
import { checkOptions, closable, crc32, eitherSignal } from '@ds/internal';
import { compareBytes } from '@ds/storage/internal';
import { readU64, writeU64 } from '../big-endian.ts';
import type { WaitOptions } from '../interfaces/node.ts';
import { mix } from '../state-machine/murmur.ts';
import { WAIT } from '../validators.ts';

export const WATCH_SERVICE = 'watch';

/** The least time between two queries that find no change. */
const POLL_MS = 250;
const INDEX_BYTES = 8;

export interface WatchedAnswer {
  /** The last entry that the answering member had applied, or 0 if that is not known. */
  readonly index: number;
  readonly answer: Uint8Array;
}

/** Stands for the answer that a watch has, which may be too large to send back. */
export type KnownAnswer = readonly [index: number, ...digest: number[]];

export interface WatchParts {
  readonly clock: Clock;
  /** Aborts with the error for calls on the closed member or client. */
  readonly closed: AbortSignal;
  readonly query: (query: Uint8Array, options: WaitOptions) => Promise<Uint8Array>;
  /** Resolves with an answer other than `known`, or with undefined if the caller should query. */
  readonly hold: (
    query: Uint8Array,
    known: KnownAnswer,
    signal: AbortSignal | undefined,
  ) => Promise<WatchedAnswer | undefined>;
  readonly encode: (subject: string, value: unknown) => Uint8Array;
  readonly decode: (encoded: Uint8Array) => unknown;
}

export type Watch = (query: unknown, options?: WaitOptions) => AsyncIterable<unknown>;

export function createWatch(parts: WatchParts): Watch {
  return (query, options) => {
    const { signal } = checkOptions('watch', options, WAIT);
    // A copy, because the encoder's buffer is pooled and a watch lasts long.
    const encoded = new Uint8Array(parts.encode('watch: the query', query));
    // A cancelled stream calls `return` while it waits for an answer that may never change.
    const open = () => closable((end) => answers(parts, encoded, eitherSignal(signal, end)));
    return { [Symbol.asyncIterator]: open };
  };
}

async function* answers(
  parts: WatchParts,
  query: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<unknown> {
  const { clock, closed, hold, decode } = parts;
  let last: Uint8Array | undefined;
  let held: WatchedAnswer | undefined;
  let heldAtMs = 0;

  for (;;) {
    const { index, answer } = held ?? { index: 0, answer: await parts.query(query, { signal }) };
    signal.throwIfAborted();

    if (last === undefined || compareBytes(answer, last) !== 0) {
      // A copy, because the caller may change the bytes that it gets.
      last = new Uint8Array(answer);
      yield decode(answer);
      signal.throwIfAborted();
    } else {
      const leftMs = Math.ceil(heldAtMs + POLL_MS - clock.monotonic());
      if (leftMs > 0) await sleep(clock, leftMs, eitherSignal(signal, closed));
    }

    heldAtMs = clock.monotonic();
    held = await hold(query, [index, ...digestOf(last)], signal);
  }
}

/** If two answers have the same digest, the query that follows the held request finds the change. */
export function digestOf(answer: Uint8Array): readonly number[] {
  let hash = 0;
  for (let at = 0; at < answer.length; at += 1) hash = mix(hash, answer[at]!);
  return [answer.length, crc32(answer) >>> 0, hash >>> 0];
}

/** The response to a held request: the index as a u64 and then the answer, or no bytes. */
export function encodeWatchedAnswer(watched: WatchedAnswer | undefined): Uint8Array {
  if (watched === undefined) return new Uint8Array(0);
  const encoded = new Uint8Array(INDEX_BYTES + watched.answer.length);
  writeU64(encoded, 0, watched.index);
  encoded.set(watched.answer, INDEX_BYTES);
  return encoded;
}

export function decodeWatchedAnswer(encoded: Uint8Array | undefined): WatchedAnswer | undefined {
  if (encoded === undefined || encoded.length < INDEX_BYTES) return undefined;
  return { index: readU64(encoded, 0), answer: encoded.subarray(INDEX_BYTES) };
}
