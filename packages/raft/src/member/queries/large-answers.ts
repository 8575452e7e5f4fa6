/**
 * Carries the answer of a query that was passed to another member, if it does not fit one message.
 *
 * The answering member sends the first part, and keeps the answer until the last has been fetched. An id
 * may be used again after a restart, so the asking member verifies the checksum of the whole.
 */
import type { Clock } from '@ds/clock';
import { concat, crc32 } from '@ds/internal';
import type { FirstOfAnswer, PeerRequest, PeerResponse } from '../../peers/peer-protocol.ts';

const MAX_PART_BYTES = 2 ** 18;
/** Beyond this, further answers are refused, and their members ask again. A single one may be larger. */
const MAX_KEPT_BYTES = 2 ** 28;
/** An answer that is not asked for any more is released after this long. */
const IDLE_MS = 10_000;

export class LargeAnswers {
  readonly #clock: Clock;
  readonly #limits: { readonly maxCommandBytes: number };
  readonly #kept = new Map<number, { readonly answer: Uint8Array; usedAtMs: number }>();
  #keptBytes = 0;
  #lastId = 0;

  constructor(clock: Clock, limits: { readonly maxCommandBytes: number }) {
    this.#clock = clock;
    this.#limits = limits;
  }

  get #partBytes(): number {
    return Math.min(MAX_PART_BYTES, this.#limits.maxCommandBytes);
  }

  /** The response to a query. */
  begin(answer: Uint8Array): PeerResponse {
    const { length } = answer;
    if (length <= this.#partBytes) return { kind: 'answer', answer };
    if (this.#kept.size > 0 && this.#keptBytes + length > MAX_KEPT_BYTES) return { kind: 'unable' };
    const id = ++this.#lastId;
    this.#kept.set(id, { answer, usedAtMs: this.#clock.monotonic() });
    this.#keptBytes += length;
    const data = answer.subarray(0, this.#partBytes);
    return { kind: 'first', id, length, sum: crc32(answer) >>> 0, data };
  }

  part(id: number, offset: number): PeerResponse {
    const kept = this.#kept.get(id);
    if (kept === undefined) return { kind: 'unable' };
    const end = offset + this.#partBytes;
    kept.usedAtMs = this.#clock.monotonic();
    if (end >= kept.answer.length) this.#release(id);
    return { kind: 'answer', answer: kept.answer.subarray(offset, end) };
  }

  /** Releases the answers that are no longer being fetched, or all. */
  release(isAll = false): void {
    for (const [id, { usedAtMs }] of this.#kept) {
      if (isAll || this.#clock.monotonic() > usedAtMs + IDLE_MS) this.#release(id);
    }
  }

  #release(id: number): void {
    this.#keptBytes -= this.#kept.get(id)!.answer.length;
    this.#kept.delete(id);
  }
}

/** Resolves with undefined if a part does not arrive. */
export async function fetchAnswer(
  { id, length, sum, data }: FirstOfAnswer,
  ask: (request: PeerRequest) => Promise<PeerResponse | undefined>,
): Promise<Uint8Array | undefined> {
  const parts = [data];
  for (let offset = data.length; offset < length; offset += parts.at(-1)!.length) {
    const response = await ask({ kind: 'more', id, offset });
    if (response?.kind !== 'answer' || response.answer.length === 0) return undefined;
    parts.push(response.answer);
  }
  const answer = concat(...parts);
  return crc32(answer) >>> 0 === sum ? answer : undefined;
}
