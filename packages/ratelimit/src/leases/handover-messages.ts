/** The requests by which nodes exchange counts, and their validation. See handover.ts. */
import { name, number } from '@ds/internal';
import { isCount, isKey, isPolicy } from './messages.ts';

/** One key's bucket, and its version; see count-table.ts. */
export type CountCopy = readonly [
  name: string,
  windowMs: number,
  key: string,
  used: number,
  pace: number,
  epoch: number,
  serial: number,
  keepMs: number,
];

/** Where a page begins: the number of one of the responder's tables, and a slot of that table. */
export type Cursor = readonly [table: number, slot: number];

/** Asks for a page of the counts that the sender should have. */
export interface Pull {
  readonly type: 'pull';
  /** Absent for all names. */
  readonly name?: string;
  /** That of the sender's view. */
  readonly epoch: number;
  /** The epoch of the view before that, if the sender waits for the receiver to release it. */
  readonly previous?: number;
  readonly from: Cursor;
}

export type HandoverRequest =
  | Pull
  | { readonly type: 'push'; readonly copies: readonly CountCopy[] }
  /** Asks a process to return all leases that the sender has granted to it. */
  | { readonly type: 'recall' };

export type HandoverResponse =
  /** The receiver of a pull has not seen the sender's view yet. */
  | { readonly type: 'behind' }
  | { readonly type: 'page'; readonly copies: readonly CountCopy[]; readonly next: Cursor }
  | { readonly type: 'last'; readonly copies: readonly CountCopy[]; readonly isReleased: boolean }
  | { readonly type: 'done' };

/** An upper bound of a copy's size in a message. */
export function bytesOf([limiter, , key]: CountCopy): number {
  return 3 * (limiter.length + key.length) + 72;
}

export function decodeHandoverRequest(plain: unknown): HandoverRequest {
  const request = plain as HandoverRequest;
  if (request.type === 'recall') return request;
  if (request.type === 'push' && request.copies.every(isCopy)) return request;
  if (request.type === 'pull' && isPull(request)) return request;
  throw new TypeError('malformed request for rate-limit counts');
}

export function decodeHandoverResponse(plain: unknown): HandoverResponse {
  const response = plain as HandoverResponse;
  if (response.type === 'behind' || response.type === 'done') return response;
  const hasEnd =
    response.type === 'page'
      ? isCursor(response.next)
      : response.type === 'last' && typeof response.isReleased === 'boolean';
  if (hasEnd && response.copies.every(isCopy)) return response;
  throw new TypeError('malformed page of rate-limit counts');
}

function isPull(pull: Pull): boolean {
  const hasName = pull.name === undefined || name.accepts(pull.name);
  return hasName && isCount(pull.epoch) && isCount(pull.previous ?? 0) && isCursor(pull.from);
}

function isCursor([table, slot]: Cursor): boolean {
  return isCount(table) && isCount(slot);
}

const AMOUNT = /* @__PURE__ */ number(0);

function isCopy([limiter, windowMs, key, used, pace, epoch, serial, keepMs]: CountCopy): boolean {
  const hasBucket = AMOUNT.accepts(used) && isPolicy([pace, windowMs, pace, false]);
  const hasVersion = isCount(epoch) && isCount(serial) && AMOUNT.accepts(keepMs);
  return name.accepts(limiter) && isKey(key) && hasBucket && hasVersion;
}
